// @versions 4.2.5

import {afterAll, afterEach, beforeAll, describe, expect, inject, it} from 'vitest'

import type {Broker} from '../../helpers/broker/index.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {RestartFixture} from '../../helpers/live/restart_fixture.ts'

// test/cluster/rolling_restart/ has all other refusals and failures. Each test here needs those before it.
describe('rolling_restart of three nodes under load', {timeout: 900_000}, () => {
  let fixture: RestartFixture
  let mq1: Broker
  let mq2: Broker
  let mq3: Broker

  beforeAll(async () => {
    fixture = await RestartFixture.start(inject('version'))
    ;[mq1, mq2, mq3] = fixture.nodes
    await fixture.startLoad('classic', 'quorum', 'stream')
    // The broker takes two leaders on each node for balanced, so only six replicated queues need all three nodes.
    for (const queue of ['backlog-1', 'backlog-2', 'backlog-3', 'backlog-4']) {
      await fixture.declareQueue(mq1, queue, 'quorum')
      await fixture.addWorkload(queue).fill(1000)
    }
  })
  afterEach(() => fixture.control.reset())
  afterAll(() => fixture?.close())

  it('plans the order of the nodes, names the queue with one replica, and runs nothing', async () => {
    await fixture.awaitAccepted()
    const {report} = await fixture.runJson(['--dry-run'], {hasVia: true})
    expect(report).toMatchObject({
      status: 'planned',
      nodes: fixture.nodes.map(({node}) => ({name: node, status: 'pending'})),
      single_copy_queues: [{vhost: '/', name: 'classic'}],
    })
    expect(fixture.listCalls()).toEqual([])
    expect(await fixture.listJournals()).toEqual([])
  })

  it('refuses a quorum queue that would lose its quorum', async () => {
    await fixture.declareQueue(mq1, 'pair', 'quorum', {'x-quorum-initial-group-size': 2})
    await fixture.expectRefusal(/'pair'/)
    await sendRequest(mq1, 'DELETE', '/queues/%2F/pair')
  })

  it('stops when the command fails, revives that node, and leaves the next one alone', async () => {
    fixture.failCommand(mq2)
    const {exitCode, statuses, stderr} = await fixture.runJson([], {hasVia: true})
    expect({exitCode, statuses}, stderr).toEqual({exitCode: 3, statuses: ['restarted', 'failed', 'pending']})
    expect(stderr).toContain('Permission denied (publickey).')
    expect(fixture.listCalls()).toEqual(['drain mq1', 'restart mq1', 'drain mq2', 'restart mq2', 'revive mq2'])
    expect(await sendRequest(mq3, 'GET', `/nodes/${mq2.node}`)).toMatchObject({being_drained: false})
  })

  it('resumes through other URLs, and skips the node that is done', async () => {
    const url = [mq3.url, mq2.url, mq1.url].join()
    const {exitCode, statuses, stderr} = await fixture.runJson([], {hasVia: true, url})
    expect({exitCode, statuses}, stderr).toEqual({exitCode: 0, statuses: ['skipped', 'restarted', 'restarted']})
    expect(fixture.listCalls()).toEqual(['drain mq2', 'restart mq2', 'drain mq3', 'restart mq3'])
    expect(await fixture.listJournals()).toEqual([])
  })

  it('has rebalanced the leaders, so that the node that was drained last has one too', async () => {
    const listLeaders = async () =>
      (await sendRequest(mq1, 'GET', '/queues')).map(({leader}: {leader?: string}) => leader)
    await expect.poll(listLeaders).toContain(mq3.node)
  })

  it('has lost no confirmed message', () => fixture.expectNoLoss())
})
