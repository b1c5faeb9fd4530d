// @versions 3.10.8 3.13.7 4.2.5 4.3

import {afterAll, beforeAll, describe, expect, it} from 'vitest'
import type {Broker, Cluster} from '../../helpers/broker/index.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {InterceptingProxy} from '../../helpers/intercepting_proxy.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {runUntil} from '../../helpers/live/interruptions.ts'
import {clusterPollOptions, outages, takeDown, waitForNode} from '../../helpers/live/nodes.ts'
import {drainQueue, fillQueue, requeueHead} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {waitForMessages} from '../../helpers/live/statistics.ts'
import {asRmqctl, evalErlang, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const ids = Array.from({length: 100}, (_, id) => `${id}`)

let cluster: Cluster
let first: Broker
let third: Broker

beforeAll(async () => {
  cluster = await startNodes(3)
  ;[first, , third] = cluster.nodes as [Broker, Broker, Broker]
})
afterAll(() => cluster?.stop())

const rmqctl = (...args: string[]) => runRmqctl(first, args, asRmqctl)

/** Does what `stop_app` or `start_app` does, without the cost of starting rabbitmqctl each time. */
async function controlThird(action: 'stop' | 'start'): Promise<void> {
  await evalErlang(third, `rabbit:${action}()`)
  await waitForNode(first, {name: third.node, running: action === 'start'})
}

const shovelStart = /^PUT \/api\/parameters\/shovel/
/** Matches the start of the nth shovel of a command. A requeue sorts with its first, and delivers with its second. */
function nthShovelStart(position: number) {
  let count = 0
  return {test: (request: string) => shovelStart.test(request) && ++count === position}
}

/** Makes a virtual host in which `failed` has 100 dead letters of `orders`, which is on the third node. */
async function prepareDeadLetters(vhost: string, type: string): Promise<void> {
  await createVhost(first, vhost)
  await declare(first, vhost, 'failed', 0, {'x-queue-type': type})
  await declare(third, vhost, 'orders', 0, {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'})
  await fillQueue(third, vhost, 'orders', ids.length, {expiration: '0'})
  await waitForMessages(first, vhost, 'failed', ids.length)
}

const file = (definitions: object) => writeDefinitionsFile(JSON.stringify(definitions))

async function declare(node: Broker, vhost: string, name: string, count: number, args: object = {}): Promise<void> {
  await sendRequest(node, 'PUT', `/queues/${vhost}/${name}`, {durable: true, arguments: args})
  await fillQueue(node, vhost, name, count)
}

/** Makes a virtual host with `orders`, which has 100 messages on the third node and is bound to amq.fanout. */
async function prepare(vhost: string): Promise<void> {
  await createVhost(first, vhost)
  await declare(third, vhost, 'orders', ids.length)
  await sendRequest(first, 'POST', `/bindings/${vhost}/e/amq.fanout/q/orders`, {})
}

/** Like `prepare`, and binds `orders` to the direct exchange `events` too. */
async function prepareExchange(vhost: string): Promise<void> {
  await prepare(vhost)
  await sendRequest(first, 'PUT', `/exchanges/${vhost}/events`, {type: 'direct', durable: true})
  await sendRequest(first, 'POST', `/bindings/${vhost}/e/events/q/orders`, {routing_key: 'paid'})
}

const awaitBinding = (vhost: string) =>
  expect
    .poll(() => sendRequest(first, 'GET', `/bindings/${vhost}/e/events/q/orders`), clusterPollOptions)
    .toHaveLength(1)

const listQueues = async (vhost: string): Promise<{name: string; type: string; state: string}[]> =>
  sendRequest(first, 'GET', `/queues/${vhost}?disable_stats=true&columns=name,type,state`)

/** Takes the messages of a queue as soon as it runs. */
async function idsIn(vhost: string, name: string): Promise<string[]> {
  const listing = () => sendRequest(first, 'GET', `/queues/${vhost}?disable_stats=true&enable_queue_totals=true`)
  await expect.poll(listing, clusterPollOptions).toContainEqual(expect.objectContaining({name, state: 'running'}))
  return drainQueue(first, vhost, name)
}

const pruneQueues = (vhost: string) => ['apply', '-p', vhost, '--prune', file({queues: []})]
const replaceQueue = (vhost: string) => [
  ...['apply', '-p', vhost, '--replace'],
  file({queues: [{name: 'orders', arguments: {'x-max-length': 500}}]}),
]
const replaceExchange = (vhost: string) => [
  ...['apply', '-p', vhost, '--replace'],
  file({exchanges: [{name: 'events', type: 'topic'}]}),
]
const limitLength = (vhost: string) => [
  ...['apply', '-p', vhost],
  file({policies: [{name: 'short', pattern: '^orders$', definition: {'max-length': 10}}]}),
]
const pruneVhost = (vhost: string) => ['apply', '--prune-vhosts', '--only', `vhosts/^${vhost}$`, file({vhosts: []})]

/** Each has a separate virtual host, with `orders` on the third node. Those that need it have `spare` on the first. */
const refusals: {title: string; args: (vhost: string) => string[]; exitCode: number; hasSpare?: boolean}[] = [
  {title: 'convert_queues', args: (vhost) => ['convert_queues', '-p', vhost], exitCode: 2},
  {title: 'apply --replace', args: replaceQueue, exitCode: 2},
  {title: 'apply --prune', args: pruneQueues, exitCode: 2},
  {title: 'apply of max-length', args: limitLength, exitCode: 2},
  {title: 'apply --prune-vhosts', args: pruneVhost, exitCode: 2},
  {title: 'delete_queue --if-empty', args: (vhost) => ['delete_queue', '-p', vhost, 'orders', '-e'], exitCode: 69},
  {title: 'delete_queue --if-unused', args: (vhost) => ['delete_queue', '-p', vhost, 'orders', '-u'], exitCode: 69},
  ...Object.entries({
    'from it': ['orders', 'spare'],
    'to it': ['spare', 'orders'],
  }).map(([title, ends]) => ({
    title: `move_messages ${title}`,
    args: (vhost: string) => ['move_messages', '-p', vhost, ...ends],
    exitCode: 69,
    hasSpare: true,
  })),
]

// Refused commands leave these as they are, so all outages share them.
const vhostOf = (index: number) => `refused-${index}`

beforeAll(async () => {
  for (const [index, {hasSpare}] of refusals.entries()) {
    await prepare(vhostOf(index))
    if (hasSpare) await declare(first, vhostOf(index), 'spare', ids.length)
  }
  await prepare('observed')
  await prepare('dead-letters')
  await declare(first, 'dead-letters', 'spare', ids.length)
  await declare(first, 'dead-letters', 'short', 0, {'x-max-length': 10, 'x-dead-letter-exchange': 'amq.fanout'})
  await declare(first, 'dead-letters', 'work', ids.length, {'x-dead-letter-exchange': 'amq.fanout'})
  await prepareDeadLetters('requeued', 'classic')
  await declare(first, 'requeued', 'unrelated', ids.length)
  await createVhost(first, 'replicated')
  await declare(third, 'replicated', 'orders', ids.length, {'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 1})
})

/** Reads the ids without removing the messages. */
async function peek(vhost: string, name: string): Promise<string[]> {
  const body = {count: 1000, ackmode: 'ack_requeue_true', encoding: 'auto'}
  const messages: {payload: string}[] = await sendRequest(first, 'POST', `/queues/${vhost}/${name}/get`, body)
  return messages.map(({payload}) => payload)
}

describe.each(outages.map((outage, round) => ({outage, round})))('after $outage of a node', ({outage, round}) => {
  const allowed = (name: string) => `${name}-${round}`

  beforeAll(async () => {
    for (const name of ['pruned', 'converted', 'deleted', 'optional']) await prepare(allowed(name))
    await prepareExchange(allowed('rebound'))
    await takeDown(third, outage, first)
  })

  for (const [index, {title, args, exitCode}] of refusals.entries())
    it(`${title} is refused, naming the queue and the node`, async () => {
      const before = await listQueues(vhostOf(index))
      const outcome = await rmqctl(...args(vhostOf(index)))
      expect(outcome.stderr).toContain(`queue 'orders' in vhost '${vhostOf(index)}' is down on node ${third.node}`)
      expect(outcome.exitCode).toBe(exitCode)
      expect(await listQueues(vhostOf(index))).toEqual(before)
    })

  it('--if-exists does not treat the queue or its binding as missing', async () => {
    for (const args of [
      ['purge_queue', 'orders'],
      ['delete_binding', 'amq.fanout', 'orders'],
      ['delete_queue', 'orders'],
    ]) {
      const {stdout, exitCode} = await rmqctl(...args, '-p', allowed('optional'), '--if-exists')
      expect(stdout).not.toContain('Skipped')
      expect([0, 69]).toContain(exitCode)
    }
  })

  it('a quorum queue without a member online is guarded too', async () => {
    for (const args of [limitLength, pruneQueues, pruneVhost]) {
      const {exitCode, stderr} = await rmqctl(...args('replicated'))
      expect(stderr).toContain(third.node)
      expect(exitCode).toBe(2)
    }
  })

  it('dead letters for the queue count as lost', async () => {
    const {exitCode, stderr} = await rmqctl('move_messages', '-p', 'dead-letters', 'spare', 'short')
    expect(stderr).toContain('would drop 90 of 100')
    expect(exitCode).toBe(2)
    expect(await peek('dead-letters', 'spare')).toEqual(ids)
  })

  it('publish_message does not blame the queue that is down for a rejection by another', async () => {
    await declare(first, 'dead-letters', 'closed', 0, {'x-max-length': 0, 'x-overflow': 'reject-publish'})
    const {exitCode, stderr} = await rmqctl('publish_message', '-p', 'dead-letters', '--routing-key', 'closed', 'x')
    expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: expect.stringContaining('rejected the message')})
    expect(stderr).not.toContain('orders')
  })

  it('get_messages --reject keeps messages whose dead-letter queue it is', async () => {
    const {exitCode, stderr} = await rmqctl('get_messages', '-p', 'dead-letters', 'work', '--reject', '--count', '100')
    expect(await peek('dead-letters', 'work')).toEqual(ids)
    expect(stderr).toContain(`queue 'orders' in vhost 'dead-letters' is down on node ${third.node}`)
    expect(exitCode).toBe(69)
  })

  it('requeue_messages is refused only if messages may come from the queue', async () => {
    const {exitCode, stderr} = await rmqctl('requeue_messages', '-p', 'requeued', 'failed')
    expect(stderr).toContain(`queue 'orders' in vhost 'requeued' is down on node ${third.node}`)
    expect(exitCode).toBe(69)
    expect(await rmqctl('requeue_messages', '-p', 'requeued', 'unrelated')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('have no header'),
    })
    for (const name of ['failed', 'unrelated']) expect(await peek('requeued', name)).toEqual(ids)
  })

  it('the queue is listed, and its count is unknown', async () => {
    expect((await rmqctl('-s', 'list_queues', '-p', 'observed', 'name', 'messages', 'state')).stdout).toBe(
      'orders\t\tdown\n',
    )
    const described = await rmqctl('describe_queue', '-p', 'observed', 'orders')
    if (isVersionAtLeast('3.13')) expect(described.stdout).toMatch(/^ +messages +unknown$/m)
    else expect(described).toMatchObject({exitCode: 69, stderr: expect.stringContaining(third.node)})
    const {stderr} = await rmqctl('delete_queue', '-p', 'observed', '--match', '^orders$')
    expect(stderr).toContain('1 of them holds an unknown number of messages.')
  })

  it('--formatter nagios is CRITICAL for the queue and the node', async () => {
    const check = (...args: string[]) => rmqctl(...args, '--formatter', 'nagios')
    expect(await check('check_queue', '-p', 'observed', 'orders', '--warn-max', 'messages=500')).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('| messages=U;500 messages_ready=U '),
    })
    expect(await check('diagnostics', 'check_running', '-n', third.node)).toMatchObject({exitCode: 2})
  })

  it('a condition on its counts does not select the queue', async () => {
    for (const condition of ['messages=0', 'consumers=0']) {
      const {stdout} = await rmqctl('delete_queue', '-p', 'observed', '--where', condition, '--yes')
      expect(stdout).toContain('No queues match.')
    }
  })

  it('the plan reports "unknown"', async () => {
    for (const args of [replaceQueue, pruneQueues, limitLength, pruneVhost]) {
      const plan = [...args('observed'), '--allow-data-loss', '--dry-run']
      expect((await rmqctl(...plan)).stdout).toContain('loses an unknown number of messages')
      const {changes, losses} = JSON.parse((await rmqctl(...plan, '--formatter', 'json')).stdout)
      expect([...changes, ...losses]).toContainEqual(expect.objectContaining({messages: 'unknown'}))
    }
  })

  it('apply --replace of an exchange is refused if the binding of the queue is hidden', async () => {
    const {exitCode, stderr} = await rmqctl(...replaceExchange(allowed('rebound')))
    if (!isVersionAtLeast('3.13')) expect(stderr).toContain(`is down on node ${third.node}`)
    expect(exitCode).toBe(isVersionAtLeast('3.13') ? 0 : 2)
  })

  // Before 3.13 the queue is "not found". After a shutdown, 4.x responds to a deletion with `badrpc,nodedown`.
  const canDelete = isVersionAtLeast('3.13') && !(outage === 'shutdown' && isVersionAtLeast('4.0'))

  it.runIf(!canDelete)('the queue stays where RabbitMQ itself cannot delete it', async () => {
    const deletion = ['delete_queue', '-p', allowed('deleted'), 'orders']
    const [exitCode, reason] = isVersionAtLeast('3.13') ? [69, 'until its node'] : [64, 'Queue not found']
    expect(await first.rabbitmqctl(...deletion)).toMatchObject({exitCode})
    expect(await runRmqctl(first, deletion)).toMatchObject({exitCode, stderr: expect.stringContaining(reason)})

    const vhost = allowed('converted')
    // On 4.x only the deletion shows that, and the policy for the new queue exists by then.
    const conversion = await rmqctl('convert_queues', '-p', vhost, '--allow-data-loss')
    expect(conversion).toMatchObject({exitCode: isVersionAtLeast('4.0') ? 3 : 2})
    expect(await listQueues(vhost)).toMatchObject([{name: 'orders', type: 'classic'}])
    if (isVersionAtLeast('3.13'))
      expect(await sendRequest(first, 'GET', `/bindings/${vhost}/e/amq.fanout/q/orders`)).toHaveLength(1)
    expect(await runRmqctl(first, ['delete_vhost', vhost])).toMatchObject({exitCode: 0})
  })

  it.runIf(canDelete)('--allow-data-loss overrides, and a replaced queue keeps its bindings', async () => {
    expect(await rmqctl(...pruneQueues(allowed('pruned')), '--allow-data-loss')).toMatchObject({exitCode: 0})
    expect(await listQueues(allowed('pruned'))).toEqual([])

    const vhost = allowed('converted')
    expect(await rmqctl('convert_queues', '-p', vhost, '--allow-data-loss')).toMatchObject({exitCode: 0})
    expect(await listQueues(vhost)).toMatchObject([{name: 'orders', type: 'quorum'}])
    expect(await sendRequest(first, 'GET', `/bindings/${vhost}/e/amq.fanout/q/orders`)).toHaveLength(1)
  })

  it.runIf(canDelete)('plain delete_queue and delete_vhost delete', async () => {
    const vhost = allowed('deleted')
    expect(await runRmqctl(first, ['delete_queue', '-p', vhost, 'orders'])).toMatchObject({exitCode: 0})
    expect(await listQueues(vhost)).toEqual([])
    expect(await runRmqctl(first, ['delete_vhost', vhost])).toMatchObject({exitCode: 0})
  })

  it('the main job works', async () => {
    const name = allowed('shop')
    for (const args of [
      ['add_vhost', name],
      ['add_user', name, 's3cret'],
      ['set_permissions', '-p', name, name, '.*', '.*', '.*'],
      ['set_policy', '-p', name, 'ttl', '.*', '{"message-ttl":60000}'],
      ['list_queues', '-p', name],
      ['cluster_status'],
    ])
      expect({args, ...(await runRmqctl(first, args))}).toMatchObject({exitCode: 0, stderr: ''})
    expect(await sendRequest(first, 'GET', `/vhosts/${name}/permissions`)).toMatchObject([{user: name, read: '.*'}])
    expect(await sendRequest(first, 'GET', `/policies/${name}`)).toMatchObject([{name: 'ttl'}])
  })

  it('every message is there when the node returns', async () => {
    if (outage === 'stop_app') await controlThird('start')
    else await cluster.restart(third)
    const totals = () => sendRequest(first, 'GET', '/queues?disable_stats=true&enable_queue_totals=true')
    for (const [index, {title, hasSpare}] of refusals.entries()) {
      const vhost = vhostOf(index)
      await expect
        .poll(totals, clusterPollOptions)
        .toContainEqual(expect.objectContaining({vhost, name: 'orders', state: 'running'}))
      expect(await peek(vhost, 'orders'), title).toEqual(ids)
      if (hasSpare) expect(await peek(vhost, 'spare'), title).toEqual(ids)
    }
    await awaitBinding(allowed('rebound'))
  })
})

it('the quorum queue has every message after all outages', async () => {
  expect(await idsIn('replicated', 'orders')).toEqual(ids)
})

/** Before 3.13, a move to a classic queue on another node is refused, because a node failure would lose messages. */
const isMoveRefused = !isVersionAtLeast('3.13')
const consent = isMoveRefused ? ['--allow-data-loss'] : []

describe('a node that stops while a command runs', () => {
  const moveExitCode = isMoveRefused ? 2 : 3

  /** Runs rmqctl through a reverse proxy that stops the third node before it forwards the first matching request. */
  async function runStopping(
    trigger: Pick<RegExp, 'test'>,
    args: string[],
    {before = async () => {}, whileDown = async () => {}} = {},
  ) {
    const proxy = new InterceptingProxy(first.url)
    let stopped: Promise<void> | undefined
    const url = await proxy.http(async (request, response) => {
      if (trigger.test(`${request.method} ${request.url}`)) stopped ??= before().then(() => controlThird('stop'))
      await stopped
      const {status, headers, body} = await proxy.forward(request)
      response.writeHead(status, headers).end(body)
    })
    try {
      const outcome = await runRmqctl({...first, url}, args, asRmqctl)
      await whileDown()
      return outcome
    } finally {
      await proxy.close()
      await controlThird('start')
    }
  }

  it('keeps a queue that was empty in the plan of apply --prune', async () => {
    await createVhost(first, 'late')
    await declare(third, 'late', 'orders', 0)
    // The permissions are checked between the plan and the first change.
    const {exitCode, stdout} = await runStopping(/^GET \/api\/permissions\/late\/guest/, pruneQueues('late'), {
      before: () => fillQueue(first, 'late', 'orders', ids.length),
    })
    expect(await idsIn('late', 'orders')).toEqual(ids)
    expect(stdout).toContain(`is down on node ${third.node}`)
    expect(exitCode).toBe(2)
  })

  it.each([
    ['before', /^PUT \/api\/exchanges\//],
    ['after', /^DELETE \/api\/exchanges\/.*\/events/],
  ])('keeps the binding of its queue %s apply --replace deletes the exchange', async (when, trigger) => {
    const vhost = `unbound-${when}`
    await prepareExchange(vhost)
    const {exitCode} = await runStopping(trigger, replaceExchange(vhost))
    expect(exitCode).toBe(isVersionAtLeast('3.13') ? 0 : 3)
    expect(await rmqctl(...replaceExchange(vhost))).toMatchObject({exitCode: 0})
    await awaitBinding(vhost)
  })

  it.each([
    ['classic', {}, 20],
    ['quorum', {'x-queue-type': 'quorum'}, 20],
    ['strict', {'x-queue-type': 'quorum'}, 3],
  ])('loses no message of a move from a %s queue if it hosts the destination', async (vhost, args, limit) => {
    const many = Array.from({length: 1000}, (_, id) => `${id}`)
    await createVhost(first, vhost)
    await declare(third, vhost, 'orders', 0)
    await sendRequest(first, 'PUT', `/policies/${vhost}/limit`, {
      pattern: '^spare$',
      definition: {'delivery-limit': limit},
    })
    await declare(first, vhost, 'spare', many.length, args)
    const move = ['move_messages', '-p', vhost, 'spare', 'orders']
    const {exitCode, stderr} = await runStopping(shovelStart, move)
    expect([...(await idsIn(vhost, 'spare')), ...(await idsIn(vhost, 'orders'))].sort()).toEqual(many.sort())
    expect(stderr).toContain(isMoveRefused ? 'if its node stops' : `is down on node ${third.node}`)
    expect(exitCode).toBe(moveExitCode)
  })

  it('loses no previously redelivered message of a default quorum queue if it hosts the destination', async () => {
    const [vhost, count] = ['redelivered', 30_000]
    await createVhost(first, vhost)
    await declare(third, vhost, 'orders', 0)
    await declare(first, vhost, 'spare', count, {'x-queue-type': 'quorum'})
    const redeliveryCount = await requeueHead(first, vhost, 'spare', 30, 2)
    // Without a delivery limit, the messages are requeued at the tail.
    if (isVersionAtLeast('4.0')) expect(redeliveryCount).toBe(30)
    const {exitCode} = await runStopping(shovelStart, ['move_messages', '-p', vhost, 'spare', 'orders'])
    expect(new Set([...(await idsIn(vhost, 'spare')), ...(await idsIn(vhost, 'orders'))]).size).toBe(count)
    expect(exitCode).toBe(moveExitCode)
    expect(await sendRequest(first, 'GET', `/policies/${vhost}`)).toEqual([])
  })

  it('loses no message of a move to another virtual host', async () => {
    await createVhost(first, 'there')
    await createVhost(first, 'here')
    await declare(third, 'there', 'empty', 0)
    await declare(first, 'here', 'spare', ids.length)
    const move = ['move_messages', '-p', 'here', 'spare', 'empty', '--to-vhost', 'there']
    const {exitCode} = await runStopping(shovelStart, move)
    expect([...(await idsIn('here', 'spare')), ...(await idsIn('there', 'empty'))].sort()).toEqual(ids.toSorted())
    expect(exitCode).toBe(moveExitCode)
  })

  it.each([
    ['classic', 1],
    ['classic', 2],
    ['quorum', 2],
  ])(
    'loses no message of a requeue from a %s queue at shovel %i if it hosts the queue of origin',
    async (type, shovel) => {
      const vhost = `dead-${type}-${shovel}`
      await prepareDeadLetters(vhost, type)
      const {exitCode} = await runStopping(nthShovelStart(shovel), ['requeue_messages', '-p', vhost, 'failed'])
      expect([...(await idsIn(vhost, 'failed')), ...(await idsIn(vhost, 'orders'))].sort()).toEqual(ids.toSorted())
      expect(exitCode).toBe(moveExitCode)
    },
  )

  it('does not strand the messages that a killed requeue from a quorum queue has staged through it', async () => {
    const vhost = 'staged'
    await prepareDeadLetters(vhost, 'quorum')
    await declare(first, vhost, 'spare', 0)
    await runUntil(third, ['requeue_messages', '-p', vhost, 'failed', ...consent], nthShovelStart(2), (kill) => kill())
    expect(await runStopping(/^GET/, ['move_messages', '-p', vhost, 'failed', 'spare', ...consent])).toMatchObject({
      exitCode: 0,
    })
    expect(await idsIn(vhost, 'spare')).toEqual(ids)
  })

  it('leaves a conversion for the next run, and blocks no other virtual host', async () => {
    await prepare('half')
    await createVhost(first, 'elsewhere')
    // The statistics may still show the publisher, which would require --disconnect.
    await expect.poll(() => sendRequest(first, 'GET', '/vhosts/half/channels'), clusterPollOptions).toEqual([])
    const convert = ['convert_queues', '-p', 'half']
    const {exitCode} = await runStopping(/^DELETE \/api\/bindings\/half/, convert, {
      async whileDown() {
        expect(await rmqctl(...convert)).toMatchObject({exitCode: 2, stderr: expect.stringContaining(third.node)})
        const apply = await rmqctl('apply', '-p', 'elsewhere', file({queues: [{name: 'new'}]}))
        expect(apply).toMatchObject({exitCode: 0, stdout: expect.stringContaining('1 created')})
      },
    })
    expect(exitCode).toBe(3)
    expect(await rmqctl(...convert)).toMatchObject({exitCode: 0})
    expect(await listQueues('half')).toMatchObject([{name: 'orders', type: 'quorum'}])
    // The stopped node forgets its last acknowledgements, so messages may arrive twice.
    expect(new Set(await idsIn('half', 'orders'))).toEqual(new Set(ids))
  })
})

describe('a destination on a node other than the source', () => {
  const namesIn = async (vhost: string, kind: string): Promise<string[]> =>
    (await sendRequest(first, 'GET', `/${kind}/${vhost}?disable_stats=true`)).map(({name}: {name: string}) => name)

  it('gets the messages in order, and only its lasting exchange stays', async () => {
    await prepare('across')
    await declare(first, 'across', 'spare', 0)
    const exchanges = await namesIn('across', 'exchanges')
    expect(await rmqctl('move_messages', '-p', 'across', 'orders', 'spare', ...consent)).toMatchObject({exitCode: 0})
    expect(await idsIn('across', 'spare')).toEqual(ids)
    expect(await namesIn('across', 'queues')).toEqual(['orders', 'spare'])
    expect(await namesIn('across', 'exchanges')).toEqual([...exchanges, 'spare.rmqctl'])
    expect(await namesIn('across', 'policies')).toEqual([])
  })

  it.each([
    {args: ['move_messages', 'failed', 'orders'], shovel: 1, exitCode: 65},
    {args: ['requeue_messages', 'failed'], shovel: 2, exitCode: 3},
  ])(
    'leaves the messages in the source if it is deleted as the last shovel starts: $args',
    async ({args, shovel, exitCode}) => {
      const vhost = `deleted-at-${shovel}`
      await prepareDeadLetters(vhost, 'quorum')
      const remove = () => sendRequest(third, 'DELETE', `/queues/${vhost}/orders`)
      expect(await runUntil(first, [...args, '-p', vhost, ...consent], nthShovelStart(shovel), remove)).toMatchObject({
        exitCode,
      })
      expect((await idsIn(vhost, 'failed')).sort()).toEqual(ids.toSorted())
      expect(await namesIn(vhost, 'queues')).toEqual(['failed'])
    },
  )

  it('is replaced with its messages, and only its lasting exchange stays', async () => {
    await prepare('replaced')
    const exchanges = await namesIn('replaced', 'exchanges')
    if (isMoveRefused) expect(await rmqctl(...replaceQueue('replaced'))).toMatchObject({exitCode: 2})
    expect(await rmqctl(...replaceQueue('replaced'), ...consent)).toMatchObject({exitCode: 0})
    // A classic queue on another node may miss the last acknowledgements of a shovel that ends, and deliver these messages again.
    expect([...new Set(await idsIn('replaced', 'orders'))]).toEqual(ids)
    expect(await namesIn('replaced', 'queues')).toEqual(['orders'])
    expect(await namesIn('replaced', 'exchanges')).toEqual([...exchanges, 'orders.rmqctl'])
    expect(await namesIn('replaced', 'policies')).toEqual([])
  })
})

it('move_messages refuses a quorum queue whose only member is on a drained node', async () => {
  await createVhost(first, 'drained')
  await declare(third, 'drained', 'orders', 0, {'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 1})
  await declare(first, 'drained', 'spare', ids.length)
  expect(await third.tool('rabbitmq-upgrade', ['drain'])).toMatchObject({exitCode: 0})
  const {exitCode, stderr} = await rmqctl('move_messages', '-p', 'drained', 'spare', 'orders')
  expect(await third.tool('rabbitmq-upgrade', ['revive'])).toMatchObject({exitCode: 0})
  expect(await idsIn('drained', 'spare')).toEqual(ids)
  expect(stderr).toContain(third.node)
  expect(exitCode).toBe(69)
})

it('delete_queue refuses a condition for a stream, where the broker ignores it', async () => {
  await createVhost(first, 'streams')
  await declare(first, 'streams', 'log', ids.length, {'x-queue-type': 'stream'})
  for (const condition of ['--if-empty', '--if-unused'])
    expect(await runRmqctl(first, ['delete_queue', '-p', 'streams', 'log', condition])).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('is not supported by streams'),
    })
  expect(await listQueues('streams')).toHaveLength(1)
  expect(await rmqctl('delete_queue', '-p', 'streams', 'log', '-e', '--allow-data-loss')).toMatchObject({exitCode: 0})
  expect(await listQueues('streams')).toEqual([])
})
