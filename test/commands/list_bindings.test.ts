import {describe, expect, it} from 'vitest'

import {testList} from '../helpers/base_commands.ts'
import {
  hiddenVhostError,
  management,
  mockMissingVhost,
  mockWhoami,
  notFound,
  specialChars,
} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const keys = 'source,destination,destination_type,routing_key,properties_key'
const get = (columns = `${keys},arguments`, vhost = 'orders') =>
  management().get(`/api/bindings/${vhost}`).query({columns})
const banner = 'Listing bindings for vhost orders...\n'
const argv = ['list_bindings', '-p', 'orders']
const binding = (source: string, destination: string, routing_key: string, extra = {}) => ({
  source,
  destination,
  destination_type: 'queue',
  routing_key,
  properties_key: routing_key || '~',
  arguments: {},
  ...extra,
})

describe('list_bindings', () => {
  testList({
    argv,
    banner: 'Listing bindings for vhost orders...',
    firstRequest: () => get(),
    arrange: () =>
      get().reply(200, [
        binding('x', 'q', '', {arguments: {'x-match': 'all', n: 1}}),
        binding('', 'q"', 'q"'),
        binding('x', 'other', 'é', {destination_type: 'exchange'}),
      ]),
    header: 'source_name\tsource_kind\tdestination_name\tdestination_kind\trouting_key\targuments',
    rows: [
      '\texchange\tq"\tqueue\tq"\t[]\n',
      'x\texchange\tother\texchange\té\t[]\n',
      'x\texchange\tq\tqueue\t\t[{"n",1},{"x-match","all"}]\n',
    ].join(''),
    json: [
      '{"source_name":"","source_kind":"exchange","destination_name":"q\\"","destination_kind":"queue","routing_key":"q\\"","arguments":[]}',
      '{"source_name":"x","source_kind":"exchange","destination_name":"other","destination_kind":"exchange","routing_key":"é","arguments":[]}',
      '{"source_name":"x","source_kind":"exchange","destination_name":"q","destination_kind":"queue","routing_key":"","arguments":[["n","long",1],["x-match","longstr","all"]]}',
    ],
    csv: [
      '"source_name","source_kind","destination_name","destination_kind","routing_key","arguments"\n',
      '"","exchange","q""","queue","q""","[]"\n',
      '"x","exchange","other","exchange","é","[]"\n',
      '"x","exchange","q","queue","","[{""n"",1},{""x-match"",""all""}]"\n',
    ].join(''),
  })

  it('is also a command of rabbitmq-diagnostics', async () => {
    get(keys).reply(200, [binding('', 'q', 'q')])
    expect(await run('diagnostics', ...argv, '-s', 'routing_key')).toMatchObject({exitCode: 0, stdout: 'q\n'})
  })

  it('encodes the vhost', async () => {
    get(keys, specialChars.segment).reply(200, [binding('', 'q', 'q')])
    expect(await run('-s', 'list_bindings', '-p', specialChars.name, 'source_kind')).toMatchObject({
      stdout: 'exchange\n',
    })
  })

  it('sorts by source, destination, kind, routing key and arguments, printed or not', async () => {
    get(keys).reply(200, [
      binding('b', 'q', 'k', {properties_key: 'k~2'}),
      binding('b', 'q', 'k', {properties_key: 'k~1', routing_key: 'k'}),
      binding('b', 'q', '🐰'),
      binding('b', 'q', '～'),
      binding('b', 'q', 'a', {destination_type: 'exchange'}),
      binding('b', 'p', 'z'),
      binding('a', 'z', 'z'),
    ])
    const {stdout} = await run('-s', ...argv, 'source_name,destination_name', 'destination_kind', 'routing_key')
    expect(stdout).toBe(
      'a\tz\tqueue\tz\nb\tp\tqueue\tz\nb\tq\texchange\ta\nb\tq\tqueue\tk\nb\tq\tqueue\tk\nb\tq\tqueue\t～\nb\tq\tqueue\t🐰\n',
    )
  })

  it('refuses an unknown column before any request', async () => {
    const {exitCode, stdout, stderr} = await run(...argv, 'source')
    expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
    expect(stderr).toContain('Error: Info key(s) source are not supported\n')
  })

  for (const [options, stdout] of Object.entries({'': banner, '--formatter json': '[\n]\n', '--formatter csv': ''})) {
    it(`prints no rows for an unknown vhost, with ${options || 'no option'}`, async () => {
      get().reply(404, notFound)
      const stderr = mockMissingVhost()
      mockWhoami(['administrator'])
      const outcome = await run(...argv, ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr})
    })
  }

  it('exits with 77 when the user cannot see the vhost', async () => {
    get().reply(404, notFound)
    mockWhoami('management')
    expect(await run(...argv)).toEqual({exitCode: 77, stdout: banner, stderr: hiddenVhostError})
  })

  for (const name of ['', '.', '..']) {
    it(`lists the bindings in the vhost '${name}', which cannot be sent in a path`, async () => {
      management()
        .get('/api/bindings')
        .query({columns: `${keys},vhost`})
        .reply(200, [binding('', 'a', 'a', {vhost: 'orders'}), binding('', 'b', 'b', {vhost: name})])
      expect(await run('-s', 'list_bindings', '-p', name, 'destination_name')).toMatchObject({stdout: 'b\n'})
    })
  }
})
