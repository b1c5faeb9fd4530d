// @versions 4.2.5

import {writeFileSync} from 'node:fs'
import {join} from 'node:path'

import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import type {StartedBroker} from '../helpers/broker/index.ts'
import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {GuideRunner} from '../helpers/live/guide_runner.ts'
import {Icinga} from '../helpers/live/icinga.ts'
import {fillQueue} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {parseCodeBlocks, readSection} from '../helpers/pages.ts'

const page = readSection('docs/guides/troubleshooting.md', 'Monitor with Nagios or Icinga')
const icinga = new Icinga()
const passwordFile = join(icinga.directory, 'rabbitmq-password')
let broker: StartedBroker

/** Waits for the state of a host or service, and returns the output of its check. */
async function awaitState(name: string, state: string): Promise<string | undefined> {
  await expect.poll(() => icinga.readResult(name)).toMatchObject({state})
  return icinga.readResult(name)?.output
}

beforeAll(async () => {
  broker = await startNode()
  await createVhost(broker, 'orders')
  await sendRequest(broker, 'PUT', '/queues/orders/invoices', {durable: true})

  const guide = new GuideRunner(broker, page)
  const createUser = guide.steps.find(({script}) => script.includes('add_user'))?.script ?? 'false'
  expect(await guide.run(createUser).finally(guide.remove)).toMatchObject({exitCode: 0})

  writeFileSync(passwordFile, 'change-me\n', {mode: 0o600})
  const objects = parseCodeBlocks(page).find(({language}) => language === 'icinga2')?.text ?? ''
  await icinga.start(
    objects
      .replace('"/usr/bin/rmqctl"', `"${process.execPath}", "${icinga.program}"`)
      .replace('/etc/icinga2/rabbitmq-password', passwordFile)
      .replace('https://mq.example:15671', broker.url),
  )
})
afterAll(async () => {
  await icinga.stop()
  await broker?.stop()
})

// Each test leaves the broker in a worse state.
describe('the Icinga 2 objects of the monitoring guide', () => {
  it('report a healthy broker as up and OK', async () => {
    expect(await awaitState('mq', 'UP')).toBe('RABBITMQ OK - Ping succeeded ')
    expect(await awaitState('invoices', 'OK')).toContain("Queue 'invoices' in vhost 'orders' is as expected")
    expect(await awaitState('health', 'OK')).toContain('No problems found')
  })

  it('report a growing queue as WARNING, with its length and thresholds as metrics', async () => {
    await fillQueue(broker, 'orders', 'invoices', 101)
    expect(await awaitState('invoices', 'WARNING')).toContain('more than 100')
    const readMetric = (name: string) =>
      icinga.metrics.get(`icinga2.mq.services.invoices.rmqctl.perfdata.messages.${name}`)
    await expect.poll(() => ['value', 'warn', 'crit'].map(readMetric)).toEqual([101, 100, 1000])
  })

  it('report a long queue as CRITICAL, and its lack of consumers as WARNING', async () => {
    await fillQueue(broker, 'orders', 'invoices', 900)
    expect(await awaitState('invoices', 'CRITICAL')).toContain('more than 1000')
    expect(await awaitState('health', 'WARNING')).toContain('"invoices"')
  })

  it('report a wrong password as UNKNOWN, without showing it', async () => {
    writeFileSync(passwordFile, 'hunter2\n')
    for (const service of ['invoices', 'health']) expect(await awaitState(service, 'UNKNOWN')).not.toContain('hunter2')
    await awaitState('mq', 'DOWN')
  })

  it('report an unreachable broker as UNKNOWN', async () => {
    await broker.stop()
    await expect
      .poll(() => icinga.readResult('invoices'))
      .toEqual({state: 'UNKNOWN', output: expect.stringContaining('refused')})
  })
})
