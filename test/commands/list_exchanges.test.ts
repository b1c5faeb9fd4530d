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

const get = (columns = 'name,type', vhost = 'orders') =>
  management().get(`/api/exchanges/${vhost}`).query({columns, disable_stats: 'true'})
const banner = 'Listing exchanges for vhost orders ...\n'
const argv = ['list_exchanges', '-p', 'orders']

describe('list_exchanges', () => {
  testList({
    argv,
    banner: 'Listing exchanges for vhost orders ...',
    firstRequest: () => get(),
    arrange: () =>
      get().reply(200, [
        {name: 'amq.topic', type: 'topic'},
        {name: 'é', type: 'x-delayed "a"'},
        {name: '', type: 'direct'},
      ]),
    header: 'name\ttype',
    rows: '\tdirect\namq.topic\ttopic\né\tx-delayed "a"\n',
    json: [
      '{"name":"","type":"direct"}',
      '{"name":"amq.topic","type":"topic"}',
      '{"name":"é","type":"x-delayed \\"a\\""}',
    ],
    csv: '"name","type"\n"","direct"\n"amq.topic","topic"\n"é","x-delayed ""a"""\n',
  })

  it('is also a command of rabbitmq-diagnostics', async () => {
    get().reply(200, [{name: '', type: 'direct'}])
    expect(await run('diagnostics', ...argv, '-s')).toMatchObject({exitCode: 0, stdout: '\tdirect\n'})
  })

  for (const [vhost, segment] of [
    ['/', '%2F'],
    [specialChars.name, specialChars.segment],
  ] as const) {
    it(`encodes the vhost ${vhost}`, async () => {
      get('name,type', segment).reply(200, [{name: '', type: 'direct'}])
      expect(await run('-s', 'list_exchanges', '-p', vhost)).toMatchObject({stdout: '\tdirect\n'})
    })
  }

  const exchange = {
    name: 'e',
    durable: true,
    auto_delete: false,
    internal: true,
    policy: 'p',
    arguments: {'x-n': 1, 'alternate-exchange': 'ä'},
  }
  for (const [column, cell, json] of [
    ['durable', 'true', 'true'],
    ['auto_delete', 'false', 'false'],
    ['internal', 'true', 'true'],
    ['policy', 'p', '"p"'],
    ['arguments', '[{"alternate-exchange","ä"},{"x-n",1}]', '[["alternate-exchange","longstr","ä"],["x-n","long",1]]'],
  ] as const) {
    it(`prints the column ${column}, and requests only that`, async () => {
      for (const [format, stdout] of [
        ['table', `${cell}\n`],
        ['json', `[\n{"${column}":${json}}\n]\n`],
      ] as const) {
        get(`name,${column}`).reply(200, [exchange])
        expect(await run('-s', ...argv, column, '--formatter', format)).toEqual({exitCode: 0, stdout, stderr: ''})
      }
    })
  }

  it('leaves the policy empty if there is none', async () => {
    get('name,policy').reply(200, [{name: 'e'}])
    expect(await run('-s', ...argv, 'policy,name')).toMatchObject({stdout: '\te\n'})
  })

  it('refuses an unknown column before any request', async () => {
    const {exitCode, stdout, stderr} = await run(...argv, 'name', 'vhost')
    expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
    expect(stderr).toContain('Error: Info key(s) vhost are not supported\n')
  })

  for (const [options, stdout] of Object.entries({
    '': banner,
    '--formatter json': '[\n]\n',
    '--formatter csv': '',
    '--formatter erlang': `${banner}[]\n`,
  })) {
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
    mockWhoami(['management'])
    expect(await run(...argv)).toEqual({exitCode: 77, stdout: banner, stderr: hiddenVhostError})
  })

  describe('with a vhost that cannot be sent in a path', () => {
    const getAll = () => management().get('/api/exchanges').query({columns: 'name,type,vhost', disable_stats: 'true'})
    const all = [
      {name: 'a', type: 'direct', vhost: 'orders'},
      {name: 'b', type: 'topic', vhost: '..'},
    ]

    it('finds its exchanges in the full list', async () => {
      getAll().reply(200, all)
      expect(await run('-s', 'list_exchanges', '-p', '..')).toEqual({exitCode: 0, stdout: 'b\ttopic\n', stderr: ''})
    })

    it('prints nothing if the vhost does not exist', async () => {
      getAll().reply(200, all)
      management()
        .get('/api/vhosts')
        .query({columns: 'name', disable_stats: 'true'})
        .times(3)
        .reply(200, [{name: 'orders'}])
      mockWhoami(['administrator'])
      const stderr = "Virtual host '' does not exist\n"
      expect(await run('-s', 'list_exchanges', '-p', '')).toEqual({exitCode: 0, stdout: '', stderr})
    })
  })
})
