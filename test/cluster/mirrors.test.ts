// @versions 3.10.8 3.13.7

import amqp from 'amqplib'
import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {type Broker, type Cluster, startCluster} from '../helpers/broker/index.ts'
import {waitForBroker} from '../helpers/live/clients.ts'
import {drainQueue} from '../helpers/live/queue_messages.ts'
import {
  asRmqctl,
  normalizeStderr,
  recordDifference,
  runRabbitmqctl,
  runRmqctl,
  runRmqctlInNewProcess,
  toSortedRows,
} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const version = inject('version')
const vhost = '/'
const [small, large] = ['small ä/b "c"', 'large']

describe('a cluster of two nodes', () => {
  let cluster: Cluster
  let one: Broker
  let two: Broker

  beforeAll(async () => {
    cluster = await startCluster({version, size: 2})
    ;[one, two] = cluster.nodes as [Broker, Broker]
    await fill({[small]: 10, [large]: 20_000})
    await recreateMirrors()
  })
  afterAll(() => cluster?.stop())

  async function fill(queues: Record<string, number>) {
    const connection = await amqp.connect(one.amqpUrl)
    const channel = await connection.createConfirmChannel()
    for (const [queue, count] of Object.entries(queues)) {
      await channel.assertQueue(queue)
      for (let i = 1; i <= count; i++) {
        channel.sendToQueue(queue, Buffer.alloc(100))
        if (i % 5000 === 0) await channel.waitForConfirms()
      }
      await channel.waitForConfirms()
    }
    await connection.close()
  }

  /** New mirrors of a queue with messages are not synchronised. */
  async function recreateMirrors() {
    const hasMirrors = (count: number) => async () => {
      const {body} = await callApi(one, 'GET', '/queues/%2F')
      return body.every(({slave_nodes = []}: {slave_nodes?: string[]}) => slave_nodes.length === count)
    }
    await callApi(one, 'DELETE', '/policies/%2F/ha')
    await waitForBroker('have no mirrors', hasMirrors(0))
    const definition = {'ha-mode': 'all', 'ha-sync-mode': 'manual', 'ha-sync-batch-size': 1}
    await callApi(one, 'PUT', '/policies/%2F/ha', {pattern: '.*', definition})
    await waitForBroker('mirror the queues', hasMirrors(1))
  }

  /** Limits the synchronisations that start from now on. 0 removes the limit. */
  async function limitSynchronisation(bytesPerSecond: number) {
    const expression = `application:set_env(rabbit, mirroring_sync_max_throughput, ${bytesPerSecond}).`
    expect(await runRabbitmqctl(one, ['eval', expression])).toMatchObject({exitCode: 0})
  }

  /** Reads all mirrors of a queue and the synchronised ones from rabbitmqctl. */
  async function mirrors(queue: string) {
    const columns = ['name', 'slave_pids', 'synchronised_slave_pids']
    const {stdout} = await runRabbitmqctl(one, ['list_queues', '-p', vhost, ...columns, '--formatter', 'json'])
    const rows = JSON.parse(stdout) as {name: string; slave_pids: string[]; synchronised_slave_pids: string[]}[]
    const {slave_pids: all = [], synchronised_slave_pids: synchronised = []} =
      rows.find(({name}) => name === queue) ?? {}
    return {all: all.length, synchronised: synchronised.length}
  }

  it('cancel_sync_queue has nothing to cancel at first', async () => {
    for (const options of [[], ['-q'], ['--formatter', 'json']]) {
      const args = ['cancel_sync_queue', ...options, small]
      expect(await runRmqctl(one, args)).toEqual(await runRabbitmqctl(one, args))
    }
    expect(await mirrors(small)).toEqual({all: 1, synchronised: 0})
  })

  it('sync_queue returns when all mirrors are synchronised', async () => {
    const outcome = await runRmqctl(one, ['sync_queue', small])
    expect(outcome).toEqual({exitCode: 0, stdout: `Synchronising queue '${small}' in vhost '/' ...\n`, stderr: ''})
    expect(await mirrors(small)).toEqual({all: 1, synchronised: 1})
  })

  it('list_queues names the node of each mirror', async () => {
    recordDifference('the API has the nodes of mirrors, but not their process numbers')
    const args = ['list_queues', 'name', 'slave_pids', 'synchronised_slave_pids']
    const expected = (await runRabbitmqctl(one, args)).stdout.replaceAll(/(\.\d+){3}>/g, '>')
    expect(expected).toContain(`<${two.node}>`)
    expect(toSortedRows((await runRmqctl(one, args)).stdout)).toEqual(toSortedRows(expected))
  })

  it('sync_queue does nothing for a synchronised queue', async () => {
    for (const options of [[], ['--formatter', 'json']]) {
      const args = ['sync_queue', small, ...options]
      expect(await runRmqctl(one, args)).toEqual(await runRabbitmqctl(one, args))
    }
  })

  it('cancel_sync_queue makes a waiting sync_queue fail, but not the next one', async () => {
    // At this rate the synchronisation takes 40 seconds, many times longer than the statistics need to show it.
    await limitSynchronisation(50_000)
    const waiting = runRmqctl(one, ['sync_queue', large])
    const isSyncing = async () => (await callApi(two, 'GET', `/queues/%2F/${large}`)).body.sync_messages >= 0
    await waitForBroker('start to synchronise', isSyncing)
    expect(await runRmqctl(two, ['cancel_sync_queue', '-q', large])).toMatchObject({exitCode: 0, stdout: ''})
    expect(await waiting).toMatchObject({exitCode: 69})
    expect(await mirrors(large)).toEqual({all: 1, synchronised: 0})
    await limitSynchronisation(0)
    expect(await runRmqctl(one, ['sync_queue', '-q', large])).toEqual({exitCode: 0, stdout: '', stderr: ''})
    expect(await mirrors(large)).toEqual({all: 1, synchronised: 1})
  })

  it('cluster_status differs only in the Erlang versions of other nodes', async () => {
    recordDifference('the API reports the Erlang version only for the serving node')
    const other = RegExp(`^(${two.node}: RabbitMQ .* on Erlang|Node: ${two.node}, status:) .*$`, 'gm')
    const lines = (text: string) =>
      normalizeStderr(text)
        .replace(other, '$1')
        .split('\n')
        .map((line) => line.trimEnd())
        .sort()
    const [expected, actual] = await Promise.all([
      runRabbitmqctl(one, ['cluster_status']),
      runRmqctl(one, ['cluster_status'], asRmqctl),
    ])
    expect(lines(actual.stdout)).toEqual(lines(expected.stdout))
    const warning = `Warning: the management API does not report whether ${two.node} is under maintenance.\n`
    expect(actual.stderr).toBe(isVersionAtLeast('3.13') ? '' : warning)
  })

  it('convert_queues makes quorum queues with a member on each node', async () => {
    const {exitCode, stderr} = await runRmqctlInNewProcess(one, ['convert_queues', large], asRmqctl)
    expect(exitCode, stderr).toBe(0)
    const {body} = await callApi(one, 'GET', `/queues/%2F/${large}`)
    expect({type: body.type, members: [...body.members].sort()}).toEqual({
      type: 'quorum',
      members: [one.node, two.node].sort(),
    })
    expect((await drainQueue(one, vhost, large)).length).toBe(20_000)
  })

  it('ping and cluster_status work for another running node', async () => {
    const ping = ['-n', two.node, 'ping']
    expect(await runRmqctl(one, ping)).toEqual(await runRabbitmqctl(one, ping))
    const {exitCode, stdout} = await runRmqctl(one, ['-n', two.node, 'cluster_status'])
    expect(exitCode).toBe(0)
    expect(stdout.split('\n')[0]).toBe(`Cluster status of node ${two.node} ...`)
  })

  it('ping and cluster_status report a stopped node', async () => {
    await two.rabbitmqctl('stop_app')
    try {
      const [expected, actual] = await Promise.all([
        runRabbitmqctl(one, ['cluster_status']),
        runRmqctl(one, ['cluster_status']),
      ])
      expect({...actual, stdout: normalizeStderr(actual.stdout)}).toEqual({
        ...expected,
        stdout: normalizeStderr(expected.stdout),
      })
      expect(await runRmqctl(one, ['-n', two.node, 'ping', '-q'])).toMatchObject({exitCode: 69, stdout: ''})
      expect(await runRmqctl(one, ['-n', two.node, 'cluster_status'])).toMatchObject({exitCode: 69, stdout: ''})
    } finally {
      await two.rabbitmqctl('start_app')
    }
  })
})
