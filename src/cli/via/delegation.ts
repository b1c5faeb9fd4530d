/**
 * Detects the loop in which --via starts rmqctl instead of the node's CLI tool, because `rabbitmqctl` is a symlink to
 * rmqctl. The calling rmqctl marks itself by its process title, which survives sudo. Where the title is not visible, as across
 * ssh, it adds flags instead. It does not always add them, because a sudo rule for an exact command line would reject them.
 */

import {listAncestorNames} from '../../lib/processes.ts'

const processTitle = 'rmqctl --via'

/** A user or a wrapper script would pass the flag only once. The repetition has no effect on RabbitMQ's own tool. */
const toMarkerFlags = (tool: string) => [`--script-name=${tool}`, `--script-name=${tool}`]

/** Counts the rmqctl processes on this machine that have started this one through `via`. */
export const countDelegations = (): number => listAncestorNames().filter((name) => name === processTitle).length

/** Calls `run`, which starts the program of --via, with the marker in this process's title. */
export async function whileDelegating<T>(run: () => Promise<T>): Promise<T> {
  const {title} = process
  process.title = processTitle
  try {
    return await run()
  } finally {
    process.title = title
  }
}

/**
 * Returns the flags that tell a program that --via has started it, so that it can stop a loop if it is rmqctl itself.
 * The result is normally empty, because `countDelegations` detects loops without flags. It can miss them in two cases:
 * - rmqctl runs in an ssh session, and --via uses ssh again.
 * - rmqctl runs under sudo (SUDO_COMMAND is set), but cannot see sudo among its ancestor processes.
 */
export function listMarkerFlags(env: NodeJS.ProcessEnv, tool: string, usesSsh: boolean): string[] {
  const ancestors = listAncestorNames()
  const isSshSession = env.SSH_CONNECTION !== undefined || ancestors.some((name) => name.startsWith('sshd'))
  const mayLoop = (usesSsh && isSshSession) || (!ancestors.includes('sudo') && env.SUDO_COMMAND !== undefined)
  return mayLoop ? toMarkerFlags(tool) : []
}

/** Whether a command line has the options that show that another rmqctl has started it through --via. */
export const hasMarkerFlags = (tool: string, argv: readonly string[]): boolean =>
  argv.join('\0').includes(toMarkerFlags(tool).join('\0'))
