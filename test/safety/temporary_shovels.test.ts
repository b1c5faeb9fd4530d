import {beforeAll, describe, expect, it} from 'vitest'

import type {StartedBroker} from '../helpers/broker/index.js'
import {startNode} from '../helpers/live/dedicated_brokers.js'
import {drainQueue, fillQueue} from '../helpers/live/queue_messages.js'
import {createVhost, sendRequest} from '../helpers/live/requests.js'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.js'
import {ids} from './interruptions.js'
import {runCtl} from './nodes.js'

let node: StartedBroker
beforeAll(async () => {
  node = await startNode()
  return () => node.stop()
})

async function createQueues(vhost: string): Promise<void> {
  await createVhost(node, vhost, ['guest'])
  for (const name of ['orders', 'archive']) await sendRequest(node, 'PUT', `/queues/${vhost}/${name}`, {durable: true})
  await fillQueue(node, vhost, 'orders', ids.length)
}

const listShovels = (vhost: string) => sendRequest(node, 'GET', `/parameters/shovel/${vhost}`)

it('move_messages does not touch a shovel that has the name of the destination', async () => {
  await createQueues('named')
  const value = {'src-uri': 'amqp:///named', 'src-queue': 'in', 'dest-uri': 'amqp:///named', 'dest-queue': 'out'}
  await sendRequest(node, 'PUT', '/parameters/shovel/named/archive', {value})
  const args = ['move_messages', '-p', 'named', 'orders', 'archive']
  expect(await runRmqctl(node, args, asRmqctl)).toMatchObject({exitCode: 0})
  expect(await listShovels('named')).toMatchObject([{name: 'archive', value}])
  expect(new Set(await drainQueue(node, 'named', 'archive'))).toEqual(new Set(ids))
})

const controlSupervisor = (action: 'terminate_child' | 'restart_child') =>
  runCtl(node, 'eval', `supervisor:${action}(rabbit_shovel_sup, rabbit_shovel_dyn_worker_sup_sup).`)

describe('while the shovel supervisor is down, as it can be after a network partition', () => {
  it.each([
    {command: 'move_messages', args: ['orders', 'archive'], destination: 'archive', exitCode: 69},
    {command: 'convert_queues', args: ['--match', '^orders$'], destination: 'orders', exitCode: 3},
  ])('$command fails, and leaves no shovel that would start later', async ({command, args, destination, exitCode}) => {
    const vhost = command
    const rmqctl = () => runRmqctl(node, [command, '-p', vhost, ...args], asRmqctl)
    await createQueues(vhost)

    await controlSupervisor('terminate_child')
    const failure = await rmqctl()
    const shovels = await listShovels(vhost)
    await controlSupervisor('restart_child')
    expect(failure).toMatchObject({exitCode})
    expect(shovels).toEqual([])

    expect(await rmqctl()).toMatchObject({exitCode: 0})
    expect(new Set(await drainQueue(node, vhost, destination))).toEqual(new Set(ids))
  })
})
