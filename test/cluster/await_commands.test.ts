import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import type {Broker, CommandOutcome} from '../helpers/broker/index.ts'
import {waitForBroker} from '../helpers/live/clients.ts'
import {compareOutcomes, type ParityCase} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {getSharedCluster} from '../helpers/live/shared_cluster.ts'
import {createToolLink, normalizeKeyOrder, normalizeStderr, runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const isOld = !isVersionAtLeast('4.0')
const upgrade = 'rabbitmq-upgrade'
const json = ['--formatter', 'json']

describe('side by side: waits on one node', () => {
  const variations = [[], ['-q'], ['-s'], json, ['--formatter', 'erlang'], ['-t', '7'], ['--dry-run'], ['x', 'y']]
  compareOutcomes(broker, [
    ...variations.map((options): ParityCase => ({args: ['await_startup', ...options]})),
    ...variations.map((options): ParityCase => ({args: ['await_online_nodes', '1', ...options]})),
    {args: ['await_online_nodes', '+1']},
    {args: ['await_online_nodes', '1.5']},
    {args: ['await_online_nodes', 'abc']},
    {args: ['await_online_nodes']},
    {args: ['await_online_nodes', '3', '-t', '1']},
    {args: ['await_online_nodes', '3', '-t', '1', ...json]},
    // Without -n and without a request, no tool knows the name of the node.
    {args: ['await_online_nodes', '1', '-t', '0', '-n', broker.node]},
    {args: ['await_online_nodes', '1', '-t', '0', '-n', broker.node, ...json]},
    {args: ['await_startup', '-t', '0']},
    ...variations.map((options): ParityCase => ({tool: upgrade, args: ['await_online_quorum_plus_one', ...options]})),
    ...(isOld
      ? variations.map(
          (options): ParityCase => ({tool: upgrade, args: ['await_online_synchronized_mirror', ...options]}),
        )
      : []),
  ])

  it.skipIf(isOld)('reports that the version has no mirrors', async () => {
    const args = ['await_online_synchronized_mirror', '-q']
    const stderr = `Error: RabbitMQ ${broker.version} cannot mirror classic queues (3.13 was the last version with mirroring): use quorum queues instead.\n`
    expect(await runRmqctl(broker, args, {link: createToolLink(upgrade)})).toEqual({exitCode: 69, stdout: '', stderr})
  })
})

/** The maps of 4.x have no order. */
const ordered = ({stdout, stderr, exitCode}: CommandOutcome) => ({
  exitCode,
  stdout: normalizeKeyOrder(stdout),
  stderr: normalizeKeyOrder(normalizeStderr(stderr)),
})

describe('a cluster of three', () => {
  let one: Broker
  let two: Broker
  const running = async () => {
    const {body} = await callApi(one, 'GET', '/nodes')
    return (body as {running: boolean}[]).filter((node) => node.running).length
  }
  const run = (broker: Broker, args: string[], tool = 'rabbitmqctl') =>
    runRmqctl(broker, args, {link: createToolLink(tool)})

  beforeAll(async () => {
    ;[one, two] = (await getSharedCluster()).nodes
    await callApi(one, 'PUT', '/queues/%2F/qq', {durable: true, arguments: {'x-queue-type': 'quorum'}})
    await waitForBroker('have three members', async () => {
      const {body} = await callApi(one, 'GET', '/queues/%2F/qq')
      return body.online?.length === 3
    })
  })
  afterAll(() => callApi(one, 'DELETE', '/queues/%2F/qq'))

  it('matches rabbitmqctl while all nodes are running', async () => {
    for (const [tool, args] of [
      ['rabbitmqctl', ['await_online_nodes', '3']],
      ['rabbitmqctl', ['await_online_nodes', '3', ...json, '-n', two.node]],
      [upgrade, ['await_online_quorum_plus_one', '-t', '30']],
      [upgrade, ['await_online_quorum_plus_one', ...json]],
      ...(isOld ? [[upgrade, ['await_online_synchronized_mirror', '-q']] as const] : []),
    ] as const) {
      const [actual, expected] = await Promise.all([run(one, [...args], tool), runRabbitmqctl(one, [...args], {tool})])
      expect(ordered(actual)).toEqual(ordered(expected))
      expect(actual.exitCode).toBe(0)
    }
  })

  it('refuses to check the quorum for a node other than the serving node', async () => {
    const {exitCode, stderr} = await run(one, ['await_online_quorum_plus_one', '-n', two.node], upgrade)
    expect(exitCode).toBe(69)
    expect(stderr).toContain(`(${one.node}): use the URL of ${two.node}`)
  })

  it('matches rabbitmqctl while a node is down, and after it has restarted', async () => {
    await two.rabbitmqctl('stop_app')
    await waitForBroker('see two nodes', async () => (await running()) === 2)
    for (const [tool, args] of [
      ['rabbitmqctl', ['await_online_nodes', '3', '-t', '1']],
      [upgrade, ['await_online_quorum_plus_one', '-t', '1']],
      [upgrade, ['await_online_quorum_plus_one', '-t', '1', ...json]],
    ] as const) {
      const [actual, expected] = await Promise.all([run(one, [...args], tool), runRabbitmqctl(one, [...args], {tool})])
      expect(ordered(actual)).toEqual(ordered(expected))
      expect(actual.exitCode).toBeGreaterThan(0)
    }

    const waits = [
      run(one, ['await_online_nodes', '3', '-t', '60']),
      run(one, ['await_online_quorum_plus_one', '-t', '60', '-q'], upgrade),
      run(one, ['await_startup', '-n', two.node, '-t', '60']),
      run(two, ['await_startup', '-t', '60', '-q']),
    ]
    await two.rabbitmqctl('start_app')
    for (const wait of waits) expect(await wait).toMatchObject({exitCode: 0, stderr: ''})
    expect(await running()).toBe(3)
    const {stdout} = await two.rabbitmqctl('eval', 'rabbit:is_running().')
    expect(stdout).toBe('true\n')
  })
})
