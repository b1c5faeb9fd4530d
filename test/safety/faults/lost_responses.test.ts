// @versions 4.2.5

import {afterEach, beforeEach, describe, expect, it} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import {InterceptingProxy, passThrough} from '../../helpers/intercepting_proxy.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {runRmqctl} from '../../helpers/live/tools.ts'

const queue = '/queues/%2F/lost%20responses'
const name = 'lost responses'

let proxy: InterceptingProxy
beforeEach(async () => {
  proxy = new InterceptingProxy(broker.url)
  await callApi(broker, 'PUT', queue, {durable: true})
})
afterEach(async () => {
  await proxy.close()
  for (const path of [queue, `/users/${encodeURIComponent(name)}`, `/vhosts/${encodeURIComponent(name)}`])
    await callApi(broker, 'DELETE', path)
})

const publish = () =>
  callApi(broker, 'POST', '/exchanges/%2F/amq.default/publish', {
    routing_key: name,
    properties: {},
    payload: 'x',
    payload_encoding: 'string',
  })

/**
 * Runs rmqctl, which gets no response to its first change.
 *
 * @param meanwhile changes that others make before rmqctl reads the state
 */
async function run(args: string[], meanwhile: () => Promise<unknown> = async () => {}) {
  let isLost = false
  const url = await proxy.http(async (request, response, behind) => {
    if (request.method === 'GET' || isLost) return passThrough(request, response, behind)
    isLost = true
    await behind.forward(request)
    await meanwhile()
    response.destroy()
  })
  return runRmqctl(broker, ['-q', ...args, '--url', url])
}

const messages = async () => {
  const {body} = await callApi(
    broker,
    'GET',
    '/queues/%2F?disable_stats=true&enable_queue_totals=true&columns=name,messages',
  )
  return body.find((each: {name: string}) => each.name === name)?.messages
}

describe('after a lost response', () => {
  it('a queue that no longer exists counts as deleted', async () => {
    expect(await run(['delete_queue', name])).toMatchObject({exitCode: 0, stderr: ''})
    expect(await messages()).toBeUndefined()
  })

  it('a queue that was redeclared is deleted only if it is empty', async () => {
    const declare = () => callApi(broker, 'PUT', queue, {durable: true})
    expect(await run(['delete_queue', name], declare)).toMatchObject({exitCode: 0, stderr: ''})
    expect(await messages()).toBeUndefined()
    await declare()
    const outcome = await run(['delete_queue', name], async () => {
      await declare()
      await publish()
    })
    expect(outcome).toMatchObject({
      exitCode: 69,
      stderr: expect.stringMatching(
        / was sent but got no response, so it may have taken effect\. Check list_queues before you retry\.\n$/,
      ),
    })
    expect(await messages()).toBe(1)
  })

  it('a quorum queue that was redeclared keeps a message that it has not counted yet', async () => {
    const outcome = await run(['delete_queue', name], async () => {
      await callApi(broker, 'PUT', queue, {durable: true, arguments: {'x-queue-type': 'quorum'}})
      await expect.poll(messages, {timeout: 30_000}).toBe(0)
      await publish()
    })
    expect(outcome).toMatchObject({exitCode: 69, stderr: expect.stringContaining('may have taken effect')})
    await expect.poll(messages, {timeout: 30_000}).toBe(1)
  })

  it('a queue that has messages is not purged twice', async () => {
    await publish()
    expect(await run(['purge_queue', name])).toMatchObject({exitCode: 0, stderr: ''})
    expect(await run(['purge_queue', name], publish)).toMatchObject({exitCode: 69})
    expect(await messages()).toBe(1)
  })

  it('a user with the given password counts as added', async () => {
    expect(await run(['add_user', name, 's3cret'])).toMatchObject({exitCode: 0, stderr: ''})
    const other = {password: 'hunter2', tags: 'monitoring'}
    await callApi(broker, 'DELETE', `/users/${encodeURIComponent(name)}`)
    const replace = () => callApi(broker, 'PUT', `/users/${encodeURIComponent(name)}`, other)
    expect(await run(['add_user', name, 's3cret'], replace)).toMatchObject({exitCode: 69})
    const {body} = await callApi(broker, 'GET', `/users/${encodeURIComponent(name)}`)
    expect([body.tags].flat()).toEqual(['monitoring'])
  })

  it('the creator of a virtual host gets no permissions on it', async () => {
    expect(await run(['add_vhost', name])).toMatchObject({exitCode: 0, stderr: ''})
    expect((await callApi(broker, 'GET', `/vhosts/${encodeURIComponent(name)}/permissions`)).body).toEqual([])
  })
})
