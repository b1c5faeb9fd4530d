import {readFileSync, statSync} from 'node:fs'

/** Whether a process with this ID exists on this machine. */
export function isRunning(pid: number): boolean {
  try {
    return pid > 0 && process.kill(pid, 0)
  } catch (error) {
    // The process belongs to another user.
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

/** Identifies a process by its ID, and the kernel and container in which that is unique. Empty on other systems than Linux. */
export function getProcessKey(pid = process.pid): string {
  try {
    return `${pid}_${readFileSync('/proc/sys/kernel/random/boot_id').subarray(0, 8)}${statSync('/proc/self/ns/pid').ino}`
  } catch {
    return ''
  }
}

/** Whether the process of a `getProcessKey` is known to have ended, which only its own machine can tell. */
export function hasEnded(key: string): boolean {
  const pid = Number.parseInt(key, 10)
  return key !== '' && key === getProcessKey(pid) && !isRunning(pid)
}

/**
 * Lists the names of the parent process, of its parent, and so on, each truncated to 15 bytes. The list ends at a process
 * that cannot be read, so it is empty on other systems than Linux. Source: proc_pid_stat(5).
 */
export function listAncestorNames(pid = process.ppid): string[] {
  try {
    const [, name, parentId] = /\((.*)\) \S+ (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`).toString()) ?? []
    return name === undefined ? [] : [name, ...listAncestorNames(Number(parentId))]
  } catch {
    return []
  }
}
