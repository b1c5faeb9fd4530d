import {ToolError} from '../../lib/errors.ts'
import type {Io} from '../../output/io.ts'

/**
 * Rejects single-quoted arguments before `--`, because Windows' cmd.exe passes such quotes on literally. Removing the quotes
 * would not help: between them, cmd.exe has already dropped `^` and `"`, and split at spaces. RabbitMQ's CLI tools accept
 * such arguments, so compatibility mode only warns.
 *
 * @throws ToolError (64) with the argument's position but not its text, which may be a secret
 */
export function checkCmdQuotes(io: Io, argv: readonly string[]): void {
  const args = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv
  const index = args.findIndex((arg) => /^([\w.-]+=)*'/.test(arg))
  if (index === -1 || !/'.*'( |$)/s.test(args.slice(index).join(' '))) return
  const problem = `argument ${index + 1} is in single quotes, which cmd does not remove: use double quotes`
  if (!io.options.isCompatibilityMode) throw new ToolError(`${problem}. After --, single quotes are kept.`, 'usage')
  io.alert(`Warning: ${problem}.`)
}
