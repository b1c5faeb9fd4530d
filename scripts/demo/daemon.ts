// Starts the demo broker, populates it, and runs its clients until `npm stop`, or until the broker exits.
import {renameSync, writeFileSync} from 'node:fs'
import {startBroker} from '../../test/helpers/broker/index.ts'
import {findDaemonPid, removeStateFiles, stateFiles} from './state.ts'
import {populate} from './topology.ts'

const {rabbitmqctl, tool, exited, stop, ...info} = await startBroker({
  // One demo consumer never acknowledges its messages. By default the broker would close its channel after 30 minutes.
  config: ['consumer_timeout = 2592000000'],
})

async function shutDown() {
  await stop()
  removeStateFiles()
  process.exit()
}

for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM'] as const) process.on(signal, shutDown)
// This stays pending while the broker runs.
void exited.then(shutDown)
// Keeps the process alive even after a user has closed all connections.
setInterval(() => {}, 2 ** 30)

await populate(info)
if (findDaemonPid() !== process.pid) {
  console.error('Another broker was started at the same time.')
  await stop()
  process.exit()
}
writeFileSync(`${stateFiles.broker}.new`, JSON.stringify(info), {mode: 0o600})
renameSync(`${stateFiles.broker}.new`, stateFiles.broker)
