import {beforeEach, describe, expect, it} from 'vitest'
import {clock} from '../../../../src/lib/clock.ts'
import {ReplacementRun} from '../../../../src/operations/replace/run.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createMessages} from '../../../helpers/fake_broker.ts'
import {FakeDirectory, fullAccess} from '../../../helpers/fake_directory.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {toFile} from '../../../helpers/plans.ts'
import {classic, createJournal, createPublishStatistics} from '../../../helpers/replacement.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
/** The values of the connection limit of `web`, from the first to the current one. */
let limits: unknown[]
let atBlock: unknown
const names = ['invoices', 'orders']
const newArguments = {'x-note': 'new'}
const file = (args: object = {}) =>
  toFile({queues: names.map((name) => ({name, arguments: {...newArguments, ...args}}))})
const apply = (...argv: string[]) => run('apply', file(), '--replace', ...argv)
const isReplaced = () => names.map((name) => broker.queues.get(name)?.arguments['x-note'] === 'new')

beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeDirectory('4.2.5')
  for (const name of names) broker.addQueue(name, createMessages(3), classic)
  for (const user of ['web', 'reader']) broker.addUser(user)
  broker.responses.set('/vhosts/permissions', [
    {vhost: '/', user: 'guest', ...fullAccess},
    {vhost: '/', user: 'web', ...fullAccess},
    {vhost: '/', user: 'reader', ...fullAccess, write: ''},
  ])
  limits = [7]
  atBlock = undefined
  broker.on(/^GET \/user-limits/, () => [200, [{user: 'web', value: {'max-connections': limits.at(-1)}}]])
  broker.on(/^PUT \/user-limits\/web/, ({value}) => {
    limits.push(value)
    const [[name, journal] = ['']] = broker.globalParameters
    if (value === 0) atBlock = {journal, hasChecksum: broker.users.has(name)}
    return [204]
  })
  broker.accept(/^DELETE \/connections/)
})

/** Lets the default exchange count a publish from the first matching request on, and more while `isBusy` holds. */
function publishAt(request: RegExp, isBusy = (): boolean => false): void {
  let publishedAt: number | undefined
  broker.once(request, () => {
    publishedAt = clock.now()
  })
  broker.responses.delete('/exchanges/amq.default')
  broker.on(/^GET \/exchanges\/amq.default/, () => {
    if (publishedAt !== undefined && isBusy()) publishedAt = clock.now()
    return [200, {name: '', ...(publishedAt !== undefined && createPublishStatistics(publishedAt))}]
  })
}

const start = /^PUT \/global-parameters/

function connect(user: string): void {
  broker.once(start, () => {
    const connection = {name: 'c', vhost: '/', user}
    broker.responses.set('/vhosts/channels', [{...connection, name: 'c (1)', message_stats: {publish: 1}}])
    broker.responses.set('/connections', [connection]).set(`/connections/username/${user}`, [connection])
  })
}

describe('if the default exchange comes into use after the plan, --disconnect', () => {
  it.each([
    ['before the drain', start],
    ['during the drain', /^PUT \/queues\/rmqctl-queue-/],
    ['between two deletions', /^DELETE \/queues\/invoices/],
  ])('blocks those who may write to it, once: %s', async (moment, request) => {
    publishAt(request, () => limits.at(-1) !== 0)
    // The result of a check is reused for two seconds.
    if (moment === 'between two deletions')
      broker.once(/^DELETE \/queues\/orders/, () => clock.sleep(3000).then((): [number] => [429]))
    const {exitCode, stdout, stderr} = await apply('--disconnect', '--retries', '1')
    expect([exitCode, isReplaced(), limits, broker.leftovers], stdout).toEqual([0, [true, true], [7, 0, 7], []])
    expect(stderr.match(/^Note: .*/gm)).toEqual([
      "Note: the default exchange is now in use, so the clients of user 'web' are temporarily blocked too.",
    ])
    expect(names.map(broker.getPayloads)).toEqual(names.map(() => ['m1', 'm2', 'm3']))
  })

  it('records a user and its limit before the block, with a checksum that only an administrator can write', async () => {
    publishAt(start)
    await apply('--disconnect')
    expect(atBlock).toMatchObject({journal: {blockedUsers: [{user: 'web', limit: 7}]}, hasChecksum: true})
  })

  it('deletes no queue if the block fails', async () => {
    publishAt(start)
    broker.once(/^GET \/connections\/username\/web/, () => [400, {reason: 'no'}])
    expect([(await apply('--disconnect')).exitCode, isReplaced(), limits]).toEqual([3, [false, false], [7, 0, 7]])
  })

  it('unblocks them, and deletes no queue, if the counter still rises', async () => {
    publishAt(start, () => true)
    const {stdout} = await apply('--disconnect')
    expect(stdout).toContain('still has publishers that cannot be blocked')
    expect([isReplaced(), limits]).toEqual([
      [false, false],
      [7, 0, 7],
    ])
  })

  it.each<[string, () => unknown, string]>([
    ["rmqctl's own user publishes", () => connect('guest'), "user 'guest' may now publish"],
    ['an external user publishes', () => connect('ldap'), "user 'ldap' cannot be blocked"],
    [
      'a subscription of the user would lose messages',
      () =>
        broker.once(start, () => {
          broker.addQueue('replies', createMessages(1)).overrides = {auto_delete: true}
          broker.setConsumer('replies', 'web')
        }),
      "user 'web' may now publish",
    ],
    [
      'another run blocks the user',
      async () => {
        const journal = createJournal({items: [], blockedUsers: [{user: 'web'}]})
        const other = await ReplacementRun.start(connectToMock(), journal)
        const stored = broker.globalParameters.get(other.name)
        await other.execute(async () => {})
        broker.once(/^PUT \/queues\/rmqctl-queue-/, () => void broker.globalParameters.set(other.name, stored))
      },
      "user 'web' may now publish",
    ],
  ])('blocks nobody if %s', async (moment, prepare, reason) => {
    await prepare()
    publishAt(moment.startsWith('another') ? /^PUT \/queues\/rmqctl-queue-/ : start)
    expect((await apply('--disconnect')).stdout).toContain(reason)
    expect([isReplaced(), limits]).toEqual([[false, false], [7]])
  })

  it('blocks nobody if a queue would expire without its clients', async () => {
    for (const name of names) broker.addQueue(name, [], {...classic, 'x-expires': 60_000})
    publishAt(start)
    const {stdout} = await run('apply', file({'x-expires': 60_000}), '--replace', '--disconnect')
    expect([stdout, limits]).toEqual([expect.stringContaining("user 'web' may now publish"), [7]])
  })

  it('is needed to block them', async () => {
    publishAt(start)
    expect([(await apply()).exitCode, isReplaced(), limits]).toEqual([2, [false, false], [7]])
  })

  it('blocks none beyond a reviewed plan', async () => {
    const reviewed = toFile(JSON.parse((await apply('--disconnect', '--dry-run', '--formatter', 'json')).stdout))
    publishAt(start)
    const {stdout} = await apply('--disconnect', '--expect', reviewed)
    expect([stdout, limits]).toEqual([expect.stringContaining("user 'web' may now publish"), [7]])
  })
})

it('--disconnect blocks nobody while the default exchange is idle', async () => {
  expect([await apply('--disconnect'), limits]).toMatchObject([{exitCode: 0, stderr: ''}, [7]])
})
