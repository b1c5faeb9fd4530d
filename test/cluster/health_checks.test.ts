import amqp from 'amqplib'
import {afterAll, beforeAll, describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import type {Broker} from '../helpers/broker/index.ts'
import {waitForBroker} from '../helpers/live/clients.ts'
import {compareOn, type ParityCase, sortJsonKeys} from '../helpers/live/compare.ts'
import {getSharedCluster} from '../helpers/live/shared_cluster.ts'
import {asRmqctl, createToolLink, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const isOld = !isVersionAtLeast('4.0')
const tool = 'rabbitmq-diagnostics'
const variations = [[], ['-s'], ['--formatter', 'json']]

describe('a cluster of three nodes', () => {
  let whole: () => Promise<void>
  let one: Broker
  let two: Broker
  let three: Broker
  const run = (...args: string[]) => runRmqctl(one, args, {link: createToolLink(tool)})

  const listNode = async ({node}: Broker) => {
    const {stdout} = await runRmqctl(one, ['list_nodes', '--where', `name=${node}`, '--formatter', 'json'], asRmqctl)
    return JSON.parse(stdout)[0]
  }

  const inAll = async (argv: string[], extra: Partial<ParityCase> = {}) => {
    for (const options of variations)
      await compareOn(one, {tool, args: [...argv, ...options], normalize: sortJsonKeys, ...extra})
  }

  beforeAll(async () => {
    const cluster = await getSharedCluster()
    ;[one, two, three] = cluster.nodes
    whole = cluster.waitForAllNodes
    if (isOld) {
      const definition = {'ha-mode': 'nodes', 'ha-params': [one.node, three.node]}
      await callApi(one, 'PUT', '/policies/%2F/mirrored', {pattern: '^mirrored', definition})
    }
    const connection = await amqp.connect(one.amqpUrl)
    const channel = await connection.createChannel()
    await channel.assertQueue('quorum/b "c"', {durable: true, arguments: {'x-queue-type': 'quorum'}})
    await channel.assertQueue('mirrored "c"', {durable: true})
    await connection.close()
  })
  afterAll(async () => {
    await one.tool('rabbitmq-upgrade', ['revive'])
    await three.rabbitmqctl('start_app')
    await whole()
    for (const queue of ['quorum%2Fb%20%22c%22', 'mirrored%20%22c%22'])
      await callApi(one, 'DELETE', `/queues/%2F/${queue}`)
    if (isOld) await callApi(one, 'DELETE', '/policies/%2F/mirrored')
  })

  it('finds no critical node while all nodes are running', async () => {
    const safe = async () => (await callApi(one, 'GET', '/health/checks/node-is-quorum-critical')).status === 200
    await waitForBroker('have all replicas', safe)
    await inAll(['check_if_node_is_quorum_critical'])
    await inAll(['check_if_node_is_mirror_sync_critical'])
  })

  it('prints what the API knows about another node', async () => {
    const {port} = (await callApi(one, 'GET', '/overview')).body.listeners.find(
      ({node, protocol}: {node: string; protocol: string}) => node === three.node && protocol === 'amqp',
    )
    const commands = [
      ['listeners'],
      ['check_port_listener', `${port}`],
      ['check_port_listener', `${one.amqpPort}`],
      ['check_protocol_listener', 'amqp'],
      ['check_running'],
      ['is_running'],
      ['is_booting'],
      ['check_virtual_hosts'],
      ['check_local_alarms'],
      ['alarms'],
      ['log_location'],
    ]
    for (const argv of commands)
      await compareOn(one, {tool, args: ['-n', three.node, ...argv], normalize: sortJsonKeys})
    const numbers = (text: string) => text.replace(/\d+/g, 'N')
    await compareOn(one, {
      args: ['-n', three.node, 'list_node_auth_attempt_stats'],
      normalize: (text) => numbers(text),
    })
  })

  it('refuses -n with a node other than the serving node', async () => {
    const commands = [
      ['check_certificate_expiration'],
      ['check_if_node_is_quorum_critical'],
      ...(isOld ? [['check_if_node_is_mirror_sync_critical']] : []),
      ['erlang_version'],
    ]
    for (const argv of commands) {
      const {exitCode, stderr} = await run('-n', three.node, '-q', ...argv)
      expect({argv, exitCode, stderr}).toEqual({
        argv,
        exitCode: 69,
        stderr: expect.stringMatching(/^Error: the management API reports .* only for the serving node .*\n$/),
      })
    }
    expect(await run('-n', 'nosuch@localhost', 'is_running')).toMatchObject({exitCode: 69, stdout: ''})
  })

  it('reports alarms on another node', async () => {
    await three.rabbitmqctl('set_disk_free_limit', '100000GB')
    const alarmed = (broker: Broker) => async () =>
      (await callApi(broker, 'GET', '/health/checks/alarms')).status === 503
    for (const broker of [one, three]) await waitForBroker('run out of disk', alarmed(broker))
    await inAll(['check_alarms'])
    await inAll(['check_local_alarms'])
    await compareOn(one, {tool, args: ['-n', three.node, 'check_local_alarms']})
    await expect.poll(() => listNode(three)).toMatchObject({alarms: ['disk']})
    await three.rabbitmqctl('set_disk_free_limit', '1MB')
    await waitForBroker('recover', async () => !(await alarmed(one)()))
  })

  it('finds the other nodes critical after one has stopped', async () => {
    await three.rabbitmqctl('stop_app')
    await waitForBroker('report a node as down', async () => {
      const {body} = await callApi(one, 'GET', '/nodes')
      return body.some(({running}: {running: boolean}) => !running)
    })
    await inAll(['check_if_node_is_quorum_critical'])
    await inAll(['check_if_node_is_mirror_sync_critical'])
    for (const argv of [['check_running'], ['is_running'], ['is_booting']])
      await compareOn(one, {tool, args: ['-n', three.node, ...argv]})
    for (const argv of [['listeners'], ['check_port_listener', '5672'], ['check_virtual_hosts'], ['log_location']]) {
      expect(await run('-n', three.node, ...argv)).toMatchObject({exitCode: 69, stdout: ''})
    }
  })

  it('lists a node in service, one under maintenance and one that is down', async () => {
    await three.rabbitmqctl('stop_app')
    onTestFinished(async () => void (await two.tool('rabbitmq-upgrade', ['revive'])))
    expect(await two.tool('rabbitmq-upgrade', ['drain'])).toMatchObject({exitCode: 0})
    const running = {state: 'running', version: one.version, alarms: [], uptime: expect.any(Number)}
    await expect
      .poll(() => Promise.all([one, two, three].map(listNode)))
      .toMatchObject([
        {...running, maintenance: false},
        {...running, maintenance: isVersionAtLeast('3.12.1') ? true : 'unknown'},
        {state: 'down', version: 'unknown', maintenance: 'unknown', alarms: 'unknown', uptime: ''},
      ])
  })

  it('fails for a node under maintenance', async () => {
    await one.tool('rabbitmq-upgrade', ['drain'])
    const differs = {
      reason: 'the API is unavailable on a node in maintenance mode',
      exitCode: 69,
      stdout: '',
      stderr: /^Error: .* refused the connection/,
    }
    await compareOn(one, {tool, args: ['check_if_node_is_quorum_critical'], differs})
  })
})
