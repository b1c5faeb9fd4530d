// @versions 3.13.7

import {afterAll, afterEach, beforeAll, describe, expect, it} from 'vitest'
import type {Broker} from '../../helpers/broker/index.ts'
import {takeDown} from '../../helpers/live/nodes.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {RestartFixture} from '../../helpers/live/restart_fixture.ts'
import {asRmqctl, normalizeStderr, runRmqctl} from '../../helpers/live/tools.ts'

const ids = Array.from({length: 1000}, (_, id) => `${id}`)

// The tests are the steps of one upgrade, so each needs those before it.
describe('a rolling upgrade from 3.13.7 to 4.2.5', {timeout: 900_000}, () => {
  let fixture: RestartFixture
  let mq1: Broker
  let mq2: Broker
  let mq3: Broker

  beforeAll(async () => {
    fixture = await RestartFixture.start('3.13.7')
    ;[mq1, mq2, mq3] = fixture.nodes
    await createVhost(mq1, 'orders')
    await sendRequest(mq1, 'PUT', '/queues/orders/quorum', {durable: true, arguments: {'x-queue-type': 'quorum'}})
    await fillQueue(mq1, 'orders', 'quorum', ids.length)
  })
  afterEach(() => fixture.control.reset())
  afterAll(() => fixture?.close())

  const upgrade = () => fixture.runJson(['--upgrade-to', '4.2.5'], {exec: fixture.control.upgradeTemplate('4.2.5')})

  async function listPendingFlags(node: Broker): Promise<string[]> {
    const flags: {name: string; state: string}[] = await sendRequest(node, 'GET', '/feature-flags')
    return flags.filter(({state}) => state !== 'enabled').map(({name}) => name)
  }

  async function checkUpgrade() {
    const {exitCode, stdout} = await runRmqctl(mq1, ['check_upgrade', '4.2.5', '--formatter', 'json'], asRmqctl)
    const findings: {category: string; objects: object[]; command: string}[] = JSON.parse(stdout).findings
    return {exitCode, blockers: findings.filter(({category}) => category === 'blocker')}
  }

  it('is blocked by policies with ha-mode that match no queue, until the printed command has run', async () => {
    await sendRequest(mq1, 'PUT', '/policies/orders/ha', {pattern: '^unused$', definition: {'ha-mode': 'all'}})
    await sendRequest(mq1, 'PUT', '/operator-policies/%2F/ha', {pattern: '^unused$', definition: {'ha-mode': 'all'}})
    const {exitCode, blockers} = await checkUpgrade()
    expect(exitCode).toBe(69)
    expect(blockers.flatMap(({objects}) => objects)).toEqual([
      {kind: 'policy', vhost: 'orders', name: 'ha'},
      {kind: 'operator policy', vhost: '/', name: 'ha'},
    ])
    await fixture.expectRefusal(/ha-mode/, ['--upgrade-to', '4.2.5'])

    const args = blockers[0]?.command.split(' ').slice(1) ?? []
    expect(await runRmqctl(mq1, args, asRmqctl)).toMatchObject({exitCode: 0})
    expect(await checkUpgrade()).toEqual({exitCode: 0, blockers: []})
  })

  it('boots the first new node, and stops at the first failure', async () => {
    fixture.failCommand(mq2, 'upgrade')
    const {exitCode, statuses, stderr} = await upgrade()
    expect({exitCode, statuses}, stderr).toEqual({exitCode: 3, statuses: ['restarted', 'failed', 'pending']})
    expect(await sendRequest(mq1, 'GET', '/overview')).toMatchObject({rabbitmq_version: '4.2.5'})
  })

  it('enables no flag with `all` while versions are mixed, and exits as rabbitmqctl does', async () => {
    const pending = await listPendingFlags(mq1)
    expect(pending).toContain('khepri_db')
    // An old node does not know the new flags, so it has nothing to enable.
    for (const [node, exitCode] of [[mq2, 0] as const, [mq1, 64] as const]) {
      const expected = await node.rabbitmqctl('enable_feature_flag', 'all')
      expect(expected.exitCode).toBe(exitCode)
      expect(await runRmqctl(node, ['enable_feature_flag', 'all'])).toEqual({
        ...expected,
        stderr: normalizeStderr(expected.stderr),
      })
    }
    expect(await listPendingFlags(mq1)).toEqual(pending)
  })

  it('refuses khepri_db by name through an old and a new node', async () => {
    for (const node of [mq2, mq1]) {
      expect(await runRmqctl(node, ['enable_feature_flag', '--opt-in', 'khepri_db'])).toMatchObject({
        exitCode: 69,
        stderr: expect.stringContaining('versions are mixed'),
      })
      expect(await listPendingFlags(node)).toContain('khepri_db')
    }
  })

  it('refuses both while the last old node is down', async () => {
    fixture.failCommand(mq3, 'upgrade')
    const {exitCode, statuses, stderr} = await upgrade()
    expect({exitCode, statuses}, stderr).toEqual({exitCode: 3, statuses: ['skipped', 'restarted', 'failed']})
    const pending = await listPendingFlags(mq1)
    await takeDown(mq3, 'shutdown', mq1)
    for (const name of ['all', 'khepri_db'])
      expect(await runRmqctl(mq1, ['enable_feature_flag', name])).toMatchObject({
        exitCode: 69,
        stderr: expect.stringContaining(`node ${mq3.node} is down`),
      })
    expect(await listPendingFlags(mq1)).toEqual(pending)
  })

  it('upgrades the last node, and only prints the command for the feature flags', async () => {
    const {exitCode, stdout, stderr} = await fixture.run(['--upgrade-to', '4.2.5'], {
      exec: fixture.control.upgradeTemplate('4.2.5'),
    })
    expect(exitCode, stderr).toBe(0)
    expect(fixture.listCalls()).toEqual(['upgrade mq3'])
    expect(stdout + stderr).toContain('enable_feature_flag all')
    expect(await listPendingFlags(mq1)).toContain('khepri_db')
  })

  it('enables all flags with that command, and has kept the quorum queue', async () => {
    expect(await runRmqctl(mq1, ['enable_feature_flag', 'all'])).toMatchObject({exitCode: 0, stderr: ''})
    expect(await listPendingFlags(mq3)).toEqual([])
    expect(await drainQueue(mq3, 'orders', 'quorum')).toEqual(ids)
  })
})
