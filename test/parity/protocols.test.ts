import {once} from 'node:events'
import {connect as connectTcp, type Socket} from 'node:net'

import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {startBroker} from '../helpers/broker/index.ts'
import {findFreePorts} from '../helpers/broker/ports.ts'
import {waitForBroker} from '../helpers/live/clients.ts'
import {
  canPrintListsAsCsv,
  compareOutcomes,
  compareRows,
  omitListColumns,
  type ParityCase,
} from '../helpers/live/compare.ts'
import {encodeMqttConnect} from '../helpers/live/mqtt_client.ts'
import {runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const version = inject('version')
const isOld = version === '3.10.8'
const [ports] = await findFreePorts(1)
const [mqtt, stomp] = [ports?.amqp ?? 0, ports?.stream ?? 0]
const broker = await startBroker({
  version,
  plugins: ['rabbitmq_mqtt', 'rabbitmq_stomp'],
  config: [`mqtt.listeners.tcp.1 = 127.0.0.1:${mqtt}`, `stomp.listeners.tcp.1 = 127.0.0.1:${stomp}`],
})
const sockets: Socket[] = []

async function open(port: number, greeting: Buffer) {
  const socket = connectTcp(port, '127.0.0.1').on('error', () => {})
  sockets.push(socket)
  socket.write(greeting)
  await once(socket, 'data')
}

const stompConnect = Buffer.from('CONNECT\naccept-version:1.2\nhost:/\nlogin:guest\npasscode:guest\n\n\0')

beforeAll(async () => {
  for (const client of ['client "ä"', 'other']) await open(mqtt, encodeMqttConnect(client))
  await open(stomp, stompConnect)
  await waitForBroker('list the connections', async () => {
    const {body} = await callApi(broker, 'GET', '/connections')
    return body.filter((each: {state?: string}) => each.state === 'running').length === 3
  })
})
afterAll(async () => {
  for (const socket of sockets) socket.destroy()
  await broker.stop()
})

/** Expects that the pid of each listed connection closes it. */
async function expectClosing(command: string, column: string, count: number) {
  const {stdout} = await runRmqctl(broker, ['-s', command, column])
  const pids = stdout.split(/\s+/).filter(Boolean)
  expect(pids).toHaveLength(count)
  for (const pid of pids) {
    expect(await runRmqctl(broker, ['-q', 'close_connection', pid, 'why'])).toEqual({
      exitCode: 0,
      stdout: '',
      stderr: '',
    })
  }
  const names = async () => (await callApi(broker, 'GET', '/connections')).body.map(({name}: {name: string}) => name)
  await waitForBroker('close the connections', async () =>
    (await names()).every((name: string) => !pids.includes(name.replaceAll(' ', ''))),
  )
}

const formatters = ['table', 'json', 'csv', 'erlang']
const columns = ['conn_name', 'port', 'peer_port', 'host', 'peer_host', 'ssl', 'connection_state', 'channel_max']

const hasProperties = !isVersionAtLeast('4.2') || isVersionAtLeast('4.4')
const noProperties = {
  reason: 'on 4.2 and 4.3, the API omits STOMP client properties',
  exitCode: 0,
  stdout: /^.*\b1\b.*\[\]/m,
}

describe('side by side: an unknown column', () => {
  compareOutcomes(
    broker,
    ['list_stomp_connections', 'list_mqtt_connections'].flatMap((command) =>
      [['nosuch'], ['ssl,nosuch', '-V'], ['--dry-run']].map((argv) => ({args: [command, ...argv]})),
    ),
  )
})

describe('side by side: list_stomp_connections', () => {
  compareRows(
    broker,
    formatters.flatMap((formatter): ParityCase[] =>
      [
        ['-q', ...columns, 'frame_max', 'auth_login'],
        ['-s', 'peer_addr', 'channels'],
      ].map((argv) => ({
        args: ['list_stomp_connections', ...omitListColumns(formatter, argv), '--formatter', formatter],
      })),
    ),
  )
  compareRows(
    broker,
    (hasProperties ? formatters.filter((name) => canPrintListsAsCsv || name !== 'csv') : ['table']).map(
      (formatter) => ({
        args: ['-s', 'list_stomp_connections', 'channels', 'client_properties', '--formatter', formatter],
        ...(!hasProperties && {differs: noProperties}),
      }),
    ),
  )

  if (isVersionAtLeast('4.4')) compareRows(broker, [{args: ['list_stomp_connections', 'name', 'user', 'connected_at']}])

  it('prints the protocol version', async () => {
    expect(await runRmqctl(broker, ['-s', 'list_stomp_connections', 'version'])).toMatchObject({stdout: '1.2\n'})
  })
})

describe('side by side: list_mqtt_connections', () => {
  // rabbitmqctl 4.0.5 finds only a listener on all addresses.
  if (isOld) {
    compareRows(
      broker,
      formatters.flatMap((formatter): ParityCase[] => [
        {args: ['-q', 'list_mqtt_connections', ...columns, 'user', 'vhost', '--formatter', formatter]},
        {args: ['list_mqtt_connections', '--formatter', formatter]},
      ]),
    )
  }

  it('prints the clients', async () => {
    const {stdout} = await runRmqctl(broker, ['-s', 'list_mqtt_connections', 'client_id', 'user'])
    expect(stdout.split('\n').sort()).toEqual(['', 'client "ä"\tguest', 'other\tguest'])
  })
})

it('closes the connections by the pids from the lists', async () => {
  await expectClosing('list_mqtt_connections', isOld ? 'connection' : 'pid', 2)
  await expectClosing('list_stomp_connections', 'connection', 1)
})
