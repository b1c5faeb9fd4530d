/**
 * Detects the loop in which --via starts rmqctl instead of the node's CLI tool, because `rabbitmqctl` is a symlink to
 * rmqctl. The calling rmqctl leaves up to three markers, since each can fail: an environment variable (which sudo drops),
 * its process title (invisible across ssh), and extra flags (which a sudo rule for an exact command line rejects).
 */

import {listAncestorNames} from '../../lib/processes.js'

const processTitle = 'rmqctl --via'
/**
 * The environment variable that counts how often rmqctl has started itself through --via, to detect a loop. Its name has a
 * leading underscore, because rmqctl does not pass `RMQCTL_…` variables to the programs that it starts.
 */
const depthVariable = '_RMQCTL_VIA_DEPTH'

/**
 * Returns the flags that mark a command line as started by --via: `--script-name=TOOL` twice. The repetition is the
 * marker, since a user or a wrapper script would pass the flag only once. It has no effect on RabbitMQ's own tool.
 */
const toMarkerFlags = (tool: string) => [`--script-name=${tool}`, `--script-name=${tool}`]

/** Counts the rmqctl processes on this machine that have started this one through `via`. */
export function countDelegations(env: NodeJS.ProcessEnv): number {
  const delegatingAncestors = listAncestorNames().filter((name) => name === processTitle)
  return Math.max(Number(env[depthVariable]) || 0, delegatingAncestors.length)
}

/**
 * Runs the program of --via with a marker in this process's title and in the environment. If that program turns out to be
 * rmqctl again, the markers keep it from delegating endlessly.
 *
 * @param run starts the program, and must pass on the `env` parameter, which holds the marker
 */
export async function whileDelegating<T>(
  env: NodeJS.ProcessEnv,
  run: (env: NodeJS.ProcessEnv) => Promise<T>,
): Promise<T> {
  const depth = countDelegations(env) + 1
  const {title} = process
  process.title = processTitle
  try {
    return await run({...env, [depthVariable]: `${depth}`})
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
