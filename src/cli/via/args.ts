import type {ViaSettings} from '../../config/via.js'
import {ToolError} from '../../lib/errors.js'
import {isFlag, redactSecrets} from '../../lib/redact.js'
import {connection, consent} from '../parser/flags.js'
import type {Invocation} from '../parser/invocation.js'
import {originalOf} from '../parser/tools.js'

/** A command line for one of RabbitMQ's own tools. */
export interface ToolWords {
  /** The tool and its arguments. */
  words: string[]
  /** The same words, with stars in the place of secrets. */
  shown: string[]
  /** Text for the tool's stdin, if it does not read ours. */
  stdin?: string
}

/** Options that are not passed on: our own, and those that the settings may have changed. */
const dropped = new Set([
  ...Object.keys({...connection, ...consent}),
  ...['script-name', 'aliases-file', 'node', 'vhost', 'timeout'],
])

interface Word {
  text: string
  /** The text, with stars in the place of secrets. */
  shown: string
  /** The option that the text is a value of. */
  option?: string
}

/**
 * Writes the command line for the node's own tool: the same command, arguments and options, but none of the options that
 * only rmqctl has. An argument that is a secret goes to the tool's stdin.
 *
 * @param secretAt index of the argument that is a secret, or -1
 * @throws ToolError for another secret, unless the settings allow it on the command line, where every user of the machine sees it
 */
export function writeWords(
  {topic, name, args: given, options: typed}: Invocation,
  secretAt: number,
  {forwardedFlags, allowsSecretsInArgv}: Pick<ViaSettings, 'forwardedFlags' | 'allowsSecretsInArgv'>,
): ToolWords {
  const tool = originalOf(topic)
  const options = [
    ...Object.entries(forwardedFlags).flatMap(([option, value]) =>
      value === undefined ? [] : asWords(option, `${value}`),
    ),
    ...[...typed].flatMap(([option, value]) => (dropped.has(option) ? [] : optionWords(option, value))),
  ]
  const args = given.map(
    (text, at): Word => ({text, shown: at === secretAt && text !== '' ? '****' : redactSecrets(text)}),
  )
  const password = args[secretAt]
  const stdin = password?.text && !allowsSecretsInArgv ? `${password.text}\n` : undefined
  if (stdin !== undefined) args.splice(secretAt, 1)
  const secret = [...options, ...args].find(({text, shown}) => text !== shown)
  if (secret && !allowsSecretsInArgv) {
    const place = secret.option === undefined ? 'an argument' : `--${secret.option}`
    throw new ToolError(
      `${place} holds a secret, which ${tool} cannot read from its stdin. On its command line, every user of the machine could see it: add --via-secrets-in-argv to allow that.`,
      'usage',
    )
  }
  const words = [
    ...[tool, name].map(plain),
    ...options,
    ...(args.some(({text}) => isFlag(text)) ? [plain('--')] : []),
    ...args,
  ]
  const line = {words: words.map(({text}) => text), shown: words.map(({shown}) => shown)}
  return stdin === undefined ? line : {...line, stdin}
}

function optionWords(option: string, given: boolean | readonly string[]): Word[] {
  if (typeof given === 'boolean') return [plain(given ? `--${option}` : `--no-${option}`)]
  return given.flatMap((value) => asWords(option, value))
}

const plain = (text: string): Word => ({text, shown: text})

/** A value that looks like an option must follow an equals sign. */
function asWords(option: string, value: string): Word[] {
  const shown = redactSecrets(value, option)
  if (isFlag(value)) return [{text: `--${option}=${value}`, shown: `--${option}=${shown}`, option}]
  return [plain(`--${option}`), {text: value, shown, option}]
}
