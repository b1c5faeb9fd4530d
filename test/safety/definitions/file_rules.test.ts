// @versions 3.13.7 4.2.5 4.3

import {afterEach, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'
import {writeDefinitionsFile as write} from '../../helpers/definitions_file.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const rmqctl = (...args: string[]) => runRmqctl(broker, args, asRmqctl)
const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const exists = async (path: string, on = broker) => (await callApi(on, 'GET', path)).status === 200
const refusal = (exitCode: number, text: string) => ({exitCode, stderr: expect.stringContaining(text)})

beforeEach(async () => {
  for (const vhost of ['a', 'b']) await createVhost(broker, vhost)
})
afterEach(async () => {
  for (const path of ['/vhosts/a', '/vhosts/b', '/users/app', '/users/certified']) await callApi(broker, 'DELETE', path)
})

describe('a password', () => {
  it('in a YAML block works without the final newline', async () => {
    const file = write('users:\n  - name: app\n    tags: [management]\n    password: |\n      s3cret-1\n')
    expect(await rmqctl('apply', file)).toMatchObject({exitCode: 0})
    expect(await exists('/whoami', {...broker, username: 'app', password: 's3cret-1'})).toBe(true)
  })

  it('is needed to create a user from a dump, unless the user had none', async () => {
    await send('PUT', '/users/app', {password: 's3cret-1', tags: 'management'})
    await send('PUT', '/users/certified', {
      password_hash: '',
      hashing_algorithm: 'rabbit_password_hashing_sha512',
      tags: '',
    })
    await send('PUT', '/queues/a/q', {durable: true})
    const dump = write((await rmqctl('dump')).stdout)
    expect(await rmqctl('diff', '--exit-code', dump)).toMatchObject({exitCode: 0})
    for (const path of ['/users/app', '/users/certified', '/queues/a/q']) await send('DELETE', path)

    expect(await rmqctl('validate', dump)).toMatchObject({exitCode: 0})
    for (const command of ['diff', 'apply']) expect(await rmqctl(command, dump)).toMatchObject(refusal(2, '--override'))
    expect([await exists('/users/certified'), await exists('/queues/a/q')]).toEqual([false, false])

    const passwords = write('users: [{name: app, password: s3cret-2}]')
    expect(await rmqctl('apply', dump, '--override', passwords)).toMatchObject({exitCode: 0})
    expect(await exists('/whoami', {...broker, username: 'app', password: 's3cret-2'})).toBe(true)
    expect(await exists('/users/certified')).toBe(true)
  })

  it('of a URI in an export may look like a placeholder only if the broker has it', async () => {
    const value = {uri: 'amqp://app:${PASSWORD}@localhost:1'}
    const parameters = [{vhost: 'a', component: 'federation-upstream', name: 'u', value}]
    const file = write(JSON.stringify({rabbit_version: '3.13.7', parameters}))
    expect(await rmqctl('apply', file)).toMatchObject(refusal(2, 'exports are not interpolated'))
    await send('PUT', '/parameters/federation-upstream/a/u', {value})
    expect(await rmqctl('diff', '--exit-code', file)).toMatchObject({exitCode: 0})
  })
})

it('a dump has the auto-delete exchanges that lead to a dumped queue, and no others', async () => {
  for (const name of ['first', 'second', 'temporary'])
    await send('PUT', `/exchanges/a/${name}`, {type: 'fanout', durable: true, auto_delete: true})
  await send('PUT', '/queues/a/lasting', {durable: true})
  await send('PUT', '/queues/a/session', {durable: true, auto_delete: true})
  for (const route of ['first/e/second', 'second/q/lasting', 'second/q/session', 'temporary/q/session'])
    await send('POST', `/bindings/a/e/${route}`, {})
  expect(await rmqctl('apply', '-p', 'b', write((await rmqctl('dump', '-p', 'a')).stdout))).toMatchObject({exitCode: 0})
  const {body} = await callApi(broker, 'GET', '/definitions/b')
  expect(body.exchanges.map(({name, auto_delete}: never) => `${name} ${auto_delete}`).sort()).toEqual([
    'first true',
    'second true',
  ])
  expect(body.bindings.map(({source, destination}: never) => `${source} ${destination}`).sort()).toEqual([
    'first second',
    'second lasting',
  ])
})

describe('a copy of a virtual host', () => {
  const addShovel = (uri: string) =>
    send('PUT', '/parameters/shovel/a/s', {
      value: {'src-uri': uri, 'src-queue': 'from', 'dest-uri': uri, 'dest-queue': 'to'},
    })

  describe.each(['amqp://localhost:1/a', 'amqp:///a'])('with a shovel on %s', (uri) => {
    it.each([
      ['dump', 'apply'],
      ['export_definitions', 'apply'],
      ['export_definitions', 'import_definitions'],
    ])('is refused after %s by %s', async (source, command) => {
      await addShovel(uri)
      const file = write((await rmqctl(source, '-p', 'a', '-')).stdout)
      expect(await rmqctl(command, '-p', 'b', file)).toMatchObject(refusal(65, 'would still use vhost "a"'))
      expect(await exists('/parameters/shovel/b/s')).toBe(false)
      expect(await rmqctl(command, '-p', 'a', file)).toMatchObject({exitCode: 0})
    })
  })

  it.runIf(isVersionAtLeast('4.2'))('is refused for an export of the API, which names the original', async () => {
    await addShovel('amqp://localhost:1/a')
    const file = write(JSON.stringify((await callApi(broker, 'GET', '/definitions/a')).body))
    for (const command of ['apply', 'import_definitions'])
      expect(await rmqctl(command, '-p', 'b', file)).toMatchObject(refusal(65, 'would still use vhost "a"'))
  })

  it('passes without the shovel, or with other URIs', async () => {
    await addShovel('amqp://localhost:1/a')
    const file = write((await rmqctl('dump', '-p', 'a')).stdout)
    expect(await rmqctl('apply', '-p', 'b', '--only', 'queues', file)).toMatchObject({exitCode: 0})
    const uris = "{src-uri: 'amqp://localhost:1/b', dest-uri: 'amqp://localhost:1/other'}"
    const override = write(`parameters: [{component: shovel, name: s, value: ${uris}}]`)
    expect(await rmqctl('apply', '-p', 'b', file, '--override', override)).toMatchObject({exitCode: 0})
    expect(await exists('/parameters/shovel/b/s')).toBe(true)
  })
})

it.runIf(isVersionAtLeast('4.2'))('a protected object is named instead of pruned, and cannot be absent', async () => {
  const value = {'src-uri': 'amqp:///a', 'src-queue': 'from', 'dest-uri': 'amqp:///a', 'dest-queue': 'to'}
  await send('PUT', '/parameters/shovel/a/internal', {value: {...value, internal: true}})
  await send('PUT', '/parameters/shovel/a/plain', {value})
  await send('POST', '/vhosts/a/deletion/protection', {})
  onTestFinished(async () => {
    await send('DELETE', '/vhosts/a/deletion/protection')
    await send('DELETE', '/vhosts/a')
  })
  const pruned = await rmqctl('apply', '--prune', write('rmqctl: {vhost: a}\nparameters: []'))
  expect(pruned).toMatchObject({exitCode: 0, stdout: expect.stringContaining('"shovel internal" is protected')})
  for (const absent of ['parameters: [{vhost: a, component: shovel, name: internal}]', 'vhosts: [{name: a}]'])
    expect(await rmqctl('diff', write(`rmqctl: {absent: {${absent}}}`))).toMatchObject(refusal(2, 'is protected'))
  expect([await exists('/parameters/shovel/a/internal'), await exists('/parameters/shovel/a/plain')]).toEqual([
    true,
    false,
  ])
})

describe('a shovel', () => {
  const value = {'src-uri': 'amqp:///a', 'src-queue': 'from', 'dest-uri': 'amqp:///a', 'dest-queue': 'to'}
  const toFile = (fields: object) =>
    write(JSON.stringify({parameters: [{vhost: 'a', component: 'shovel', name: 's', value: {...value, ...fields}}]}))

  it.each([
    ['Never', 2],
    ['queue-length', 0],
  ])('that the file lists with src-delete-after: %s is not pruned', async (limit, exitCode) => {
    await send('PUT', '/parameters/shovel/a/s', {value})
    expect(await rmqctl('apply', '--prune', toFile({'src-delete-after': limit}))).toMatchObject({exitCode})
    expect(await exists('/parameters/shovel/a/s')).toBe(true)
  })

  it.each([
    {'src-protocol': 'amqp'},
    {'src-protocol': 'amqp091'},
    {'dest-protocol': 'local'},
    {'src-delete-after': 'never'},
    {'dest-publish-properties': {'delivery-mode': 2}},
    {'dest-publish-properties': {delivery_mode: 2, cluster_id: 'a', timestamp: 1, app_id: 'a', expiration: '9'}},
  ])('with %j passes diff exactly if the broker accepts it', async (fields) => {
    const {exitCode} = await rmqctl('diff', toFile(fields))
    const {status} = await callApi(broker, 'PUT', '/parameters/shovel/a/s', {value: {...value, ...fields}})
    expect(exitCode).toBe(status < 300 ? 0 : 2)
  })
})

it('a queue without a type is refused if the default type rejects its arguments', async () => {
  const file = write('queues: [{vhost: a, name: q, arguments: {x-delivery-limit: 3}}]')
  expect(await rmqctl('apply', file)).toMatchObject(refusal(2, 'rejects x-delivery-limit: set type: quorum'))
  await send('PUT', '/vhosts/a', {default_queue_type: 'quorum'})
  expect(await rmqctl('apply', file)).toMatchObject({exitCode: 0})
})

describe('import_definitions', () => {
  it('names --vhost for the export of one virtual host', async () => {
    await send('PUT', '/queues/a/q', {durable: true})
    const file = write(JSON.stringify((await callApi(broker, 'GET', '/definitions/a')).body))
    expect(await rmqctl('import_definitions', file)).toMatchObject(refusal(69, 'specify the target with --vhost'))
    expect(await rmqctl('import_definitions', '-p', 'b', file)).toMatchObject({exitCode: 0})
  })

  it.runIf(isVersionAtLeast('3.13'))('changes nothing if the file exceeds the default limit', async () => {
    const file = write(JSON.stringify({vhosts: [{name: 'large'}], description: ' '.repeat(25e6)}))
    expect(await rmqctl('import_definitions', file)).toMatchObject(refusal(69, 'management.http.max_body_size'))
    expect(await exists('/vhosts/large')).toBe(false)
  })

  // 3.13.7 applies no limit to the first 8 MB.
  it.runIf(isVersionAtLeast('4.2'))('assumes no fixed limit, and apply takes a file beyond it', async () => {
    const node = await startNode({config: ['management.http.max_body_size = 50000']})
    onTestFinished(() => node.stop())
    const toFile = (vhost: string, length: number) => {
      const exchanges = Array.from({length}, (_, index) => ({vhost, name: `${index}`.padEnd(200, 'e'), type: 'direct'}))
      return write(JSON.stringify({vhosts: [{name: vhost}], exchanges}))
    }
    const run = (...args: string[]) => runRmqctl(node, args, asRmqctl)
    const refused = await run('import_definitions', toFile('large', 300))
    expect(refused).toMatchObject(refusal(69, 'management.http.max_body_size'))
    expect(await exists('/vhosts/large', node)).toBe(false)
    expect(await run('import_definitions', toFile('small', 190))).toMatchObject({exitCode: 0})
    expect(await run('apply', toFile('large', 300))).toMatchObject({exitCode: 0})
  })
})
