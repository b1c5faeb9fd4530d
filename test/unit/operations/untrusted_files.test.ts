import {linkSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {dirname, join} from 'node:path'
import {afterEach, beforeEach, describe, expect, it, vi} from 'vitest'

import type {Json} from '../../../src/lib/json.ts'
import {mapScalars} from '../../../src/operations/definitions/kinds/values.ts'
import {Access} from '../../../src/operations/definitions/load/access.ts'
import {mergePatch} from '../../../src/operations/definitions/load/overrides.ts'
import {FakeBroker} from '../../helpers/fake_broker.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run, runAs} from '../../helpers/run.ts'

mockNetwork()

let root: string
let broker: FakeBroker
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'untrusted-'))
  mkdirSync(inRoot('defs'))
  broker = new FakeBroker()
})
afterEach(() => {
  vi.restoreAllMocks()
  rmSync(root, {recursive: true})
})

const inRoot = (path: string) => join(root, path)

function write(path: string, content: unknown): string {
  mkdirSync(dirname(inRoot(path)), {recursive: true})
  writeFileSync(inRoot(path), typeof content === 'string' ? content : JSON.stringify(content))
  return inRoot(path)
}

const define = (content: unknown) => write('defs/a.yaml', content)
const defineReference = (reference: string) => define({global_parameters: [{name: 'x', value: `\${${reference}}`}]})
const refusal = (text: string) => ({exitCode: 65, stdout: '', stderr: expect.stringContaining(text)})
const success = {exitCode: 0, stderr: ''}

describe('references', () => {
  it.each(['file:large.txt', 'env:LARGE'])('such as %s may expand to 10 MB in all files together', async (name) => {
    const text = 'x'.repeat(100_000)
    write('defs/large.txt', text)
    const repeat = (file: string, count: number) =>
      write(file, {global_parameters: [{name: file, value: Array(count).fill(`\${${name}}`)}]})
    const validate = () => runAs('rmqctl', {LARGE: text}, 'validate', inRoot('defs'))
    repeat('defs/a.yaml', 100)
    expect(await validate()).toMatchObject(success)
    const stderr = `Error: ${repeat('defs/b.yaml', 2)}: references expand to over 10 MB in total.\n`
    expect(await validate()).toEqual({exitCode: 65, stdout: '', stderr})
  })

  it('to a hidden file are allowed in the way that the error describes', async () => {
    const hidden = write('defs/.key', 's3cret')
    expect(await run('validate', defineReference('file:.key'), '--allow-dir', inRoot('defs'))).toEqual(
      refusal('its own path'),
    )
    expect(await run('validate', defineReference('file:.key'), '--allow-dir', hidden)).toMatchObject(success)
  })
})

describe('a variable', () => {
  it('may follow a space in --allow-env', async () => {
    expect(await runAs('rmqctl', {B: 'b'}, 'validate', defineReference('env:B'), '--allow-env', 'A, B')).toMatchObject(
      success,
    )
  })

  it.each(['RMQCTL_PASSWORD', 'rmqctl_Token', 'RABBITMQADMIN_PASSWORD', 'RABBITMQ_ERLANG_COOKIE', 'all_proxy'])(
    'is refused if it is %s, even with --allow-env',
    async (name) => {
      const file = define({queues: [{name: `\${env:${name}}`}]})
      const outcome = await runAs('rmqctl', {RMQCTL_PASSWORD: 's3cret'}, 'diff', '--allow-env', name, file)
      expect(outcome).toEqual(refusal(`${name} is reserved`))
    },
  )

  it.each([['validate'], ['diff'], ['apply'], ['check_upgrade', '--file']])(
    'must be in --allow-env for %s',
    async (...args) => {
      const use = (name: string) =>
        runAs('rmqctl', {[name]: 's3cret'}, ...args, defineReference(`env:${name}`), '--allow-env', 'A,APP_*')
      expect(await use('GITHUB_TOKEN')).toEqual(refusal('GITHUB_TOKEN is not listed in --allow-env'))
      expect(await use('APP_TOKEN')).toMatchObject(success)
    },
  )

  it('must not be a password in a name, which rmqctl.owns could test letter by letter', async () => {
    const validate = (name: string) =>
      runAs('rmqctl', {[name]: 's3cret'}, 'validate', define({queues: [{name: `\${env:${name}}`}]}))
    for (const name of ['DEFINITIONS_APP_PASSWORD', 'DEFINITIONS_X_TOKEN_0123456789ABCDEF', 'API_KEY'])
      expect(await validate(name)).toEqual(refusal('cannot be used in a name'))
    expect(await validate('PASSWORD_RESET_QUEUE')).toMatchObject(success)
  })

  it.each([
    {RMQCTL_HTTP_HEADER: 'X-Key: Bearer s3cret@1'},
    {RMQCTL_PROXY: 'socks5://alice:s3cret%401@proxy'},
    {RMQCTL_OAUTH_CLIENT_SECRET: 's3cret@1'},
  ])('is refused if it holds the secret in %j', async (env) => {
    const outcome = await runAs('rmqctl', {...env, COPY: 's3cret@1'}, 'validate', defineReference('env:COPY'))
    expect(outcome).toEqual(refusal('own credentials'))
  })

  it("may hold rmqctl's password only for that user, or if it is named", async () => {
    const env = {COPY: 's3cret', RMQCTL_USERNAME: 'admin', RMQCTL_PASSWORD: 's3cret'}
    const validate = (name: string, ...args: string[]) =>
      runAs('rmqctl', env, 'validate', define({users: [{name, password: '${env:COPY}'}]}), ...args)
    expect(await validate('other')).toEqual(refusal("COPY holds rmqctl's own credentials"))
    expect(await validate('admin')).toMatchObject(success)
    expect(await validate('other', '--allow-env', 'COPY')).toMatchObject(success)
    expect(
      await runAs('rmqctl', {COPY: 's3cret'}, 'diff', '--password', 's3cret', defineReference('env:COPY')),
    ).toEqual(refusal('own credentials'))
  })
})

describe('a referenced file', () => {
  it.each([
    '../key',
    '../missing',
    '../defs-2/key',
    'link',
    'up/key',
    'twisted',
    '.git/config',
    'git',
    '/proc/self/environ',
  ])('is refused if it is %s', async (path) => {
    for (const file of ['key', 'defs/key', 'defs-2/key', 'defs/.git/config']) write(file, 's3cret')
    const links = {link: '../key', up: '..', self: '.', twisted: 'self/../key', git: '.git/config'}
    for (const [name, target] of Object.entries(links)) symlinkSync(target, inRoot(`defs/${name}`))
    expect(await run('diff', defineReference(`file:${path}`))).toEqual(refusal('outside the given directories'))
  })

  it('is refused for standard input in the root directory, where a container starts', async () => {
    vi.spyOn(process, 'cwd').mockReturnValue('/')
    const access = new Access(['-'], {getOwnCredentials: async () => ({files: [], secrets: [], usernames: []})})
    expect((await access.createGuard({})).checkFile(write('key', 's3cret'))).toContain('--allow-dir')
  })

  it('may be in --allow-dir, unless it is special', async () => {
    write('secrets/key', 's3cret')
    expect(
      await run('validate', defineReference('file:../secrets/key'), '--allow-dir', inRoot('secrets')),
    ).toMatchObject(success)
    for (const path of ['/proc/self/environ', '/dev/null'])
      expect(await run('validate', defineReference(`file:${path}`), '--allow-dir', '/')).toEqual(
        refusal('not a regular file'),
      )
  })

  it.each(['config.toml', 'password', 'hard-link', 'other.key'])("is refused if it is rmqctl's %s", async (name) => {
    const config = write('defs/config.toml', '[other]\nkey = "other.key"')
    write('defs/other.key', 'hunter2')
    linkSync(write('defs/password', 's3cret'), inRoot('defs/hard-link'))
    const args = ['--config', config, '--password-file', inRoot('defs/password')]
    expect(await run('diff', ...args, defineReference(`file:${name}`))).toEqual(
      refusal("holds rmqctl's own credentials"),
    )
  })

  it('is refused if it is the kubeconfig', async () => {
    const env = {KUBECONFIG: write('defs/kubeconfig', 's3cret')}
    expect(await runAs('rmqctl', env, 'validate', defineReference('file:kubeconfig'))).toEqual(
      refusal('own credentials'),
    )
  })
})

describe('a directory', () => {
  it.each([
    ['b.yaml', '../other/b.yaml'],
    ['sub', '../other'],
  ])('may contain the link %s to %s only with --allow-dir', async (name, target) => {
    write('other/b.yaml', 'users: []')
    symlinkSync(target, inRoot(`defs/${name}`))
    expect(await run('validate', inRoot('defs'))).toEqual(refusal('outside the given directories'))
    expect(await run('validate', inRoot('defs'), '--allow-dir', inRoot('other'))).toMatchObject(success)
  })

  it('must not be a link out of the working directory', async () => {
    write('other/b.yaml', 'users: []')
    symlinkSync('../other', inRoot('defs/link'))
    vi.spyOn(process, 'cwd').mockReturnValue(inRoot('defs'))
    expect(await run('validate', inRoot('defs/link'))).toEqual(refusal('the target of the symbolic link'))
  })

  it.each(['link', 'link/a.yaml'])('gives no access to other files if it is a link, as in %s', async (path) => {
    write('defs/key', 's3cret')
    symlinkSync('defs', inRoot('link'))
    vi.spyOn(process, 'cwd').mockReturnValue(root)
    define('users: []')
    expect(await run('validate', inRoot(path))).toMatchObject(success)
    defineReference('file:key')
    expect(await run('validate', inRoot(path))).toEqual(refusal('--allow-dir'))
    expect(await run('validate', inRoot(path), '--allow-dir', inRoot('defs'))).toMatchObject(success)
  })

  it.each(['defs', 'defs/a.yaml'])('may be a Kubernetes volume, given as %s', async (path) => {
    write('defs/..2026_01_01/key', 's3cret')
    write('defs/..2026_01_01/a.yaml', {global_parameters: [{name: 'x', value: '${file:key}'}]})
    symlinkSync('..2026_01_01', inRoot('defs/..data'))
    for (const name of ['key', 'a.yaml']) symlinkSync(`..data/${name}`, inRoot(`defs/${name}`))
    vi.spyOn(process, 'cwd').mockReturnValue(root)
    expect(await run('validate', inRoot(path))).toMatchObject(success)
  })

  it('may contain cycles', async () => {
    define('users: []')
    for (const name of ['x', 'y']) symlinkSync('.', inRoot(`defs/${name}`))
    expect(await run('validate', inRoot('defs'))).toMatchObject(success)
  })
})

describe('a document', () => {
  const nest = (format: (alias: string) => string) =>
    ['k0: &a0 {x: 1}', ...Array.from({length: 40}, (_, i) => `k${i + 1}: &a${i + 1} ${format(`*a${i}`)}`)].join('\n')

  it.each([
    ['nested aliases', nest((alias) => `[${alias}, ${alias}]`)],
    ['nested aliases of an empty list', nest((alias) => `[${alias}, ${alias}]`).replace('{x: 1}', '[]')],
    ['nested merges', nest((alias) => `{<<: [${alias}, ${alias}]}`)],
    ['nested merges of an empty map', nest((alias) => `{<<: [${alias}, ${alias}]}`).replace('{x: 1}', '{}')],
    ['an alias of itself', 'queues: &a [*a]'],
  ])('is refused with %s', async (_, text) => {
    expect(await run('validate', define(text))).toEqual(refusal('expands too far'))
  })

  it('may have thousands of problems in JSON', async () => {
    const queues = Array.from({length: 5000}, (_, index) => ({name: `q${index}`, durable: 1}))
    expect(await run('validate', define(JSON.stringify({queues}, null, 1)))).toEqual(refusal('and 4980 more'))
  })

  it('cannot set a prototype in an override', () => {
    expect(mergePatch({}, JSON.parse('{"__proto__": {"tags": "administrator"}}')).tags).toBeUndefined()
  })

  it.each([
    {global_parameters: [{name: 'rmqctl-replacing-x', value: {}}]},
    {global_parameters: [{name: 'rmqctl-migrate-x', value: {}}]},
    {queues: [{vhost: '/', name: 'rmqctl-queue-0123456789abcdef'}]},
    {policies: [{vhost: '/', name: 'rmqctl-stand-in-0123abcd-0', pattern: '', definition: {'max-length': 1}}]},
  ])('cannot define %j, which an export may contain', async (definitions) => {
    expect(await run('apply', define(definitions))).toEqual(refusal('reserved for rmqctl'))
    expect(await run('apply', define({rabbitmq_version: '4.2.5', ...definitions}))).toMatchObject(success)
    expect(broker.writes).toEqual([])
  })
})

describe('the output', () => {
  const formatters = ['string', 'markdown', 'json', 'csv']

  it.each(formatters)('does not depend on the secrets in a file, as %s', async (formatter) => {
    broker.addQueue('orders', [{payload: 'id-1'}])
    const apply = (secret: string) => {
      write('defs/key', secret)
      const parameters = [
        {name: 'a', value: {password: secret}},
        {name: 'b', value: '${file:key}'},
      ]
      return run(
        'apply',
        '--prune',
        '--formatter',
        formatter,
        define({rmqctl: {vhost: '/'}, queues: [], global_parameters: parameters}),
      )
    }
    const expected = await apply('s3cret')
    expect(expected).toMatchObject({exitCode: 2, stdout: expect.stringContaining('orders')})
    for (const secret of [expected.stdout, expected.stderr.trim(), 'orders', 'Destructive changes', 'allow-data-loss'])
      expect(await apply(secret)).toEqual(expected)
  })

  const forgery = '\n::error::x\r##[error]\u202e\u2028\u001b[2K```<!--'
  const forged = /^\s*::|##\[|[\r\u202e\u2028]|\p{Cc}\[2K/mu

  it.each(formatters)('escapes names, keys and file names, as %s', async (formatter) => {
    const queue = {vhost: '::error::x', name: forgery}
    const file = define({vhosts: [{name: queue.vhost}], queues: [queue]})
    const override = write(`defs/${forgery}.yaml`, {
      queues: [{...queue, arguments: {[`password${forgery}`]: 1, 'x-expires\r': 1}}],
    })
    const {exitCode, stdout, stderr} = await run('diff', '--formatter', formatter, file, '--override', override)
    expect(exitCode).toBe(0)
    expect(stdout + stderr).not.toMatch(forged)
  })

  it('escapes errors', async () => {
    const {stderr} = await run('validate', define({rmqctl: {[forgery]: 1}, queues: [{name: `\${file:/${forgery}}`}]}))
    expect(stderr.trimEnd().split('\n')).toHaveLength(3)
    expect(stderr).not.toMatch(forged)
  })

  it('quotes a virtual host that is named like a summary', async () => {
    const name = 'There is nothing to change.'
    const {stdout} = await run('diff', define({vhosts: [{name}], queues: [{vhost: name, name: 'a'}]}))
    expect(stdout.split('\n')[0]).toBe(`vhost "${name}"`)
  })

  it.each(['${env:KEY}', '${file:key}'])(
    'never contains the value of %s, in any field',
    {timeout: 120_000},
    async (reference) => {
      const KEY = 's3cret, "hunter2"\nx'
      write('defs/key', KEY)
      const definitions = {
        rmqctl: {vhost: 'v', owns: {name: '.*'}},
        vhosts: [{name: 'v', description: 'd', tags: 't', default_queue_type: 'classic'}],
        exchanges: [{name: 'e', type: 'topic', arguments: [['k', 'v']]}],
        queues: [{name: 'q', type: 'classic', arguments: {'x-queue-type': 'classic', 'x-dead-letter-exchange': 'e'}}],
        bindings: [{source: 'e', destination: 'q', routing_key: 'k', arguments: {a: 'b'}}],
        policies: [{name: 'p', pattern: 'q', definition: {'federation-upstream': 'u'}}],
        parameters: [{component: 'operator_policy', name: 'o', value: {name: 'o', pattern: 'q', definition: {a: 'b'}}}],
        global_parameters: [{name: 'g', value: {'a.b': ['c']}}],
      }
      expect(await run('diff', define(definitions))).toMatchObject({exitCode: 0})
      const paths: string[] = []
      mapScalars(definitions, (_, path) => paths.push(path.join()))
      for (const path of paths) {
        const file = define(mapScalars(definitions, (value, each) => (each.join() === path ? reference : value)))
        for (const args of [['validate'], ['diff'], ['diff', '--formatter', 'json']]) {
          const {stdout, stderr} = await runAs('rmqctl', {KEY}, ...args, file)
          expect(stdout + stderr, path).not.toMatch(/s3cret|hunter2|bug/)
        }
      }
    },
  )

  it.each(['${env:KEY}', 'a://${env:KEY}'])(
    'omits the encoded value of %s from a change of behaviour',
    async (value) => {
      broker.addQueue('orders', [])
      const file = define({queues: [{name: 'orders', type: 'quorum', arguments: {'x-foo': value}}]})
      const {stdout} = await runAs('rmqctl', {KEY: 's3cret/"'}, 'diff', file)
      expect(stdout).toContain('foo changes\n')
      expect(stdout).not.toContain('s3cret')
    },
  )

  it('is accepted by --expect if a name is redacted', async () => {
    const file = define({global_parameters: [{name: 'a-${env:KEY}', value: 1}]})
    const {stdout} = await runAs('rmqctl', {KEY: 'bunny'}, 'diff', '--formatter', 'json', file)
    expect(await runAs('rmqctl', {KEY: 'bunny'}, 'apply', '--expect', write('plan.json', stdout), file)).toMatchObject(
      success,
    )
  })
})

describe('dump', () => {
  const setParameter = (name: string, value: Json) => run('set_global_parameter', '-q', name, JSON.stringify(value))
  const listVariables = async () =>
    (await run('dump')).stdout.replace(/^#.*/gm, '').match(/(?<=[^$]\$\{env:)\w+/g) ?? []

  it('generates variables with a fixed prefix', async () => {
    await setParameter('rmqctl_password', 'bunny')
    expect(await listVariables()).toEqual([expect.stringMatching(/^DEFINITIONS_RMQCTL_PASSWORD_[\dA-F]{16}$/)])
  })

  it("does not give an object's variable to a newer one with a similar name", async () => {
    await setParameter('api_token', 'bunny')
    const [variable = ''] = await listVariables()
    await setParameter('api-token', 'bunny')
    expect(await listVariables()).toEqual([expect.not.stringContaining(variable), variable])
  })

  it('escapes references, also in nested JSON', async () => {
    await setParameter('x', ['${env:A}', '$${env:B}', '["\\u0024{env:C} password=bunny"]'])
    expect(await listVariables()).toEqual([expect.stringMatching(/^DEFINITIONS_X_PASSWORD_/)])
  })
})
