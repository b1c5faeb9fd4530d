import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, describe, expect, it} from 'vitest'
import {testBrokerCommand} from '../helpers/base_commands.ts'
import {deriveResponse} from '../helpers/derived_responses.ts'
import {accessRefused} from '../helpers/fake_broker.ts'
import {FakeDirectory, fullAccess} from '../helpers/fake_directory.ts'
import {interceptGrantRemoval, management, mockOverview, mockVhostCreationChecks} from '../helpers/management.ts'
import {run, runAs} from '../helpers/run.ts'

const directory = mkdtempSync(join(tmpdir(), 'import-'))
afterAll(() => rmSync(directory, {recursive: true}))
const holding = (text: string) => {
  const file = join(directory, `${Math.random()}.json`)
  writeFileSync(file, text)
  return file
}

const file = join(directory, 'defs.json')
const definitions = {users: [{name: 'a', tags: []}], vhosts: [{name: 'orders'}]}
writeFileSync(file, JSON.stringify(definitions))
const argv = ['import_definitions', file]
const banner = `Importing definitions in JSON from a file at "${file}" ...`
const sentence = 'Successfully started definition import. This process is asynchronous and can take some time.'

const none = {parameters: [], policies: [], exchanges: [], bindings: []}
const silent = {exitCode: 0, stdout: '', stderr: ''}

/** Mocks the virtual hosts that exist, which the command reads one by one. */
function vhosts(...names: string[]) {
  const listings = {'/api/vhosts': names.map((name) => ({name}))}
  management()
    .persist()
    .get(/^\/api\/vhosts\/[^/]+$/)
    .optionally()
    .reply((request: Request) => deriveResponse(listings, new URL(request.url).pathname) ?? [500])
}
const post = (body: Parameters<ReturnType<typeof management>['post']>[1] = definitions) =>
  management().post('/api/definitions', body)

describe('import_definitions', () => {
  testBrokerCommand({
    argv,
    banner,
    firstRequest: () => {
      mockOverview()
      vhosts('orders')
      return post()
    },
  })

  it('does not write the queue type "undefined" back', async () => {
    const type = {default_queue_type: 'undefined'}
    const queue = {vhost: 'orders', name: 'jobs', durable: true}
    const exported = {
      vhosts: [{name: 'orders', ...type, metadata: {description: 'shop', ...type}}],
      queues: [{...queue, type: 'undefined', arguments: {'x-queue-type': 'undefined', 'x-max-length': 5}}],
    }
    mockOverview()
    vhosts('orders')
    const api = post({
      vhosts: [{name: 'orders', metadata: {description: 'shop'}}],
      queues: [{...queue, arguments: {'x-max-length': 5}}],
    }).reply(204)
    expect(await run('import_definitions', holding(JSON.stringify(exported)))).toMatchObject({exitCode: 0})
    api.done()
  })

  for (const [version, advice] of [
    ['3.10.8', ''],
    ['4.3.6', ' Watch target node logs for completion.'],
  ] as const) {
    it(`sends the file and prints the banner of ${version}`, async () => {
      vhosts('orders')
      post().reply(204)
      mockOverview(version)
      expect(await run(...argv)).toEqual({exitCode: 0, stdout: `${banner}\n${sentence}${advice}\n`, stderr: ''})
    })
  }

  it('imports one virtual host from a file of many with -p', async () => {
    const queue = {name: 'q', vhost: 'orders'}
    const all = {
      users: [{name: 'a'}],
      vhosts: [{name: 'orders'}, {name: 'v'}],
      permissions: [{user: 'a', vhost: 'orders'}],
      queues: [queue, {name: 'q', vhost: 'v'}],
    }
    vhosts('orders')
    post({vhosts: [{name: 'orders'}], queues: [queue], ...none}).reply(204)
    expect(await run('import_definitions', '-q', '-p', 'orders', holding(JSON.stringify(all)))).toEqual(silent)
  })

  it('imports with -p also a single virtual host that the API exported, under any name', async () => {
    const singleVhostExport = {queues: [{name: 'q'}], parameters: [{name: 'p', vhost: 'old'}]}
    vhosts('orders')
    post({
      vhosts: [],
      ...none,
      queues: [{name: 'q', vhost: 'orders'}],
      parameters: [{name: 'p', vhost: 'orders'}],
    }).reply(204)
    expect(await run('import_definitions', '-q', '-p', 'orders', holding(JSON.stringify(singleVhostExport)))).toEqual(
      silent,
    )
  })

  describe('with -p of another virtual host than that of the file', () => {
    const metadata = {default_queue_type: 'quorum'}
    const exported = {vhosts: [{name: 'a', metadata}], queues: [{name: 'q', vhost: 'a'}]}
    const argv = (definitions: object) => ['import_definitions', '-q', '-p', 'b', holding(JSON.stringify(definitions))]
    const copy = {vhosts: [], ...none, queues: [{name: 'q', vhost: 'b'}]}
    const stderr = "Error: The file has no definitions for virtual host 'b'.\n"

    it('imports into it, and keeps its settings', async () => {
      vhosts('a', 'b')
      post(copy).reply(204)
      expect(await run(...argv({...exported, users: [{name: 'u'}]}))).toEqual(silent)
    })

    it('creates it with the settings of the file', async () => {
      const broker = new FakeDirectory()
      broker.responses.set('/vhosts/b', undefined)
      const bodies: unknown[] = []
      broker.accept(/^DELETE \/permissions\/b/)
      broker.on(/^POST \/definitions/, (body) => {
        bodies.push(body)
        return [204]
      })
      expect(await run(...argv(exported))).toMatchObject({exitCode: 0})
      expect(bodies).toEqual([{vhosts: [{name: 'b', metadata}]}, copy])
    })

    it.each([{vhosts: [{name: 'a'}, {name: 'c'}]}, {policies: [{name: 'p', vhost: 'c'}]}])(
      'refuses a file with several virtual hosts: %j',
      async (fields) => {
        expect(await run(...argv({...exported, ...fields}))).toEqual({exitCode: 65, stdout: '', stderr})
      },
    )

    it('refuses it as rabbitmqctl', async () => {
      expect(await runAs('rabbitmqctl', {}, ...argv(exported))).toMatchObject({exitCode: 65})
    })
  })

  for (const [options, stdout] of Object.entries({'-q': '', '-s': ''})) {
    it(`prints nothing with ${options}`, async () => {
      vhosts('orders')
      post().reply(204)
      expect(await run(...argv, options)).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('prints the node and the result as JSON, without a newline', async () => {
    vhosts('orders')
    post().reply(204)
    mockOverview()
    const stdout = '{"node":"rabbit@one","result":"ok"}'
    expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('sends numbers exactly as they are in the file', async () => {
    const text = '{"global_parameters":[{"name":"n","value":[1.0,9007199254740993]}]}'
    vhosts()
    post(text).reply(204)
    expect(await run('-q', 'import_definitions', holding(text))).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('turns the pairs that rabbitmqctl writes for an operator policy into an object', async () => {
    const parameters = (definition: unknown) => ({
      parameters: [
        {vhost: '/', component: 'operator_policy', name: 'o', value: {pattern: 'x', definition}},
        {vhost: '/', component: 'other', name: 'o', value: {definition: [['a', 1]]}},
      ],
    })
    vhosts()
    post(JSON.stringify(parameters({'max-length': 3, expires: 5}))).reply(204)
    const text = JSON.stringify(
      parameters([
        ['max-length', 3],
        ['expires', 5],
      ]),
    )
    expect(await run('-q', 'import_definitions', holding(text))).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('imports new virtual hosts first, and removes the permissions that the API adds in them', async () => {
    const added = [{name: 'new/ä'}, {name: 'own'}]
    const permissions = [{user: 'guest', vhost: 'own', configure: '', write: '', read: ''}]
    vhosts('old')
    mockVhostCreationChecks()
    post({vhosts: added}).reply(204)
    interceptGrantRemoval('new%2F%C3%A4').reply(204)
    // This failure does not count, because the file overwrites these permissions.
    interceptGrantRemoval('own').reply(500, '')
    post({vhosts: [{name: 'old'}], permissions}).reply(204)
    const text = JSON.stringify({vhosts: [{name: 'old'}, ...added], permissions})
    expect(await runAs('rabbitmqctl', {}, '-q', 'import_definitions', holding(text))).toEqual(silent)
  })

  it('imports the rest, and exits with 3, if these permissions cannot be removed', async () => {
    vhosts()
    mockVhostCreationChecks()
    post({vhosts: definitions.vhosts}).reply(204)
    interceptGrantRemoval('orders').reply(500, '')
    post({...definitions, vhosts: []}).reply(204)
    const stderr = expect.stringContaining("virtual host 'orders' was created, but the permissions")
    expect(await runAs('rabbitmqctl', {}, '-q', ...argv)).toEqual({exitCode: 3, stdout: '', stderr})
  })

  it('reports that a part may have been imported, and still removes these permissions', async () => {
    vhosts()
    mockVhostCreationChecks()
    post({vhosts: definitions.vhosts}).reply(400, {error: 'bad_request', reason: 'timeout'})
    interceptGrantRemoval('orders').reply(404, {error: 'Object Not Found', reason: 'Not Found'})
    const stderr = 'Error:\ntimeout\nSome of the definitions may have been imported.\n'
    expect(await runAs('rabbitmqctl', {}, '-q', ...argv)).toEqual({exitCode: 69, stdout: '', stderr})
  })

  for (const [reason, stderr, exitCode] of [
    [['no_such_vhost', 'no "1"'], `Virtual host 'no "1"' does not exist\n`, 65],
    [
      'Please create virtual host "none" prior to importing definitions.',
      'Error:\nPlease create virtual host "none" prior to importing definitions.\nSome of the definitions may have been imported.\n',
      69,
    ],
    [
      '<<"Validation failed\\n\\nbad: \\"x\\"\\n (//x)">>',
      'Error:\nValidation failed\n\nbad: "x"\n (//x)\nSome of the definitions may have been imported.\n',
      69,
    ],
  ] as const) {
    it(`prints an error for the reason ${JSON.stringify(reason)}`, async () => {
      vhosts('orders')
      post().reply(400, {error: 'bad_request', reason})
      expect(await run('-q', ...argv)).toEqual({exitCode, stdout: '', stderr})
    })
  }

  it.each([
    [400, {error: 'bad_request', reason: 'Exceeded HTTP request body size limit'}],
    [413, '<html>Request Entity Too Large</html>'],
  ])('names the cures if the request is too large, with status %i', async (status, body) => {
    vhosts('orders')
    post().reply(status, body)
    const stderr = expect.stringMatching(/^Error: nothing was changed: .*Use apply.*management\.http\.max_body_size/)
    expect(await run('-q', ...argv)).toEqual({exitCode: 69, stdout: '', stderr})
  })

  it('reports that a part may have been imported if the broker crashes', async () => {
    vhosts('orders')
    post().reply(500, '')
    const {exitCode, stderr} = await run('-q', ...argv)
    expect(exitCode).toBe(69)
    expect(stderr).toMatch(/returned 500 .* Some of the definitions may have been imported\.\n$/)
  })

  describe('--skip-if-unchanged', () => {
    const mockExistingUsers = (users: object[]) => {
      management()
        .get('/api/definitions')
        .reply(200, {...definitions, users})
      management()
        .get('/api/vhosts')
        .query({columns: 'name,metadata', disable_stats: 'true'})
        .reply(200, [{name: 'orders', metadata: {}}])
    }

    it('skips the import if the broker has all definitions', async () => {
      mockExistingUsers([{name: 'z'}, {tags: [], name: 'a', limits: {}}])
      expect(await run(...argv, '--skip-if-unchanged')).toEqual({
        exitCode: 0,
        stdout: `${banner}\n`,
        stderr: 'Note: nothing was imported, because the broker already has all of these definitions.\n',
      })
    })

    it("ignores the built-in exchange in rabbitmqctl's export", async () => {
      mockExistingUsers(definitions.users)
      const text = JSON.stringify({...definitions, exchanges: [{vhost: 'orders', name: 'amq.rabbitmq.log'}]})
      const {stderr} = await run('import_definitions', holding(text), '--skip-if-unchanged')
      expect(stderr).toContain('nothing was imported')
    })

    for (const users of [[], [{name: 'a', tags: ['x']}], [{name: 'a'}]]) {
      it(`imports the file if the broker has the users ${JSON.stringify(users)}`, async () => {
        mockExistingUsers(users)
        vhosts('orders')
        post().reply(204)
        expect(await run('-q', ...argv, '--skip-if-unchanged')).toEqual({exitCode: 0, stdout: '', stderr: ''})
      })
    }
  })

  for (const [text, detail] of [
    ['{"users": [{"password_hash": "hunter2"', ''],
    ['hunter2', ''],
    ['{"users": [],\n}', '1:13: unexpected comma'],
    ['[]', 'it is not a JSON object'],
    ['null', 'it is not a JSON object'],
    [`{"users": ${'['.repeat(20_000)}`, 'it is nested too deeply'],
  ] as const) {
    it(`refuses ${text.slice(0, 40)} before any request, without printing it`, async () => {
      const {exitCode, stderr} = await run('import_definitions', holding(text))
      expect(exitCode).toBe(65)
      expect(stderr).toMatch(/^Error:\nFailed to deserialise input \(format: JSON\) \(error: .*\)\n$/)
      expect(stderr).toContain(detail)
      expect(stderr).not.toContain('hunter2')
    })
  }

  it('refuses an empty file', async () => {
    const empty = holding('')
    const stderr = `Error:\nFile ${empty} is zero-sized\n`
    expect(await run('-q', 'import_definitions', empty)).toEqual({exitCode: 65, stdout: '', stderr})
  })

  for (const [args, message] of [
    [['-'], 'Bad argument: File - does not exist'],
    [[file, '--format', 'bogus'], 'Bad argument: Format should be either json or erlang'],
  ] as const) {
    it(`refuses ${args.at(-1)} before any request`, async () => {
      const {exitCode, stderr} = await run('import_definitions', ...args)
      expect(exitCode).toBe(65)
      expect(stderr).toContain(`Error: ${message}\n`)
    })
  }

  it('refuses --format erlang before any request', async () => {
    const {exitCode, stderr} = await run(...argv, '--format', 'erlang')
    expect(exitCode).toBe(69)
    expect(stderr).toContain('the management API supports definitions only as JSON')
  })
})

it('suggests the tag that an imported one resembles', async () => {
  const users = [
    {name: 'a', tags: 'admin,ops'},
    {name: 'b', tags: 'management,monitoring'},
  ]
  post({users}).reply(204)
  const stderr = "Note: the tag 'admin' of user 'a' has no meaning in RabbitMQ. Did you mean administrator?\n"
  expect(await run('-q', 'import_definitions', holding(JSON.stringify({users})))).toEqual({...silent, stderr})
})

it("creates all virtual hosts on 3.8.19 even if the creator's permissions in the first cannot be removed", async () => {
  const broker = new FakeDirectory('3.8.19')
  for (const name of ['a', 'b']) {
    broker.responses.set(`/vhosts/${name}`, undefined)
    broker.responses.set(`/permissions/${name}/guest`, {vhost: name, user: 'guest', ...fullAccess})
  }
  broker.accept(/^(PUT \/vhosts|POST \/definitions|DELETE \/permissions\/b)/)
  broker.on(/^DELETE \/permissions\/a/, () => accessRefused)
  expect(
    await runAs('rabbitmqctl', {}, 'import_definitions', holding('{"vhosts": [{"name": "a"}, {"name": "b"}]}')),
  ).toMatchObject({
    exitCode: 3,
    stderr: expect.stringContaining("virtual host 'a' was created, but"),
  })
  expect(broker.writes).toContain('PUT /vhosts/b')
})
