import {once} from 'node:events'
import {rmSync} from 'node:fs'
import {describe, expect, vi} from 'vitest'

import {InterceptingProxy, passThrough} from '../../helpers/intercepting_proxy.ts'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue, rejectAll, requeueHead} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl, spawnRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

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

const isPeekCounted = !isVersionAtLeast('4.3')

/** Declares both queues, with 100 messages in the source that are at the limit of its policy. */
async function fillToLimit(vhost: string, args = {}): Promise<void> {
  const segment = encodeURIComponent(vhost)
  const queue = {durable: true, arguments: {'x-queue-type': 'quorum', ...args}}
  await sendRequest(broker, 'PUT', `/policies/${segment}/limit`, policy)
  await sendRequest(broker, 'PUT', `/queues/${segment}/${encodeURIComponent(source)}`, queue)
  await sendRequest(broker, 'PUT', `/queues/${segment}/to`, {durable: true})
  await fillQueue(broker, vhost, source, 100)
  await requeueHead(broker, vhost, source, 100, 1)
}

/** Restores and deletes the recovery file that a peek has named, if any. */
async function restoreCopy(vhost: string, stderr: string): Promise<void> {
  const [, file] = /A copy is in (\S+),/.exec(stderr) ?? []
  if (!file) return
  await runRmqctl(broker, ['publish_message', '-p', vhost, '--from', file], asRmqctl)
  rmSync(file)
}

describe.concurrent('messages at the delivery limit of a quorum queue', () => {
  it.for([
    ['an argument', ['--argument', 'x-delivery-limit=1'], []],
    ['an operator policy', [], ['operator-policies']],
    ['one of two policies of equal priority', [], ['policies', 'policies']],
  ] as const)(
    'are not moved if %s sets the limit',
    async ([, flags, kinds], {isolatedVhost: {vhost, segment, rmqctl, declare}}) => {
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
      async (origin, {isolatedVhost: {vhost, segment, rmqctl, declare}}) => {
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
        expect(outcomes).toMatchObject([{exitCode: isPeekCounted ? 2 : 0}, {exitCode: 0}])
        expect(await sendRequest(broker, 'GET', `/policies/${segment}`)).toEqual(policies)
      },
    )

  it('survive a destination that rejects them', async ({isolatedVhost: {vhost, segment, rmqctl, declare}}) => {
    await sendRequest(broker, 'PUT', `/policies/${segment}/limit`, policy)
    await declare(source, '--type', 'quorum')
    await declare('to', '--argument', 'x-max-length-bytes=20', '--argument', 'x-overflow=reject-publish')
    await fillQueue(broker, vhost, source, 100)
    await requeueHead(broker, vhost, source, 100, 1)
    expect(await rmqctl('move_messages', source, 'to')).toMatchObject({exitCode: 3})
    expect(await drainBoth(vhost)).toEqual(ids(100))
  })

  it('survive a move that is killed, whose policy the next one deletes', async ({isolatedVhost}) => {
    const {vhost, segment, rmqctl, declare, shovels} = isolatedVhost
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

  const peeks = {
    get_messages: (vhost: string) => ['get_messages', '-p', vhost, '--count', '9', source],
    'rabbitmqadmin get': (vhost: string) => [
      '--script-name',
      'rabbitmqadmin',
      '-V',
      vhost,
      'get',
      `queue=${source}`,
      'count=100',
    ],
    'rabbitmqadmin get with a rejection': (vhost: string) => [
      '--script-name',
      'rabbitmqadmin',
      '-V',
      vhost,
      'get',
      `queue=${source}`,
      'ackmode=reject_requeue_true',
    ],
  }

  for (const [name, toArgs] of Object.entries(peeks)) {
    it(`survive ${name}`, async ({isolatedVhost: {vhost, segment}}) => {
      await fillToLimit(vhost)
      expect(await runRmqctl(broker, toArgs(vhost), asRmqctl)).toMatchObject({exitCode: 0})
      expect(await drainBoth(vhost)).toEqual(ids(100))
      expect(await sendRequest(broker, 'GET', `/policies/${segment}`)).toMatchObject([policy])
    })

    it(`are kept or saved by ${name} if an argument sets the limit`, async ({isolatedVhost: {vhost}}) => {
      await fillToLimit(vhost, {'x-delivery-limit': 1})
      const {stderr} = await runRmqctl(broker, toArgs(vhost), asRmqctl)
      await restoreCopy(vhost, stderr)
      expect([...new Set(await drainBoth(vhost))]).toEqual(ids(100))
    })
  }

  it.for([
    ['get_messages', source, '--count=100', '--allow-data-loss'],
    ['move_messages', source, 'to', '--count=10'],
  ])('may go to a dead-letter queue during %s', async (args, {isolatedVhost: {vhost, rmqctl, declare}}) => {
    await declare('dead')
    await rmqctl('declare_binding', 'amq.fanout', 'dead')
    await fillToLimit(vhost, {'x-delivery-limit': 1, 'x-dead-letter-exchange': 'amq.fanout'})
    const exitCode = args[0] === 'move_messages' && isPeekCounted ? 3 : 0
    expect(await rmqctl(...args)).toMatchObject({exitCode, stderr: expect.stringContaining("go to 'dead'")})
    expect([...(await drainBoth(vhost)), ...(await drainQueue(broker, vhost, 'dead'))].sort()).toEqual(ids(100))
  })

  it('survive a peek by a user who can only read', async ({isolatedVhost, onTestFinished}) => {
    const {vhost, segment} = isolatedVhost
    await fillToLimit(vhost)
    await sendRequest(broker, 'PUT', '/users/peeker', {password: 's3cret', tags: 'management'})
    onTestFinished(() => sendRequest(broker, 'DELETE', '/users/peeker'))
    await sendRequest(broker, 'PUT', `/permissions/${segment}/peeker`, {configure: '', write: '', read: '.*'})
    const url = Object.assign(new URL(broker.url), {username: 'peeker', password: 's3cret'}).href
    const {exitCode} = await isolatedVhost.rmqctl('get_messages', '--url', url, '--count=9', source)
    expect(exitCode).toBe(isPeekCounted ? 2 : 0)
    expect(await drainBoth(vhost)).toEqual(ids(100))
  })

  it('are published back after a large peek with --allow-data-loss', async ({isolatedVhost: {vhost, rmqctl}}) => {
    await fillToLimit(vhost, {'x-delivery-limit': 1})
    const {stdout, stderr} = await rmqctl('get_messages', '--raw', '--count', '100', '--allow-data-loss', source)
    expect(stdout.trimEnd().split('\n').sort()).toEqual(ids(100))
    expect(stderr).toContain('published back')
    expect([...new Set(await drainBoth(vhost))]).toEqual(ids(100))
  })

  it('survive a get_messages that loses its connection', async ({isolatedVhost: {vhost, rmqctl}, onTestFinished}) => {
    await fillToLimit(vhost)
    const proxy = new InterceptingProxy(broker.url)
    onTestFinished(() => proxy.close())
    const url = await proxy.http(async (request, response) => {
      if (!request.url?.endsWith('/get')) return passThrough(request, response, proxy)
      // The messages of an aborted request return as failed deliveries. A real abort is a race of a few milliseconds.
      await requeueHead(broker, vhost, source, 9, 1)
      response.destroy()
    })
    const {stderr} = await rmqctl('get_messages', '--url', url, '--count', '9', '--timeout', '30', source)
    expect(await drainBoth(vhost)).toEqual(ids(100))
    expect(stderr).toContain('Delete it later with clear_policy')
  })

  it('survive a backup whose output is closed', async ({isolatedVhost: {vhost, segment}}) => {
    await fillToLimit(vhost)
    const child = spawnRmqctl(broker, [...peeks.get_messages(vhost), '--remove', '--formatter', 'json'], asRmqctl)
    child.stdout.destroy()
    await once(child, 'exit')
    expect(await drainBoth(vhost)).toEqual(ids(100))
    expect(await sendRequest(broker, 'GET', `/policies/${segment}`)).toMatchObject([policy])
  })
})

describe.concurrent('the policy that a killed command leaves behind', () => {
  async function addLeftover(segment: string, ageHours: number): Promise<string> {
    const name = `rmqctl-move-${(Date.now() - ageHours * 3_600_000).toString(36)}-01234567-89abcdef`
    await sendRequest(broker, 'PUT', `/policies/${segment}/${name}`, {...policy, pattern: '^other$'})
    return name
  }

  it('is reported by doctor', async ({isolatedVhost: {vhost, segment, rmqctl}}) => {
    const name = await addLeftover(segment, 0)
    const {findings} = JSON.parse((await rmqctl('doctor', '--formatter', 'json')).stdout)
    const {command} = findings.find(({rule}: {rule: string}) => rule === 'temporary-policy')
    expect(command).toBe(`rmqctl clear_policy -p '${vhost}' ${name}`)
    await rmqctl('clear_policy', name)
    expect(await sendRequest(broker, 'GET', `/policies/${segment}`)).toEqual([])
  })

  it('is deleted after a day by a move out of another queue', async ({isolatedVhost: {vhost, segment, rmqctl}}) => {
    await fillToLimit(vhost)
    await addLeftover(segment, 25)
    const recent = await addLeftover(segment, 23)
    await rmqctl('move_messages', source, 'to')
    const remaining: {name: string}[] = await sendRequest(broker, 'GET', `/policies/${segment}`)
    expect(remaining.map(({name}) => name).sort()).toEqual(['limit', recent])
  })
})
