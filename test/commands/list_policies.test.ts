import {describe, expect, it} from 'vitest'

import {testEmptyList, testList, testUnknownVhost} from '../helpers/base_commands.ts'
import {management, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const get = (vhost = 'orders') => management().get(`/api/policies/${vhost}`)
const banner = 'Listing policies for vhost "orders" ...\n'
const argv = ['list_policies', '-p', 'orders']
const policy = {
  vhost: 'orders',
  name: 'b',
  pattern: '^q\\.',
  'apply-to': 'queues',
  definition: {'max-length': 5, overflow: 'reject-publish'},
  priority: 3,
}
const other = {...policy, name: 'a "ä"', 'apply-to': 'all', definition: {'alternate-exchange': 'ä'}, priority: -1}

describe('list_policies', () => {
  testList({
    argv,
    banner: 'Listing policies for vhost "orders" ...',
    firstRequest: () => get(),
    arrange: () => get().reply(200, [policy, other]),
    header: 'vhost\tname\tpattern\tapply-to\tdefinition\tpriority',
    rows: [
      'orders\ta "ä"\t^q\\.\tall\t{"alternate-exchange":"ä"}\t-1\n',
      'orders\tb\t^q\\.\tqueues\t{"max-length":5,"overflow":"reject-publish"}\t3\n',
    ].join(''),
    json: [
      '{"vhost":"orders","name":"a \\"ä\\"","pattern":"^q\\\\.","apply-to":"all","definition":"{\\"alternate-exchange\\":\\"ä\\"}","priority":-1}',
      '{"vhost":"orders","name":"b","pattern":"^q\\\\.","apply-to":"queues","definition":"{\\"max-length\\":5,\\"overflow\\":\\"reject-publish\\"}","priority":3}',
    ],
    csv: [
      '"vhost","name","pattern","apply-to","definition","priority"\n',
      '"orders","a ""ä""","^q\\.","all","{""alternate-exchange"":""ä""}","-1"\n',
      '"orders","b","^q\\.","queues","{""max-length"":5,""overflow"":""reject-publish""}","3"\n',
    ].join(''),
  })

  it('keeps numbers exactly as the broker sends them', async () => {
    const definition = '{"rate":1.0,"max-length":9007199254740993,"small":0.5}'
    const text = JSON.stringify([{...policy, definition: 0, priority: 0}])
      .replace('"definition":0', `"definition":${definition}`)
      .replace('"priority":0', '"priority":99999999999999999999')
    get().reply(200, text, {'content-type': 'application/json'})
    const {stdout} = await run('-s', ...argv)
    expect(stdout).toBe(`orders\tb\t^q\\.\tqueues\t${definition}\t99999999999999999999\n`)
  })

  for (const [vhost, segment] of [
    ['/', '%2F'],
    [specialChars.name, specialChars.segment],
  ] as const) {
    it(`encodes the vhost ${vhost}`, async () => {
      get(segment).reply(200, [other])
      expect(await run('-s', 'list_policies', '-p', vhost)).toMatchObject({exitCode: 0, stderr: ''})
    })
  }

  it('is also a command of rabbitmq-diagnostics', async () => {
    get().reply(200, [other])
    expect(await run('diagnostics', ...argv)).toMatchObject({exitCode: 0, stderr: ''})
  })

  testEmptyList({argv, banner: banner.trimEnd(), arrange: () => get().reply(200, [])})

  testUnknownVhost({argv, banner: banner.trimEnd(), arrangeUnknownVhost: () => get().reply(404, notFound)})

  describe('with a vhost that cannot be sent in a path', () => {
    it('finds its policies in the full list', async () => {
      management()
        .get('/api/policies')
        .query({})
        .reply(200, [policy, {...other, vhost: ''}])
      expect(await run('-s', 'list_policies', '-p', '')).toMatchObject({
        stdout: '\ta "ä"\t^q\\.\tall\t{"alternate-exchange":"ä"}\t-1\n',
      })
    })

    for (const [vhosts, exitCode, stderr] of [
      [[{name: '..'}], 0, ''],
      [[{name: 'orders'}], 65, "Virtual host '..' does not exist\n"],
    ] as const) {
      it(`exits with ${exitCode} when the vhosts are ${JSON.stringify(vhosts)} and none has a policy`, async () => {
        management().get('/api/policies').reply(200, [policy])
        management().get('/api/vhosts').query({columns: 'name', disable_stats: 'true'}).reply(200, vhosts).persist()
        if (exitCode !== 0) mockWhoami(['administrator'])
        expect(await run('-q', 'list_policies', '-p', '..')).toMatchObject({exitCode, stderr})
      })
    }
  })

  it('exits with 77 when the user cannot see a vhost that cannot be sent in a path', async () => {
    management().get('/api/policies').reply(200, [])
    management().get('/api/vhosts').query({columns: 'name', disable_stats: 'true'}).reply(200, [])
    mockWhoami(['policymaker'])
    expect(await run('-q', 'list_policies', '-p', '..')).toMatchObject({exitCode: 77})
  })
})
