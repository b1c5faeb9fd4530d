// @versions 3.13.7 4.2.5

import {setTimeout as sleep} from 'node:timers/promises'

import {afterAll, beforeAll, describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import type {Broker} from '../helpers/broker/index.ts'
import {stopAndRestartVhost} from '../helpers/live/access_fixture.ts'
import {drainQueue} from '../helpers/live/queue_messages.ts'
import {getSharedCluster} from '../helpers/live/shared_cluster.ts'
import {asRmqctl, runRabbitmqctl, runRmqctl, runRmqctlInNewProcess} from '../helpers/live/tools.ts'

const vhost = 'acl v/"1"'
const v = encodeURIComponent(vhost)
const inVhost = ['-p', vhost]

let one: Broker
let two: Broker
let three: Broker

beforeAll(async () => {
  ;[one, two, three] = (await getSharedCluster()).nodes
  await callApi(one, 'PUT', `/vhosts/${v}`, {description: 'kept', tags: 'a,b'})
})
afterAll(() => callApi(one, 'DELETE', `/vhosts/${v}`))

const get = async (broker: Broker, columns: string) =>
  (await callApi(broker, 'GET', `/vhosts/${v}?columns=${columns}`)).body

describe('restart_vhost -n with a node other than the serving node', () => {
  const restart = () => ['restart_vhost', ...inVhost, '-n', two.node]
  const states = async () => (await get(one, 'cluster_state')).cluster_state

  // Ten seconds after a node has joined, its peers start all virtual hosts, even if reconciliation is off by then. The broker shows
  // neither that this is pending nor that it is done.
  beforeAll(() => sleep(12_000))

  it('starts the virtual host on that node', async () => {
    const other = await stopAndRestartVhost(two, vhost, () => runRabbitmqctl(one, restart()))
    expect(await stopAndRestartVhost(two, vhost, () => runRmqctl(one, restart()))).toEqual(other)
    expect(other.stdout).toContain(`Successfully restarted vhost '${vhost}' on node '${two.node}'`)
    expect(await states()).toEqual(Object.fromEntries([one, two, three].map(({node}) => [node, 'running'])))
  })

  it('does nothing if the virtual host runs there', async () => {
    const [actual, other] = await Promise.all([runRmqctl(one, restart()), runRabbitmqctl(one, restart())])
    expect(actual).toEqual(other)
  })
})

describe('trace_on and trace_off', () => {
  const traced = async () => Promise.all([one, two].map(async (node) => (await get(node, 'tracing')).tracing))

  it('change the serving node', async () => {
    for (const node of [one, two]) await node.rabbitmqctl('trace_off', ...inVhost)
    await runRabbitmqctl(two, ['trace_on', ...inVhost, '-n', two.node])
    expect(await traced()).toEqual([false, true])
    expect(await runRmqctl(one, ['trace_on', ...inVhost])).toMatchObject({exitCode: 0})
    expect(await traced()).toEqual([true, true])
    expect(await runRmqctl(two, ['trace_off', ...inVhost, '-n', two.node])).toMatchObject({exitCode: 0})
    expect(await traced()).toEqual([true, false])
  })

  it('refuse -n with a node other than the serving node', async () => {
    const before = await traced()
    for (const name of ['trace_on', 'trace_off']) {
      const {exitCode, stderr} = await runRmqctl(one, [name, ...inVhost, '-n', two.node])
      expect(exitCode).toBe(69)
      expect(stderr).toBe(
        `Error: the management API switches tracing only for the serving node (${one.node}): use the URL of ${two.node}.\n`,
      )
    }
    expect(await traced()).toEqual(before)
  })
})

it('twelve runs of an administrator without an entry succeed on different nodes, and leave none', async () => {
  await callApi(one, 'PUT', '/users/oncall', {password: 's3cret', tags: 'administrator'})
  onTestFinished(async () => void (await callApi(one, 'DELETE', '/users/oncall')))
  await callApi(one, 'PUT', `/queues/${v}/jobs`, {durable: true})
  const env = {RMQCTL_USERNAME: 'oncall', RMQCTL_PASSWORD: 's3cret'}
  const publish = (id: string) => {
    const node = [one, two, three][Number(id) % 3] as Broker
    return runRmqctlInNewProcess(node, ['publish_message', ...inVhost, '--routing-key', 'jobs', id], {...asRmqctl, env})
  }
  const ids = Array.from({length: 36}, (_, id) => `${id}`)
  for (let start = 0; start < ids.length; start += 12) {
    const outcomes = await Promise.all(ids.slice(start, start + 12).map(publish))
    expect(outcomes.filter(({exitCode}) => exitCode !== 0)).toEqual([])
    expect((await callApi(one, 'GET', '/users/oncall/permissions')).body).toEqual([])
  }
  expect((await drainQueue(one, vhost, 'jobs')).sort()).toEqual(ids.sort())
})
