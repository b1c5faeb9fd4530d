// @versions 3.13.7 4.2.5 4.3

import {globSync, readFileSync} from 'node:fs'
import {expect, it, onTestFinished} from 'vitest'
import {mapConcurrently} from '../../../src/lib/parallel.ts'
import {runUntil} from '../../helpers/live/interruptions.ts'
import {drainQueue, fillQueue, rejectAll} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForMessages} from '../../helpers/live/statistics.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

const counts = {orders: 40, mails: 5, dead: 3}
const numbers = (count: number) => Array.from({length: count}, (_, index) => `${index}`)
const toArgs = (vhost: string) => ['requeue_messages', '-p', vhost, 'dead']
/** Leaves out the renewals of the claim, whose number depends on the duration of a run. */
const isWrite = (request: string) => /^(PUT|POST|DELETE) /.test(request) && !request.includes('-step-')

/** Creates a virtual host whose queue `dead` has the dead letters of two queues, and messages of its own. */
async function prepare(vhost: string, type: string): Promise<void> {
  const declare = (name: string, args: object) =>
    sendRequest(broker, 'PUT', `/queues/${vhost}/${name}`, {durable: true, arguments: args})
  await createVhost(broker, vhost)
  // It would delete the staging queues before the second run, and drop most of their messages.
  const definition = {expires: 1000, 'max-length': 1}
  await sendRequest(broker, 'PUT', `/policies/${vhost}/others`, {pattern: '^r', 'apply-to': 'queues', definition})
  await declare('dead', {'x-queue-type': type})
  for (const name of ['orders', 'mails'] as const) {
    await declare(name, {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead'})
    await fillQueue(broker, vhost, name, counts[name])
    await rejectAll(broker, vhost, name, counts[name])
  }
  await fillQueue(broker, vhost, 'dead', counts.dead)
  await waitForMessages(broker, vhost, 'dead', counts.orders + counts.mails + counts.dead)
}

/** Requeues to the end, checks every message and deletes the virtual host. @returns the number of write requests */
async function finish(vhost: string): Promise<number> {
  const {exitCode, stderr} = await runRmqctl(broker, [...toArgs(vhost), '--trace-http'], asRmqctl)
  expect(exitCode, `${vhost}: ${stderr.slice(-1000)}`).toBe(3)
  expect(stderr, vhost).toContain('Error: 3 messages have no header')
  for (const [name, count] of Object.entries(counts))
    expect(await drainQueue(broker, vhost, name), `${vhost}: ${name}`).toEqual(numbers(count))
  for (const kind of ['queues', 'exchanges', 'policies', 'parameters/shovel'])
    expect(JSON.stringify(await sendRequest(broker, 'GET', `/${kind}/${vhost}?columns=name`)), vhost).not.toContain(
      'rmqctl-',
    )
  await sendRequest(broker, 'DELETE', `/vhosts/${vhost}`)
  return stderr.split('\n').filter(isWrite).length
}

/** A shovel that crashes and restarts sends its messages again, and only the log of the broker shows that. */
const listShovelFailures = () =>
  globSync(`${broker.directory}/*/log/*.log`)
    .flatMap((file) => readFileSync(file, 'utf8').split('\n'))
    .filter((line) => /internal error in channel|\[error\] \S+ Shovel /.test(line))
    .slice(-5)

it.each(['classic', 'quorum'])(
  'a requeue from a %s queue that is killed at any write is finished by the next run, once and in order',
  {timeout: 1_200_000},
  async (type) => {
    await prepare(type, type)
    const writeCount = await finish(type)
    expect(writeCount).toBeGreaterThan(20)
    await mapConcurrently(numbers(writeCount), async (step) => {
      const vhost = `${type}-${step}`
      await prepare(vhost, type)
      let remaining = Number(step)
      const trigger = {test: (request: string) => isWrite(request) && remaining-- === 0}
      const {output} = await runUntil(broker, toArgs(vhost), trigger, (kill) => kill())
      await finish(vhost).catch((error) => {
        error.message += `\nShovel failures: ${listShovelFailures().join('\n') || 'none'}\nThe killed run: ${output}`
        throw error
      })
    })
  },
)

it('doctor reports the messages that a killed requeue has staged', async () => {
  const vhost = 'staged'
  await prepare(vhost, 'classic')
  onTestFinished(() => sendRequest(broker, 'DELETE', `/vhosts/${vhost}`))
  await runUntil(broker, toArgs(vhost), /^PUT .*orders\.rmqctl/, (kill) => kill())
  const diagnose = async () => (await runRmqctl(broker, ['doctor', '-p', vhost, '--verbose'], asRmqctl)).stdout
  await expect.poll(diagnose, {timeout: 60_000}).toMatch(/holds 40 messages from "dead".*messages-in-staging-queue/)
})
