import type {Context} from '../../output/context.js'
import type {Output} from '../../output/io.js'
import type {Invocation} from '../parser/invocation.js'
import type {Command} from '../parser/manifest.js'
import type {Tool} from '../parser/tools.js'

/** The texts of the help, without the last line feed. They are made for the stream that will show them. */
export interface Pages {
  /** For a call without a command. It is made for stderr. */
  start(context: Context, invocation: Invocation): Promise<string> | string
  /** All commands of the tool or the topic that was called, and how to learn more. */
  commands(invocation: Invocation, stream: Output): string
  /** Only the commands. */
  list(invocation: Invocation, stream: Output): string
  command(tool: Tool, command: Command, stream: Output): string
}
