import {describe, expect, it} from 'vitest'

import {testBrokerCommand} from '../helpers/base_commands.ts'
import {management, mockNoHiddenClients, mockWhoami} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const get = (columns = 'name,node,user,consumer_count,messages_unacknowledged') =>
  management().get('/api/channels').query({columns})
const banner = 'Listing channels ...\n'
const channel = {
  name: '127.0.0.1:50123 -> 127.0.0.1:5672 (2)',
  number: 2,
  user: 'alice',
  consumer_count: 2,
  messages_unacknowledged: 5,
  transactional: false,
  node: 'rabbit@one',
  connection_details: {name: '127.0.0.1:50123 -> 127.0.0.1:5672', peer_host: '127.0.0.1', peer_port: 50123},
  message_stats: {publish_details: {rate: 0.5}},
}

describe('list_channels', () => {
  testBrokerCommand({argv: ['list_channels', 'name'], banner: 'Listing channels ...', firstRequest: () => get('name')})

  for (const [options, stdout] of Object.entries({
    '': `${banner}pid\tuser\tconsumer_count\tmessages_unacknowledged\n<rabbit@one>\talice\t2\t5\n<rabbit@one>\tbob\t0\t\n`,
    '-q': 'pid\tuser\tconsumer_count\tmessages_unacknowledged\n<rabbit@one>\talice\t2\t5\n<rabbit@one>\tbob\t0\t\n',
    '-s': '<rabbit@one>\talice\t2\t5\n<rabbit@one>\tbob\t0\t\n',
    '--formatter json':
      '[\n{"pid":"<rabbit@one>","user":"alice","consumer_count":2,"messages_unacknowledged":5}\n,{"pid":"<rabbit@one>","user":"bob","consumer_count":0,"messages_unacknowledged":""}\n]\n',
    '--formatter csv':
      '"pid","user","consumer_count","messages_unacknowledged"\n"<rabbit@one>","alice","2","5"\n"<rabbit@one>","bob","0",""\n',
  })) {
    it(`prints the node of each pid, with ${options || 'no option'}`, async () => {
      const tenth = {name: '127.0.0.1:50123 -> 127.0.0.1:5672 (10)', node: 'rabbit@one', user: 'bob', consumer_count: 0}
      get().reply(200, [tenth, channel])
      const outcome = await run('list_channels', ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it.each([
    ['basic', '0.5\t0\n\t\n'],
    ['none', '0.5\t\n\t\n'],
  ])('prints an absent rate as 0 only with rates and statistics: rates_mode %s', async (mode, stdout) => {
    const rates = 'message_stats.publish_details.rate,message_stats.deliver_get_details.rate'
    get(`name,${rates},consumer_count`).reply(200, [channel, {name: 'new'}])
    management()
      .get('/api/overview')
      .query({columns: 'rates_mode', disable_stats: 'true'})
      .reply(200, {rates_mode: mode})
    expect(await run('-s', 'list_channels', rates)).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  for (const [column, cell, json] of [
    ['name', '127.0.0.1:50123 -> 127.0.0.1:5672 (2)', '"127.0.0.1:50123 -> 127.0.0.1:5672 (2)"'],
    ['number', '2', '2'],
    ['transactional', 'false', 'false'],
    ['global_prefetch_count', '', '""'],
    ['node', 'rabbit@one', '"rabbit@one"'],
    ['connection_details.name', '127.0.0.1:50123 -> 127.0.0.1:5672', '"127.0.0.1:50123 -> 127.0.0.1:5672"'],
    ['connection_details.peer_port', '50123', '50123'],
  ] as const) {
    it(`prints the column ${column}`, async () => {
      for (const [format, stdout] of [
        ['table', `${cell}\n`],
        ['json', `[\n{"${column}":${json}}\n]\n`],
      ] as const) {
        get(column === 'name' ? 'name' : `name,${column}`).reply(200, [channel])
        const outcome = await run('-s', 'list_channels', column, '--formatter', format)
        expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
      }
    })
  }

  it('prints the same pid of the connection as list_connections', async () => {
    get('name,node,connection_details.name,number').reply(200, [channel])
    expect(await run('-s', 'list_channels', 'pid', 'connection', 'number')).toEqual({
      exitCode: 0,
      stdout: '<rabbit@one>\t127.0.0.1:50123->127.0.0.1:5672\t2\n',
      stderr: '',
    })
  })

  it.each([[{}], [[]]])('leaves the connection empty while the statistics lack it: %j', async (details) => {
    get('name,connection_details.name,node,number').reply(200, [{...channel, connection_details: details}])
    expect(await run('-s', 'list_channels', 'connection', 'number')).toEqual({exitCode: 0, stdout: '\t2\n', stderr: ''})
  })

  it('refuses an unknown column before any request', async () => {
    const {exitCode, stdout, stderr} = await run('list_channels', 'name,peer_host')
    expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
    expect(stderr).toMatch(/^Error: Info key\(s\) peer_host are not supported\n/)
  })

  for (const [options, stdout] of Object.entries({'': banner, '-s': '', '--formatter json': '[\n]\n'})) {
    it(`prints nothing for no rows with ${options || 'no option'}, as rabbitmqctl does`, async () => {
      get('name').reply(200, [])
      mockWhoami(['administrator'])
      const outcome = await run('list_channels', 'name', ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('reports that a user with limited permissions may not see all', async () => {
    get('name').reply(200, [])
    mockWhoami(['management'])
    mockNoHiddenClients()
    management().get('/api/overview').query({columns: 'disable_stats'}).reply(200, {disable_stats: false})
    const stderr = "Note: the list is limited to objects visible to user 'guest': check as a monitoring user.\n"
    expect(await run('diagnostics', 'list_channels', 'name')).toEqual({exitCode: 0, stdout: banner, stderr})
  })
})
