import {existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync} from 'node:fs'
import type {IncomingMessage, RequestListener, ServerResponse} from 'node:http'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {text} from 'node:stream/consumers'

import {afterAll, afterEach, describe, expect, it} from 'vitest'
import {dumps, pythonStr} from '../../../../src/cli/rabbitmqadmin/python.ts'
import {Float} from '../../../../src/lib/float.ts'
import type {Json} from '../../../../src/lib/json.ts'
import {CertificateAuthority, readPair} from '../../../helpers/certificates.ts'
import {brokerHeaders} from '../../../helpers/connections.ts'
import {runInSharedProcess} from '../../../helpers/persistent_process.ts'
import {scanOutcome, traceEnv} from '../../../helpers/secret_scan.ts'
import {findUnusedPort, Servers} from '../../../helpers/servers.ts'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-admin-tool-'))
const ca = new CertificateAuthority()
const servers = new Servers()
afterEach(() => servers.close())
afterAll(() => {
  for (const each of [directory, ca.directory]) rmSync(each, {recursive: true})
})

/** Runs rmqctl as rabbitmqadmin, in a separate process, with nothing in its environment but what is given. */
async function admin(args: string[], env: Record<string, string> = {}, stdin: string | Buffer = '') {
  const outcome = await runInSharedProcess({
    program: 'rabbitmqadmin',
    args,
    cwd: directory,
    env: {XDG_CONFIG_HOME: '/nonexistent', RMQCTL_RETRIES: '0', ...traceEnv, ...env},
    stdin: Buffer.from(stdin).toString('base64'),
  })
  return scanOutcome(outcome, args, env)
}

/** A management API that records its requests as `METHOD path user:password body`. */
function api(respond: (request: IncomingMessage, response: ServerResponse) => void) {
  const requests: string[] = []
  const listener: RequestListener = async (request, response) => {
    const login = Buffer.from(request.headers.authorization?.slice('Basic '.length) ?? '', 'base64')
    requests.push([request.method, request.url, login, await text(request)].join(' ').trim())
    respond(request, response)
  }
  return {requests, listener}
}

const empty = () => api((_, response) => response.writeHead(200, brokerHeaders).end('[]'))
const queueWith = (messages: object[]) =>
  api(({method}, response) =>
    response.writeHead(200, brokerHeaders).end(JSON.stringify(method === 'GET' ? {type: 'classic'} : messages)),
  )
const done = () => api((_, response) => response.writeHead(204).end())

describe('rabbitmqadmin connects', () => {
  it('with the settings of rmqctl, if neither options nor its file specify a broker', async () => {
    const {requests, listener} = empty()
    const url = `http://127.0.0.1:${await servers.http(listener)}/prefix`
    const env = {RMQCTL_URL: url, RMQCTL_USERNAME: 'alice', RMQCTL_PASSWORD: 's3cret', RMQCTL_VHOST: 'o/1'}
    expect(await admin(['list', 'exchanges', 'name'], env)).toEqual({stdout: 'No items\n', stderr: '', exitCode: 0})
    await admin(['-u', 'bob', '-p', 's3cret 2', '-V', 'x', 'list', 'exchanges', 'name'], env)
    expect(requests).toEqual([
      'GET /prefix/api/exchanges/o%2F1?columns=name alice:s3cret',
      'GET /prefix/api/exchanges/x?columns=name bob:s3cret 2',
    ])
  })

  it('without them, if an option or its file specifies a broker', async () => {
    const {requests, listener} = empty()
    const port = String(await servers.http(listener))
    const unused = `http://127.0.0.1:${await findUnusedPort()}`
    const others = {RMQCTL_URL: unused, RMQCTL_USERNAME: 'alice', RMQCTL_PASSWORD: 's3cret', RMQCTL_VHOST: 'o'}
    const env = {...others, HTTP_PROXY: unused, HOME: directory}
    await admin(['-H', '127.0.0.1', '-P', port, 'list', 'exchanges', 'name'], env)
    writeFileSync(join(directory, '.rabbitmqadmin.conf'), `[default]\nport = ${port}\nusername = bob\nvhost = x\n`)
    await admin(['list', 'exchanges', 'name'], env)
    rmSync(join(directory, '.rabbitmqadmin.conf'))
    expect(requests.toSorted()).toEqual([
      'GET /api/exchanges/x?columns=name bob:guest',
      'GET /api/exchanges?columns=name guest:guest',
      'GET /api/whoami guest:guest',
    ])
  })

  it('to the next endpoint if one does not respond', async () => {
    const {requests, listener} = done()
    const urls = [await findUnusedPort(), await servers.http(listener)].map((port) => `http://127.0.0.1:${port}`)
    const {stdout} = await admin(['declare', 'exchange', 'name=e', 'type=topic'], {RMQCTL_URL: urls.join()})
    expect(stdout).toBe('exchange declared\n')
    expect(requests.filter((request) => request.startsWith('PUT '))).toHaveLength(1)
  })

  it('over TLS, with its own options', async () => {
    const server = (name: string) =>
      servers.https(readPair(ca.sign(name, `DNS:${name}`)), (_, response) =>
        response.writeHead(200, brokerHeaders).end('[]'),
      )
    const [right, wrong] = [await server('localhost'), await server('elsewhere')]
    const list = (port: number, ...options: string[]) => admin(['-sP', String(port), ...options, 'list', 'users'])
    const trust = ['--ssl-ca-cert-file', ca.cert]
    expect(await list(right, ...trust)).toMatchObject({exitCode: 0, stdout: 'No items\n'})
    expect(await list(wrong, ...trust, '--ssl-disable-hostname-verification')).toMatchObject({exitCode: 0})
    expect(await list(wrong, '-k')).toMatchObject({exitCode: 0})
    expect(await list(wrong, ...trust)).toMatchObject({exitCode: 1, stderr: expect.stringContaining('is not for')})
    const {stderr, exitCode} = await list(right)
    expect(exitCode).toBe(1)
    expect(stderr).toContain('with --ssl-ca-cert-file, or skip verification with --ssl-insecure')
  })

  it('or reports in one sentence why it cannot', async () => {
    const {stderr, exitCode} = await admin(['-P', String(await findUnusedPort()), 'list', 'users'])
    expect(exitCode).toBe(1)
    expect(stderr).toMatch(/^\*\*\* Could not connect: .+ refused the connection: .+\n\n$/)
  })
})

describe('rabbitmqadmin changes only what was named', () => {
  it('refuses names that cannot be sent in a path', async () => {
    const {requests, listener} = done()
    const port = String(await servers.http(listener))
    for (const args of [
      ['delete', 'queue', 'name='],
      ['delete', 'queue', 'name=..'],
      ['purge', 'queue', 'name=a\nb'],
      ['delete', 'permission', 'vhost=', 'user=guest'],
      ['-V', '.', 'delete', 'queue', 'name=a'],
    ]) {
      const outcome = await admin(['-P', port, ...args])
      expect(outcome, args.join(' ')).toMatchObject({exitCode: 1, stdout: ''})
      expect(outcome.stderr).toMatch(/^\*\*\* .+ cannot be addressed .+\n\n$/)
    }
    expect(requests).toEqual([])
  })

  it('refuses to send a name through a reverse proxy that would change it', async () => {
    const {requests, listener} = empty()
    const port = String(await servers.decodingProxy(listener))
    const {stderr, exitCode} = await admin(['-P', port, 'delete', 'queue', 'name=a/b'])
    expect({stderr, exitCode}).toEqual({exitCode: 1, stderr: expect.stringContaining('*** the reverse proxy at')})
    expect(requests.filter((request) => !request.startsWith('GET'))).toEqual([])
  })

  it('never retries a publish whose response is lost', async () => {
    const {requests, listener} = api((request) => request.socket.destroy())
    const port = String(await servers.http(listener))
    const args = ['-P', port, '-V', 'v', 'publish', 'routing_key=a', 'payload=b']
    const {stderr, exitCode} = await admin(args, {RMQCTL_RETRIES: '2'})
    expect(exitCode).toBe(1)
    expect(stderr).toContain('POST /api/exchanges/v/amq.default/publish was sent but got no response')
    expect(requests).toHaveLength(1)
  })

  it('does not remove a message that it could not write', async () => {
    const {requests, listener} = queueWith([])
    const port = String(await servers.http(listener))
    const get = (file: string) => admin(['-P', port, '-V', 'v', 'get', 'queue=q', `payload_file=${file}`])
    expect(await get('/nonexistent/file')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/cannot be written/),
    })
    expect(requests).toEqual([])
    expect(await get('none')).toMatchObject({exitCode: 1})
    expect(existsSync(join(directory, 'none'))).toBe(false)
  })
})

describe('rabbitmqadmin keeps bytes', () => {
  const bytes = Buffer.from([0, 255, 10, 13, 195, 40])

  it('from stdin', async () => {
    const {requests, listener} = api((_, response) => response.writeHead(200, brokerHeaders).end('{"routed":true}'))
    const port = String(await servers.http(listener))
    await admin(['-P', port, '-V', 'v', 'publish', 'routing_key=a'], {}, bytes)
    expect(requests.join()).toContain(`"payload":"${bytes.toString('base64')}"`)
  })

  it('in a file', async () => {
    const message = {payload: bytes.toString('base64'), payload_encoding: 'base64', payload_bytes: 6, exchange: 'e'}
    const {listener} = queueWith([message])
    const port = String(await servers.http(listener))
    const {stdout} = await admin(['-P', port, '-V', 'v', '-f', 'kvp', 'get', 'queue=q', 'payload_file=bytes'])
    expect(readFileSync(join(directory, 'bytes'))).toEqual(bytes)
    expect(stdout).toBe('routing_key="" exchange="e" message_count="" payload_bytes="6" redelivered=""\n')
  })

  it.skipIf(process.platform === 'win32')('of exported definitions, in a private file', async () => {
    const definitions = '{"users":[],"a":1.0,"b":12345678901234567890}'
    const {listener} = api((_, response) => response.writeHead(200, brokerHeaders).end(definitions))
    await admin(['-P', String(await servers.http(listener)), 'export', 'definitions.json'])
    expect(readFileSync(join(directory, 'definitions.json'), 'utf8')).toBe(definitions)
    expect(statSync(join(directory, 'definitions.json')).mode & 0o777).toBe(0o600)
  })
})

it('rabbitmqadmin does not print the password in an invalid command line', async () => {
  // The harness searches the output.
  for (const args of [
    ['declare', 'user', 'name=a', 'password=', 'hunter2'],
    ['declare', 'user', 'name=a', 'password', 'hunter2'],
    ['declare', 'parameter', 'component=shovel', 'name=a', 'value={"src-uri":"amqp://a:hunter2@mq"'],
    ['-U', 'mq:hunter2@a', 'list', 'users'],
    ['--pasword', 'hunter2', 'list', 'users'],
  ])
    expect((await admin(args)).exitCode, args.join(' ')).toBeGreaterThan(0)
})

describe('Python values', () => {
  const cases: Array<[Json, string]> = [
    [true, 'True'],
    [null, 'None'],
    [10, '10'],
    [12345678901234567890n, '12345678901234567890'],
    [new Float(0), '0.0'],
    [new Float(1e15), '1000000000000000.0'],
    [new Float(1e16), '1e+16'],
    [0.0001, '0.0001'],
    [0.000015, '1.5e-05'],
    [1234.5, '1234.5'],
  ]
  it.each(cases)('%s', (value, printed) => expect(pythonStr(value)).toBe(printed))

  it('within JSON', () => {
    const value = {a: [1, new Float(2), true, null, 'ä"\n🐰'], b: {}, c: []}
    expect(dumps(value)).toBe('{"a": [1, 2.0, true, null, "\\u00e4\\"\\n\\ud83d\\udc30"], "b": {}, "c": []}')
  })
})
