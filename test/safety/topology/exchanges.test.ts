// @versions 3.13.7 4.2.5 4.3

import {once} from 'node:events'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {generateMoveName} from '../../../src/operations/temporary.ts'
import {callApi} from '../../helpers/broker/api.ts'
import {passThrough, respondWith} from '../../helpers/intercepting_proxy.ts'
import {clusterPollOptions} from '../../helpers/live/nodes.ts'
import {putBehindProxy} from '../../helpers/live/proxy.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, createToolLink, runRmqctl, spawnRmqctl} from '../../helpers/live/tools.ts'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const exists = async () => (await callApi(broker, 'GET', '/exchanges/effects/events')).status === 200

beforeEach(() => createVhost(broker, 'effects'))
afterAll(() => callApi(broker, 'DELETE', '/vhosts/effects'))

describe('trace_tail --exchange', () => {
  const tail = ['trace_tail', '-p', 'effects', '--exchange']

  it.each(['events', 'events:key'])('refuses the auto-delete exchange %s until it has a binding', async (source) => {
    await send('PUT', '/exchanges/effects/events', {type: 'topic', auto_delete: true})
    const follow = () => runRmqctl(broker, [...tail, source, '--timeout', '1'], asRmqctl)
    expect(await follow()).toMatchObject({exitCode: 69, stderr: expect.stringContaining("'events' is auto-delete")})
    expect(await exists()).toBe(true)
    await send('PUT', '/queues/effects/jobs', {durable: true})
    await send('POST', '/bindings/effects/e/events/q/jobs', {routing_key: '#'})
    expect(await follow()).toMatchObject({exitCode: 0})
    expect(await exists()).toBe(true)
  })

  it('dead-letters no copies by a policy for all queues', async () => {
    await send('PUT', '/queues/effects/dead', {durable: true})
    await send('POST', '/bindings/effects/e/amq.fanout/q/dead', {})
    const definition = {'max-length': 0, 'dead-letter-exchange': 'amq.fanout'}
    await send('PUT', '/policies/effects/all', {pattern: '^(?!dead)', definition, 'apply-to': 'queues'})
    const child = spawnRmqctl(broker, [...tail, 'amq.topic'], asRmqctl)
    const closed = once(child, 'close')
    onTestFinished(async () => {
      child.kill()
      await closed
    })
    await expect
      .poll(() => send('GET', '/exchanges/effects/amq.topic/bindings/source'), clusterPollOptions)
      .toHaveLength(1)
    const message = {routing_key: 'a', payload: 'copy', payload_encoding: 'string', properties: {}}
    for (let count = 0; count < 3; count++) await send('POST', '/exchanges/effects/amq.topic/publish', message)
    const get = {count: 3, ackmode: 'ack_requeue_false', encoding: 'auto'}
    expect(await send('POST', '/queues/effects/dead/get', get)).toEqual([])
  })
})

describe('an exchange whose deletion was interrupted', () => {
  const marks = '/parameters/exchange-delete-in-progress/effects'
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-marks-'))
  const file = join(directory, 'definitions.json')
  const exchange = {name: 'events', type: 'direct', durable: true, auto_delete: false, arguments: {}}
  afterAll(() => rmSync(directory, {recursive: true}))

  it.each([
    ['rabbitmqctl', ['import_definitions', file], {vhost: 'effects'}],
    ['rabbitmqadmin', ['import', file], {vhost: 'effects'}],
    ['rabbitmqadmin', ['-V', 'effects', 'import', file], {}],
    ['rabbitmqadmin', ['-V', 'effects', 'declare', 'exchange', 'name=events', 'type=direct'], {}],
  ])('is created by %s, variant %#', async (tool, args, vhost) => {
    for (const name of ['events', 'other']) await send('PUT', `${marks}/${name}`, {value: true})
    writeFileSync(file, JSON.stringify({exchanges: [{...exchange, ...vhost}]}))
    expect(await runRmqctl(broker, args, {link: createToolLink(tool)})).toMatchObject({exitCode: 0})
    expect(await exists()).toBe(true)
    expect(await send('GET', marks)).toMatchObject([{name: 'other'}])
  })

  it('leaves no mark after the next move, if it was a temporary exchange of a move out of that queue', async () => {
    const [own, other] = ['parked', 'jobs'].map((name) => `${generateMoveName({vhost: 'effects', name})}-unmatched`)
    for (const name of ['parked', 'jobs']) await send('PUT', `/queues/effects/${name}`, {durable: true})
    for (const name of [own, other]) await send('PUT', `${marks}/${name}`, {value: true})
    const result = await runRmqctl(broker, ['move_messages', '-p', 'effects', 'parked', 'jobs'], asRmqctl)
    expect(result).toMatchObject({exitCode: 0, stderr: ''})
    expect(await send('GET', marks)).toMatchObject([{name: other}])
  })

  it.each(['jobs', 'jöbs'])('is created by a move to %s', async (queue) => {
    const segment = encodeURIComponent(queue)
    for (const name of ['parked', segment]) await send('PUT', `/queues/effects/${name}`, {durable: true})
    await send('PUT', `${marks}/${segment}.rmqctl`, {value: true})
    await fillQueue(broker, 'effects', 'parked', 1)
    const result = await runRmqctl(broker, ['move_messages', '-p', 'effects', 'parked', queue], asRmqctl)
    expect(result).toMatchObject({exitCode: 0, stderr: ''})
    expect(await drainQueue(broker, 'effects', queue)).toEqual(['0'])
  })
})

it.each([
  [['declare_exchange', 'events']],
  [['set_policy', 'p', 'x', '{"max-length":1}', '--formatter', 'json']],
  [['declare_queue', 'new']],
  [['delete_binding', 'amq.direct', 'jobs']],
])('%j succeeds if only the check after the change fails', async (args) => {
  await send('PUT', '/queues/effects/jobs', {durable: true})
  await send('POST', '/bindings/effects/e/amq.direct/q/jobs', {routing_key: 'a'})
  let isChanged = false
  const proxy = await putBehindProxy(broker, (request, response, proxy) => {
    const behaviour = isChanged ? respondWith(500) : passThrough
    isChanged ||= request.method !== 'GET'
    return behaviour(request, response, proxy)
  })
  expect(await runRmqctl(proxy, ['-p', 'effects', ...args], asRmqctl)).toMatchObject({exitCode: 0})
  expect(isChanged).toBe(true)
})
