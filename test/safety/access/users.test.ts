// @versions 3.10.8 4.2.5 4.3

import {mkdtempSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {HttpClient} from '../../../src/client/http/client.ts'
import {resolveSettings} from '../../../src/config/resolve.ts'
import {user} from '../../../src/operations/definitions/kinds/index.ts'
import {translateDefinitions} from '../../../src/operations/migrate/definitions.ts'
import {callApi} from '../../helpers/broker/api.ts'
import type {Broker} from '../../helpers/broker/index.ts'
import {createTestContext} from '../../helpers/context.ts'
import {passThrough} from '../../helpers/intercepting_proxy.ts'
import {putBehindProxy} from '../../helpers/live/proxy.ts'
import {getExportedUser, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const getAlice = () => getExportedUser(broker, 'alice')
const asAlice = {env: {RMQCTL_USERNAME: 'alice', RMQCTL_PASSWORD: 's3cret'}}
const apply = (on: Broker, users: object[], options = {}, ...args: string[]) =>
  runRmqctl(on, ['apply', '-', ...args], {...asRmqctl, ...options, stdin: JSON.stringify({users})})

async function removeUsers() {
  for (const name of ['alice', 'certificate']) await callApi(broker, 'DELETE', `/users/${name}`)
}

beforeEach(async () => {
  await removeUsers()
  await send('PUT', '/users/alice', {password: 's3cret', tags: 'administrator'})
  await send('PUT', '/users/certificate', {password_hash: '', tags: ''})
})
afterAll(removeUsers)

type Redact = (user: Record<string, unknown>) => object

/** What RabbitMQ 4.4 does. */
const omitHash: Redact = ({password_hash: hash, ...user}) => ({...user, has_password: hash !== ''})

/** Redacts the users in the responses of `/api/users`, and optionally those in exports. */
const redacting = (redact: Redact, inExports = false) =>
  putBehindProxy(broker, async (request, response, proxy) => {
    const isOfUsers = /^\/api\/users(\/[^/]+)?(\?|$)/.test(request.url ?? '')
    const isExport = inExports && request.url === '/api/definitions'
    if (request.method !== 'GET' || !(isOfUsers || isExport)) return passThrough(request, response, proxy)
    delete request.headers['accept-encoding']
    const {status, headers, body} = await proxy.forward(request)
    const isUser = (value: object | null) => typeof value === 'object' && value !== null && 'password_hash' in value
    const redacted = JSON.parse(String(body), (_, value) => (isUser(value) ? redact(value) : value))
    delete headers['content-length']
    return response.writeHead(status, headers).end(JSON.stringify(redacted))
  })

/** Runs `change` after the broker has handled the first request that matches, before rmqctl sees a response. */
function changingAfter(pattern: RegExp, change: () => Promise<unknown>, isResponseLost = false) {
  let isDone = false
  return putBehindProxy(broker, async (request, response, proxy) => {
    if (isDone || !pattern.test(`${request.method} ${request.url}`)) return passThrough(request, response, proxy)
    isDone = true
    const {status, headers, body} = await proxy.forward(request)
    await change()
    return isResponseLost ? response.destroy() : response.writeHead(status, headers).end(body)
  })
}

describe('if the API does not list password hashes', () => {
  it.each<[string, Redact]>([
    ['absent', omitHash],
    ['a placeholder', (user) => ({...user, password_hash: '****'})],
    ['a placeholder in Base64', (user) => ({...user, password_hash: 'REDACTED'})],
    ['empty', (user) => ({...user, password_hash: '', has_password: true})],
  ])('set_user_tags keeps the password whose hash is %s', async (_, redact) => {
    const before = await getAlice()
    expect(await runRmqctl(await redacting(redact), ['set_user_tags', 'alice', 'a'])).toMatchObject({exitCode: 0})
    expect(await getAlice()).toEqual({...before, tags: ['a']})
  })

  it('set_user_tags refuses if the export has no hash either', async () => {
    const before = await getAlice()
    expect(await runRmqctl(await redacting(omitHash, true), ['set_user_tags', 'alice', 'a'])).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining("does not return the password hash of user 'alice'"),
    })
    expect(await getAlice()).toEqual(before)
  })

  it('apply keeps the password, and has its hash in the undo file', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'rmqctl-undo-'))
    onTestFinished(() => rmSync(directory, {recursive: true}))
    const undo = join(directory, 'undo.json')
    const before = await getAlice()
    const outcome = await apply(await redacting(omitHash), [{name: 'alice', tags: ['a']}], {}, '--undo-file', undo)
    expect(outcome).toMatchObject({exitCode: 0})
    expect(await getAlice()).toEqual({...before, tags: ['a']})
    expect(readFileSync(undo, 'utf8')).toContain(before.password_hash)
  })

  it('diff finds no drift in a password', async () => {
    const stdin = JSON.stringify({users: [{name: 'alice', password: 's3cret'}]})
    expect(await runRmqctl(await redacting(omitHash), ['diff', '-'], {...asRmqctl, stdin})).toEqual(
      await runRmqctl(broker, ['diff', '-'], {...asRmqctl, stdin}),
    )
  })

  it('dump writes the same file', async () => {
    expect(await runRmqctl(await redacting(omitHash), ['dump'], asRmqctl)).toEqual(
      await runRmqctl(broker, ['dump'], asRmqctl),
    )
  })

  it('migrate copies the hashes', async () => {
    const client = HttpClient.connect(
      await resolveSettings(
        {},
        createTestContext({RMQCTL_URL: (await redacting(omitHash)).url, XDG_CONFIG_HOME: '/nonexistent'}),
      ),
    )
    onTestFinished(client.close)
    const {password_hash: hash} = await getAlice()
    const clusters = {old: client, new: client}
    // With the same hash on both clusters, a user counts as a copy, and only its limits remain.
    const {definitions, notes} = await translateDefinitions(clusters)
    expect(definitions.users).toContainEqual({name: 'alice', limits: {}})
    expect(notes.join()).not.toContain('alice')
    expect(await user.find?.(client, {name: 'alice'})).toMatchObject({password_hash: hash})
  })
})

describe('a concurrent change', () => {
  it.each([
    ['set_user_tags', 'alice', 'a'],
    ['change_password', 'alice', 'new s3cret'],
  ])('is not overwritten when %s has lost its response', async (...args) => {
    let changed: unknown
    const change = async () => {
      await send('PUT', '/users/alice', {password: 'hunter2', tags: 'other'})
      changed = await getAlice()
    }
    const outcome = await runRmqctl(await changingAfter(/^PUT /, change, true), args)
    expect(await getAlice()).toEqual(changed)
    expect(outcome).toMatchObject({exitCode: 69, stderr: expect.stringContaining('may have taken effect')})
  })

  it('of the password is not overwritten by an apply of limits', async () => {
    const requests: string[] = []
    const proxy = await putBehindProxy(broker, (request, response, proxy) => {
      if (request.method !== 'GET') requests.push(`${request.method} ${request.url}`)
      return passThrough(request, response, proxy)
    })
    const users = [{name: 'alice', password: 's3cret', limits: {'max-channels': 3}}]
    expect(await apply(proxy, users)).toMatchObject({exitCode: 0})
    expect(requests).toEqual(['PUT /api/user-limits/alice/max-channels'])
  })
})

describe('a change of the caller', () => {
  it.each([
    [['change_password', 'alice', 'hunter2']],
    [['clear_password', 'alice']],
    [['set_user_tags', 'alice']],
    [['delete_user', 'alice']],
  ])('is reported as a success: %j --formatter json', async (args) => {
    expect(await runRmqctl(broker, [...args, '--formatter', 'json'], asAlice)).toEqual({
      exitCode: 0,
      stdout: `{"node":"${broker.node}","result":"ok"}\n`,
      stderr: '',
    })
  })

  it('is not reported as refused if its response is lost', async () => {
    const proxy = await changingAfter(/^PUT /, async () => {}, true)
    expect(await runRmqctl(proxy, ['change_password', 'alice', 'hunter2'], asAlice)).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('may have taken effect'),
    })
  })

  it('by apply includes its limits', async () => {
    const users = [{name: 'alice', password: 'hunter2', limits: {'max-channels': 3}}]
    expect(await apply(broker, users, asAlice)).toMatchObject({exitCode: 0})
    expect(await getAlice()).toMatchObject({tags: ['administrator'], limits: {'max-channels': 3}})
  })
})
