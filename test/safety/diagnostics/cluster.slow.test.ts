// @versions 3.10.8 4.2.5 4.3

import {once} from 'node:events'
import amqp from 'amqplib'
import {afterAll, expect, it, onTestFinished, vi} from 'vitest'

import {shellJoin} from '../../../src/lib/shell_quote.ts'
import type {Broker} from '../../helpers/broker/index.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {applySuggestion, runDoctor, runSuggestion, waitForFinding} from '../../helpers/live/doctor.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl, spawnRmqctl} from '../../helpers/live/tools.ts'

const cluster = await startNodes(3)
afterAll(() => cluster.stop())
const [first, second] = cluster.nodes as [Broker, Broker, Broker]

const send = (method: string, path: string, body?: object) => sendRequest(first, method, path, body)
const listFindings = async (name: string) => (await runDoctor(first)).findings.filter(({rule}) => rule === name)
const {prefix, bin, env} = first.tools
const settings = Object.entries({...env, PATH: `${bin}:${env.PATH}`}).map(([name, value]) => `${name}=${value}`)
const viaEnv = {RMQCTL_VIA: shellJoin(['env', '-i', ...settings, ...prefix])}
const pollOptions = {timeout: 180_000, interval: 1000}

/** Waits until the cluster has opened over 50 connections per second in every five seconds of a period. */
const waitForChurn = (seconds: number) =>
  vi.waitUntil(async () => {
    const query = `lengths_age=${seconds + 10}&lengths_incr=5&msg_rates_age=${seconds + 10}&msg_rates_incr=5`
    const {churn_rates: rates} = await send('GET', `/overview?${query}`)
    const counts: number[] = rates.connection_created_details.samples.map(({sample}: {sample: number}) => sample)
    return counts.slice(2).every((older, index) => Number(counts[index + 1]) - older > 250)
  }, pollOptions)

it('doctor finds a stream with one replica, and its command adds one', async () => {
  const declare = (name: string, args: object) =>
    send('PUT', `/queues/%2F/${name}`, {durable: true, arguments: {'x-queue-type': 'stream', ...args}})
  await declare('replicated', {})
  await declare('lonely', {'x-initial-cluster-size': 1})
  await vi.waitUntil(async () => (await send('GET', '/queues/%2F/lonely')).members, pollOptions)
  expect(await listFindings('single-replica')).toMatchObject([{severity: 'warning', objects: [{name: 'lonely'}]}])
  await applySuggestion(first, 'single-replica', undefined, viaEnv)
  expect(await listFindings('single-replica')).toEqual([])
})

it('says that tracing is a setting of each node, except to the scripts of rabbitmqctl', async () => {
  for (const argv of [['trace_off'], ['list_vhosts', 'name', 'tracing']]) {
    expect((await runRmqctl(second, argv, asRmqctl)).stderr).toContain(`own tracing, and this is ${second.node}`)
    expect((await runRmqctl(second, argv)).stderr).toBe('')
  }
  expect((await runRmqctl(second, ['list_vhosts'], asRmqctl)).stderr).toBe('')
})

it('doctor finds the tracing of a killed trace_tail once its queue has expired', async () => {
  const child = spawnRmqctl(first, ['trace_tail', '--enable'], asRmqctl)
  onTestFinished(() => void child.kill())
  let stderr = ''
  child.stderr.setEncoding('utf8').on('data', (text) => {
    stderr += text
  })
  await expect.poll(() => stderr, pollOptions).toContain(`only for the clients of ${first.node}`)
  expect(await sendRequest(second, 'GET', '/vhosts/%2F')).toMatchObject({tracing: false})
  expect(await listFindings('idle-tracing')).toEqual([])
  child.kill('SIGKILL')
  await once(child, 'close')
  await applySuggestion(first, 'idle-tracing')
  expect(await send('GET', '/vhosts/%2F')).toMatchObject({tracing: false})
  expect(JSON.stringify(await send('GET', '/queues?columns=name'))).not.toContain('rmqctl-trace-')
})

it('doctor finds clients that open a connection for each message, but not in their first seconds', async () => {
  let isRunning = true
  const churn = async ({amqpUrl}: Broker) => {
    while (isRunning) await (await amqp.connect(amqpUrl, {noDelay: true})).close()
  }
  const clients = Promise.all(cluster.nodes.map(churn))
  onTestFinished(async () => {
    isRunning = false
    await clients
  })
  await waitForChurn(10)
  expect(await listFindings('connection-churn')).toEqual([])
  const finding = await waitForFinding(first, 'connection-churn')
  expect(finding.severity).toBe('warning')
  expect((await runSuggestion(first, finding, viaEnv)).stdout).toContain("user 'guest' authenticated")
  const [, rate] = /\(([\d,.]+) new\/s\)/.exec((await runRmqctl(first, ['top'], asRmqctl)).stdout) ?? []
  expect(Number(rate?.replace(',', ''))).toBeGreaterThan(25)
})

it('doctor does not take a long publish_message for such clients', async () => {
  await send('PUT', '/queues/%2F/sink', {durable: true})
  const args = ['publish_message', '--from', '-', '--concurrency', '4']
  const child = spawnRmqctl(first, args, asRmqctl)
  onTestFinished(() => void child.kill('SIGKILL'))
  const message = {exchange: '', routing_key: 'sink', properties: {}, payload: 'x', payload_encoding: 'string'}
  child.stdin.on('error', () => {}).end(`${JSON.stringify(message)}\n`.repeat(200_000))
  await vi.waitUntil(async () => (await send('GET', '/queues/%2F/sink')).message_stats?.publish > 3000, pollOptions)
  await waitForChurn(60)
  expect(await listFindings('connection-churn')).toEqual([])
  expect(child.exitCode).toBeNull()
})
