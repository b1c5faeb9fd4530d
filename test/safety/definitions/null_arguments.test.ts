// @versions 3.13.7 4.2.5 4.3

import amqp, {type ConfirmChannel} from 'amqplib'
import {afterAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {compareRowsOn} from '../../helpers/live/compare.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

const rmqctl = (...args: string[]) => runRmqctl(broker, ['-p', 'nulls', ...args], asRmqctl)
const refusal = {exitCode: 2, stdout: expect.stringContaining("argument 'tenant' is null")}

async function withChannel<T>(use: (channel: ConfirmChannel) => Promise<T>): Promise<T> {
  const connection = await amqp.connect(`${broker.amqpUrl}/nulls`)
  return use(await connection.createConfirmChannel()).finally(() => connection.close())
}

const bind = (tenant: unknown) => withChannel((channel) => channel.bindQueue('jobs', 'events', '', {tenant}))

const isRouted = (tenant: unknown) =>
  withChannel(async (channel) => {
    channel.publish('events', '', Buffer.from('job'), {headers: {tenant}})
    await channel.waitForConfirms()
    return (await channel.get('jobs', {noAck: true})) !== false
  })

beforeEach(async () => {
  await createVhost(broker, 'nulls')
  await withChannel(async (channel) => {
    await channel.assertExchange('events', 'headers', {arguments: {note: null}})
    await channel.assertQueue('jobs')
    await channel.assertQueue('other', {arguments: {note: null}})
  })
  await bind(null)
})
afterAll(() => sendRequest(broker, 'DELETE', '/vhosts/nulls'))

describe('an argument that is null', () => {
  it('differs from zero in a dump', async () => {
    for (const value of [0, [null, 'a']]) await bind(value)
    const {stdout} = await rmqctl('dump', '--formatter', 'json')
    const values = JSON.parse(stdout).bindings.map((each: {arguments: {tenant: unknown}}) => each.arguments.tenant)
    expect(values).toEqual([0, [null, 'a'], null])
    expect(await rmqctl('diff', '--prune', '--exit-code', writeDefinitionsFile(stdout))).toMatchObject({exitCode: 0})
  })

  it.each(['list_bindings', 'list_exchanges', 'list_queues'])('is printed by %s as by rabbitmqctl', async (command) => {
    await compareRowsOn(broker, {args: [command, '-p', 'nulls', 'arguments']})
  })

  it('is refused by apply before any change', async () => {
    const {stdout, stderr} = await rmqctl('dump')
    await createVhost(broker, 'nulls')
    expect(await rmqctl('apply', writeDefinitionsFile(stdout))).toMatchObject(refusal)
    expect(await sendRequest(broker, 'GET', '/queues/nulls')).toEqual([])
    expect(stderr).toContain('only an AMQP client')
  })

  it('prevents the conversion of its queue', async () => {
    const outcome = await rmqctl('convert_queues', '--allow-data-loss', '--disconnect', 'jobs')
    expect(await isRouted('acme')).toBe(true)
    expect(outcome).toMatchObject(refusal)
  })

  it('is refused by migrate before any change', async () => {
    const cluster = await startNodes(1)
    onTestFinished(() => cluster.stop())
    const [target = broker] = cluster.nodes
    const [from = '', to = ''] = [broker, target].map(({url}) => url.replace('//', '//guest:guest@'))
    expect(await rmqctl('migrate', 'start', '--from', from, '--to', to)).toMatchObject(refusal)
    expect(await sendRequest(target, 'GET', '/vhosts')).toHaveLength(1)
  })

  it('is exported as by rabbitmqctl with a warning, and survives apply --prune of the export', async () => {
    const {stdout, stderr} = await rmqctl('export_definitions', '-')
    expect(JSON.parse(stdout).bindings).toMatchObject([{arguments: {tenant: 'undefined'}}])
    expect(stderr).toContain("argument 'tenant' is null")
    expect(await rmqctl('apply', '--prune', writeDefinitionsFile(stdout))).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('nothing to change'),
      stderr: expect.stringContaining('may stand for null'),
    })
    expect(await isRouted('acme')).toBe(true)
  })

  it('is selected by delete_binding --argument tenant=null', async () => {
    await bind('acme')
    expect(await rmqctl('delete_binding', 'events', 'jobs', '--argument', 'tenant=null')).toMatchObject({exitCode: 0})
    expect([await isRouted('other'), await isRouted('acme')]).toEqual([false, true])
  })

  it('is not deleted by delete_binding if another binding has the text undefined', async () => {
    await bind('undefined')
    expect(await rmqctl('delete_binding', 'events', 'jobs', '--argument', 'tenant=null')).toMatchObject({exitCode: 64})
    expect(await isRouted('acme')).toBe(true)
  })

  it('is null in the plan that --expect reads', async () => {
    const file = writeDefinitionsFile('bindings: []')
    const {stdout} = await rmqctl('diff', '--prune', '--formatter', 'json', file)
    expect(JSON.parse(stdout).changes).toMatchObject([{arguments: {tenant: null}}])
    expect(await rmqctl('apply', '--prune', '--expect', writeDefinitionsFile(stdout), file)).toMatchObject({
      exitCode: 0,
    })
    expect(await isRouted('acme')).toBe(false)
  })

  it.each([
    'declare_binding events other --argument',
    'declare_queue new --argument',
    'declare_exchange new --argument',
    'publish_message job --routing-key jobs --header',
  ])('is refused by %s', async (line) => {
    const stderr = expect.stringContaining("'tenant' is null")
    expect(await rmqctl(...line.split(' '), 'tenant=null')).toMatchObject({exitCode: 65, stderr})
  })
})

it.each(['null', 'undefined', '.', '..', '...'])(
  'delete_binding deletes a binding with the routing key %s',
  async (key) => {
    await withChannel((channel) => channel.bindQueue('jobs', 'amq.direct', key))
    expect(await rmqctl('delete_binding', 'amq.direct', 'jobs')).toMatchObject({exitCode: 0})
    expect(await sendRequest(broker, 'GET', '/bindings/nulls/e/amq.direct/q/jobs')).toEqual([])
  },
)

it('get_messages warns that a header may be null only if it removes the message', async () => {
  await withChannel(async (channel) => {
    channel.sendToQueue('jobs', Buffer.from('job'), {headers: {eta: null}})
    await channel.waitForConfirms()
  })
  expect(await rmqctl('get_messages', 'jobs')).toMatchObject({exitCode: 0, stderr: ''})
  expect((await rmqctl('get_messages', 'jobs', '--remove')).stderr).toContain(
    "header 'eta' is null, or the text undefined",
  )
})

it('list_global_parameters prints null as rabbitmqctl does', async () => {
  await sendRequest(broker, 'PUT', '/global-parameters/nulls', {value: {a: null, b: [null, 0]}})
  onTestFinished(() => sendRequest(broker, 'DELETE', '/global-parameters/nulls'))
  await compareRowsOn(broker, {args: ['list_global_parameters']})
})
