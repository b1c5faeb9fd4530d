// @versions 4.2.5

import {describe, expect, it} from 'vitest'
import {measureRoundTrips} from '../helpers/counting_proxy.ts'
import {withInstantShovels} from '../helpers/live/proxy.ts'
import {drainQueue, fillQueue, rejectAll} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

/** Runs a command that returns `count` dead letters from `dead` to `jobs`, which has no lasting exchange yet. */
async function measure(vhost: string, count: number, args: string[]) {
  await createVhost(broker, vhost)
  const deadLettering = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead'}
  await sendRequest(broker, 'PUT', `/queues/${vhost}/dead`, {durable: true})
  await sendRequest(broker, 'PUT', `/queues/${vhost}/jobs`, {durable: true, arguments: deadLettering})
  await fillQueue(broker, vhost, 'jobs', count)
  await rejectAll(broker, vhost, 'jobs', count)
  const run = (url: string) => runRmqctl({...broker, url}, [...args, '-p', vhost], asRmqctl)
  const {result, roundTrips, requests} = await measureRoundTrips((await withInstantShovels(broker)).url, run)
  expect(result).toMatchObject({exitCode: 0, stderr: ''})
  expect(await drainQueue(broker, vhost, 'jobs')).toEqual(Array.from({length: count}, (_, index) => `${index}`))
  await sendRequest(broker, 'DELETE', `/vhosts/${vhost}`)
  const lines = requests.map(({line}) => line.slice(0, 100))
  const shovelCount = lines.filter((line) => line.startsWith('PUT /api/parameters/shovel/')).length
  return {roundTrips, shovelCount, trace: lines.join('\n')}
}

describe.each([
  {args: ['move_messages', 'dead', 'jobs'], target: 18, perChunk: 4, shovelsPerChunk: 1},
  {args: ['requeue_messages', 'dead'], target: 35, perChunk: 10, shovelsPerChunk: 2},
])('$args.0', ({args, target, perChunk, shovelsPerChunk}) => {
  it(`takes at most ${target} round trips for one message`, async () => {
    const {roundTrips, trace} = await measure('single', 1, args)
    expect(roundTrips, trace).toBeLessThanOrEqual(target)
  })

  it(`takes at most ${perChunk} more for each further chunk of --rate`, async () => {
    const {roundTrips, shovelCount, trace} = await measure('paced', 5, [...args, '--rate', '1'])
    const furtherCount = shovelCount / shovelsPerChunk - 1
    expect(furtherCount).toBeGreaterThan(0)
    expect(roundTrips, trace).toBeLessThanOrEqual(target + furtherCount * perChunk)
  })
})
