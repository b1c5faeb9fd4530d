// @versions 3.10.8 4.2.5 4.3

import {beforeAll, describe, expect, it, onTestFinished} from 'vitest'

import type {Broker} from '../../helpers/broker/index.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {ids, runUntil} from '../../helpers/live/interruptions.ts'
import {clusterPollOptions, runCtl, takeDown} from '../../helpers/live/nodes.ts'
import {drainQueue, fillQueueByExchange} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

let first: Broker
let third: Broker
beforeAll(async () => {
  const cluster = await startNodes(3)
  ;[first, , third] = cluster.nodes as [Broker, Broker, Broker]
  return () => cluster.stop()
})

/** Creates a quorum queue with messages. @returns the command that replaces it */
async function createQueue(vhost: string, groupSize: number): Promise<string[]> {
  const args = {'x-queue-type': 'quorum', 'x-quorum-initial-group-size': groupSize}
  await createVhost(first, vhost)
  await sendRequest(first, 'PUT', `/queues/${vhost}/orders`, {durable: true, arguments: args})
  await fillQueueByExchange(first, vhost, 'orders', ids.length)
  await expect.poll(() => sendRequest(first, 'GET', `/vhosts/${vhost}/channels`), clusterPollOptions).toEqual([])
  const queues = [{vhost, name: 'orders', arguments: {...args, 'x-note': 'new'}}]
  return ['apply', '--replace', writeDefinitionsFile(JSON.stringify({queues}))]
}

describe('while a node is down, a quorum queue', () => {
  it('with a replica there is not replaced, even if the node stops after the plan', async () => {
    const command = await createQueue('replicated', 3)
    onTestFinished(async () => void (await runCtl(third, 'start_app')))
    const refusal = expect.stringContaining(`has a replica on node ${third.node}`)
    const outcome = await runUntil(first, command, /^PUT \/api\/exchanges\/.*-out/, () =>
      takeDown(third, 'stop_app', first),
    )
    expect(outcome).toEqual({exitCode: 2, output: refusal})
    expect(await runRmqctl(first, [...command, '--dry-run'], asRmqctl)).toMatchObject({exitCode: 2, stderr: refusal})
    expect(new Set(await drainQueue(first, 'replicated', 'orders'))).toEqual(new Set(ids))
  })

  it('without one is replaced, and its temporary queue has none there either', async () => {
    const command = await createQueue('local', 1)
    onTestFinished(async () => void (await runCtl(third, 'start_app')))
    await takeDown(third, 'stop_app', first)
    let members: string[] = []
    const {exitCode} = await runUntil(first, command, /^DELETE \/api\/queues\/local\/orders/, async () => {
      const listed: {name: string; members: string[]}[] = await sendRequest(first, 'GET', '/queues/local')
      members = listed.find(({name}) => name.startsWith('rmqctl-queue-'))?.members ?? []
    })
    expect([exitCode, members.length, members.includes(third.node)]).toEqual([0, 2, false])
    expect(new Set(await drainQueue(first, 'local', 'orders'))).toEqual(new Set(ids))
  })
})
