import {once} from 'node:events'
import {describe, expect} from 'vitest'
import {writeDefinitionsFile} from '../helpers/definitions_file.js'
import {InterceptingProxy, passThrough, respondWith} from '../helpers/intercepting_proxy.js'
import {drainQueue, fillQueue} from '../helpers/live/queue_messages.js'
import {broker} from '../helpers/live/shared_broker.js'
import {asRmqctl, runRmqctl, spawnRmqctl} from '../helpers/live/tools.js'
import {it} from './isolated_vhost.js'

const ids = Array.from({length: 10}, (_, id) => `${id}`)

/** Runs a command through a rate limiter that holds up one write, during which the queue `orders` gets messages. */
async function runWithPause(vhost: string, args: string[], write: RegExp, messageCount: number) {
  let hasPaused = false
  const proxy = new InterceptingProxy(broker.url)
  const url = await proxy.http(async (request, response) => {
    if (hasPaused || !write.test(`${request.method} ${request.url}`)) return passThrough(request, response, proxy)
    hasPaused = true
    await fillQueue(broker, vhost, 'orders', messageCount)
    return respondWith(429, {'retry-after': '5'})(request, response, proxy)
  })
  const outcome = await runRmqctl({...broker, url}, ['-p', vhost, ...args], asRmqctl).finally(proxy.close)
  expect(hasPaused, outcome.stdout + outcome.stderr).toBe(true)
  return outcome
}

const apply = (definitions: object) => ['apply', writeDefinitionsFile(JSON.stringify(definitions))]

const cases = [
  {
    title: 'a policy with a length limit',
    toArgs: () => apply({policies: [{name: 'short', pattern: 'orders', definition: {'max-length': 2}}]}),
    write: /^PUT \/api\/policies/,
    refusal: /would now lose messages/,
  },
  {
    title: 'the purge of a selection',
    toArgs: () => ['purge_queue', '--where', 'messages<5', '--yes'],
    write: /^DELETE /,
    refusal: /it no longer matches/,
  },
  {
    title: 'the deletion of a selection',
    toArgs: () => ['delete_queue', '--where', 'messages<5', '--yes'],
    write: /^DELETE /,
    refusal: /it no longer matches/,
  },
]

describe('after a rate limiter has held it up,', () => {
  for (const {title, toArgs, write, refusal} of cases) {
    it(`${title} is refused if it would now lose messages`, async ({isolatedVhost: {vhost, declare}}) => {
      await declare('orders')
      const {stdout, stderr} = await runWithPause(vhost, toArgs(), write, ids.length)
      expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids)
      expect(stdout + stderr).toMatch(refusal)
    })

    it(`${title} succeeds if nothing has changed`, async ({isolatedVhost: {vhost, declare}}) => {
      await declare('orders')
      const {exitCode, stdout, stderr} = await runWithPause(vhost, toArgs(), write, 0)
      expect(exitCode, stderr).toBe(0)
      expect(stdout + stderr).not.toMatch(refusal)
    })
  }

  for (const messageCount of [0, ids.length])
    it(`the temporary copy of a policy is deleted only if its queue would keep ${messageCount} new messages`, async ({
      isolatedVhost: {vhost, declare, rmqctl},
    }) => {
      await declare('orders')
      const long = {name: 'long', pattern: 'orders', priority: 5, definition: {'max-length': 100}}
      await rmqctl(...apply({policies: [long]}))
      const short = {name: 'short', pattern: 'orders', definition: {'max-length': 2}}
      const args = apply({policies: [{...long, pattern: 'invoices'}, short]})
      const {exitCode} = await runWithPause(vhost, args, /^DELETE \/api\/policies/, messageCount)
      expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids.slice(0, messageCount))
      expect(exitCode).toBe(messageCount === 0 ? 0 : 3)
    })

  it('the deletion of a virtual host is refused if it now has messages', async ({isolatedVhost: {vhost, declare}}) => {
    await declare('orders')
    const args = apply({rmqctl: {absent: {vhosts: [{name: vhost}]}}})
    const {exitCode} = await runWithPause(vhost, args, /^DELETE \/api\/vhosts/, ids.length)
    expect(exitCode).not.toBe(0)
    expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids)
  })

  it('the replacement of a quorum queue keeps the new messages', async ({isolatedVhost: {vhost, declare}}) => {
    await declare('orders', '--type', 'quorum')
    const args = [...apply({queues: [{name: 'orders', type: 'classic'}]}), '--replace']
    const {exitCode, stderr} = await runWithPause(vhost, args, /^DELETE \/api\/queues\/[^/]+\/orders$/, ids.length)
    expect(exitCode, stderr).toBe(0)
    expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids)
  })
})

it('apply does not send a rejected deletion again after Ctrl-C', async ({isolatedVhost: {vhost, declare}}) => {
  await declare('orders')
  await fillQueue(broker, vhost, 'orders', ids.length)
  const proxy = new InterceptingProxy(broker.url)
  const url = await proxy.http((request, response) => {
    if (request.method !== 'DELETE' || child.killed) return passThrough(request, response, proxy)
    child.kill('SIGINT')
    return respondWith(429, {'retry-after': '1'})(request, response, proxy)
  })
  const args = [...apply({queues: []}), '-p', vhost, '--prune', '--allow-data-loss']
  const child = spawnRmqctl({...broker, url}, args, asRmqctl)
  await once(child, 'exit').finally(proxy.close)
  expect(child.killed).toBe(true)
  expect(await drainQueue(broker, vhost, 'orders')).toEqual(ids)
})
