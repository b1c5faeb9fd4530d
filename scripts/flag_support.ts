import type {FlagInput} from '@oclif/core/interfaces'

import {connectionFlags, globalFlags} from '../src/cli/parser/flags.ts'
import {resolveFlagName} from '../src/cli/parser/tokenize.ts'

type Flag = FlagInput[string]

/**
 * Rejects the settings of oclif's flags that cannot work with rabbitmqctl's syntax, so that they fail the build.
 *
 * @throws TypeError that names the command, the flag and the remedy
 * @see https://oclif.io/docs/flags
 */
export function assertSupportedFlags(commandId: string, flags: FlagInput): void {
  for (const [name, flag] of Object.entries(flags)) {
    const problem = findUnsupportedSetting(flag) ?? findGlobalConflict(name, flag)
    if (problem) throw new TypeError(`The flag --${name} of ${commandId} ${problem}.`)
  }
}

function findUnsupportedSetting(flag: Flag): string | undefined {
  if (flag.deprecateAliases)
    return 'cannot use deprecateAliases, because aliases are resolved before oclif sees them: add a flag with `deprecated`'
  if (flag.type === 'boolean') return undefined
  if (flag.multiple && !flag.multipleNonGreedy)
    return 'needs `multipleNonGreedy: true`, because arguments may follow a flag, as in rabbitmqctl'
  if (flag.allowStdin)
    return 'cannot use allowStdin, because batches and profiles share standard input: call readStdinText(this.io)'
  if (flag.options?.some((option) => /^-\D/.test(option)))
    return 'cannot have `options` that start with a dash, because they look like flags'
  return undefined
}

/** The global flags are parsed before the command is known, so a command cannot give them another meaning. */
function findGlobalConflict(name: string, flag: Flag): string | undefined {
  if (name in connectionFlags) return 'has the name of a connection option: rename it'
  const globalFlag = (globalFlags as FlagInput)[name]
  if (globalFlag && globalFlag.type !== flag.type) return 'has the name of a global option of another type: rename it'
  for (const alias of [flag.char ?? [], flag.charAliases ?? [], flag.aliases ?? []].flat()) {
    const spelling = alias.length === 1 ? `-${alias}` : `--${alias}`
    const owner = resolveFlagName(spelling, globalFlags)
    if (owner !== undefined && owner !== name) return `cannot use ${spelling}, which is the global option --${owner}`
  }
  return undefined
}
