// @versions 3.13.7 4.2.5 4.3

import {expect, it, onTestFinished} from 'vitest'
import {startNodes} from '../helpers/live/dedicated_brokers.ts'
import {sendRequest} from '../helpers/live/requests.ts'

it('the winner among policies of equal priority stays, whichever node updates them', async () => {
  const cluster = await startNodes(3)
  onTestFinished(() => cluster.stop())
  const [first] = cluster.nodes
  const names = Array.from({length: 12}, (_, index) => `q${index}`)
  const setPolicies = async (node: typeof first, limit: number) => {
    for (const name of names)
      for (const prefix of ['a', 'b'])
        await sendRequest(node, 'PUT', `/policies/%2F/${prefix}-${name}`, {
          pattern: `^${name}$`,
          definition: {'max-length': limit},
        })
    return sendRequest(node, 'GET', '/queues?columns=name,policy&disable_stats=true&sort=name')
  }
  for (const name of names) await sendRequest(first, 'PUT', `/queues/%2F/${name}`, {durable: true})
  const winners: {policy: string}[] = await setPolicies(first, 10)
  expect(new Set(winners.map(({policy}) => policy[0]))).toEqual(new Set(['a', 'b']))
  for (const [index, node] of cluster.nodes.entries()) expect(await setPolicies(node, 20 + index)).toEqual(winners)
}, 300_000)
