import {expect, it} from 'vitest'
import {mockConnections, mockOverview, mockWhoami} from './management.ts'
import {run} from './run.ts'

interface MqttListSpec {
  command: string
  banner: string
  /** The protocol's name in the API on 3.x, and from 4.x on. */
  protocols: [string, string]
  /** A protocol whose connections must not be listed. */
  otherProtocol: string
}

const client = {
  name: '127.0.0.1:9999 -> 127.0.0.1:1883',
  user: 'alice',
  host: '127.0.0.1',
  state: 'running',
  client_properties: {client_id: 'client "ä"', product: 'MQTT client'},
  recv_oct: 38,
}

/** Tests a command that lists MQTT connections, over TCP or WebSockets. */
export function testMqttList({command, banner, protocols, otherProtocol}: MqttListSpec) {
  const connection = {...client, protocol: protocols[0]}
  const otherConnections = [
    {...client, name: 'x', protocol: otherProtocol},
    {...client, name: 'y', protocol: 'AMQP 0-9-1'},
    {name: 'z'},
  ]
  const argv = [command, '--formatter', 'json']

  // list_web_mqtt_connections has the same columns on all versions, so it does not request the version.
  const hasLegacyColumns = command === 'list_mqtt_connections'

  for (const version of ['3.10.8', '4.3.6']) {
    it(`lists only connections of its protocol, with their clients, on ${version}`, async () => {
      if (hasLegacyColumns) mockOverview(version)
      mockConnections('name,client_properties,state').reply(200, [
        ...otherConnections,
        {...connection, protocol: protocols[1]},
      ])
      expect(await run(command)).toEqual({
        exitCode: 0,
        stdout: `${banner}\nclient_id\tconn_name\nclient "ä"\t${connection.name}\n`,
        stderr: '',
      })
    })
  }

  for (const [column, field, json] of [
    ['user', 'user', '"alice"'],
    ['host', 'host', '[127,0,0,1]'],
    ['connection_state', 'state', '"running"'],
    ['recv_oct', 'recv_oct', '38'],
    [
      'client_properties',
      'client_properties',
      '[["client_id","longstr","client \\"ä\\""],["product","longstr","MQTT client"]]',
    ],
    ['ssl_cipher', 'ssl_cipher', '""'],
  ] as const) {
    it(`prints the column ${column}`, async () => {
      mockConnections(`name,${field},state`).reply(200, [connection])
      expect(await run(...argv, column)).toEqual({exitCode: 0, stdout: `[\n{"${column}":${json}}\n]\n`, stderr: ''})
    })
  }

  it('leaves columns empty that the API lacks, with a warning', async () => {
    mockConnections('name,state').reply(200, [connection])
    expect(await run(...argv, 'prefetch', 'will_msg')).toEqual({
      exitCode: 0,
      stdout: '[\n{"prefetch":"","will_msg":""}\n]\n',
      stderr:
        'Warning: the management API has no prefetch (nearest: none), will_msg (nearest: none); the values are left empty.\n',
    })
  })

  for (const [version, count] of [
    ['3.10.8', 30],
    ['4.3.6', 30],
  ] as const) {
    it(`prints the columns of ${version} with -V`, async () => {
      if (hasLegacyColumns) mockOverview(version)
      mockConnections().reply(200, [connection])
      const {stdout} = await run(...argv, '-V')
      expect(Object.keys(JSON.parse(stdout)[0]).length).toBe(count)
    })
  }

  it('prints nothing for no rows, as rabbitmqctl does', async () => {
    mockConnections('name,state').reply(200, otherConnections)
    mockWhoami(['administrator'])
    expect(await run('diagnostics', command, 'conn_name')).toEqual({
      exitCode: 0,
      stdout: `${banner}\n`,
      stderr: '',
    })
  })

  for (const column of ['nosuch', 'queue']) {
    it(`refuses the column ${column} before any request`, async () => {
      expect(await run(...argv, column)).toMatchObject({exitCode: 64, stdout: ''})
    })
  }

  it('exits with 77 if the user lacks the permission', async () => {
    mockConnections('name,state').reply(401, {error: 'not_authorised', reason: 'Access refused'})
    expect(await run(...argv, 'conn_name')).toMatchObject({exitCode: 77})
  })
}
