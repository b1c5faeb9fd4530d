import {ConnectionRefused, type ToolError, UnknownColumns, type UsageError} from '../../lib/errors.js'
import {redactSecrets} from '../../lib/redact.js'
import {shellJoin} from '../../lib/shell_quote.js'
import {findClosestMatch} from '../../lib/suggestion.js'
import {formatParagraph, getWrapWidth} from '../../output/description_list.js'
import type {Output} from '../../output/io.js'
import {suggestCommand} from './command_suggestions.js'
import {toConnectionArgs} from './connection_args.js'
import {globalFlags} from './flags.js'
import {suggestFlag} from './invalid_flags.js'
import type {Invocation} from './invocation.js'
import {listCommands} from './manifest.js'
import {type Options, resolveFlagName} from './tokenize.js'
import {formatUsageLine} from './usage.js'

/** Usage errors outside compatibility mode. rabbitmqctl prints all its commands instead, or gives no advice. */

/** For an unknown command, or one of another topic. */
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
  return `${first}\nRun '${formatCall('help', topic)}' to see all commands.`
}

/** Formats a usage error: the message, advice if there is any, and the usage in one line. */
export function describeUsageError(stream: Output, error: UsageError, invocation: Invocation): string {
  const {tool, command} = invocation
  const advice = findAdvice(error, invocation)
  return [
    `Error: ${redactSecrets(error.message)}`,
    ...(advice ? [advice] : []),
    ...(command ? [formatParagraph(`Usage: ${formatUsageLine(tool, command)}`, getWrapWidth(stream), 2)] : []),
  ].join('\n')
}

/** Suggests a correction for an unknown column. */
function findAdvice(error: UsageError, {command, args}: Invocation): string | undefined {
  if (!command || !(error instanceof UnknownColumns)) return undefined
  const unknown = error.names.join(',')
  const suggestion = findClosestMatch(unknown, command.entry.columns ?? [])
  if (suggestion) return `Did you mean ${suggestion}?`
  const takesVhost = 'vhost' in command.entry.flags && args.length === 1
  return takesVhost ? `For a virtual host, use -p ${unknown}.` : undefined
}

/** Advice for a refused connection. On first use, the URL of the broker may not be configured yet. */
export function findConnectionAdvice(
  error: ToolError,
  env: NodeJS.ProcessEnv,
  options: Options = new Map(),
): string | undefined {
  if (!(error instanceof ConnectionRefused)) return undefined
  const doctor = `'rmqctl ${shellJoin([...toConnectionArgs(options), 'doctor'])}' diagnoses connection problems.`
  const isUnset = error.url === 'http://localhost:15672' && !env.RMQCTL_URL
  return isUnset
    ? `To connect to another broker, use --url or set environment variables:
  export RMQCTL_URL=https://mq.example:15671 RMQCTL_USERNAME=alice RMQCTL_PASSWORD_FILE=~/.mq-password
${doctor}`
    : doctor
}
