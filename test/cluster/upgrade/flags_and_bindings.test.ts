// @versions 3.13.7
// It runs once, and chooses the versions of its brokers itself.

import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, it, onTestFinished} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {listNames, UpgradeFixture} from './upgrade_fixture.ts'

const path = '/bindings/%2F/e/amq.topic/e/amq.fanout'
const [accepted, rejected] = ['#.a#.##.#', '#.a.#.#']
const bindings = [
  {vhost: '/', source: 'hash', destination: 'shard', destination_type: 'queue', routing_key: '10001', arguments: {}},
]
const policies = [{vhost: '/', name: 'long', pattern: `^shard|${'a'.repeat(1020)}`, definition: {'max-length': 9}}]

it('check_upgrade warns of flags that 4.3 does not require, and finds keys and permissions that it rejects', async () => {
  const cluster = await startNodes(1, {plugins: ['rabbitmq_consistent_hash_exchange']})
  onTestFinished(() => cluster.stop())
  const upgrade = new UpgradeFixture(cluster)
  const bind = async (key: string) => (await callApi(upgrade.node, 'POST', path, {routing_key: key})).status
  const {findings} = await upgrade.check('4.2')
  expect(findings.filter(({category}) => category === 'blocker')).toMatchObject([
    {rule: 'erlang-version', command: 'rmqctl check_upgrade 4.2.8'},
  ])
  expect(await upgrade.check('4.2.8')).toMatchObject({exitCode: 0})
  // An upgrade leaves the new flags disabled.
  await upgrade.upgrade('4.2.5', upgrade.node)
  expect([await bind(accepted), await bind(rejected)]).toEqual([201, 201])
  for (const exchange of ['amq.topic', 'missing'])
    await upgrade.request('PUT', '/topic-permissions/%2F/guest', {exchange, read: '.*', write: '.*'})

  await upgrade.request('PUT', '/exchanges/%2F/hash', {type: 'x-consistent-hash', durable: true})
  await upgrade.request('PUT', '/queues/%2F/shard', {durable: true})
  await upgrade.request('POST', '/definitions', {bindings, policies})

  await upgrade.predict('4.3')
  expect(upgrade.predicted('hash-weights')[0].message).toContain('has the binding key "10001" with')
  expect(await upgrade.followAdvice('hash-weights')).toContain('10001')
  expect(listNames(upgrade.predicted('long-patterns'))).toEqual(['long'])
  expect(await upgrade.followAdvice('long-patterns')).toContain('long')
  expect(listNames(upgrade.predicted('orphaned-topic-permissions'))).toEqual(['missing'])
  expect(await upgrade.followAdvice('orphaned-topic-permissions')).toContain('missing')
  expect(upgrade.predicted('topic-wildcards')[0].message).toContain(`has the binding key "${rejected}" with`)
  expect(await upgrade.followAdvice('topic-wildcards')).toContain(rejected)
  const [flag] = listNames(upgrade.predicted('optional-feature-flags'))
  await upgrade.followAdvice('optional-feature-flags')
  expect(listNames(await upgrade.find('optional-feature-flags'))).not.toContain(flag)
  expect(await upgrade.find('khepri')).toHaveLength(1)

  await upgrade.upgrade('4.3', upgrade.node)
  expect(await upgrade.request('GET', path)).toHaveLength(2)
  expect([await bind(accepted), await bind(rejected)]).toEqual([201, 400])

  expect(await upgrade.request('GET', '/queues/%2F/shard/bindings')).toHaveLength(2)
  await upgrade.request('PUT', '/queues/%2F/shard-2', {durable: true})
  expect(await upgrade.request('GET', '/queues/%2F/shard-2?disable_stats=true')).toMatchObject({policy: 'long'})
  const tooLarge = {status: 400, body: {reason: expect.stringContaining('must not exceed')}}
  expect(await callApi(upgrade.node, 'POST', '/definitions', {policies})).toMatchObject(tooLarge)
  expect(await callApi(upgrade.node, 'POST', '/bindings/%2F/e/hash/q/shard-2', {routing_key: '10001'})).toMatchObject(
    tooLarge,
  )
  expect(await callApi(upgrade.node, 'POST', '/definitions', {bindings})).toMatchObject({status: 500})

  const definitions = {topic_permissions: await upgrade.request('GET', '/topic-permissions')}
  expect(definitions.topic_permissions).toHaveLength(2)
  expect(await callApi(upgrade.node, 'POST', '/definitions', definitions)).toMatchObject({
    status: 400,
    body: {reason: expect.stringContaining('no_such_exchange')},
  })
  await upgrade.request('PUT', '/exchanges/%2F/missing', {type: 'topic'})
  await upgrade.request('POST', '/definitions', definitions)

  const file = join(upgrade.node.directory, 'definitions.json')
  writeFileSync(file, JSON.stringify({policies}))
  upgrade.addSettings(upgrade.node, `load_definitions = ${file}`)
  await upgrade.stop(upgrade.node)
  expect(await upgrade.boot(upgrade.node, '4.3')).toContain('must not exceed 1024 bytes')
}, 600_000)
