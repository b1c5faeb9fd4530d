import {chmodSync, rmSync, statSync, writeFileSync} from 'node:fs'

import nock from 'nock'
import {describe, expect, it, onTestFinished, vi} from 'vitest'
import {CertificateAuthority} from '../helpers/certificates.ts'
import {
  acceptToken,
  issuer,
  mockDeviceCode,
  mockDiscovery,
  toTokenResponse,
  useSingleSignOn,
} from '../helpers/issuer.ts'
import {management, origin} from '../helpers/management.ts'
import {runAs} from '../helpers/run.ts'

const {env, run, logIn, listFiles, writeProfile, makeTokenDue} = useSingleSignOn()
const expectUsersWith = (token: string) => acceptToken(token).get('/api/users').query(true).reply(200, [])
const notLoggedIn = {
  exitCode: 77,
  stderr: expect.stringContaining('not logged in to this broker: to log in, run: rmqctl'),
}

describe('login', () => {
  it('runs the device flow, and stores the tokens for other commands', async () => {
    expect(await logIn()).toEqual({
      exitCode: 0,
      stdout: `Logging in with ${issuer} ...\nLogged in to default (${origin}) as "alice" (management).\n`,
      stderr: `Open ${issuer}/code in a browser, and confirm the code ABCD.\n`,
    })
    if (process.platform !== 'win32') expect(listFiles().map((file) => statSync(file).mode & 0o777)).toEqual([0o600])
    expectUsersWith('first')
    expect(await run('list_users')).toMatchObject({exitCode: 0})
  })

  it.each<[number, string | object, Record<string, string>, number]>([
    [429, {error: 'slow_down'}, {}, 5010],
    [429, '<html>', {}, 5010],
    [503, '', {'retry-after': '3'}, 3000],
    [503, '<html>', {}, 10],
    [502, '', {}, 10],
  ])('keeps polling after %d %j with %j', async (status, body, headers, delayMs) => {
    // openid-client waits with the global timer.
    const delays: number[] = []
    const original = setTimeout
    const spy = vi.spyOn(globalThis, 'setTimeout').mockImplementation((callback, ms = 0) => {
      const isPolling = `${callback}`.includes('waitStep')
      if (isPolling) delays.push(ms)
      return original(callback, isPolling ? 0 : ms)
    })
    onTestFinished(() => spy.mockRestore())
    mockDeviceCode().post('/token').reply(status, body, headers).post('/token').reply(200, toTokenResponse('first'))
    acceptToken('first').get('/api/whoami').reply(200, {name: 'alice', tags: []})
    expect(await run('login')).toMatchObject({exitCode: 0})
    expect(delays.slice(1).reduce((sum, ms) => sum + ms)).toBeCloseTo(delayMs)
  })

  it('stops polling after an error of the issuer', async () => {
    mockDeviceCode().post('/token').reply(500)
    expect(await run('login')).toMatchObject({exitCode: 69, stderr: expect.stringContaining('returned 500')})
  })

  it('stores nothing if the login is denied', async () => {
    mockDeviceCode().post('/token').reply(400, {error: 'access_denied', error_description: 'Not you'})
    expect(await run('login')).toMatchObject({
      exitCode: 77,
      stderr: expect.stringContaining(`Error: the issuer ${issuer} refused the login (400 access_denied): Not you.\n`),
    })
    expect(listFiles()).toEqual([])
  })

  it('reports an expired code if the issuer notices it first', async () => {
    mockDeviceCode().post('/token').reply(400, {error: 'expired_token'})
    expect(await run('login')).toMatchObject({exitCode: 75, stderr: expect.stringContaining('The code has expired')})
  })

  it.each([
    [400, {error: 'access_denied', error_description: 5}, 77],
    [200, {...toTokenResponse('a'), access_token: 's3cret\n'}, 78],
    [200, {}, 69],
  ])('stores nothing after the odd response %d %j', async (status, body, exitCode) => {
    mockDeviceCode().post('/token').reply(status, body)
    expect(await run('login')).toMatchObject({exitCode})
    expect(listFiles()).toEqual([])
  })

  it('contacts nobody in a dry run', async () => {
    expect(await run('login', '--dry-run')).toMatchObject({exitCode: 0})
  })

  it.each([
    ['another issuer', () => mockDiscovery({issuer: 'https://other.example'}), 78, 'does not match'],
    ['a malformed issuer', () => mockDiscovery({issuer: '::'}), 78, 'check oauth_issuer'],
    ['no device flow', () => mockDiscovery({device_authorization_endpoint: undefined}), 78, 'device flow'],
    ['an HTTP endpoint', () => mockDiscovery({device_authorization_endpoint: 'http://sso.example'}), 69, 'HTTPS'],
    [
      'a web page',
      () =>
        nock(issuer)
          .get(/well-known/)
          .reply(404, '<html>'),
      78,
      'check oauth_issuer',
    ],
    [
      'an outage',
      () =>
        nock(issuer)
          .get(/well-known/)
          .reply(503),
      69,
      'returned 503',
    ],
  ])('reports a discovery with %s', async (_, mock, exitCode, message) => {
    mock()
    expect(await run('login')).toMatchObject({exitCode, stderr: expect.stringContaining(message)})
  })

  it.each([
    [{oauth_issuer: 'http://sso.example'}, {}, 'must be an https:// URL'],
    [{oauth_issuer: 'https://a:s3cret@sso.example'}, {}, 'must be an https:// URL'],
    [{oauth_client_id: undefined}, {}, 'requires oauth_client_id'],
    [{password: 's3cret'}, {}, 'Only one of password'],
    [{}, {RMQCTL_OAUTH_CLIENT_SECRET: ''}, 'RMQCTL_OAUTH_CLIENT_SECRET is empty'],
    [{}, {RMQCTL_PASSWORD: 's3cret'}, 'RMQCTL_PASSWORD takes precedence over oauth_issuer'],
  ])('refuses the profile %j with the variables %j', async (settings, variables, message) => {
    writeProfile(settings)
    const outcome = await runAs('rmqctl', {...env, ...variables}, 'login')
    expect(outcome).toMatchObject({exitCode: 78, stderr: expect.stringContaining(message)})
  })

  it.each([
    ['https://idp.example/realms/a', 'oauth_issuer=https://idp.example/realms/a oauth'],
    ['https://idp.example/$(reboot)', 'oauth_issuer=URL oauth'],
  ])('only suggests the issuer %s of the broker', async (advertised, suggestion) => {
    writeProfile({oauth_issuer: undefined})
    const settings = {oauth_enabled: true, oauth_provider_url: advertised}
    management().get('/api/auth').reply(200, {oauth_enabled: false})
    management()
      .get('/js/oidc-oauth/bootstrap.js')
      .reply(200, `set_oauth_settings(${JSON.stringify(settings)})`)
    expect(await run('login')).toMatchObject({exitCode: 78, stderr: expect.stringContaining(suggestion)})
  })

  it('suggests a profile with the client certificate of the command line', async () => {
    const {directory, cert, key} = new CertificateAuthority()
    onTestFinished(() => rmSync(directory, {recursive: true}))
    const settings = {oauth_enabled: true, oauth_provider_url: 'https://idp.example'}
    nock('https://mq').get('/api/auth').reply(200, settings, {vary: 'origin'})
    const {stderr} = await runAs('rmqctl', {}, 'login', '--url', 'https://mq', '--cert', cert, '--key', key)
    expect(stderr).toMatch(/config add NAME url=\S+ '?cert=.*ca\.pem'? '?key=.*ca\.key/)
  })

  it.each([{username: 'alice', password: 's3cret'}, {token: 's3cret'}, {url: 'http://alice:s3cret@localhost:15672'}])(
    'suggests an edit that replaces the credentials %j',
    async (credentials) => {
      writeProfile({oauth_issuer: undefined, ...credentials})
      management().get('/api/auth').reply(200, {oauth_enabled: true, oauth_provider_url: 'https://idp.example'})
      const [, suggestion = ''] = (await run('login')).stderr.trim().split(', run: rmqctl ')
      expect(await run(...suggestion.split(' '))).toMatchObject({exitCode: 0, stderr: ''})
      expect(await run('config', 'check')).toMatchObject({exitCode: 0})
    },
  )
})

describe('a stored login', () => {
  const mockRefresh = (name: string) =>
    mockDiscovery().post('/token', ({refresh_token: token}) => token === `s3cret-refresh-${name}`)

  it('is renewed when it is due, with the latest refresh token', async () => {
    await logIn()
    for (const [previous, next] of [
      ['first', 'second'],
      ['second', 'third'],
    ] as const) {
      makeTokenDue()
      mockRefresh(previous).reply(200, toTokenResponse(next))
      expectUsersWith(next)
      expect(await run('list_users')).toMatchObject({exitCode: 0})
    }
  })

  it('keeps its refresh token if the issuer sends no new one, or is down', async () => {
    await logIn()
    makeTokenDue()
    mockRefresh('first').reply(200, {...toTokenResponse('second'), refresh_token: undefined, expires_in: 0})
    expectUsersWith('second')
    await run('list_users')
    mockRefresh('first').reply(502)
    expect(await run('list_users')).toMatchObject({exitCode: 69})
    mockRefresh('first').reply(400, {error: 'invalid_grant'})
    expect(await run('list_users')).toMatchObject({
      exitCode: 77,
      stderr: expect.stringMatching(/grant\): to log in, run: rmqctl .* login/),
    })
  })

  it.each([
    {url: 'http://localhost:15673'},
    {url: `${origin}/prefix`},
    {proxy: 'socks5://localhost:1080'},
    {oauth_issuer: 'https://other.example'},
    {oauth_client_id: 'other'},
  ])('is not used after the profile has changed to %j', async (settings) => {
    await logIn()
    writeProfile(settings)
    expect(await run('list_users')).toMatchObject(notLoggedIn)
  })

  it('counts as missing if its file is damaged', async () => {
    await logIn()
    writeFileSync(listFiles()[0] ?? expect.unreachable(), '{"accessToken": "s3cret')
    expect(await run('list_users')).toMatchObject(notLoggedIn)
  })

  it.skipIf(process.platform === 'win32')('is not used if others can write to its file', async () => {
    await logIn()
    chmodSync(`${listFiles()[0]}`, 0o666)
    expect(await run('list_users')).toMatchObject({exitCode: 78, stderr: expect.stringContaining('others can write')})
  })

  it('cannot be read by a definitions file', async () => {
    await logIn()
    const file = `${env.XDG_STATE_HOME}/definitions.json`
    writeFileSync(file, JSON.stringify({users: [{name: 'a', password: `\${file:${listFiles()[0]}}`}]}))
    const {exitCode, stderr} = await run('validate', file)
    expect({exitCode, stderr}).toEqual({exitCode: 65, stderr: expect.stringContaining('credentials')})
  })
})

describe('a client secret', () => {
  const bothMethods = {token_endpoint_auth_methods_supported: ['client_secret_basic', 'client_secret_post']}
  const basic = `Basic ${btoa('cli:hunter2')}`
  const sentAs = {
    basic: (path: string) =>
      nock(issuer)
        .matchHeader('authorization', basic)
        .post(path, (form) => !form.client_secret),
    post: (path: string) =>
      nock(issuer, {badheaders: ['authorization']}).post(path, (form) => form.client_secret === 'hunter2'),
  }

  it.each([
    ['basic', 'post', bothMethods],
    ['post', 'basic', {}],
  ] as const)(
    'is sent as %s after %s was rejected, to log in, renew and revoke',
    async (accepted, rejected, metadata) => {
      writeProfile({oauth_client_secret: 'hunter2'})
      async function expectSuccess(command: string, path: string) {
        mockDiscovery(metadata)
        const scopes = [sentAs[rejected](path).reply(401), sentAs[accepted](path).reply(200, toTokenResponse(command))]
        expect(await run(command)).toMatchObject({exitCode: 0, stderr: ''})
        for (const scope of scopes) scope.done()
      }
      acceptToken('login')
        .get('/api/whoami')
        .reply(200, {name: 'cli', tags: ['management']})
      await expectSuccess('login', '/token')
      makeTokenDue()
      expectUsersWith('list_users')
      await expectSuccess('list_users', '/token')
      await expectSuccess('logout', '/revoke')
    },
  )

  it.each([
    [401, '', 2, 77, 'refused the client "cli" (401)'],
    [403, '<html>', 2, 77, 'refused the client "cli" (403)'],
    [400, {error: 'invalid_client', error_description: `hunter2, ${basic}`}, 2, 77, ': ****, Basic ****.'],
    [400, {error: 'invalid_scope'}, 1, 77, '(400 invalid_scope)'],
    [400, {error: 'temporarily_unavailable'}, 1, 69, '(400 temporarily_unavailable)'],
    [404, '<html>', 1, 69, '(404)'],
    [408, {error: 'timeout'}, 1, 69, 'returned 408'],
    [503, '<html>', 1, 69, 'returned 503'],
  ])('that gets %d %j is sent %d times, and exits with %d', async (status, body, times, exitCode, message) => {
    writeProfile({oauth_client_secret: 'hunter2'})
    const scope = mockDiscovery().post('/token').times(times).reply(status, body)
    expect(await run('list_users')).toMatchObject({exitCode, stderr: expect.stringContaining(message)})
    scope.done()
  })

  it('that is wrong shows the reason for each method, also beside a challenge', async () => {
    writeProfile({oauth_client_secret: 'hunter2'})
    mockDiscovery()
    sentAs
      .basic('/token')
      .reply(401, {error: 'invalid_client', error_description: 'expired'}, {'www-authenticate': 'Basic realm="sso"'})
    sentAs.post('/token').reply(401, {error: 'invalid_client', error_description: 'wrong method'})
    expect((await run('list_users')).stderr).toContain('(401 invalid_client): expired; wrong method.')
  })

  it('gets a token for each command, with the scope and the parameters', async () => {
    writeProfile({oauth_client_secret: 'hunter2', oauth_scope: 'a b', oauth_parameters: 'audience=rabbitmq'})
    const form = {
      grant_type: 'client_credentials',
      client_id: 'cli',
      client_secret: 'hunter2',
      scope: 'a b',
      audience: 'rabbitmq',
    }
    mockDiscovery(bothMethods).post('/token', form).reply(200, toTokenResponse('client'))
    expectUsersWith('client')
    expect(await run('list_users')).toMatchObject({exitCode: 0})
    expect(listFiles()).toEqual([])
  })

  it('is not sent to the issuer of another source', async () => {
    writeProfile({oauth_client_secret: 'hunter2'})
    const variables = {RMQCTL_OAUTH_ISSUER: 'https://other.example', RMQCTL_OAUTH_CLIENT_ID: 'other'}
    expect(await runAs('rmqctl', {...env, ...variables}, 'list_users')).toMatchObject(notLoggedIn)
  })
})

it('login suggests a new profile with the proxy, but without its password', async () => {
  management().get('/api/auth').reply(200, {oauth_enabled: true, oauth_provider_url: 'https://idp.example'})
  const {stderr} = await runAs('rmqctl', {}, 'login', '--proxy', 'alice:s3cret@proxy:3128')
  expect(stderr).toContain(' proxy=proxy:3128 ')
})
