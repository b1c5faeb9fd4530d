// @versions 3.13.7 4.2.5

import {beforeAll, expect, it} from 'vitest'
import type {Broker} from '../helpers/broker/index.ts'
import {meetsMinVersion} from '../helpers/broker/versions.ts'
import {measureCost, measureRoundTrips} from '../helpers/counting_proxy.ts'
import {writeDefinitionsFile} from '../helpers/definitions_file.ts'
import {startNodes} from '../helpers/live/dedicated_brokers.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {addNeighbours, addTenants} from './unrelated.ts'

let broker: Broker
beforeAll(async () => {
  const cluster = await startNodes(1)
  broker = cluster.nodes[0]
  const closeTenants = await addTenants(broker)
  await addNeighbours(broker, '/')
  return async () => {
    await closeTenants()
    await cluster.stop()
  }
})

const runThrough =
  (...args: string[]) =>
  async (url: string) => {
    const {exitCode, stdout, stderr} = await runRmqctl({...broker, url}, args, asRmqctl)
    expect(exitCode, stderr).toBe(0)
    return stdout
  }

it('dump sends three requests for each virtual host, and no listing of all bindings', async () => {
  const vhosts = await sendRequest(broker, 'GET', '/vhosts')
  const {requests} = await measureCost(broker.url, runThrough('dump'))
  expect(requests.length).toBeLessThanOrEqual(3 * vhosts.length + 20)
  expect(requests.filter(({line}) => /^GET \/api\/(bindings|definitions)(\?|$)/.test(line))).toEqual([])
})

// 4.x cannot export the last of them alone.
it.each(['plain', 'ä', '日'])('export_definitions -p %s has its part of the complete export', async (name) => {
  const vhost = encodeURIComponent(name)
  await sendRequest(broker, 'PUT', `/vhosts/${vhost}`, {description: 'ö', tags: 'a,b'})
  await sendRequest(broker, 'PUT', `/vhost-limits/${vhost}/max-queues`, {value: 9})
  await sendRequest(broker, 'PUT', `/operator-policies/${vhost}/p`, {pattern: 'x', definition: {'max-length': 5}})
  await sendRequest(broker, 'PUT', `/queues/${vhost}/q`, {durable: true, arguments: {'x-queue-type': 'quorum'}})
  await sendRequest(broker, 'POST', `/bindings/${vhost}/e/amq.topic/q/q`, {routing_key: '#'})
  const all = JSON.parse(await runThrough('export_definitions', '-')(broker.url))
  const part = JSON.parse(await runThrough('export_definitions', '-', '-p', name)(broker.url))
  for (const category of ['vhosts', 'parameters', 'policies', 'queues', 'exchanges', 'bindings'])
    expect(part[category]).toEqual(
      all[category].filter((item: Record<string, string>) => (item.vhost ?? item.name) === name),
    )
})

it('update_policy queries no queue if the policy matches none', async () => {
  await sendRequest(broker, 'PUT', '/policies/%2F/unused', {pattern: '^none$', definition: {'max-length': 5}})
  const {requests} = await measureCost(broker.url, runThrough('update_policy', 'unused', 'max-length=1'))
  expect(requests.filter(({line}) => /enable_queue_totals|\/bindings/.test(line))).toEqual([])
})

it('diff of a small file takes few round trips', async () => {
  await sendRequest(broker, 'PUT', '/vhosts/small', {})
  const file = writeDefinitionsFile(
    '{exchanges: [{name: e}], queues: [{name: q}], bindings: [{source: e, destination: q}]}',
  )
  const {roundTrips, requests} = await measureRoundTrips(broker.url, runThrough('diff', '-p', 'small', file))
  expect(roundTrips, requests.map(({line}) => line.slice(0, 100)).join('\n')).toBeLessThanOrEqual(7)
})

it('apply of a small file takes few round trips', async () => {
  await sendRequest(broker, 'PUT', '/vhosts/news', {})
  const file = writeDefinitionsFile(
    '{exchanges: [{name: e}], queues: [{name: q}], bindings: [{source: e, destination: q}]}',
  )
  const {roundTrips, requests} = await measureRoundTrips(broker.url, runThrough('apply', '-p', 'news', file))
  // With Mnesia, the type of the binding's exchange takes one more.
  const target = meetsMinVersion('4.2', broker.version) ? 13 : 14
  expect(roundTrips, requests.map(({line}) => line.slice(0, 100)).join('\n')).toBeLessThanOrEqual(target)
})
