// @versions 4.2.5

import {beforeAll, expect, it} from 'vitest'
import type {Broker} from '../helpers/broker/index.ts'
import {measureRoundTrips} from '../helpers/counting_proxy.ts'
import {startNodes} from '../helpers/live/dedicated_brokers.ts'
import {withInstantShovels} from '../helpers/live/proxy.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

let broker: Broker
beforeAll(async () => {
  const cluster = await startNodes(1)
  broker = cluster.nodes[0]
  // This waits for the first statistics of the node.
  await runRmqctl(broker, ['status'], asRmqctl)
  return () => cluster.stop()
})

/** Up to four of these depend on timing: renewals of the lease during a wait, and polls of the new queue's count. */
const maxRoundTrips = 110

it(`convert_queues takes at most ${maxRoundTrips} round trips for a message and eight bindings`, {
  timeout: 180_000,
}, async () => {
  const keys = Array.from({length: 8}, (_, index) => `key${index}`)
  await createVhost(broker, 'shop')
  await sendRequest(broker, 'PUT', '/queues/shop/orders', {durable: true})
  for (const key of keys) await sendRequest(broker, 'POST', '/bindings/shop/e/amq.direct/q/orders', {routing_key: key})
  // After a publish to the default exchange, the command would poll its counter for seconds.
  const message = {routing_key: 'key0', payload: 'order 1', payload_encoding: 'string', properties: {message_id: 'm1'}}
  await sendRequest(broker, 'POST', '/exchanges/shop/amq.direct/publish', message)

  const convert = (url: string) => runRmqctl({...broker, url}, ['convert_queues', '-p', 'shop'], asRmqctl)
  const {result, roundTrips, requests} = await measureRoundTrips((await withInstantShovels(broker)).url, convert)
  expect(result.exitCode, result.stderr).toBe(0)
  expect(roundTrips, requests.map(({line}) => line.slice(0, 100)).join('\n')).toBeLessThanOrEqual(maxRoundTrips)

  expect(await sendRequest(broker, 'GET', '/queues/shop?disable_stats=true')).toMatchObject([
    {name: 'orders', type: 'quorum'},
  ])
  const bindings = await sendRequest(broker, 'GET', '/bindings/shop/e/amq.direct/q/orders')
  expect(bindings.map((each: {routing_key: string}) => each.routing_key).sort()).toEqual(keys)
  const get = {count: 2, ackmode: 'ack_requeue_false', encoding: 'auto'}
  expect(await sendRequest(broker, 'POST', '/queues/shop/orders/get', get)).toMatchObject([message])
})
