// @versions 3.13.7 4.2.5 4.3

import {afterAll, beforeAll, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import type {Broker, Cluster} from '../helpers/broker/index.ts'
import {startCluster} from '../helpers/broker/index.ts'
import {compareOnce, sortJsonKeys} from '../helpers/live/compare.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {createToolLink, evalErlang, runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const tool = 'rabbitmq-queues'
const check = 'check_if_new_quorum_queue_replicas_have_finished_initial_sync'

let cluster: Cluster
let one: Broker
let two: Broker

beforeAll(async () => {
  cluster = await startCluster({version: inject('version'), size: 3, hasDefaultIntervals: true})
  ;[one, two] = cluster.nodes as [Broker, Broker]
})
afterAll(() => cluster.stop())

const run = (...args: string[]) => runRmqctl(one, args, {link: createToolLink(tool)})

const listMemberships = async (name: string): Promise<string[]> =>
  (await callApi(one, 'GET', `/queues/quorum/%2F/${name}/status`)).body.map(
    (row: {Membership: string}) => row.Membership,
  )

async function declare(name: string, size: number) {
  const args = {'x-queue-type': 'quorum', 'x-quorum-initial-group-size': size}
  await sendRequest(one, 'PUT', `/queues/%2F/${name}`, {durable: true, arguments: args})
  await expect.poll(() => listMemberships(name)).toEqual(Array(size).fill('voter'))
}

it('grow_to_count adds several replicas, up to the number of nodes and only to matching queues', async () => {
  for (const name of ['solo', 'other']) await declare(name, 1)
  expect(await run('grow_to_count', '5', 'all', '-s', '--queue-pattern', 'solo')).toEqual({
    exitCode: 0,
    stdout: '/\tsolo\t2\tok\n/\tsolo\t3\tok\n',
    stderr: '',
  })
  await expect.poll(() => listMemberships('solo')).toEqual(['voter', 'voter', 'voter'])
  expect(await listMemberships('other')).toHaveLength(1)
})

it.runIf(isVersionAtLeast('4.3')).each([
  ['3 even', 2],
  ['3 even', 1],
  ['2 all --formatter json', 1],
  ['2 all --errors-only --membership voter', 1],
  ['1 all', 2],
])('grow_to_count %s acts like rabbitmq-queues on %d replicas', async (line, size) => {
  const args = ['grow_to_count', ...line.split(' '), '--queue-pattern', 'compared']
  const results = []
  for (const grow of [() => run(...args), () => runRabbitmqctl(one, args, {tool})]) {
    await declare('compared', size)
    const {exitCode, stdout} = await grow()
    results.push({exitCode, stdout: sortJsonKeys(stdout), size: (await listMemberships('compared')).length})
    await sendRequest(one, 'DELETE', '/queues/%2F/compared')
  }
  expect(results[0]).toEqual(results[1])
})

it('the check of the initial sync fails on the node of a replica that is catching up', async () => {
  await declare('behind', 3)
  // The replica is promoted when it reaches a log index, which it never does.
  const uid = `rpc:call('${two.node}', ra_directory, uid_of, [quorum_queues, '%2F_behind'])`
  const status = `#{membership => promotable, uid => ${uid}, target => 1000000}`
  const member = `#{id => {'%2F_behind', '${two.node}'}, voter_status => ${status}}`
  await evalErlang(one, `{ok, _, _} = ra:add_member({'%2F_behind', node()}, ${member})`)
  await expect.poll(() => runRabbitmqctl(two, [check], {tool})).toMatchObject({exitCode: 69})
  if (!isVersionAtLeast('4.0.3')) {
    // The API is wrong, so the check must not rely on it.
    expect(await listMemberships('behind')).toEqual(['voter', 'voter', 'voter'])
    expect(await run(check, '-n', two.node)).toMatchObject({exitCode: 69, stderr: expect.stringContaining('4.0.3')})
    return
  }
  for (const options of [[], ['-s'], ['--formatter', 'json']])
    for (const {node} of [one, two]) {
      const {exitCode} = await compareOnce(one, {tool, args: [check, '-n', node, ...options], normalize: sortJsonKeys})
      expect(exitCode).toBe(node === two.node ? 69 : 0)
    }
})
