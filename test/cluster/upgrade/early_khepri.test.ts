// @versions 3.13.7
// It runs once, and chooses the versions of its brokers itself.

import {afterAll, beforeAll, describe, expect, it} from 'vitest'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {UpgradeFixture} from './upgrade_fixture.ts'

describe('check_upgrade for 3.13.7 with Khepri', {timeout: 300_000}, () => {
  let upgrade: UpgradeFixture

  beforeAll(async () => {
    upgrade = new UpgradeFixture(await startNodes(1, {version: '3.13.7'}))
  })
  afterAll(() => upgrade?.end())

  it('predicts that 4.2.5 loses users and queues', async () => {
    await upgrade.runInShell('rmqctl enable_feature_flag --opt-in khepri_db')
    await upgrade.addUser('shop', '%2F')
    await upgrade.request('PUT', '/queues/%2F/orders', {durable: true})
    await upgrade.predict('4.2')
    upgrade.predicted('experimental-khepri')
    expect(await upgrade.followAdvice('experimental-khepri')).toContain('migrate')

    await upgrade.upgrade('4.2.5', upgrade.node)
    expect(await upgrade.request('GET', '/users?columns=name')).toEqual([{name: 'guest'}])
    await expect((await upgrade.openChannel('%2F')).checkQueue('orders')).rejects.toThrow('404')
  })
})
