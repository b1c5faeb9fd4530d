import type {Context} from '../../output/context.js'
import type {Output} from '../../output/io.js'
import type {Invocation} from '../parser/invocation.js'
import type {Command} from '../parser/manifest.js'
import type {Tool} from '../parser/tools.js'

/** Formats help pages for the stream that will display them, without a trailing newline. */
export interface HelpPages {
  /** The page for an invocation without a command, formatted for stderr. */
  formatOverview(context: Context, invocation: Invocation): Promise<string> | string
  /** The usage line, all commands of the invoked tool or topic, and where to find more help. */
  formatIndex(invocation: Invocation, stream: Output): string
  /** Only the list of commands. */
  formatCommandList(invocation: Invocation, stream: Output): string
  formatCommand(tool: Tool, command: Command, stream: Output): string
}
