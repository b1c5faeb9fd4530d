import {beforeEach, describe, expect, it} from 'vitest'
import {ChecksumWriter, createPolicyStore} from '../../../../src/operations/checksums.ts'
import {abortRuns} from '../../../../src/operations/replace/abort.ts'
import {blockClients, unblockClients} from '../../../../src/operations/replace/block_clients.ts'
import {IncompleteReplacementError} from '../../../../src/operations/replace/errors.ts'
import {type ReplaceOptions, replaceAll, resumeRun} from '../../../../src/operations/replace/index.ts'
import {checksumOf, isVerified, type Journal, listJournals} from '../../../../src/operations/replace/journal.ts'
import {reconstructJournal} from '../../../../src/operations/replace/lost_journal.ts'
import {inspectRun} from '../../../../src/operations/replace/recovery.ts'
import {ReplacementRun} from '../../../../src/operations/replace/run.ts'
import {finishPendingMoves, listShovelsToStop, restoreShovels} from '../../../../src/operations/replace/shovels.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createSilentContext} from '../../../helpers/context.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {classic, createItem, createJournal, quorum, temporary} from '../../../helpers/replacement.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeBroker
/** The connection limit of the user `web`. */
let limit: unknown
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker()
  broker.addQueue('orders', [], classic)
  limit = 5
  broker.on(/^GET \/user-limits/, () => [200, [{user: 'web', value: {'max-connections': limit}}]])
  broker.on(/^(PUT|DELETE) \/user-limits/, ({value}) => {
    limit = value
  })
  broker.on(/^PUT \/vhosts$/, (metadata) => broker.on(/^GET \/vhosts$/, () => [200, {name: '/', metadata}]))
  broker.on(/^(PUT|DELETE) \/(user-limits|connections|vhosts)/, () => [204])
})

const name = 'rmqctl-replacing-1'
const shovel = {
  vhost: '/',
  component: 'shovel',
  name: 'feed',
  value: {'src-uri': 'amqp://', 'src-queue': 'orders', 'dest-uri': 'amqp://remote'},
}
const refuse = (request: RegExp) => broker.on(request, () => [400, {error: 'bad_request', reason: 'refused'}])
const replace = (options: ReplaceOptions = {}, items = [createItem()]) =>
  replaceAll(connectToMock(), createSilentContext().io, items, options)
const addPolicy = (policy: string) =>
  broker.policies.set(policy, {name: policy, pattern: '^none$', 'apply-to': 'queues', priority: 0, definition: {}})

/** Stores the journal of an interrupted run, and returns that run. */
function interrupt(overrides: Partial<Journal> = {}) {
  const journal = createJournal(overrides)
  broker.globalParameters.set(name, journal)
  return inspectRun(connectToMock(), {name, journal}, {includes: () => true, includesVhost: () => true})
}

describe('a blocked user', () => {
  it('has its limit in the stored journal before it is set to 0', async () => {
    const journal = createJournal({blockedUsers: [{user: 'web'}]})
    const saved: unknown[] = []
    await blockClients(connectToMock(), journal, async () => void saved.push(journal.blockedUsers, limit))
    expect([saved, limit]).toEqual([[[{user: 'web', limit: 5}], 5], 0])
  })

  it('gets the limit back that an operator has set since an interruption', async () => {
    const journal = createJournal({blockedUsers: [{user: 'web', limit: 1}]})
    await blockClients(connectToMock(), journal, async () => {})
    await unblockClients(connectToMock(), journal)
    expect(limit).toBe(5)
  })

  it('stays blocked if the run has not blocked it', async () => {
    limit = 0
    await unblockClients(connectToMock(), createJournal({blockedUsers: [{user: 'web'}]}))
    expect(limit).toBe(0)
  })

  it('stays blocked after a failure while the queue is missing', async () => {
    refuse(/^PUT \/queues\/orders/)
    await expect(replace({blockedUsers: ['web']})).rejects.toThrow(IncompleteReplacementError)
    expect(limit).toBe(0)
  })

  it('is unblocked after a failure if the queue exists, and the shovels are restored', async () => {
    broker.shovels.set(shovel.name, shovel.value)
    refuse(/^GET \/vhosts$/)
    await expect(replace({blockedUsers: ['web'], shovels: [shovel], defaultType: 'quorum'})).rejects.toThrow('refused')
    expect([limit, [...broker.shovels.keys()]]).toEqual([5, ['feed']])
  })
})

describe('a run', () => {
  it('blocks nobody and deletes nothing if the broker refuses shovels', async () => {
    refuse(/^PUT \/parameters/)
    const errors: unknown[] = []
    expect(await replace({blockedUsers: ['web'], onItemDone: (_, error) => errors.push(error?.message)})).toBe(false)
    expect(errors).toEqual([expect.stringContaining('refused')])
    expect(broker.writes.filter((write) => /user-limits|orders/.test(write))).toEqual([])
  })

  it('reports the refused shovel if the delivery limits fail too, and leaves nothing', async () => {
    broker.on(/^PUT \/parameters\/shovel/, () => [400, {error: 'bad_request', reason: 'no shovels'}])
    refuse(/^GET \/operator-policies/)
    const errors: unknown[] = []
    await replace({onItemDone: (_, error) => errors.push(error?.message)})
    expect([errors, broker.leftovers]).toEqual([[expect.stringContaining('no shovels')], []])
  })

  it('raises the delivery limit of a quorum queue before it blocks users', async () => {
    broker.addQueue('orders', [], quorum)
    const policies: object[] = []
    broker.on(/^PUT \/policies/, (body) => void policies.push({...body, limit}))
    await replace({blockedUsers: ['web'], signal: AbortSignal.abort()}, [createItem(quorum, classic)])
    expect(policies).toMatchObject([{limit: 5, definition: {'delivery-limit': 1_000_000}}])
  })

  it('leaves out a name with a newline, which the broker would strip, and keeps the default queue type', async () => {
    await expect(replace({defaultType: 'quorum'}, [createItem(), {...createItem(), name: 'oth\ner'}])).resolves.toBe(
      false,
    )
    expect(broker.queues.get('orders')?.type).toBe('quorum')
    expect(broker.writes).not.toContain('PUT /vhosts')
    broker.requests.length = 0
    await replace({}, [{...createItem(), name: 'oth\ner'}])
    expect(broker.writes).toEqual([])
  })

  it.each([true, false])('sets the default queue type only if all queues are replaced: %s', async (isReplaced) => {
    await replace({defaultType: 'quorum', signal: isReplaced ? undefined : AbortSignal.abort()})
    expect(broker.writes.includes('PUT /vhosts')).toBe(isReplaced)
  })

  it('deletes only its own policies', async () => {
    for (const policy of ['limits', name]) addPolicy(policy)
    await replace()
    expect([...broker.policies.keys()]).toEqual(['limits', name])
  })

  it.each([
    ['active', 'temporary'],
    ['interrupted', 'differs'],
  ])('does not start beside an %s run for the same queue', async (state, exit) => {
    await interrupt()
    if (state === 'active') broker.addQueue(name)
    refuse(/^PUT /)
    await expect(replace()).rejects.toMatchObject({exit})
    expect(broker.writes).toEqual([])
  })

  it('does not start beside a journal with an unknown format, unless that is for another virtual host', async () => {
    broker.globalParameters.set(name, {vhost: '/', format: 2})
    await expect(replace()).rejects.toMatchObject({exit: 'differs'})
    expect(broker.writes).toEqual([])
    broker.globalParameters.set(name, {vhost: 'web', format: 2})
    expect(await replace()).toBe(true)
  })

  it('gives way to a run that has started at the same time', async () => {
    broker.once(/^PUT \/global/, () => void broker.globalParameters.set(name, createJournal()))
    await expect(replace()).rejects.toThrow('is unfinished')
    expect(broker.queues.get('orders')?.type).toBe('classic')
  })
})

describe('the recovery of a run', () => {
  const abort = async (overrides: Partial<Journal>) =>
    abortRuns(connectToMock(), [await interrupt(overrides)], new AbortController().signal)
  const resume = async () =>
    resumeRun(connectToMock(), createSilentContext().io, await interrupt(), {
      items: [createItem()],
      changedItems: [createItem()],
    })

  it('takes no permission to lose messages from the journal', async () => {
    const unfinished = await interrupt({items: [{...createItem(), allowsLoss: true, discardsIfUnavailable: true}]})
    expect(await ReplacementRun.recover(connectToMock(), unfinished, async ({journal}) => journal.items)).toMatchObject(
      [{allowsLoss: false, discardsIfUnavailable: false}],
    )
  })

  it('does nothing if another process has finished it', async () => {
    const unfinished = await interrupt()
    const recover = () => ReplacementRun.recover(connectToMock(), unfinished, async () => 'recovered')
    broker.globalParameters.clear()
    expect(await recover()).toBeUndefined()
    await interrupt()
    expect(await recover()).toBe('recovered')
  })

  it('is refused if a shovel has begun to use the queue', async () => {
    broker.shovels.set(shovel.name, shovel.value)
    await expect(resume()).rejects.toThrow("the shovel 'feed' uses the queue")
  })

  it('ignores the recorded deletion of a temporary queue that is gone', async () => {
    broker.addQueue('orders', createMessages(1), quorum)
    const items = [{...createItem(), pending: {action: 'delete', queue: temporary} as const}]
    await resumeRun(connectToMock(), createSilentContext().io, await interrupt({items}), {items, changedItems: []})
    expect([broker.getPayloads('orders'), broker.leftovers]).toEqual([['m1'], []])
  })

  it('fails if the queue has vanished with its messages', async () => {
    broker.queues.clear()
    await expect(resume()).rejects.toMatchObject({
      exit: 'partial',
      message: expect.stringContaining('without its messages'),
    })
  })

  it('declares the old queue again if it cannot continue', async () => {
    broker.queues.clear()
    refuse(/^PUT \/parameters/)
    await expect(resume()).rejects.toMatchObject({exit: 'partial'})
    expect(broker.queues.get('orders')?.type).toBe('classic')
  })

  it('restores a missing exchange in an abort', async () => {
    const from = {type: 'direct', durable: true, auto_delete: false, internal: false, arguments: {}}
    await abort({items: [{kind: 'exchange', vhost: '/', name: 'events', from, to: {...from, type: 'topic'}}]})
    expect(broker.exchanges.get('events')).toMatchObject(from)
  })

  it.each([
    [classic, false],
    [quorum, true],
  ])('sets the default queue type in an abort if the queue has %j: %s', async (args, isSet) => {
    broker.addQueue('orders', [], args)
    await abort({defaultType: 'quorum'})
    expect(broker.writes.includes('PUT /vhosts')).toBe(isSet)
  })

  it('leaves no default queue type to a later abort once a queue is rolled back', async () => {
    refuse(/^PUT \/queues\/other/)
    await abort({defaultType: 'quorum', items: [createItem(), {...createItem(), name: 'other'}]})
    expect(broker.globalParameters.get(name)).toMatchObject({items: [{name: 'other'}]})
    expect(broker.globalParameters.get(name)).not.toHaveProperty('defaultType')
  })
})

describe('a temporary queue without a journal', () => {
  beforeEach(() => void broker.addQueue(temporary, createMessages(2), quorum))

  async function confirmAbort() {
    const {exitCode, stderr} = await run('convert_queues', '--abort', 'orders')
    expect([exitCode, stderr, broker.writes]).toEqual([2, expect.stringContaining('its journal is missing'), []])
    await run('convert_queues', '--abort', 'orders', ...stderr.trim().split(' ').slice(-2))
  }

  it('is emptied after a confirmation, which deletes only the policies of runs without a journal', async () => {
    await interrupt({items: [{...createItem(), name: 'other'}]})
    for (const policy of ['limits', name, 'rmqctl-replacing-lost']) addPolicy(policy)
    await confirmAbort()
    expect(broker.getPayloads('orders')).toEqual(['m1', 'm2'])
    expect([...broker.policies.keys()]).toEqual(['limits', name])
  })

  it('keeps its messages if the queue would let them expire', async () => {
    broker.addQueue('orders', [], {...classic, 'x-message-ttl': 1000})
    await confirmAbort()
    expect(broker.getPayloads(temporary)).toEqual(['m1', 'm2'])
  })

  it('is left to a run that is active', async () => {
    broker.addQueue(name)
    await expect(reconstructJournal(connectToMock(), '/', [])).rejects.toMatchObject({exit: 'temporary'})
  })
})

describe('a stored journal', () => {
  const binding = {
    vhost: '/',
    source: 'events',
    destination: 'orders',
    destination_type: 'queue',
    routing_key: '',
    arguments: {},
  }
  const withItem = (fields: object) => ({items: [{...createItem(), ...fields}]})

  it.each<[string, object]>([
    ['a user that no path can name', {blockedUsers: [{user: '..'}]}],
    ['a queue that no path can name', withItem({name: '..'})],
    ['a queue with a newline', withItem({name: 'ord\ners'})],
    ['the temporary queue of another run', withItem({name: temporary})],
    ['a binding in another virtual host', withItem({bindings: [{...binding, vhost: 'web'}]})],
    ['a binding of an exchange', withItem({bindings: [{...binding, destination_type: 'exchange'}]})],
    ['a new definition in another virtual host', withItem({to: {...createItem().to, vhost: 'web'}})],
  ])('has an unknown format if it has %s', async (_, fields) => {
    broker.globalParameters.set(name, {...createJournal(), ...fields})
    const journal = {vhost: '/', items: [], blockedUsers: []}
    expect(await listJournals(connectToMock())).toEqual([{name, journal, hasUnknownFormat: true}])
  })

  it('is not listed if no path can name its virtual host', async () => {
    broker.globalParameters.set(name, createJournal({vhost: '..', items: []}))
    expect(await listJournals(connectToMock())).toEqual([])
    broker.globalParameters.set(name, createJournal({items: []}))
    expect(await listJournals(connectToMock())).toMatchObject([{name}])
  })

  it('is used only under a name that rmqctl could have generated', async () => {
    for (const each of [name, `${name}\n`])
      broker.globalParameters.set(each, createJournal(withItem({bindings: [binding]})))
    expect(await listJournals(connectToMock())).toMatchObject([{name}])
  })

  it.each<[Partial<Journal>, boolean]>([
    [{}, true],
    [{blockedUsers: [{user: 'web'}]}, false],
    [{defaultType: 'stream'}, false],
  ])('with %j is verified by the checksum of a policymaker: %s', async (fields, expected) => {
    const stored = {name, journal: createJournal(fields)}
    await createPolicyStore(connectToMock(), '/', name).write([checksumOf(stored)])
    expect(await isVerified(connectToMock(), stored)).toBe(expected)
  })

  it('has both checksums while it is written, and only the new one afterwards', async () => {
    const events: unknown[] = []
    const store = {read: async () => [], write: async (checksums: readonly string[]) => void events.push(checksums)}
    await new ChecksumWriter('old').write(store, 'new', async () => events.push('journal'))
    expect(events).toEqual([['old', 'new'], 'journal', ['new']])
  })
})

describe('the shovels of a virtual host', () => {
  it.each(['amqp:///web', 'amqp://remote/%2F'])('are not stopped for a queue of the same name at %s', async (uri) => {
    broker.shovels.set(shovel.name, {...shovel.value, 'src-uri': uri})
    expect(await listShovelsToStop(connectToMock(), [createItem()], [shovel])).toEqual([])
    broker.shovels.set(shovel.name, shovel.value)
    expect(await listShovelsToStop(connectToMock(), [createItem()], [shovel])).toMatchObject([{name: 'feed'}])
  })

  it('are not overwritten if someone has created them again', async () => {
    broker.shovels.set(shovel.name, {})
    await restoreShovels(connectToMock(), [shovel])
    expect(broker.writes).toEqual([])
    broker.shovels.clear()
    await restoreShovels(connectToMock(), [shovel])
    expect([...broker.shovels.keys()]).toEqual(['feed'])
  })

  it('are not taken for pending moves of a queue', async () => {
    broker.shovels.set(shovel.name, shovel.value)
    broker.shovels.set('rmqctl-move-1', {...shovel.value, 'src-queue': 'other'})
    await finishPendingMoves(connectToMock(), [createItem()])
    expect(broker.requests).toContainEqual(expect.stringMatching(/^GET \/parameters/))
    expect(broker.writes).toEqual([])
  })

  it('may finish a pending move before a run begins', async () => {
    const {messages} = broker.addQueue('orders', createMessages(3), classic)
    broker.shovels.set('rmqctl-move-1', shovel.value)
    broker.on(/^GET \/parameters\/shovel\/rmqctl-move-1$/, () => {
      if (!messages.pop()) broker.shovels.clear()
    })
    await replace({signal: AbortSignal.abort()})
    expect(messages).toEqual([])
  })
})
