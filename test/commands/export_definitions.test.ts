import {existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, describe, expect, it} from 'vitest'

import {testBrokerCommand} from '../helpers/base_commands.ts'
import {management, mockOverview, notFound} from '../helpers/management.ts'
import {run, runAs} from '../helpers/run.ts'

const directory = mkdtempSync(join(tmpdir(), 'export-'))
afterAll(() => rmSync(directory, {recursive: true}))
const file = join(directory, 'defs.json')
const argv = ['export_definitions', file]
const banner = `Exporting definitions in JSON to a file at "${file}" ...`

const get = () => management().get('/api/definitions')
const vhosts = () => management().get('/api/vhosts').query({columns: 'name,metadata', disable_stats: 'true'})
const journals = () => management().get('/api/global-parameters')
const queue = (name: string, type?: string) => ({
  name,
  vhost: 'orders',
  durable: true,
  auto_delete: false,
  arguments: type ? {'x-queue-type': type} : {},
})

/** Definitions as 3.10.8 exports them. */
const definitions = {
  rabbit_version: '3.10.8',
  rabbitmq_version: '3.10.8',
  product_name: 'RabbitMQ',
  users: [
    {name: 'b', tags: ['x'], password_hash: 'secret'},
    {name: 'a', tags: []},
  ],
  vhosts: [{name: 'orders'}, {name: '/'}],
  parameters: [{vhost: 'orders', component: 'vhost-limits', name: 'limits', value: {'max-queues': 9}}],
  global_parameters: [
    {name: 'region', value: {z: 1, a: 2}},
    {name: 'internal_cluster_id', value: 'rabbitmq-cluster-id-x'},
  ],
  queues: [queue('q', 'quorum'), queue('c')],
}
const metadata = [
  {name: '/', metadata: {description: 'Default', tags: []}},
  {name: 'orders', metadata: {description: 'ä', tags: ['t']}},
]
const text = [
  '{"bindings":[],"exchanges":[],"global_parameters":[{"name":"region","value":{"a":2,"z":1}}],',
  '"parameters":[{"component":"vhost-limits","name":"limits","value":{"max-queues":9},"vhost":"orders"}],',
  '"permissions":[],"policies":[],',
  '"queues":[{"arguments":{},"auto_delete":false,"durable":true,"name":"c","type":"classic","vhost":"orders"},',
  '{"arguments":{"x-queue-type":"quorum"},"auto_delete":false,"durable":true,"name":"q","type":"quorum","vhost":"orders"}],',
  '"rabbit_version":"3.10.8","rabbitmq_version":"3.10.8","topic_permissions":[],',
  '"users":[{"name":"a","tags":[]},{"name":"b","password_hash":"secret","tags":["x"]}],',
  '"vhosts":[{"limits":{},"metadata":{"description":"Default","tags":[]},"name":"/"},',
  '{"limits":{"max-queues":9},"metadata":{"description":"ä","tags":["t"]},"name":"orders"}]}',
].join('')

const arrange = () => {
  get().reply(200, definitions)
  vhosts().reply(200, metadata)
}

describe('export_definitions', () => {
  it('does not wrap the definitions in a string with --json', async () => {
    arrange()
    expect((await run('export_definitions', '-', '--json')).stdout).toBe(`${text}\n`)
  })

  testBrokerCommand({
    argv,
    banner,
    firstRequest: () => {
      vhosts().reply(200, [])
      return get()
    },
  })

  it('writes all definitions in a fixed order, including those that the API omits', async () => {
    arrange()
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: `${banner}\n`, stderr: ''})
    expect(readFileSync(file, 'utf8')).toBe(text)
  })

  for (const [options, stdout] of Object.entries({
    '': text,
    '-q': text,
    '--formatter json': JSON.stringify({message: text}),
  })) {
    it(`prints definitions without a banner or a newline with ${options || 'no option'}`, async () => {
      arrange()
      const outcome = await run('export_definitions', '-', ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  const withoutVhost = ({vhost: _, ...item}: {vhost: string}) => item
  const vhostExport = {
    rabbit_version: '3.10.8',
    policies: [],
    exchanges: [],
    bindings: [],
    parameters: definitions.parameters.map(withoutVhost),
    queues: definitions.queues.map(withoutVhost),
  }

  it.each([
    ['its own export', 200, vhostExport],
    ['the complete export if the broker fails', 500, {error: 'Internal Server Error', reason: 'badarg'}],
    ['the complete export if its own has no parameters', 200, {...vhostExport, parameters: undefined}],
  ])('writes only one virtual host with -p, in a form that can be imported, from %s', async (_, status, body) => {
    mockOverview('3.10.8')
    management().get('/api/vhosts/orders').query(true).reply(200, metadata[1])
    management().get('/api/definitions/orders').query(true).reply(status, body)
    journals().reply(200, [])
    if (body !== vhostExport) get().reply(200, definitions)
    const {exitCode, stdout} = await run('export_definitions', '-p', 'orders', '-')
    expect({exitCode, ...JSON.parse(stdout)}).toEqual({
      exitCode: 0,
      ...{
        bindings: [],
        exchanges: [],
        global_parameters: [],
        permissions: [],
        policies: [],
        topic_permissions: [],
        users: [],
      },
      parameters: definitions.parameters,
      queues: [
        {...queue('c'), type: 'classic'},
        {...queue('q', 'quorum'), type: 'quorum'},
      ],
      rabbit_version: '3.10.8',
      rabbitmq_version: '3.10.8',
      vhosts: [{limits: {'max-queues': 9}, metadata: {description: 'ä', tags: ['t']}, name: 'orders'}],
    })
  })

  it('writes everything if the virtual host does not come from the command line', async () => {
    arrange()
    expect(await runAs('rmqctl', {RMQCTL_VHOST: 'orders'}, 'export_definitions', '-')).toMatchObject({stdout: text})
  })

  it('fails for an unknown virtual host, and keeps the file', async () => {
    writeFileSync(file, 'old')
    journals().reply(200, [])
    management().get('/api/vhosts/nope').query(true).reply(404, notFound)
    management().get('/api/definitions/nope').query(true).reply(400, {error: 'bad_request', reason: 'vhost_not_found'})
    expect(await run('export_definitions', '-q', '-p', 'nope', file)).toEqual({
      exitCode: 65,
      stdout: '',
      stderr: "Virtual host 'nope' does not exist\n",
    })
    expect(readFileSync(file, 'utf8')).toBe('old')
  })

  it('keeps numbers exactly as the broker sends them', async () => {
    get().reply(200, '{"global_parameters":[{"name":"n","value":[1.0,9007199254740993]}]}', {
      'content-type': 'application/json',
    })
    vhosts().reply(200, [])
    const {stdout} = await run('export_definitions', '-')
    expect(stdout).toContain('{"name":"n","value":[1.0,9007199254740993]}')
  })

  it.skipIf(process.platform === 'win32')('replaces a link, and keeps the file that it names', async () => {
    const target = join(directory, 'target.json')
    const link = join(directory, 'link.json')
    writeFileSync(target, 'kept')
    symlinkSync(target, link)
    arrange()
    expect(await run('-q', 'export_definitions', link)).toMatchObject({exitCode: 0})
    expect([readFileSync(target, 'utf8'), readFileSync(link, 'utf8')]).toEqual(['kept', text])
  })

  it('keeps the old file if the broker fails', async () => {
    writeFileSync(file, 'old')
    get().reply(500, {error: 'Internal Server Error', reason: 'x'})
    vhosts().reply(200, [])
    expect(await run(...argv)).toMatchObject({exitCode: 69})
    expect(readFileSync(file, 'utf8')).toBe('old')
  })

  it('fails if the file is a directory', async () => {
    arrange()
    const {exitCode, stderr} = await run('export_definitions', directory)
    expect({exitCode, stderr}).toEqual({exitCode: 65, stderr: `Error:\nPath ${directory} is a directory\n`})
  })

  for (const [args, message] of [
    [[join(directory, 'none/x.json')], `Bad argument: Directory ${join(directory, 'none')} does not exist`],
    [[file, '--format', 'bogus'], 'Bad argument: Format should be either json or erlang'],
  ] as const) {
    it(`refuses ${args.slice(1).join(' ') || 'a missing directory'} before any request`, async () => {
      const {exitCode, stderr} = await run('export_definitions', ...args)
      expect(exitCode).toBe(65)
      expect(stderr).toContain(`Error: ${message}\n`)
    })
  }

  it('refuses --format erlang before any request', async () => {
    const target = join(directory, 'x.erl')
    const {exitCode, stderr} = await run('export_definitions', target, '--format', 'erlang')
    expect(exitCode).toBe(69)
    expect(stderr).toContain('the management API supports definitions only as JSON')
    expect(existsSync(target)).toBe(false)
  })
})
