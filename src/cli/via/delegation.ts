/**
 * Detects that `via` has started rmqctl instead of the node's CLI tool, because a link to rmqctl hides that tool. No single
 * marker survives every template: sudo drops variables, ssh also leaves the process tree, and a sudo rule may allow only
 * an exact command line.
 */

import {listAncestorNames} from '../../lib/processes.js'

const processTitle = 'rmqctl --via'
/**
 * The variable that counts nested `via` calls. Its name has a leading underscore, because `RMQCTL_…` variables are not
 * passed to other programs.
 */
const depthVariable = '_RMQCTL_VIA_DEPTH'

/**
 * Returns the options that mark a command line as started by --via. They have no effect on the real tool, and are repeated
 * to tell them from those of a user or a wrapper script.
 */
const toMarkerFlags = (tool: string) => [`--script-name=${tool}`, `--script-name=${tool}`]

/** Counts the rmqctl processes on this machine that have started this one through `via`. */
export function countDelegations(env: NodeJS.ProcessEnv): number {
  const delegatingAncestors = listAncestorNames().filter((name) => name === processTitle)
  return Math.max(Number(env[depthVariable]) || 0, delegatingAncestors.length)
}

/**
 * Runs the program of --via with a marker in this process's title and in the environment, so that a nested rmqctl can detect
 * the loop.
 *
 * @param run must start it with the environment that it is given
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
 * Returns the options to add to a --via command line, so that rmqctl notices if it has started itself. They are needed only
 * where `countDelegations` cannot see such a loop: through ssh, or through a sudo that is not a known ancestor process.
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
