// @versions 3.13.7
// It runs once, and chooses the versions of its brokers itself.

import {afterAll, beforeAll, describe, expect, it} from 'vitest'
import type {Broker} from '../../helpers/broker/index.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {listNames, UpgradeFixture} from './upgrade_fixture.ts'

// The failed boot damages the node, so this has a separate cluster. A new cluster of 4.2 would have no RAM nodes.
describe('check_upgrade for a RAM node', {timeout: 600_000}, () => {
  let upgrade: UpgradeFixture

  beforeAll(async () => {
    upgrade = new UpgradeFixture(await startNodes(2, {version: '4.1.3'}))
  }, 400_000)
  afterAll(() => upgrade?.end())

  it('predicts that 4.3 does not boot on it', async () => {
    const [mq1, mq2] = upgrade.cluster.nodes as [Broker, Broker]
    await upgrade.upgrade('4.2.5', mq2, mq1)
    await upgrade.changeNodeType(mq2, 'ram')
    expect(await upgrade.predict('4.3', 'ram-nodes')).toMatchObject({exitCode: 69})
    expect(listNames(upgrade.predicted('ram-nodes'))).toEqual([mq2.node])
    await upgrade.stop(mq2)
    expect(await upgrade.boot(mq2, '4.3')).toContain('missing_clustered_nodes')
  })
})
