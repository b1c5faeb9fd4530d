// @versions 3.13.7 4.2.5

import {randomUUID} from 'node:crypto'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import amqp from 'amqplib'
import {afterAll, describe, expect} from 'vitest'
import {
  delayResponse,
  dropRequest,
  dropResponse,
  InterceptingProxy,
  passThrough,
  respondWith,
} from '../../helpers/intercepting_proxy.ts'
import {collectOutcome} from '../../helpers/live/fault_proxy.ts'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue, fillQueueByExchange, rejectAll} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForDefaultExchangePublisher} from '../../helpers/live/statistics.ts'
import {asRmqctl, runRmqctl, spawnRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const ids = Array.from({length: 10}, (_, id) => `${id}`)

const reject = (retryAfter: string) => respondWith(429, {'retry-after': retryAfter})

const withoutGrant = {env: {RMQCTL_KEEP_CREATOR_PERMISSIONS: 'false'}}

/** Runs a command through a proxy that rejects or drops one write, during which another client acts. */
async function runWithWait(
  args: string[],
  write: Pick<RegExp, 'test'>,
  act: () => Promise<unknown>,
  fault = reject('1'),
  options: {stdin?: string; env?: Record<string, string>} = {},
) {
  let hasRejected = false
  const proxy = new InterceptingProxy(broker.url)
  const url = await proxy.http(async (request, response) => {
    if (hasRejected || !write.test(`${request.method} ${request.url}`)) return passThrough(request, response, proxy)
    hasRejected = true
    await act()
    return fault(request, response, proxy)
  })
  const outcome = await runRmqctl({...broker, url}, args, {...asRmqctl, stdin: '', ...options}).finally(proxy.close)
  expect(hasRejected, outcome.stdout + outcome.stderr).toBe(true)
  return outcome
}

/** Like `runWithWait`. The other client publishes to the queue `orders`. */
const runWithPause = (vhost: string, args: string[], write: RegExp, messageCount: number, retryAfter = '1') =>
  runWithWait(['-p', vhost, ...args], write, () => fillQueue(broker, vhost, 'orders', messageCount), reject(retryAfter))

const directory = mkdtempSync(join(tmpdir(), 'rate-limits-'))
afterAll(() => rmSync(directory, {recursive: true}))

/** `writeDefinitionsFile` cannot tell concurrent tests apart. */
function apply(definitions: object): string[] {
  const file = join(directory, `${randomUUID()}.json`)
  writeFileSync(file, JSON.stringify(definitions))
  return ['apply', file]
}

const cases = [
  {
    title: 'a policy with a length limit',
    toArgs: () => apply({policies: [{name: 'short', pattern: 'orders', definition: {'max-length': 2}}]}),
    write: /^PUT \/api\/policies/,
    refusal: /would now lose messages/,
  },
  {
    title: 'the purge of a selection',
    toArgs: () => ['purge_queue', '--where', 'messages<5', '--yes'],
    write: /^DELETE /,
    refusal: /it no longer matches/,
  },
  {
    title: 'the deletion of a selection',
    toArgs: () => ['delete_queue', '--where', 'messages<5', '--yes'],
    write: /^DELETE /,
    refusal: /it no longer matches/,
  },
]

describe.concurrent('after a rate limiter has held it up,', () => {
  for (const {title, toArgs, write, refusal} of cases) {
    for (const retryAfter of ['0', '4'])
      it(`${title} is refused if it would now lose messages, with Retry-After: ${retryAfter}`, async ({
        isolatedVhost: {vhost, declare},
      }) => {
        await declare('orders')
        const {stdout, stderr} = await runWithPause(vhost, toArgs(), write, ids.length, retryAfter)
        expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids)
        expect(stdout + stderr).toMatch(refusal)
      })

    it(`${title} succeeds if nothing has changed`, async ({isolatedVhost: {vhost, declare}}) => {
      await declare('orders')
      const {exitCode, stdout, stderr} = await runWithPause(vhost, toArgs(), write, 0)
      expect(exitCode, stderr).toBe(0)
      expect(stdout + stderr).not.toMatch(refusal)
    })
  }

  for (const messageCount of [0, ids.length])
    it(`the temporary copy of a policy is deleted only if its queue would keep ${messageCount} new messages`, async ({
      isolatedVhost: {vhost, declare, rmqctl},
    }) => {
      await declare('orders')
      const long = {name: 'long', pattern: 'orders', priority: 5, definition: {'max-length': 100}}
      await rmqctl(...apply({policies: [long]}))
      const short = {name: 'short', pattern: 'orders', definition: {'max-length': 2}}
      const args = apply({policies: [{...long, pattern: 'invoices'}, short]})
      const {exitCode} = await runWithPause(vhost, args, /^DELETE \/api\/policies/, messageCount)
      expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids.slice(0, messageCount))
      expect(exitCode).toBe(messageCount === 0 ? 0 : 3)
    })

  it('the deletion of a virtual host is refused if it now has messages', async ({isolatedVhost: {vhost, declare}}) => {
    await declare('orders')
    const args = apply({rmqctl: {absent: {vhosts: [{name: vhost}]}}})
    const {exitCode} = await runWithPause(vhost, args, /^DELETE \/api\/vhosts/, ids.length)
    expect(exitCode).not.toBe(0)
    expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids)
  })

  it('the deletion of a virtual host is refused if it has gained a queue', async ({
    isolatedVhost: {vhost, declare, namesOf},
  }) => {
    const args = apply({rmqctl: {absent: {vhosts: [{name: vhost}]}}})
    const {exitCode, stdout} = await runWithWait(args, /^DELETE \/api\/vhosts/, () => declare('orders'))
    expect(await namesOf('queues')).toEqual(['orders'])
    expect([exitCode, stdout]).toEqual([2, expect.stringContaining('it has gained the queue')])
  })

  it('the deletion of a selected queue is not sent if the queue is gone', async ({
    isolatedVhost: {vhost, declare, rmqctl},
  }) => {
    await declare('orders')
    const args = ['-p', vhost, 'delete_queue', '--match', 'orders', '--yes', '--trace-http']
    const {exitCode, stderr} = await runWithWait(args, /^DELETE /, () => rmqctl('delete_queue', 'orders'))
    expect([exitCode, stderr.match(/DELETE \S+ \d+/g)]).toEqual([0, [expect.stringMatching(/ 429$/)]])
  })

  it('apply does not overwrite the policy of another client', async ({isolatedVhost: {vhost, segment, rmqctl}}) => {
    const args = ['-p', vhost, ...apply({policies: [{name: 'p', pattern: 'a', definition: {expires: 9}}]})]
    const {exitCode} = await runWithWait(args, /^PUT /, () => rmqctl('set_policy', 'p', 'b', '{"expires": 9}'))
    expect(await sendRequest(broker, 'GET', `/policies/${segment}/p`)).toMatchObject({pattern: 'b'})
    expect(exitCode).toBe(2)
  })

  it('an import skips the parameter of another client, and sets the others', async ({
    isolatedVhost: {vhost, segment, rmqctl},
  }) => {
    const component = 'federation-upstream'
    const parameters = Array.from({length: 25}, (_, index) => ({
      component,
      name: `u${index}`,
      value: {uri: 'amqp://a'},
    }))
    const act = () => rmqctl('set_parameter', component, 'u3', '{"uri": "amqp://b"}')
    const {exitCode} = await runWithWait(['-p', vhost, ...apply({parameters})], /^POST \/api\/definitions/, act)
    const stored: {name: string; value: {uri: string}}[] = await sendRequest(
      broker,
      'GET',
      `/parameters/${component}/${segment}`,
    )
    expect(stored).toHaveLength(25)
    expect(stored.filter(({value}) => value.uri === 'amqp://b')).toMatchObject([{name: 'u3'}])
    expect(exitCode).toBe(3)
  })

  it('declare_shovel does not overwrite the shovel of another client', async ({
    isolatedVhost: {vhost, declare, rmqctl, shovels},
  }) => {
    for (const name of ['a', 'b', 'c']) await declare(name)
    const toArgs = (to: string) => ['declare_shovel', 's', '--src-queue', 'a', '--dest-queue', to]
    const {exitCode} = await runWithWait(['-p', vhost, ...toArgs('b')], /^PUT /, () => rmqctl(...toArgs('c')))
    expect(await shovels()).toMatchObject([{value: {'dest-queue': 'c'}}])
    expect(exitCode).toBe(65)
  })

  it('add_user and set_user_tags keep the password that another client has set', async ({task, onTestFinished}) => {
    const userPath = `/users/${task.id}`
    onTestFinished(() => sendRequest(broker, 'DELETE', userPath))
    const setPassword = (password: string) => () => sendRequest(broker, 'PUT', userPath, {password, tags: ''})
    const logIn = async (password: string) =>
      (await runRmqctl(broker, ['authenticate_user', '--', task.id, password], asRmqctl)).exitCode
    const added = await runWithWait(['add_user', '--', task.id, 'hunter2'], /^PUT /, setPassword('s3cret-1'))
    expect([added.stderr, await logIn('s3cret-1')]).toEqual([expect.stringContaining('already exists'), 0])
    const tagged = await runWithWait(['set_user_tags', '--', task.id, 'monitoring'], /^PUT /, setPassword('s3cret-2'))
    expect([tagged.exitCode, await logIn('s3cret-2')]).toEqual([0, 0])
    expect(await sendRequest(broker, 'GET', userPath)).toMatchObject({tags: ['monitoring']})
  })

  it('add_vhost keeps the description that another client has set', async ({task, onTestFinished}) => {
    const vhostPath = `/vhosts/new${task.id}`
    onTestFinished(() => sendRequest(broker, 'DELETE', vhostPath))
    const act = () => sendRequest(broker, 'PUT', vhostPath, {description: 'first'})
    const {exitCode} = await runWithWait(['add_vhost', `new${task.id}`, '--description', 'second'], /^POST /, act)
    expect([exitCode, await sendRequest(broker, 'GET', vhostPath)]).toMatchObject([0, {description: 'first'}])
  })

  for (const messageCount of [0, ids.length]) {
    const fits = messageCount === 0
    it(`a move into a limited queue that gets ${messageCount} messages loses none`, async ({
      isolatedVhost: {vhost, declare},
    }) => {
      await declare('backlog')
      await declare('orders', '--argument', 'x-max-length=12')
      await fillQueue(broker, vhost, 'backlog', 5)
      const args = ['move_messages', 'backlog', 'orders']
      const {exitCode, stderr} = await runWithPause(vhost, args, /^PUT \/api\/parameters\/shovel/, messageCount)
      expect(await drainQueue(broker, vhost, 'orders')).toEqual(fits ? ids.slice(0, 5) : ids)
      expect(await drainQueue(broker, vhost, 'backlog')).toEqual(fits ? [] : ids.slice(0, 5))
      expect(exitCode, stderr).toBe(fits ? 0 : 2)
    })

    it(`a restore into a limited queue that gets ${messageCount} messages loses none`, async ({
      isolatedVhost: {vhost, declare, rmqctl},
    }) => {
      await declare('orders', '--argument', 'x-max-length=10')
      await fillQueue(broker, vhost, 'orders', 5)
      const backup = await rmqctl('get_messages', 'orders', '--count', '5', '--formatter', 'json_stream')
      await drainQueue(broker, vhost, 'orders')
      const act = () => fillQueue(broker, vhost, 'orders', messageCount)
      const args = ['-p', vhost, 'publish_message', '--from', '-']
      const {exitCode, stderr} = await runWithWait(args, /^POST .*publish$/, act, reject('1'), {stdin: backup.stdout})
      expect(await drainQueue(broker, vhost, 'orders')).toEqual(fits ? ids.slice(0, 5) : ids)
      expect(exitCode, stderr).toBe(fits ? 0 : 2)
    })
  }

  it('a requeue moves only the messages that still fit', async ({isolatedVhost: {vhost, declare}}) => {
    await declare('dead')
    await declare(
      'orders',
      ...[
        'x-max-length=12',
        'x-overflow=reject-publish',
        'x-dead-letter-exchange=',
        'x-dead-letter-routing-key=dead',
      ].flatMap((each) => ['--argument', each]),
    )
    await fillQueue(broker, vhost, 'orders', 5)
    await rejectAll(broker, vhost, 'orders', 5)
    await runWithPause(vhost, ['requeue_messages', 'dead'], /^PUT \/api\/parameters\/shovel/, ids.length)
    expect(await drainQueue(broker, vhost, 'orders')).toEqual([...ids, '0', '1'])
    expect(await drainQueue(broker, vhost, 'dead')).toEqual(['2', '3', '4'])
  })

  it('the replacement of an exchange keeps a new binding', async ({
    isolatedVhost: {vhost, segment, declare, rmqctl},
  }) => {
    await declare('orders')
    await rmqctl('declare_exchange', 'events', '--type', 'direct')
    const args = ['-p', vhost, ...apply({exchanges: [{name: 'events', type: 'topic'}]}), '--replace']
    const bindingsPath = `/bindings/${segment}/e/events/q/orders`
    const bind = () => sendRequest(broker, 'POST', bindingsPath, {routing_key: 'new'})
    const {exitCode, stderr} = await runWithWait(args, /^DELETE .*\/events$/, bind)
    expect(exitCode, stderr).toBe(0)
    expect(await sendRequest(broker, 'GET', bindingsPath)).toMatchObject([{routing_key: 'new'}])
  })

  it('a temporary queue is not deleted with a new message', async ({isolatedVhost: {vhost, declare, namesOf}}) => {
    await declare('orders')
    await fillQueue(broker, vhost, 'orders', 3)
    const args = ['-p', vhost, ...apply({queues: [{name: 'orders', type: 'quorum'}]}), '--replace']
    const listTemporary = async () => (await namesOf('queues')).filter((name) => name.startsWith('rmqctl-queue-'))
    const act = async () => fillQueue(broker, vhost, String((await listTemporary())[0]), 1)
    await runWithWait(args, /^DELETE \/api\/queues\/[^/]+\/rmqctl-queue-\w+$/, act)
    const left = await Promise.all(
      ['orders', ...(await listTemporary())].map((name) => drainQueue(broker, vhost, name)),
    )
    expect(left.flat().sort()).toEqual(['0', '0', '1', '2'])
  })

  it('a backlog does not return to a limited queue that has filled up', async ({
    isolatedVhost: {vhost, declare, namesOf},
  }) => {
    await declare('orders')
    await fillQueue(broker, vhost, 'orders', 5)
    const args = ['-p', vhost, ...apply({queues: [{name: 'orders', arguments: {'x-max-length': 12}}]}), '--replace']
    let isRedeclared = false
    const isMoveBack = (line: string) => {
      isRedeclared ||= /^PUT \/api\/queues\/[^/]+\/orders$/.test(line)
      return isRedeclared && line.startsWith('PUT /api/parameters/shovel')
    }
    const {exitCode} = await runWithWait(args, {test: isMoveBack}, () => fillQueue(broker, vhost, 'orders', ids.length))
    expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids)
    const temporary = (await namesOf('queues')).find((name) => name.startsWith('rmqctl-queue-'))
    expect([exitCode, await drainQueue(broker, vhost, String(temporary))]).toEqual([3, ids.slice(0, 5)])
  })

  it.runIf(!isVersionAtLeast('4.0'))(
    'the removal of mirroring keeps a policy that has changed',
    async ({isolatedVhost: {segment}}) => {
      const policyPath = `/policies/${segment}/mirrored`
      const setPolicy = (expires: number) =>
        sendRequest(broker, 'PUT', policyPath, {pattern: 'a', definition: {'ha-mode': 'all', expires}})
      await setPolicy(1)
      const {exitCode} = await runWithWait(['remove_classic_queue_mirroring_from_policies'], /^PUT /, () =>
        setPolicy(2),
      )
      expect([exitCode, await sendRequest(broker, 'GET', policyPath)]).toMatchObject([75, {definition: {expires: 2}}])
    },
  )

  for (const retryAfter of ['1', '5'])
    it(`the replacement of a quorum queue keeps the new messages, with Retry-After: ${retryAfter}`, async ({
      isolatedVhost: {vhost, declare},
    }) => {
      await declare('orders', '--type', 'quorum')
      const args = [...apply({queues: [{name: 'orders', type: 'classic'}]}), '--replace']
      const publish = () => fillQueueByExchange(broker, vhost, 'orders', ids.length)
      const deletion = /^DELETE \/api\/queues\/[^/]+\/orders$/
      const {exitCode, stderr} = await runWithWait(['-p', vhost, ...args], deletion, publish, reject(retryAfter))
      expect(exitCode, stderr).toBe(0)
      const received = await drainQueue(broker, vhost, 'orders')
      // Until the count has refreshed, only a peek finds them. On 3.13 it sends the first to the tail.
      const mayBeReordered = retryAfter === '1' && !isVersionAtLeast('4.0')
      expect(mayBeReordered ? received.sort() : received).toEqual(ids)
    })

  for (const messageCount of [0, ids.length])
    it(`a queue with ${messageCount} messages is not replaced if a client now uses the default exchange`, async ({
      isolatedVhost: {vhost, segment, declare},
      onTestFinished,
    }) => {
      for (const name of ['orders', 'invoices']) await declare(name)
      await fillQueue(broker, vhost, 'orders', messageCount)
      const publish = async () => {
        const connection = await amqp.connect(`${broker.amqpUrl}/${segment}`)
        connection.on('error', () => {})
        onTestFinished(() => connection.close().catch(() => {}))
        const channel = await connection.createChannel()
        channel.sendToQueue('invoices', Buffer.from('0'))
        await waitForDefaultExchangePublisher(broker, vhost)
      }
      const args = ['-p', vhost, ...apply({queues: [{name: 'orders', type: 'quorum'}]}), '--replace']
      // The wait outlasts both the result of the last check and the lease, whose renewals it holds up.
      const {stdout, stderr} = await runWithWait(args, /^DELETE \/api\/queues\/[^/]+\/orders\b/, publish, reject('6'))
      expect(stdout + stderr).toContain("user 'guest' may now publish through the default exchange")
      expect(await sendRequest(broker, 'GET', `/queues/${segment}/orders`)).toMatchObject({type: 'classic'})
      expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids.slice(0, messageCount))
    })
})

const toBackup = (payloads: readonly string[]) =>
  payloads
    .map((payload) => ({
      queue: 'orders',
      exchange: '',
      routing_key: 'orders',
      properties: {},
      payload,
      payload_encoding: 'string',
    }))
    .map((message) => `${JSON.stringify(message)}\n`)
    .join('')

describe.concurrent('after a lost request or response,', () => {
  const deleteVhost = (name: string) => apply({rmqctl: {absent: {vhosts: [{name}]}}})

  it('apply keeps a virtual host that has gained a queue', async ({isolatedVhost: {vhost, declare, namesOf}}) => {
    const {exitCode} = await runWithWait(deleteVhost(vhost), /^DELETE /, () => declare('orders'), dropRequest)
    expect(await namesOf('queues')).toEqual(['orders'])
    expect(exitCode).not.toBe(0)
  })

  it('apply recognises its own creation and deletion of a virtual host', async ({task}) => {
    const name = `lost${task.id}`
    const created = await runWithWait(apply({vhosts: [{name}]}), /^POST /, async () => {}, dropResponse, withoutGrant)
    expect([created.exitCode, await sendRequest(broker, 'GET', `/vhosts/${name}/permissions`)]).toEqual([0, []])
    expect(await runWithWait(deleteVhost(name), /^DELETE \/api\/vhosts/, async () => {}, dropResponse)).toMatchObject({
      exitCode: 0,
    })
  })

  it('declare_shovel recognises its own shovel', async ({isolatedVhost: {vhost, declare}}) => {
    for (const name of ['a', 'b']) await declare(name)
    const args = ['-p', vhost, 'declare_shovel', 's', '--src-queue', 'a', '--dest-queue', 'b']
    const {exitCode, stdout} = await runWithWait(args, /^PUT /, async () => {}, dropResponse)
    expect([exitCode, stdout]).toEqual([0, expect.stringContaining('was created')])
  })
})

describe.concurrent('while other writes are in flight,', () => {
  /** Rejects the last of some slow writes, and with `failsReads` all later reads. */
  async function runWithLastRejected(args: string[], count: number, {stdin = '', failsReads = false}) {
    let writeCount = 0
    const proxy = new InterceptingProxy(broker.url)
    const url = await proxy.http((request, response) => {
      const onRead = failsReads && writeCount >= count ? respondWith(502) : passThrough
      const handle = request.method === 'GET' ? onRead : ++writeCount === count ? reject('0') : delayResponse(300)
      return handle(request, response, proxy)
    })
    return runRmqctl({...broker, url}, args, {...asRmqctl, stdin}).finally(proxy.close)
  }

  it('a restore counts each message once', async ({isolatedVhost: {vhost, declare}}) => {
    await declare('orders', '--argument', 'x-max-length=10')
    const args = ['-p', vhost, 'publish_message', '--from', '-', '--concurrency', '10']
    expect(await runWithLastRejected(args, 10, {stdin: toBackup(ids)})).toMatchObject({exitCode: 0})
    expect((await drainQueue(broker, vhost, 'orders')).sort()).toEqual(ids)
  })

  it('a check that fails leaves their outcome alone', async ({isolatedVhost: {vhost, declare}}) => {
    for (const name of ['a', 'b', 'c']) await declare(name)
    const args = ['-p', vhost, ...apply({queues: []}), '--prune', '--retries', '4']
    expect((await runWithLastRejected(args, 3, {failsReads: true})).stdout).toContain('2 deleted, 1 failed')
  })
})

it('apply deletes several virtual hosts behind a steady rate limiter', async ({task}) => {
  const vhosts = ['a', 'b', 'c'].map((suffix) => ({name: `steady${task.id}${suffix}`}))
  for (const {name} of vhosts) {
    await createVhost(broker, name)
    await sendRequest(broker, 'PUT', `/queues/${name}/orders`, {durable: true})
  }
  // Ten requests pass after each rejection, so the result does not depend on the speed of the machine.
  let tokens = 10
  const proxy = new InterceptingProxy(broker.url)
  const url = await proxy.http((request, response) => {
    if (tokens-- > 0) return passThrough(request, response, proxy)
    tokens = 10
    return reject('1')(request, response, proxy)
  })
  const args = apply({rmqctl: {absent: {vhosts}}})
  const {stdout} = await runRmqctl({...broker, url}, args, asRmqctl).finally(proxy.close)
  expect(stdout).toContain('3 deleted')
})

it('a restore notices a limit that is set during a wait', async ({isolatedVhost: {vhost, declare, rmqctl}}) => {
  await declare('orders')
  const args = ['-p', vhost, 'publish_message', '--from', '-']
  const act = () => rmqctl('set_policy', 'short', 'orders', '{"max-length": 2}')
  const {exitCode} = await runWithWait(args, /^POST /, act, reject('1'), {stdin: toBackup(ids)})
  expect([exitCode, await drainQueue(broker, vhost, 'orders')]).toEqual([3, ['0', '1']])
})

it('add_vhost keeps the permissions that another client sets during a wait', async ({task, onTestFinished}) => {
  const name = `granted${task.id}`
  onTestFinished(() => sendRequest(broker, 'DELETE', `/vhosts/${name}`))
  const {name: user} = await sendRequest(broker, 'GET', '/whoami')
  const grant = () => sendRequest(broker, 'PUT', `/permissions/${name}/${user}`, {configure: 'a', write: '', read: ''})
  expect(await runWithWait(['add_vhost', name], /^DELETE /, grant, reject('1'), withoutGrant)).toMatchObject({
    exitCode: 0,
  })
  expect(await sendRequest(broker, 'GET', `/vhosts/${name}/permissions`)).toMatchObject([{configure: 'a'}])
})

it('apply does not send a rejected deletion again after Ctrl-C', async ({isolatedVhost: {vhost, declare}}) => {
  await declare('orders')
  await fillQueue(broker, vhost, 'orders', ids.length)
  const proxy = new InterceptingProxy(broker.url)
  const url = await proxy.http((request, response) => {
    if (request.method !== 'DELETE' || child.killed) return passThrough(request, response, proxy)
    child.kill('SIGINT')
    return respondWith(429, {'retry-after': '1'})(request, response, proxy)
  })
  const args = [...apply({queues: []}), '-p', vhost, '--prune', '--allow-data-loss']
  const child = spawnRmqctl({...broker, url}, args, asRmqctl)
  const {stdout} = await collectOutcome(child).finally(proxy.close)
  expect(stdout).toContain('1 not started')
  expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids)
})

it.for([
  [['purge_queue', 'orders'], 'Interrupted: 0 changes are done.\n'],
  [['publish_message', '--routing-key', 'orders', 'new'], 'Interrupted: 0 messages were published.\n'],
  [['publish_message', '--from', '-', '--concurrency', '2'], 'Interrupted: 0 messages were published.\n'],
] as const)(
  'Ctrl-C after a 429 reports that %j had no effect',
  async ([args, report], {isolatedVhost: {vhost, declare}}) => {
    await declare('orders')
    await fillQueue(broker, vhost, 'orders', ids.length)
    const proxy = new InterceptingProxy(broker.url)
    const url = await proxy.http((request, response) =>
      (request.method === 'GET' ? passThrough : respondWith(429, {'retry-after': '30'}))(request, response, proxy),
    )
    const child = spawnRmqctl({...broker, url}, ['-p', vhost, ...args], asRmqctl)
    child.stdin.end(toBackup(['new']))
    child.stderr.on('data', (text) => /Rate limited/.test(text) && !child.killed && child.kill('SIGINT'))
    const {stderr} = await collectOutcome(child).finally(proxy.close)
    expect(stderr).toContain(report)
    expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids)
  },
)
