import {writeFileSync} from 'node:fs'
import {join} from 'node:path'

import {afterEach, beforeEach, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {createVhost, getExportedUser, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'
import {locateSample, readSample} from '../helpers/stored_samples.ts'

// Not `s3cret`: other files run `report`, which prints the URI, and the harness would take that for a leak.
const uriPassword = 'private-link'
const env = {DEFINITIONS_EU_URI_PASSWORD_6AE2C8CA73AF1607: uriPassword}
const get = (path: string) => sendRequest(broker, 'GET', path)

async function rmqctl(...args: string[]) {
  const outcome = await runRmqctl(broker, args, {...asRmqctl, env})
  expect(outcome.stdout + outcome.stderr).not.toContain(uriPassword)
  return outcome
}

async function expectSuccess(...args: string[]): Promise<void> {
  const {exitCode, stdout, stderr} = await rmqctl(...args)
  expect(exitCode, stdout + stderr).toBe(0)
}

function writeJson(name: string, value: object): string {
  const file = join(inject('scratchDirectory'), `stored-${broker.managementPort}-${name}`)
  writeFileSync(file, JSON.stringify(value))
  return file
}

const users = [
  {name: 'stored-app', password: 's3cret'},
  {name: 'stored-certificate', password_hash: ''},
]
const applyYamlDump = () =>
  expectSuccess('apply', locateSample('dump.yaml'), '--override', writeJson('users.json', {users}))

async function removeObjects(): Promise<void> {
  for (const vhost of ['stored', 'stored-new']) await callApi(broker, 'DELETE', `/vhosts/${vhost}`)
  for (const {name} of users) await callApi(broker, 'DELETE', `/users/${name}`)
}
beforeEach(removeObjects)
afterEach(removeObjects)

const byName = (items: {name: string}[]) => Object.fromEntries(items.map((item) => [item.name, item]))
const listQueues = async () => byName(await get('/queues/stored?disable_stats=true'))

async function expectDumpedVhost(): Promise<void> {
  const queues = await listQueues()
  expect(Object.keys(queues).sort()).toEqual(['invoices', 'obsolete', 'reports'])
  expect(queues).toMatchObject({
    invoices: {type: 'quorum', durable: true, arguments: {'x-delivery-limit': 5}},
    obsolete: {type: 'classic', durable: true, arguments: {'x-max-priority': 3}},
    reports: {type: 'classic', durable: true, arguments: {'x-max-length': 1000}},
  })
  expect(byName(await get('/exchanges/stored'))).toMatchObject({
    events: {type: 'topic', durable: true},
    regions: {type: 'headers', durable: true},
  })
  const bindings: Record<string, string>[] = await get('/bindings/stored')
  const headers = {
    'x-match': 'any',
    '010': 'true',
    'cost\u00a0centre': 'a\u00a0b',
    rate: 1.5,
    template: '${literal}',
    note: 'two\nlines\n',
  }
  expect(
    bindings
      .filter(({source}) => source !== '' && !source?.endsWith('.rmqctl'))
      .map((each) => [each.source, each.destination_type, each.destination, each.routing_key, each.arguments])
      .sort(),
  ).toEqual([
    ['events', 'exchange', 'regions', '#', {}],
    ['events', 'queue', 'invoices', 'invoice.#', {}],
    ['events', 'queue', 'obsolete', '010', {}],
    ['regions', 'queue', 'reports', '', headers],
  ])
  const target = {pattern: '^reports$', 'apply-to': 'queues'}
  expect(await get('/policies/stored')).toMatchObject([
    {name: 'expiry', ...target, priority: 1, definition: {'message-ttl': 60_000}},
  ])
  expect(await get('/operator-policies/stored')).toMatchObject([
    {name: 'size', ...target, priority: 0, definition: {'max-length-bytes': 1_000_000}},
  ])
  expect(await get('/parameters/federation-upstream/stored')).toMatchObject([
    {name: 'eu', value: {uri: `amqp://link:${uriPassword}@localhost/eu`, expires: 3_600_000}},
  ])
  expect(await get('/vhost-limits/stored')).toEqual([{vhost: 'stored', value: {'max-queues': 50}}])
  expect(await get('/permissions/stored/stored-app')).toMatchObject({configure: '', write: '^events$', read: '.*'})
  expect(await get('/topic-permissions/stored/stored-app')).toMatchObject([
    {exchange: 'events', write: '^invoice\\.', read: '.*'},
  ])
}

async function expectDumpedUsers(): Promise<void> {
  expect(await get('/users/stored-app')).toMatchObject({tags: ['management'], limits: {'max-channels': 20}})
  expect(await getExportedUser(broker, 'stored-certificate')).toMatchObject({tags: [], password_hash: ''})
  expect(await callApi({...broker, username: 'stored-app', password: 's3cret'}, 'GET', '/whoami')).toMatchObject({
    status: 200,
  })
}

// The samples are from 4.2.5, and have a default queue type.
describe.skipIf(!isVersionAtLeast('3.13'))('definitions of format version 1', () => {
  it('a YAML dump restores all objects, once its new users have passwords', async () => {
    expect(await rmqctl('apply', locateSample('dump.yaml'))).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('a new user needs a password'),
    })
    await applyYamlDump()
    await expectDumpedVhost()
    await expectDumpedUsers()
    expect(await get('/vhosts/stored')).toMatchObject({description: 'Billing:\u00a0März', tags: ['billing']})

    const {stdout} = await rmqctl('diff', '--json', locateSample('dump.yaml'))
    expect(JSON.parse(stdout).changes).toEqual([])
  })

  it('a JSON dump restores its virtual host', async () => {
    await createVhost(broker, 'stored')
    await sendRequest(broker, 'PUT', '/users/stored-app', {password: 's3cret', tags: ''})
    await expectSuccess('apply', locateSample('dump.json'))
    await expectDumpedVhost()
  })

  it('a plan permits exactly its changes, and an undo file reverts them', async () => {
    await applyYamlDump()
    // A plan holds only for the cluster that it names, and this broker is shared.
    const plan = {...JSON.parse(readSample('plan.json')), cluster: (await get('/cluster-name')).name}
    const apply = ['apply', locateSample('changes.yaml'), '--replace', '--expect', writeJson('plan.json', plan)]
    expect(await rmqctl(...apply, '--only', 'policies')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('the plan differs from the --expect file'),
    })
    await expectSuccess(...apply)
    const queues = await listQueues()
    expect(Object.keys(queues).sort()).toEqual(['audit', 'invoices', 'reports'])
    expect(queues).toMatchObject({audit: {type: 'quorum'}, reports: {arguments: {'x-max-length': 2000}}})
    expect(await get('/policies/stored/expiry')).toMatchObject({priority: 2, definition: {'message-ttl': 120_000}})
    expect(await callApi(broker, 'GET', '/vhosts/stored-new')).toMatchObject({status: 200})
    for (const {name} of users) expect(await callApi(broker, 'GET', `/users/${name}`)).toMatchObject({status: 404})

    await expectSuccess('apply', locateSample('undo.yaml'), '--replace', '--allow-data-loss')
    await expectDumpedVhost()
    await expectDumpedUsers()
    expect(await callApi(broker, 'GET', '/vhosts/stored-new')).toMatchObject({status: 404})
  })
})

it('a backup of format version 1 restores each message with its properties', async () => {
  await createVhost(broker, 'stored')
  await sendRequest(broker, 'PUT', '/queues/stored/parked', {durable: true})
  await expectSuccess('publish_message', '-p', 'stored', '--from', locateSample('backup.jsonl'))

  const request = {count: 10, ackmode: 'ack_requeue_true', encoding: 'auto'}
  expect(await sendRequest(broker, 'POST', '/queues/stored/parked/get', request)).toMatchObject([
    {
      routing_key: 'parked',
      payload: '{"total":"12 €"}',
      properties: {
        message_id: '1',
        delivery_mode: 2,
        content_type: 'application/json',
        content_encoding: 'utf-8',
        correlation_id: 'c-1',
        reply_to: 'replies',
        priority: 3,
        timestamp: 1_799_139_600,
        type: 'invoice',
        app_id: 'billing',
        expiration: '86400000',
        headers: {attempt: 2, urgent: true, tags: ['a', 'b'], origin: {region: 'eu'}},
      },
    },
    {payload: 'AP/+Cg0=', payload_encoding: 'base64', properties: {message_id: '2', delivery_mode: 2}},
    {payload: '', properties: {message_id: '3'}},
  ])
  // `JSON.parse` would round this header.
  expect((await rmqctl('get_messages', '-p', 'stored', '--json', 'parked')).stdout).toContain('"big":9007199254740993')
})
