// @versions 4.2.5

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {expect, it, onTestFinished} from 'vitest'

import type {Broker} from '../helpers/broker/index.ts'
import {startNodes} from '../helpers/live/dedicated_brokers.ts'
import {drainQueue} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {Workload} from '../helpers/live/workload.ts'

async function startPair(): Promise<[Broker, Broker]> {
  const cluster = await startNodes(2)
  onTestFinished(() => cluster.stop(), 120_000)
  return cluster.nodes as [Broker, Broker]
}

it('migrate moves every message between two clusters of two nodes', {timeout: 900_000}, async () => {
  const blue = await startPair()
  const green = await startPair()
  const directory = mkdtempSync(join(tmpdir(), 'migrate-'))
  onTestFinished(() => rmSync(directory, {recursive: true}))
  const configPath = join(directory, 'config.toml')
  const formatProfile = (name: string, {url, username, password}: Broker) =>
    `[${name}]\nurl = "${url}"\nusername = "${username}"\npassword = "${password}"\n`
  writeFileSync(configPath, formatProfile('blue', blue[0]) + formatProfile('green', green[0]), {mode: 0o600})
  const migrate = async (...args: string[]) => {
    const argv = ['--config', configPath, 'migrate', ...args, '-p', 'shop', '--from', 'blue', '--to', 'green']
    const {exitCode, stdout, stderr} = await runRmqctl(green[0], argv, asRmqctl)
    expect(exitCode, stdout + stderr).toBe(0)
  }

  // rmqctl uses the first node of each cluster, and the clients use the second.
  await createVhost(blue[0], 'shop')
  const queues = [
    {queue: 'near', type: 'classic', home: blue[0]},
    {queue: 'far', type: 'classic', home: blue[1]},
    {queue: 'replicated', type: 'quorum', home: blue[1]},
  ]
  for (const {queue, type, home} of queues)
    await sendRequest(home, 'PUT', `/queues/shop/${queue}`, {durable: true, arguments: {'x-queue-type': type}})
  const workloads = queues.map(({queue}) => new Workload({nodes: [blue[1]], vhost: 'shop', queue}))
  const stopAll = async () => void (await Promise.all(workloads.map((workload) => workload.stop())))
  onTestFinished(stopAll)
  const publishMore = () => Promise.all(workloads.map((workload) => workload.fill(200)))
  const startPublishers = () => Promise.all(workloads.map((workload) => workload.startPublisher()))

  await publishMore()
  await startPublishers()
  await migrate('start')
  await stopAll()
  // These messages go to the old cluster, and come back after the switch.
  for (const {options} of workloads) options.nodes = [green[1]]
  await publishMore()
  await startPublishers()
  await migrate('switch', '--all')
  await stopAll()

  const listCounts = () => sendRequest(blue[0], 'GET', '/queues/shop?columns=messages')
  await expect.poll(listCounts, {timeout: 120_000}).toEqual(queues.map(() => ({messages: 0})))
  await expect.poll(() => sendRequest(blue[0], 'GET', '/connections?columns=user')).not.toContainEqual({user: 'guest'})
  await migrate('finish')

  for (const {options, confirmed} of workloads) {
    const arrived = new Set(await drainQueue(green[1], 'shop', options.queue))
    expect([...confirmed].filter((id) => !arrived.has(id))).toEqual([])
    expect(await drainQueue(blue[1], 'shop', options.queue)).toEqual([])
  }
  expect(await sendRequest(green[1], 'GET', '/parameters/shovel')).toEqual([])
  expect((await sendRequest(green[1], 'GET', '/queues/shop/replicated')).members).toHaveLength(2)
})
