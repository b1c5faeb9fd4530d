import {expect, it, onTestFinished} from 'vitest'
import {callApi} from '../../helpers/broker/api.js'
import {startNodes} from '../../helpers/live/dedicated_brokers.js'
import {listNames, UpgradeFixture} from './upgrade_fixture.js'

const path = '/bindings/%2F/e/amq.topic/e/amq.fanout'
const [accepted, rejected] = ['#.a#.##.#', '#.a.#.#']

it('check_upgrade warns of flags that 4.3 does not require, and finds keys and permissions that it rejects', async () => {
  const cluster = await startNodes(1)
  onTestFinished(() => cluster.stop())
  const upgrade = new UpgradeFixture(cluster)
  const bind = async (key: string) => (await callApi(upgrade.node, 'POST', path, {routing_key: key})).status
  // An upgrade leaves the new flags disabled.
  await upgrade.upgrade('4.2.5', upgrade.node)
  expect([await bind(accepted), await bind(rejected)]).toEqual([201, 201])
  for (const exchange of ['amq.topic', 'missing'])
    await upgrade.request('PUT', '/topic-permissions/%2F/guest', {exchange, read: '.*', write: '.*'})

  await upgrade.predict('4.3')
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

  const definitions = {topic_permissions: await upgrade.request('GET', '/topic-permissions')}
  expect(definitions.topic_permissions).toHaveLength(2)
  expect(await callApi(upgrade.node, 'POST', '/definitions', definitions)).toMatchObject({
    status: 400,
    body: {reason: expect.stringContaining('no_such_exchange')},
  })
  await upgrade.request('PUT', '/exchanges/%2F/missing', {type: 'topic'})
  await upgrade.request('POST', '/definitions', definitions)
}, 600_000)
