import type {ArgInput} from '@oclif/core/interfaces'
import {isFlag, isSecretName, redactArgv, redactSecrets} from '../../lib/redact.ts'
import {getFlagDefinitions, globalFlags} from './flags.ts'
import type {Invocation} from './invocation.ts'

/** Redacts the name of an unknown command if it may be a secret, such as the password after a misspelt flag. */
export const redactCommandName = (name: string, argv: readonly string[]): string =>
  redactArgv(argv)[argv.indexOf(name)] ?? name

/** Marks an argument to be redacted in printed command lines. `'value'` redacts only the value of `key=value`. */
export const secret = <A extends object>(arg: A, part: 'all' | 'value' = 'all') => ({...arg, secret: part})

/** Finds the first `secret` argument, or index -1. Pass the class's `args`, since oclif's manifest lacks the mark. */
export function findSecretArg(args: ArgInput = {}): {index: number; part: unknown} {
  const parts = Object.values(args).map((arg) => 'secret' in arg && arg.secret)
  return {index: parts.findIndex(Boolean), part: parts.find(Boolean)}
}

/**
 * Redacts a command line, which may be invalid. If the command takes a secret, unknown flags are redacted too, since
 * `-hunter2` may be the password.
 */
export function redactCommandLine(invocation: Invocation, form: 'argv' | 'rawArgv'): string[] {
  const {[form]: argv, command, nameIndexes, aliasArgCount} = invocation
  const nameLength = nameIndexes.length - (form === 'rawArgv' ? aliasArgCount : 0)
  const flags = new Map<string, {name: string; type: string}>([['--', {name: '', type: 'boolean'}]])
  const definitions = command ? getFlagDefinitions(command.Class, false) : globalFlags
  for (const [name, {char, type}] of Object.entries(definitions))
    for (const flag of [`--${name}`, `-${char}`]) flags.set(flag, {name, type})
  const {index: secretIndex, part} = findSecretArg(command?.Class.args)
  // Arguments after a secret may belong to it.
  const firstSecretPosition = secretIndex === -1 ? Number.POSITIVE_INFINITY : nameLength + secretIndex
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length
  let position = 0

  return argv.map((arg, index) => {
    const previous = argv[index - 1] ?? ''
    const previousFlag = flags.get(previous)
    if (previousFlag?.type === 'option') return redactSecrets(arg, previousFlag.name)
    if (isFlag(arg) && index <= end) return redactFlag(arg, flags, secretIndex !== -1)
    const followsSecretFlag =
      !previousFlag && isFlag(previous) && index <= end && !previous.includes('=') && isSecretName(previous)
    if (position++ < firstSecretPosition && !followsSecretFlag) return redactSecrets(arg)
    return part === 'value' ? arg.replace(/(?<==).*|^[^=]*$/s, '****') : '****'
  })
}

function redactFlag(arg: string, knownFlags: ReadonlyMap<string, {name: string}>, takesSecret: boolean): string {
  const [flag = ''] = arg.split('=', 1)
  if (takesSecret && !knownFlags.has(flag) && arg.length > 2) return '****'
  if (arg === flag) return arg
  return `${flag}=${redactSecrets(arg.slice(flag.length + 1), knownFlags.get(flag)?.name ?? flag)}`
}

/** Whether the name of `flag` survives in the redacted command line, so that an error message may quote it. */
export const isFlagVisible = (flag: string, redactedArgv: readonly string[]): boolean =>
  redactedArgv.some((arg) =>
    flag.startsWith('--') ? arg.split('=', 1)[0] === flag : /^-[^-]/.test(arg) && arg.includes(flag.slice(1)),
  )
