/**
 * Detects that `via` has started rmqctl instead of the node's CLI tool, because a link to rmqctl hides that tool. No single
 * marker survives every template: sudo drops variables, ssh also leaves the process tree, and a sudo rule may allow only
 * an exact command line.
 */

import {listAncestorNames} from '../../lib/processes.js'

const processTitle = 'rmqctl --via'
/** Other programs do not receive variables that start with `RMQCTL_`. */
const depthVariable = '_RMQCTL_VIA_DEPTH'

/** Options that have no effect on the real tool. The repetition tells them from those of a user or a wrapper script. */
const toMarkerFlags = (tool: string) => [`--script-name=${tool}`, `--script-name=${tool}`]

/** Counts the rmqctl processes on this machine that have started this one through `via`. */
export async function countDelegations(env: NodeJS.ProcessEnv): Promise<number> {
  // Other systems need a child process to read each ancestor, so they do it only after sudo.
  const ancestors = process.platform === 'linux' || env.SUDO_COMMAND ? await listAncestorNames() : []
  return Math.max(Number(env[depthVariable]) || 0, ancestors.filter((name) => name.startsWith(processTitle)).length)
}

/** Marks this process as delegating while a program runs. @param run must start it with the environment that it is given */
export async function whileDelegating<T>(
  env: NodeJS.ProcessEnv,
  run: (env: NodeJS.ProcessEnv) => Promise<T>,
): Promise<T> {
  const depth = (await countDelegations(env)) + 1
  const {title} = process
  process.title = processTitle
  try {
    return await run({...env, [depthVariable]: `${depth}`})
  } finally {
    process.title = title
  }
}

/** Returns the options that mark a command line for ssh. Only a process that sshd has started can be part of such a loop. */
export const listRemoteMarkers = async (tool: string): Promise<string[]> =>
  (await listAncestorNames()).some((name) => name.startsWith('sshd')) ? toMarkerFlags(tool) : []

/** Whether the arguments of a link have the marker of `listRemoteMarkers`. */
export const hasRemoteMarker = (tool: string, argv: readonly string[]): boolean =>
  argv.join('\0').includes(toMarkerFlags(tool).join('\0'))
