// @versions 3.10.8 3.13.7 4.2.5 4.3

import * as fc from 'fast-check'
import {afterAll, describe, expect, it} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {createVhost} from '../../helpers/live/requests.ts'
import {expectToRestore} from '../../helpers/live/restore.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

const vhost = 'properties'
const seed = Number(process.env.RMQCTL_TEST_SEED ?? 7)
const numRuns = Number(process.env.RMQCTL_TEST_RUNS ?? 25)

const rmqctl = (...args: string[]) => runRmqctl(broker, args, asRmqctl)
const write = (definitions: object) => writeDefinitionsFile(JSON.stringify(definitions))
const readExport = async () => (await callApi(broker, 'GET', `/definitions/${vhost}`)).body

async function reset() {
  await callApi(broker, 'DELETE', `/vhosts/${vhost}`)
  await createVhost(broker, vhost)
}
afterAll(() => callApi(broker, 'DELETE', `/vhosts/${vhost}`))

/** Merges up to `maxLength` of the given maps, and now and then one of `odd`, which some or all brokers reject. */
const settings = (usual: object[], odd: object[], maxLength = 2) =>
  fc
    .tuple(fc.subarray(usual, {maxLength}), fc.oneof({arbitrary: fc.constant({}), weight: 3}, fc.constantFrom(...odd)))
    .map(([some, other]) => Object.assign({}, ...some, other))

const queueArguments = settings(
  [{'x-max-length-bytes': 1000}, {'x-custom': [1, {a: 2}]}],
  [
    ...[{'x-message-ttl': '60000'}, {'x-message-ttl': 4e11}, {'x-message-ttl': 5}, {'x-max-length': -1}],
    ...[{'x-delivery-limit': '5'}, {'x-delivery-limit': 5}, {'x-consumer-timeout': '1h'}, {'x-consumer-timeout': 1e6}],
    ...[{'x-dead-letter-routing-key': 'k'}, {'x-dead-letter-strategy': 'twice'}, {'x-overflow': 'reject'}],
    ...[{'x-max-priority': 5}, {'x-max-priority': 256}, {'x-max-age': '7D'}, {'x-max-age': '7d'}],
    ...[{'x-queue-mode': 'lazy'}, {'x-queue-mode': 'idle'}, {'x-queue-version': 1}, {'x-initial-cluster-size': 0}],
    ...[{'x-stream-filter-size-bytes': 3}, {'x-delayed-retry-min': 'soon'}, {'x-queue-leader-locator': 'near'}],
    ...[{'x-queue-master-locator': 'min-masters'}, {'x-queue-leader-locator': 'min-masters'}],
  ],
)
const type = fc.oneof(
  {arbitrary: fc.constantFrom('classic', 'quorum', 'stream', undefined), weight: 15},
  fc.constant('qourum'),
)
const queue = fc
  .record({
    type,
    args: queueArguments,
    durable: fc.oneof({arbitrary: fc.constant(true), weight: 7}, fc.constant(false)),
  })
  .map(({type, args, durable}) => ({
    name: 'q',
    durable,
    auto_delete: false,
    arguments: {'x-queue-type': type, ...args},
  }))

const exchange = fc.record({
  name: fc.constant('e'),
  type: fc.oneof(
    {arbitrary: fc.constantFrom('direct', 'topic', 'headers'), weight: 7},
    fc.constantFrom('Topic', 'x-delayed-message'),
  ),
  durable: fc.boolean(),
  auto_delete: fc.boolean(),
  internal: fc.constantFrom(false, 'false'),
  arguments: settings([{'alternate-exchange': 'amq.fanout'}], [{'alternate-exchange': 5}, {other: true}], 1),
})

const binding = fc.record({
  source: fc.constant('e'),
  destination: fc.constant('q'),
  destination_type: fc.constant('queue'),
  routing_key: fc.constantFrom('', 'a.#', '#.a.#.b.#'),
  arguments: settings([{'x-match': 'any'}], [{'x-match': 'some'}, {'x-match': 5}], 1),
})

const policy = fc.record({
  pattern: fc.constant('^none$'),
  priority: fc.constantFrom(0, 1, 1.5),
  'apply-to': fc.constantFrom('all', 'queues'),
  definition: settings(
    [{'max-length': 5}, {expires: 1e6}, {'message-ttl': 4e11}],
    [
      ...[{'x-queue-type': 'quorum'}, {'x-max-length': 5}, {'max-priority': 5}, {'dead-letter-exchange': 'a'}],
      ...[{'ha-mode': 'exactly'}, {'ha-mode': 'all'}, {'ha-mode': 'all', 'ha-params': 2}, {'ha-sync-mode': 'manual'}],
      ...[{'ha-mode': 'exactly', 'ha-params': 2}, {'ha-mode': 'nodes', 'ha-params': []}, {'delivery-limit': -1}],
      ...[{'federation-upstream': 'a', 'federation-upstream-set': 'all'}, {'federation-upstream-set': 'all'}],
      ...[{'queue-master-locator': 'min-masters'}, {'queue-master-locator': 'far'}, {'delayed-retry-min': 5}],
      ...[{overflow: 'reject-publish'}, {'target-group-size': 3}, {'queue-version': 2}],
    ],
    3,
  ),
})

const local = `amqp:///${vhost}`
const shovel = {'src-uri': local, 'src-queue': 'from', 'dest-uri': local, 'dest-queue': 'to'}
const parameter = fc.oneof(
  policy.map((value) => ({component: 'operator_policy', name: 'o', value})),
  settings([{'max-queues': 50}], [{'max-channels': 5}], 1).map((limits) => ({
    component: 'vhost-limits',
    name: 'limits',
    value: {'max-connections': 50, ...limits},
  })),
  settings([{'max-hops': 2}], [{uri: undefined}, {uri: 'http://localhost:1'}, {expires: '5'}], 1).map((value) => ({
    component: 'federation-upstream',
    name: 'u',
    value: {uri: 'amqp://localhost:1', ...value},
  })),
  fc
    .constantFrom([{upstream: 'u'}], {upstream: 'u'}, ['u'])
    .map((value) => ({component: 'federation-upstream-set', name: 'set', value})),
  settings(
    [{'ack-mode': 'on-publish'}],
    [
      {'src-queue': undefined},
      {'dest-exchange': 'e'},
      {'reconnect-delay': '5'},
      {'dest-uri': 'amqp:///missing'},
      ...[
        {'src-protocol': 'amqp'},
        {'dest-protocol': 'local'},
        {'src-delete-after': 'Never'},
        {'src-delete-after': 'never'},
      ],
      ...[{'dest-publish-properties': {'delivery-mode': 2}}, {'dest-publish-properties': {delivery_mode: 2}}],
    ],
    1,
  ).map((value) => ({component: 'shovel', name: 's', value: {...shovel, ...value}})),
)

const inVhost = (...items: object[]) => items.map((item) => ({...item, vhost}))

const definitions = fc.oneof(
  fc.tuple(queue, exchange, binding).map(([queue, exchange, binding]) => ({
    queues: inVhost(queue),
    exchanges: inVhost(exchange),
    bindings: inVhost(binding),
  })),
  queue.map((each) => ({queues: inVhost(each)})),
  policy.map((each) => ({policies: inVhost({name: 'p', ...each})})),
  parameter.map((each) => ({parameters: inVhost(each)})),
)

/** Expects that the dump and the export of the virtual host have no differences from it. */
async function expectToPassAgain() {
  const dump = await rmqctl('dump', '-p', vhost)
  expect(dump.exitCode).toBe(0)
  for (const file of [writeDefinitionsFile(dump.stdout), write(await readExport())])
    expect(await rmqctl('diff', '--exit-code', '-p', vhost, file), dump.stdout).toMatchObject({exitCode: 0})
}

describe('any definitions', {timeout: 60_000 + numRuns * 10_000}, () => {
  it('are applied completely if they pass diff, with or without rabbit_version', async () => {
    const outcomes = new Set<boolean>()
    const property = fc.property(definitions, fc.boolean(), async (lists, hasVersion) => {
      await reset()
      const file = write({...(hasVersion && {rabbit_version: '3.8.9'}), ...lists})
      const diff = await rmqctl('diff', file)
      outcomes.add(diff.exitCode === 0)
      if (diff.exitCode !== 0) return void expect([2, 65, 69], diff.stderr).toContain(diff.exitCode)
      const applied = await rmqctl('apply', file)
      expect(applied, applied.stdout).toMatchObject({exitCode: 0})
      expect(await rmqctl('diff', '--exit-code', file)).toMatchObject({exitCode: 0})
      await expectToPassAgain()
    })
    await fc.assert(property, {seed, numRuns, endOnFailure: true})
    expect(outcomes.size).toBe(2)
  })

  it('that the broker imports pass again, in an export and in a dump, and the export can be imported and applied anew', async () => {
    let importCount = 0
    const property = fc.property(definitions, async (lists) => {
      await reset()
      if ((await callApi(broker, 'POST', '/definitions', lists)).status >= 300) return
      // --vhost refuses a shovel into another virtual host.
      if (JSON.stringify(lists).includes('amqp:///missing')) return
      importCount++
      await expectToPassAgain()
      await expectToRestore(broker, [vhost])
      // Only an import accepts this, and a plan must hold for a user who cannot import.
      if (JSON.stringify(lists).includes('"alternate-exchange":5')) return
      const file = write(await readExport())
      await reset()
      const applied = await rmqctl('apply', '-p', vhost, file)
      expect(applied, applied.stdout + applied.stderr).toMatchObject({exitCode: 0})
    })
    await fc.assert(property, {seed, numRuns, endOnFailure: true})
    expect(importCount).toBeGreaterThan(0)
  })
})
