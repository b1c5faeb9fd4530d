import {once} from 'node:events'

import {afterAll, beforeAll, describe, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {fillQueue} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl, spawnRmqctl} from '../helpers/live/tools.ts'

const vhost = 'await'

beforeAll(() => createVhost(broker, vhost))
afterAll(() => callApi(broker, 'DELETE', `/vhosts/${vhost}`))

// A check of a count must hold for six seconds, so both tests wait at the same time.
describe.concurrent.each(['classic', 'quorum'])('a %s queue', (type) => {
  it('is awaited until it is empty', async ({expect, onTestFinished}) => {
    const path = `/queues/${vhost}/${type}`
    await sendRequest(broker, 'PUT', path, {durable: true, arguments: {'x-queue-type': type}})
    await fillQueue(broker, vhost, type, 1)
    await expect.poll(() => sendRequest(broker, 'GET', path)).toMatchObject({messages: 1})
    const check = ['check_queue', '-p', vhost, type, 'messages=0', `type=${type}`]
    expect(await runRmqctl(broker, check, asRmqctl)).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('messages is 1, not 0'),
    })

    const child = spawnRmqctl(broker, ['await', '--trace-http', ...check], asRmqctl)
    onTestFinished(() => void child.kill())
    const closed = once(child, 'close')
    let trace = ''
    child.stderr.setEncoding('utf8').on('data', (text) => {
      trace += text
    })
    await expect.poll(() => trace.split(`/api/queues/${vhost}`).length - 1).toBeGreaterThanOrEqual(2)
    expect(child.exitCode).toBeNull()

    await sendRequest(broker, 'DELETE', `${path}/contents`)
    expect(await closed).toEqual([0, null])
    expect(await runRmqctl(broker, check, asRmqctl)).toMatchObject({exitCode: 0})
  })
})
