// @versions 4.2.5

import {afterAll, beforeEach, describe, expect, it} from 'vitest'
import {temporaryObjectName} from '../../../src/operations/temporary.ts'

import {callApi} from '../../helpers/broker/api.ts'
import {applySuggestion} from '../../helpers/live/doctor.ts'
import {makeLeaderless} from '../../helpers/live/leaderless_queue.ts'
import {drainQueue, fillQueueByExchange} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, evalErlang, runRmqctl} from '../../helpers/live/tools.ts'
import {TcpProxy} from '../../helpers/tcp_proxy.ts'

const marks = '/parameters/exchange-delete-in-progress/marked'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const rmqctl = (...argv: string[]) => runRmqctl(broker, ['-q', '-p', 'marked', ...argv], asRmqctl)
const exists = async () => (await callApi(broker, 'GET', '/exchanges/marked/events')).status === 200

/** Creates the state that results if a client disconnects while an exchange is being deleted. */
const mark = (name: string) => send('PUT', `${marks}/${name}`, {value: true})

afterAll(async () => {
  await callApi(broker, 'DELETE', '/vhosts/marked')
  await callApi(broker, 'DELETE', '/users/marked')
})

describe('an exchange whose deletion was interrupted', () => {
  beforeEach(async () => {
    await createVhost(broker, 'marked')
    for (const name of ['events', 'other']) await mark(name)
  })

  it('is created by declare_exchange, although the broker ignores a plain declaration', async () => {
    await send('PUT', '/exchanges/marked/events', {type: 'direct'})
    expect(await exists()).toBe(false)
    expect(await rmqctl('declare_exchange', 'events')).toMatchObject({exitCode: 0})
    expect(await exists()).toBe(true)
    expect(await send('GET', marks)).toMatchObject([{name: 'other'}])
  })

  it('is created by apply', async () => {
    const stdin = JSON.stringify({exchanges: [{vhost: 'marked', name: 'events'}]})
    expect(await runRmqctl(broker, ['apply', '-'], {...asRmqctl, stdin})).toMatchObject({exitCode: 0})
    expect(await exists()).toBe(true)
    expect(await send('GET', marks)).toMatchObject([{name: 'other'}])
  })

  it('suggests a working command to a user without the policymaker tag', async () => {
    await send('PUT', '/users/marked', {password: 's3cret', tags: 'management'})
    await send('PUT', '/permissions/marked/marked', {configure: '.*', write: '', read: ''})
    const declare = () => rmqctl('--username', 'marked', '--password', 's3cret', 'declare_exchange', 'events')
    const {exitCode, stderr} = await declare()
    expect(exitCode).toBe(77)
    await rmqctl(...String(/, run: rmqctl (.*)/.exec(stderr)?.[1]).split(' '))
    expect(await declare()).toMatchObject({exitCode: 0})
    expect(await exists()).toBe(true)
  })

  it('is named by doctor, and its marker is not dumped', async () => {
    expect((await rmqctl('doctor')).stdout).toMatch(/^stuck +exchange "events" .*cannot be created/m)
    expect(await rmqctl('dump')).toMatchObject({exitCode: 0, stdout: expect.not.stringContaining('events')})
    await applySuggestion(broker, 'interrupted-deletion', 'marked')
    await send('PUT', '/exchanges/marked/events', {type: 'direct'})
    expect(await exists()).toBe(true)
  })

  it('does not stop convert_queues, if it is one of its temporary exchanges', async () => {
    await send('PUT', '/queues/marked/jobs', {durable: true})
    await fillQueueByExchange(broker, 'marked', 'jobs', 2)
    for (const direction of ['out', 'back'])
      await mark(`${temporaryObjectName({kind: 'queue', name: 'jobs'})}-${direction}`)
    await expect.poll(() => send('GET', '/vhosts/marked/channels'), {timeout: 30_000}).toEqual([])
    expect(await rmqctl('convert_queues', 'jobs')).toMatchObject({exitCode: 0})
    expect((await send('GET', '/queues/marked/jobs')).type).toBe('quorum')
    expect(await drainQueue(broker, 'marked', 'jobs')).toEqual(['0', '1'])
  })
})

it.each([1, 2, 4, 8])(
  'apply leaves a fully initialised virtual host if its connection closes after %d ms',
  async (ms) => {
    await callApi(broker, 'DELETE', '/vhosts/marked')
    const gate = new TcpProxy(broker.managementPort)
    await gate.open()
    gate.onRequest = (request, cut) => {
      if (request.startsWith('GET ')) return
      cut()
      setTimeout(() => gate.close(), ms)
    }
    const options = {...asRmqctl, stdin: JSON.stringify({vhosts: [{name: 'marked'}]})}
    expect((await runRmqctl({...broker, url: gate.url}, ['apply', '--retries', '0', '-'], options)).exitCode).not.toBe(
      0,
    )
    expect(await runRmqctl(broker, ['apply', '-'], options)).toMatchObject({exitCode: 0})
    await expect
      .poll(() => send('GET', '/vhosts/marked'), {timeout: 10_000})
      .toMatchObject({cluster_state: {[broker.node]: 'running'}})
    expect(await send('GET', '/exchanges/marked')).toHaveLength(7)
  },
)

it('declare_queue, diff and apply name a quorum queue whose declaration was interrupted', async () => {
  await createVhost(broker, 'marked')
  const declare = () => rmqctl('declare_queue', 'half', '--type', 'quorum')
  expect(await declare()).toMatchObject({exitCode: 0, stderr: ''})
  await evalErlang(broker, 'ra:force_delete_server(quorum_queues, {marked_half, node()})')
  const stderr = expect.stringMatching(/"half" .* has no running replica/)
  expect(await declare()).toMatchObject({exitCode: 69, stderr})
  const stdin = JSON.stringify({queues: [{vhost: 'marked', name: 'half'}]})
  for (const command of ['diff', 'apply'])
    expect(await runRmqctl(broker, [command, '-'], {...asRmqctl, stdin})).toMatchObject({exitCode: 0, stderr})
  await send('DELETE', '/queues/marked/half')
})

it('a quorum queue is reported only if it has never elected a leader', async () => {
  await createVhost(broker, 'marked')
  const stdin = JSON.stringify({queues: [{vhost: 'marked', name: 'idle'}]})
  const commands = [
    ['declare_queue', 'idle', '--type', 'quorum'],
    ['diff', '-'],
    ['doctor'],
    ['describe_queue', 'idle'],
  ]
  const expectReports = async (isReported: boolean) => {
    for (const argv of commands) {
      const {stdout, stderr} = await runRmqctl(broker, [...argv, '-p', 'marked'], {...asRmqctl, stdin})
      expect((stdout + stderr).includes('has never elected a leader'), argv[0]).toBe(isReported)
    }
  }
  await expectReports(false)
  await makeLeaderless(broker, 'marked', 'idle')
  await expectReports(true)
  await send('DELETE', '/queues/marked/idle')
})
