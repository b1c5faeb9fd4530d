import {beforeEach, describe, expect, it} from 'vitest'
import {copyBindings, moveBindings} from '../../../../src/operations/replace/bindings.ts'
import {IncompleteReplacementError} from '../../../../src/operations/replace/errors.ts'
import {abortExchange, replaceExchange} from '../../../../src/operations/replace/exchange.ts'
import {replaceAll} from '../../../../src/operations/replace/index.ts'
import type {ReplacementItem} from '../../../../src/operations/replace/item.ts'
import {temporaryObjectName} from '../../../../src/operations/temporary.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createSilentContext} from '../../../helpers/context.ts'
import {FakeBroker} from '../../../helpers/fake_broker.ts'
import {notFound} from '../../../helpers/management.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork, omittedQueues} from '../../../helpers/network.ts'
import {createItem} from '../../../helpers/replacement.ts'

mockNetwork()

const from = {type: 'direct', durable: true, auto_delete: false, internal: false, arguments: {}}
const item: ReplacementItem = {kind: 'exchange', vhost: '/', name: 'events', from, to: {...from, type: 'fanout'}}
const temporary = temporaryObjectName(item)
const deletion = /^DELETE \/exchanges\/events$/

let broker: FakeBroker
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker('3.12.13')
  broker.addExchange('events', 'direct')
  broker.addQueue('orders')
  broker.bind('events', 'orders', 'paid')
})

const options = {saveJournal: async () => {}}
const replace = () => replaceExchange(connectToMock(), {...item}, options)
const listKeys = () => broker.bindings.filter(({source}) => source === 'events').map(({routing_key: key}) => key)

/** Before 3.13, the API omits the bindings of such a queue. */
function addQueueThatIsDown(): void {
  broker.addQueue('hidden').overrides = {state: 'down'}
  omittedQueues.push({vhost: '/', name: 'hidden', type: 'classic', state: 'down'})
}

describe('replacing an exchange', () => {
  it.each([
    ['another client has declared it again', () => broker.addExchange('events', 'headers')],
    ['a queue may have hidden bindings', addQueueThatIsDown],
  ])('does not delete it if %s', async (_, arrange) => {
    arrange()
    await expect(replace()).rejects.toThrow()
    expect(broker.writes).not.toContain('DELETE /exchanges/events')
  })

  it('keeps the temporary exchange if it may have hidden bindings', async () => {
    broker.once(deletion, addQueueThatIsDown)
    await expect(replace()).rejects.toThrow(IncompleteReplacementError)
    expect(broker.exchanges.has(temporary)).toBe(true)
  })

  it('keeps a binding that is added while the deletion is held up', async () => {
    broker.holdUp(deletion, () => broker.bind('events', 'orders', 'late'))
    await replace()
    expect(listKeys()).toEqual(['paid', 'late'])
  })

  it('keeps a binding that the import lacks', async () => {
    broker.once(/^POST \/definitions/, () => broker.bind(temporary, 'orders', 'late'))
    await replace()
    expect(listKeys()).toEqual(['paid', 'late'])
  })

  it('creates the bindings of the temporary exchange again, since an interrupted run may have broken them', async () => {
    broker.bind(temporary, 'orders', 'paid')
    await replace()
    expect(broker.writes).toContain(`POST /bindings/e/${temporary}/q/orders`)
  })

  it('creates it together with its bindings and its own topic permissions', async () => {
    const grant = {user: 'app', vhost: '/', exchange: 'events', write: '^paid$', read: ''}
    const grants = [grant, {...grant, exchange: 'other', write: '.*'}]
    broker.on(/^GET .*topic-permissions/, () => [200, grants])
    broker.on(/^GET \/users\/app/, () => [200, []])
    broker.once(deletion, () => void grants.shift())
    const imports: object[] = []
    broker.on(/^POST \/definitions/, (body) => void imports.push(body))
    await replace()
    expect(imports).toMatchObject([{topic_permissions: [grant], bindings: [{source: 'events', routing_key: 'paid'}]}])
    expect(broker.writes.filter((write) => write.includes('permissions'))).toEqual([])
  })

  it('restores its topic permissions from the journal, except those of a deleted user', async () => {
    const grants = ['app', 'deleted'].map((user) => ({user, vhost: '/', exchange: 'events', write: '^paid$', read: ''}))
    broker.on(/^GET \/vhosts\/topic-permissions/, () => [200, grants])
    broker.on(/^GET \/users\/deleted/, () => [404, notFound])
    let journaled: unknown
    broker.once(deletion, () => {
      journaled = structuredClone([...broker.globalParameters.values()])
      expect([...broker.users.keys()], 'the checksum is kept by an administrator').toHaveLength(1)
      grants.length = 0
    })
    const imports: object[] = []
    broker.on(/^POST \/definitions/, (body) => void imports.push(body))
    await replaceAll(connectToMock(), createSilentContext().io, [{...item}])
    expect(journaled).toMatchObject([
      {items: [{topicPermissions: [{user: 'app', write: '^paid$'}, {user: 'deleted'}]}]},
    ])
    expect(imports).toMatchObject([{topic_permissions: [{user: 'app', exchange: 'events', write: '^paid$'}]}])
  })

  it('goes on if bound queues vanish during the import', async () => {
    const names = ['a', 'b']
    for (const name of names) broker.bind('events', broker.addQueue(name).name, name)
    broker.on(/^POST \/definitions/, () =>
      broker.deleteQueue(names.pop() ?? '')
        ? [400, {error: 'bad_request', reason: '{resources_missing,[]}'}]
        : undefined,
    )
    await replace()
    expect([broker.exchanges.get('events')?.type, listKeys(), broker.leftovers]).toEqual(['fanout', ['paid'], []])
  })

  it('never makes the temporary exchange auto-delete', async () => {
    let declaration: unknown
    broker.once(deletion, () => {
      declaration = broker.exchanges.get(temporary)
    })
    await replaceExchange(connectToMock(), {...item, to: {...from, auto_delete: true}}, options)
    expect(declaration).toMatchObject({auto_delete: false})
  })

  it('declares it again in a rollback, even without a temporary exchange', async () => {
    broker.exchanges.clear()
    await abortExchange(connectToMock(), item)
    expect(broker.exchanges.get('events')).toMatchObject(from)
  })

  it.each([
    ['direct', 'rolled back'],
    ['fanout', 'replaced'],
    ['headers', 'changed'],
  ])('reports it after an abort that finds the type %s as %s', async (type, outcome) => {
    broker.addExchange('events', type)
    expect(await abortExchange(connectToMock(), item)).toBe(outcome)
  })

  it('does not begin after an interruption', async () => {
    expect(await replaceAll(connectToMock(), createSilentContext().io, [item], {signal: AbortSignal.abort()})).toBe(
      false,
    )
    expect(broker.exchanges.get('events')).toMatchObject(from)
  })

  it('keeps the journal and the block of its users while it lacks its bindings', async () => {
    let limit: unknown = 5
    broker.on(/^GET \/user-limits/, () => [200, [{user: 'app', value: {'max-connections': limit}}]])
    broker.on(/^PUT \/user-limits/, ({value}) => {
      limit = value
    })
    broker.on(/^(PUT \/user-limits|DELETE \/connections)/, () => [204])
    broker.on(/^POST \/definitions/, () => {
      broker.addExchange('events', 'fanout')
      return [400, {error: 'bad_request', reason: 'refused'}]
    })
    await expect(
      replaceAll(connectToMock(), createSilentContext().io, [item], {blockedUsers: ['app']}),
    ).rejects.toThrow(IncompleteReplacementError)
    expect([limit, broker.globalParameters.size]).toEqual([0, 1])
  })
})

describe('a topic binding on Mnesia', () => {
  it.each([
    ['copied', copyBindings],
    ['moved', moveBindings],
  ])('is %s with an import, which an interruption cannot break', async (_, transfer) => {
    broker.addQueue('other')
    broker.addExchange('events', 'topic')
    await transfer(connectToMock(), createItem(), 'other')
    expect(broker.writes[0]).toBe('POST /definitions')
  })
})
