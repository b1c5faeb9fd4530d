import {listEffectiveSettings} from '../../config/effective.ts'
import {readLayers} from '../../config/sources.ts'
import {findUrls} from '../../config/target.ts'
import {groupBy} from '../../lib/collections.ts'
import {type ExitName, exitCodes, ToolError} from '../../lib/errors.ts'
import type {Context} from '../../output/context.ts'
import {
  type DescriptionListItem,
  findDescriptionColumn,
  formatDescriptionList,
  formatParagraph,
  getWrapWidth,
} from '../../output/description_list.ts'
import {bold, type Output} from '../../output/io.ts'
import {listPluginCommands} from '../oclif/plugins.ts'
import {type DocPage, docSections, formatSeeAlso, listDocPages, withoutAliases} from '../parser/doc_pages.ts'
import {connectionFlags, generalFlags, yesFlag} from '../parser/flags.ts'
import {commandGroups, compareHeadings, groupOf, helpPages, sectionOf} from '../parser/help_groups.ts'
import type {Invocation} from '../parser/invocation.ts'
import type {Command} from '../parser/manifest.ts'
import type {FlagDefinitions} from '../parser/tokenize.ts'
import {describeTopic, getToolName} from '../parser/tools.ts'
import {formatUsageLine} from '../parser/usage.ts'
import {parseGlobalFlags} from '../parser/values.ts'
import {flagsWithoutVariable} from '../parser/variables.ts'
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
} from './shared.ts'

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
    invocation.topic === ''
      ? formatMainPage(invocation, stream)
      : formatNamedPage(invocation, stream) + formatSeeAlso(listDocPages(invocation), invocation.topic),

  formatCommandList: (invocation, stream) => formatSections(groupCommands(invocation), stream),

  formatCommand(tool, command, stream) {
    const {entry, topic} = command
    const width = getWrapWidth(stream)
    const args = Object.values(entry.args).map((arg) => [`<${arg.name}>`, describeArgument(arg, entry)] as const)
    const hasVhosts = 'vhost' in entry.flags || entry.columns?.includes('vhost') !== false
    const flags = listVisibleFlags(entry.flags)
      .filter(({name}) => hasVhosts || name !== 'all-vhosts')
      .map((flag) => [formatFlagUsage(flag), describeFlag(flag, entry)] as const)
    const exits = Object.entries(entry.exits ?? {}).map(
      ([exit, description]) => [`${exitCodes[exit as ExitName]}`, description] as const,
    )
    const formatSection = (heading: string, text: string) => (text === '' ? [] : [`${bold(stream)(heading)}\n${text}`])
    const examples = formatExamples(tool, command).map((example) => `  ${example}`)
    const notes = [
      entry.flags.where?.isExtension &&
        'Use --match or --where instead of a name to select several objects. They are only listed unless you add --yes.',
      entry.supportsNagios &&
        'With --formatter nagios it prints one line, and exits with 0 (OK), 1 (WARNING), 2 (CRITICAL) or, after any error, 3 (UNKNOWN).',
      entry.viaReason &&
        `The management API cannot do this: ${entry.viaReason}. Use --via to run ${getToolName(topic)} on the node: see 'rmqctl help node-commands'.`,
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

/** The main page, together with the line that `formatOverview` adds, must fit two screens of 80×24. */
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

/** Formats `rmqctl help NAME` for a name that is neither a command nor a topic. Returns `undefined` if it is unknown. */
export async function formatPage(invocation: HelpTopic, name: string, stream: Output): Promise<string | undefined> {
  const pages = listDocPages(invocation)
  if (docSections.includes(name))
    return formatDocIndex(
      pages.filter(({section}) => section === name),
      stream,
    )
  if (helpPages.includes(name)) return formatNamedPage(invocation, stream, name) + formatSeeAlso(pages, name)
  const page = pages.find((each) => each.name === name || each.fullName === name)
  if (!page) return undefined
  const {DocFormatter} = await import('./doc_formatter.ts')
  return new DocFormatter(page, pages, stream).format() + formatSeeAlso(pages, name)
}

/** Formats `help commands` (those of the topic, if any), `help options`, or a command group such as `topology`. */
function formatNamedPage(invocation: HelpTopic, stream: Output, name = 'commands'): string {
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

/** Formats `help guides` or `help reference`. */
function formatDocIndex(pages: readonly DocPage[], stream: Output): string {
  const toItem = ({name, title, text}: DocPage) => [text.startsWith('## ') ? `  ${name}` : name, title] as const
  const list = formatSections([['Pages and their sections', withoutAliases(pages).map(toItem)]], stream)
  const command = stream.isInteractive ? 'rmqctl help <page>' : 'rmqctl help <page> | less'
  return `${list}\n\n${formatParagraph(`To read a page, run '${command}'. See also 'man rmqctl'.`, getWrapWidth(stream))}`
}

const shortForms: DescriptionListItem[] = [
  ['-A', '--all-vhosts, in the commands that have it'],
  ['-o <name>', '--formatter <name>, except that -o json is --json'],
  ['--json', 'JSON with plain values, for jq; --formatter json keeps the Erlang shapes of rabbitmqctl'],
  ['-h', '--help'],
]

function formatGlobalFlagsPage(stream: Output): string {
  const width = getWrapWidth(stream)
  const toItems = (flagDefinitions: FlagDefinitions) =>
    Object.entries(flagDefinitions).map(([name, flag]) => {
      const {char = name === 'help' ? '?' : undefined, helpValue} = flag as {char?: string; helpValue?: string}
      return [formatFlagUsage({name, char, helpValue}), flag.summary ?? ''] as const
    })
  return [
    `${bold(stream)('Global options')}\n${formatDescriptionList(toItems({...generalFlags, ...yesFlag}), width).join('\n')}`,
    formatSections([['Short forms', shortForms]], stream),
    `${bold(stream)('Connection and authentication')}\n${formatDescriptionList(toItems(connectionFlags), width).join('\n')}`,
    formatParagraph(
      'Most options have a variable and a profile key: for --password-file, RMQCTL_PASSWORD_FILE and password_file. For --node, the variable is RABBITMQ_NODENAME.',
      width,
    ),
    formatParagraph(
      `Command line only: ${flagsWithoutVariable.map((name) => `--${name}`).join(', ')}, and the options of each command.`,
      width,
    ),
    formatParagraph("For all settings and their precedence, run 'rmqctl help configuration'.", width),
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
  return [...groups].sort(([a], [b]) => compareHeadings(a, b))
}

const toCommandItem = ({name, entry}: Command): DescriptionListItem => [name, entry.summary]
const toTopicItem = (topic: string): DescriptionListItem => [topic, describeTopic(topic)]

const nextSteps: DescriptionListItem[] = [
  ['rmqctl help <command>', 'Show help for a command, group, topic or page'],
  ['rmqctl help commands', 'List all commands'],
  ['rmqctl help options', 'List global and connection options'],
  ['rmqctl help guides', 'List guides, such as getting-started and kubernetes'],
  ['rmqctl help reference', 'List reference pages, such as exit-codes'],
]
