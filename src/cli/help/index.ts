import type {Io} from '../../output/io.js'
import type {Invocation} from '../parser/invocation.js'
import type {Tool} from '../parser/tools.js'
import type {Pages} from './pages.js'

/** Chooses the pages: RabbitMQ's tools have their own layout. */
export const pagesOf = async ({isCompatibilityMode}: Tool): Promise<Pages> =>
  isCompatibilityMode ? (await import('./original.js')).original : (await import('./own.js')).own

/** Prints the help of the command that was called. */
export async function printHelp(io: Io, {tool, command}: Pick<Invocation, 'tool' | 'command'>): Promise<void> {
  if (command) io.print(`${(await pagesOf(tool)).command(tool, command, io.stdout)}\n`)
}
