import {afterAll, beforeAll, describe, expect, it} from 'vitest'
import type {Broker, Cluster} from '../helpers/broker/index.js'
import {startNodes} from '../helpers/live/dedicated_brokers.js'
import {drainQueue, fillQueue} from '../helpers/live/queue_messages.js'
import {createVhost, sendRequest} from '../helpers/live/requests.js'
import {asRmqctl, normalizeStderr, runRmqctl} from '../helpers/live/tools.js'
import {clusterPollOptions, takeDown} from './nodes.js'
import {runUpgradeScript} from './upgrade_script.js'

const ids = Array.from({length: 1000}, (_, id) => `${id}`)

// The tests are the steps of one upgrade, so each needs those before it.
describe('a rolling upgrade from 3.13.7 to 4.2.5', {timeout: 900_000}, () => {
  let cluster: Cluster
  let mq1: Broker
  let mq2: Broker
  let mq3: Broker

  beforeAll(async () => {
    cluster = await startNodes(3, {version: '3.13.7'})
    ;[mq1, mq2, mq3] = cluster.nodes as [Broker, Broker, Broker]
    await createVhost(mq1, 'orders')
    await sendRequest(mq1, 'PUT', '/queues/orders/quorum', {durable: true, arguments: {'x-queue-type': 'quorum'}})
    await fillQueue(mq1, 'orders', 'quorum', ids.length)
  })
  afterAll(() => cluster?.stop())

  async function listPendingFlags(node: Broker): Promise<string[]> {
    const flags: {name: string; state: string}[] = await sendRequest(node, 'GET', '/feature-flags')
    return flags.filter(({state}) => state !== 'enabled').map(({name}) => name)
  }

  async function checkUpgrade() {
    const {exitCode, stdout} = await runRmqctl(mq1, ['check_upgrade', '4.2', '--formatter', 'json'], asRmqctl)
    const findings: {level: string; objects: object[]; command: string}[] = JSON.parse(stdout).findings
    return {exitCode, blockers: findings.filter(({level}) => level === 'stops')}
  }

  it('keeps the messages of a manually synchronised queue while the script restarts every node', async () => {
    const definition = {'ha-mode': 'all', 'ha-sync-mode': 'manual', 'ha-promote-on-shutdown': 'always'}
    await sendRequest(mq1, 'PUT', '/policies/orders/ha', {pattern: '^-old invoices$', definition})
    const path = '/queues/orders/-old%20invoices'
    await sendRequest(mq1, 'PUT', path, {durable: true})
    await fillQueue(mq1, 'orders', '-old invoices', ids.length)
    await expect
      .poll(async () => (await sendRequest(mq1, 'GET', path)).synchronised_slave_nodes, clusterPollOptions)
      .toHaveLength(2)

    const {exitCode, output, remoteCommands} = await runUpgradeScript(cluster, '3.13.7', ['mq1', 'mq2', 'mq3'])

    expect(exitCode, output).toBe(0)
    expect(remoteCommands.filter((line) => line.includes('systemctl start'))).toHaveLength(3)
    expect(await drainQueue(mq1, 'orders', '-old invoices')).toEqual(ids)
    await sendRequest(mq1, 'DELETE', path)
  })

  it('is blocked by policies with ha-mode that match no queue, until the printed command has run', async () => {
    await sendRequest(mq1, 'PUT', '/operator-policies/%2F/ha', {pattern: '^unused$', definition: {'ha-mode': 'all'}})
    const {exitCode, blockers} = await checkUpgrade()
    expect(exitCode).toBe(69)
    expect(blockers.flatMap(({objects}) => objects)).toEqual([
      {kind: 'policy', vhost: 'orders', name: 'ha'},
      {kind: 'operator policy', vhost: '/', name: 'ha'},
    ])
    expect(await runUpgradeScript(cluster, '4.2.5', ['mq1'])).toMatchObject({exitCode: 69, remoteCommands: []})

    const args = blockers[0]?.command.split(' ').slice(1) ?? []
    expect(await runRmqctl(mq1, args, asRmqctl)).toMatchObject({exitCode: 0})
    expect(await checkUpgrade()).toEqual({exitCode: 0, blockers: []})
  })

  it('boots the first new node, and stops the script at the first failure', async () => {
    const {exitCode, output, remoteCommands} = await runUpgradeScript(cluster, '4.2.5', ['mq1', 'mq2', 'mq3'], 'mq2')
    expect(exitCode, output).toBe(1)
    expect(remoteCommands.slice(3), output).toEqual([
      'mq1 systemctl start rabbitmq-server',
      'mq2 rabbitmq-upgrade drain --node rabbit@mq2',
    ])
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
    const {exitCode, output} = await runUpgradeScript(cluster, '4.2.5', ['mq2'])
    expect(exitCode, output).toBe(0)
    const pending = await listPendingFlags(mq1)
    await takeDown(mq3, 'shutdown', mq1)
    for (const name of ['all', 'khepri_db'])
      expect(await runRmqctl(mq1, ['enable_feature_flag', name])).toMatchObject({
        exitCode: 69,
        stderr: expect.stringContaining(`node ${mq3.node} is down`),
      })
    expect(await listPendingFlags(mq1)).toEqual(pending)
  })

  it('enables all flags right after the last node has started, and has kept the quorum queue', async () => {
    cluster.startWithVersion(mq3, '4.2.5')
    await cluster.restart()
    expect(await runRmqctl(mq1, ['enable_feature_flag', 'all'])).toMatchObject({exitCode: 0, stderr: ''})
    expect(await listPendingFlags(mq3)).toEqual([])
    expect(await drainQueue(mq3, 'orders', 'quorum')).toEqual(ids)
  })

  it('runs the script on 4.2.5, which has no mirrors', async () => {
    const {exitCode, output} = await runUpgradeScript(cluster, '4.2.5', ['mq1'])
    expect(exitCode, output).toBe(0)
  })

  it('touches no node while another one is drained', async () => {
    expect(await mq3.tool('rabbitmq-upgrade', ['drain'])).toMatchObject({exitCode: 0})
    expect(await runUpgradeScript(cluster, '4.2.5', ['mq1'])).toMatchObject({
      exitCode: 69,
      output: expect.stringContaining('is drained'),
      remoteCommands: [],
    })
  })
})
