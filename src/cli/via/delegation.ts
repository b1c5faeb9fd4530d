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

/** Options that have no effect on the real tool. The repetition tells them from those of a user or a wrapper script. */
const toMarkerFlags = (tool: string) => [`--script-name=${tool}`, `--script-name=${tool}`]

/** Counts the rmqctl processes on this machine that have started this one through `via`. */
export function countDelegations(env: NodeJS.ProcessEnv): number {
  const delegatingAncestors = listAncestorNames().filter((name) => name === processTitle)
  return Math.max(Number(env[depthVariable]) || 0, delegatingAncestors.length)
}

/** Marks this process as delegating while a program runs. @param run must start it with the environment that it is given */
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
 * Returns the options that mark the command line of a link, if the link may be part of a loop that `countDelegations` cannot
 * see: one through ssh, or through a sudo that is not among its known ancestors.
 */
export function listMarkerFlags(env: NodeJS.ProcessEnv, tool: string, usesSsh: boolean): string[] {
  const ancestors = listAncestorNames()
  const isSshSession = env.SSH_CONNECTION !== undefined || ancestors.some((name) => name.startsWith('sshd'))
  const mayLoop = (usesSsh && isSshSession) || (!ancestors.includes('sudo') && env.SUDO_COMMAND !== undefined)
  return mayLoop ? toMarkerFlags(tool) : []
}

/** Whether the arguments of a link have the marker of `listMarkerFlags`. */
export const hasMarkerFlags = (tool: string, argv: readonly string[]): boolean =>
  argv.join('\0').includes(toMarkerFlags(tool).join('\0'))
