// @versions 4.2.5

import amqp from 'amqplib'
import {afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {TcpProxy} from '../../helpers/tcp_proxy.ts'

const vhost = 'thousands'
const all = {configure: '.*', write: '.*', read: '.*'}
const url = `${broker.amqpUrl}/${vhost}`

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const names = async () =>
  ((await send('GET', `/queues/${vhost}?columns=name&disable_stats=true`)) as {name: string}[])
    .map(({name}) => name)
    .sort()
const run = (...argv: string[]) => runRmqctl(broker, argv, asRmqctl)

beforeAll(async () => {
  await send('PUT', `/vhosts/${vhost}`, {})
  await send('PUT', `/permissions/${vhost}/${broker.username}`, all)
})
afterAll(() => callApi(broker, 'DELETE', `/vhosts/${vhost}`))

describe('of thousands of queues', () => {
  const numbers = Array.from({length: 1200}, (_, number) => String(number).padStart(4, '0'))
  // It is deleted last. With a name that is not ASCII, 4.x would refuse the deletion with an empty 500.
  const late = 'tmp late'
  const temporary = [...numbers.slice(1).map((number) => `tmp ${number} ä/b "c"`), late]
  const kept = numbers.map((number) => `keep ${number}`)
  const used = 'tmp used from the beginning'
  const argv = ['delete_queue', '-p', vhost, '--match', '^tmp ', '--where', 'consumers=0']

  beforeEach(async () => {
    const queues = [...temporary, ...kept, used].map((name) => ({
      name,
      durable: true,
      auto_delete: false,
      arguments: {},
    }))
    await send('POST', `/definitions/${vhost}`, {queues})
  })

  it('lists those that match, and deletes none without --yes', async () => {
    const {exitCode, stdout, stderr} = await run(...argv, '--where', 'name~^tmp 000[1-5]')
    expect({exitCode, stderr}).toEqual({exitCode: 2, stderr: 'Nothing was deleted. Add --yes to delete them.\n'})
    expect(stdout).toMatch(/^Looking for queues in vhost thousands \.\.\.\n5 queues match:\n/)
    expect(stdout).toContain('\ntmp 0004 ä/b "c" ')
    expect(await names()).toHaveLength(2401)
  })

  it('deletes them, but none that has a consumer, or gets one midway', async () => {
    const client = await amqp.connect(url)
    const channel = await client.createChannel()
    await channel.consume(used, () => {})
    const gate = new TcpProxy(broker.managementPort)
    await gate.open()
    onTestFinished(() => gate.close())
    // The responses to the first deletions wait until the last queue has a consumer.
    let subscribed: Promise<unknown> | undefined
    gate.onRequest = (request) => {
      if (request.startsWith('DELETE ')) subscribed ??= channel.consume(late, () => {})
      return subscribed
    }
    const {exitCode, stdout} = await runRmqctl({...broker, url: gate.url}, [...argv, '--yes'], asRmqctl)
    expect(await names()).toEqual([...kept, used, late].sort())
    expect({exitCode, stdout}).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('1,199 queues were deleted.'),
    })
    expect(stdout).toMatch(/\(it (no longer matches|now has a consumer)\):\n(?: .*\n)*? {2}tmp late$/m)
    await client.close()
  })
})
