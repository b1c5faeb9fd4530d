// @versions 4.2.5

import {writeFileSync} from 'node:fs'
import {join} from 'node:path'

import {afterAll, beforeAll, describe, expect, inject, it, vi} from 'vitest'

import type {Broker, StartedBroker} from '../../helpers/broker/index.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {getConnectionLimit} from '../../helpers/live/interruptions.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctlInNewProcess} from '../../helpers/live/tools.ts'
import {readSample} from '../../helpers/stored_samples.ts'

interface Named {
  name: string
}

/** What a killed run has left in one virtual host. */
interface Leftovers {
  definitions: {vhosts: [Named]; permissions: object[]}
  messages: Record<string, object[]>
  /** The request that the run had sent, and that the broker has yet to handle. */
  inFlight?: {method: string; path: string; body: object}
}

let blue: StartedBroker
let green: StartedBroker
beforeAll(async () => {
  ;[blue, green] = await Promise.all([startNode(), startNode()])
})
afterAll(() => Promise.all([blue.stop(), green.stop()]))

const readLeftovers = (name: string): Leftovers => JSON.parse(readSample(`${name}.json`))

async function restore(node: Broker, {definitions, messages, inFlight}: Leftovers): Promise<void> {
  const [{name: vhost}] = definitions.vhosts
  await sendRequest(node, 'POST', '/definitions', definitions)
  await sendRequest(node, 'PUT', `/permissions/${vhost}/guest`, {configure: '.*', write: '.*', read: '.*'})
  for (const [queue, content] of Object.entries(messages)) {
    await sendRequest(node, 'PUT', `/exchanges/${vhost}/fill`, {type: 'fanout'})
    await sendRequest(node, 'POST', `/bindings/${vhost}/e/fill/q/${queue}`, {})
    for (const message of content)
      expect(await sendRequest(node, 'POST', `/exchanges/${vhost}/fill/publish`, message)).toEqual({routed: true})
    await sendRequest(node, 'DELETE', `/exchanges/${vhost}/fill`)
  }
  await sendRequest(node, 'POST', '/definitions', {permissions: definitions.permissions})
  if (inFlight) await sendRequest(node, inFlight.method, inFlight.path, inFlight.body)
}

async function expectSuccess(node: Broker, args: string[], env: NodeJS.ProcessEnv = {}): Promise<void> {
  const {exitCode, stdout, stderr} = await runRmqctlInNewProcess(node, args, {...asRmqctl, env})
  expect(exitCode, stdout + stderr).toBe(0)
}

function writeDefinitions(name: string, definitions: object): string {
  const file = join(inject('scratchDirectory'), `leftovers-${name}.json`)
  writeFileSync(file, JSON.stringify(definitions))
  return file
}

async function takeIds(node: Broker, vhost: string, queue: string): Promise<number[]> {
  const request = {count: 100, ackmode: 'ack_requeue_false', encoding: 'auto'}
  const messages: {payload: string; properties: {message_id: string}}[] = await sendRequest(
    node,
    'POST',
    `/queues/${vhost}/${queue}/get`,
    request,
  )
  for (const {payload, properties} of messages) expect(payload).toBe(`invoice ${properties.message_id}`)
  return messages.map(({properties}) => Number(properties.message_id))
}

async function expectRouted(node: Broker, vhost: string, exchange: string, key: string, queue: string): Promise<void> {
  const message = {routing_key: key, payload: 'invoice 7', payload_encoding: 'string', properties: {message_id: '7'}}
  await sendRequest(node, 'POST', `/exchanges/${vhost}/${exchange}/publish`, message)
  expect(await takeIds(node, vhost, queue)).toEqual([7])
}

async function expectNoTemporaryObjects(node: Broker, paths: string[]): Promise<void> {
  for (const path of paths) {
    const items: Partial<Named & {exchange: string}>[] = await sendRequest(node, 'GET', `/${path}?disable_stats=true`)
    expect(
      items.filter(({name, exchange}) => (name ?? exchange)?.startsWith('rmqctl-')),
      path,
    ).toEqual([])
  }
}

function expectNothingLeft(node: Broker, vhost: string): Promise<void> {
  const kinds = ['queues', 'exchanges', 'policies', 'operator-policies', 'parameters/shovel']
  return expectNoTemporaryObjects(node, [
    ...kinds.map((kind) => `${kind}/${vhost}`),
    `vhosts/${vhost}/topic-permissions`,
  ])
}

const getQueue = (node: Broker, vhost: string) =>
  sendRequest(node, 'GET', `/queues/${vhost}/invoices?disable_stats=true`)
const allIds = [1, 2, 3, 4, 5, 6]

describe.concurrent('what a killed run of format version 1 has left', () => {
  // Journals and their checksums are global, and the tests share the nodes.
  afterAll(async () => {
    for (const node of [blue, green]) await expectNoTemporaryObjects(node, ['global-parameters', 'users'])
  })

  it.for([
    {shovel: 'was never declared', isDeclared: false, getNode: () => blue},
    {shovel: 'has outlived it', isDeclared: true, getNode: () => green},
  ])('a move whose shovel $shovel is finished', async ({isDeclared, getNode}) => {
    const [node, leftovers] = [getNode(), readLeftovers('move')]
    const {inFlight: _, ...withoutShovel} = leftovers
    await restore(node, isDeclared ? leftovers : withoutShovel)

    const args = ['move_messages', '-p', 'move', '--header', 'region=eu', 'parked', 'invoices']
    expect(await runRmqctlInNewProcess(node, args, asRmqctl)).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining(`returned ${isDeclared ? 3 : 6} undelivered messages`),
    })
    expect(await takeIds(node, 'move', 'invoices')).toEqual([1, 3, 5])
    expect(await takeIds(node, 'move', 'parked')).toEqual([2, 4, 6])
    expect(await sendRequest(node, 'GET', '/policies/move')).toMatchObject([{definition: {'delivery-limit': 3}}])
    await expectNothingLeft(node, 'move')
  })

  it.for([
    {action: 'finished', option: '--disconnect', type: 'quorum', getNode: () => blue},
    {action: 'rolled back', option: '--abort', type: 'classic', getNode: () => green},
  ])('a conversion is $action, and its user unblocked', async ({option, type, getNode}) => {
    const node = getNode()
    await restore(node, readLeftovers('conversion'))
    expect(await getConnectionLimit(node, 'billing')).toBe(0)

    await expectSuccess(node, ['convert_queues', '-p', 'conversion', option])
    expect(await getQueue(node, 'conversion')).toMatchObject({type, arguments: {'x-max-length': 1000}})
    expect(await takeIds(node, 'conversion', 'invoices')).toEqual(allIds)
    await expectRouted(node, 'conversion', 'amq.topic', 'invoice.paid', 'invoices')
    expect(await getConnectionLimit(node, 'billing')).toBe(7)
    await expectNothingLeft(node, 'conversion')
  })

  it('a policymaker finishes the replacement of a quorum queue, and its delivery limit applies again', async () => {
    await restore(green, readLeftovers('replacement'))

    const queue = {name: 'invoices', type: 'quorum', arguments: {'x-max-length': 2000}}
    const args = ['apply', '-p', 'replacement', '--replace', writeDefinitions('queue', {queues: [queue]})]
    await expectSuccess(green, args, {RMQCTL_USERNAME: 'deploy', RMQCTL_PASSWORD: 's3cret'})
    expect(await getQueue(green, 'replacement')).toMatchObject(queue)
    expect(await takeIds(green, 'replacement', 'invoices')).toEqual(allIds)
    await expectRouted(green, 'replacement', 'amq.topic', 'invoice.paid', 'invoices')
    expect(await sendRequest(green, 'GET', '/policies/replacement')).toMatchObject([
      {definition: {'delivery-limit': 3}},
    ])
    await expectNothingLeft(green, 'replacement')
  })

  it('a replaced exchange gets its bindings and topic permissions back', async () => {
    await restore(blue, readLeftovers('exchange'))

    const exchange = {name: 'events', type: 'topic'}
    const file = writeDefinitions('exchange', {exchanges: [exchange]})
    await expectSuccess(blue, ['apply', '-p', 'exchange', '--replace', '--allow-data-loss', file])
    expect(await sendRequest(blue, 'GET', '/exchanges/exchange/events')).toMatchObject(exchange)
    await expectRouted(blue, 'exchange', 'events', 'invoice.paid', 'invoices')
    expect(await sendRequest(blue, 'GET', '/topic-permissions/exchange/guest')).toMatchObject([
      {exchange: 'events', write: '^invoice', read: '.*'},
    ])
    await expectNothingLeft(blue, 'exchange')
  })

  it('temporary permissions are removed by the next run that needs a temporary user', async () => {
    await restore(blue, readLeftovers('purge'))
    const listPermissions = () => sendRequest(blue, 'GET', '/vhosts/purge/permissions')
    expect(await listPermissions()).toMatchObject([{read: expect.stringContaining('rmqctl-temporary')}])

    await expectSuccess(blue, ['purge_queue', '-p', 'purge', 'invoices'])
    await expectSuccess(blue, ['declare_queue', '-p', 'purge', 'other'])
    expect(await listPermissions()).toEqual([])
    await sendRequest(blue, 'PUT', '/permissions/purge/guest', {configure: '', write: '', read: '.*'})
    expect(await takeIds(blue, 'purge', 'invoices')).toEqual([])
  })

  it('a migration switches its remaining queue, and finishes', async () => {
    // The shovels name the AMQP port of the old cluster.
    const sample = readSample('migration.json').replaceAll(/(?<=@127\.0\.0\.1:)\d+/g, `${blue.amqpPort}`)
    const leftovers: Record<'old' | 'new', Leftovers> = JSON.parse(sample)
    await restore(blue, leftovers.old)
    await restore(green, leftovers.new)

    const toUrl = ({url, username, password}: Broker) => url.replace('//', `//${username}:${password}@`)
    const options = ['-p', 'migration', '--from', toUrl(blue), '--to', toUrl(green)]
    await expectSuccess(green, ['migrate', 'switch', 'reports', ...options])
    const countOld = async () => {
      const path = '/queues/migration/reports?disable_stats=true&enable_queue_totals=true'
      return (await sendRequest(blue, 'GET', path)).messages
    }
    await vi.waitFor(async () => expect(await countOld()).toBe(0), 60_000)
    await expectSuccess(green, ['migrate', 'finish', ...options])
    expect(await takeIds(green, 'migration', 'invoices')).toEqual([1, 2, 3])
    expect(await takeIds(green, 'migration', 'reports')).toEqual([4, 5, 6])
    await expectRouted(green, 'migration', 'amq.direct', 'reports', 'reports')
    await expectNothingLeft(blue, 'migration')
    await expectNothingLeft(green, 'migration')
  })
})
