import {once} from 'node:events'
import type {Socket} from 'node:net'

import {WebSocket} from 'undici'
import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {startBroker} from '../helpers/broker/index.ts'
import {findFreePorts} from '../helpers/broker/ports.ts'
import {openAmqp10} from '../helpers/live/amqp10_client.ts'
import {waitForBroker} from '../helpers/live/clients.ts'
import {compareOutcomes, compareRows, omitListColumns, type ParityCase} from '../helpers/live/compare.ts'
import {encodeMqttConnect} from '../helpers/live/mqtt_client.ts'
import {runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const version = inject('version')
const hasAmqp10Plugin = !isVersionAtLeast('4.0')
const [ports] = await findFreePorts(1)
const webMqtt = ports?.stream ?? 0
const broker = await startBroker({
  version,
  plugins: ['rabbitmq_web_mqtt', ...(hasAmqp10Plugin ? ['rabbitmq_amqp1_0'] : [])],
  config: ['web_mqtt.tcp.ip = 127.0.0.1', `web_mqtt.tcp.port = ${webMqtt}`],
})
const sockets: Socket[] = []
const webSockets: WebSocket[] = []

async function openWebMqtt(client: string) {
  const socket = new WebSocket(`ws://127.0.0.1:${webMqtt}/ws`, ['mqtt'])
  webSockets.push(socket)
  await once(socket, 'open')
  socket.send(encodeMqttConnect(client))
  await once(socket, 'message')
}

beforeAll(async () => {
  for (const client of ['web "ä"', 'web']) await openWebMqtt(client)
  for (const container of ['box "ä"', 'box']) sockets.push(await openAmqp10(broker.amqpPort, container))
  await waitForBroker('list the connections', async () => {
    const {body} = await callApi(broker, 'GET', '/connections')
    return body.filter(({client_properties}: {client_properties?: object}) => client_properties).length === 4
  })
})
afterAll(async () => {
  for (const socket of sockets) socket.destroy()
  for (const socket of webSockets) socket.close()
  await broker.stop()
})

const formatters = ['table', 'json', 'csv', 'erlang']

describe('side by side: list_web_mqtt_connections', () => {
  const command = 'list_web_mqtt_connections'
  // The command came with 3.13.1. The tool of 4.0.5 finds only a listener on all addresses.
  if (isVersionAtLeast('4.2')) {
    const columns = ['conn_name', 'port', 'peer_port', 'host', 'peer_host', 'ssl', 'connection_state', 'user', 'vhost']
    compareRows(
      broker,
      formatters.flatMap((formatter): ParityCase[] => [
        {args: ['-q', command, ...omitListColumns(formatter, columns), '--formatter', formatter]},
        {args: [command, '--formatter', formatter]},
      ]),
    )
  }
  if (isVersionAtLeast('3.13.1'))
    compareOutcomes(broker, [
      {args: [command, '--dry-run']},
      {args: [command, 'nosuch']},
      {tool: 'rabbitmq-diagnostics', args: [command, '--dry-run']},
    ])

  it('prints only the clients of this protocol', async () => {
    const {stdout} = await runRmqctl(broker, ['-s', command, 'client_id', 'user'])
    expect(stdout.split('\n').sort()).toEqual(['', 'web\tguest', 'web "ä"\tguest'])
  })
})

describe('side by side: list_amqp10_connections', () => {
  const command = 'list_amqp10_connections'
  if (hasAmqp10Plugin) {
    const differs = {reason: 'rabbitmqctl 3.10.8 finds no connections', on: '3.10.8', stdout: /guest/}
    compareRows(broker, [{args: [command, 'user', 'ssl'], differs, contains: 'guest'}])
    compareOutcomes(broker, [
      {args: [command, '--dry-run']},
      {args: [command, 'nosuch']},
      {tool: 'rabbitmq-diagnostics', args: [command, '--dry-run']},
    ])
  }

  it('prints only the connections of this protocol', async () => {
    const {stdout} = await runRmqctl(broker, ['-s', command, 'conn_name', 'user'])
    // 3.12 and 3.13 have a connection for each session, and append the number of its channel.
    const names = ['3.12.13', '3.13.7'].includes(version) ? stdout.replaceAll(' (0)\t', '\t') : stdout
    expect(names).toMatch(/^(127\.0\.0\.1:\d+ -> 127\.0\.0\.1:\d+\tguest\n){2}$/)
  })
})
