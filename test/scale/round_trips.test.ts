import {beforeAll, describe, expect, inject, it, vi} from 'vitest'
import {readCommands} from '../../scripts/manifest.ts'
import {consume, type Fixture, startFixture} from '../compatibility/fixture.ts'
import {meetsMinVersion} from '../helpers/broker/versions.ts'
import {measureRoundTrips} from '../helpers/counting_proxy.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

const version = inject('version')
const tenants = ['ä/%2F', ...Array.from({length: 14}, (_, index) => `tenant${index}`)]

let fixture: Fixture
beforeAll(async () => {
  fixture = await startFixture({name: 'healthy', version})
  const {broker} = fixture
  for (const vhost of tenants) {
    await createVhost(broker, vhost, ['guest', 'worker'])
    await sendRequest(broker, 'PUT', `/queues/${encodeURIComponent(vhost)}/orders`, {durable: true})
  }
  // This waits for the first statistics of the node.
  await run(['status'])
  return () => fixture.stop()
})

const run = (args: string[]) => runRmqctl(fixture.broker, args, asRmqctl)

async function measure(line: string, stdin = '') {
  const {result, roundTrips, requests} = await measureRoundTrips(fixture.broker.url, (url) =>
    runRmqctl({...fixture.broker, url}, line.split(' '), {...asRmqctl, stdin}),
  )
  expect(result.exitCode, result.stderr).toBe(0)
  return {stdout: result.stdout, roundTrips, trace: requests.map(({line}) => line.slice(0, 100)).join('\n')}
}

const isAtLeast = (minimum: string) => meetsMinVersion(minimum, version)

/** The most sequential round trips that a command line may take. The lines run in this order. */
const targets: [line: string, roundTrips: number][] = [
  // From 4.3 on, current connections are listed by user.
  ['status', isAtLeast('4.3') ? 4 : 3],
  ['cluster_status', 2],
  ['ping', 1],
  ['diagnostics check_running', 2],
  ['diagnostics check_port_listener {port}', 2],
  ['diagnostics check_local_alarms', 2],
  ['await_startup', isAtLeast('4.1.1') ? 2 : 4],
  ['list_users', 1],
  ['list_vhosts', 1],
  ['list_queues -p shop', 1],
  ['check_queue -p shop orders messages=10', isAtLeast('3.13.1') ? 2 : 4],
  // Before 3.13, only a listing proves that a queue is missing.
  ['declare_queue -p shop new', isAtLeast('3.13') ? 4 : 5],
  ['declare_binding -p shop amq.direct new', 2],
  ['publish_message -p shop --routing-key new hello', 1],
  ['purge_queue -p shop new', 2],
  ['declare_shovel -p shop carry --src-queue busy --dest-queue new --dry-run', isAtLeast('3.13.1') ? 9 : 12],
  ['delete_queue -p shop new', isAtLeast('3.13.1') ? 2 : 4],
  ['declare_queue new', isAtLeast('3.13') ? 4 : 5],
  // A write in `/` needs the probe for encoded slashes, which has its own round trip unless there is a read before it.
  ['publish_message --routing-key new hello', 2],
  ['purge_queue new', 2],
  ['delete_queue new', isAtLeast('3.13.1') ? 2 : 4],
  ['update_policy -p shop limit --priority 1', 13],
  ['streams add_super_stream -p tenant2 log --partitions 3', 8],
  ['streams delete_super_stream -p tenant2 log', 6],
  ['add_vhost new', 5],
  ['add_user new s3cret', 4],
  ['set_user_tags new monitoring', 4],
  ['change_password new hunter2', 4],
  ['set_permissions -p new new .* .* .*', 1],
  ['set_policy -p new limit .* {"max-length":1}', 2],
  ['clear_policy -p new limit', 1],
  // The listing, then eight of the 18 virtual hosts at once. Two names need a probe of their path.
  ['set_permissions_globally new .* .* .*', 6],
  ['clear_permissions -p new new', 1],
  ['delete_user new', 2],
  ['delete_vhost new', 2],
]

it.each(targets)('%s takes at most %d round trips', async (line, target) => {
  const {roundTrips, trace} = await measure(line.replace('{port}', `${fixture.broker.amqpPort}`))
  expect(roundTrips, trace).toBeLessThanOrEqual(target)
})

it.each([
  ['declare_queue', isAtLeast('3.13') ? 7 : 9],
  // Only three requests are sent before the login is known to work.
  ['declare_binding amq.direct', 5],
])('a batch of 16 %s takes at most %d round trips', async (command, target) => {
  const lines = Array.from({length: 16}, (_, index) => `${command} batch${index}\n`)
  const {roundTrips, trace} = await measure('batch -p tenant3 -', lines.join(''))
  expect(roundTrips, trace).toBeLessThanOrEqual(target)
})

const lists = Object.values(readCommands()).filter(
  ({id, flags}) => /list_/.test(id) && flags['all-vhosts'] && flags.vhost,
)

describe.each(lists.map(({id}) => id))('%s --all-vhosts', (id) => {
  // An empty list of stream clients needs one more, to rule out that statistics are disabled. Consumers are read only
  // after the search for new workers, which takes up to five.
  const target = id === 'list_consumers' ? 8 : id.includes('stream') ? 4 : 3

  it(`takes at most ${target} round trips, and has the rows of each virtual host`, async () => {
    const {stdout, roundTrips, trace} = await measure(`${id} --all-vhosts --formatter json`)
    expect(roundTrips, trace).toBeLessThanOrEqual(target)
    // For one virtual host, that command prints an object.
    if (id === 'list_vhost_limits') return
    const expected = []
    for (const vhost of ['/', 'shop', ...tenants].sort()) {
      const rows: object[] = JSON.parse((await run([id, '-p', vhost, '--formatter', 'json'])).stdout)
      expected.push(...rows.map((row) => ({vhost, ...row})))
    }
    expect(JSON.parse(stdout)).toEqual(expected)
  })
})

it('report takes fewer than 60 requests', async () => {
  const {trace, stdout} = await measure('report')
  expect(trace.split('\n').length, trace).toBeLessThan(60)
  const reported = [...stdout.matchAll(/^Listing queues for vhost (.*) \.\.\.$/gm)].map(([, vhost]) => vhost)
  expect(reported).toEqual(['/', 'shop', ...tenants].sort())
})

describe('for a queue with a consumer and a dead-letter queue', () => {
  beforeAll(async () => {
    const {broker} = fixture
    await sendRequest(broker, 'POST', '/bindings/tenant1/e/amq.fanout/q/orders', {})
    await sendRequest(broker, 'PUT', '/queues/tenant1/work', {
      durable: true,
      arguments: {'x-dead-letter-exchange': 'amq.fanout'},
    })
    await consume(broker, 'tenant1', 'work')
    const listCounts = async () => (await run(['-s', 'list_channels', '-p', 'tenant1', 'consumer_count'])).stdout
    await vi.waitFor(async () => expect(await listCounts()).toBe('1\n'), {timeout: 30_000, interval: 1000})
  })

  it.each([
    // Before 3.13.1, the counts of each queue take a listing.
    ['describe_queue -p tenant1 work', isAtLeast('3.13.1') ? 6 : 8],
    ['doctor -p tenant1', 9],
  ])('%s takes at most %d round trips', async (line, target) => {
    const {roundTrips, trace} = await measure(line)
    expect(roundTrips, trace).toBeLessThanOrEqual(target)
  })
})

it('close_all_connections closes eight at once', async () => {
  for (let index = 0; index < 16; index++) await consume(fixture.broker, 'tenant0', 'orders')
  const {roundTrips, stdout, trace} = await measure('close_all_connections -p tenant0 bye')
  expect(stdout).toContain('Closed 16 connections')
  // In a cluster or on 3.x, closing a connection may take two more requests.
  expect(roundTrips, trace).toBeLessThan(16)
})
