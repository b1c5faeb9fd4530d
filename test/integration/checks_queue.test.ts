import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {api} from '../helpers/broker/api.js'
import {broker} from '../helpers/live/shared_broker.js'
import {linkTo, ours, startedOurs} from '../helpers/live/tools.js'

const vhost = 'await'
/** The links of an earlier file are gone. */
const ownName = () => ({link: linkTo('rmqctl')})
const publish = (queue: string) =>
  api(broker, 'POST', `/exchanges/${vhost}/amq.default/publish`, {
    properties: {delivery_mode: 2},
    routing_key: queue,
    payload: 'x',
    payload_encoding: 'string',
  })

beforeAll(() => api(broker, 'PUT', `/vhosts/${vhost}`, {}))
afterAll(() => api(broker, 'DELETE', `/vhosts/${vhost}`))

describe.each(['classic', 'quorum'])('a %s queue', (type) => {
  beforeAll(async () => {
    await api(broker, 'PUT', `/queues/${vhost}/${type}`, {durable: true, arguments: {'x-queue-type': type}})
    await publish(type)
  })

  it('is awaited until it is empty, and neither less nor much longer', async () => {
    const words = ['-p', vhost, type]
    await startedOurs(broker, ['await', '-t', '60', 'check_queue', ...words, 'messages=1'], ownName())
    let isPurged = false
    const waiting = startedOurs(broker, ['await', '-t', '120', 'check_queue', ...words, 'messages=0'], ownName()).then(
      (outcome) => ({...outcome, isPurged, endedAt: Date.now()}),
    )
    const early = await ours(broker, ['check_queue', ...words, 'messages=0'], ownName())
    expect(early).toMatchObject({exitCode: 69, stderr: expect.stringContaining('messages is 1, not 0')})
    // The first look must be before the purge.
    await startedOurs(broker, ['await', '-t', '60', 'check_queue', ...words, 'messages=1'], ownName())
    isPurged = true
    await api(broker, 'DELETE', `/queues/${vhost}/${type}/contents`)
    const purgedAt = Date.now()
    const {endedAt, ...outcome} = await waiting
    expect(outcome).toMatchObject({exitCode: 0, stderr: '', isPurged: true})
    // It takes 6 to 7 seconds on an idle machine.
    expect(endedAt - purgedAt).toBeLessThan(9000)
    expect(await ours(broker, ['check_queue', ...words, 'messages=0', `type=${type}`], ownName())).toMatchObject({
      exitCode: 0,
    })
  })
})
