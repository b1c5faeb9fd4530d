// @versions 3.10.8 3.13.7 4.2.5 4.3

import amqp from 'amqplib'
import {beforeAll, describe, expect, it, onTestFinished} from 'vitest'

import type {Broker} from '../../helpers/broker/index.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, evalErlang, runRmqctl} from '../../helpers/live/tools.ts'

let broker: Broker
const useBroker = (...config: string[]) =>
  beforeAll(async () => {
    const node = await startNode({config})
    broker = node
    return node.stop
  })

async function read(line: string, env: Record<string, string> = {}): Promise<string> {
  const {exitCode, stdout, stderr} = await runRmqctl(broker, ['-s', ...line.split(' ')], {...asRmqctl, env})
  expect(exitCode, stderr).toBe(0)
  return stdout
}

async function connect(vhost: string, credentials = 'guest:guest') {
  const listNames = async (): Promise<string[]> =>
    (await sendRequest(broker, 'GET', `/connections/username/${credentials.split(':')[0]}`)).map(
      ({name}: {name: string}) => name,
    )
  const earlierNames = await listNames()
  const connection = await amqp.connect(`amqp://${credentials}@127.0.0.1:${broker.amqpPort}/${vhost}`)
  connection.on('error', () => {})
  onTestFinished(() => connection.close().catch(() => {}))
  // The broker records a connection a moment after it has replied to the client, and seconds before its statistics.
  await expect.poll(async () => (await listNames()).some((name) => !earlierNames.includes(name))).toBe(true)
  return connection
}

/** Declares one queue of each type, named after it, and returns when the statistics have just been collected. */
async function declareQueues(vhost: string, types = ['classic']) {
  await createVhost(broker, vhost, ['guest'])
  const channel = await (await connect(vhost)).createConfirmChannel()
  for (const type of types) await channel.assertQueue(type, {arguments: {'x-queue-type': type}})
  await expect
    .poll(() => sendRequest(broker, 'GET', `/queues/${vhost}?columns=messages,consumers`))
    .toEqual(types.map(() => ({messages: 0, consumers: 0})))
  return channel
}

async function publish(channel: amqp.ConfirmChannel, queue: string, count: number) {
  for (let id = 0; id < count; id++) channel.sendToQueue(queue, Buffer.from(`${id}`))
  await channel.waitForConfirms()
}

describe('right after a write', () => {
  useBroker()

  it('a classic queue has its count, whichever other columns are requested', async () => {
    await publish(await declareQueues('counts'), 'classic', 7)
    expect(await read('list_queues -p counts name messages consumers')).toBe('classic\t7\t0\n')
    expect(await read('list_queues -p counts --local name messages')).toBe('classic\t7\n')
    await read('check_queue -p counts classic messages=7 consumers=0')
  })

  it('a monitoring user sees the count in doctor, and the policy in describe_queue', async () => {
    const channel = await declareQueues('monitored')
    await sendRequest(broker, 'PUT', '/users/monitor', {password: 's3cret', tags: 'monitoring'})
    await read('set_permissions -p monitored monitor ^$ ^$ ^$')
    await read('set_policy -p monitored p .* {"max-length":900}')
    await publish(channel, 'classic', 7)
    const env = {RMQCTL_USERNAME: 'monitor', RMQCTL_PASSWORD: 's3cret'}
    expect(await read('describe_queue -p monitored classic', env)).toContain('at most 900 messages')
    expect((await runRmqctl(broker, ['doctor', '-p', 'monitored'], {...asRmqctl, env})).stdout).toContain(
      'has 7 messages',
    )
  })

  it('every queue type has its policies', async () => {
    await declareQueues('policies', ['classic', 'quorum', 'stream'])
    const list = () => read('list_queues -p policies policy operator_policy effective_policy_definition consumers')
    await read('set_policy -p policies p .* {"max-length-bytes":9000}')
    expect(await list()).toMatch(/^(p\t\t.*"max-length-bytes".* 9000.*\t0\n){3}$/)
    await read('set_operator_policy -p policies o .* {"max-length-bytes":5000}')
    expect(await list()).toMatch(/^(p\to\t.*"max-length-bytes".* 5000.*\t0\n){3}$/)
    await expect
      .poll(() => sendRequest(broker, 'GET', '/queues/policies/classic'))
      .toMatchObject({policy: 'p', operator_policy: 'o'})
    await read('clear_policy -p policies p')
    await read('clear_operator_policy -p policies o')
    expect(await list()).toMatch(/^(\t\t(\[\]|#\{\})\t0\n){3}$/)
  })

  it('wait_for_statistics yields the consumers, and the counts of quorum queues and streams', async () => {
    const env = {RMQCTL_WAIT_FOR_STATISTICS: '1'}
    const channel = await declareQueues('waits', ['classic', 'quorum', 'stream'])
    await publish(channel, 'quorum', 7)
    await publish(channel, 'stream', 3)
    await channel.consume('classic', () => {})
    const lines = [
      'list_queues -p waits messages',
      'list_queues -p waits consumers',
      'list_consumers -p waits queue_name',
    ]
    expect(await Promise.all(lines.map((line) => read(line, env)))).toEqual(['0\n7\n3\n', '1\n0\n0\n', 'classic\n'])
  })

  it('a connection is counted and listed', async () => {
    await declareQueues('connections')
    await connect('connections')
    expect(JSON.parse(await read('status --formatter json')).totals.connection_count).toBe(2)
    expect(await read('list_connections -p connections user protocol')).toBe('guest\t{0,9,1}\n'.repeat(2))
  })

  it('an alarm is reported, and then no longer', async () => {
    const listAlarms = () =>
      Promise.all(
        ['status', 'cluster_status'].map(
          async (name) => JSON.parse(await read(`${name} --formatter json`)).alarms.length,
        ),
      )
    const alarm = '{resource_limit, memory, node()}'
    onTestFinished(async () => void (await evalErlang(broker, `rabbit_alarm:clear_alarm(${alarm})`)))
    await evalErlang(broker, `rabbit_alarm:set_alarm({${alarm}, []})`)
    expect(await listAlarms()).toEqual([1, 1])
    await expect.poll(() => sendRequest(broker, 'GET', '/nodes?columns=mem_alarm')).toEqual([{mem_alarm: true}])
    await evalErlang(broker, `rabbit_alarm:clear_alarm(${alarm})`)
    expect(await listAlarms()).toEqual([0, 0])
  })

  it('a plugin is enabled', async ({skip}) => {
    skip(broker.version === '3.10.8', 'only the statistics have the plugins')
    await broker.tool('rabbitmq-plugins', ['enable', 'rabbitmq_random_exchange'])
    await read('plugins is_enabled rabbitmq_random_exchange')
  })

  it('close_all_connections closes those of a local shovel too', async () => {
    await createVhost(broker, 'shovels', ['guest'])
    const value = {'src-uri': 'amqp:///shovels', 'src-queue': 'a', 'dest-uri': 'amqp:///shovels', 'dest-queue': 'b'}
    await sendRequest(broker, 'PUT', '/parameters/shovel/shovels/s', {value})
    await expect.poll(() => sendRequest(broker, 'GET', '/vhosts/shovels/connections')).toHaveLength(2)
    expect(await read('close_all_connections -p shovels bye')).toBe('Closed 2 connections\n')
  })

  it.for([1, 30])('close_all_connections closes a new connection, with %i more users', async (count) => {
    const vhost = `close${count}`
    for (let i = 0; i < count; i++) await sendRequest(broker, 'PUT', `/users/app${i}`, {password: 's3cret', tags: ''})
    await declareQueues(vhost)
    await read(`set_permissions -p ${vhost} app0 .* .* .*`)
    const bystander = await connect('%2F')
    const connection = await connect(vhost, 'app0:s3cret')
    const closing = new Promise((resolve) => connection.once('close', resolve))
    expect(await read(`close_all_connections -p ${vhost} bye`)).toBe('Closed 2 connections\n')
    expect(String(await closing)).toContain('bye')
    await bystander.createChannel()
  })
})

describe('with the metrics collector disabled', () => {
  useBroker('management_agent.disable_metrics_collector = true')

  it('connections are listed with the columns that the broker tracks, and can be closed', async () => {
    await connect('%2F')
    expect(await read('list_connections name user peer_host port')).toMatch(
      new RegExp(`^127.0.0.1:\\d+ -> 127.0.0.1:(${broker.amqpPort})\tguest\t127.0.0.1\t\\1\n$`),
    )
    expect(await runRmqctl(broker, ['list_connections', 'name', 'state'])).toMatchObject({exitCode: 69})
    expect(await read('close_all_connections bye')).toBe('Closed 1 connections\n')
  })
})
