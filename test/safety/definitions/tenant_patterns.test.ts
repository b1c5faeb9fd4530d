// @versions 4.2.5 4.3

import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

const [tenant, neighbour] = ['pattern-tenant', 'pattern-neighbour']
const queue = `${'a'.repeat(50)}-b`
const everything = {configure: '.*', write: '.*', read: '.*'}
const run = (...args: string[]) => runRmqctl(broker, args, asRmqctl)

async function send(method: string, path: string, body: object, login = 'guest:guest') {
  const headers = {authorization: `Basic ${btoa(login)}`, 'content-type': 'application/json'}
  const response = await fetch(`${broker.url}/api${path}`, {method, headers, body: JSON.stringify(body)})
  const text = await response.text()
  expect(response.ok, text).toBe(true)
  return text
}

async function peekIds(vhost: string, name: string) {
  const request = {count: 9, ackmode: 'ack_requeue_true', encoding: 'auto'}
  const messages: {payload: string}[] = JSON.parse(await send('POST', `/queues/${vhost}/${name}/get`, request))
  return messages.map(({payload}) => payload)
}

beforeAll(async () => {
  for (const vhost of [tenant, neighbour]) {
    await send('PUT', `/vhosts/${vhost}`, {})
    await send('PUT', `/permissions/${vhost}/guest`, everything)
    for (const name of [queue, 'source']) await send('PUT', `/queues/${vhost}/${name}`, {durable: true})
    const message = {routing_key: 'source', payload: 'id-1', payload_encoding: 'string', properties: {}}
    await send('POST', `/exchanges/${vhost}/amq.default/publish`, message)
  }
  const definition = {'max-length': 100}
  for (const priority of [1, 2])
    await send('PUT', `/policies/${neighbour}/p${priority}`, {pattern: '^(a+-)+b', priority, definition})
  await send('PUT', `/users/${tenant}`, {password: 's3cret', tags: 'policymaker'})
  await send('PUT', `/permissions/${tenant}/${tenant}`, everything)
  await send('PUT', `/policies/${tenant}/slow`, {pattern: '^(a+)+$', definition: {'max-length': 0}}, `${tenant}:s3cret`)
})

afterAll(async () => {
  for (const path of [`/vhosts/${tenant}`, `/vhosts/${neighbour}`, `/users/${tenant}`])
    await callApi(broker, 'DELETE', path)
})

describe("a tenant's policy with catastrophic backtracking", () => {
  it('is reported by doctor, which still checks the other virtual hosts', async () => {
    const {findings} = JSON.parse((await run('doctor', '--timeout', '10', '--formatter', 'json')).stdout)
    const findingFor = (rule: string, vhost: string, name: string) =>
      expect.objectContaining({rule, objects: [{kind: 'policy', vhost, name}]})
    expect(findings).toContainEqual(findingFor('unchecked-policies', tenant, 'slow'))
    expect(findings).toContainEqual(findingFor('ineffective-policy', neighbour, 'p1'))
  })

  it.each([[['describe_queue', '-p', tenant, queue]], [['check_upgrade']]])('is reported by %j', async (args) => {
    expect((await run(...args)).stdout).toContain('has a pattern that cannot be evaluated')
  })

  it('prevents a move in its own virtual host only', async () => {
    expect(await run('move_messages', '-p', tenant, 'source', queue)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('would drop 1 of 1, under one of the policies that may apply'),
    })
    expect(await peekIds(tenant, 'source')).toEqual(['id-1'])
    expect(await run('move_messages', '-p', neighbour, 'source', queue)).toMatchObject({exitCode: 0})
    expect(await peekIds(neighbour, queue)).toEqual(['id-1'])
  })

  it('can be pruned', async () => {
    const file = writeDefinitionsFile('policies: []')
    expect(await run('apply', '-p', tenant, '--prune', '--allow-data-loss', file)).toMatchObject({exitCode: 0})
    expect((await callApi(broker, 'GET', `/policies/${tenant}`)).body).toEqual([])
  })
})

describe('a file with catastrophic backtracking', () => {
  it.each([
    [65, 'rmqctl.owns.name is too complex', "rmqctl: {owns: {name: '^(a+)+$'}}\nqueues: []"],
    [
      77,
      'cannot be evaluated',
      "permissions: [{user: guest, configure: '^(a+)+$', write: '.*', read: '.*'}]\nqueues: []",
    ],
  ])('is refused with %i: %s', async (exitCode, text, definitions) => {
    expect(await run('apply', '-p', neighbour, '--prune', writeDefinitionsFile(definitions))).toMatchObject({
      exitCode,
      stderr: expect.stringContaining(text),
    })
  })
})
