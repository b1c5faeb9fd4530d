import {mkdtempSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {HttpClient} from '../../src/client/http/client.js'
import {resolveSettings} from '../../src/config/resolve.js'
import {fetchMigrationTarget} from '../../src/operations/migrate/clusters.js'
import {translateDefinitions} from '../../src/operations/migrate/definitions.js'
import {api} from '../helpers/broker/api.js'
import type {Broker} from '../helpers/broker/index.js'
import {testContext} from '../helpers/context.js'
import {passOn} from '../helpers/front.js'
import {sendTo} from '../helpers/live/send.js'
import {broker} from '../helpers/live/shared_broker.js'
import {ours, ownName} from '../helpers/live/tools.js'
import {behindProxy} from './proxy.js'

const send = (method: string, path: string, body?: unknown) => sendTo(broker, method, path, body)
const getAlice = () => send('GET', '/users/alice')
const asAlice = {env: {RMQCTL_USERNAME: 'alice', RMQCTL_PASSWORD: 's3cret'}}
const apply = (on: Broker, users: object[], options = {}, ...args: string[]) =>
  ours(on, ['apply', '-', ...args], {...ownName, ...options, stdin: JSON.stringify({users})})

async function removeUsers() {
  for (const name of ['alice', 'certificate']) await api(broker, 'DELETE', `/users/${name}`)
}

beforeEach(async () => {
  await removeUsers()
  await send('PUT', '/users/alice', {password: 's3cret', tags: 'administrator'})
  await send('PUT', '/users/certificate', {password_hash: '', tags: ''})
})
afterAll(removeUsers)

type Redact = (user: Record<string, unknown>) => object

/** What is announced for RabbitMQ 4.4. */
const omitHash: Redact = ({password_hash: hash, ...user}) => ({...user, has_password: hash !== ''})

/** Redacts the users in the responses of `/api/users`, and optionally those in exports. */
const redacting = (redact: Redact, inExports = false) =>
  behindProxy(broker, async (request, response, front) => {
    const isOfUsers = /^\/api\/users(\/[^/]+)?(\?|$)/.test(request.url ?? '')
    const isExport = inExports && request.url === '/api/definitions'
    if (request.method !== 'GET' || !(isOfUsers || isExport)) return passOn(request, response, front)
    delete request.headers['accept-encoding']
    const {status, headers, body} = await front.pass(request)
    const isUser = (value: object | null) => typeof value === 'object' && value !== null && 'password_hash' in value
    const redacted = JSON.parse(String(body), (_, value) => (isUser(value) ? redact(value) : value))
    delete headers['content-length']
    return response.writeHead(status, headers).end(JSON.stringify(redacted))
  })

/** Runs `change` after the broker has handled the first request that matches, before rmqctl sees a response. */
function changingAfter(pattern: RegExp, change: () => Promise<unknown>, isResponseLost = false) {
  let isDone = false
  return behindProxy(broker, async (request, response, front) => {
    if (isDone || !pattern.test(`${request.method} ${request.url}`)) return passOn(request, response, front)
    isDone = true
    const {status, headers, body} = await front.pass(request)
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
    expect(await ours(await redacting(redact), ['set_user_tags', 'alice', 'a'])).toMatchObject({exitCode: 0})
    expect(await getAlice()).toEqual({...before, tags: ['a']})
  })

  it('set_user_tags refuses if the export has no hash either', async () => {
    const before = await getAlice()
    expect(await ours(await redacting(omitHash, true), ['set_user_tags', 'alice', 'a'])).toMatchObject({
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
    expect(await ours(await redacting(omitHash), ['diff', '-'], {...ownName, stdin})).toEqual(
      await ours(broker, ['diff', '-'], {...ownName, stdin}),
    )
  })

  it('dump knows who has a password', async () => {
    expect(await ours(await redacting(omitHash), ['dump'], ownName)).toEqual(await ours(broker, ['dump'], ownName))
  })

  it('migrate copies the hashes', async () => {
    const client = HttpClient.connect(
      await resolveSettings(
        {},
        testContext({RMQCTL_URL: (await redacting(omitHash)).url, XDG_CONFIG_HOME: '/nonexistent'}),
      ),
    )
    onTestFinished(client.close)
    const {password_hash: hash} = await getAlice()
    const target = await fetchMigrationTarget(client)
    expect(target.users.get('alice')).toBe(hash)
    const {definitions} = await translateDefinitions(client, {...target, users: new Map()})
    expect(definitions.users).toContainEqual(expect.objectContaining({name: 'alice', password_hash: hash}))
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
    const outcome = await ours(await changingAfter(/^PUT /, change, true), args)
    expect(await getAlice()).toEqual(changed)
    expect(outcome).toMatchObject({exitCode: 69, stderr: expect.stringContaining('may have taken effect')})
  })

  it('of the password is not overwritten by an apply of limits', async () => {
    const requests: string[] = []
    const proxy = await behindProxy(broker, (request, response, front) => {
      if (request.method !== 'GET') requests.push(`${request.method} ${request.url}`)
      return passOn(request, response, front)
    })
    const users = [{name: 'alice', password: 's3cret', limits: {'max-channels': 3}}]
    expect(await apply(proxy, users)).toMatchObject({exitCode: 0})
    expect(requests).toEqual(['PUT /api/user-limits/alice/max-channels'])
  })

  it('that deletes the user is reported', async () => {
    const proxy = await changingAfter(/^GET \/api\/users\/alice/, () => send('DELETE', '/users/alice'))
    expect(await ours(proxy, ['set_user_tags', 'alice', 'a'])).toMatchObject({
      exitCode: 70,
      stderr: expect.stringContaining("somebody else deleted user 'alice'"),
    })
  })
})

describe('a change of the caller', () => {
  it.each([
    [['change_password', 'alice', 'hunter2']],
    [['clear_password', 'alice']],
    [['set_user_tags', 'alice']],
    [['delete_user', 'alice']],
  ])('is reported as a success: %j --formatter json', async (args) => {
    expect(await ours(broker, [...args, '--formatter', 'json'], asAlice)).toEqual({
      exitCode: 0,
      stdout: `{"node":"${broker.node}","result":"ok"}\n`,
      stderr: '',
    })
  })

  it('is not reported as refused if its response is lost', async () => {
    const proxy = await changingAfter(/^PUT /, async () => {}, true)
    expect(await ours(proxy, ['change_password', 'alice', 'hunter2'], asAlice)).toMatchObject({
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
