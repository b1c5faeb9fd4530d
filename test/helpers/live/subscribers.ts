/** Subscribers that use the usual Node.js library of each protocol. All connect to the virtual host `/`. */

import {once} from 'node:events'
import {Client as StompClient} from '@stomp/stompjs'
import {TCPWrapper} from '@stomp/tcp-wrapper'
import {connectAsync, type IClientOptions} from 'mqtt'
import {connect as connectStream, Offset} from 'rabbitmq-stream-js-client'
import rhea from 'rhea'

export interface Subscriber {
  /** The payloads that it has received, in order. */
  received: string[]
  close(): Promise<unknown>
}

/** The port of a listener on the loopback interface, and the credentials of a user. */
export interface Endpoint {
  port: number
  username: string
  password: string
}

const host = '127.0.0.1'
const reconnectDelayMs = 500

/** Subscribes to an MQTT topic. The client does not reconnect. */
export async function subscribeMqtt(endpoint: Endpoint, topic: string, qos: 0 | 1, options: IClientOptions) {
  const received: string[] = []
  const client = await connectAsync({host, ...endpoint, reconnectPeriod: 0, ...options})
  client.on('message', (_topic, payload) => received.push(String(payload))).on('error', () => {})
  await client.subscribeAsync(topic, {qos})
  return {received, client, close: () => client.endAsync(true)}
}

/** Subscribes to a STOMP destination, such as `/topic/news`. The client does not reconnect. */
export async function subscribeStomp(endpoint: Endpoint, destination: string, headers = {}): Promise<Subscriber> {
  const received: string[] = []
  const client = new StompClient({
    webSocketFactory: () => new TCPWrapper(host, endpoint.port),
    connectHeaders: {host: '/', login: endpoint.username, passcode: endpoint.password},
    reconnectDelay: 0,
  })
  await new Promise((resolve, reject) => {
    client.onStompError = (frame) => reject(new Error(frame.body))

    client.onConnect = () => {
      client.watchForReceipt('subscribed', resolve)
      client.subscribe(destination, ({body}) => received.push(body), {...headers, receipt: 'subscribed'})
    }
    client.activate()
  })
  return {received, close: () => client.deactivate({force: true})}
}

/** Consumes a stream from its next message, with the stream protocol. */
export async function subscribeStream(endpoint: Endpoint, stream: string): Promise<Subscriber> {
  const received: string[] = []
  const client = await connectStream({hostname: host, vhost: '/', ...endpoint})
  await client.declareConsumer({stream, offset: Offset.next()}, ({content}) => {
    received.push(String(content))
  })
  return {received, close: () => client.close()}
}

/** Consumes from an AMQP 1.0 address, such as `/queues/tasks`. The client reconnects, even after it was refused. */
export async function subscribeAmqp10(endpoint: Endpoint, address: string, containerId: string): Promise<Subscriber> {
  const received: string[] = []
  let isClosed = false
  const connect = () => {
    const container = rhea.create_container({id: containerId}).on('error', () => {})
    const connection = container.connect({host, ...endpoint, reconnect: false})
    connection.open_receiver(address).on('message', ({message}) => received.push(String(message?.body.content)))
    let hasEnded = false
    for (const event of ['disconnected', 'connection_close', 'session_close', 'receiver_close'])
      connection.on(event, () => {
        if (hasEnded) return
        hasEnded = true
        connection.close()
        setTimeout(reconnect, reconnectDelayMs)
      })
    return connection
  }
  let current = connect()
  function reconnect() {
    if (!isClosed) current = connect()
  }
  await once(current, 'receiver_open')
  const close = async () => {
    isClosed = true
    current.close()
  }
  return {received, close}
}
