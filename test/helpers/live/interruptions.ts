import {once} from 'node:events'

import amqp from 'amqplib'
import {expect, onTestFinished} from 'vitest'

import type {Broker, CommandOutcome} from '../broker/index.ts'
import {InterceptingProxy} from '../intercepting_proxy.ts'
import {recordRun} from './last_run.ts'
import {fillQueueByExchange} from './queue_messages.ts'
import {createVhost, sendRequest} from './requests.ts'
import {waitForConsumers} from './statistics.ts'
import {asRmqctl, spawnRmqctl} from './tools.ts'

export const ids = Array.from({length: 100}, (_, id) => `${id}`)

/**
 * Creates a virtual host with the queue `orders` on a node. The queue has messages, a binding, and a consumer that
 * acknowledges none. The consumer's user has the name of the virtual host, and a connection limit of 7.
 */
export async function createConsumedQueue(node: Broker, vhost: string): Promise<void> {
  await sendRequest(node, 'PUT', `/users/${vhost}`, {password: 's3cret', tags: ''})
  await sendRequest(node, 'PUT', `/user-limits/${vhost}/max-connections`, {value: 7})
  await createVhost(node, vhost, ['guest', vhost])
  await sendRequest(node, 'PUT', `/queues/${vhost}/orders`, {durable: true})
  await sendRequest(node, 'POST', `/bindings/${vhost}/e/amq.topic/q/orders`, {routing_key: 'paid'})
  await fillQueueByExchange(node, vhost, 'orders', ids.length)
  await startConsumer(node, vhost, vhost, 's3cret')
}

/** Consumes from `orders` without acknowledging, and waits until the API shows it. */
export async function startConsumer(node: Broker, vhost: string, username: string, password: string) {
  const connection = await amqp.connect({hostname: '127.0.0.1', port: node.amqpPort, vhost, username, password})
  connection.on('error', () => {})
  const close = () => connection.close().catch(() => {})
  onTestFinished(close)
  await (await connection.createChannel()).consume('orders', () => {})
  await waitForConsumers(node, vhost, ['orders'])
  return close
}

export const getConnectionLimit = async (node: Broker, user: string): Promise<number> =>
  (await sendRequest(node, 'GET', `/user-limits/${user}`))[0].value['max-connections']

export const listJournalNames = async (node: Broker): Promise<string[]> =>
  (await sendRequest(node, 'GET', '/global-parameters'))
    .map(({name}: {name: string}) => name)
    .filter((name: string) => name.startsWith('rmqctl-'))

/**
 * Runs rmqctl through a reverse proxy, which holds the first request that matches until `onTrigger` has resolved.
 *
 * @param onTrigger gets a function that kills rmqctl; the request is then not forwarded
 * @param otherUrls further endpoints, to which rmqctl can fail over
 */
export async function runUntil(
  node: Broker,
  args: string[],
  trigger: Pick<RegExp, 'test'>,
  onTrigger: (kill: () => void) => Promise<void> | void,
  otherUrls: string[] = [],
) {
  const proxy = new InterceptingProxy(node.url)
  let triggered: Promise<void> | undefined
  const url = await proxy.http(async (request, response) => {
    if (trigger.test(`${request.method} ${request.url}`)) {
      triggered ??= Promise.resolve(onTrigger(() => child.kill('SIGKILL')))
      await triggered
    }
    const forwarded = child.killed ? undefined : await proxy.forward(request).catch(() => undefined)
    if (forwarded) response.writeHead(forwarded.status, forwarded.headers).end(forwarded.body)
    else response.writeHead(502).end()
  })
  const child = spawnRmqctl({...node, url: [url, ...otherUrls].join()}, args, asRmqctl)
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk))
  const [exitCode] = await once(child, 'close')
  recordRun(args, exitCode, output)
  await triggered
  await proxy.close()
  expect(triggered, `no request matched: ${output}`).toBeDefined()
  return {exitCode, output}
}

/** Returns the option with which a refusal suggests confirming a journal. */
export function readConfirmation({exitCode, stderr}: CommandOutcome): string[] {
  expect({exitCode, stderr}).toEqual({exitCode: 2, stderr: expect.stringContaining('--trust-journal')})
  return /--trust-journal \w+/.exec(stderr)?.[0].split(' ') ?? []
}
