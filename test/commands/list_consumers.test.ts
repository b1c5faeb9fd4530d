import {describe, expect, it} from 'vitest'

import {testBrokerCommand} from '../helpers/base_commands.ts'
import {
  hiddenVhostError,
  management,
  mockMissingVhost,
  mockWhoami,
  notFound,
  specialChars,
} from '../helpers/management.ts'
import {useSettledStatistics} from '../helpers/network.ts'
import {run} from '../helpers/run.ts'

useSettledStatistics()

const keys = 'queue.name,consumer_tag,channel_details.name'
const get = (columns = `${keys},channel_details.node,ack_required,prefetch_count,active,arguments`, vhost = 'orders') =>
  management().get(`/api/consumers/${vhost}`).query({columns})
const types = (queues: Record<string, string>, vhost = 'orders') =>
  management()
    .get(`/api/queues/${vhost}`)
    .query({columns: 'name,type', disable_stats: 'true', sort: ''})
    .reply(
      200,
      Object.entries(queues).map(([name, type]) => ({name, type})),
    )
const banner = 'Listing consumers in vhost orders ...\n'
const argv = ['list_consumers', '-p', 'orders']
const consumer = (queue: string, consumer_tag: string, extra = {}) => ({
  queue: {name: queue},
  consumer_tag,
  ack_required: true,
  prefetch_count: 2,
  active: true,
  arguments: {},
  channel_details: {name: '127.0.0.1:1 -> 127.0.0.1:2 (1)', node: 'n'},
  ...extra,
})

describe('list_consumers', () => {
  testBrokerCommand({argv: [...argv, 'queue_name'], banner: banner.trimEnd(), firstRequest: () => get(keys)})

  const header = 'queue_name\tchannel_pid\tconsumer_tag\tack_required\tprefetch_count\tactive\targuments\n'
  const rows =
    'a\t<n>\tt\tfalse\t0\tfalse\t[]\nb\t<n>\ts\ttrue\t2\ttrue\t[{"x-priority",5}]\nb\t<n>\tt "ä"\ttrue\t2\ttrue\t[]\n'
  for (const [options, stdout] of Object.entries({
    '': `${banner}${header}${rows}`,
    '-q': `${header}${rows}`,
    '-s': rows,
    '--no-table-headers': `${banner}${rows}`,
    '--formatter csv':
      '"queue_name","channel_pid","consumer_tag","ack_required","prefetch_count","active","arguments"\n"a","<n>","t","false","0","false","[]"\n"b","<n>","s","true","2","true","[{""x-priority"",5}]"\n"b","<n>","t ""ä""","true","2","true","[]"\n',
    '--formatter json':
      '[\n{"queue_name":"a","channel_pid":"<n>","consumer_tag":"t","ack_required":false,"prefetch_count":0,"active":false,"arguments":[]}\n,{"queue_name":"b","channel_pid":"<n>","consumer_tag":"s","ack_required":true,"prefetch_count":2,"active":true,"arguments":[["x-priority","long",5]]}\n,{"queue_name":"b","channel_pid":"<n>","consumer_tag":"t \\"ä\\"","ack_required":true,"prefetch_count":2,"active":true,"arguments":[]}\n]\n',
  })) {
    it(`prints its rows with the node of each pid, with ${options || 'no option'}`, async () => {
      get().reply(200, [
        consumer('b', 't "ä"'),
        consumer('b', 's', {arguments: {'x-priority': 5}}),
        consumer('a', 't', {ack_required: false, prefetch_count: 0, active: false}),
      ])
      types({a: 'quorum', b: 'classic'})
      const outcome = await run(...argv, ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  for (const [format, stdout] of [
    ['erlang', '[[[{queue_name,<<"a">>}]],[[{queue_name,<<"b">>}],[{queue_name,<<"b">>}]]]\n'],
    ['string', '[[queue_name: "a"]]\n[[queue_name: "b"], [queue_name: "b"]]\n'],
  ] as const) {
    it(`groups consumers by queue as ${format}`, async () => {
      get(keys).reply(200, [consumer('b', '1'), consumer('a', '2'), consumer('b', '3')])
      types({a: 'classic', b: 'classic'})
      const outcome = await run('-q', ...argv, 'queue_name', '--formatter', format)
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('omits consumers of streams and of deleted queues, as rabbitmqctl does', async () => {
    get(keys).reply(200, [consumer('s', '1'), consumer('q', '2'), consumer('deleted', '3')])
    types({q: 'classic', s: 'stream'})
    expect(await run('-s', ...argv, 'queue_name')).toMatchObject({stdout: 'q\n'})
  })

  it('prints the columns in the order of rabbitmqctl', async () => {
    get(`${keys},active`).reply(200, [consumer('q', 't')])
    types({q: 'classic'})
    const outcome = await run('-q', ...argv, 'active', 'consumer_tag', 'queue_name')
    expect(outcome).toMatchObject({stdout: 'queue_name\tconsumer_tag\tactive\nq\tt\ttrue\n'})
  })

  it('prints columns that only the API has', async () => {
    get(`${keys},exclusive,channel_details.connection_name,channel_details.user`).reply(200, [
      consumer('q', 't', {exclusive: true, channel_details: {name: 'c (1)', connection_name: 'c', user: 'u'}}),
    ])
    types({q: 'classic'})
    const columns = ['exclusive', 'channel_details.name', 'channel_details.connection_name', 'channel_details.user']
    const outcome = await run('-s', ...argv, ...columns)
    expect(outcome).toEqual({exitCode: 0, stdout: 'true\tc (1)\tc\tu\n', stderr: ''})
  })

  it('distinguishes an active consumer from one that waits', async () => {
    get(`${keys},active,activity_status`).reply(200, [
      consumer('q', '1', {active: false, activity_status: 'waiting'}),
      consumer('q', '2', {activity_status: 'up'}),
    ])
    types({q: 'classic'})
    const {stdout} = await run('-q', ...argv, 'active', 'activity_status', '--formatter', 'erlang')
    expect(stdout).toBe('[[[{active,false},{activity_status,waiting}],\n  [{active,true},{activity_status,up}]]]\n')
  })

  it('encodes the vhost', async () => {
    get(keys, specialChars.segment).reply(200, [consumer('q', 't')])
    types({q: 'classic'}, specialChars.segment)
    expect(await run('-s', 'list_consumers', '-p', specialChars.name, 'consumer_tag')).toMatchObject({stdout: 't\n'})
  })

  it('is also a command of rabbitmq-diagnostics', async () => {
    get(keys).reply(200, [consumer('q', 't')])
    types({q: 'classic'})
    expect(await run('diagnostics', ...argv, '-s', 'consumer_tag')).toMatchObject({exitCode: 0, stdout: 't\n'})
  })

  for (const [options, stdout] of Object.entries({
    '': banner,
    '--formatter json': '[\n]\n',
    '--formatter csv': '',
    '--formatter erlang': `${banner}[]\n`,
    '--formatter string': banner,
  })) {
    it(`prints no rows for an unknown vhost, with ${options || 'no option'}`, async () => {
      get(keys).reply(404, notFound)
      const stderr = mockMissingVhost()
      mockWhoami(['administrator'])
      const outcome = await run(...argv, 'queue_name', ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr})
    })
  }

  it('exits with 77 when the user cannot see the vhost', async () => {
    get(keys).reply(404, notFound)
    mockWhoami(['management'])
    management().get('/api/connections/username/guest').query(true).reply(200, [])
    expect(await run(...argv, 'queue_name')).toEqual({exitCode: 77, stdout: banner, stderr: hiddenVhostError})
  })

  it("lists the consumers in the vhost '..', which cannot be sent in a path", async () => {
    management()
      .get('/api/vhosts')
      .query(true)
      .reply(200, [{name: '..'}])
    management().get('/api/permissions').reply(200, [])
    management()
      .get('/api/consumers')
      .query({columns: `${keys},queue.vhost`})
      .reply(200, [
        consumer('a', 't', {queue: {name: 'a', vhost: 'orders'}}),
        consumer('b', 't', {queue: {name: 'b', vhost: '..'}}),
      ])
    management()
      .get('/api/queues')
      .query({columns: 'name,type,vhost', disable_stats: 'true', sort: ''})
      .reply(200, [
        {name: 'b', type: 'stream', vhost: 'orders'},
        {name: 'b', type: 'classic', vhost: '..'},
      ])
    expect(await run('-s', 'list_consumers', '-p', '..', 'queue_name')).toMatchObject({stdout: 'b\n', stderr: ''})
  })

  it('refuses an unknown column before any request', async () => {
    const {exitCode, stdout, stderr} = await run(...argv, 'queue', 'channel')
    expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
    expect(stderr).toContain('Error: Info key(s) channel,queue are not supported\n')
  })
})
