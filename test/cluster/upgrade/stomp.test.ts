// @versions 3.13.7
// It runs once, and chooses the versions of its brokers itself.

import {once} from 'node:events'
import {connect} from 'node:net'
import {describe, expect, it, onTestFinished} from 'vitest'
import {findFreePorts} from '../../helpers/broker/ports.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {killNode} from '../../helpers/live/nodes.ts'
import {listNames, UpgradeFixture} from './upgrade_fixture.ts'

const permit = 'deprecated_features.permit.transient_nonexcl_queues = true'

/** Starts a single node. `subscribe` resolves once a STOMP client is subscribed to a topic. */
async function startWithStomp(version: '4.1.3' | '4.2.5') {
  const [ports] = await findFreePorts(1)
  const port = ports?.amqp ?? 0
  const config = [`stomp.listeners.tcp.1 = 127.0.0.1:${port}`]
  const upgrade = new UpgradeFixture(await startNodes(1, {version, plugins: ['rabbitmq_stomp'], config}))
  onTestFinished(() => upgrade.end())

  async function subscribe() {
    const socket = connect(port, '127.0.0.1').on('error', () => {})
    socket.write('CONNECT\naccept-version:1.2\nhost:/\nlogin:guest\npasscode:guest\n\n\0')
    await once(socket, 'data')
    socket.write('SUBSCRIBE\ndestination:/topic/prices\nid:1\nreceipt:1\n\n\0')
    expect(String(await once(socket, 'data'))).toMatch(/^RECEIPT/)
  }
  return {upgrade, subscribe}
}

describe('check_upgrade with a STOMP subscriber, from 4.2.5 to 4.3', {timeout: 400_000}, () => {
  it('predicts that a node with Khepri does not boot, and needs the suggested setting only for the upgrade', async () => {
    const {upgrade, subscribe} = await startWithStomp('4.2.5')
    const {node} = upgrade
    await subscribe()
    const {findings} = await upgrade.predict('4.3', 'stomp-subscriptions')
    expect(findings).toMatchObject([{category: 'blocker', message: expect.stringContaining(permit)}])
    expect(listNames(upgrade.predicted('stomp-subscriptions'))).toEqual([expect.stringMatching(/^stomp-subscription-/)])

    // A node that shuts down starts to delete the auto-delete queue, and sometimes finishes in time.
    await killNode(node)
    expect(await upgrade.boot(node, '4.3')).toMatch(
      /failed_to_deny_deprecated_features,\s*\[transient_nonexcl_queues\]/,
    )
    upgrade.addSettings(node, permit)
    expect(await upgrade.boot(node, '4.3')).toBe('started')
    await subscribe()
    upgrade.removeSettings(node, permit)
    await upgrade.upgrade('4.3', node)
    await subscribe()
  })

  it('reports no blocker for a node with Mnesia, which boots', async () => {
    // A new node of 4.2 would use Khepri.
    const {upgrade, subscribe} = await startWithStomp('4.1.3')
    await upgrade.upgrade('4.2.5', upgrade.node)
    await subscribe()
    expect(await upgrade.request('GET', '/deprecated-features/used')).toMatchObject([
      {name: 'transient_nonexcl_queues'},
    ])
    expect(await upgrade.check('4.3')).toMatchObject({exitCode: 0})

    await upgrade.upgrade('4.3', upgrade.node)
    await subscribe()
  })
})
