import {afterAll, beforeAll, describe, expect, inject, it, vi} from 'vitest'
import {type Broker, type Cluster, startCluster} from '../helpers/broker/index.ts'
import {InterceptingProxy, passThrough} from '../helpers/intercepting_proxy.ts'
import {clusterPollOptions} from '../helpers/live/nodes.ts'
import {fillQueue} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {asRmqctl, evalErlang, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

/** Before 3.13.1 no request reaches a single queue, so the unresponsive one cannot be told from the others. */
const canQueryOneQueue = isVersionAtLeast('3.13.1')

/** The node that serves the commands. All queues are on another. */
let broker: Broker
let cluster: Cluster | undefined

beforeAll(async () => {
  cluster = await startCluster({version: inject('version'), size: 3, hasDefaultIntervals: true})
  const [home] = cluster.nodes
  broker = cluster.nodes[1] as Broker
  const queues = ['shop/stuck', 'shop/orders', 'shop/obsolete', 'shop/replicated', 'web/visits']
  for (const vhost of ['shop', 'web']) await createVhost(home, vhost)
  for (const [vhost = '', name = ''] of queues.map((queue) => queue.split('/'))) {
    const type = name === 'replicated' ? 'quorum' : 'classic'
    await sendRequest(home, 'PUT', `/queues/${vhost}/${name}`, {durable: true, arguments: {'x-queue-type': type}})
    await fillQueue(home, vhost, name, 3)
  }
  await vi.waitFor(async () => {
    expect(await sendRequest(home, 'GET', '/queues?columns=messages')).toEqual(queues.map(() => ({messages: 3})))
  }, clusterPollOptions)
  const lookUp = '{ok, Q} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"shop">>, queue, <<"stuck">>))'
  await evalErlang(home, `${lookUp}, sys:suspend(amqqueue:get_pid(Q))`)
})
afterAll(() => cluster?.stop())

const run = (...args: string[]) => runRmqctl(broker, args, asRmqctl)
const runInShop = (...args: string[]) => run('-p', 'shop', ...args)

describe.concurrent('while one queue is unresponsive', () => {
  it.each(['replicated', ...(canQueryOneQueue ? ['orders'] : [])])(
    'check_queue counts the messages of %s',
    async (name) => {
      expect(await runInShop('check_queue', name, 'messages=3', 'state=running')).toMatchObject({exitCode: 0})
    },
  )

  it('check_queue passes in another virtual host', async () => {
    expect(await run('check_queue', '-p', 'web', 'visits', 'messages=3')).toMatchObject({exitCode: 0})
  })

  it.each([[], ['state=running']])(
    'check_queue fails for that queue, with and without a condition (%#)',
    async (...conditions) => {
      const {exitCode, stderr} = await runInShop('check_queue', 'stuck', ...conditions)
      expect(exitCode).toBe(69)
      expect(stderr).toMatch(
        canQueryOneQueue ? /'stuck' .*unresponsive/ : /'stuck' .* may be the one that is unresponsive/,
      )
    },
  )

  it('list_unresponsive_queues names it, or says that it cannot', async () => {
    const list = (...args: string[]) => run('list_unresponsive_queues', '--silent', '--queue-timeout', '5', ...args)
    expect(await list('-p', 'shop')).toMatchObject(
      canQueryOneQueue
        ? {exitCode: 0, stdout: 'stuck\n'}
        : {exitCode: 69, stderr: expect.stringContaining('cannot tell which')},
    )
    if (canQueryOneQueue) expect(await list('--all-vhosts')).toMatchObject({stdout: 'shop\tstuck\n'})
    expect(await list('-p', 'web')).toMatchObject({exitCode: 0, stdout: ''})
  })

  it('declare_queue and delete_queue work', async () => {
    expect(await runInShop('declare_queue', 'new')).toMatchObject({exitCode: 0})
    expect(await runInShop('delete_queue', 'obsolete')).toMatchObject({exitCode: 0})
    const names = await sendRequest(broker, 'GET', '/queues/shop?columns=name&disable_stats=true')
    expect(names).toContainEqual({name: 'new'})
    expect(names).not.toContainEqual({name: 'obsolete'})
  })

  it('list_queues has the counts of the others', async () => {
    const {exitCode, stdout, stderr} = await runInShop('list_queues')
    expect(exitCode, stderr).toBe(0)
    expect(stdout).toMatch(/^orders\t3\nreplicated\t3\n/m)
    expect(stderr).toContain('is unresponsive')
    if (canQueryOneQueue) expect(stdout).toMatch(/^stuck\t$/m)
  })

  it('list_queues --all-vhosts finds it within a short --timeout', async () => {
    const {exitCode, stdout, stderr} = await run('list_queues', '--all-vhosts', '--timeout', '24')
    expect(exitCode, stderr).toBe(0)
    expect(stdout).toMatch(/^shop\torders\t3$/m)
  })

  it.runIf(canQueryOneQueue)('list_queues reads the other queues after the wait for it', async () => {
    await sendRequest(broker, 'PUT', '/queues/shop/arrivals', {durable: true})
    let hasTimedOut = false
    const proxy = new InterceptingProxy(broker.url)
    const url = await proxy.http(async (request, response) => {
      // This request follows the one that has timed out.
      if (!hasTimedOut && /\/stuck\?(?!.*enable_queue_totals)/.test(`${request.url}`)) {
        hasTimedOut = true
        await fillQueue(broker, 'shop', 'arrivals', 5)
        await sendRequest(broker, 'PUT', '/queues/shop/latecomer', {durable: true})
      }
      await passThrough(request, response, proxy)
    })
    const {stdout} = await runRmqctl({...broker, url}, ['list_queues', '-p', 'shop'], asRmqctl).finally(proxy.close)
    expect(stdout).toMatch(/^arrivals\t5$/m)
    expect(stdout).toMatch(/^latecomer\t/m)
  })

  it('doctor reports it, and checks the others', async () => {
    const {exitCode, stdout} = await run('doctor', '--formatter', 'json')
    const {findings} = JSON.parse(stdout)
    const subject = canQueryOneQueue ? {kind: 'queue', vhost: 'shop', name: 'stuck'} : {kind: 'vhost', name: 'shop'}
    expect(exitCode).toBe(69)
    expect(findings.filter(({rule}: {rule: string}) => rule === 'unresponsive-queue')).toMatchObject([
      {objects: [subject]},
    ])
    for (const name of ['orders', 'replicated', 'visits'])
      expect(findings).toContainEqual(
        expect.objectContaining({rule: 'no-consumer', objects: [expect.objectContaining({name})]}),
      )
  })

  it('top shows all queues', async () => {
    const {exitCode, stdout} = await run('top')
    expect(exitCode).toBe(0)
    for (const name of ['orders', 'replicated', 'visits']) expect(stdout).toMatch(new RegExp(`${name} +\\w+ +3 `))
    expect(stdout).toMatch(canQueryOneQueue ? /stuck +classic +no reply/ : /stuck/)
  })

  it('describe_exchange and describe_queue work', async () => {
    expect(await runInShop('describe_exchange', 'amq.topic')).toMatchObject({exitCode: 0})
    expect((await runInShop('describe_queue', 'orders')).stdout).toMatch(/messages +3: 3 ready/)
  })

  it('purge_queue and move_messages do not rely on a count from the statistics', async () => {
    const selection = ['--match', '^(stuck|replicated)$', '--where', 'messages<5', '--yes']
    const {stdout} = await runInShop('purge_queue', ...selection)
    expect(stdout).not.toContain('purged')
    expect(await runInShop('move_messages', 'replicated', 'orders')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('an unresponsive queue blocks'),
    })
  })
})
