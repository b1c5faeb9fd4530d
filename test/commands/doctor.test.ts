import {rmSync} from 'node:fs'
import type {IncomingMessage, ServerResponse} from 'node:http'

import {afterAll, afterEach, describe, expect, it} from 'vitest'

import {CertificateAuthority, readPair} from '../helpers/certificates.ts'
import {startForwardProxy} from '../helpers/forward_proxy.ts'
import {runInSharedProcess} from '../helpers/persistent_process.ts'
import {findUnusedPort, Servers} from '../helpers/servers.ts'

const servers = new Servers()
const ca = new CertificateAuthority()
afterEach(() => servers.close())
afterAll(() => rmSync(ca.directory, {recursive: true}))

type Row = Record<'endpoint' | 'check' | 'status' | 'detail' | 'advice', string>

/** Runs the program in a separate process, with a password that must not appear. */
async function doctor(...argv: string[]) {
  const args = ['doctor', '--username', 'alice', '--password', 's3cret', '--formatter', 'json', ...argv]
  const env = {XDG_CONFIG_HOME: '/nonexistent', HOME: '/nonexistent'}
  const {exitCode, stdout, stderr} = await runInSharedProcess({program: 'rmqctl', args, env})
  expect(stdout + stderr).not.toContain('s3cret')
  const rows: Row[] = stdout === '' ? [] : JSON.parse(stdout).checks
  for (const {status, advice, check} of rows)
    if (status === 'failed') expect({check, advice}).not.toEqual({check, advice: ''})
  return {exitCode, stderr, rows, statuses: rows.map(({check, status}) => `${check} ${status}`)}
}

const detail = (rows: Row[], check: string) => rows.find((row) => row.check === check)?.detail

interface Responses {
  overview?: object | string
  whoami?: object
  vhosts?: string[]
  permissions?: object[]
  nodes?: object[]
  status?: number
  aheadMs?: number
  /** the value of --vhost */
  requested?: string
  /** whether a reverse proxy in front of the API decodes paths */
  decodes?: boolean
}

/** Serves the few requests that `doctor` makes. */
const api =
  ({
    overview = {rabbitmq_version: '4.3.6', node: 'rabbit@one', erlang_version: '28'},
    whoami = {name: 'alice', tags: ['administrator']},
    vhosts = ['/'],
    permissions = [{user: 'alice', vhost: '/', configure: '.*', write: '^a', read: ''}],
    nodes = [],
    status = 200,
    aheadMs,
  }: Responses = {}) =>
  ({url = ''}: IncomingMessage, response: ServerResponse) => {
    if (aheadMs) response.setHeader('date', new Date(Date.now() + aheadMs).toUTCString())
    const send = (code: number, body: object | string) => {
      response.statusCode = code
      response.setHeader('content-type', typeof body === 'string' ? 'text/html' : 'application/json')
      response.end(typeof body === 'string' ? body : JSON.stringify(body))
    }
    const [, vhost] = /^\/api\/vhosts\/([^?]+)/.exec(url) ?? []
    if (url.startsWith('/api/overview')) return send(status, overview)
    if (url.startsWith('/api/nodes?')) return send(200, nodes)
    if (url.startsWith('/api/whoami')) return send(200, whoami)
    if (url.startsWith('/api/users/alice/permissions')) return send(200, permissions)
    if (url === '/api/permissions/%2F/alice' && permissions[0]) return send(200, permissions[0])
    if (url.startsWith('/api/users/alice')) return send(200, whoami)
    if (/^\/api\/vhosts(\?|$)/.test(url))
      return send(
        200,
        vhosts.map((name) => ({name})),
      )
    if (url.startsWith('/api/health/checks/alarms')) return send(200, {status: 'ok'})
    if (url.startsWith('/api/parameters/shovel?')) return send(200, [])
    if (/^\/api\/[a-z-]+\?/.test(url) || /^\/api\/[a-z-]+$/.test(url)) return send(200, [])
    const exists = vhost !== undefined && vhosts.includes(decodeURIComponent(vhost))
    send(exists ? 200 : 404, exists ? {name: '/'} : {error: 'Object Not Found', reason: 'Not Found'})
  }

const passed = ['dns ok', 'tcp ok', 'tls ok', 'http ok', 'version ok', 'clock ok', 'path ok', 'user ok', 'vhost ok']
const serve = async (responses: Responses = {}) =>
  `http://127.0.0.1:${await (responses.decodes ? servers.decodingProxy(api(responses)) : servers.http(api(responses)))}`

it.each(['string', 'table'])('doctor escapes the newlines in a name with --formatter %s', async (formatter) => {
  const url = await serve({nodes: [{name: 'one\nrmqctl reset', running: false}]})
  const args = ['doctor', '--url', url, '--formatter', formatter]
  const {stdout} = await runInSharedProcess({program: 'rmqctl', args, env: {HOME: '/nonexistent'}})
  expect(stdout).toContain('node one\\u{a}rmqctl reset is down')
})

describe('doctor --ignore', () => {
  const nodes = ['one', 'two'].map((name) => ({name, running: false}))
  const runDoctor = (url: string, ...args: string[]) =>
    runInSharedProcess({program: 'rmqctl', args: ['doctor', '-q', '--url', url, ...args], env: {HOME: '/nonexistent'}})

  it('keeps the findings that do not match, and names their rule', async () => {
    expect(await runDoctor(await serve({nodes}), '--ignore', 'node-down:^o', '--ignore', 'alarm')).toMatchObject({
      exitCode: 69,
      stdout: expect.stringMatching(
        /^Errors:\ndown +node two is down \[node-down\]\n.*cluster_status\n1 finding ignored/,
      ),
      stderr: 'Error: 1 error found.\n',
    })
  })

  it('omits findings and warnings from the exit code and from every format', async () => {
    const url = await serve({nodes, aheadMs: 600_000})
    const ignore = ['node-down:one', 'node-down:(?:two)', 'clock'].flatMap((value) => ['--ignore', value])
    const print = (formatter: string) => runDoctor(url, ...ignore, '--formatter', formatter)
    expect(await print('string')).toMatchObject({
      exitCode: 0,
      stdout: 'No problems found.\n3 findings ignored.\n',
    })
    expect(JSON.parse((await print('json')).stdout)).toMatchObject({findings: [], ignored: 3})
    expect(await print('csv')).toMatchObject({
      stdout: expect.not.stringMatching(/clock|node-down/),
      stderr: '3 findings ignored.\n',
    })
    expect(await print('nagios')).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('OK - 3 findings ignored. No problems found. | errors=0 warnings=0 ignored=3 '),
    })
  })

  it('never ignores a check that fails', async () => {
    const args = ['--url', `http://127.0.0.1:${await findUnusedPort()}`, '--ignore', 'tcp']
    const url = await serve()
    expect(await runDoctor(url, ...args)).toMatchObject({exitCode: 69, stdout: expect.stringMatching(/failed +tcp/)})
    expect(await runDoctor(url, ...args, '--formatter', 'nagios')).toMatchObject({exitCode: 2})
  })

  it.each([
    ['no-consumers', "did you mean 'no-consumer'?"],
    ['path', 'not a rule or a connection check that doctor can ignore'],
    ['tls:mq', 'takes no pattern'],
    ['no-consumer:', 'matches every name'],
    ['no-consumer:a|', 'matches every name'],
    ['no-consumer:(', 'cannot be used'],
  ])('rejects %s', async (value, message) => {
    expect(await doctor('--ignore', value)).toMatchObject({exitCode: 64, stderr: expect.stringContaining(message)})
  })
})

describe('doctor', () => {
  it('reports no problems', async () => {
    const {exitCode, stderr, rows, statuses} = await doctor('--url', await serve())
    expect({exitCode, stderr, statuses}).toEqual({exitCode: 0, stderr: '', statuses: passed})
    expect(detail(rows, 'version')).toBe('RabbitMQ 4.3.6 of rabbit@one on Erlang 28')
    expect(detail(rows, 'user')).toBe('"alice" with administrator')
    expect(detail(rows, 'vhost')).toBe('"/": configure ".*", write "^a", read ""')
  })

  const node = (name: string, version: string) => ({name, running: true, applications: [{name: 'rabbit', version}]})

  it.each([
    ['warning', node('two', '4.2.5'), 0, /^Warnings:\nversion /m],
    ['error', {name: 'two', running: false}, 69, /^Errors:\ndown /m],
  ])('prints the severity %s in every format, and fails only for an error', async (severity, other, exitCode, text) => {
    const url = await serve({nodes: [node('one', '4.3.6'), other]})
    const print = (formatter: string) =>
      runInSharedProcess({
        program: 'rmqctl',
        args: ['doctor', '--url', url, '--formatter', formatter],
        env: {HOME: '/nonexistent'},
      })
    expect(await print('string')).toMatchObject({exitCode, stdout: expect.stringMatching(text)})
    expect(JSON.parse((await print('json')).stdout).findings).toMatchObject([{severity}])
    expect((await print('csv')).stdout).toMatch(
      new RegExp(`^"endpoint",.*,"advice","severity"\n.*,"${severity}"\n`, 's'),
    )
  })

  it.each([
    ['every encoded slash', /%2F/, 'path failed'],
    ['only the probe, as the broker does', /whoami%2F/, 'path ok'],
  ])('checks the path if a 400 without headers is the response to %s', async (_, pattern, status) => {
    const port = await servers.decodingProxy((request, response) =>
      pattern.test(`${request.url}`) ? response.writeHead(400).end() : api()(request, response),
    )
    expect((await doctor('--url', `http://127.0.0.1:${port}`)).statuses).toContain(status)
  })

  it('suspects a frozen peer if only the requests that involve all nodes time out', async () => {
    const port = await servers.http((request, response) => {
      if (!request.url?.startsWith('/api/overview')) api()(request, response)
    })
    const {exitCode, rows} = await doctor('--url', `http://127.0.0.1:${port}`, '--timeout', '3')
    expect(exitCode).not.toBe(0)
    expect(detail(rows, 'node')).toContain('another node may be frozen')
  })

  it.each([
    ['string', 69, /failed +tcp.*node two is down/s],
    ['nagios', 2, /CRITICAL.* 2 errors.*node two is down.*tcp: /s],
  ])('examines the cluster through the URLs that work, with --formatter %s', async (formatter, exitCode, text) => {
    const closed = `http://127.0.0.1:${await findUnusedPort()}`
    const open = await serve({nodes: [node('one', '4.3.6'), {name: 'two', running: false}]})
    const args = ['doctor', '--url', closed, '--url', open, '--formatter', formatter]
    const outcome = await runInSharedProcess({program: 'rmqctl', args, env: {HOME: '/nonexistent'}})
    expect(outcome).toMatchObject({exitCode, stdout: expect.stringMatching(text)})
  })

  it('checks each endpoint', async () => {
    const closed = `http://127.0.0.1:${await findUnusedPort()}`
    const open = await serve()
    const {exitCode, stderr, rows} = await doctor('--url', closed, '--url', open, '--url', 'http://nope.invalid:15672')
    expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: 'Error: 2 checks failed.\n'})
    const statusesOf = (endpoint: string) => rows.filter((row) => row.endpoint === endpoint).map(({status}) => status)
    expect(statusesOf(closed)).toEqual(['ok', 'failed'])
    expect(statusesOf(open)).toEqual(passed.map(() => 'ok'))
    expect(statusesOf('http://nope.invalid:15672')).toEqual(['failed'])
    expect(rows.find(({endpoint, check}) => endpoint === closed && check === 'tcp')).toMatchObject({
      detail: expect.stringContaining('127.0.0.1 (ECONNREFUSED)'),
      advice: expect.stringContaining('rabbitmq_management plugin is enabled'),
    })
    expect(detail(rows.slice(-1), 'dns')).toMatch(/^nope\.invalid cannot be resolved \(E/)
  }, 60_000)

  const responses: Array<[string, Responses, number, string, RegExp]> = [
    [
      'refused credentials',
      {status: 401, overview: {error: 'not_authorized', reason: 'Login failed'}},
      77,
      'user failed',
      /refused the user "alice"/,
    ],
    [
      'a missing tag',
      {status: 401, overview: {error: 'not_authorized', reason: 'Not management user'}},
      77,
      'user failed',
      /has no tag/,
    ],
    ['another server', {overview: '<html>'}, 69, 'http failed', /not a management API/],
    ['JSON of another server', {overview: {version: 1}}, 69, 'http failed', /not a management API/],
    ['a server that is busy', {status: 503, overview: {error: 'x', reason: 'y'}}, 69, 'http failed', /returned 503/],
    [
      'an old version',
      {overview: {rabbitmq_version: '3.7.28'}},
      0,
      'version warning',
      /^RabbitMQ 3\.7\.28 is untested$/,
    ],
    [
      'a future version',
      {overview: {rabbitmq_version: '5.0.0'}},
      0,
      'version warning',
      /^RabbitMQ 5\.0\.0 is untested$/,
    ],
    [
      'another patch of a tested series',
      {overview: {rabbitmq_version: '3.8.9'}},
      0,
      'version ok',
      /^RabbitMQ 3\.8\.9$/,
    ],
    [
      'an external administrator',
      {whoami: {name: 'alice', tags: ['administrator'], is_internal_user: false}},
      0,
      'vhost ok',
      /another authorization backend$/,
    ],
    ['a clock ahead', {aheadMs: 600_000}, 0, 'clock warning', /^is (59\d|60\d) s ahead of this machine$/],
    ['a reverse proxy that decodes paths', {decodes: true}, 69, 'path failed', /alters encoded slashes in paths/],
    ['a clock behind', {aheadMs: -600_000}, 0, 'clock warning', /^is (59\d|60\d) s behind this machine$/],
    ['a missing virtual host', {vhosts: [], requested: '/'}, 69, 'vhost failed', /virtual host "\/" does not exist$/],
    [
      'a hidden virtual host',
      {vhosts: [], requested: '/', whoami: {name: 'alice', tags: ['management']}},
      77,
      'vhost failed',
      /or the user has no access to it/,
    ],
    ['that the virtual host / was not requested', {vhosts: []}, 0, 'vhost ok', /^the user cannot access "\/"$/],
    [
      'a monitor user',
      {whoami: {name: 'alice', tags: ['monitoring']}},
      0,
      'vhost ok',
      /only administrators can see permissions/,
    ],
    ['no permission', {permissions: []}, 0, 'vhost ok', /rmqctl creates a temporary user/],
  ]
  it.each(responses)('reports %s', async (_name, extra, exitCode, status, expectedText) => {
    const outcome = await doctor('--url', await serve(extra), ...(extra.requested ? ['--vhost', extra.requested] : []))
    expect(outcome).toMatchObject({exitCode, statuses: expect.arrayContaining([status])})
    const [check = ''] = status.split(' ')
    expect(detail(outcome.rows, check)).toMatch(expectedText)
  })

  it('does not deny the warning of a check in its verdict', async () => {
    const args = ['doctor', '--url', await serve({aheadMs: 600_000})]
    const {stdout} = await runInSharedProcess({program: 'rmqctl', args, env: {HOME: '/nonexistent'}})
    expect(stdout).toMatch(/ahead of this machine.*\nNo other problems found\.\n$/s)
  })
})

describe('doctor: TLS', () => {
  const good = ca.sign('good', 'DNS:localhost,IP:127.0.0.1', 60)
  const cases: Array<[string, ReturnType<CertificateAuthority['sign']>, string[], string[], string, RegExp]> = [
    ['passes a good certificate', good, ['--cacert', ca.cert], [], 'expiry', /^valid until 20.*, for (59|60) days$/],
    ['an unknown CA', good, [], ['chain failed'], 'chain', /issued by ca, which is not trusted \(UNABLE_TO_VERIFY/],
    ['a self-signed one', ca, [], ['chain failed', 'hostname failed'], 'chain', /DEPTH_ZERO_SELF_SIGNED/],
    [
      'another name',
      ca.sign('other', 'DNS:other.example', 60),
      ['--cacert', ca.cert],
      ['hostname failed'],
      'hostname',
      /for DNS:other\.example and not for 127\.0\.0\.1/,
    ],
    [
      'an expired one',
      ca.sign('old', 'IP:127.0.0.1', -1),
      ['--cacert', ca.cert],
      ['expiry failed'],
      'expiry',
      /^expired on 20/,
    ],
    [
      'one that is not valid yet',
      ca.signNotYetValid('early', 'IP:127.0.0.1'),
      ['--cacert', ca.cert],
      ['expiry failed'],
      'expiry',
      /^not valid before 2090-01-01$/,
    ],
    [
      'one that expires soon',
      ca.sign('soon', 'IP:127.0.0.1', 5),
      ['--cacert', ca.cert],
      ['expiry warning'],
      'expiry',
      /for [45] days$/,
    ],
    [
      'all of it at once',
      ca.sign('worst', 'DNS:x', -1),
      [],
      ['chain failed', 'hostname failed', 'expiry failed'],
      'chain',
      /not trusted/,
    ],
    [
      'what --insecure accepts',
      ca.sign('bad', 'DNS:x', 60),
      ['--insecure'],
      ['chain warning', 'hostname warning'],
      'hostname',
      /accepted because of --insecure/,
    ],
  ]
  it.each(cases)('reports %s', async (_name, pair, argv, wrong, check, expectedText) => {
    const port = await servers.https(readPair(pair), api())
    const {exitCode, rows, statuses} = await doctor('--url', `https://127.0.0.1:${port}`, ...argv)
    expect(statuses.filter((each) => !each.endsWith(' ok')).sort()).toEqual([...wrong].sort())
    expect(detail(rows, check)).toMatch(expectedText)
    expect(exitCode).toBe(wrong.some((each) => each.endsWith('failed')) ? 69 : 0)
    if (exitCode === 0) expect(statuses).toContain('vhost ok')
  })

  it.each(cases)('reports %s behind a proxy', async (name, pair, argv, wrong, check) => {
    const proxy = await startForwardProxy(servers, await servers.https(readPair(pair), api()))
    const args = ['--url', 'https://mq.example', '--proxy', proxy, ...argv]
    const {exitCode, rows, statuses} = await doctor(...args)
    // No certificate is for that name, so there is one more failure, unless --insecure is given.
    const isInsecure = argv.includes('--insecure')
    const expected = new Set([...wrong, isInsecure ? 'hostname warning' : 'hostname failed'])
    expect({name, statuses: statuses.filter((each) => !each.endsWith(' ok')).sort()}).toEqual({
      name,
      statuses: [...expected].sort(),
    })
    expect(statuses.some((each) => each.startsWith(`${check} `))).toBe(true)
    expect(detail(rows, 'tls')).toMatch(/^TLSv1\.3, .*, behind the proxy http:\/\/127.* of --proxy$/)
    expect(exitCode).toBe(isInsecure ? 0 : 69)
  })

  it('accepts a good certificate behind a proxy', async () => {
    const port = await servers.https(readPair(ca.sign('far', 'DNS:mq.example', 60)), api())
    const argv = ['--url', 'https://mq.example', '--proxy', await startForwardProxy(servers, port), '--cacert', ca.cert]
    const {exitCode, rows, statuses} = await doctor(...argv)
    expect({exitCode, problems: statuses.filter((each) => !each.endsWith(' ok'))}).toEqual({exitCode: 0, problems: []})
    expect(detail(rows, 'hostname')).toBe('for DNS:mq.example')
  })

  it('prints the error of the request if a proxy opens no tunnel', async () => {
    const proxy = await startForwardProxy(servers, 0, {status: 407})
    const {exitCode, rows, statuses} = await doctor('--url', 'https://mq.example', '--proxy', proxy)
    expect({exitCode, statuses}).toEqual({
      exitCode: 69,
      statuses: ['dns ok', 'tcp ok', 'tls warning', 'http failed'],
    })
    expect(detail(rows, 'tls')).toBe(
      `not checked, because the proxy ${proxy} of --proxy did not open a tunnel to mq.example`,
    )
    expect(detail(rows, 'http')).toMatch(/rejected the credentials \(407\)$/)
  })

  it('reports a server without TLS, and one that requires a client certificate', async () => {
    const plain = await servers.http(api())
    const outcome = await doctor('--url', `https://127.0.0.1:${plain}`)
    expect(outcome).toMatchObject({exitCode: 69, statuses: ['dns ok', 'tcp ok', 'tls failed']})
    expect(detail(outcome.rows, 'tls')).toContain('does not support TLS')
    const strict = {...readPair(good), ca: readPair(ca).cert, requestCert: true, rejectUnauthorized: true}
    const port = await servers.https(strict, api())
    const refused = await doctor('--url', `https://127.0.0.1:${port}`, '--cacert', ca.cert)
    expect(refused.exitCode).toBe(69)
    expect(JSON.stringify(refused.rows.at(-1))).toMatch(/requires a trusted client certificate/)
    const client = ca.sign('client', 'DNS:client', 60)
    const admitted = ['--cacert', ca.cert, '--cert', client.cert, '--key', client.key]
    expect(await doctor('--url', `https://127.0.0.1:${port}`, ...admitted)).toMatchObject({exitCode: 0})
  })
})
