// @versions 3.13.7 4.2.5

import {setTimeout as sleep} from 'node:timers/promises'
import {beforeAll, describe, expect, it, onTestFinished} from 'vitest'

import type {Broker, Cluster} from '../../helpers/broker/index.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {startNode, startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {
  createConsumedQueue,
  getConnectionLimit,
  ids,
  listJournalNames,
  readConfirmation,
  runUntil,
  startConsumer,
} from '../../helpers/live/interruptions.ts'
import {findPid, restartShovelPlugins, runCtl} from '../../helpers/live/nodes.ts'
import {createTokenIssuer} from '../../helpers/live/oauth.ts'
import {drainQueue, fillQueueByExchange} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, evalErlang, runRmqctl} from '../../helpers/live/tools.ts'

const issuer = createTokenIssuer()
let cluster: Cluster
let broker: Broker
beforeAll(async () => {
  cluster = await startNodes(1, issuer.startOptions)
  ;[broker] = cluster.nodes
  return () => cluster.stop().then(issuer.close)
})

const rmqctl = (...args: string[]) => runRmqctl(broker, args, asRmqctl)
const file = (definitions: object) => writeDefinitionsFile(JSON.stringify(definitions))
const convert = (vhost: string) => ['convert_queues', '-p', vhost, '--disconnect']
const exportDefinitions = (node = broker) => sendRequest(node, 'GET', '/definitions')

async function createOrders(vhost: string): Promise<void> {
  await createVhost(broker, vhost)
  for (const name of ['orders', 'spare']) await sendRequest(broker, 'PUT', `/queues/${vhost}/${name}`, {durable: true})
  await fillQueueByExchange(broker, vhost, 'orders', ids.length)
}

/** Expects a command to be refused for a reason, also in a dry run, and to change nothing. */
async function expectRefusal(args: string[], reason: string | RegExp, expectedCode = 69): Promise<void> {
  const before = await exportDefinitions()
  for (const flags of [['--dry-run'], []]) {
    const {exitCode, stderr} = await rmqctl(...args, ...flags)
    expect(stderr).toMatch(reason)
    expect(exitCode).toBe(expectedCode)
  }
  expect(await exportDefinitions()).toEqual(before)
}

it('a connection limit is not reported as missing permissions', async () => {
  await createOrders('closed')
  await sendRequest(broker, 'PUT', '/vhost-limits/closed/max-connections', {value: 0})
  const {stderr} = await rmqctl('publish_message', '-p', 'closed', '--routing-key', 'orders', 'hello')
  expect(stderr).toContain('check max-connections')
})

describe('the preflight check', () => {
  it('refuses to disconnect a consumer that logs in by OAuth 2', async () => {
    await createOrders('oauth')
    const close = await startConsumer(broker, 'oauth', 'app', issuer.issue('app'))
    await expectRefusal(convert('oauth'), /nothing was changed: the clients of user 'app' cannot be blocked/)
    await close()
    expect(await drainQueue(broker, 'oauth', 'orders')).toEqual(ids)
  })

  it('refuses to move messages during an alarm', async () => {
    await createOrders('alarm')
    await runCtl(broker, 'set_disk_free_limit', '1000000GB')
    onTestFinished(async () => void (await runCtl(broker, 'set_disk_free_limit', '1MB')))
    await expect.poll(async () => (await rmqctl('diagnostics', 'check_alarms')).exitCode).toBe(69)
    for (const args of [['move_messages', 'orders', 'spare'], ['requeue_messages', 'orders'], ['convert_queues']])
      await expectRefusal([...args, '-p', 'alarm'], `node ${broker.node} has a disk alarm`)
  })

  it('needs capacity for the lease and the temporary queues below the limit of the virtual host', async () => {
    await createOrders('crowded')
    const setLimit = (value: number) => sendRequest(broker, 'PUT', '/vhost-limits/crowded/max-queues', {value})
    await setLimit(4)
    await expectRefusal(convert('crowded'), "vhost 'crowded' is limited to 4 queues, but needs 5")
    await setLimit(5)
    expect(await rmqctl(...convert('crowded'))).toMatchObject({exitCode: 0})
  })

  it('needs capacity for the queues that it creates', async () => {
    await createOrders('full')
    await sendRequest(broker, 'PUT', '/vhost-limits/full/max-queues', {value: 3})
    const queues = ['a', 'b', 'c', 'd'].map((name) => ({name}))
    await expectRefusal(['apply', '-p', 'full', file({queues})], "vhost 'full' is limited to 3 queues")
    const applyWithLimit = (limit: number) => {
      const parameters = [{component: 'vhost-limits', name: 'limits', value: {'max-queues': limit}}]
      return ['apply', '-p', 'full', file({queues, parameters})]
    }
    await expectRefusal(
      applyWithLimit(4),
      'is limited to 4 queues, but needs 6 to create objects: raise max-queues in the definitions',
    )
    expect(await rmqctl(...applyWithLimit(6))).toMatchObject({exitCode: 0})
  })

  it('needs the permission to restore the bindings', async () => {
    await createOrders('narrow')
    await sendRequest(broker, 'POST', '/bindings/narrow/e/amq.direct/q/orders', {routing_key: 'paid'})
    const pattern = '^(orders|rmqctl-.*)$'
    await sendRequest(broker, 'PUT', '/permissions/narrow/guest', {configure: pattern, write: pattern, read: pattern})
    await expectRefusal([...convert('narrow'), 'orders'], 'set_permissions -p narrow', 77)
  })

  it('finds a missing shovel plugin, and the same cluster on both sides, before a migration changes anything', async () => {
    await createOrders('leaving')
    const target = await startNode()
    onTestFinished(target.stop)
    const plugins = (...args: string[]) => target.tool('rabbitmq-plugins', args)
    await plugins('disable', 'rabbitmq_shovel', 'rabbitmq_shovel_management')
    const before = await exportDefinitions(target)
    const toUrl = ({url}: Broker) => url.replace('//', '//guest:guest@')
    const migrate = (step: string, to: Broker) => [
      'migrate',
      step,
      '-p',
      'leaving',
      '--from',
      toUrl(broker),
      '--to',
      toUrl(to),
    ]
    for (const step of ['plan', 'start']) {
      await expectRefusal(migrate(step, target), /on the new cluster, .* enable rabbitmq_shovel_management/)
      expect(await rmqctl(...migrate(step, broker))).toMatchObject({
        exitCode: 64,
        stderr: expect.stringContaining('itself'),
      })
    }
    expect(await exportDefinitions(target)).toEqual(before)

    for (const name of ['a', 'b']) await sendRequest(target, 'PUT', `/queues/%2F/${name}`, {durable: true})
    const move = () => runRmqctl(target, ['move_messages', 'a', 'b'], asRmqctl)
    expect(await move()).toMatchObject({exitCode: 69, stderr: expect.stringContaining('enable rabbitmq_shovel\n')})
    await plugins('enable', 'rabbitmq_shovel')
    expect(await move()).toMatchObject({exitCode: 0})
  })
})

describe('an unfinished conversion', () => {
  it.each([
    {
      moment: 'the user is blocked',
      trigger: /^PUT \/api\/policies\/[^/]+\/rmqctl-queue/,
      result: 'is in its original state',
      type: 'classic',
    },
    {
      moment: 'the messages are moved',
      trigger: /^DELETE \/api\/queues\/[^/]+\/orders/,
      result: 'is in its original state',
      type: 'classic',
    },
    {
      moment: 'the queue is deleted',
      trigger: /^PUT \/api\/queues\/[^/]+\/orders/,
      result: 'is in its original state',
      type: 'classic',
    },
    {
      moment: 'the new queue exists',
      trigger: /^PUT \/api\/exchanges\/.*\.rmqctl/,
      result: 'was already replaced',
      type: 'quorum',
    },
  ])('blocks no other object, and is ended by --abort once $moment', async ({moment, trigger, result, type}) => {
    const vhost = moment.replaceAll(' ', '-')
    await createConsumedQueue(broker, vhost)
    await runUntil(broker, convert(vhost), trigger, (kill) => kill())
    const unrelated = await rmqctl('apply', '-p', vhost, file({queues: [{name: 'new'}]}))
    expect(unrelated).toMatchObject({exitCode: 0, stderr: expect.stringContaining('is unfinished')})
    expect(await getConnectionLimit(broker, vhost)).toBe(0)

    const command = type === 'classic' ? 'convert_queues' : 'apply'
    expect(await rmqctl(command, '-p', vhost, '--abort')).toMatchObject({
      exitCode: 0,
      stdout: `queue 'orders' in vhost '${vhost}' ${result}: 100 messages in 'orders'\nUnblocked: user '${vhost}'\n`,
    })
    expect(await getConnectionLimit(broker, vhost)).toBe(7)
    expect(await listJournalNames(broker)).toEqual([])
    expect(await sendRequest(broker, 'GET', `/queues/${vhost}?columns=name,type`)).toEqual([
      {name: 'new', type: 'classic'},
      {name: 'orders', type},
    ])
    expect(await sendRequest(broker, 'GET', `/bindings/${vhost}/e/amq.topic/q/orders`)).toHaveLength(1)
    expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids)
  })

  it('loses nothing to a shorter queue that an application has declared meanwhile', async () => {
    await createOrders('usurped')
    await runUntil(broker, [...convert('usurped'), 'orders'], /^PUT \/api\/queues\/usurped\/orders/, (kill) => kill())
    await sendRequest(broker, 'PUT', '/queues/usurped/orders', {durable: true, arguments: {'x-max-length': 10}})
    const abort = () => rmqctl('convert_queues', '-p', 'usurped', '--abort')
    expect(await rmqctl(...convert('usurped'), 'orders')).toMatchObject({exitCode: 3})
    expect(await abort()).toMatchObject({exitCode: 3, stdout: expect.stringContaining('keeps at most 10 messages')})
    await sendRequest(broker, 'DELETE', '/queues/usurped/orders')
    expect(await abort()).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('is in its original state: 100 messages'),
    })
    expect(await drainQueue(broker, 'usurped', 'orders')).toEqual(ids)
  })

  it('survives a policymaker of another virtual host', async () => {
    await createOrders('private')
    await sendRequest(broker, 'PUT', '/users/planner', {password: 's3cret', tags: 'policymaker'})
    await createVhost(broker, 'team', ['planner'])
    await runUntil(broker, [...convert('private'), 'orders'], /^PUT \/api\/queues\/private\/orders/, (kill) => kill())
    const env = {RMQCTL_USERNAME: 'planner', RMQCTL_PASSWORD: 's3cret'}
    expect(await runRmqctl(broker, ['apply', '--abort'], {...asRmqctl, env})).toMatchObject({exitCode: 77})
    expect(await rmqctl(...convert('private'), 'orders')).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, 'private', 'orders')).toEqual(ids)
  })

  it('that can never be finished, because its user cannot be blocked, names --abort', async () => {
    await createOrders('trapped')
    const definition = (type: string) => ({durable: true, auto_delete: false, arguments: {'x-queue-type': type}})
    const item = {
      kind: 'queue',
      vhost: 'trapped',
      name: 'orders',
      from: definition('classic'),
      to: definition('quorum'),
    }
    const value = {vhost: 'trapped', items: [item], blockedUsers: [{user: 'app', limit: null}]}
    await sendRequest(broker, 'PUT', '/global-parameters/rmqctl-replacing-old', {value})
    expect(await rmqctl('convert_queues', '-p', 'trapped', 'spare')).toMatchObject({exitCode: 0})
    const confirmation = readConfirmation(await rmqctl(...convert('trapped')))
    expect((await rmqctl(...convert('trapped'), ...confirmation)).stderr).toContain('run back instead, add --abort')
    expect(await rmqctl('apply', '--abort', ...confirmation)).toMatchObject({exitCode: 0})
    expect(await rmqctl(...convert('trapped'))).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, 'trapped', 'orders')).toEqual(ids)
  })

  it('logs that it is waiting for an unavailable broker', async () => {
    await createOrders('silent')
    const pid = await findPid(broker)
    let restart: Promise<void> | undefined
    let hasRoute = false
    // The test shovel is polled too, before the route exists.
    const whileMoving = {
      test(request: string) {
        hasRoute ||= /^PUT \/api\/exchanges\/.*-out/.test(request)
        return hasRoute && request.startsWith('GET /api/parameters/shovel/silent')
      },
    }
    const {output} = await runUntil(broker, ['convert_queues', '-p', 'silent', 'orders'], whileMoving, () => {
      process.kill(pid, 'SIGKILL')
      // The outage lasts until after the first log line.
      restart = sleep(7000).then(() => cluster.restart(broker))
    })
    await restart
    expect(output).toMatch(/^Waiting for the broker, up to 120 seconds: .* \(\d+ s\)$/m)
    expect(await rmqctl('convert_queues', '-p', 'silent', 'orders')).toMatchObject({exitCode: 0})
    expect(new Set(await drainQueue(broker, 'silent', 'orders'))).toEqual(new Set(ids))
  })
})

describe('with a crashed shovel supervisor', () => {
  const crashSupervisor = async () =>
    void (await evalErlang(broker, 'supervisor:terminate_child(rabbit_shovel_sup, rabbit_shovel_dyn_worker_sup_sup)'))
  const listBoundQueues = async (vhost: string) =>
    (await sendRequest(broker, 'GET', `/exchanges/${vhost}/amq.topic/bindings/source`)).map(
      ({destination}: {destination: string}) => destination,
    )

  async function expectRerunAfterRepair(vhost: string): Promise<void> {
    await restartShovelPlugins(broker)
    expect(await rmqctl(...convert(vhost))).toMatchObject({exitCode: 0})
    expect([await getConnectionLimit(broker, vhost), await listJournalNames(broker)]).toEqual([7, []])
    expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids)
  }

  it('a conversion disconnects nobody', async () => {
    await createConsumedQueue(broker, 'early')
    await crashSupervisor()
    expect((await rmqctl(...convert('early'))).stdout).toContain('supervisor has crashed: restart the nodes')
    expect(await runCtl(broker, 'list_consumers', '-p', 'early')).toContain('orders')
    expect(await listJournalNames(broker)).toEqual([])
    await expectRerunAfterRepair('early')
  })

  it('a conversion that has begun restores service, and reports where the messages are', async () => {
    await createConsumedQueue(broker, 'midway')
    const {exitCode, output} = await runUntil(
      broker,
      convert('midway'),
      /^PUT \/api\/queues\/midway\/orders/,
      crashSupervisor,
    )
    expect(output).toMatch(/noproc.*restart the nodes.*are in 'rmqctl-queue-/)
    expect([exitCode, await getConnectionLimit(broker, 'midway'), await listBoundQueues('midway')]).toEqual([
      3,
      7,
      ['orders'],
    ])
    await expectRerunAfterRepair('midway')
  })

  it.each(['--abort', '--disconnect'])('convert_queues %s restores service after a kill', async (option) => {
    const vhost = `killed${option}`
    await createConsumedQueue(broker, vhost)
    await runUntil(broker, convert(vhost), /^PUT \/api\/queues\/[^/]+\/orders/, (kill) => kill())
    await crashSupervisor()
    const {exitCode, stdout, stderr} = await rmqctl('convert_queues', '-p', vhost, option)
    for (const text of ['restart the nodes', "in 'rmqctl-queue-"]) expect(stdout + stderr).toContain(text)
    expect([exitCode, await getConnectionLimit(broker, vhost), await listBoundQueues(vhost)]).toEqual([
      3,
      7,
      ['orders'],
    ])
    await expectRerunAfterRepair(vhost)
  })
})
