/** `npm stop` stops the demo broker. It imports no package, so it needs no installation. */
import {existsSync} from 'node:fs'
import {findDaemonPid, findRunningBroker, removeStateFiles, waitUntil} from './state.ts'

async function stopDaemon(pid: number) {
  const broker = findRunningBroker()
  process.kill(pid, 'SIGTERM')
  if (!(await waitUntil(() => findDaemonPid() === undefined, 10_000))) process.kill(pid, 'SIGKILL')
  const dataDirectory = broker?.directory
  await waitUntil(() => findDaemonPid() === undefined && !(dataDirectory && existsSync(dataDirectory)), 10_000)
}

const pid = findDaemonPid()
if (pid !== undefined) await stopDaemon(pid)
removeStateFiles()
console.error(pid === undefined ? 'No demo broker is running.' : 'Stopped the demo broker and removed its data.')
