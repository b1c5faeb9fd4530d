// @versions 3.13.7

import {afterAll, afterEach, beforeAll, describe, expect, inject, it} from 'vitest'

import type {Broker} from '../../helpers/broker/index.ts'
import {runCtl} from '../../helpers/live/nodes.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {RestartFixture, restartPollOptions} from '../../helpers/live/restart_fixture.ts'

const ids = Array.from({length: 1000}, (_, id) => `${id}`)

// Each test needs those before it, and the last one leaves a partition.
describe('rolling_restart with mirrored queues and Mnesia', {timeout: 900_000}, () => {
  let fixture: RestartFixture
  let mq1: Broker
  let mq3: Broker

  beforeAll(async () => {
    fixture = await RestartFixture.start(inject('version'))
    ;[mq1, , mq3] = fixture.nodes
  })
  afterEach(() => fixture.control.reset())
  afterAll(() => fixture?.close())

  const setPolicy = (queue: string, definition: object) =>
    sendRequest(mq1, 'PUT', `/policies/%2F/${queue}`, {pattern: `^${queue}$`, definition})

  const getQueue = (queue: string) => sendRequest(mq1, 'GET', `/queues/%2F/${queue}`)

  it('refuses transient messages until their queue has a synchronised mirror', async () => {
    await fixture.declareQueue(mq1, 'transient', 'classic')
    await fillQueue(mq1, '/', 'transient', ids.length, {persistent: false})
    await fixture.expectRefusal(/'transient'.*--allow-data-loss/s)
    await setPolicy('transient', {'ha-mode': 'all', 'ha-sync-mode': 'automatic'})
    await fixture.awaitAccepted()
  })

  it('synchronises mirrors before each node, and so keeps backlogs and transient messages', async () => {
    const manual = {'ha-sync-mode': 'manual', 'ha-promote-on-shutdown': 'always'}
    const policies = {
      all: {'ha-mode': 'all', ...manual},
      exactly: {'ha-mode': 'exactly', 'ha-params': 2, ...manual},
      nodes: {'ha-mode': 'nodes', 'ha-params': [mq1.node, mq3.node], ...manual},
    }
    for (const [queue, definition] of Object.entries(policies)) {
      await fixture.declareQueue(mq1, queue, 'classic')
      await fixture.addWorkload(queue).fill(ids.length)
      await setPolicy(queue, definition)
    }
    // The policies have just been set, so the statistics may not show the unsynchronised mirrors yet.
    const {exitCode, stdout, stderr} = await fixture.run()
    expect(exitCode, stdout + stderr).toBe(0)
    expect(fixture.listCalls()).toEqual(['restart mq1', 'restart mq2', 'restart mq3'])
    await expect.poll(async () => (await getQueue('all')).synchronised_slave_nodes).toHaveLength(2)
    await fixture.expectNoLoss()
    expect(await drainQueue(mq1, '/', 'transient')).toEqual(ids)
  })

  it('refuses a network partition', async () => {
    const forEachPeer = (expression: string) =>
      runCtl(mq3, 'eval', `[${expression} || N <- rabbit_nodes:list_members(), N =/= node()].`)
    await forEachPeer('{erlang:set_cookie(N, wrong), erlang:disconnect_node(N)}')
    const getNode = () => sendRequest(mq1, 'GET', `/nodes/${mq3.node}`)
    await expect.poll(getNode, restartPollOptions).toMatchObject({running: false})
    await fixture.expectRefusal(mq3.node)

    // Mnesia notices the partition only when the nodes meet again.
    await forEachPeer('{erlang:set_cookie(N, erlang:get_cookie()), net_adm:ping(N)}')
    const listPartitions = async () =>
      (await sendRequest(mq1, 'GET', '/nodes')).flatMap(({partitions = []}) => partitions)
    await expect.poll(listPartitions, restartPollOptions).not.toEqual([])
    await fixture.expectRefusal(/partition/)
  })
})
