// @versions 3.10.8 4.2.5 4.3

import {afterEach, beforeAll, describe, expect, it, onTestFinished} from 'vitest'

import {checksumOf, type Journal} from '../../../src/operations/replace/journal.ts'
import type {Broker} from '../../helpers/broker/index.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {applySuggestion} from '../../helpers/live/doctor.ts'
import {
  createConsumedQueue,
  getConnectionLimit,
  ids,
  listJournalNames,
  readConfirmation,
  runUntil,
} from '../../helpers/live/interruptions.ts'
import {drainQueue, fillQueueByExchange} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest, withUnreadableValue} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

let broker: Broker
/** The same broker, for a policymaker whose only virtual host is `team`. */
let tenant: Broker
beforeAll(async () => {
  const node = await startNode()
  broker = node
  tenant = {...node, username: 'tenant', password: 's3cret'}
  await sendRequest(broker, 'PUT', '/users/tenant', {password: 's3cret', tags: 'policymaker'})
  await createVhost(broker, 'team', ['guest', 'tenant'])
  await sendRequest(tenant, 'PUT', '/queues/team/orders', {durable: true})
  return node.stop
})
afterEach(async () => {
  for (const {name} of await sendRequest(tenant, 'GET', '/global-parameters?columns=name'))
    if (name.startsWith('rmqctl-'))
      await sendRequest(tenant, 'DELETE', `/global-parameters/${encodeURIComponent(name)}`)
})

const journalName = 'rmqctl-replacing-x'
const rmqctl = (...args: string[]) => runRmqctl(broker, args, asRmqctl)
const file = (definitions: object) => writeDefinitionsFile(JSON.stringify(definitions))
const unchangedFile = (vhost: string) => file({queues: [{vhost, name: 'orders'}]})
const forge = (value: unknown, name = journalName) => sendRequest(tenant, 'PUT', `/global-parameters/${name}`, {value})
const define = (args = {}) => ({durable: true, auto_delete: false, arguments: {'x-queue-type': 'classic', ...args}})
const toItem = (vhost: string) => ({kind: 'queue' as const, vhost, name: 'orders', from: define(), to: define()})
const whileQueueIsMissing = /^PUT \/api\/queues\/[^/]+\/orders/

async function createOrders(vhost: string): Promise<void> {
  await createVhost(broker, vhost)
  await sendRequest(broker, 'PUT', `/queues/${vhost}/orders`, {durable: true})
  await sendRequest(broker, 'POST', `/bindings/${vhost}/e/amq.topic/q/orders`, {routing_key: 'paid'})
  await fillQueueByExchange(broker, vhost, 'orders', ids.length)
  await expect.poll(() => sendRequest(broker, 'GET', `/vhosts/${vhost}/channels`)).toEqual([])
}

/** Writes a journal, and its checksum in the virtual host of the tenant. */
async function forgeWithChecksum(journal: Journal): Promise<void> {
  await forge(journal)
  const pattern = checksumOf({name: journalName, journal})
  await sendRequest(tenant, 'PUT', `/policies/team/${journalName}`, {pattern, definition: {'max-length': 1}})
}

describe('a journal that a tenant writes', () => {
  it('is refused if it has an unknown field, even with a checksum', async () => {
    await createOrders('tapped')
    const value = {
      'src-uri': 'amqp:///tapped',
      'src-queue': 'orders',
      'dest-uri': 'amqp:///team',
      'dest-queue': 'orders',
    }
    const shovels = [{vhost: 'team', component: 'shovel', name: 'tap', value}]
    const journal = {vhost: 'team', items: [toItem('team')], blockedUsers: [], shovels}
    for (const argument of [unchangedFile('team'), '--abort']) {
      await forge(journal)
      expect(await rmqctl('apply', argument)).toMatchObject({exitCode: 2})
      await forgeWithChecksum(journal)
      expect(await rmqctl('apply', argument)).toMatchObject({
        exitCode: 2,
        stderr: expect.stringContaining('has an unknown format'),
      })
    }
    expect(await sendRequest(broker, 'GET', '/parameters/shovel/team')).toEqual([])
    expect(await drainQueue(broker, 'tapped', 'orders')).toEqual(ids)
  })

  it('replaces no queue of another vhost, even if it is confirmed', async () => {
    await createOrders('expiring')
    const definitions = unchangedFile('expiring')
    const plan = writeDefinitionsFile((await rmqctl('diff', definitions, '--formatter', 'json')).stdout)
    const item = {...toItem('expiring'), to: define({'x-message-ttl': 0}), allowsLoss: true}
    await forgeWithChecksum({vhost: 'expiring', items: [item], blockedUsers: []})
    const confirmation = readConfirmation(await rmqctl('apply', definitions, '--expect', plan))
    expect((await rmqctl('apply', definitions, '--expect', plan, ...confirmation)).stderr).toContain('the plan differs')
    expect(await rmqctl('apply', definitions, ...confirmation)).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, 'expiring', 'orders')).toEqual(ids)
  })

  it('does not unblock a user whom an administrator has suspended', async () => {
    await sendRequest(broker, 'PUT', '/user-limits/tenant/max-connections', {value: 0})
    const blockedUsers = [{user: 'tenant', limit: 1000}]
    await forgeWithChecksum({vhost: 'team', items: [toItem('team')], blockedUsers})
    for (const argument of [unchangedFile('team'), '--abort'])
      expect(await rmqctl('apply', argument)).toMatchObject({exitCode: 2})
    expect(await getConnectionLimit(broker, 'tenant')).toBe(0)
    await sendRequest(broker, 'DELETE', '/user-limits/tenant/max-connections')
  })

  it('adds no line to the output', async () => {
    await forge(1, `${journalName}%0Aforged`)
    await forgeWithChecksum({vhost: 'team', items: [{...toItem('team'), name: 'a\nforged'}], blockedUsers: []})
    for (const args of [['doctor'], ['apply', '--abort']]) {
      const {stdout, stderr} = await rmqctl(...args, '-p', 'team')
      expect(stdout + stderr).toContain('forged')
      expect.soft(stdout + stderr).not.toMatch(/^forged/m)
    }
  })

  it.each([
    ['malformed', '{"a":1}'],
    [
      'for a vhost too long for a URL',
      JSON.stringify({vhost: '€'.repeat(1024), items: [], blockedUsers: [{user: 'a'}]}),
    ],
    ['nested too deeply to parse', `${'['.repeat(12_000)}1.0${']'.repeat(12_000)}`],
  ])('stops no command if it is %s', async (label, json) => {
    await createVhost(broker, label)
    await fetch(`${broker.url}/api/global-parameters/${journalName}`, {
      method: 'PUT',
      headers: {authorization: `Basic ${btoa('tenant:s3cret')}`, 'content-type': 'application/json'},
      body: `{"value":${json}}`,
    })
    for (const args of [['apply', unchangedFile(label)], ['convert_queues'], ['apply', '--abort'], ['doctor']]) {
      const {exitCode, stdout, stderr} = await rmqctl(...args, '-p', label)
      expect([exitCode, stdout + stderr]).toEqual([0, expect.stringContaining('is not a valid journal')])
    }
    await applySuggestion(broker, 'unverified-journal', label)
    expect(await listJournalNames(broker)).toEqual([])
  })
})

describe('the journal of an interrupted run', () => {
  it('is not trusted once a tenant has changed it', async () => {
    await createOrders('altered')
    await runUntil(broker, ['convert_queues', '-p', 'altered'], whileQueueIsMissing, (kill) => kill())
    const [name] = await listJournalNames(tenant)
    const {value} = await sendRequest(tenant, 'GET', `/global-parameters/${name}`)
    const lossy = define({'x-message-ttl': 0})
    await forge({...value, items: [{...value.items[0], from: lossy, to: lossy}]}, name)
    for (const args of [[], ['--abort']])
      expect(await rmqctl('convert_queues', '-p', 'altered', ...args)).toMatchObject({exitCode: 2})
    await forge(value, name)
    expect(await rmqctl('convert_queues', '-p', 'altered')).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, 'altered', 'orders')).toEqual(ids)
  })

  it('does not accept a deletion that a tenant adds', async () => {
    await createOrders('pending')
    await runUntil(broker, ['convert_queues', '-p', 'pending'], /^PUT \/api\/exchanges\/.*\.rmqctl/, (kill) => kill())
    const [name] = await listJournalNames(tenant)
    const {value} = await sendRequest(tenant, 'GET', `/global-parameters/${name}`)
    await forge({...value, items: [{...value.items[0], pending: {action: 'delete', queue: 'orders'}}]}, name)
    expect(await rmqctl('apply', '--abort', '-p', 'pending')).toMatchObject({exitCode: 2})
  })

  it('is not trusted once a tenant has restored its previous version', async () => {
    await createConsumedQueue(broker, 'replayed')
    const args = ['convert_queues', '-p', 'replayed']
    await runUntil(
      broker,
      [...args, 'orders', '--disconnect', '--ignore-clients'],
      /^DELETE \/api\/connections/,
      (kill) => kill(),
    )
    const [name] = await listJournalNames(tenant)
    const {value} = await sendRequest(tenant, 'GET', `/global-parameters/${name}`)
    await forge({...value, blockedUsers: [{user: 'replayed'}]}, name)
    const abort = async () => [
      (await rmqctl(...args, '--abort')).exitCode,
      await getConnectionLimit(broker, 'replayed'),
    ]
    expect(await abort()).toEqual([2, 0])
    await forge(value, name)
    expect(await abort()).toEqual([0, 7])
  })

  it('is reconstructed by --abort once a tenant has deleted it', async () => {
    await createOrders('erased')
    const convert = (...args: string[]) => rmqctl('convert_queues', '-p', 'erased', ...args)
    await runUntil(broker, ['convert_queues', '-p', 'erased'], /^PUT \/api\/exchanges\/.*\.rmqctl/, (kill) => kill())
    await sendRequest(tenant, 'DELETE', `/global-parameters/${await listJournalNames(tenant)}`)
    for (const {stderr} of [await convert(), await rmqctl('apply', unchangedFile('erased'))])
      expect(stderr).toMatch(/has no journal.*apply --abort -p erased/)
    expect(await convert('--abort', ...readConfirmation(await convert('--abort')))).toMatchObject({exitCode: 0})
    expect(await sendRequest(broker, 'GET', '/bindings/erased/e/amq.topic/q/orders')).toHaveLength(1)
    expect(JSON.stringify(await sendRequest(broker, 'GET', '/policies/erased'))).not.toContain('rmqctl-replacing')
    expect(await drainQueue(broker, 'erased', 'orders')).toEqual(ids)
  })

  it('lets a tenant resume its own run', async () => {
    const definitions = file({queues: [{vhost: 'team', name: 'orders', type: 'quorum'}]})
    await fillQueueByExchange(broker, 'team', 'orders', ids.length)
    const args = [
      'apply',
      definitions,
      '--replace',
      '--allow-data-loss',
      '--username',
      'tenant',
      '--password',
      's3cret',
    ]
    // From 4.3.8 and 4.4.1 on, only an administrator can move the messages.
    const mayMove = !isVersionAtLeast('4.3.8')
    if (mayMove) await runUntil(broker, args, whileQueueIsMissing, (kill) => kill())
    expect(await rmqctl(...args)).toMatchObject({exitCode: mayMove ? 0 : 77})
    expect(await drainQueue(broker, 'team', 'orders')).toEqual(ids)
  })
})

describe('a shovel', () => {
  /** Nothing listens at its port, so it moves no messages. */
  const toRemoteUri = (vhost: string) => `amqp://exporter:hunter2@127.0.0.1:1/${vhost}`
  const tenantUri = 'amqp://tenant:s3cret@/team'

  it('on a replaced queue must be in the files, and stays out of the journal', async () => {
    await createOrders('exported')
    const path = '/parameters/shovel/exported/export'
    const value = {'src-uri': 'amqp:///exported', 'src-queue': 'orders', 'dest-uri': toRemoteUri('far')}
    await sendRequest(broker, 'PUT', path, {value})
    const queues = [{name: 'orders', type: 'quorum'}]
    const parameters = [{component: 'shovel', name: 'export', value}]
    const apply = ['apply', '-p', 'exported', '--replace']
    for (const args of [
      [...apply, file({queues})],
      ['convert_queues', '-p', 'exported'],
    ])
      expect(await rmqctl(...args)).toMatchObject({
        exitCode: 2,
        stderr: expect.stringMatching(/list_parameters.*set_parameter.*clear_parameter -p exported shovel export$/m),
      })

    await runUntil(broker, [...apply, file({queues, parameters})], whileQueueIsMissing, (kill) => kill())
    const visible = JSON.stringify(await sendRequest(tenant, 'GET', '/global-parameters'))
    expect([visible.includes('rmqctl-replacing-'), visible.includes('hunter2')]).toEqual([true, false])
    const stdin = JSON.stringify({queues, parameters})
    expect(await runRmqctl(broker, [...apply, '-'], {...asRmqctl, stdin})).toMatchObject({exitCode: 0})
    expect(await sendRequest(broker, 'GET', path)).toMatchObject({value})
    expect(await drainQueue(broker, 'exported', 'orders')).toEqual(ids)
  })

  // 3.10.8 rejects unknown queue arguments in a shovel.
  it.runIf(isVersionAtLeast('4.0'))('that is unreadable stops no command in another vhost', async () => {
    await createOrders('neighbour')
    const path = '/parameters/shovel/team/large'
    const value = {'src-uri': toRemoteUri('far'), 'src-queue': 'x', 'dest-uri': tenantUri, 'reconnect-delay': 0}
    await sendRequest(tenant, 'PUT', path, withUnreadableValue({value: {...value, 'src-queue-args': 'unreadable'}}))
    onTestFinished(() => sendRequest(tenant, 'DELETE', path))
    for (const command of ['convert_queues', 'list_parameters'])
      expect(await rmqctl(command, '-p', 'neighbour')).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, 'neighbour', 'orders')).toEqual(ids)
    const changedFile = file({queues: [{name: 'orders', arguments: {'x-note': 'new'}}]})
    for (const args of [['list_parameters'], ['apply', changedFile, '--replace']])
      expect(await rmqctl(...args, '-p', 'team')).toMatchObject({
        exitCode: 69,
        stderr: expect.stringContaining(path),
      })
  })

  it('whose remote end has the same names is left alone', async () => {
    await createOrders('namesake')
    const path = '/parameters/shovel/team/import'
    const value = {'src-uri': toRemoteUri('namesake'), 'src-queue': 'orders', 'dest-uri': tenantUri}
    await sendRequest(tenant, 'PUT', path, {value})
    let shovels: unknown
    const {exitCode, output} = await runUntil(
      broker,
      ['convert_queues', '-p', 'namesake'],
      whileQueueIsMissing,
      async () => {
        shovels = await sendRequest(tenant, 'GET', '/parameters/shovel/team')
      },
    )
    expect(output).toContain("the shovel 'import' in vhost 'team' has a remote end")
    expect([exitCode, shovels]).toMatchObject([0, [{value}]])
  })
})
