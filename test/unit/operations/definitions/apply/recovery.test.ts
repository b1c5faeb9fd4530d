import {beforeEach, describe, expect, it} from 'vitest'
import {clock} from '../../../../../src/lib/clock.ts'
import {toRisk} from '../../../../../src/model/risks/risk.ts'
import {applyRecovery, continuePlan} from '../../../../../src/operations/definitions/apply/recovery.ts'
import {kindOf} from '../../../../../src/operations/definitions/kinds/index.ts'
import {Outcomes} from '../../../../../src/operations/definitions/plan/outcomes.ts'
import type {Plan, Recovery} from '../../../../../src/operations/definitions/plan/plan.ts'
import type {ReplacementItem} from '../../../../../src/operations/replace/item.ts'
import {checksumOf, type Journal} from '../../../../../src/operations/replace/journal.ts'
import {temporaryObjectName} from '../../../../../src/operations/temporary.ts'
import {useFakeClock} from '../../../../helpers/clock.ts'
import {createMessages} from '../../../../helpers/fake_broker.ts'
import {FakeDirectory} from '../../../../helpers/fake_directory.ts'
import {connectToMock} from '../../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../../helpers/network.ts'
import {absent, createPolicy, planDefinitions, toFile} from '../../../../helpers/plans.ts'
import {createRecordedContext} from '../../../../helpers/recorded_context.ts'
import {run} from '../../../../helpers/run.ts'

mockNetwork()

const journalName = 'rmqctl-replacing-1'
const quorum = {'x-queue-type': 'quorum'}
const item: ReplacementItem = {
  kind: 'queue',
  vhost: '/',
  name: 'q',
  from: {durable: true, auto_delete: false, arguments: {'x-queue-type': 'classic'}},
  to: {durable: true, auto_delete: false, arguments: quorum},
}
const conversion = {queues: [{name: 'q', type: 'quorum'}]}

let broker: FakeDirectory

/** A journal with a default type has its checksum in a user. */
function storeJournal(fields: Partial<Journal> = {}) {
  const journal = {vhost: '/', items: [item], blockedUsers: [], defaultType: 'quorum', ...fields}
  broker.globalParameters.set(journalName, journal)
  broker.addUser(journalName, [checksumOf({name: journalName, journal})])
}

function blockUser() {
  storeJournal({blockedUsers: [{user: 'web', limit: 5}]})
  const limits = [{user: 'web', value: {'max-connections': 0}}]
  broker.responses
    .set('/user-limits', limits)
    .set('/user-limits/web', limits)
    .set('/vhosts/permissions', [{user: 'web'}])
}

const addTemporaryQueue = () => broker.addQueue(temporaryObjectName(item), createMessages(3), quorum)
const listRecoveries = async (definitions: object) => (await planDefinitions(definitions)).recoveries

beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
  broker.addQueue('q', createMessages(3), item.from.arguments)
  broker.addUser('web')
  storeJournal()
})

describe('a plan', () => {
  it('recovers a run before it changes a policy of its queue', async () => {
    expect(await listRecoveries({policies: [createPolicy({'max-length': 9})]})).toHaveLength(1)
  })

  it('recovers a run before it changes a blocked user, unless the journal is unverified', async () => {
    blockUser()
    const definitions = {users: [{name: 'web', tags: ['management']}]}
    expect(await listRecoveries(definitions)).toHaveLength(1)
    broker.users.delete(journalName)
    expect(await listRecoveries(definitions)).toEqual([])
  })

  it('expects the clients that another run has blocked to return', async () => {
    blockUser()
    broker.addQueue('other')
    expect(
      (await planDefinitions({queues: [{name: 'other', type: 'quorum'}]})).changes[0]?.effects.blockedUsers,
    ).toEqual(['web'])
  })

  it('needs --allow-data-loss to delete an empty queue whose messages are in the temporary one', async () => {
    broker.addQueue('q')
    addTemporaryQueue()
    expect((await listRecoveries(absent({queues: [{name: 'q'}]})))[0]?.needs).toEqual(['allow-data-loss'])
  })

  it('does not take the default queue type from a journal', async () => {
    expect(await listRecoveries(conversion)).toMatchObject([{defaultType: undefined}])
  })

  it('does not take a queue that is down for a half-deleted one without a journaled deletion', async () => {
    storeJournal({items: [{...item, pending: {action: 'create', queue: 'q'}}]})
    broker.addQueue('q').overrides = {state: 'down'}
    expect((await planDefinitions(conversion)).risks).toMatchObject([{cause: 'deletion'}])
  })

  it('fails in a dry run if the journal is unverified', async () => {
    broker.users.delete(journalName)
    expect(await run('apply', toFile(conversion), '--dry-run')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('--trust-journal'),
    })
  })
})

describe('a recovery', () => {
  /** @returns the output */
  async function recover(recovery?: Recovery): Promise<string> {
    const {context, readOutput} = createRecordedContext()
    await applyRecovery(
      {
        client: connectToMock(),
        io: context.io,
        outcomes: new Outcomes(),
        allowsLoss: () => true,
      },
      recovery as Recovery,
    )
    return readOutput()
  }

  it('does not discard a queue that has gone down since the plan', async () => {
    const [recovery] = await listRecoveries(conversion)
    broker.addQueue('q', createMessages(3), item.from.arguments).overrides = {state: 'down'}
    expect(await recover(recovery)).toContain('is down')
    expect(broker.getPayloads('q')).toHaveLength(3)
  })

  it.each([
    ['the queue', () => {}],
    ['the temporary queue', () => broker.addQueue('q', [], item.from.arguments) && addTemporaryQueue()],
  ])('blocks nobody if %s has messages and the broker starts no shovel', async (_, arrange) => {
    arrange()
    broker.setConsumer('q', 'web')
    broker.on(/^PUT \/parameters\/shovel/, () => [400, {error: 'bad_request', reason: 'rejected'}])
    const [recovery] = await listRecoveries(conversion)
    expect(recovery?.blockedUsers).toEqual(['web'])
    await expect(recover(recovery)).rejects.toThrow('rejected')
    expect(broker.writes).not.toContain('PUT /user-limits/web/max-connections')
  })

  it('is followed by another check of the requirements', async () => {
    broker.addUser('ops', ['administrator'])
    broker.on(/^DELETE \/global-parameters/, () => void broker.users.delete('ops'))
    const definitions = {...conversion, exchanges: [{name: 'x'}], ...absent({users: [{name: 'guest'}]})}
    expect((await run('apply', toFile(definitions), '--replace')).stderr).toContain('no administrator could log in')
    expect([broker.queues.get('q')?.type, broker.exchanges.has('x')]).toEqual(['quorum', false])
  })

  it('is not needed if the other run ends while the command waits for its lease', async () => {
    broker.addQueue(journalName)
    clock.setTimer(() => {
      for (const objects of [broker.queues, broker.globalParameters, broker.users]) objects.delete(journalName)
      broker.addQueue('q', createMessages(3), quorum)
    }, 2000)
    expect(await run('apply', toFile(conversion))).toMatchObject({exitCode: 0})
    expect(broker.writes).toEqual([])
  })

  it('does not make apply repeat a note when it plans again', async () => {
    const {stderr} = await run('apply', toFile(conversion), '--replace', '--allow-data-loss-for', 'typo')
    expect(stderr.match(/matches no name/g)).toHaveLength(1)
  })

  it('is not rolled back by a user who cannot update the journal', async () => {
    broker.responses.set('/whoami', {name: 'guest', tags: ['management']})
    expect((await run('apply', '--abort')).stderr).toContain('needs the policymaker tag to abort')
  })
})

describe('the plan after a recovery', () => {
  const toPlan = (effects = {}, name = 'q') =>
    ({
      recoveries: [],
      risks: [],
      changes: [{action: 'replace', kind: kindOf('queues', {}), item: {name}, effects}],
    }) as unknown as Plan

  it.each([
    ['another change', toPlan({}, 'other')],
    ['a change that needs another option', toPlan({blockedUsers: ['web']})],
    ['another risk', {...toPlan(), risks: [toRisk(item, {cause: 'deletion'})]}],
  ])('may have %s only if it was not reviewed', (_, plan) => {
    expect(continuePlan(plan, toPlan(), {isReviewed: false})).toEqual(plan)
    expect(() => continuePlan(plan, toPlan(), {isReviewed: true})).toThrow('the plan has changed')
  })

  it('may have a reviewed risk, but no other risk to the same queue', () => {
    const reviewed = {...toPlan(), risks: [toRisk(item, {cause: 'message-ttl'})]}
    const plan = {...toPlan(), risks: [toRisk(item, {cause: 'max-length'})]}
    expect(continuePlan(reviewed, reviewed, {isReviewed: true})).toEqual(reviewed)
    expect(() => continuePlan(plan, reviewed, {isReviewed: true})).toThrow('the plan has changed')
  })

  it('may not have another recovery', async () => {
    const plan = await planDefinitions(conversion)
    expect(() => continuePlan(plan, plan, {isReviewed: false})).toThrow('the plan has changed')
  })

  it('still blocks the users that have not reconnected yet', () => {
    const initial = toPlan({blockedUsers: ['web']})
    expect(continuePlan(toPlan(), initial, {isReviewed: true})).toEqual(initial)
  })
})
