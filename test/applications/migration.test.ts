import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import type {Broker, StartedBroker} from '../helpers/broker/index.ts'
import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {broker as blue} from '../helpers/live/shared_broker.ts'
import {Application, eventually} from './application.ts'
import {celeryClassic, frameworks, rascal} from './frameworks.ts'

const directory = mkdtempSync(join(tmpdir(), 'migrate-'))
const configPath = join(directory, 'config.toml')
let green: StartedBroker

const formatProfile = (name: string, {url, username, password}: Broker) =>
  `[${name}]\nurl = "${url}"\nusername = "${username}"\npassword = "${password}"\n`

beforeAll(async () => {
  green = await startNode({version: '4.3'})
  writeFileSync(configPath, formatProfile('blue', blue) + formatProfile('green', green), {mode: 0o600})
})
afterAll(async () => {
  await green.stop()
  rmSync(directory, {recursive: true})
})

const migrate = (...args: string[]) => ['migrate', ...args, '--config', configPath, '--from', 'blue', '--to', 'green']

/** Waits until the statistics of the old cluster show neither messages nor connections of the application. */
const waitUntilBlueIsUnused = ({vhost}: Application) =>
  eventually(async () => {
    for (const queue of await sendRequest(blue, 'GET', `/queues/${vhost}?columns=name,messages`))
      expect(queue).toMatchObject({messages: 0})
    expect(await sendRequest(blue, 'GET', `/connections/username/${vhost}`)).toEqual([])
  })

/** Migrates an application while tasks are sent to both clusters. */
async function migrateApplication(application: Application, ...options: string[]) {
  await application.send()
  await application.rmqctl(...migrate('start', ...options))

  // The publishers move first, while the worker stays on the old cluster.
  application.broker = green
  await application.send()
  await eventually(() =>
    expect(application.sent.filter((id) => id.startsWith('retry') && !application.done.includes(id))).toEqual([]),
  )

  await application.stopWorker()
  application.broker = blue
  await application.send()
  await application.rmqctl(...migrate('switch', '--all'))
  application.broker = green
  await waitUntilBlueIsUnused(application)
  await application.rmqctl(...migrate('finish'))

  // The backlog is retried only after the temporary objects of the migration are gone.
  await application.startWorker()
}

describe.concurrent.each(frameworks)('$name', (framework) => {
  it('finishes the tasks of both clusters after a migration', async (context) => {
    const application = await Application.start(context, framework, {delaySeconds: 8})
    await migrateApplication(application)
    await application.expectAllTasksToFinish()
  })
})

describe.concurrent.each([celeryClassic, rascal])('$name', (framework) => {
  it('finishes its tasks after a migration to quorum queues', async (context) => {
    const application = await Application.start(context, framework, {delaySeconds: 8})
    await migrateApplication(application, '--queue-type', 'quorum')
    await application.expectAllTasksToFinish()
  })
})
