import type {Io} from '../../output/io.ts'
import type {Command} from '../parser/manifest.ts'
import type {Tool} from '../parser/tools.ts'
import {compatibilityPages} from './compatibility_pages.ts'
import {rmqctlPages} from './rmqctl_pages.ts'
import type {HelpPages} from './shared.ts'

export const getHelpPages = ({isCompatibilityMode}: Tool): HelpPages =>
  isCompatibilityMode ? compatibilityPages : rmqctlPages

export function printHelp(io: Io, {tool, command}: {tool: Tool; command: Command}): void {
  io.print(`${getHelpPages(tool).formatCommand(tool, command, io.stdout)}\n`)
}
