import {once} from 'node:events'

import {afterAll, beforeAll, describe, it} from 'vitest'

import {api} from '../helpers/broker/api.js'
import {fill} from '../helpers/live/filled_queue.js'
import {makeVhost, sendTo} from '../helpers/live/send.js'
import {broker} from '../helpers/live/shared_broker.js'
import {ours, ownName, spawnOurs} from '../helpers/live/tools.js'

const vhost = 'await'

beforeAll(() => makeVhost(broker, vhost))
afterAll(() => api(broker, 'DELETE', `/vhosts/${vhost}`))

// A check of a count must hold for six seconds, so both tests wait at the same time.
describe.concurrent.each(['classic', 'quorum'])('a %s queue', (type) => {
  it('is awaited until it is empty', async ({expect, onTestFinished}) => {
    const path = `/queues/${vhost}/${type}`
    await sendTo(broker, 'PUT', path, {durable: true, arguments: {'x-queue-type': type}})
    await fill(broker, vhost, type, 1)
    await expect.poll(() => sendTo(broker, 'GET', path)).toMatchObject({messages: 1})
    const check = ['check_queue', '-p', vhost, type, 'messages=0', `type=${type}`]
    expect(await ours(broker, check, ownName)).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('messages is 1, not 0'),
    })

    const child = spawnOurs(broker, ['await', '--trace-http', ...check], ownName)
    onTestFinished(() => void child.kill())
    const closed = once(child, 'close')
    let trace = ''
    child.stderr.setEncoding('utf8').on('data', (text) => {
      trace += text
    })
    await expect.poll(() => trace.split(`/api/queues/${vhost}`).length - 1).toBeGreaterThanOrEqual(2)
    expect(child.exitCode).toBeNull()

    await sendTo(broker, 'DELETE', `${path}/contents`)
    expect(await closed).toEqual([0, null])
    expect(await ours(broker, check, ownName)).toMatchObject({exitCode: 0})
  })
})
