import {groupBy} from '../../lib/collections.ts'
import {bold} from '../../output/io.ts'
import {alignColumns} from '../../output/layout.ts'
import {globalFlagGroups} from '../parser/flags.ts'
import type {FlagDefinitions} from '../parser/tokenize.ts'
import {type Bold, formatUsage} from '../parser/usage.ts'
import {
  describeArgument,
  formatExamples,
  formatFlagUsage,
  guideUrl,
  type HelpPages,
  listSortedCommands,
  listVisibleFlags,
  settingsNote,
} from './shared.ts'

/** The help pages in the layout of RabbitMQ's CLI tools. */
export const compatibilityPages: HelpPages = {
  formatOverview: ({io}, invocation) => compatibilityPages.formatIndex(invocation, io.stderr),

  formatIndex(invocation, stream) {
    const {name} = invocation.tool
    return [
      `\n${bold(stream)('Usage')}\n\n`,
      `${name} [--node <node>] [--timeout <timeout>] [--longnames] [--quiet] <command> [<command options>]`,
      `\n\nAvailable commands:\n`,
      compatibilityPages.formatCommandList(invocation, stream),
      `\nUse '${name} help <command>' to learn more about a specific command`,
    ].join('')
  },

  formatCommandList({manifest, tool}, stream) {
    const commands = listSortedCommands(manifest, tool.topic)
    const width = Math.max(...commands.map(({name}) => name.length))
    const sections = [...groupBy(commands, ({entry}) => entry.section)].sort(([a], [b]) => compareSections(a, b))
    const blocks = sections.map(([sectionName, sectionCommands]) => {
      const rows = sectionCommands.map(({name, entry}) => [name, entry.summary])
      const lines = alignColumns(rows, {widths: [width, 0]})
      return `\n${bold(stream)(sectionName)}:\n\n${lines.map((line) => `   ${line}\n`).join('')}`
    })
    return blocks.join('')
  },

  formatCommand(tool, command, stream) {
    const {entry} = command
    const args = Object.values(entry.args).map((arg) => `<${arg.name}>\n\t${describeArgument(arg, entry)}\n`)
    const flags = listVisibleFlags(entry.flags)
      .filter(({isExtension}) => !isExtension)
      .map((flag) => `${formatFlagUsage(flag)}\n\t${flag.summary}\n`)
    const examples = formatExamples(tool, command).map((example) => ` ${example}\n`)
    const guides = entry.guides.map((guide) => ` * ${guideUrl(guide)}\n`)
    return `${[
      formatUsage(tool, command, bold(stream)),
      `${entry.description ?? entry.summary}.\n`,
      ...(entry.limitation ? [`HTTP API limitations: ${entry.limitation}.\n`] : []),
      ...(entry.viaReason ? [`Runs ${tool.name} on the node through --via: ${entry.viaReason}.\n`] : []),
      ...(entry.access ? [`Requires ${entry.access}.\n`] : []),
      ...formatSection('Arguments and Options', [...args, ...flags], bold(stream)),
      ...formatSection('Examples', examples, bold(stream)),
      ...formatSection('Relevant Doc Guides', guides, bold(stream)),
      ...Object.entries(globalFlagGroups).map(
        ([heading, flagDefinitions]) => `${bold(stream)(heading)}\n\n${formatFlagTable(flagDefinitions)}`,
      ),
      settingsNote,
    ].join('\n\n')}\n`
  },
}

const formatSection = (heading: string, lines: string[], bold: Bold) =>
  lines.length === 0 ? [] : [[`${bold(heading)}\n`, ...lines].join('\n')]

function formatFlagTable(flagDefinitions: FlagDefinitions): string {
  const rows = Object.entries(flagDefinitions).map(([name, flag]) => {
    const value = flag.type === 'option' ? ` ${flag.helpValue ?? '<value>'}` : ''
    const char = name === 'help' ? '?' : flag.char
    return [`${(char ? `-${char}` : '').padEnd(3)}--${name}${value}`, flag.summary ?? '']
  })
  return alignColumns(rows).join('\n')
}

/** RabbitMQ's CLI tools print these sections first, then others by name, those of plugins, and `lastSections`. */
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

/** Orders sections as RabbitMQ's CLI tools do. */
export const compareSections = (a: string, b: string) => rank(a) - rank(b) || (a < b ? -1 : 1)

function rank(sectionName: string): number {
  if (firstSections.includes(sectionName)) return firstSections.indexOf(sectionName)
  if (lastSections.includes(sectionName)) return firstSections.length + 2 + lastSections.indexOf(sectionName)
  return firstSections.length + (sectionName.endsWith(' plugin') ? 1 : 0)
}
