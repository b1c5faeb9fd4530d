import {listEffectiveSettings} from '../../config/effective.js'
import {readLayers} from '../../config/sources.js'
import {findUrls} from '../../config/target.js'
import {groupBy} from '../../lib/collections.js'
import {type ExitName, exitCodes, ToolError} from '../../lib/errors.js'
import type {Context} from '../../output/context.js'
import {
  type DescriptionListItem,
  findDescriptionColumn,
  formatDescriptionList,
  formatParagraph,
  getWrapWidth,
} from '../../output/description_list.js'
import {bold, type Output} from '../../output/io.js'
import {listPluginCommands} from '../oclif/plugins.js'
import {connectionFlags, generalFlags, yesFlag} from '../parser/flags.js'
import {commandGroups} from '../parser/help_groups.js'
import type {Invocation} from '../parser/invocation.js'
import type {Command} from '../parser/manifest.js'
import type {FlagDefinitions} from '../parser/tokenize.js'
import {describeTopic, getToolName} from '../parser/tools.js'
import {formatUsageLine} from '../parser/usage.js'
import {parseGlobalFlags} from '../parser/values.js'
import {
  describeArgument,
  describeFlag,
  formatExamples,
  formatFlagUsage,
  guideUrl,
  type HelpPages,
  type HelpTopic,
  listSortedCommands,
  listVisibleFlags,
  settingsNote,
} from './shared.js'

const mainExamples = [
  'rmqctl config add prod url=https://mq:15671 username=alice --prompt password',
  'rmqctl list_queues --vhost orders name messages consumers',
]

/** The help pages under the name `rmqctl`: short, and wrapped to the terminal. */
export const rmqctlPages: HelpPages = {
  async formatOverview(context, invocation) {
    const stream = context.io.stderr
    const page = rmqctlPages.formatIndex(invocation, stream)
    if (invocation.topic !== '') return page
    return `${page}\n\n${formatParagraph(await describeConnection(context, invocation), getWrapWidth(stream))}`
  },

  formatIndex: (invocation, stream) =>
    invocation.topic === '' ? formatMainPage(invocation, stream) : formatNamedPage(invocation, stream),

  formatCommandList: (invocation, stream) => formatSections(groupCommands(invocation), stream),

  formatCommand(tool, command, stream) {
    const {entry, topic} = command
    const width = getWrapWidth(stream)
    const args = Object.values(entry.args).map((arg) => [`<${arg.name}>`, describeArgument(arg, entry)] as const)
    const flags = listVisibleFlags(entry.flags).map(
      (flag) => [formatFlagUsage(flag), describeFlag(flag, entry)] as const,
    )
    const exits = Object.entries(entry.exits ?? {}).map(
      ([exit, description]) => [`${exitCodes[exit as ExitName]}`, description] as const,
    )
    const formatSection = (heading: string, text: string) => (text === '' ? [] : [`${bold(stream)(heading)}\n${text}`])
    const examples = formatExamples(tool, command).map((example) => `  ${example}`)
    const notes = [
      entry.flags.match?.isExtension &&
        'Use --match or --where instead of a name to select several objects. They are only listed unless you add --yes.',
      entry.supportsNagios &&
        'With --formatter nagios it prints one line, and exits with 0 (OK), 1 (WARNING), 2 (CRITICAL) or, after any error, 3 (UNKNOWN).',
      entry.viaReason &&
        `The management API cannot do this: ${entry.viaReason}. Use --via to run ${getToolName(topic)} on the node.`,
      entry.limitation && `HTTP API limitations: ${entry.limitation}.`,
      entry.access && (entry.access === 'no broker' ? 'Does not contact a broker.' : `Requires ${entry.access}.`),
    ]
    return [
      formatParagraph(`Usage: ${formatUsageLine(tool, command)}`, width, 2).replace('Usage:', bold(stream)),
      formatParagraph(`${entry.description ?? entry.summary}.`, width),
      ...formatSection('Arguments', formatDescriptionList(args, width).join('\n')),
      ...formatSection('Options', formatDescriptionList(flags, width).join('\n')),
      ...formatSection('Examples', examples.join('\n')),
      ...formatSection('Exit codes', formatDescriptionList(exits, width).join('\n')),
      ...notes.flatMap((note) => (note ? [formatParagraph(note, width)] : [])),
      [
        ...entry.guides.map((guide) => `Documentation: ${guideUrl(guide)}`),
        `Global options: ${tool.name} help options`,
      ].join('\n'),
    ].join('\n\n')
  },
}

/** Fits two screens of 80×24, including the target that `formatOverview` adds. */
function formatMainPage({manifest, tool}: HelpTopic, stream: Output): string {
  const width = getWrapWidth(stream)
  const toItem = (id: string) => [id, manifest.commands.get(id)?.summary?.split(':')[0] ?? ''] as const
  const sections: Section[] = [
    ['Inspect a broker', ['list_queues', 'describe_queue', 'cluster_status', 'doctor', 'top'].map(toItem)],
    ['Make changes', ['add_user', 'set_permissions', 'set_policy', 'move_messages', 'apply'].map(toItem)],
    ['More commands: rmqctl help <group>', commandGroups.map(([name, summary]) => [name, summary])],
    ['Topics: rmqctl <topic> <command>', tool.subtopics.map(toTopicItem)],
  ]
  const intro = formatParagraph('rmqctl is a drop-in replacement for rabbitmqctl over the management HTTP API.', width)
  return [
    `${intro}\n${formatUsageHeading('', stream)}`,
    formatSections(sections, stream),
    [bold(stream)('Examples'), ...mainExamples].join('\n  '),
    formatSections([['Learn more', nextSteps]], stream),
  ].join('\n\n')
}

/** Formats one of `helpPages`. By default, it lists all commands of the topic. */
export function formatNamedPage(invocation: HelpTopic, stream: Output, name = 'commands'): string {
  if (name === 'options') return formatGlobalFlagsPage(stream)
  const {topic} = invocation
  const helpCommand = `rmqctl help ${topic}`.trimEnd()
  const note = `Run '${helpCommand} <command>' to learn more about a command, and 'rmqctl help options' for global options.`
  return [
    formatUsageHeading(topic, stream),
    formatSections(groupCommands(invocation, name === 'commands' ? undefined : name), stream),
    formatParagraph(note, getWrapWidth(stream)),
    ...(topic === 'queues' ? ["For list_queues, declare_queue and delete_queue, see 'rmqctl help topology'."] : []),
  ].join('\n\n')
}

const formatUsageHeading = (topic: string, stream: Output) =>
  `${bold(stream)('Usage:')} rmqctl ${topic && `${topic} `}<command> [<arguments>] [<options>]`

type Section = [heading: string, list: DescriptionListItem[]]

function formatSections(sections: Section[], stream: Output): string {
  const width = getWrapWidth(stream)
  const allItems = sections.flatMap(([, items]) => items)
  const column = findDescriptionColumn(allItems, width)
  return sections
    .map(([heading, items]) => `${bold(stream)(heading)}\n${formatDescriptionList(items, width, column).join('\n')}`)
    .join('\n\n')
}

/** Formats the page `help options`, which lists the flags of all commands. */
function formatGlobalFlagsPage(stream: Output): string {
  const width = getWrapWidth(stream)
  const toItems = (flagDefinitions: FlagDefinitions) =>
    Object.entries(flagDefinitions).map(([name, flag]) => {
      const {char = name === 'help' ? '?' : undefined, helpValue} = flag as {char?: string; helpValue?: string}
      return [formatFlagUsage({name, char, helpValue}), flag.summary ?? ''] as const
    })
  return [
    `${bold(stream)('Global options')}\n${formatDescriptionList(toItems({...generalFlags, ...yesFlag}), width).join('\n')}`,
    `${bold(stream)('Connection and authentication')}\n${formatDescriptionList(toItems(connectionFlags), width).join('\n')}`,
    formatParagraph(settingsNote, width),
  ].join('\n\n')
}

/** Describes where commands would connect, without connecting. */
async function describeConnection(context: Context, {options}: Invocation): Promise<string> {
  try {
    const flags = await parseGlobalFlags(options)
    const settings = await listEffectiveSettings(flags, context)
    const [url, ...otherUrls] = settings.filter(({setting}) => setting === 'url').map(({value}) => value)
    const urlSuffix = otherUrls.length > 0 ? ` (and ${otherUrls.length} more)` : ''
    const find = (name: string) => settings.find(({setting}) => setting === name)
    const user = find('username')?.value ?? `the user of ${find('password')?.origin}`
    const ssh = find('ssh') ? ` through ssh ${find('ssh')?.value}` : ''
    const [source] = findUrls(await readLayers(flags, context))
    const profile = source?.layer?.profile
    const profileSuffix = profile === undefined ? '' : `, with the profile ${profile}`
    return `Target: ${url}${urlSuffix}${ssh}${find('token') ? ' with a token' : ` as ${user}`}${profileSuffix}.`
  } catch (error) {
    if (error instanceof ToolError) return `Invalid connection settings: ${error.message}`
    throw error
  }
}

const viaOnlyGroup = "Require --via, which runs the node's CLI tools"

/** The groups that users look for first. Unlisted groups follow, sorted by name. */
const firstGroups = [
  ...['Queues', 'Messages', 'Exchanges and bindings', 'Definitions', 'Monitoring, observability and health checks'],
  ...['Users', 'Access Control', 'Virtual hosts', 'Policies', 'Parameters', 'Cluster', 'Nodes', 'Replication'],
  ...['Operations', 'Feature flags', 'Configuration and Environment', 'Help'],
]
const lastGroups = ['Other', 'Topics', viaOnlyGroup, 'Deprecated']

/** Groups the commands of a topic by heading, with rarely needed groups last. */
function groupCommands({manifest, tool, topic}: HelpTopic, group?: string): Section[] {
  const groups = new Map<string, DescriptionListItem[]>()
  const findGroup = (section: string) => commandGroups.find(([, , headings]) => headings.test(section))?.[0]
  const listed = listSortedCommands(manifest, topic).filter((each) => !group || findGroup(sectionOf(each)) === group)
  for (const [heading, commands] of groupBy(listed, groupOf)) groups.set(heading, commands.map(toCommandItem))
  if (topic === '' && !group) groups.set('Topics', tool.subtopics.map(toTopicItem))
  const pluginItems = listPluginCommands(manifest.config)
    .filter(({hidden}) => !hidden)
    .map(({id, summary, description = ''}) => [id.replaceAll(':', ' '), summary ?? description] as const)
  if (topic === '' && (group ?? 'other') === 'other' && pluginItems.length > 0)
    groups.set('From oclif plugins', pluginItems)
  return [...groups].sort(([a], [b]) => rank(a) - rank(b) || (a < b ? -1 : 1))
}

const toCommandItem = ({name, entry}: Command): DescriptionListItem => [name, entry.summary]
const toTopicItem = (topic: string): DescriptionListItem => [topic, describeTopic(topic)]

/** rabbitmqctl lists these commands with its health checks. */
const groupOverrides: Record<string, string> = {
  list_queues: 'Queues',
  list_exchanges: 'Exchanges and bindings',
  list_bindings: 'Exchanges and bindings',
}

const sectionOf = ({name, entry}: Command): string => groupOverrides[name] ?? entry.section

const groupOf = (command: Command): string =>
  command.entry.viaReason && command.entry.section !== 'Deprecated' ? viaOnlyGroup : sectionOf(command)

const rank = (heading: string): number =>
  firstGroups.includes(heading) ? firstGroups.indexOf(heading) : firstGroups.length + 1 + lastGroups.indexOf(heading)

const nextSteps: DescriptionListItem[] = [
  ['rmqctl help <command>', 'Show help for a command, a group or a topic'],
  ['rmqctl help commands', 'List all commands'],
  ['rmqctl help options', 'List global and connection options'],
  ['man rmqctl', 'Read the manual, which also tells where the guides are'],
]
