import {existsSync} from 'node:fs'
import {findDaemonPid, findRunningBroker, removeStateFiles, waitUntil} from './state.ts'

export async function stop() {
  const pid = findDaemonPid()
  if (pid === undefined) {
    removeStateFiles()
    console.error('No demo broker is running.')
    return
  }
  const broker = findRunningBroker()
  process.kill(pid, 'SIGTERM')
  if (!(await waitUntil(() => findDaemonPid() === undefined, 10_000))) process.kill(pid, 'SIGKILL')
  const dataDirectory = broker?.directory
  await waitUntil(() => findDaemonPid() === undefined && !(dataDirectory && existsSync(dataDirectory)), 10_000)
  removeStateFiles()
  console.error('Stopped the demo broker and removed its data.')
}
