import {describe, expect, it, vi} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {management} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

/** Creates empty queues, whose listing takes a while and misses the messages that arrive meanwhile. */
function createBroker(queueCount: number, listingMs: number) {
  useFakeClock()
  const broker = new FakeBroker()
  const names = Array.from({length: queueCount}, (_, index) => `q${index}`)
  for (const name of names) broker.addQueue(name)
  broker.on(/^GET \/queues$/, () => {
    vi.advanceTimersByTime(listingMs)
    const counts = {messages: 0, messages_ready: 0, messages_unacknowledged: 0}
    return [
      200,
      names.map((name) => ({
        name,
        type: broker.queues.get(name)?.type ?? 'classic',
        state: 'running',
        exclusive: false,
        ...counts,
      })),
    ]
  })
  return broker
}

describe('a bulk removal after a slow listing', () => {
  it.each(['delete_queue', 'purge_queue'])('%s keeps a queue that no longer matches', async (command) => {
    const broker = createBroker(30, 6000)
    for (const name of ['q0', 'q9']) broker.addQueue(name, createMessages(5))
    const {exitCode, stdout} = await run(command, '--where', 'messages<3', '--yes')
    expect({exitCode, stdout}).toEqual({
      exitCode: 0,
      stdout: expect.stringContaining('(it no longer matches):\n  q0\n  q9\n'),
    })
    expect(broker.writes).toHaveLength(28)
  })

  it.each([
    ['delete_vhost', 'vhosts', 'description=old', {description: 'old'}, {description: 'new'}],
    ['delete_user', 'users', 'tags=old', {tags: ['old']}, {tags: ['new']}],
    ['delete_exchange', 'exchanges/%2F', 'type=fanout', {type: 'fanout'}, {type: 'topic'}],
  ])('%s keeps an object that no longer matches', async (command, path, condition, before, after) => {
    useFakeClock()
    const api = management()
    api
      .get('/api/whoami')
      .optionally()
      .reply(200, {name: 'guest', tags: ['administrator']})
    api.get('/api/vhosts/%2F/topic-permissions').optionally().reply(200, [])
    api
      .get(`/api/${path}`)
      .query(true)
      .reply(() => {
        vi.advanceTimersByTime(6000)
        return [200, [{name: 'a', ...before}]]
      })
    api
      .get(`/api/${path}/a`)
      .query(true)
      .reply(200, {name: 'a', ...after})
    expect(await run(command, '--where', condition, '--yes')).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('it no longer matches'),
    })
  })

  it('checks a classic queue by itself, although a stream needs another listing', async () => {
    const broker = createBroker(2, 6000)
    broker.addQueue('q0', [], {'x-queue-type': 'stream'}).overrides.messages = undefined
    broker.addQueue('q1', createMessages(5))
    await run('delete_queue', '--where', 'messages<3', '--yes', '--allow-data-loss')
    expect(broker.writes).toEqual(['DELETE /queues/q0'])
  })

  it('lists again two seconds after the request for the last listing', async () => {
    const broker = createBroker(9, 1400)
    broker.once(/^DELETE/, () => void vi.advanceTimersByTime(700))
    await run('delete_queue', '--where', 'messages<3', '--yes')
    expect(broker.requests.lastIndexOf('GET /queues')).toBeGreaterThan(broker.requests.indexOf('DELETE /queues/q0'))
  })

  it.each([
    ['name~^q', 6000],
    ['messages<3', 100],
  ])('needs no further requests for %s after %d ms', async (condition, listingMs) => {
    const broker = createBroker(2, listingMs)
    await run('delete_queue', '--where', condition, '--yes')
    expect(broker.requests.filter((request) => request.includes('/q0'))).toEqual(['DELETE /queues/q0'])
  })
})
