import {ConnectionRefused, type ToolError, UnknownColumns, type UsageError} from '../../lib/errors.js'
import {redactSecrets} from '../../lib/redact.js'
import {shellJoin} from '../../lib/shell_quote.js'
import {formatParagraph, getWrapWidth} from '../../output/description_list.js'
import type {Output} from '../../output/io.js'
import {connectionWords} from './connection_args.js'
import {globals} from './flags.js'
import type {Invocation} from './invocation.js'
import {commandsOf} from './manifest.js'
import {type Options, optionTyped} from './tokenize.js'
import {callOf} from './usage.js'

/** What rmqctl says under its own name, where the original prints all its commands or no advice. */

/** Commands that only read begin so. Nobody who types one should be led to a change. */
const reading = /^(describe|get|list|show|status)_(\w+)/

/** For a word that is no command, or one of another topic. */
export async function describeUnknown(
  {manifest, tool, topic, args, typed}: Pick<Invocation, 'manifest' | 'tool' | 'topic' | 'args' | 'typed'>,
  name: string,
  shown: string,
): Promise<string> {
  const {findClosestMatch} = await import('../../lib/suggestion.js')
  const before = typed[typed.indexOf(name) - 1] ?? ''
  if (/^--[\w-]+$/.test(before) && optionTyped(before, globals) === undefined) {
    const options = Object.keys(globals).map((option) => `--${option}`)
    const meant = findClosestMatch(before, options, 0.9)
    return meant
      ? `There is no option ${before}. Did you mean ${meant}?`
      : `Write ${before} after the command. Only the options of '${tool.name} help options' can stand before it.`
  }
  const own = commandsOf(manifest, topic)
  const joined = [name, ...args].join('_')
  const [, , object] = reading.exec(name) ?? []
  const names = [...own.keys()].filter((each) => object === undefined || reading.test(each))
  const near =
    // People write `list queues` for list_queues. Single words, such as `set`, mean something else in other topics.
    names.find((each) => `${joined}_`.startsWith(`${each}_`) || each === `list_${name}`) ??
    // For describe_policy there is list_policies.
    (object === undefined ? undefined : findClosestMatch(`list_${object}`, names, 0.88)) ??
    findClosestMatch(name, names)
  const topics = name.includes('_') ? ['', ...tool.subtopics] : []
  const other = topics.find((each) => each !== topic && commandsOf(manifest, each).has(name))
  const call = (where: string, command: string) => [tool.name, where, command].filter(Boolean).join(' ')
  const first =
    other !== undefined
      ? `Command '${shown}' not found here: it is '${call(other, name)}'.`
      : `Command '${shown}' not found.${near ? ` Did you mean '${call(topic, near)}'?` : ''}`
  return `${first}\nRun '${call('help', topic)}' to see all commands.`
}

/** For a wrong command line: what is wrong, what to do if that can be guessed, and the usage in one line. */
export async function describeUsageError(stream: Output, error: UsageError, invocation: Invocation): Promise<string> {
  const {tool, command} = invocation
  const advice = await adviceFor(error, invocation)
  return [
    `Error: ${redactSecrets(inOneLine(error.message))}`,
    ...(advice ? [advice] : []),
    ...(command ? [formatParagraph(`Usage: ${callOf(tool, command)}`, getWrapWidth(stream), 2)] : []),
  ].join('\n')
}

/** The original lists wrong options below its error, such as `--bogus : value`. */
function inOneLine(message: string): string {
  const [heading, ...options] = message.split('\n')
  if (heading !== 'Invalid options for this command:') return message
  return `unknown option or wrong value: ${options.map((line) => line.replace(' : ', ' ').trim()).join(', ')}`
}

/** What to do about a wrong argument, if that can be guessed. */
async function adviceFor(error: UsageError, {command, args}: Invocation): Promise<string | undefined> {
  const unknown = error instanceof UnknownColumns ? error.names.join(',') : undefined
  if (!command || unknown === undefined) return undefined
  const {findClosestMatch} = await import('../../lib/suggestion.js')
  const near = findClosestMatch(unknown, command.entry.columns ?? [])
  if (near) return `Did you mean ${near}?`
  const takesVhost = 'vhost' in command.entry.flags && args.length === 1
  return takesVhost ? `For a virtual host, use -p ${unknown}.` : undefined
}

/** For a broker that accepts no connections. On the first call ever, nothing says where it is. */
export function connectionAdvice(
  error: ToolError,
  env: NodeJS.ProcessEnv,
  options: Options = new Map(),
): string | undefined {
  if (!(error instanceof ConnectionRefused)) return undefined
  const doctor = `'rmqctl ${shellJoin([...connectionWords(options), 'doctor'])}' checks a connection step by step.`
  const isUnset = error.url === 'http://localhost:15672' && !env.RMQCTL_URL
  return isUnset
    ? `Is the broker elsewhere? Name it with --url, or for all commands:
  export RMQCTL_URL=https://mq.example:15671 RMQCTL_USERNAME=alice RMQCTL_PASSWORD_FILE=~/.mq-password
${doctor}`
    : doctor
}
