import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import {expandPathTemplate} from '../../../../src/cli/rabbitmqadmin/args.ts'
import * as bindings from '../../../../src/client/api/bindings/index.ts'
import {clearBeforeImport} from '../../../../src/client/api/exchanges/deletion_marks.ts'
import * as exchanges from '../../../../src/client/api/exchanges/index.ts'
import * as messages from '../../../../src/client/api/messages/index.ts'
import {createVhosts} from '../../../../src/client/api/permissions/creators.ts'
import * as policies from '../../../../src/client/api/policies/index.ts'
import * as queues from '../../../../src/client/api/queues/index.ts'
import * as shovels from '../../../../src/client/api/shovels.ts'
import * as superStreams from '../../../../src/client/api/streams/super_streams.ts'
import * as users from '../../../../src/client/api/users/index.ts'
import * as vhosts from '../../../../src/client/api/vhosts/index.ts'
import {UserExists, UserNotFound} from '../../../../src/client/broker_errors.ts'
import type {HttpClient} from '../../../../src/client/http/client.ts'
import {Failover} from '../../../../src/client/http/failover.ts'
import {OutdatedCheck} from '../../../../src/client/http/guards.ts'
import {writeIf} from '../../../../src/client/http/revalidation.ts'
import {clock} from '../../../../src/lib/clock.ts'
import {importTopicBindings} from '../../../../src/operations/state/topic_bindings.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {accessRefused, createMessages} from '../../../helpers/fake_broker.ts'
import {FakeDirectory, fullAccess, toHashFields} from '../../../helpers/fake_directory.ts'
import {origin} from '../../../helpers/management.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {fakeServers} from '../../../helpers/nock_bridge.ts'
import {createPolicy} from '../../../helpers/plans.ts'
import {runAs} from '../../../helpers/run.ts'
import {createSettings} from '../../../helpers/settings.ts'

mockNetwork()

let broker: FakeDirectory
let client: HttpClient
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
  broker.addQueue('q')
  broker.addUser('web')
  client = connectToMock()
})

type Case = [title: string, send: () => Promise<unknown>]

const queue = {durable: true, auto_delete: false, arguments: {}}
const exchange = {...queue, type: 'direct', internal: false}
const binding = {
  vhost: '/',
  source: 'x',
  destination: 'q',
  destination_type: 'queue',
  routing_key: '',
  arguments: {},
} as const
const password = {password: 's3cret'}
const fill = () => broker.addQueue('q', createMessages(1))

/** A gateway loses the response to the first matching request. */
const loseResponse = (request: RegExp, change?: () => unknown) =>
  broker.once(request, () => {
    change?.()
    return [502]
  })

async function expectRefusal(result: Promise<unknown>, reason: string, writeCount = 0) {
  await expect(result).rejects.toThrow(reason)
  expect(broker.writes).toHaveLength(writeCount)
}

it.each<Case>([
  ['the declaration of a queue', () => queues.declare(client, '/', 'q\n', queue)],
  ['the deletion of a queue', () => queues.remove(client, '/', 'q\n', [])],
  ['the declaration of an exchange', () => exchanges.declare(client, '/', 'x\n', exchange)],
  ['the deletion of an exchange', () => exchanges.remove(client, '/', 'x\n')],
  ['the creation of a binding', () => bindings.create(client, {...binding, destination: 'q\n'})],
  ['the deletion of a binding', () => bindings.remove(client, {...binding, source: 'x\n'})],
  ['the removal of messages', () => messages.get(client, {vhost: '/', name: 'q\n'}, {count: 1, ackMode: 'remove'})],
  ['the creation of a super stream', () => superStreams.create(client, '/', 's\n', [], {})],
  ['a request of rabbitmqadmin', async () => expandPathTemplate('/queues/{name}', {name: 'q\n'})],
  ['the deletion of a super stream', () => superStreams.remove(client, '/', 's\n')],
])('%s refuses a newline, without which the broker would act on another name', (_, send) =>
  expectRefusal(send(), 'newline'),
)

it.each<Case>([
  ['a queue', () => queues.declare(client, '/', 'q', {...queue, arguments: {a: null}})],
  ['an exchange', () => exchanges.declare(client, '/', 'x', {...exchange, arguments: {a: null}})],
  ['a binding', () => bindings.create(client, {...binding, arguments: {a: null}})],
  ['an imported binding', () => importTopicBindings(client, [{...binding, arguments: {a: null}}])],
  [
    'a message',
    () =>
      messages.publish(client, '/', {
        exchange: 'x',
        routing_key: '',
        payload: '',
        payload_encoding: 'string',
        properties: {headers: {a: null}},
      }),
  ],
])('%s with a null value is not sent', async (_, send) => {
  broker.addExchange('x', 'topic')
  await expectRefusal(send(), 'only an AMQP client')
})

describe('after a lost response,', () => {
  it.each<Case>([
    ['a purge', () => queues.purge(client, '/', 'q')],
    ['a deletion', () => queues.remove(client, '/', 'q', [])],
    ['a conditional deletion', () => queues.remove(client, '/', 'q', ['if-empty'])],
    ['a raw request', () => client.sendRaw('DELETE', '/queues/%2F/q', undefined, () => {})],
    ['the start of a shovel', () => shovels.start(client, '/', 's', {'src-queue': 'q'})],
  ])('%s is not repeated for newer messages', async (_, send) => {
    loseResponse(/^(DELETE|PUT)/, fill)
    await expectRefusal(send(), 'may have taken effect', 1)
  })

  it.each<Case>([
    ['a purge', () => queues.purge(client, '/', 'q')],
    ['a deletion', () => queues.remove(client, '/', 'q', [])],
  ])('%s does not rely on the stale count of a quorum queue', async (_, send) => {
    broker.addQueue('q', [], {'x-queue-type': 'quorum'})
    loseResponse(/^DELETE/, () => {})
    await expectRefusal(send(), 'may have taken effect', 1)
  })

  it.each([
    ['q', 'classic'],
    ['rmqctl-move-1', 'quorum'],
  ])('the deletion of the empty queue %s of type %s is repeated', async (name, type) => {
    broker.addQueue(name, [], {'x-queue-type': type})
    loseResponse(/^DELETE/, () => {})
    await queues.remove(client, '/', name, [])
    expect([broker.writes.length, broker.queues.has(name)]).toEqual([2, false])
  })

  it.each(['purge', 'delete'])('rabbitmqadmin does not %s a queue with newer messages', async (verb) => {
    loseResponse(/^DELETE/, fill)
    await runAs('rabbitmqadmin', {RMQCTL_RETRIES: '1'}, verb, 'queue', 'name=q')
    expect([broker.writes.length, broker.getPayloads('q')]).toEqual([1, ['m1']])
  })

  it.each([
    ['is still empty', () => {}, 2],
    ['is gone', () => broker.queues.clear(), 1],
  ])('a conditional deletion succeeds if the queue %s', async (_, change, count) => {
    loseResponse(/^DELETE/, change)
    await queues.remove(client, '/', 'q', ['if-empty'])
    expect([broker.writes.length, broker.queues.size]).toEqual([count, 0])
  })

  it.each([[504], [502, 504]])('a write that may still be running is not repeated: %i', async (...statuses) => {
    broker.on(/^DELETE/, () => [statuses[broker.writes.length - 1] ?? 204])
    await expectRefusal(client.delete('/users/web'), 'may have taken effect', statuses.length)
  })

  it("another client's user does not count as created", async () => {
    loseResponse(/^PUT/, () => broker.addUser('new'))
    await expectRefusal(users.create(client, 'new', toHashFields('s3cret')), 'may have taken effect', 1)
  })

  it('an update does not overwrite a newer password', async () => {
    // Without a delay, no guard repeats its check.
    vi.mocked(clock.sleep).mockResolvedValue()
    loseResponse(/^PUT/, () => broker.addUser('web', [], toHashFields('new')))
    await expectRefusal(users.setTags(client, 'web', ['a']), 'may have taken effect', 1)
  })
})

describe('a write that is held up', () => {
  it('does not delete a queue that has become a stream, which ignores conditions', async () => {
    broker.holdUp(/^DELETE/, () => broker.addQueue('q', [], {'x-queue-type': 'stream'}))
    await expectRefusal(queues.remove(client, '/', 'q', ['if-empty']), 'not supported by streams', 1)
  })

  it("does not overwrite another client's new user", async () => {
    broker.holdUp(/^PUT/, () => broker.addUser('new'))
    await expect(users.create(client, 'new', password)).rejects.toThrow(UserExists)
  })

  it('does not restore an old password with new tags', async () => {
    broker.holdUp(/^PUT/, () => broker.addUser('web', [], toHashFields('new')))
    await users.setTags(client, 'web', ['monitoring'])
    expect(broker.users.get('web')).toEqual({name: 'web', tags: ['monitoring'], ...toHashFields('new')})
  })

  it('does not remove mirroring from a policy that has changed', async () => {
    broker.policies.set('p', createPolicy({'ha-mode': 'all'}))
    broker.holdUp(/^DELETE/, () => broker.policies.set('p', createPolicy({'ha-mode': 'all', expires: 1})))
    await expectRefusal(policies.removeMirroring(client, 'policies'), 'has changed policy', 1)
  })

  it('does not delete a policy that no longer mirrors', async () => {
    broker.policies.set('p', createPolicy({'ha-mode': 'all'}))
    broker.holdUp(/^DELETE/, () => broker.policies.set('p', createPolicy({expires: 1})))
    await expect(policies.removeMirroring(client, 'policies')).resolves.toBeUndefined()
    expect(broker.policies.has('p')).toBe(true)
  })

  it('does not peek at messages if its condition no longer holds', async () => {
    broker.holdUp(/^POST/, fill)
    const isEmpty = async () => broker.getPayloads('q')?.length === 0
    expect(
      await writeIf(client, isEmpty, (guarded) =>
        messages.get(guarded, {vhost: '/', name: 'q'}, {count: 1, ackMode: 'keep'}),
      ),
    ).toBe(false)
    expect([broker.getPayloads('q'), broker.writes]).toEqual([['m1'], ['POST /queues/q/get']])
  })

  it('gives up if every check is outdated before the request is sent', async () => {
    let checkCount = 0
    const repeat = async () => void checkCount++
    const guarded = client.withGuard(() => {
      if (checkCount < 50) throw new OutdatedCheck(repeat)
    })
    await expectRefusal(guarded.delete('/users/web'), 'retried too often')
  })
})

describe('the update of a user', () => {
  it.each([
    {password_hash: 'REDACTED'},
    {password_hash: '<this value has been redacted by a gateway>'},
    {hashing_algorithm: undefined},
  ])('does not write back a password with %j', async (fields) => {
    broker.addUser('web', [], fields)
    broker.responses.set('/definitions', {users: [{name: 'web'}]})
    await expectRefusal(users.setTags(client, 'web', []), 'does not return the password hash')
  })

  it.each<Case>([
    ['setTags', () => users.setTags(client, 'web', ['é'])],
    ['put', () => users.put(client, 'web', password, 'é')],
    ['setPassword', () => users.setPassword(client, 'web', password)],
  ])('with %s does not corrupt a tag', async (_, send) => {
    broker.addUser('web', ['é'])
    await expectRefusal(send(), 'would corrupt')
  })

  it('reports a user that was deleted after the read as missing', async () => {
    broker.on(/^PUT/, () => [412])
    await expect(users.setTags(client, 'web', ['a'])).rejects.toThrow(UserNotFound)
  })

  it('does not erase tags that the API omits', async () => {
    broker.addUser('web', [], {tags: undefined})
    await expectRefusal(users.setPassword(client, 'web', password), 'does not return the tags')
  })

  it('is not sent to another endpoint', () =>
    expectRefusal(users.put(client, 'bulk-delete', password, ''), 'another endpoint'))
})

describe('an update that another client may undo', () => {
  const hash = toHashFields('new')
  const listRequests = () =>
    broker.requests.filter((request) => request.endsWith('/users/web')).map((request) => request.split(' ')[0])

  /** Runs `change` during the first wait, or during each. */
  function whileWaiting(change: () => unknown, times = 1) {
    let count = 0
    vi.mocked(clock.sleep).mockImplementation(async () => void (count++ < times && change()))
  }

  it('costs one more read and 50 ms if nobody does', async () => {
    await users.setTags(client, 'web', ['a'])
    expect(listRequests()).toEqual(['GET', 'PUT', 'GET'])
    expect(vi.mocked(clock.sleep).mock.calls).toEqual([[50]])
  })

  it('waits longer after a slow read and a slow write', async () => {
    const handle = fakeServers.get(origin)
    fakeServers.set(origin, (method, url, body) => {
      if (method === 'GET' && url.pathname === '/api/users/web') vi.advanceTimersByTime(30)
      return handle?.(method, url, body)
    })
    broker.on(/^PUT/, () => void vi.advanceTimersByTime(200))
    await users.setTags(client, 'web', ['a'])
    expect(vi.mocked(clock.sleep).mock.calls).toEqual([[430]])
  })

  it('is not read again for the same tags in another order', async () => {
    broker.addUser('web', ['a', 'b'])
    await users.setTags(client, 'web', ['b', 'a'])
    expect(listRequests()).toEqual(['GET', 'PUT'])
  })

  it.each<Case>([
    ['the same tags', () => users.setTags(client, 'web', ['a', 'b'])],
    ['the same hash', () => users.setPassword(client, 'web', toHashFields('web'))],
    ['no password again', () => users.setPassword(client, 'cleared', {password_hash: ''})],
    ['the same description', () => vhosts.update(client, '/', {description: 'old'})],
  ])('is not sent for %s', async (_, send) => {
    broker.addUser('web', ['a', 'b'])
    broker.addUser('cleared', [], {password_hash: ''})
    broker.responses.set('/vhosts', {name: '/', metadata: {description: 'old', default_queue_type: 'classic'}})
    await send()
    expect(broker.writes).toEqual([])
  })

  it('is sent for the same hash with another algorithm', async () => {
    const hashing_algorithm = 'rabbit_password_hashing_md5'
    await users.setPassword(client, 'web', {...toHashFields('web'), hashing_algorithm})
    expect(broker.writes).toEqual(['PUT /users/web'])
  })

  it('waits for half of the timeout at most', async () => {
    broker.on(/^PUT/, () => void vi.advanceTimersByTime(800))
    await users.setTags(client.withTimeout(1), 'web', ['a'])
    expect(vi.mocked(clock.sleep).mock.calls).toEqual([[100]])
  })

  it.each<[string, () => Promise<unknown>, () => unknown]>([
    ['password', () => users.setPassword(client, 'web', hash), () => broker.addUser('web', ['a'])],
    ['tags', () => users.setTags(client, 'web', ['a']), () => broker.addUser('web', [], hash)],
  ])('is repeated if the old %s came back, and keeps the other change', async (_, send, undo) => {
    whileWaiting(undo)
    await send()
    expect(broker.users.get('web')).toMatchObject({tags: ['a'], password_hash: hash.password_hash})
  })

  it.each([
    ['is repeated if the old password came back', toHashFields('web'), hash],
    ['is not repeated if that client has set another password', toHashFields('other'), toHashFields('other')],
  ])('%s, which only the export shows', async (_, written, expected) => {
    broker.hidesHashes = true
    whileWaiting(() => broker.addUser('web', ['a'], written))
    await users.setPassword(client, 'web', hash)
    expect(broker.users.get('web')).toMatchObject({tags: ['a'], password_hash: expected.password_hash})
  })

  it('changes the password although a gateway refuses the export', async () => {
    broker.hidesHashes = true
    broker.on(/^GET \/definitions/, () => [403, {}])
    await users.setPassword(client, 'web', hash)
    expect(broker.users.get('web')).toMatchObject({password_hash: hash.password_hash})
  })

  it.each<[string, () => unknown]>([
    ['has set other tags', () => broker.addUser('web', ['b'])],
    ['has deleted the user', () => broker.users.delete('web')],
    ['has stopped the broker', () => fakeServers.set(origin, () => [503])],
  ])('is not repeated if that client %s', async (_, change) => {
    whileWaiting(change)
    await users.setTags(client, 'web', ['a'])
    expect(broker.writes).toEqual(['PUT /users/web'])
  })

  it('does not grant a tag again that another client has revoked', async () => {
    whileWaiting(() => broker.addUser('web'))
    await expect(users.setTags(client, 'web', ['administrator'])).rejects.toMatchObject({exit: 'temporary'})
    expect([broker.writes, broker.users.get('web')?.tags]).toEqual([['PUT /users/web'], []])
  })

  it('does not set a password again that another client has reset', async () => {
    whileWaiting(() => broker.addUser('web'))
    await expect(users.setPassword(client, 'web', hash)).rejects.toMatchObject({exit: 'temporary'})
    expect(broker.writes).toEqual(['PUT /users/web'])
  })

  it('fails if it is undone every time', async () => {
    whileWaiting(() => broker.addUser('web', [], toHashFields(`${broker.writes.length}`)), Number.POSITIVE_INFINITY)
    await expect(users.setTags(client, 'web', ['a'])).rejects.toMatchObject({exit: 'temporary'})
    expect(broker.writes).toHaveLength(5)
  })

  it("costs one refused login after a change of the caller's password", async () => {
    let refusalCount = 0
    const refuse = (): [number, object] => {
      refusalCount++
      return [401, {error: 'not_authorized', reason: 'Not_Authorized'}]
    }
    whileWaiting(() => fakeServers.set(origin, refuse))
    await users.setPassword(client, 'guest', hash)
    expect(refusalCount).toBe(1)
  })
})

describe('the metadata of a virtual host', () => {
  it('is not overwritten if the API omits it', async () => {
    broker.responses.set('/vhosts', {name: '/'})
    await expectRefusal(vhosts.update(client, '/', {description: 'new'}), 'does not return the metadata')
  })

  it('is not erased when rabbitmqadmin declares it again', async () => {
    expect(await runAs('rabbitmqadmin', {}, 'declare', 'vhost', 'name=/')).toMatchObject({exitCode: 0})
    expect(broker.writes).toEqual([])
  })
})

describe("the permissions of a virtual host's creator", () => {
  const create = () => createVhosts(client, ['/'], async () => {})

  it('are kept if another client sets them while their removal is held up', async () => {
    broker.holdUp(/^DELETE/, () => broker.responses.set('/permissions/guest', {...fullAccess, configure: ''}))
    broker.accept(/^DELETE/)
    await create()
    expect(broker.writes).toHaveLength(1)
  })

  it('are kept under the name rmqctl', async () => {
    broker.on(/^POST/, () => void broker.addVhost('new'))
    await runAs('rmqctl', {}, 'add_vhost', 'new')
    expect(broker.writes).toEqual(['POST /definitions'])
  })

  it('become those of default_users', async () => {
    vi.spyOn(client, 'getText').mockResolvedValue('[{rabbit,[{default_users,[{<<"guest">>,[{<<"read">>,"^a"}]}]}]}]')
    broker.accept(/^(PUT|DELETE)/)
    await create()
    expect(broker.writes).toEqual(['PUT /permissions/guest'])
  })

  it('are removed with a warning only where the match of default_users depends on the Erlang version', async () => {
    const settings = '[{<<"vhost_pattern">>,"^[[:alpha:]]"}]'
    vi.spyOn(client, 'getText').mockResolvedValue(`[{rabbit,[{default_users,[{<<"guest">>,${settings}}]}]}]`)
    const warn = vi.spyOn(client, 'warn')
    broker.on(/^GET \/permissions/, () => [200, fullAccess])
    broker.accept(/^(PUT|DELETE)/)
    await createVhosts(client, ['ärzte', 'büro'], async () => {})
    expect(broker.writes.toSorted()).toEqual([
      'DELETE /permissions/%C3%A4rzte/guest',
      'PUT /permissions/b%C3%BCro/guest',
    ])
    expect(warn.mock.calls).toEqual([[expect.stringContaining("cannot be evaluated for 'ärzte'")]])
  })
})

describe('a super stream', () => {
  function addPartition(name: string) {
    broker.addExchange('s', 'direct', {arguments: {'x-super-stream': true}})
    broker.addQueue(name, createMessages(1), {'x-queue-type': 'stream'})
    broker.bind('s', name)
  }

  it('is not an ordinary exchange of that name', async () => {
    broker.addExchange('s', 'direct')
    expect([await superStreams.remove(client, '/', 's'), broker.writes]).toEqual([false, []])
  })

  it('keeps a partition with a newline in its name', async () => {
    addPartition('q\n')
    await expectRefusal(superStreams.remove(client, '/', 's'), 'newline', 1)
  })

  it('does not repeat the deletion of a partition that has messages', async () => {
    addPartition('s-0')
    loseResponse(/^DELETE \/queues/)
    await expectRefusal(superStreams.remove(client, '/', 's'), 'may have taken effect', 2)
  })

  it("does not roll back another client's stream", async () => {
    broker.on(/^PUT \/queues/, () => void broker.addQueue('s-0'))
    broker.on(/^POST/, () => accessRefused)
    await expect(superStreams.create(client, '/', 's', [{name: 's-0', binding_key: '0'}], {})).rejects.toThrow()
    expect([broker.queues.has('s-0'), broker.exchanges.has('s')]).toEqual([true, false])
  })
})

it('the declaration of an exchange clears only its own deletion mark', async () => {
  const component = 'exchange-delete-in-progress'
  broker.setParameters({component, name: 'x'}, {component, name: 'other'})
  broker.accept(/^DELETE/)
  await exchanges.declareWith(client, '/', 'x', async () => 201)
  expect(broker.writes).toEqual([`DELETE /parameters/${component}/x`])
})

it('messages are not rejected on a broker that would discard them instead', async () => {
  broker = new FakeDirectory('3.6.16')
  await expectRefusal(messages.get(client, {vhost: '/', name: 'q'}, {count: 1, ackMode: 'reject'}), '3.7')
})

describe('a write', () => {
  it('that is overdue is not sent to the next node, even if the first no longer responds', async () => {
    const fallback = vi.fn((): [number] => [204])
    fakeServers.set('http://two:15672', fallback)
    broker.on(/^GET/, () => [503])
    broker.on(/^DELETE/, () => {
      vi.advanceTimersByTime(120_000)
      return [504]
    })
    const failover = Failover.connect(createSettings([origin, 'http://two:15672']))
    onTestFinished(() => failover.close())
    await expect(failover.send({method: 'DELETE', path: '/api/users/web'})).rejects.toThrow('may have taken effect')
    expect(fallback).not.toHaveBeenCalled()
  })

  it('whose login fails is repeated only once', async () => {
    await client.get('/whoami')
    broker.on(/^DELETE/, () =>
      broker.writes.length > 5 ? [204] : [401, {error: 'not_authorized', reason: 'Login failed'}],
    )
    await expect(client.delete('/users/web')).rejects.toMatchObject({exitCode: 77})
    expect(broker.writes).toHaveLength(2)
  })
})

it('an import clears only the deletion marks of its exchanges', async () => {
  const component = 'exchange-delete-in-progress'
  broker.setParameters({component, name: 'x'}, {component, name: 'other'})
  broker.accept(/^DELETE/)
  await clearBeforeImport(client, [{vhost: '/', name: 'x'}])
  expect(broker.writes).toEqual([`DELETE /parameters/${component}/x`])
})
