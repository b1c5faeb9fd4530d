import {bold} from '../../output/io.js'
import {shared} from '../parser/flags.js'
import {commandsOf} from '../parser/manifest.js'
import type {Switches} from '../parser/tokenize.js'
import {type Bold, usageOf} from '../parser/usage.js'
import {describeArgument, examplesOf, guideUrl, optionText, settingsNote, visibleOptions} from './entries.js'
import type {Pages} from './pages.js'

/** The pages as RabbitMQ's tools lay them out. */
export const original: Pages = {
  start: ({io}, invocation) => original.commands(invocation, io.stderr),

  commands(invocation, stream) {
    const {name} = invocation.tool
    return [
      `\n${bold(stream)('Usage')}\n\n`,
      `${name} [--node <node>] [--timeout <timeout>] [--longnames] [--quiet] <command> [<command options>]`,
      `\n\nAvailable commands:\n`,
      original.list(invocation, stream),
      `\nUse '${name} help <command>' to learn more about a specific command`,
    ].join('')
  },

  list({manifest, tool}, stream) {
    const commands = [...commandsOf(manifest, tool.topic).values()].sort((a, b) => (a.name < b.name ? -1 : 1))
    const width = Math.max(...commands.map(({name}) => name.length))
    const sections = [...new Set(commands.map(({entry}) => entry.section))].sort(sectionOrder)
    const blocks = sections.map((section) => {
      const own = commands.filter(({entry}) => entry.section === section)
      const lines = own.map(({name, entry}) => `   ${name.padEnd(width)}  ${entry.summary}\n`)
      return `\n${bold(stream)(section)}:\n\n${lines.join('')}`
    })
    return blocks.join('')
  },

  command(tool, command, stream) {
    const {entry} = command
    const args = Object.values(entry.args).map((arg) => `<${arg.name}>\n\t${describeArgument(arg, entry)}\n`)
    const flags = visibleOptions(entry.flags)
      .filter(({isExtension}) => !isExtension)
      .map((flag) => `${optionText(flag)}\n\t${flag.summary}\n`)
    const examples = examplesOf(tool, command).map((example) => ` ${example}\n`)
    const guides = entry.guides.map((guide) => ` * ${guideUrl(guide)}\n`)
    return `${[
      usageOf(tool, command, bold(stream)),
      `${entry.description ?? entry.summary}.\n`,
      ...(entry.limitation ? [`Over HTTP: ${entry.limitation}.\n`] : []),
      ...(entry.viaReason ? [`The node's own ${tool.name} does it, by --via: ${entry.viaReason}.\n`] : []),
      ...(entry.access ? [`The user needs ${entry.access}.\n`] : []),
      ...section('Arguments and Options', [...args, ...flags], bold(stream)),
      ...section('Examples', examples, bold(stream)),
      ...section('Relevant Doc Guides', guides, bold(stream)),
      ...Object.entries(shared).map(([heading, switches]) => `${bold(stream)(heading)}\n\n${optionTable(switches)}`),
      settingsNote,
    ].join('\n\n')}\n`
  },
}

const section = (heading: string, lines: string[], bold: Bold) =>
  lines.length === 0 ? [] : [[`${bold(heading)}\n`, ...lines].join('\n')]

function optionTable(switches: Switches): string {
  const rows = Object.entries(switches)
    .filter(([, {hidden}]) => !hidden)
    .map(([name, flag]) => {
      const value = flag.type === 'option' ? ` ${flag.helpValue ?? '<value>'}` : ''
      return [
        name === 'help' ? '-?' : flag.char ? `-${flag.char}` : '',
        `--${name}${value}`,
        flag.summary ?? '',
      ] as const
    })
  const width = Math.max(...rows.map(([, long]) => long.length))
  return rows.map(([short, long, summary]) => `${short.padEnd(3)}${long.padEnd(width + 2)}${summary}`).join('\n')
}

/** RabbitMQ's tools print these sections first, then others by name, then those of plugins, then the last ones. */
const firstSections = [
  'Help',
  'Nodes',
  'Cluster',
  'Replication',
  'Users',
  'Access Control',
  'Monitoring, observability and health checks',
  'Parameters',
  'Policies',
  'Virtual hosts',
]
const lastSections = ['Other', 'Deprecated']

/** Sorts sections as RabbitMQ's tools print them. */
export const sectionOrder = (one: string, other: string) => rank(one) - rank(other) || (one < other ? -1 : 1)

function rank(section: string): number {
  if (firstSections.includes(section)) return firstSections.indexOf(section)
  if (lastSections.includes(section)) return firstSections.length + 2 + lastSections.indexOf(section)
  return firstSections.length + (section.endsWith(' plugin') ? 1 : 0)
}
