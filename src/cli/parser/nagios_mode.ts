import {UsageError} from '../../lib/errors.ts'
import type {CommandClass} from './command_class.ts'
import type {Invocation} from './invocation.ts'
import type {Token} from './tokenize.ts'

/** Whether there is `--formatter nagios`. It reads the tokens, because the rest of the command line may be invalid. */
export function isNagiosMode(tokens: readonly Token[]): boolean {
  const formatters = tokens.flatMap((token, index) => {
    if (token.type !== 'flag' || !['--formatter', '-o'].includes(token.name)) return []
    const next = tokens[index + 1]
    return token.inlineValue ?? (next?.type === 'value' ? next.text : [])
  })
  return formatters.at(-1)?.toLowerCase() === 'nagios'
}

/**
 * Nagios would take the exit code 0 of anything but a health check for a healthy broker.
 *
 * @throws UsageError for a command without `supportsNagios`, and for --dry-run or --json
 */
export function assertRunsCheck({name, options, tokens}: Invocation, Class: CommandClass): void {
  if (!Class.supportsNagios) throw new UsageError(`--formatter nagios is for health checks and doctor, not for ${name}`)
  if (options.get('dry-run') === true) throw new UsageError('--formatter nagios cannot be combined with --dry-run')
  if (tokens.some((token) => token.type === 'flag' && token.name === '--json'))
    throw new UsageError('--formatter nagios cannot be combined with --json')
}
