import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

const vhost = 'topology/ä "1"'
const v = encodeURIComponent(vhost)
const name = 'a/b %2f'
const n = encodeURIComponent(name)

beforeAll(async () => {
  await callApi(broker, 'PUT', `/vhosts/${v}`, {})
  await callApi(broker, 'PUT', `/permissions/${v}/guest`, {configure: '.*', write: '.*', read: '.*'})
})
afterAll(() => callApi(broker, 'DELETE', `/vhosts/${v}`))

const rmqctl = (...args: string[]) => runRmqctl(broker, ['-q', '-p', vhost, ...args], asRmqctl)
const get = async (path: string) => (await callApi(broker, 'GET', path)).body

describe('declare_queue', () => {
  it('creates a queue, and reports on a second run that it exists', async () => {
    const line = ['declare_queue', '--type', 'quorum', '--argument', 'x-max-length=5', '--argument', 'x-note="6"', name]
    expect(await rmqctl(...line)).toEqual({exitCode: 0, stdout: 'The queue was created\n', stderr: ''})
    expect(await rmqctl(...line)).toEqual({exitCode: 0, stdout: 'The queue already exists\n', stderr: ''})
    expect(await get(`/queues/${v}/${n}`)).toMatchObject({
      type: 'quorum',
      durable: true,
      arguments: {'x-queue-type': 'quorum', 'x-max-length': 5, 'x-note': '6'},
    })
  })

  it('exits with 65 and names both values if the queue differs, also in an argument that the broker ignores', async () => {
    await rmqctl('declare_queue', '--argument', 'x-unknown=1', 'differs')
    expect(await rmqctl('declare_queue', '--argument', 'x-unknown=2', 'differs')).toEqual({
      exitCode: 65,
      stdout: '',
      stderr: 'Error: queue "differs" already exists with different properties: arguments.x-unknown is 1 and not 2.\n',
    })
  })

  it('exits with 65 for a virtual host that does not exist', async () => {
    const {exitCode, stderr} = await runRmqctl(broker, ['declare_queue', '-p', 'nowhere', 'q'], asRmqctl)
    expect({exitCode, stderr}).toEqual({
      exitCode: 65,
      stderr: expect.stringContaining("Virtual host 'nowhere' does not exist"),
    })
  })
})

describe('declare_exchange and delete_exchange', () => {
  it('create and delete an exchange', async () => {
    expect((await rmqctl('declare_exchange', '--type', 'topic', '--transient', name)).stdout).toBe(
      'The exchange was created\n',
    )
    expect(await get(`/exchanges/${v}/${n}`)).toMatchObject({type: 'topic', durable: false})
    expect((await rmqctl('declare_exchange', name)).exitCode).toBe(65)
    expect((await rmqctl('delete_exchange', name)).exitCode).toBe(0)
    expect((await callApi(broker, 'GET', `/exchanges/${v}/${n}`)).status).toBe(404)
    expect((await rmqctl('delete_exchange', name)).exitCode).toBe(65)
    expect((await rmqctl('delete_exchange', '--if-exists', name)).exitCode).toBe(0)
  })

  it('keep an exchange that is in use with --if-unused', async () => {
    await rmqctl('declare_exchange', 'used')
    await rmqctl('declare_queue', 'user')
    await rmqctl('declare_binding', 'used', 'user')
    expect((await rmqctl('delete_exchange', '--if-unused', 'used')).exitCode).toBe(65)
    expect((await callApi(broker, 'GET', `/exchanges/${v}/used`)).status).toBe(200)
  })
})

describe('declare_binding and delete_binding', () => {
  const keysBetween = async () =>
    (await get(`/bindings/${v}/e/${n}/q/${n}`)).map((each: Record<string, unknown>) => [
      each.routing_key,
      each.arguments,
    ])

  it('distinguish bindings with the same source and destination by key and arguments, and delete none if several match', async () => {
    await rmqctl('declare_exchange', '--type', 'headers', name)
    await rmqctl('declare_queue', '--type', 'quorum', '--argument', 'x-max-length=5', '--argument', 'x-note="6"', name)
    const key = ['--routing-key', 'x/%2f#']
    for (const extra of [key, [...key, '--argument', 'n=1'], [...key, '--argument', 'n=1.0']])
      expect((await rmqctl('declare_binding', name, name, ...extra)).stdout).toBe('The binding was created\n')
    expect((await rmqctl('declare_binding', name, name, ...key)).stdout).toBe('The binding already exists\n')
    const {exitCode, stderr} = await rmqctl('delete_binding', name, name)
    expect({exitCode, stderr}).toEqual({
      exitCode: 64,
      stderr: expect.stringContaining('3 bindings match, and none was deleted'),
    })
    expect(await keysBetween()).toHaveLength(3)
    expect((await rmqctl('delete_binding', name, name, ...key, '--argument', 'n=1')).exitCode).toBe(0)
    expect((await keysBetween()).map(([, extra]: [string, object]) => JSON.stringify(extra)).sort()).toEqual([
      '{"n":1}',
      '{}',
    ])
  })

  it('exit with 65 and name the source or destination that does not exist', async () => {
    const {exitCode, stderr} = await rmqctl('declare_binding', 'amq.topic', 'nix')
    expect({exitCode, stderr}).toEqual({exitCode: 65, stderr: `Error: there is no queue 'nix' in vhost '${vhost}'.\n`})
  })

  it('report that the broker kept a binding despite a successful response', async () => {
    // Only 3.10 imports an exchange without `auto_delete` as it is.
    const exchange = {name: 'odd', type: 'fanout', durable: true, internal: false, arguments: {}}
    await callApi(broker, 'POST', `/definitions/${v}`, {exchanges: [exchange]})
    await rmqctl('declare_queue', 'odd')
    await rmqctl('declare_binding', 'odd', 'odd')
    const {exitCode} = await rmqctl('delete_binding', 'odd', 'odd')
    const {body} = await callApi(broker, 'GET', `/bindings/${v}/e/odd/q/odd`)
    expect(exitCode).toBe(body.length === 0 ? 0 : 69)
  })
})
