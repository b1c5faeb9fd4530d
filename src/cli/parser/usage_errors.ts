import {toConnectionArgs} from '../../config/connection_args.ts'
import {readProfiles} from '../../config/profiles.ts'
import {isAddressKey} from '../../config/target.ts'
import {
  ConfigError,
  ConnectionRefused,
  ignoreError,
  TimedOut,
  type ToolError,
  UnknownColumns,
  type UsageError,
} from '../../lib/errors.ts'
import {redactSecrets} from '../../lib/redact.ts'
import {shellJoin, shellQuote} from '../../lib/shell_quote.ts'
import {formatList} from '../../lib/text.ts'
import {suggestMatch} from '../../lib/wildcards.ts'
import type {Context} from '../../output/context.ts'
import {formatParagraph, getWrapWidth} from '../../output/description_list.ts'
import type {Output} from '../../output/io.ts'
import {escapeLineForTerminal} from '../../output/terminal.ts'
import {suggestColumn} from './column_suggestions.ts'
import {suggestCommand} from './command_suggestions.ts'
import {globalFlags} from './flags.ts'
import {suggestFlag} from './invalid_flags.ts'
import type {Invocation} from './invocation.ts'
import {lastValue} from './invocation.ts'
import {listCommands} from './manifest.ts'
import {type Options, resolveFlagName} from './tokenize.ts'
import {formatUsageLine} from './usage.ts'

/** This module formats rmqctl's own usage errors, with advice. Compatibility mode prints those of rabbitmqctl instead. */

/** Formats the error for a command that is unknown or belongs to another topic, with a suggestion if there is one. */
export function describeUnknownCommand(
  {manifest, tool, topic, args, rawArgv}: Pick<Invocation, 'manifest' | 'tool' | 'topic' | 'args' | 'rawArgv'>,
  name: string,
  redactedName: string,
): string {
  const previous = rawArgv[rawArgv.indexOf(name) - 1] ?? ''
  if (/^--[\w-]+$/.test(previous) && resolveFlagName(previous, globalFlags) === undefined) {
    const intendedFlag = suggestFlag(previous, globalFlags)
    return intendedFlag
      ? `Unknown option ${previous}. Did you mean ${intendedFlag}?`
      : `Write ${previous} after the command. Only the options of '${tool.name} help options' can precede it.`
  }
  const suggestion = suggestCommand({manifest, tool, topic, name, args})
  const topics = name.includes('_') ? ['', ...tool.subtopics] : []
  const otherTopic = topics.find((each) => each !== topic && listCommands(manifest, each).has(name))
  const formatCall = (where: string, command: string) => [tool.name, where, command].filter(Boolean).join(' ')
  const first =
    otherTopic !== undefined
      ? `Command '${redactedName}' not found here: it is '${formatCall(otherTopic, name)}'.`
      : `Command '${redactedName}' not found.${suggestion ? ` Did you mean '${formatCall('', suggestion)}'?` : ''}`
  return `${first}\nRun '${formatCall('help', topic || 'commands')}' to see all commands.`
}

/** Formats a usage error: the message, advice if there is any, and the usage in one line. */
export function describeUsageError(stream: Output, error: UsageError, invocation: Invocation): string {
  const {tool, command} = invocation
  const advice = findOptionAdvice(invocation) ?? findAdvice(error, invocation)
  return [
    escapeLineForTerminal(`Error: ${redactSecrets(error.message)}`),
    ...(advice ? [escapeLineForTerminal(redactSecrets(advice))] : []),
    ...(command ? [formatParagraph(`Usage: ${formatUsageLine(tool, command)}`, getWrapWidth(stream), 2)] : []),
  ].join('\n')
}

function findAdvice(error: UsageError, {command, args}: Invocation): string | undefined {
  if (!command) return undefined
  const {flags, columns = []} = command.entry
  const suggestPattern = (names: readonly string[]) =>
    'match' in flags ? names.map(suggestMatch).find(Boolean) : undefined
  if (Object.keys(command.Class.args).length === 0 && args.length === 1 && !(error instanceof UnknownColumns))
    return suggestPattern(args)
  if (!(error instanceof UnknownColumns)) return undefined
  const {names} = error
  const patternAdvice = suggestPattern(names)
  if (patternAdvice) return patternAdvice
  if ('all-vhosts' in flags && 'vhost' in flags && names.includes('vhost'))
    return 'For the vhost column, add --all-vhosts.'
  const suggestions = names.flatMap((name) => {
    const column = suggestColumn(name, columns)
    return column === undefined ? [] : [names.length > 1 ? `${column} for ${name}` : column]
  })
  if (suggestions.length > 0) return `Did you mean ${suggestions.join(', ')}?`
  const mayBeVhost = 'vhost' in flags && args.length === 1 && args[0] === names[0]
  return mayBeVhost ? `For a virtual host, use -p ${shellJoin(names)}.` : undefined
}

/** Points to the page of the global options if an option follows `help`, as in `rmqctl help --via`. */
export function suggestOptionsPage({command, tokens, nameIndexes: [nameIndex = 0]}: Invocation): string | undefined {
  if (command?.entry.id !== 'help') return undefined
  const hasOption = tokens.some(
    (token) => token.type === 'flag' && token.index > nameIndex && !resolveFlagName(token.name, command.Class.flags),
  )
  return hasOption ? "For the global options, run 'rmqctl help options'." : undefined
}

/** Programs that need further arguments to reach a node, each with an example. */
const viaArguments = new Map([
  ['docker', 'exec -i CONTAINER'],
  ['docker-compose', 'exec -T SERVICE'],
  ['podman', 'exec -i CONTAINER'],
  ['nerdctl', 'exec -i CONTAINER'],
  ['kubectl', 'exec -i POD --'],
  ['oc', 'exec -i POD --'],
  ['ssh', '{host} {command}'],
])

/** The shell splits an unquoted --via. The advice shows an example instead of the user's words, which may be secret. */
function suggestQuotedVia({options, argv}: Invocation): string | undefined {
  const formatExample = (program = '') => viaArguments.has(program) && `${program} ${viaArguments.get(program)}`
  const via = lastValue(options, 'via')
  let example = formatExample(via)
  // sudo is a complete template by itself, so the next word decides.
  if (via === 'sudo') {
    const next = argv[argv.findIndex((arg) => /^(--via=)?sudo$/.test(arg)) + 1]
    const rest = next === '-u' ? '-u USER' : formatExample(next)
    example = rest && `sudo ${rest}`
  }
  return example ? `Put the whole template in quotes, as in --via ${shellQuote(example)}.` : undefined
}

export const findOptionAdvice = (invocation: Invocation): string | undefined =>
  suggestOptionsPage(invocation) ?? suggestQuotedVia(invocation)

/** Returns lines of advice after a failed connection. */
export async function findConnectionAdvice(
  error: ToolError,
  context: Context,
  options: Options = new Map(),
): Promise<string[]> {
  const profiles = isUnreachable(error) ? await describeProfiles(context, options) : undefined
  if (!(error instanceof ConnectionRefused)) return profiles ? [profiles] : []
  const doctor = `To diagnose connection problems, run: rmqctl ${shellJoin([...toConnectionArgs(options), 'doctor'])}`
  if (profiles) return [profiles, doctor]
  const isUnset = error.url === 'http://localhost:15672' && !context.env.RMQCTL_URL
  if (!isUnset) return [doctor]
  return [
    'To connect to another broker, use --url. To set environment variables instead, run: export RMQCTL_URL=https://mq.example:15671 RMQCTL_USERNAME=alice RMQCTL_PASSWORD_FILE=~/.mq-password',
    doctor,
  ]
}

const isUnreachable = (error: ToolError) =>
  error instanceof ConnectionRefused ||
  (error instanceof TimedOut && error.limit === 'connect') ||
  /^(connect|getaddrinfo)$/.test((error.cause as NodeJS.ErrnoException | undefined)?.syscall ?? '')

async function describeProfiles(context: Context, options: Options): Promise<string | undefined> {
  const isChosen = [...options.keys()].some((name) => name === 'profile' || isAddressKey(name))
  if (isChosen) return undefined
  const profiles = await readProfiles({config: lastValue(options, 'config')}, context).catch(ignoreError(ConfigError))
  const names = [...(profiles?.tables.keys() ?? [])].filter((name) => name !== profiles?.defaultProfile?.value)
  if (names.length === 0) return undefined
  if (!context.io.stderr.isInteractive)
    return "To use a saved profile, add --profile NAME. 'rmqctl config list' shows the names."
  return `Saved profiles: ${formatList(names, 10)}. Select one with --profile NAME, or with 'rmqctl config use NAME'.`
}
