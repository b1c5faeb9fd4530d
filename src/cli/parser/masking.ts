import {isFlag, isSecretName, redactArgv, redactSecrets} from '../../lib/redact.js'
import {globals} from './flags.js'
import type {Command} from './manifest.js'

/** Masks the name of a command that does not exist: it may be the password that follows a misspelt option. */
export const nameWithoutSecrets = (name: string, typed: readonly string[]): string =>
  redactArgv(typed)[typed.indexOf(name)] ?? name

/** Marks an argument as a secret, or, with `value`, only the text after its equals sign. */
export const secret = <A extends object>(arg: A, part: 'all' | 'value' = 'all') => ({...arg, secret: part})

/**
 * Masks a command line of rmqctl, which may be invalid. If the command takes a secret, unknown options are masked too, since
 * `-hunter2` may be the password.
 *
 * @param nameWords how many words name the command, with its topic
 */
export function mask(typed: readonly string[], command: Command | undefined, nameWords: number): string[] {
  const flags = new Map<string, {name: string; type: string}>([['--', {name: '', type: 'boolean'}]])
  for (const [name, {char, type}] of Object.entries({...globals, ...command?.entry.flags})) {
    for (const option of [`--${name}`, `-${char}`]) flags.set(option, {name, type})
  }
  const args = Object.values(command?.entry.args ?? {})
  const index = args.findIndex((arg) => arg.secret)
  // Arguments after a secret may belong to it.
  const first = index === -1 ? Number.POSITIVE_INFINITY : nameWords + index
  const end = typed.includes('--') ? typed.indexOf('--') : typed.length
  let position = 0

  return typed.map((word, at) => {
    const previous = typed[at - 1] ?? ''
    const before = flags.get(previous)
    if (before?.type === 'option') return redactSecrets(word, before.name)
    if (isFlag(word) && at <= end) {
      const [option = ''] = word.split('=', 1)
      if (index !== -1 && !flags.has(option) && word.length > 2) return '****'
      return word === option
        ? word
        : `${option}=${redactSecrets(word.slice(option.length + 1), flags.get(option)?.name ?? option)}`
    }
    const isGuess = !before && isFlag(previous) && at <= end && !previous.includes('=') && isSecretName(previous)
    if (position++ < first && !isGuess) return redactSecrets(word)
    return args[index]?.secret === 'value' ? word.replace(/(?<==).*|^[^=]*$/s, '****') : '****'
  })
}

/** Whether a masked command line still shows an option. */
export const isShown = (option: string, masked: readonly string[]): boolean =>
  masked.some((word) =>
    option.startsWith('--') ? word.split('=', 1)[0] === option : /^-[^-]/.test(word) && word.includes(option.slice(1)),
  )
