// @versions 3.10.8 4.2.5 4.3

import {beforeAll, describe, expect, it, onTestFinished} from 'vitest'

import type {Broker, Cluster} from '../../helpers/broker/index.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {
  createConsumedQueue,
  getConnectionLimit,
  ids,
  listJournalNames,
  runUntil,
} from '../../helpers/live/interruptions.ts'
import {clusterPollOptions, takeDown} from '../../helpers/live/nodes.ts'
import {drainQueue} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

let cluster: Cluster
let first: Broker
let third: Broker
beforeAll(async () => {
  cluster = await startNodes(3)
  ;[first, , third] = cluster.nodes as [Broker, Broker, Broker]
  return () => cluster.stop()
})

const rmqctl = (...args: string[]) => runRmqctl(first, args, asRmqctl)
/** On 3.10.8, a queue with a consumer stays classic without --ignore-clients. */
const convert = (vhost: string) => ['convert_queues', '-p', vhost, '--disconnect', '--ignore-clients']

/** The first request after the users have been blocked. */
const afterBlocking = /^PUT \/api\/policies\/[^/]+\/rmqctl-queue/

/** Kills the third node. @returns a function that restarts it, which the end of the test calls otherwise */
async function killThird(): Promise<() => Promise<void>> {
  await takeDown(third, 'kill -9', first)
  let restart: Promise<void> | undefined
  return () => (restart ??= cluster.restart(third))
}

async function expectConverted(vhost: string): Promise<void> {
  expect(await getConnectionLimit(first, vhost)).toBe(7)
  expect(await listJournalNames(first)).toEqual([])
  expect(await sendRequest(first, 'GET', `/queues/${vhost}/orders`)).toMatchObject({type: 'quorum'})
  expect(new Set(await drainQueue(first, vhost, 'orders'))).toEqual(new Set(ids))
}

describe('when the node with the lease is killed', () => {
  /** Converts through the third node, which is killed after the users are blocked. */
  async function convertThroughThird(vhost: string, otherUrls: string[] = []) {
    let restart = async () => {}
    onTestFinished(() => restart())
    const onTrigger = async (kill: () => void) => {
      if (otherUrls.length === 0) kill()
      restart = await killThird()
    }
    return {...(await runUntil(third, convert(vhost), afterBlocking, onTrigger, otherUrls)), restart}
  }

  it('a run through another node takes over', async () => {
    await createConsumedQueue(first, 'taken')
    await convertThroughThird('taken')
    expect(await getConnectionLimit(first, 'taken')).toBe(0)
    expect((await rmqctl('doctor', '-p', 'taken')).stdout).toContain('apply --abort -p taken')
    expect(await rmqctl(...convert('taken'))).toMatchObject({exitCode: 0})
    await expectConverted('taken')
  })

  it('a run that has a second URL keeps the lease and finishes', async () => {
    await createConsumedQueue(first, 'kept')
    expect(await convertThroughThird('kept', [first.url])).toMatchObject({exitCode: 0})
    await expectConverted('kept')
  })

  it('--abort unblocks the users although the queue is down too, and reports where the messages are', async () => {
    await createConsumedQueue(third, 'aborted')
    let restart = async () => {}
    onTestFinished(() => restart())
    await runUntil(third, convert('aborted'), /^DELETE \/api\/queues\/aborted\/orders/, async (kill) => {
      kill()
      restart = await killThird()
    })
    const {exitCode, stdout} = await rmqctl('convert_queues', '-p', 'aborted', '--abort')
    expect(stdout).toMatch(/is unfinished: an unknown number of messages in 'orders', 100 messages in 'rmqctl-queue-/)
    expect(stdout).toContain(third.node)
    expect(exitCode).toBe(3)
    expect(await getConnectionLimit(first, 'aborted')).toBe(7)

    await restart()
    const listQueues = () => sendRequest(first, 'GET', '/queues/aborted?disable_stats=true&columns=state')
    const running = {state: expect.stringMatching(/^(running|live)$/)}
    await expect.poll(listQueues, clusterPollOptions).toEqual([running, running])
    expect(await rmqctl('convert_queues', '-p', 'aborted', '--abort')).toMatchObject({exitCode: 0})
    expect(await listJournalNames(first)).toEqual([])
    expect(new Set(await drainQueue(first, 'aborted', 'orders'))).toEqual(new Set(ids))
  })
})
