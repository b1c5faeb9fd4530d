import {once} from 'node:events'
import amqp from 'amqplib'
import {afterAll, beforeAll, describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {drainQueue} from '../helpers/live/queue_messages.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl, spawnRmqctl} from '../helpers/live/tools.ts'

const vhost = 'tail/ä "1"'
const v = encodeURIComponent(vhost)

beforeAll(async () => {
  await callApi(broker, 'PUT', `/vhosts/${v}`, {})
  await callApi(broker, 'PUT', `/permissions/${v}/guest`, {configure: '.*', write: '.*', read: '.*'})
  await rmqctl('declare_queue', 'invoices')
  await rmqctl('declare_binding', '--routing-key', 'invoice.#', 'amq.topic', 'invoices')
})
afterAll(() => callApi(broker, 'DELETE', `/vhosts/${v}`))

const rmqctl = (...args: string[]) => runRmqctl(broker, ['-q', '-p', vhost, ...args], asRmqctl)
const queueNames = async () =>
  (await callApi(broker, 'GET', `/queues/${v}?columns=name&disable_stats=true`)).body.map(
    ({name}: {name: string}) => name,
  )
const isTracing = async () => (await callApi(broker, 'GET', `/vhosts/${v}`)).body.tracing

/** Starts trace_tail, waits until it is ready, runs an action, and waits until it exits. */
async function tail(args: string[], act: () => Promise<unknown>, signal?: NodeJS.Signals) {
  const before = (await queueNames()).length
  const child = spawnRmqctl(broker, ['trace_tail', '-q', '-p', vhost, ...args], asRmqctl)
  let stdout = ''
  child.stdout.setEncoding('utf8').on('data', (text) => {
    stdout += text
  })
  const closed = once(child, 'close')
  onTestFinished(() => void child.kill())
  const bindings = async () => (await callApi(broker, 'GET', `/bindings/${v}`)).body
  await expect.poll(queueNames).toHaveLength(before + 1)
  const isTraceBinding = ({source, destination}: Record<string, string>) =>
    source !== '' && destination?.startsWith('rmqctl-')
  await expect.poll(async () => (await bindings()).some(isTraceBinding)).toBe(true)
  await act()
  if (signal) {
    await expect.poll(() => stdout).not.toBe('')
    child.kill(signal)
  }
  const [exitCode, endedBy] = await closed
  return {exitCode, endedBy, stdout}
}

const publish = (text: string, key = 'invoice.created') =>
  rmqctl('publish_message', '--exchange', 'amq.topic', '--routing-key', key, text)

describe('trace_tail', {timeout: 120_000}, () => {
  it('exits with 69 if tracing is off, and names trace_on', async () => {
    expect(await rmqctl('trace_tail')).toMatchObject({exitCode: 69, stderr: expect.stringContaining('run trace_on')})
    expect(await queueNames()).toEqual(['invoices'])
  })

  it('prints what is published and delivered, and turns tracing off again', async () => {
    const outcome = await tail(['--enable', '--count', '2'], async () => {
      expect(await isTracing()).toBe(true)
      await publish('one\ntwo')
      await drainQueue(broker, vhost, 'invoices')
    })
    expect(outcome).toEqual({
      exitCode: 0,
      endedBy: null,
      stdout: [
        'published  amq.topic  invoice.created  -> invoices  "one\\ntwo"',
        'delivered  amq.topic  invoice.created  <- invoices  "one\\ntwo"',
        '',
      ].join('\n'),
    })
    expect([await isTracing(), await queueNames()]).toEqual([false, ['invoices']])
  })

  it('filters by event, exchange or queue', async () => {
    await rmqctl('trace_on')
    const act = async () => {
      await rmqctl('publish_message', '--routing-key', 'invoices', 'direct')
      await publish('topic')
      await drainQueue(broker, vhost, 'invoices')
    }
    const linesOf = async (...args: string[]) => (await tail(args, act)).stdout.trimEnd().split('\n')
    expect(await linesOf('--published', 'amq.topic', '--count', '1')).toEqual([
      expect.stringMatching(/^published.*topic$/),
    ])
    expect(await linesOf('--delivered', '--count', '2')).toEqual([
      expect.stringMatching(/^delivered.*direct$/),
      expect.stringMatching(/^delivered.*topic$/),
    ])
    expect(await isTracing()).toBe(true)
    expect((await rmqctl('trace_tail', '--published', 'wrnog')).exitCode).toBe(65)
    expect((await rmqctl('trace_tail', '--delivered', 'wrnog')).exitCode).toBe(65)
    await rmqctl('trace_off')
  })

  it('follows an exchange without tracing until Ctrl-C, and leaves nothing', async () => {
    const act = () => publish('{"id":7}').then(() => publish('no', 'order.created'))
    const args = ['--exchange', 'amq.topic:invoice.#', '--formatter', 'json']
    const {endedBy, stdout} = await tail(args, act, 'SIGINT')
    expect({endedBy, ...JSON.parse(stdout)}).toMatchObject({
      endedBy: 'SIGINT',
      event: 'published',
      exchange: 'amq.topic',
      routing_key: 'invoice.created',
      payload: '{"id":7}',
    })
    expect([await isTracing(), await queueNames()]).toEqual([false, ['invoices']])
  })

  it('shows the unroutable messages of a direct exchange with --enable, and says so without', async () => {
    await rmqctl('declare_binding', '--routing-key', 'paid', 'amq.direct', 'invoices')
    const act = async () => {
      await expect
        .poll(async () => (await callApi(broker, 'GET', `/exchanges/${v}/amq.rabbitmq.trace/bindings/source`)).body)
        .toHaveLength(1)
      await rmqctl('publish_message', '--exchange', 'amq.direct', '--routing-key', 'paid', 'one')
      const unroutable = await rmqctl('publish_message', '--exchange', 'amq.direct', '--routing-key', 'payd', 'two')
      expect(unroutable.stderr).toContain('unroutable')
    }
    expect(await tail(['--exchange', 'amq.direct', '--enable', '--count', '2'], act)).toMatchObject({
      exitCode: 0,
      stdout: 'published  amq.direct  paid  one\npublished  amq.direct  payd  -> no queue  two\n',
    })
    expect([await isTracing(), await queueNames()]).toEqual([false, ['invoices']])
    expect((await rmqctl('trace_tail', '--exchange', 'amq.direct', '--timeout', '1')).stderr).toContain('add --enable')
  })

  it('marks the unroutable messages of a topic exchange with --enable', async () => {
    const act = async () => {
      await expect
        .poll(async () => (await callApi(broker, 'GET', `/exchanges/${v}/amq.rabbitmq.trace/bindings/source`)).body)
        .toHaveLength(1)
      await publish('one', 'invoce.paid')
    }
    const {stdout} = await tail(['--exchange', 'amq.topic', '--enable', '--count', '1'], act)
    expect(stdout).toBe('published  amq.topic  invoce.paid  -> no queue  one\n')
  })

  it('lets the broker go on returning the unroutable messages of a publisher that sets mandatory', async () => {
    const connection = await amqp.connect(`${broker.amqpUrl}/${v}`)
    const listChannels = async () => (await callApi(broker, 'GET', `/vhosts/${v}/channels`)).body
    onTestFinished(async () => {
      await connection.close()
      await expect.poll(listChannels).toEqual([])
    })
    const channel = await connection.createConfirmChannel()
    const returned: string[] = []
    channel.on('return', ({content}) => returned.push(String(content)))
    const send = async (key: string, text: string) => {
      channel.publish('amq.topic', key, Buffer.from(text), {mandatory: true})
      await channel.waitForConfirms()
    }
    await send('other', 'before')
    await expect.poll(listChannels).toMatchObject([{message_stats: {return_unroutable: 1}}])
    const act = () => send('other', 'during').then(() => send('invoice.paid', 'routed'))
    const {stdout} = await tail(['--exchange', 'amq.topic', '--count', '1'], act)
    expect([stdout, returned]).toEqual(['published  amq.topic  invoice.paid  routed\n', ['before', 'during']])
  })

  it('does not turn tracing off without --enable, although a queue is named like the temporary queue of such a run', async () => {
    await rmqctl('trace_on')
    await rmqctl('declare_queue', 'rmqctl-trace-off-planted')
    await tail(['--count', '1'], () => rmqctl('delete_queue', 'rmqctl-trace-off-planted').then(() => publish('one')))
    expect(await isTracing()).toBe(true)
    await rmqctl('trace_off')
  })

  it('warns if tracing is turned off while it runs', async () => {
    await rmqctl('trace_on')
    const child = spawnRmqctl(broker, ['trace_tail', '-p', vhost], asRmqctl)
    const closed = once(child, 'close')
    let stderr = ''
    child.stderr.on('data', (chunk) => {
      stderr += chunk
    })
    try {
      await expect.poll(queueNames, {timeout: 30_000}).toHaveLength(2)
      await rmqctl('trace_off')
      await expect.poll(() => stderr, {timeout: 30_000}).toContain('tracing is now off')
    } finally {
      child.kill('SIGINT')
      await closed
    }
  })

  it('names the queue for which it leaves tracing on', async () => {
    await rmqctl('declare_queue', 'rmqctl-trace-off-planted')
    const {stderr} = await rmqctl('trace_tail', '--enable', '--timeout', '5')
    await rmqctl('delete_queue', 'rmqctl-trace-off-planted')
    await rmqctl('trace_off')
    expect(stderr).toContain("tracing stays on for the queue 'rmqctl-trace-off-planted'")
  })

  it('turns tracing off when the reader of a pipe exits', async () => {
    const child = spawnRmqctl(broker, ['trace_tail', '-p', vhost, '--enable'], asRmqctl)
    child.stdout.destroy()
    const [exitCode] = await once(child, 'close')
    expect(exitCode).toBe(141)
    expect([await isTracing(), await queueNames()]).toEqual([false, ['invoices']])
  })
})
