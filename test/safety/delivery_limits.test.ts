import {once} from 'node:events'
import {describe, expect, vi} from 'vitest'

import {drainQueue, fillQueue, rejectAll, requeueHead} from '../helpers/live/queue_messages.js'
import {sendRequest} from '../helpers/live/requests.js'
import {broker} from '../helpers/live/shared_broker.js'
import {asRmqctl, spawnRmqctl} from '../helpers/live/tools.js'
import {isVersionAtLeast} from '../helpers/live/version.js'
import {it} from './isolated_vhost.js'

const ids = (count: number) => Array.from({length: count}, (_, id) => `${id}`).sort()
const source = 'ä.b (c)'
const policy = {
  pattern: '^ä',
  'apply-to': 'queues',
  priority: 7,
  definition: {'delivery-limit': 1, 'max-length': 99_999},
}
const drainBoth = async (vhost: string) =>
  [...(await drainQueue(broker, vhost, source)), ...(await drainQueue(broker, vhost, 'to'))].sort()

describe.concurrent('messages at the delivery limit of a quorum queue', () => {
  it.for([
    ['an argument', ['--argument', 'x-delivery-limit=1'], []],
    ['an operator policy', [], ['operator-policies']],
    ['one of two policies of equal priority', [], ['policies', 'policies']],
  ] as const)(
    'are not moved if %s sets the limit',
    async ([, flags, kinds], {own: {vhost, segment, rmqctl, declare}}) => {
      for (const [index, kind] of kinds.entries())
        await sendRequest(broker, 'PUT', `/${kind}/${segment}/${index}`, policy)
      await Promise.all([declare(source, '--type', 'quorum', ...flags), declare('to')])
      await fillQueue(broker, vhost, source, 100)
      await requeueHead(broker, vhost, source, 100, 1)
      const outcomes = [
        await rmqctl('move_messages', source, 'to', '--count', '10'),
        await rmqctl('requeue_messages', source),
      ]
      expect(await drainBoth(vhost)).toEqual(ids(100))
      for (const outcome of outcomes)
        expect(outcome).toMatchObject({exitCode: 2, stderr: expect.stringContaining('which cannot be raised')})
    },
  )

  for (const [command, ...args] of [['move_messages', 'to'], ['requeue_messages']] as const)
    it.for(isVersionAtLeast('4.0') ? ['a policy', 'the default'] : ['a policy'])(
      `survive ${command} of a part and then of the rest if %s sets the limit`,
      async (origin, {own: {vhost, segment, rmqctl, declare}}) => {
        if (origin === 'a policy') await sendRequest(broker, 'PUT', `/policies/${segment}/limit`, policy)
        const policies = await sendRequest(broker, 'GET', `/policies/${segment}`)
        await declare(source, '--type', 'quorum')
        await declare('to', '--argument', 'x-dead-letter-exchange=amq.fanout')
        await rmqctl('declare_binding', 'amq.fanout', source)
        await fillQueue(broker, vhost, 'to', 100)
        await rejectAll(broker, vhost, 'to', 100)
        await requeueHead(broker, vhost, source, 30, origin === 'a policy' ? 1 : 20)
        const outcomes = [
          await rmqctl(command, source, ...args, '--count', '10'),
          await rmqctl(command, source, ...args),
        ]
        expect((await drainQueue(broker, vhost, 'to')).sort()).toEqual(ids(100))
        expect(outcomes).toMatchObject([{exitCode: 0}, {exitCode: 0}])
        expect(await sendRequest(broker, 'GET', `/policies/${segment}`)).toEqual(policies)
      },
    )

  it('survive a destination that rejects them', async ({own: {vhost, segment, rmqctl, declare}}) => {
    await sendRequest(broker, 'PUT', `/policies/${segment}/limit`, policy)
    await declare(source, '--type', 'quorum')
    await declare('to', '--argument', 'x-max-length-bytes=20', '--argument', 'x-overflow=reject-publish')
    await fillQueue(broker, vhost, source, 100)
    await requeueHead(broker, vhost, source, 100, 1)
    expect(await rmqctl('move_messages', source, 'to')).toMatchObject({exitCode: 3})
    expect(await drainBoth(vhost)).toEqual(ids(100))
  })

  it('survive a move that is killed, whose policy the next one deletes', async ({own}) => {
    const {vhost, segment, rmqctl, declare, shovels} = own
    await sendRequest(broker, 'PUT', `/policies/${segment}/limit`, policy)
    await Promise.all([declare(source, '--type', 'quorum'), declare('to')])
    await fillQueue(broker, vhost, source, 5000)
    await requeueHead(broker, vhost, source, 1100, 1)
    const child = spawnRmqctl(broker, ['move_messages', '-p', vhost, source, 'to'], asRmqctl)
    await vi.waitUntil(async () => (await shovels()).length > 0, {interval: 20, timeout: 60_000})
    child.kill('SIGKILL')
    await once(child, 'close')
    const leftovers = await sendRequest(broker, 'GET', `/policies/${segment}`)
    expect(await rmqctl('move_messages', source, 'to')).toMatchObject({exitCode: 0})
    expect((await drainQueue(broker, vhost, 'to')).sort()).toEqual(ids(5000))
    const definition = {...policy.definition, 'delivery-limit': 1_000_000}
    expect(leftovers).toContainEqual(expect.objectContaining({definition}))
    expect(await sendRequest(broker, 'GET', `/policies/${segment}`)).toMatchObject([policy])
  })

  it('are reported if get_messages drops them', async ({own: {vhost, rmqctl, declare}}) => {
    await declare(source, '--type', 'quorum', '--argument', 'x-delivery-limit=1')
    await fillQueue(broker, vhost, source, 1)
    await requeueHead(broker, vhost, source, 1, 1)
    const {stdout, stderr} = await rmqctl('get_messages', '--raw', source)
    expect(stdout).toBe('0')
    expect(await drainQueue(broker, vhost, source)).toEqual(stderr.includes('their only copy') ? [] : ['0'])
  })
})
