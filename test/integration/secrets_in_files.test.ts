import {createHash} from 'node:crypto'
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, afterEach, beforeEach, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

const directory = mkdtempSync(join(tmpdir(), 'secrets-'))
afterAll(() => rmSync(directory, {recursive: true}))

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)

beforeEach(async () => {
  await send('PUT', '/vhosts/secrets')
  await send('PUT', '/permissions/secrets/guest', {configure: '.*', write: '.*', read: '.*'})
})
afterEach(async () => {
  await callApi(broker, 'DELETE', '/vhosts/secrets')
  await callApi(broker, 'DELETE', '/users/secret-user')
})

const env = {
  TEST_QUOTE: 's3cret"x\'y',
  TEST_LONG: 's3cret and more '.repeat(20).trim(),
  TEST_KEY: 's3cret-key',
}

/** Runs a command with a file. The harness searches all output for `s3cret`. */
function run(text: string, ...argv: string[]) {
  const file = join(directory, 'desired.yaml')
  writeFileSync(file, text)
  return runRmqctl(broker, [...argv, file], {...asRmqctl, env})
}

const upstream = (value: string) =>
  `rmqctl: {vhost: secrets}\nparameters: [{component: federation-upstream, name: a, value: ${value}}]`

describe('an error of apply never quotes', () => {
  for (const [description, text, reason] of [
    ['a URI without a scheme', upstream('{uri: "u:s3cret@mq.example"}'), 'must start with amqp://'],
    ['a passphrase in a URI', upstream('{uri: "amqps://u:pw@mq.example?password=s3cret&port=1"}'), 'not a valid URI'],
    ['a reference to a text with quotes', upstream('{uri: "amqp://h", expires: "${env:TEST_QUOTE}"}'), 'number'],
    ['a reference to a long text', upstream('{uri: "amqp://h", expires: "${env:TEST_LONG}"}'), 'number'],
  ] as const) {
    it(description, async () => {
      const {exitCode, stdout} = await run(text, 'apply')
      expect({exitCode, stdout}).toEqual({exitCode: 2, stdout: expect.stringContaining(reason)})
    })
  }
})

it.each(['s3cret/x', 's3cret?x', 's3cret#x', '1/x/s3cret'])(
  'set_parameter quotes no part of the password %s',
  async (password) => {
    const file = join(directory, 'upstream.json')
    writeFileSync(file, JSON.stringify({uri: `amqp://u:${password}@localhost`}))
    const outcome = await runRmqctl(broker, ['set_parameter', '-p', 'secrets', 'federation-upstream', 'a', `@${file}`])
    // Recent brokers redact such a URI themselves.
    expect(outcome).toMatchObject({exitCode: 69, stderr: expect.stringMatching(/percent-encode|<redacted>@localhost/)})
  },
)

const named = `
rmqctl: {vhost: secrets}
exchanges: [{name: 'e-\${env:TEST_KEY}'}]
queues: [{name: 'q \${env:TEST_KEY}', type: classic}]
bindings: [{source: 'e-\${env:TEST_KEY}', destination: 'q \${env:TEST_KEY}', routing_key: '\${env:TEST_KEY}'}]
global_parameters: [{name: secret_map, value: {key: '\${env:TEST_QUOTE}'}}]`

describe('an interpolated value is shown as its reference', () => {
  for (const argv of [
    ...['string', 'json', 'csv', 'yaml', 'erlang'].map((formatter) => ['diff', '--formatter', formatter]),
    ['apply', '--dry-run'],
  ])
    it(`by ${argv.join(' ')}, also in names and routing keys`, async () => {
      const {exitCode, stdout} = await run(named, ...argv)
      expect({exitCode, stdout}).toEqual({exitCode: 0, stdout: expect.stringContaining('q ${env:TEST_KEY}')})
    })
})

describe('dump', () => {
  it('writes references for all secrets of a URI, with which apply finds no difference', async () => {
    // Not `s3cret`: other files run `report`, which prints this URI, and the harness would take that for a leak.
    const uri = 'amqps://u:private-1@mq.example?keyfile=/k.pem&password=private-2'
    await send('PUT', '/parameters/federation-upstream/secrets/up', {value: {uri}})
    const file = join(directory, 'dump.yaml')
    const dumped = await runRmqctl(broker, ['dump', '-p', 'secrets', '--force', file, '--trace-http'], asRmqctl)
    expect(dumped.exitCode).toBe(0)
    const text = readFileSync(file, 'utf8')
    const [first = '', second = ''] = text.match(/DEFINITIONS_UP_URI_PASSWORD_\w+/g) ?? []
    const extra = {[first]: 'private-1', [second]: 'private-2'}
    const {stdout, stderr} = await runRmqctl(broker, ['diff', file, '--trace-http'], {...asRmqctl, env: extra})
    expect(stdout).toMatch(/^There is nothing to change/)
    expect([text, dumped.stdout, dumped.stderr, stdout, stderr].join()).not.toContain('private-')
  })
})

describe('a user in an export', () => {
  it('has no reference for a password, which would become the password', async () => {
    const user = "users: [{name: secret-user, password: '${env:BILLING}', tags: []}]"
    for (const command of ['validate', 'diff', 'apply']) {
      const {exitCode, stderr} = await run(`rabbit_version: 3.13.7\n${user}`, command)
      expect({exitCode, stderr}).toEqual({
        exitCode: 65,
        stderr: expect.stringMatching(
          /:2: user "secret-user": password has a reference, but references are not interpolated/,
        ),
      })
    }
    const uri = 'amqp://u:${env:TEST_KEY}@h'
    expect(await run(`rabbit_version: 3.13.7\n${upstream(`{uri: '${uri}'}`)}`, 'apply')).toMatchObject({exitCode: 65})
  })

  it('can still log in, if the export is older than 3.6 and does not name the hashing algorithm', async () => {
    const salt = Buffer.from([1, 2, 3, 4])
    const hash = Buffer.concat([salt, createHash('md5').update(salt).update('s3cret').digest()]).toString('base64')
    const user = `users: [{name: secret-user, password_hash: '${hash}', tags: management}]`
    expect(await run(`rabbit_version: 3.5.7\n${user}`, 'apply')).toMatchObject({exitCode: 0})
    const login = {url: broker.url, username: 'secret-user', password: 's3cret'}
    expect((await callApi(login, 'GET', '/whoami')).status).toBe(200)
    expect((await run(`rabbit_version: 3.5.7\n${user}`, 'diff')).stdout).toMatch(/^There is nothing to change/)
  })
})
