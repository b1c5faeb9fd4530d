import {describe, expect, it} from 'vitest'
import {mockConnections, mockOverview, mockWhoami} from '../helpers/management.ts'
import {useSettledStatistics} from '../helpers/network.ts'
import {run} from '../helpers/run.ts'

const banner = 'Listing STOMP connections ...\n'
const connection = {
  name: '127.0.0.1:9999 -> 127.0.0.1:61613',
  protocol: 'STOMP 1.2',
  user: 'alice',
  peer_host: '127.0.0.1',
  state: 'running',
  channels: 1,
}
const argv = ['list_stomp_connections', '--formatter', 'json']

useSettledStatistics()

describe('list_stomp_connections', () => {
  it('lists only STOMP connections, without their sessions', async () => {
    mockConnections('name,state').reply(200, [{name: 'x', protocol: 'MQTT 5-0'}, {name: 'z'}, connection])
    expect(await run('list_stomp_connections')).toEqual({
      exitCode: 0,
      stdout: `${banner}session_id\tconn_name\n\t${connection.name}\n`,
      stderr: 'Warning: the management API has no session_id (nearest: conn_name); the values are left empty.\n',
    })
  })

  for (const [column, member, json] of [
    ['auth_login', 'user', '"alice"'],
    ['version', 'protocol', '"1.2"'],
    ['peer_addr', 'peer_host', '[127,0,0,1]'],
    ['connection_state', 'state', '"running"'],
    ['channels', 'channels', '1'],
  ] as const) {
    it(`prints the column ${column}`, async () => {
      mockConnections(`name,${member},state`).reply(200, [connection])
      expect(await run(...argv, column)).toEqual({exitCode: 0, stdout: `[\n{"${column}":${json}}\n]\n`, stderr: ''})
    })
  }

  it('prints the version with a full stop, although the API of 4.4 has a hyphen', async () => {
    mockConnections('name,protocol,state').reply(200, [{...connection, protocol: 'STOMP 1-2'}])
    expect(await run('-s', 'list_stomp_connections', 'version')).toMatchObject({stdout: '1.2\n'})
  })

  it.each([
    ['4.3.6', 24],
    ['4.4.0', 26],
  ])('prints all columns of %s with -V', async (version, count) => {
    mockOverview(version)
    mockConnections().reply(200, [connection])
    const {stdout} = await run(...argv, '-V')
    expect(Object.keys(JSON.parse(stdout)[0]).length).toBe(count)
  })

  it('prints nothing for no rows, as rabbitmqctl does', async () => {
    mockConnections('name,state').reply(200, [])
    mockWhoami(['administrator'])
    expect(await run('diagnostics', 'list_stomp_connections', 'conn_name')).toEqual({
      exitCode: 0,
      stdout: banner,
      stderr: '',
    })
  })

  it('refuses an unknown column, and exits with 77 if the user lacks the permission', async () => {
    expect(await run(...argv, 'nosuch')).toMatchObject({exitCode: 64, stdout: ''})
    mockConnections('name,state').reply(401, {error: 'not_authorised', reason: 'Access refused'})
    expect(await run(...argv, 'conn_name')).toMatchObject({exitCode: 77})
  })
})
