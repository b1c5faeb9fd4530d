import {describe, expect, it} from 'vitest'
import {testAction, testSelection} from '../helpers/base_commands.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {testCloseReason} from '../helpers/close_reason.ts'
import {management, mockConnections, notFound, specialChars} from '../helpers/management.ts'
import {useSettledStatistics} from '../helpers/network.ts'
import {run} from '../helpers/run.ts'

const name = '10.0.0.5:50123 -> 10.0.0.1:5672'
const remove = (segment = '10.0.0.5%3A50123%20-%3E%2010.0.0.1%3A5672', header = 'why') =>
  management().delete(`/api/connections/${segment}`).query({disable_stats: 'true'}).matchHeader('x-reason', header)

useSettledStatistics()

describe('close_connection', () => {
  testAction({
    argv: ['close_connection', name, 'why'],
    banner: `Closing connection ${name}, reason: why...`,
    firstRequest: () => remove(),
    arrange: () => remove().reply(204),
  })

  testCloseReason(['close_connection', name], (header) => remove(undefined, header).reply(204))

  for (const [name, segment] of [
    ['10.0.0.5:50123->10.0.0.1:5672', '10.0.0.5%3A50123%20-%3E%2010.0.0.1%3A5672'],
    [specialChars.name, specialChars.segment],
    ['<rabbit@one.1795347505.2785.0>', '%3Crabbit%40one.1795347505.2785.0%3E'],
  ] as const) {
    it(`closes the connection ${name}`, async () => {
      remove(segment).reply(204)
      expect(await run('-q', 'close_connection', name, 'why')).toEqual({exitCode: 0, stdout: '', stderr: ''})
    })
  }

  for (const options of [[], ['--formatter', 'json']]) {
    it(`fails for an unknown connection with ${options.join(' ') || 'no option'}`, async () => {
      remove().reply(404, notFound)
      const {exitCode, stderr} = await run('close_connection', name, 'why', ...options)
      expect({exitCode, stderr}).toEqual({
        exitCode: 65,
        stderr: `Error:\nthere is no connection '${name}': see list_connections, or list_mqtt_connections, list_stomp_connections and list_stream_connections.\n`,
      })
    })
  }

  it('waits for the statistics if the lookup without them crashes, as in a cluster of 3.13.7', async () => {
    useFakeClock()
    remove().reply(500)
    management().get('/api/connections').query({columns: 'name', disable_stats: 'true'}).twice().reply(200, [{name}])
    for (const status of [404, 204])
      management()
        .delete(`/api/connections/${encodeURIComponent(name)}`)
        .reply(status, status === 404 ? notFound : undefined)
    expect(await run('-q', 'close_connection', name, 'why')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  const client = (fields: object = {user_provided_name: 'billing'}) =>
    mockConnections(
      'name,user_provided_name,client_properties.connection_name,client_properties.client_id,container_id',
    ).reply(200, [
      {name, protocol: 'AMQP 0-9-1', ...fields},
      {name: '10.0.0.5:501234 -> 10.0.0.1:5672', user_provided_name: 'two', protocol: 'AMQP 0-9-1'},
      {name: '10.0.0.6:1 -> 10.0.0.1:5672', user_provided_name: 'two', protocol: 'AMQP 0-9-1'},
    ])

  for (const [input, note] of [
    ['10.0.0.5:50123', ''],
    ['billing', ''],
    // This is the value of the pid column after shell parsing.
    ['10.0.0.5:50123-', expect.stringContaining('Quote the name.')],
  ] as const) {
    it(`finds the connection of the client ${input}`, async () => {
      remove(encodeURIComponent(input)).reply(404, notFound)
      client()
      remove().reply(204)
      expect(await run('-q', 'close_connection', input, 'why')).toEqual({exitCode: 0, stdout: '', stderr: note})
    })
  }

  it.each([
    {protocol: 'MQTT 3-1-1', client_properties: {client_id: 'sensor'}},
    {protocol: 'AMQP 1-0', container_id: 'sensor'},
  ])('finds a client of $protocol by its ID', async (fields) => {
    remove('sensor').reply(404, notFound)
    client(fields)
    remove().reply(204)
    expect(await run('-q', 'close_connection', 'sensor', 'why')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  it('closes none if the client has several', async () => {
    remove('two').reply(404, notFound)
    client()
    expect(await run('-q', 'close_connection', 'two', 'why')).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining("'two' has 2 connections"),
    })
  })

  it('explains what to use instead of a pid', async () => {
    remove('%3C0.123.0%3E').reply(404, notFound)
    expect(await run('close_connection', '<0.123.0>', 'why')).toEqual({
      exitCode: 65,
      stdout: 'Closing connection <0.123.0>, reason: why...\n',
      stderr:
        "Error:\nthere is no connection '<0.123.0>', and the management API does not accept process IDs: use the pid that rmqctl list_connections prints.\n",
    })
  })

  for (const [argv, text] of [
    [['name'], 'not enough'],
    [['name', 'why', 'more'], 'too many'],
  ] as const) {
    it(`refuses ${text} arguments`, async () => {
      const {exitCode, stdout, stderr} = await run('close_connection', ...argv)
      expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
      expect(stderr).toContain(`Error: ${text} arguments.\n`)
    })
  }

  testSelection({
    argv: ['close_connection', 'why'],
    pluralNoun: 'connections',
    pastParticiple: 'closed',
    list: (names) => {
      const connections = names.map((name) => ({name, node: 'a', type: 'network', protocol: 'AMQP 0-9-1', user: 'u'}))
      management().get('/api/connections').query(true).reply(200, connections)
    },
    remove,
  })

  it('narrows a selection to the virtual host of -p', async () => {
    const connections = ['orders', 'web'].map((vhost) => ({
      name: vhost,
      vhost,
      node: 'a',
      type: 'network',
      protocol: 'AMQP 0-9-1',
    }))
    management().get('/api/connections').query(true).reply(200, connections)
    remove('web').reply(204)
    const {stdout} = await run('-q', 'close_connection', '-p', 'web', '--match', '.*', '--yes', 'why')
    expect(stdout).toBe('1 connection was closed.\n')
  })
})
