import {readFileSync} from 'node:fs'

/** Whether a process with this ID exists on this machine. */
export function isRunning(pid: number): boolean {
  try {
    return pid > 0 && process.kill(pid, 0)
  } catch (error) {
    // The process belongs to another user.
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

interface ProcessEntry {
  name: string
  parentId: number
}

/**
 * Lists the names of the parent process, of its parent, and so on. The list ends at a process that cannot be read, and is
 * empty on Windows. Linux truncates a name to 15 bytes. Source: proc_pid_stat(5), ps(1).
 */
export async function listAncestorNames(): Promise<string[]> {
  if (process.platform === 'win32') return []
  const readProcess = process.platform === 'linux' ? readFromProc : readWithPs
  const names: string[] = []
  for (let pid = process.ppid; pid > 0; ) {
    const entry = await readProcess(pid).catch(() => undefined)
    if (!entry) break
    names.push(entry.name)
    pid = entry.parentId
  }
  return names
}

async function readFromProc(pid: number): Promise<ProcessEntry> {
  const [, name = '', parentId] = /\((.*)\) \S+ (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`).toString()) ?? []
  return {name, parentId: Number(parentId)}
}

async function readWithPs(pid: number): Promise<ProcessEntry> {
  const {execFileSync} = await import('node:child_process')
  const line = execFileSync('/bin/ps', ['-o', 'ppid=', '-o', 'command=', '-p', `${pid}`], {stdio: 'pipe'})
  const [, parentId, name = ''] = /(\d+) +(.*)/.exec(line.toString()) ?? []
  return {name, parentId: Number(parentId)}
}
