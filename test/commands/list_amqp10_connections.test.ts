import {describe, expect, it} from 'vitest'
import {mockConnections, mockOverview, mockWhoami} from '../helpers/management.ts'
import {useSettledStatistics} from '../helpers/network.ts'
import {run} from '../helpers/run.ts'

const banner = 'Listing AMQP 1.0 connections ...\n'
const argv = ['list_amqp10_connections']
const current = {
  name: '127.0.0.1:9999 -> 127.0.0.1:5672',
  node: 'rabbit@one',
  protocol: 'AMQP 1-0',
  type: 'network',
  user: 'alice',
  state: 'running',
  host: '127.0.0.1',
  frame_max: 131072,
  auth_mechanism: 'PLAIN',
  peer_cert_subject: null,
  ssl: false,
}
const old = {name: current.name, node: 'rabbit@one', protocol: 'AMQP 1.0', type: 'direct', user: 'alice', ssl: false}
const others = [
  {...current, name: 'x', protocol: 'AMQP 0-9-1'},
  {...old, name: 'y', protocol: 'Direct 0-9-1'},
  {...old, name: 'z', protocol: 'AMQP 1-01'},
  {name: 'u', node: 'rabbit@one'},
]

useSettledStatistics()

describe('list_amqp10_connections', () => {
  it('lists only AMQP 1.0 connections', async () => {
    mockOverview('4.3.6')
    mockConnections('name,user,state').reply(200, [...others, current])
    expect(await run(...argv)).toEqual({
      exitCode: 0,
      stdout: `${banner}conn_name\tuser\n${current.name}\talice\n`,
      stderr: '',
    })
  })

  it('prints on 3.10.8 what close_connection accepts', async () => {
    mockOverview('3.10.8')
    mockConnections('name,node,state').reply(200, [...others, old])
    expect(await run(...argv)).toEqual({
      exitCode: 0,
      stdout: `${banner}pid\n${old.name.replaceAll(' ', '')}\n`,
      stderr: '',
    })
  })

  it('lists a connection with several sessions once', async () => {
    const elsewhere = {...old, node: 'rabbit@two'}
    mockConnections('name,node,state').reply(200, [old, old, elsewhere, old])
    const {stdout} = await run('diagnostics', ...argv, 'node,conn_name', '-s')
    expect(stdout).toBe(`rabbit@one\t${old.name}\nrabbit@two\t${old.name}\n`)
  })

  for (const [column, member, json] of [
    ['user', 'user', '"alice"'],
    ['state', 'state', '"running"'],
    ['frame_max', 'frame_max', '131072'],
    ['auth_mechanism', 'auth_mechanism', '"PLAIN"'],
    ['peer_cert_subject', 'peer_cert_subject', '""'],
    ['timeout', 'timeout', '""'],
    ['ssl', 'ssl', 'false'],
  ] as const) {
    it(`prints the column ${column}`, async () => {
      mockConnections(`name,${member},state`).reply(200, [current])
      expect(await run(...argv, column, '--formatter', 'json')).toEqual({
        exitCode: 0,
        stdout: `[\n{"${column}":${json}}\n]\n`,
        stderr: '',
      })
    })
  }

  it('leaves the host empty, since the API has only the address', async () => {
    mockConnections('name,state').reply(200, [current])
    expect(await run(...argv, 'host', '-s', '--formatter', 'json')).toEqual({
      exitCode: 0,
      stdout: '[\n{"host":""}\n]\n',
      stderr: 'Warning: the management API has no host (nearest: conn_name); the values are left empty.\n',
    })
  })

  for (const [version, connection, first] of [
    ['3.10.8', old, 'pid'],
    ['4.3.6', current, 'conn_name'],
  ] as const) {
    it(`prints the columns of ${version} with -V`, async () => {
      mockOverview(version)
      mockConnections().reply(200, [connection])
      const {stdout} = await run(...argv, '-V', '--formatter', 'json')
      const names = Object.keys(JSON.parse(stdout)[0])
      expect([names[0], names.length]).toEqual([first, 20])
    })
  }

  it('prints nothing for no rows, as rabbitmqctl does', async () => {
    mockConnections('name,state').reply(200, others)
    mockWhoami(['administrator'])
    expect(await run(...argv, 'conn_name')).toEqual({exitCode: 0, stdout: banner, stderr: ''})
  })

  it('refuses an unknown column before any request', async () => {
    expect(await run(...argv, 'nosuch')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('exits with 77 if the user lacks the permission', async () => {
    mockConnections('name,state').reply(401, {error: 'not_authorised', reason: 'Access refused'})
    expect(await run(...argv, 'conn_name')).toMatchObject({exitCode: 77})
  })
})
