// @versions 3.13.7 4.2.5 4.3

import {readdirSync, readFileSync, statSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'

import {afterAll, beforeAll, beforeEach, describe, expect, it} from 'vitest'

import type {StartedBroker} from '../helpers/broker/index.ts'
import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {startOidcProvider} from '../helpers/live/oidc.ts'
import {polling, Workstation} from '../helpers/live/routes.ts'

let provider: Awaited<ReturnType<typeof startOidcProvider>>
let broker: StartedBroker
let user: Workstation

beforeAll(async () => {
  provider = await startOidcProvider()
  broker = await startNode({
    plugins: ['rabbitmq_auth_backend_oauth2'],
    config: [
      'auth_backends.1 = internal',
      'auth_backends.2 = rabbit_auth_backend_oauth2',
      'management.oauth_enabled = true',
      'management.oauth_client_id = management-ui',
      ...provider.config,
    ],
  })
})
afterAll(() => Promise.all([broker?.stop(), provider?.stop()]))
beforeEach(() => {
  user = new Workstation(broker)
  Object.assign(provider.tokens, {lifetime: 300, deviceCodeLifetime: 600})
  Object.assign(provider.secrets, {method: 'any', rejectedCount: 0})
  useProfile()
})

function useProfile(settings: object = {}) {
  const oauth = {
    oauth_issuer: provider.issuer,
    oauth_client_id: 'rmqctl-device',
    oauth_scope: `offline_access ${provider.scope}`,
  }
  user.writeProfiles({default: {url: broker.url, cacert: provider.caFile, ...oauth, ...settings}})
}
const useClient = () => useProfile({oauth_client_id: 'rmqctl', oauth_scope: provider.scope})
const clientSecret = {env: {RMQCTL_OAUTH_CLIENT_SECRET: 's3cret'}}

async function logIn(respond: (code: string) => unknown = (code) => provider.approve(code, 'alice')) {
  const {output, outcome} = user.start(['login'])
  const pattern = /^Open https:\S+ in a browser, and confirm the code (\S+)\.$/m
  await expect.poll(() => output.stderr, polling).toMatch(pattern)
  await respond(`${pattern.exec(output.stderr)?.[1]}`)
  return outcome
}

function listTokenFiles(): string[] {
  const files = readdirSync(user.home, {recursive: true, encoding: 'utf8'}).filter((name) => /tokens\/./.test(name))
  return files.map((name) => join(user.home, name))
}

function makeTokenDue() {
  const [file = ''] = listTokenFiles()
  writeFileSync(file, JSON.stringify({...JSON.parse(readFileSync(file, 'utf8')), renewAt: 0}))
}

const notLoggedIn = {
  exitCode: 77,
  stderr: 'Error: You are not logged in to this broker: to log in, run: rmqctl --profile default login\n',
}

describe('login with the device flow', () => {
  it('stores tokens for the main job, also under the name rabbitmqctl', async () => {
    expect(await user.run(['list_users'])).toMatchObject(notLoggedIn)
    const {exitCode, stdout, stderr} = await logIn()
    expect(exitCode).toBe(0)
    expect(stdout).toContain(`Logged in to default (${broker.url}) as "alice" (administrator).`)
    const [file = ''] = listTokenFiles()
    expect([file, dirname(file)].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o700])
    const {accessToken, refreshToken} = JSON.parse(readFileSync(file, 'utf8'))
    const issuedCount = provider.tokens.issuedCount
    await user.runMainJob([], {isLinked: true})
    const identity = await user.run(['whoami', '--trace-http'])
    expect(identity.stdout).toMatch(/User: +alice\n.*Credentials: +the login stored in .*Token expiry: +\d{4}-.*\(in /s)
    expect(provider.tokens.issuedCount).toBe(issuedCount)
    for (const token of [accessToken, refreshToken])
      expect(stdout + stderr + identity.stdout + identity.stderr).not.toContain(token)
  })

  it('keeps top running for three token lifetimes', async () => {
    provider.tokens.lifetime = 6
    await logIn()
    await user.expectTopToSurvive([], async () => {
      const endMs = Date.now() + 3 * provider.tokens.lifetime * 1000
      const before = provider.grantCounts.refresh_token
      await expect
        .poll(() => Date.now() > endMs && provider.grantCounts.refresh_token - before >= 3, polling)
        .toBe(true)
    })
  })

  it('uses a refresh token once for concurrent commands', async () => {
    await logIn()
    makeTokenDue()
    const before = provider.grantCounts.refresh_token
    const outcomes = await Promise.all([1, 2, 3, 4].map(() => user.run(['list_users'])))
    expect(outcomes.map(({exitCode}) => exitCode)).toEqual([0, 0, 0, 0])
    expect(provider.grantCounts.refresh_token - before).toBe(1)
  })

  it('asks for a new login when the issuer has ended the session', async () => {
    await logIn()
    await provider.endSessions()
    makeTokenDue()
    expect(await user.run(['list_users'])).toMatchObject({
      exitCode: 77,
      stderr: `Error: the issuer ${provider.issuer} refused to renew the login (400 invalid_grant): to log in, run: rmqctl --profile default login\n`,
    })
  })

  it('does not send the tokens to another URL', async () => {
    await logIn()
    const otherUrl = broker.url.replace(/127\.0\.0\.1|localhost/, (host) =>
      host === 'localhost' ? '127.0.0.1' : 'localhost',
    )
    expect((await user.run(['--url', otherUrl, 'whoami'])).stdout).toMatch(/User: +guest/)
    useProfile({url: otherUrl})
    expect(await user.run(['list_users'])).toMatchObject(notLoggedIn)
  })

  it('reports a denied login and an expired code, and stores nothing', async () => {
    const denied = await logIn((code) => provider.deny(code))
    expect(denied).toMatchObject({
      exitCode: 77,
      stderr: expect.stringContaining('refused the login (400 access_denied): '),
    })
    provider.tokens.deviceCodeLifetime = 2
    expect(await logIn(() => {})).toMatchObject({exitCode: 75, stderr: expect.stringContaining('The code has expired')})
    expect(listTokenFiles()).toEqual([])
  })

  it('tells a missing scope from an expired token', async () => {
    useProfile({oauth_scope: 'rabbitmq.read:*/*'})
    const {exitCode, stderr} = await logIn()
    expect(exitCode).toBe(77)
    expect(stderr).toMatch(
      /cannot be renewed.*the tokens are stored, but .*lacks a scope such as rabbitmq.tag:management/s,
    )
    provider.tokens.lifetime = 4
    useProfile({oauth_scope: provider.scope})
    await logIn()
    await expect
      .poll(async () => (await user.run(['list_users'])).stderr, polling)
      .toMatch(/refused the token, which expired at .*: to log in, run: rmqctl --profile default login$/m)
  })

  it('does not start an operation that a token without renewal would cut off', async () => {
    provider.tokens.lifetime = 25
    useProfile({oauth_scope: provider.scope})
    await logIn()
    const outcome = await user.run(['apply', '-', '--yes'], {stdin: '{"vhosts": [{"name": "never"}]}'})
    expect(outcome).toMatchObject({exitCode: 77, stderr: expect.stringContaining('valid for less than 30 seconds')})
  })

  it('only suggests the issuer that the broker advertises', async () => {
    user.writeProfiles({default: {url: broker.url}})
    const {issuedCount} = provider.tokens
    const {exitCode, stderr} = await user.run(['login'])
    expect(exitCode).toBe(78)
    expect(stderr).toContain(`rmqctl config edit default oauth_issuer=${provider.issuer} oauth_client_id=ID`)
    expect(provider.tokens.issuedCount).toBe(issuedCount)
  })

  it('verifies the certificate of the issuer, even with insecure', async () => {
    useProfile({cacert: undefined, insecure: true})
    expect(await user.run(['login'])).toMatchObject({exitCode: 78, stderr: expect.stringContaining('is not trusted')})
  })
})

describe('logout', () => {
  it('removes the tokens and ends the session', async () => {
    await logIn()
    const sessions = provider.countSessions()
    expect(await user.run(['logout'])).toEqual({exitCode: 0, stdout: 'Logged out.\n', stderr: ''})
    expect({files: listTokenFiles(), sessions: provider.countSessions()}).toEqual({files: [], sessions: sessions - 1})
    expect(await user.run(['list_users'])).toMatchObject(notLoggedIn)
  })

  it('removes the tokens of a profile that has changed, without sending them anywhere', async () => {
    await logIn()
    useProfile({oauth_issuer: 'https://localhost:1'})
    expect(await user.run(['logout'])).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('profile has changed'),
    })
    expect(listTokenFiles()).toEqual([])
  })

  it('is implied by config remove', async () => {
    await logIn()
    const sessions = provider.countSessions()
    expect(await user.run(['config', 'remove', 'default'])).toMatchObject({exitCode: 0})
    expect({files: listTokenFiles(), sessions: provider.countSessions()}).toEqual({files: [], sessions: sessions - 1})
  })
})

describe('client credentials', () => {
  beforeEach(useClient)

  it('run the main job without a login, and store nothing', async () => {
    await user.runMainJob([], clientSecret)
    expect(listTokenFiles()).toEqual([])
  })

  it.each([
    ['basic', 1],
    ['post', 0],
  ] as const)('work with client_secret_%s alone, after %d rejections', async (method, rejectedCount) => {
    provider.secrets.method = method
    provider.tokens.lifetime = 4
    const before = provider.grantCounts.client_credentials
    const {child, output, outcome} = user.start(['list_users', '--watch', '1'], clientSecret)
    await expect.poll(() => provider.grantCounts.client_credentials - before, polling).toBeGreaterThan(1)
    await expect.poll(() => output.stdout, polling).toContain('guest')
    child.kill()
    await outcome
    expect(provider.secrets.rejectedCount).toBe(rejectedCount)
  })

  it('share one token after login, also with steps that lack the secret', async () => {
    const before = provider.grantCounts.client_credentials
    expect(await user.run(['login'], clientSecret)).toMatchObject({exitCode: 0, stderr: ''})
    expect(await user.run(['list_users'])).toMatchObject({exitCode: 0})
    expect(provider.grantCounts.client_credentials - before).toBe(1)
    makeTokenDue()
    expect(await user.run(['list_users'], clientSecret)).toMatchObject({exitCode: 0})
    expect(provider.grantCounts.client_credentials - before).toBe(2)
  })

  it('report a wrong secret in the words of the issuer', async () => {
    const {exitCode, stderr} = await user.run(['list_users'], {env: {RMQCTL_OAUTH_CLIENT_SECRET: 'hunter2'}})
    expect({exitCode, stderr}).toEqual({
      exitCode: 77,
      stderr: `Error: the issuer ${provider.issuer} refused the client "rmqctl" (401 invalid_client): client authentication failed.\n`,
    })
  })
})
