import type {Io} from '../../output/io.js'
import type {Command} from '../parser/manifest.js'
import type {Tool} from '../parser/tools.js'
import type {HelpPages} from './shared.js'

/** Loads the help pages for a tool. Compatibility mode uses the layout of RabbitMQ's CLI tools. */
export const loadHelpPages = async ({isCompatibilityMode}: Tool): Promise<HelpPages> =>
  isCompatibilityMode
    ? (await import('./compatibility_pages.js')).compatibilityPages
    : (await import('./rmqctl_pages.js')).rmqctlPages

/** Prints the help of the invoked command. */
export async function printHelp(io: Io, {tool, command}: {tool: Tool; command: Command}): Promise<void> {
  io.print(`${(await loadHelpPages(tool)).formatCommand(tool, command, io.stdout)}\n`)
}
