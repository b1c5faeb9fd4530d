// @versions 3.13.7 4.2.5 4.3

import {beforeAll, describe, expect, it, onTestFinished} from 'vitest'
import {generateMoveName} from '../../../src/operations/temporary.ts'

import {callApi} from '../../helpers/broker/api.ts'
import type {StartedBroker} from '../../helpers/broker/index.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {ids, runUntil} from '../../helpers/live/interruptions.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, evalErlang, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

let node: StartedBroker
beforeAll(async () => {
  node = await startNode()
  return () => node.stop()
})

async function createQueues(vhost: string, count = ids.length): Promise<void> {
  await createVhost(node, vhost, ['guest'])
  for (const name of ['orders', 'archive']) await sendRequest(node, 'PUT', `/queues/${vhost}/${name}`, {durable: true})
  await fillQueue(node, vhost, 'orders', count)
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

it('move_messages does not wait for a shovel of another virtual host that is named like an earlier move', async () => {
  await createQueues('victim')
  await sendRequest(node, 'PUT', '/users/tenant', {password: 's3cret', tags: 'policymaker'})
  await createVhost(node, 'tenant', ['guest', 'tenant'])
  const uri = 'amqp://tenant:s3cret@/tenant'
  const value = {'src-uri': uri, 'src-queue': 'in', 'dest-uri': uri, 'dest-queue': 'out'}
  const path = `/parameters/shovel/tenant/${generateMoveName({vhost: 'victim', name: 'orders'})}`
  await sendRequest({...node, username: 'tenant', password: 's3cret'}, 'PUT', path, {value})
  const args = ['move_messages', '-p', 'victim', 'orders', 'archive', '--timeout', '60']
  expect(await runRmqctl(node, args, asRmqctl)).toMatchObject({exitCode: 0})
  expect(new Set(await drainQueue(node, 'victim', 'archive'))).toEqual(new Set(ids))
  await sendRequest(node, 'DELETE', path)
})

it('convert_queues finishes although the connections of its shovel fail midway', async () => {
  const count = 20_000
  await createQueues('failing', count)
  const depth =
    'element(2, rabbit_amqqueue:stat(element(2, rabbit_amqqueue:lookup({resource, <<"failing">>, queue, <<"orders">>}))))'
  const kill = '[exit(Pid, kill) || Pid <- rabbit_direct:list_local()], persistent_term:put(has_killed, true)'
  const loop = `fun Loop() -> case ${depth} < ${count - 3000} of true -> ${kill}; false -> timer:sleep(5), Loop() end end`
  await evalErlang(node, `spawn(${loop})`)
  const args = ['convert_queues', '-p', 'failing', '--match', '^orders$']
  expect(await runRmqctl(node, args, asRmqctl)).toMatchObject({exitCode: 0})
  expect(await evalErlang(node, 'persistent_term:get(has_killed)')).toBe('true')
  expect(new Set(await drainQueue(node, 'failing', 'orders')).size).toBe(count)
})

const controlSupervisor = (action: 'terminate_child' | 'restart_child') =>
  evalErlang(node, `supervisor:${action}(rabbit_shovel_sup, rabbit_shovel_dyn_worker_sup_sup)`)

describe('while the shovel supervisor is down, as it can be after a network partition', () => {
  it.each([
    {command: 'move_messages', args: ['orders', 'archive'], destination: 'archive', exitCode: 69},
    // From 4.0, the conversion has already set a policy for the default delivery limit.
    {
      command: 'convert_queues',
      args: ['--match', '^orders$'],
      destination: 'orders',
      exitCode: isVersionAtLeast('4.0') ? 3 : 2,
    },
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

describe('a shovel that the broker has stored but not started, as when its client is killed during the request', () => {
  /** Calls `act` while shovel parameters have no effect. */
  async function withoutStarting(act: () => Promise<unknown>): Promise<void> {
    const supervisor = 'rabbit_shovel_dyn_worker_sup_sup'
    await evalErlang(node, `persistent_term:put(supervisor, whereis(${supervisor})), unregister(${supervisor})`)
    await act().finally(() => evalErlang(node, `register(${supervisor}, persistent_term:get(supervisor))`))
  }

  it.each([
    {vhost: 'repeated', args: ['move_messages', 'orders', 'archive'], flags: [], destination: 'archive'},
    {vhost: 'resumed', args: ['convert_queues', '--match', '^orders$'], flags: [], destination: 'orders'},
    {vhost: 'aborted', args: ['convert_queues', '--match', '^orders$'], flags: ['--abort'], destination: 'orders'},
  ])('is deleted when $args.0 is $vhost', async ({vhost, args, flags, destination}) => {
    await createQueues(vhost)
    const command = [...args, '-p', vhost]
    await withoutStarting(() => runUntil(node, command, /^DELETE \/api\/parameters\/shovel\//, (kill) => kill()))
    expect(await listShovels(vhost)).toHaveLength(1)

    expect(await runRmqctl(node, [...command, ...flags], asRmqctl)).toMatchObject({exitCode: 0})
    expect(await listShovels(vhost)).toEqual([])
    expect(await drainQueue(node, vhost, destination)).toEqual(ids)
  })

  it('is reported by doctor, unlike a running one whose state the user may not see', async () => {
    const declare = async (vhost: string) => {
      await createVhost(node, vhost, ['guest'])
      const uri = `amqp:///${vhost}`
      const value = {'src-uri': uri, 'src-queue': 'in', 'dest-uri': uri, 'dest-queue': 'out'}
      await callApi(node, 'PUT', `/parameters/shovel/${vhost}/mover`, {value})
      onTestFinished(() => sendRequest(node, 'DELETE', `/vhosts/${vhost}`))
    }
    await withoutStarting(() => declare('unstarted'))
    await declare('hidden')
    await sendRequest(node, 'DELETE', '/permissions/hidden/guest')
    const {findings} = JSON.parse((await runRmqctl(node, ['doctor', '--formatter', 'json'], asRmqctl)).stdout)
    expect(findings.filter(({rule}: {rule: string}) => rule === 'shovel-down')).toMatchObject([
      {objects: [{vhost: 'unstarted', name: 'mover'}]},
    ])
  })
})

// From 4.3.5, a shovel that may reconnect runs again if it exits after its name has been reused.
describe('while other shovels often hold the lock that a shovel needs to start and to end', () => {
  beforeAll(async () => {
    const hold = 'global:trans({dynamic_shovel, other}, fun() -> timer:sleep(100) end, [node()], 0)'
    const loop = `fun Loop() -> ${hold}, receive stop -> ok after 100 -> Loop() end end`
    await evalErlang(node, `register(other_shovels, spawn(${loop}))`)
    return () => evalErlang(node, 'other_shovels ! stop')
  })

  it('move_messages moves each message once, and no more than --count', async () => {
    const numbers = Array.from({length: 21_000}, (_, index) => `${index}`)
    await createQueues('counted', numbers.length)
    const args = ['move_messages', '-p', 'counted', 'orders', 'archive', '--count', '20000']
    expect(await runRmqctl(node, args, asRmqctl)).toMatchObject({exitCode: 0})
    expect(await drainQueue(node, 'counted', 'orders')).toEqual(numbers.slice(20_000))
    expect(await drainQueue(node, 'counted', 'archive')).toEqual(numbers.slice(0, 20_000))
  })
})

describe.concurrent('after the virtual host / has been deleted on a broker without federation', () => {
  const numbers = Array.from({length: 2500}, (_, index) => `${index}`)
  let lean: StartedBroker
  beforeAll(async () => {
    lean = await startNode({isStock: true, plugins: ['rabbitmq_shovel']})
    await sendRequest(lean, 'DELETE', '/vhosts/%2F')
    return () => lean.stop()
  })

  it.for([
    {type: 'classic', args: ['move_messages', 'orders', 'archive'], destination: 'archive'},
    {type: 'quorum', args: ['move_messages', 'orders', 'archive'], destination: 'archive'},
    {type: 'classic', args: ['convert_queues', 'orders', 'other'], destination: 'orders'},
  ])('$args.0 of a $type queue moves each message once', async ({type, args, destination}, {expect}) => {
    const vhost = `${type}-${destination}`
    await createVhost(lean, vhost, ['guest'])
    for (const name of ['orders', 'other', 'archive'])
      await sendRequest(lean, 'PUT', `/queues/${vhost}/${name}`, {durable: true, arguments: {'x-queue-type': type}})
    for (const name of ['orders', 'other']) await fillQueue(lean, vhost, name, numbers.length)
    const {exitCode, stderr} = await runRmqctl(lean, [...args, '-p', vhost], asRmqctl)
    expect(exitCode, stderr).toBe(0)
    expect(await drainQueue(lean, vhost, destination)).toEqual(numbers)
  })
})
