// @versions 3.10.8 4.2.5 4.3

import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink, runRmqctl} from '../helpers/live/tools.ts'
import {parseCodeBlocks, readSection} from '../helpers/pages.ts'
import {ReverseProxies, type TraefikOptions} from '../helpers/reverse_proxies.ts'

const proxies = new ReverseProxies()

/** Reads the settings from the guide, with the port of the test's broker. */
const documented = (blockLanguage: string) =>
  parseCodeBlocks(readSection('docs/guides/connecting.md', 'Reverse proxies'))
    .filter(({language}) => language === blockLanguage)
    .map(({text}) => text.replaceAll(':15672', `:${broker.managementPort}`))

const [nginxPlain = '', nginxBelow = ''] = documented('nginx')
const [apache = ''] = documented('apache')
const [haproxy = ''] = documented('haproxy')

const behind = `http://127.0.0.1:${broker.managementPort}`

/** @param prefix the path below which the reverse proxy serves the management API */
const starting =
  (software: Parameters<typeof proxies.start>[0], lines: string, prefix = '') =>
  async () =>
    `${await proxies.start(software, lines)}${prefix}`

const traefik = (options?: TraefikOptions) => () => proxies.startTraefik(behind, options)

const pathPreservingProxies = [
  ['nginx', starting('nginx', nginxPlain)],
  ['nginx below a path', starting('nginx', nginxBelow, '/rabbitmq')],
  ['Apache', starting('apache2', apache, '/rabbitmq')],
  ['HAProxy', starting('haproxy', haproxy, '/rabbitmq')],
  ['Traefik', traefik()],
  ['Traefik below a path', traefik({prefix: '/rabbitmq'})],
] as const

const alters = /the reverse proxy at http:\/\/127\.0\.0\.1:\d+\S* alters encoded slashes in paths.*nginx: .*Apache: /
const rejects = /the reverse proxy at http:\S+ rejects encoded slashes in paths.*Traefik: .*allowEncodedSlash=true/

const altering = [
  [
    'nginx that decodes paths',
    starting('nginx', `location /rabbitmq/ { proxy_pass ${behind}/; }`, '/rabbitmq'),
    alters,
  ],
  ['Apache that refuses encoded slashes', starting('apache2', `ProxyPass "/" "${behind}/"`), alters],
  ['Traefik that rejects encoded slashes', traefik({rejectsEncodedSlashes: true}), rejects],
] as const

// This queue exists, so a request that a reverse proxy misdirects would delete it.
const vhost = 'gwa'
const names = ['gwa/b', 'gwa%2Fb']

const path = (...parts: string[]) => `/queues/${parts.map(encodeURIComponent).join('/')}`
const exists = async (...parts: string[]) => (await callApi(broker, 'GET', path(...parts))).status === 200

beforeAll(async () => {
  await callApi(broker, 'PUT', `/vhosts/${vhost}`, {})
  await callApi(broker, 'PUT', `/permissions/${vhost}/guest`, {configure: '.*', write: '.*', read: '.*'})
  await callApi(broker, 'PUT', path(vhost, 'b'), {durable: true})
})
afterAll(async () => {
  await proxies.close()
  await callApi(broker, 'DELETE', `/vhosts/${vhost}`)
  for (const name of names) await callApi(broker, 'DELETE', path('/', name))
})

const through = (url: string, ...args: string[]) =>
  runRmqctl(broker, args, {link: createToolLink('rmqctl'), env: {RMQCTL_URL: url}})

describe.each(pathPreservingProxies)('behind %s', (_, start) => {
  let url = ''
  beforeAll(async () => {
    url = await start()
    for (const name of names) await callApi(broker, 'PUT', path('/', name), {durable: true})
  })

  it('reaches the object that the command names', async () => {
    for (const name of names) {
      expect(await through(url, 'delete_queue', name)).toMatchObject({exitCode: 0})
      expect(await exists('/', name)).toBe(false)
    }
    expect(await exists(vhost, 'b')).toBe(true)
  })

  for (const args of [
    ['list_queues', '-p', vhost],
    ['list_queues', 'name'],
    ['list_exchanges'],
    ['list_bindings'],
    ['list_permissions'],
    ['list_consumers'],
    ['list_users'],
    ['diagnostics', 'check_alarms'],
  ])
    it(`runs ${args.join(' ')} with the same result as without the proxy`, async () => {
      const {stdout, exitCode} = await through(broker.url, ...args)
      expect(await through(url, ...args)).toMatchObject({stdout, exitCode})
    })

  it('passes every check of doctor', async () => {
    expect(await through(url, 'doctor', '--formatter', 'table', '-p', vhost)).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('path\tok'),
    })
  })
})

describe.each(altering)('behind %s', (_, start, message) => {
  let url = ''
  beforeAll(async () => {
    url = await start()
    for (const name of names) await callApi(broker, 'PUT', path('/', name), {durable: true})
  })

  for (const args of [
    ['delete_queue', 'gwa/b'],
    ['delete_queue', '-p', vhost, 'a/b'],
    ['purge_queue', 'gwa/b'],
    ['list_queues', 'name', 'messages'],
    ['list_permissions'],
    ['list_bindings'],
    ['set_permissions', 'guest', '', '', ''],
    ['clear_permissions', 'guest'],
    ['add_vhost', 'gwx/y'],
    ['set_policy', 'gwx', 'b', '{"max-length":1}'],
  ])
    it(`refuses ${args.join(' ')}`, async () => {
      const before = (await callApi(broker, 'GET', '/definitions')).body
      const {exitCode, stdout, stderr} = await through(url, ...args)
      expect({exitCode, stderr}).toEqual({
        exitCode: 78,
        stderr: expect.stringMatching(message),
      })
      expect(stdout).not.toContain(`${vhost}\tb`)
      expect((await callApi(broker, 'GET', '/definitions')).body).toEqual(before)
    })

  it('refuses such a line in a batch, and runs the others', async () => {
    const stdin = `delete_queue gwa/b\nlist_queues -p ${vhost} -q name\n`
    const outcome = await runRmqctl(broker, ['batch', '--keep-going', '-'], {
      link: createToolLink('rmqctl'),
      env: {RMQCTL_URL: url},
      stdin,
    })
    expect(outcome.stdout).toContain('\nb\n')
    expect(outcome.stderr).toContain('the reverse proxy at')
    expect(await exists(vhost, 'b')).toBe(true)
    expect(await exists('/', 'gwa/b')).toBe(true)
  })

  it('serves requests without encoded slashes', async () => {
    expect(await through(url, 'list_queues', '-p', vhost, '-q', 'name')).toMatchObject({
      exitCode: 0,
      stdout: 'name\nb\n',
    })
    expect(await through(url, 'list_vhosts')).toMatchObject({exitCode: 0})
  })

  it('fails a check of doctor', async () => {
    expect(await through(url, 'doctor', '--formatter', 'table')).toMatchObject({
      exitCode: 69,
      stdout: expect.stringMatching(/path\tfailed\t.* encoded slashes/),
    })
  })
})

it('does not take the response to the probe for a rejection if nginx hides the headers of the broker', async () => {
  const url = await proxies.start(
    'nginx',
    `proxy_hide_header Vary; proxy_hide_header Content-Security-Policy; ${nginxPlain}`,
  )
  for (const name of ['gwa/b', 'gwa%2Fb']) await callApi(broker, 'PUT', path('/', name), {durable: true})
  expect(await through(url, 'delete_queue', 'gwa%2Fb')).toMatchObject({exitCode: 0})
  expect([await exists('/', 'gwa/b'), await exists('/', 'gwa%2Fb')]).toEqual([true, false])
  expect(await through(url, 'delete_queue', 'gwa/b')).toMatchObject({exitCode: 0})
  expect(await exists('/', 'gwa/b')).toBe(false)
})

it('does not take a Traefik router that requires a header for an empty broker', async () => {
  const url = await proxies.startTraefik(behind, {requiredHeader: {name: 'X-Gateway-Key', value: 's3cret'}})
  expect(await through(url, '-q', 'list_vhosts')).toMatchObject({exitCode: 69, stdout: ''})
  const headers = {'x-gateway-key': 's3cret', authorization: `Basic ${btoa('guest:guest')}`}
  expect((await fetch(`${url}/api/whoami`, {headers})).status).toBe(200)
})

describe('behind a reverse proxy that allows only some paths', () => {
  const refusals = [
    ['a 404 like that of RabbitMQ', `return 404 '{"error":"Object Not Found","reason":"Not Found"}'`],
    ['the 404 of the proxy', `return 404 '{"message":"no Route matched with those values"}'`],
    ['a refusal', `return 403 '{"message":"Missing Authentication Token"}'`],
  ] as const
  const letThrough = (paths: string, refusal: string) =>
    `location ~ ^/api/(${paths}) { proxy_pass ${behind}; } location / { default_type application/json; ${refusal}; }`

  beforeAll(() => callApi(broker, 'PUT', path('/', 'gwa/b'), {durable: true}))

  for (const [description, refusal] of refusals) {
    it(`never mistakes ${description} for an empty list`, async () => {
      const some = await proxies.start('nginx', letThrough('overview|whoami$|queues', refusal))
      expect(await through(some, '-q', 'list_queues', 'name')).toEqual({
        exitCode: 78,
        stdout: '',
        stderr: expect.stringContaining('GET /api/whoami%2F, so paths with an encoded slash do not reach the broker'),
      })
      expect((await through(some, '-q', 'list_queues', '-p', vhost, 'name')).stdout).toBe('name\nb\n')
      const others = await through(some, '-q', 'list_exchanges', '-p', vhost)
      expect(others).toMatchObject({stdout: '', stderr: expect.stringMatching(/exchanges\/gwa/)})
      expect([69, 77]).toContain(others.exitCode)
    })

    it(`reads the virtual host / if only the probe for encoded slashes gets ${description}, as with LavinMQ`, async () => {
      // nginx matches a location against the decoded path.
      const url = await proxies.start('nginx', letThrough('(?!whoami(/|%2F))', refusal))
      const {stdout} = await through(broker.url, '-q', 'list_queues', 'name')
      expect(await through(url, '-q', 'list_queues', 'name')).toEqual({exitCode: 0, stdout, stderr: ''})
    })

    it(`refuses a name that contains %2F if only the probe for such names gets ${description}`, async () => {
      const url = await proxies.start('nginx', letThrough('(?!whoami%2F)', refusal))
      expect(await through(url, 'delete_queue', 'gwa%2Fb')).toMatchObject({exitCode: 78})
    })
  }
})

it('refuses a name that contains %2F if Apache decodes it', async () => {
  const lines = `AllowEncodedSlashes NoDecode\nProxyPass "/" "${behind}/"`
  const url = await proxies.start('apache2', lines)
  for (const name of names) await callApi(broker, 'PUT', path('/', name), {durable: true})
  expect(await through(url, 'delete_queue', 'gwa%2Fb')).toMatchObject({exitCode: 78})
  expect(await through(url, 'delete_queue', 'gwa%2fb')).toMatchObject({exitCode: 78})
  expect(await exists('/', 'gwa/b')).toBe(true)
  expect(await exists('/', 'gwa%2Fb')).toBe(true)
  expect(await through(url, 'delete_queue', 'gwa/b')).toMatchObject({exitCode: 0})
})

describe.each([
  ['without Retry-After', 'rate=20r/s', '', ''],
  ['with Retry-After', 'rate=20r/s', 'burst=20 nodelay', 'add_header Retry-After 1 always;'],
])('behind a rate limiter %s', (_, rate, burst, header) => {
  const names = Array.from({length: 40}, (_, index) => `limited${index}`)
  const toPolicy = (name: string) => ({
    vhost,
    name,
    pattern: `^${name}$`,
    definition: {expires: 9},
    'apply-to': 'queues',
  })
  const inputs = {
    apply: JSON.stringify({policies: names.map(toPolicy)}),
    batch: names.map((name) => `set_policy -p ${vhost} ${name} ^${name}$ '{"expires": 9}'\n`).join(''),
  }

  it.each([['apply'], ['batch', '--parallel', '8']] as const)('%s makes all its changes', async (command, ...flags) => {
    const location = `location / { limit_req zone=api ${burst}; limit_req_status 429; ${header} proxy_pass ${behind}; }`
    const url = await proxies.start('nginx', location, `limit_req_zone $server_port zone=api:1m ${rate};`)
    const options = {link: createToolLink('rmqctl'), stdin: inputs[command]}
    const {exitCode, stdout, stderr} = await runRmqctl({...broker, url}, [command, '-', ...flags], options)
    expect(exitCode, stdout + stderr).toBe(0)
    for (const name of names) expect((await callApi(broker, 'DELETE', `/policies/${vhost}/${name}`)).status).toBe(204)
  })
})
