import {listEffectiveSettings} from '../../config/effective.js'
import {findUrls, readLayers} from '../../config/sources.js'
import {type ExitName, exitCodes, ToolError} from '../../lib/errors.js'
import type {Context} from '../../output/context.js'
import {columnOf, type Entry, entries, paragraph, widthOf} from '../../output/entries.js'
import type {Output} from '../../output/io.js'
import {bold} from '../../output/io.js'
import {connection, consent, general, globals} from '../parser/flags.js'
import type {Invocation} from '../parser/invocation.js'
import {type Command, commandsOf} from '../parser/manifest.js'
import type {Switches} from '../parser/tokenize.js'
import {describeTopic, originalOf} from '../parser/tools.js'
import {callOf} from '../parser/usage.js'
import {readValues} from '../parser/values.js'
import {
  describeArgument,
  describeOption,
  examplesOf,
  guideUrl,
  optionText,
  settingsNote,
  visibleOptions,
} from './entries.js'
import type {Pages} from './pages.js'

/** The commands that people start with. */
const first = [
  ...['doctor', 'status', 'list_queues', 'top', 'get_messages', 'move_messages'],
  ...['add_user', 'set_permissions', 'diff', 'apply'],
]

/** The pages under rmqctl's own name: short, and wrapped for the terminal. */
export const own: Pages = {
  async start(context, invocation) {
    const stream = context.io.stderr
    const {manifest, tool, topic} = invocation
    if (topic !== tool.topic) return own.commands(invocation, stream)
    const commands = first.map((id) => [id, shortSummary(manifest.commands[id]?.summary)] as const)
    const width = widthOf(stream)
    return [
      paragraph('rmqctl administers RabbitMQ over its management API.', width),
      entries(commands, width),
      paragraph(await describeConnection(context, invocation), width),
      entries(
        [
          ['rmqctl help', 'All commands'],
          ['rmqctl help <command>', 'How to use a command'],
          ['rmqctl help options', 'Where to connect, as which user, and other options'],
          ['rmqctl config add', 'Save a broker as a profile'],
        ],
        width,
      ),
    ].join('\n\n')
  },

  commands(invocation, stream) {
    const {manifest, tool, topic} = invocation
    const list = `list_${topic}`
    const call = [tool.name, topic].filter(Boolean).join(' ')
    const help = [tool.name, 'help', topic].filter(Boolean).join(' ')
    return [
      `${bold(stream)('Usage:')} ${call} <command> [<arguments>] [<options>]`,
      own.list(invocation, stream),
      paragraph(
        `Run '${help} <command>' to learn more about a command, and '${tool.name} help options' for the options of all commands.`,
        widthOf(stream),
      ),
      ...(topic !== '' && commandsOf(manifest, '').has(list)
        ? [`For a list of ${topic}, run '${tool.name} ${list}'.`]
        : []),
    ].join('\n\n')
  },

  list(invocation, stream) {
    const groups = [...groupCommands(invocation)]
    const width = widthOf(stream)
    const column = columnOf(
      groups.flatMap(([, list]) => list),
      width,
    )
    return groups.map(([heading, list]) => `${bold(stream)(heading)}\n${entries(list, width, column)}`).join('\n\n')
  },

  command(tool, command, stream) {
    const {entry, topic} = command
    const width = widthOf(stream)
    const args = Object.values(entry.args).map((arg) => [`<${arg.name}>`, describeArgument(arg, entry)] as const)
    const options = visibleOptions(entry.flags).map((flag) => [optionText(flag), describeOption(flag, entry)] as const)
    const exits = Object.entries(entry.exits ?? {}).map(
      ([exit, meaning]) => [`${exitCodes[exit as ExitName]}`, meaning] as const,
    )
    const part = (heading: string, text: string) => (text === '' ? [] : [`${bold(stream)(heading)}\n${text}`])
    const sentences = [
      entry.flags.match?.isExtension &&
        'In place of the name, --match and --where select several. They are listed first: add --yes to go ahead.',
      entry.viaReason &&
        `The management API cannot do this: ${entry.viaReason}. With --via, the node's own ${originalOf(topic)} does it.`,
      entry.limitation && `Over the management API: ${entry.limitation}.`,
      entry.access && (entry.access === 'no broker' ? 'This needs no broker.' : `The user needs ${entry.access}.`),
    ]
    return [
      paragraph(`Usage: ${callOf(tool, command)}`, width, 2).replace('Usage:', bold(stream)),
      paragraph(`${entry.description ?? entry.summary}.`, width),
      ...part('Arguments', entries(args, width)),
      ...part('Options', entries(options, width)),
      ...part(
        'Examples',
        examplesOf(tool, command)
          .map((example) => `  ${example}`)
          .join('\n'),
      ),
      ...part('Exit codes', entries(exits, width)),
      ...sentences.flatMap((sentence) => (sentence ? [paragraph(sentence, width)] : [])),
      [
        ...entry.guides.map((guide) => `More: ${guideUrl(guide)}`),
        `Options of all commands: ${tool.name} help options`,
      ].join('\n'),
    ].join('\n\n')
  },
}

/** The page `help options`: what every command takes. */
export function optionsPage(stream: Output): string {
  const width = widthOf(stream)
  const list = (switches: Switches) =>
    Object.entries(switches)
      .filter(([, {hidden}]) => !hidden)
      .map(([name, flag]) => {
        const {char = name === 'help' ? '?' : undefined, helpValue} = flag as {char?: string; helpValue?: string}
        return [optionText({name, ...(char && {char}), ...(helpValue && {helpValue})}), flag.summary ?? ''] as const
      })
  return [
    `${bold(stream)('Options of all commands')}\n${entries(list({...general, ...consent}), width)}`,
    `${bold(stream)('Where to connect, and as which user')}\n${entries(list(connection), width)}`,
    paragraph(settingsNote, width),
  ].join('\n\n')
}

/** `Show the status of a node: runtime, plugins …` is too long for a page of one screen. */
const shortSummary = (summary = '') => summary.split(':')[0] ?? ''

/** Says where commands would connect, without connecting. */
async function describeConnection(context: Context, {options}: Invocation): Promise<string> {
  try {
    const {flags} = await readValues({args: [], options}, {args: {}, flags: globals})
    const settings = await listEffectiveSettings(flags, context)
    const valueIn = (setting: string) => settings.find((each) => each.setting === setting)?.value
    const [url, ...others] = settings.filter(({setting}) => setting === 'url').map(({value}) => value)
    const more = others.length > 0 ? ` (and ${others.length} more)` : ''
    const user = valueIn('username')
    const [source] = findUrls(await readLayers(flags, context))
    const profile = source?.layer?.profile
    const from = profile === undefined ? '' : `, with the profile ${profile}`
    return `Commands go to ${url}${more}${user === undefined ? ' with a token' : ` as ${user}`}${from}.`
  } catch (error) {
    if (error instanceof ToolError) return `Commands cannot connect yet: ${error.message}`
    throw error
  }
}

const onNode = "Only with --via, which runs the node's own tools"

/** What people look for first. Groups that are not listed come next, by name. */
const firstGroups = [
  ...['Queues', 'Messages', 'Exchanges and bindings', 'Definitions', 'Monitoring, observability and health checks'],
  ...['Users', 'Access Control', 'Virtual hosts', 'Policies', 'Parameters', 'Cluster', 'Nodes', 'Replication'],
  ...['Operations', 'Feature flags', 'Configuration and Environment', 'Help'],
]
const lastGroups = ['Other', 'Topics', onNode, 'Deprecated']

/** The commands of a topic by heading, those that few people need at the end. */
function groupCommands({manifest, tool, topic}: Invocation): Array<readonly [heading: string, list: readonly Entry[]]> {
  const commands = [...commandsOf(manifest, topic).values()].sort((a, b) => (a.name < b.name ? -1 : 1))
  const headings = [...new Set(commands.map(groupOf))]
  const groups = headings.map((heading) => {
    const list = commands.filter((command) => groupOf(command) === heading)
    return [heading, list.map(({name, entry}) => [name, entry.summary] as const)] as const
  })
  const topics = tool.subtopics.map((each) => [each, describeTopic(each)] as const)
  const all = topic === tool.topic ? [...groups, ['Topics', topics] as const] : groups
  return all.sort(([a], [b]) => rank(a) - rank(b) || (a < b ? -1 : 1))
}

/** The original lists these with its health checks. */
const regrouped: Record<string, string> = {
  list_queues: 'Queues',
  list_exchanges: 'Exchanges and bindings',
  list_bindings: 'Exchanges and bindings',
}

const groupOf = ({name, entry}: Command): string =>
  entry.viaReason && entry.section !== 'Deprecated' ? onNode : (regrouped[name] ?? entry.section)

const rank = (heading: string): number =>
  firstGroups.includes(heading) ? firstGroups.indexOf(heading) : firstGroups.length + 1 + lastGroups.indexOf(heading)
