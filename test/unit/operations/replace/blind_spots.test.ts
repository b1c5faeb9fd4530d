import {beforeEach, describe, expect, it} from 'vitest'
import {toTemporaryName} from '../../../../src/client/api/permissions/marker.ts'
import {listNeeds} from '../../../../src/operations/definitions/plan/plan.ts'
import {replaceAll} from '../../../../src/operations/replace/index.ts'
import type {ReplacementItem} from '../../../../src/operations/replace/item.ts'
import {ReplacementRun} from '../../../../src/operations/replace/run.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createSilentContext} from '../../../helpers/context.ts'
import {createMessages} from '../../../helpers/fake_broker.ts'
import {FakeDirectory, fullAccess} from '../../../helpers/fake_directory.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {planDefinitions, toFile} from '../../../helpers/plans.ts'
import {classic, createItem, createJournal} from '../../../helpers/replacement.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
})

const future = '9.0.1'
const newArguments = {'x-note': 'new'}
const queueFile = {queues: [{name: 'orders', arguments: newArguments}]}
const exchangeFile = {exchanges: [{name: 'events', type: 'fanout'}]}
const from = {type: 'direct', durable: true, auto_delete: false, internal: false, arguments: {}}
const exchangeItem: ReplacementItem = {
  kind: 'exchange',
  vhost: '/',
  name: 'events',
  from,
  to: {...from, type: 'fanout'},
}
const queueItem = createItem(classic, {...classic, ...newArguments})

/** Creates a broker whose counters are idle, and on which the user `web` may write and `reader` may not. */
function createBroker(version: string, stompListeners?: string[]): FakeDirectory {
  const broker = new FakeDirectory(version)
  broker.addQueue('orders', createMessages(3), classic)
  broker.addExchange('events', 'direct')
  for (const user of ['web', 'reader']) broker.addUser(user)
  const applications = [{name: 'rabbit', version}, ...(stompListeners ? [{name: 'rabbitmq_stomp'}] : [])]
  const listeners = ['amqp', ...(stompListeners ?? [])].map((protocol) => ({protocol}))
  broker.responses
    .set('/overview', {node: 'rabbit@one', cluster_name: 'mq', rabbitmq_version: version, listeners})
    .set('/nodes', [{name: 'rabbit@one', running: true, uptime: 60_000, applications}])
    .set('/vhosts/permissions', [
      {vhost: '/', user: 'web', ...fullAccess},
      {vhost: '/', user: 'reader', ...fullAccess, write: ''},
    ])
  broker.accept(/^(PUT|DELETE) \/(user-limits|connections)/)
  return broker
}

const listQueueNeeds = async () => (await planDefinitions(queueFile)).changes.flatMap(listNeeds)

describe.each<[string, string[] | undefined, string]>([
  ['4.4.2', ['stomp'], 'STOMP'],
  ['4.4.1', ['https/web-stomp'], 'STOMP'],
  [future, undefined, 'RabbitMQ 9.0 is newer'],
])('on RabbitMQ %s with the STOMP listeners %j', (version, listeners, reason) => {
  it('a queue needs --disconnect, which blocks all who may write', async () => {
    const broker = createBroker(version, listeners)
    const refused = await run('apply', toFile(queueFile), '--replace')
    expect(refused).toMatchObject({exitCode: 2, stderr: expect.stringContaining(reason)})
    expect(await run('apply', toFile(queueFile), '--replace', '--disconnect')).toMatchObject({exitCode: 0})
    expect(broker.writes.filter((write) => write.startsWith('PUT /user-limits'))).toEqual([
      'PUT /user-limits/web/max-connections',
    ])
    expect(broker.getPayloads('orders')).toEqual(['m1', 'm2', 'm3'])
  })

  it('an exchange is a risk', async () => {
    createBroker(version, listeners)
    expect((await planDefinitions(exchangeFile)).risks).toMatchObject([{detail: expect.stringContaining(reason)}])
  })

  it('a run deletes nothing while a user who may write is not blocked', async () => {
    const broker = createBroker(version, listeners)
    const errors: unknown[] = []
    const onItemDone = (_: unknown, error?: Error) => errors.push(error?.message)
    expect(await replaceAll(connectToMock(), createSilentContext().io, [exchangeItem, queueItem], {onItemDone})).toBe(
      false,
    )
    expect(errors).toEqual([expect.stringContaining(reason), expect.stringContaining("user 'web' may now publish")])
    expect(broker.writes.filter((write) => /^DELETE \/\w+\/(orders|events)$/.test(write))).toEqual([])
  })
})

it.each<[string, string[] | undefined]>([
  ['4.3.9', ['stomp']],
  ['4.4.0', undefined],
  ['4.4.2', []],
  ['4.4.99', undefined],
])('on RabbitMQ %s with the STOMP listeners %j, an idle counter is trusted', async (version, listeners) => {
  createBroker(version, listeners)
  expect(await run('apply', toFile({...queueFile, ...exchangeFile}), '--replace')).toMatchObject({exitCode: 0})
})

it.each([
  ['running', 0],
  ['killed', 48],
])('the temporary user of a %s command is not blocked', async (_, hours) => {
  const broker = createBroker('4.5.0')
  const user = toTemporaryName('ops', '0123abcd', Date.now() - hours * 3_600_000)
  broker.addUser(user)
  broker.responses
    .set(
      '/vhosts/permissions',
      ['web', user].map((name) => ({vhost: '/', user: name, ...fullAccess})),
    )
    .set('/vhosts/channels', hours > 0 ? [] : [{name: 'c (1)', vhost: '/', user}])
  expect((await planDefinitions(queueFile)).changes.map(({effects}) => effects.blockedUsers)).toEqual([['web']])
})

describe('while STOMP listens', () => {
  const connect = (broker: FakeDirectory, user: string) =>
    broker.responses.set('/vhosts/connections', [{name: 'c', vhost: '/', user, protocol: 'STOMP 1-2'}])

  it('the user of a STOMP connection is blocked, even if unseen publishers are accepted', async () => {
    connect(createBroker('4.4.2', ['stomp']), 'reader')
    const {exitCode, stdout} = await run('apply', toFile(queueFile), '--replace', '--allow-data-loss')
    expect([exitCode, stdout]).toEqual([2, expect.stringContaining('blocks clients of reader from')])
  })

  it('a STOMP connection of the caller is a risk, but a channel that publishes elsewhere is not', async () => {
    const broker = createBroker('4.4.2', ['stomp'])
    broker.responses.set('/vhosts/channels', [{vhost: '/', name: 'c (1)', user: 'guest', message_stats: {publish: 1}}])
    expect(await listQueueNeeds()).toEqual(['replace', 'disconnect'])
    connect(broker, 'guest')
    expect(await listQueueNeeds()).toContain('allow-data-loss')
  })

  it('a queue is a risk on 4.4.0, whose STOMP clients ignore a block', async () => {
    createBroker('4.4.0', ['stomp'])
    expect(await listQueueNeeds()).toContain('allow-data-loss')
  })
})

describe('on a newer series', () => {
  it('an idle channel of the caller is a risk', async () => {
    createBroker(future).responses.set('/vhosts/channels', [{vhost: '/', name: 'c (1)', user: 'guest'}])
    expect(await listQueueNeeds()).toContain('allow-data-loss')
  })

  it.each([
    ['--replace', newArguments, 'fanout'],
    ['--abort', classic, 'direct'],
  ])('%s ends an interrupted run without a further option', async (flag, args, type) => {
    const broker = createBroker(future)
    const interrupted = await ReplacementRun.start(connectToMock(), createJournal({items: [exchangeItem, queueItem]}))
    interrupted.keepsJournal = true
    await interrupted.execute(async () => {})
    expect(await run('apply', toFile({...queueFile, ...exchangeFile}), flag)).toMatchObject({exitCode: 0})
    expect(broker.queues.get('orders')?.arguments).toMatchObject(args)
    expect([broker.exchanges.get('events')?.type, broker.leftovers]).toEqual([type, []])
  })
})
