/** A program that the operator has supplied, with its arguments for one node. */
export interface NodeCommand {
  argv: readonly string[]
  /** The command line, with secrets redacted. */
  text: string
  /** Resolves to how it failed, such as `exited with 1`, or to `undefined` if it succeeded. */
  run(timeoutMs: number): Promise<string | undefined>
}

/** What the management API cannot do to a node. `drain` and `revive` exist only with --via. */
export interface NodeCommands {
  restart: NodeCommand
  drain?: NodeCommand
  revive?: NodeCommand
}
