import type {Io} from '../../output/io.js'
import type {Command} from '../parser/manifest.js'
import type {Tool} from '../parser/tools.js'
import {compatibilityPages} from './compatibility_pages.js'
import {rmqctlPages} from './rmqctl_pages.js'
import type {HelpPages} from './shared.js'

export const getHelpPages = ({isCompatibilityMode}: Tool): HelpPages =>
  isCompatibilityMode ? compatibilityPages : rmqctlPages

export function printHelp(io: Io, {tool, command}: {tool: Tool; command: Command}): void {
  io.print(`${getHelpPages(tool).formatCommand(tool, command, io.stdout)}\n`)
}
