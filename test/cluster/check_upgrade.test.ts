import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import amqp, {type ChannelModel} from 'amqplib'
import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {type Broker, type Cluster, startCluster} from '../helpers/broker/index.ts'
import {waitForBroker} from '../helpers/live/clients.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'
import {UpgradeFixture} from './upgrade/upgrade_fixture.ts'

const version = inject('version')
const hasMirroring = !isVersionAtLeast('4.0')
/** From 4.1 on, a broker refuses frames below 8192 bytes. */
const hasSmallFrames = !isVersionAtLeast('4.1')
const isNewest = version === '4.3'

/** The rules that the next upgrade from each version would violate. */
const rulesOfNextUpgrade: Record<string, string[]> = {
  '3.10.8': [],
  '3.13.7': ['mirroring-policies', 'mirrored-queues', 'global-prefetch-on-mirrored-queues', 'frame-max'],
  '4.0.5': ['frame-max'],
  '4.2.5': ['transient-queues', 'rejected-arguments'],
}

interface Finding {
  category: string
  rule: string
  objects: {name: string}[]
  clients: {name: string}[]
}

let cluster: Cluster
let broker: Broker
const connections: ChannelModel[] = []

beforeAll(async () => {
  const config = isNewest ? ['queue_master_locator', 'transient_nonexcl_queues'].map(permit) : []
  cluster = await startCluster({version, size: hasMirroring ? 2 : 1, config})
  broker = cluster.nodes[0]
})
afterAll(async () => {
  for (const connection of connections) await connection.close().catch(() => {})
  await cluster?.stop()
})

const permit = (feature: string) => `deprecated_features.permit.${feature} = true`

async function checkUpgrade(...args: string[]) {
  const {exitCode, stdout, stderr} = await runRmqctl(
    broker,
    ['check_upgrade', ...args, '--formatter', 'json'],
    asRmqctl,
  )
  const findings: Finding[] = JSON.parse(stdout).findings
  const serious = findings
    .filter(({category}) => category === 'blocker' || category === 'breaking')
    .map(({rule, objects, clients}) => [rule, objects.map(({name}) => name), clients.map(({name}) => name)])
  return {exitCode, stderr, serious, rules: findings.map(({rule}) => rule)}
}

/** Opens a connection with a name, and consumes from a queue that it declares. */
async function consume(
  name: string,
  queue: string,
  options: amqp.Options.AssertQueue,
  {query = '', isGlobal = false} = {},
) {
  const product = isGlobal ? {product: 'py-amqp', product_version: '5.1.1'} : {}
  const connection = await amqp.connect(`${broker.amqpUrl}${query}`, {
    clientProperties: {...product, connection_name: name},
  })
  connections.push(connection)
  const channel = await connection.createChannel()
  if (isGlobal) await channel.prefetch(4, true)
  await channel.assertQueue(queue, options)
  await channel.consume(queue, () => {})
}

const declare = (queue: string, body: object) =>
  callApi(broker, 'PUT', `/queues/%2F/${queue}`, {durable: true, ...body})

describe.skipIf(isNewest)('check_upgrade on an older version', () => {
  it('finds no blocker or breaking change on a new broker', async () => {
    for (const to of [[], ['4.2.8'], ['4.3']])
      expect(await checkUpgrade(...to)).toMatchObject({exitCode: 0, stderr: '', serious: []})
  })

  describe('with applications', () => {
    beforeAll(async () => {
      await consume('thumbnailer', 'tmp', {durable: false})
      await consume('mailer', 'emails', {}, {isGlobal: true})
      const located = {autoDelete: true, arguments: {'x-queue-master-locator': 'client-local'}}
      await consume('old-client', 'old', located, {query: hasSmallFrames ? '?frameMax=4096' : ''})
      await declare('invoices', {})
      const list = async (path: string) => (await callApi(broker, 'GET', path)).body
      await waitForBroker('see all consumers', async () => (await list('/consumers')).length === 3)
      await waitForBroker('see all connections', async () => (await list('/connections')).length === 3)
      if (!hasMirroring) return
      const definition = {'ha-mode': 'all', 'message-ttl': 86_400_000}
      await callApi(broker, 'PUT', '/policies/%2F/ha', {pattern: '^(emails|invoices)$', definition})
      const isSynchronised = ({synchronised_slave_nodes: nodes}: {synchronised_slave_nodes?: string[]}) => nodes?.length
      await waitForBroker('mirror both', async () => (await list('/queues')).filter(isSynchronised).length === 2)
      const isGlobal = ({global_prefetch_count: count}: {global_prefetch_count?: number}) => count
      await waitForBroker('see the prefetch', async () => (await list('/channels')).some(isGlobal))
    })

    it('finds what would stop a node or break an application, and names the application', async () => {
      const mirrorFindings = [
        ['mirroring-policies', ['ha'], []],
        ['mirrored-queues', ['emails', 'invoices'], ['mailer']],
        ['global-prefetch-on-mirrored-queues', ['emails'], ['mailer']],
      ]
      const found = await checkUpgrade('4.3')
      expect(found).toMatchObject({
        exitCode: 69,
        serious: [
          ['transient-queues', ['tmp'], ['thumbnailer']],
          ...(hasMirroring ? mirrorFindings : []),
          ...(hasSmallFrames ? [['frame-max', [], ['old-client']]] : []),
          ['rejected-arguments', ['old'], ['old-client']],
        ],
      })
      expect(found.rules).toContain(hasMirroring ? 'global-prefetch' : 'possible-global-prefetch')
      if (hasMirroring) expect(found.rules).toContain('inapplicable-policies')
      const next = await checkUpgrade()
      expect(next.serious.map(([rule]) => rule)).toEqual(rulesOfNextUpgrade[version])
    })

    it('finds the same in an export, without the applications', async () => {
      const {body} = await callApi(broker, 'GET', '/definitions')
      const file = join(broker.directory, 'export.json')
      writeFileSync(file, JSON.stringify(body))
      expect(await checkUpgrade('4.3', '--file', file)).toMatchObject({
        exitCode: 69,
        serious: [
          ['transient-queues', ['tmp'], []],
          ...(hasMirroring
            ? [
                ['mirroring-policies', ['ha'], []],
                ['mirrored-queues', ['emails', 'invoices'], []],
              ]
            : []),
          ['rejected-arguments', ['old'], []],
        ],
      })
    })

    it('does not report a pass for objects that the user cannot see', async () => {
      await callApi(broker, 'PUT', '/users/watcher', {password: 's3cret', tags: 'monitoring'})
      const env = {RMQCTL_USERNAME: 'watcher', RMQCTL_PASSWORD: 's3cret'}
      const {stdout} = await runRmqctl(broker, ['check_upgrade', '4.3'], {...asRmqctl, env})
      expect(stdout).toMatch(/^unknown +user 'watcher' cannot see virtual hosts that it has no access to/m)
      if (!hasMirroring)
        expect(stdout).toMatch(/^blocker +the broker reports queues, perhaps hidden from this user, that are neither/m)
    })
  })
})

describe.runIf(isNewest)('a node of 4.3', () => {
  const locator = {arguments: {'x-queue-master-locator': 'client-local'}}

  it('has nothing to upgrade', async () => {
    const outcome = await runRmqctl(broker, ['check_upgrade', '4.3'], asRmqctl)
    expect(outcome).toMatchObject({exitCode: 0, stdout: expect.stringMatching(/\n\nThere is nothing to upgrade\.\n$/)})
  })

  it('does not start with a queue that is neither durable nor exclusive, unless it permits them', async () => {
    await declare('located', locator)
    await declare('tmp', {durable: false})
    const upgrade = new UpgradeFixture(cluster)
    upgrade.removeSettings(broker, permit('transient_nonexcl_queues'))
    await upgrade.stop(broker)
    expect(await upgrade.boot(broker, version)).toMatch(
      /failed_to_deny_deprecated_features,\s*\[transient_nonexcl_queues\]/,
    )
    upgrade.removeSettings(broker, permit('queue_master_locator'))
    upgrade.addSettings(broker, permit('transient_nonexcl_queues'))
    expect(await upgrade.boot(broker, version)).toBe('started')
  })

  it('keeps a queue with x-queue-master-locator, but creates none', async () => {
    expect(await declare('located', locator)).toMatchObject({status: 204})
    await callApi(broker, 'DELETE', '/queues/%2F/located')
    expect(await declare('located', locator)).toMatchObject({status: 400})
  })

  it('closes connections that request frames below 8192 bytes', async () => {
    await expect(amqp.connect(`${broker.amqpUrl}?frameMax=4096`)).rejects.toThrow()
    await (await amqp.connect(`${broker.amqpUrl}?frameMax=8192`)).close()
  })
})
