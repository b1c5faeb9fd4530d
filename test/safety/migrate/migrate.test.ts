// @versions 3.10.8 3.13.7 4.0.5 4.2.5

import {once} from 'node:events'
import {copyFileSync} from 'node:fs'
import {connect} from 'node:net'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import amqp, {type ConfirmChannel} from 'amqplib'
import {describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import type {Broker} from '../../helpers/broker/index.ts'
import {findFreePorts} from '../../helpers/broker/ports.ts'
import {openAmqp10} from '../../helpers/live/amqp10_client.ts'
import {GuideRunner, toOutputPattern} from '../../helpers/live/guide_runner.ts'
import {blue, configPath, green, runMigrate, useClusters} from '../../helpers/live/migration_clusters.ts'
import {encodeMqttConnect} from '../../helpers/live/mqtt_client.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'
import {readSection} from '../../helpers/pages.ts'

const vhost = 'ä shop'
const v = encodeURIComponent(vhost)
const all = {configure: '.*', write: '.*', read: '.*'}
const [{amqp: mqtt} = {amqp: 0}] = await findFreePorts(1)

useClusters({plugins: ['rabbitmq_mqtt'], config: [`mqtt.listeners.tcp.1 = 127.0.0.1:${mqtt}`]})

/** Three queues behind a topic exchange on the old cluster. */
async function build() {
  await sendRequest(blue, 'PUT', `/vhosts/${v}`, {})
  await sendRequest(blue, 'PUT', '/users/app', {password: 's3cret', tags: ''})
  for (const user of ['guest', 'app']) await sendRequest(blue, 'PUT', `/permissions/${v}/${user}`, all)
  await sendRequest(blue, 'PUT', `/exchanges/${v}/events`, {type: 'topic', durable: true})
  for (const name of ['orders', 'invoices', 'ä/b "c"']) {
    await sendRequest(blue, 'PUT', `/queues/${v}/${encodeURIComponent(name)}`, {durable: true})
    await sendRequest(blue, 'POST', `/bindings/${v}/e/events/q/${encodeURIComponent(name)}`, {routing_key: `${name}.#`})
  }
}

/** A program that connects to one of both clusters, and does something there until it is stopped. */
class App {
  #stop: (() => Promise<void>) | undefined
  readonly #name: string
  readonly #work: (channel: ConfirmChannel, isStopped: () => boolean) => Promise<unknown>

  constructor(name: string, work: (channel: ConfirmChannel, isStopped: () => boolean) => Promise<unknown>) {
    this.#name = name
    this.#work = work
  }

  async startOn({amqpPort}: Broker) {
    const connection = await amqp.connect(`amqp://app:s3cret@127.0.0.1:${amqpPort}/${v}`, {
      clientProperties: {connection_name: this.#name},
    })
    const channel = await connection.createConfirmChannel()
    await channel.prefetch(10)
    let isStopped = false
    const working = this.#work(channel, () => isStopped)
    onTestFinished(this.stop)
    this.#stop = async () => {
      this.#stop = undefined
      isStopped = true
      await working
      await channel.waitForConfirms()
      await connection.close()
    }
  }

  async moveTo(broker: Broker, ...queues: string[]) {
    await this.#stop?.()
    if (queues.length > 0)
      expect(
        await runMigrate('switch', '-p', vhost, ...queues, ...(broker === blue ? ['--rollback'] : [])),
      ).toMatchObject({
        exitCode: 0,
      })
    await this.startOn(broker)
  }

  stop = async () => this.#stop?.()
}

describe('migrate', {timeout: 600_000}, () => {
  it('works as documented', async () => {
    const guide = new GuideRunner(green, readSection('docs/guides/clusters.md', 'Migrate to another cluster'))
    copyFileSync(configPath, join(guide.directory, '.config/rmqctl/config.toml'))
    for (const step of guide.steps) {
      const {exitCode, output} = await guide.runStep(step)
      expect([step.script, exitCode, exitCode === step.exitCode || output]).toEqual([step.script, step.exitCode, true])
      if (step.isTested && step.output) expect(output).toMatch(toOutputPattern(step.output))
    }
    guide.remove()
  })

  it('moves applications one by one, and loses nothing', async () => {
    await build()
    const sent: string[] = []
    const arrived: {id: string; key: string; note: unknown}[] = []
    const shop = new App('shop', async (channel, isStopped) => {
      while (!isStopped()) {
        const id = `${sent.length}`
        await new Promise<void>((resolve) => {
          const options = {persistent: true, messageId: id, headers: {note: id}}
          channel.publish('events', `orders.${id}`, Buffer.from(id), options, () => resolve())
        })
        sent.push(id)
        await sleep(1)
      }
    })
    const worker = new App('worker', (channel) =>
      channel.consume('orders', (message) => {
        if (!message) return
        const {messageId, headers} = message.properties
        const key = message.fields.routingKey.replace('orders', 'invoices')
        channel.publish('events', key, message.content, {persistent: true, messageId, headers}, () =>
          channel.ack(message),
        )
      }),
    )
    const office = new App('office', (channel) =>
      channel.consume('invoices', (message) => {
        if (!message) return
        const {messageId, headers} = message.properties
        arrived.push({id: messageId, key: message.fields.routingKey, note: headers?.note})
        channel.ack(message)
      }),
    )
    /** Waits until messages that are sent from now on have passed all applications. */
    const waitForTraffic = async () => {
      const later = sent.length + 50
      await expect.poll(() => arrived.some(({id}) => Number(id) > later)).toBe(true)
    }
    for (const app of [office, worker, shop]) await app.startOn(blue)
    await waitForTraffic()
    expect(await runMigrate('start', '--queue-type', 'quorum')).toMatchObject({exitCode: 0})
    // The publisher may go first, since its messages are forwarded back.
    await shop.moveTo(green)
    await waitForTraffic()
    await worker.moveTo(green, 'orders')
    await waitForTraffic()
    await worker.moveTo(blue, 'orders')
    await waitForTraffic()
    expect(await runMigrate('finish')).toMatchObject({
      exitCode: 2,
      text: expect.stringContaining('nothing was removed'),
    })
    await office.moveTo(green, 'invoices')
    await worker.moveTo(green, 'orders')
    await waitForTraffic()
    await expect.poll(() => sent.length, {timeout: 120_000}).toBeGreaterThan(1000)
    await shop.stop()
    const listMissing = () => {
      const ids = new Set(arrived.map(({id}) => id))
      return sent.filter((id) => !ids.has(id))
    }
    await expect.poll(listMissing).toEqual([])
    const status = await runMigrate('status', '--formatter', 'json')
    expect(status.text).toContain('2 of 3 queues active on the new cluster.')
    expect(status.text).toContain('"blocked_transfers":[]')
    for (const app of [worker, office]) await app.stop()

    // Each switch may duplicate the messages in flight.
    expect(arrived.length - sent.length).toBeLessThan(400)
    expect(arrived.every(({id, key, note}) => key === `invoices.${id}` && note === id)).toBe(true)

    expect(await runMigrate('switch', '-p', vhost, '--all')).toMatchObject({exitCode: 0})
    const device = connect(mqtt, '127.0.0.1').on('error', () => {})
    onTestFinished(() => void device.destroy())
    device.write(encodeMqttConnect('meter'))
    await once(device, 'data')
    const listProtocols = async () => JSON.stringify(await sendRequest(blue, 'GET', '/connections?columns=protocol'))
    await expect.poll(listProtocols).toContain('MQTT')
    expect(await runMigrate('finish')).toMatchObject({
      exitCode: 2,
      text: expect.stringMatching(/meter.* is still connected to blue/),
    })
    device.destroy()
    await expect.poll(listProtocols).not.toContain('MQTT')
    const end = await runMigrate('finish')
    expect([end.exitCode, end.text]).toEqual([0, expect.not.stringMatching(/^ {2}[-+~±]/m)])
    for (const broker of [blue, green])
      for (const path of ['/parameters', '/exchanges', '/policies', '/global-parameters'])
        expect(JSON.stringify(await sendRequest(broker, 'GET', path))).not.toContain('rmqctl-')
    expect((await sendRequest(green, 'GET', `/queues/${v}/orders`)).type).toBe('quorum')
  })

  it('reports that retained MQTT messages stay, and does not let a single active consumer run twice', async () => {
    await createVhost(blue, 'single')
    await sendRequest(blue, 'PUT', '/queues/single/jobs', {
      durable: true,
      arguments: {'x-single-active-consumer': true},
    })
    expect(await runMigrate('start', '-p', 'single')).toMatchObject({
      exitCode: 0,
      text: expect.stringContaining('retained MQTT messages stay on the old cluster'),
    })
    expect(await runMigrate('switch', '-p', 'single', '--gradual', 'jobs')).toMatchObject({exitCode: 2})
    expect(await runMigrate('switch', '-p', 'single', 'jobs')).toMatchObject({exitCode: 0})
    expect(await runMigrate('finish', '-p', 'single')).toMatchObject({exitCode: 0})
  })

  it('does not finish while a stream has messages, which no shovel moves', async () => {
    await createVhost(blue, 'streams')
    for (const name of ['empty', 'log'])
      await sendRequest(blue, 'PUT', `/queues/streams/${name}`, {durable: true, arguments: {'x-queue-type': 'stream'}})
    await fillQueue(blue, 'streams', 'log', 3)
    expect(await runMigrate('start', '-p', 'streams')).toMatchObject({exitCode: 0})
    expect(await runMigrate('finish', '-p', 'streams')).toMatchObject({
      exitCode: 2,
      text: expect.stringContaining("the messages of stream 'log' in vhost 'streams' would stay on blue"),
    })
    await sendRequest(blue, 'DELETE', '/queues/streams/log')
    expect(await runMigrate('finish', '-p', 'streams')).toMatchObject({exitCode: 0})
  })

  it.runIf(isVersionAtLeast('4.0'))('neither starts nor switches a virtual host with an AMQP 1.0 client', async () => {
    for (const name of ['modern', 'plain']) {
      await createVhost(blue, name)
      await sendRequest(blue, 'PUT', `/queues/${name}/jobs`, {durable: true})
    }
    const socket = await openAmqp10(blue.amqpPort, 'test', 'modern')
    onTestFinished(() => void socket.destroy())
    await expect
      .poll(() => sendRequest(blue, 'GET', '/vhosts/modern/connections?columns=protocol'))
      .toContainEqual({protocol: 'AMQP 1-0'})
    const refusal = {exitCode: 2, text: expect.stringContaining("vhost 'modern' has AMQP 1.0 clients")}
    expect(await runMigrate('start', '-p', 'modern')).toMatchObject(refusal)
    expect((await callApi(green, 'GET', '/vhosts/modern')).status).toBe(404)
    expect(await runMigrate('start', '-p', 'plain')).toMatchObject({exitCode: 0})
    expect(await runMigrate('start', '-p', 'modern', '--allow-data-loss')).toMatchObject({exitCode: 0})
    expect(await runMigrate('switch', '-p', 'modern', 'jobs')).toMatchObject(refusal)
    expect(await runMigrate('switch', '-p', 'modern', 'jobs', '--allow-data-loss')).toMatchObject({exitCode: 0})
  })

  it('keeps messages that the other cluster refuses for a while', async () => {
    await sendRequest(blue, 'PUT', '/vhosts/full', {})
    await sendRequest(blue, 'PUT', '/permissions/full/guest', all)
    for (const name of ['jobs', 'redeclared'])
      await sendRequest(blue, 'PUT', `/queues/full/${name}`, {durable: true, arguments: {'x-queue-type': 'quorum'}})
    const wrong = await runMigrate('start', '-p', 'full', '--from-amqp', 'amqp://127.0.0.1:1')
    expect(wrong).toMatchObject({exitCode: 69, text: expect.stringContaining('cannot forward messages')})
    const start = () => runMigrate('start', '-p', 'full', '--from-amqp', `amqp://127.0.0.1:${blue.amqpPort}`)
    expect(await start()).toMatchObject({exitCode: 0})
    /** With more than 20 redeliveries for each message, some are beyond the default delivery limit of 4.x. */
    const waitForRedeliveries = (broker: Broker, name: string) => {
      const count = async () => (await sendRequest(broker, 'GET', `/queues/full/${name}`)).message_stats?.redeliver ?? 0
      return expect.poll(count, {timeout: 120_000, interval: 1000, message: name}).toBeGreaterThan(20 * 50)
    }
    // An application deletes its queue, and declares it again.
    await sendRequest(blue, 'DELETE', '/queues/full/redeclared')
    await sendRequest(blue, 'PUT', '/queues/full/redeclared', {durable: true})
    await fillQueue(green, 'full', 'redeclared', 50)

    expect(await runMigrate('switch', '-p', 'full', 'jobs')).toMatchObject({exitCode: 0})
    // A quorum queue accepts all messages that are in flight when it becomes full, so it has to be full beforehand.
    const filler = {routing_key: 'jobs', payload: 'filler', payload_encoding: 'string', properties: {}}
    for (let count = 0; count < 2; count++)
      await sendRequest(green, 'POST', '/exchanges/full/amq.default/publish', filler)
    const limit = {pattern: '^jobs$', definition: {'max-length': 1, overflow: 'reject-publish'}}
    await sendRequest(green, 'PUT', '/policies/full/narrow', limit)
    await fillQueue(blue, 'full', 'jobs', 50)
    await waitForRedeliveries(blue, 'jobs')
    await sendRequest(green, 'DELETE', '/policies/full/narrow')

    await waitForRedeliveries(green, 'redeclared')
    expect(await start()).toMatchObject({exitCode: 0})
    const numbers = Array.from({length: 50}, (_, at) => `${at}`)
    for (const [broker, name] of [
      [green, 'jobs'],
      [blue, 'redeclared'],
    ] as [Broker, string][]) {
      const arrived = new Set<string>()
      const listMissing = async () => {
        for (const each of await drainQueue(broker, 'full', name)) arrived.add(each)
        return numbers.filter((each) => !arrived.has(each))
      }
      await expect.poll(listMissing, {interval: 500, message: name}).toEqual([])
    }
    // The queue that the application has declared again is classic, and so has no delivery limit.
    expect(await runMigrate('switch', '-p', 'full', '--all', '--allow-data-loss')).toMatchObject({exitCode: 0})
    expect(await runMigrate('finish', '-p', 'full')).toMatchObject({exitCode: 0})
    for (const broker of [blue, green])
      expect(JSON.stringify(await sendRequest(broker, 'GET', '/operator-policies'))).not.toContain('rmqctl-')
  })

  it('completes the limits of a user that an interrupted run has copied, and changes no others', async () => {
    await createVhost(blue, 'limited')
    const permissions = {configure: '', write: '', read: ''}
    for (const name of ['copied', 'adjusted', 'active']) {
      await sendRequest(blue, 'PUT', `/users/${name}`, {password: 's3cret', tags: ''})
      await sendRequest(blue, 'PUT', `/permissions/limited/${name}`, permissions)
      await sendRequest(blue, 'PUT', `/user-limits/${name}/max-channels`, {value: 200})
      const {password_hash, hashing_algorithm} = await sendRequest(blue, 'GET', `/users/${name}`)
      await sendRequest(green, 'PUT', `/users/${name}`, {password_hash, hashing_algorithm, tags: ''})
    }
    await sendRequest(green, 'PUT', '/user-limits/adjusted/max-channels', {value: 5})
    await sendRequest(green, 'PUT', '/permissions/%2F/active', permissions)
    expect(await runMigrate('start', '-p', 'limited')).toMatchObject({exitCode: 0})
    expect(JSON.stringify(await sendRequest(green, 'GET', '/user-limits/active'))).not.toContain('max-channels')
    expect(await sendRequest(green, 'GET', '/user-limits/copied')).toMatchObject([{value: {'max-channels': 200}}])
    expect(await sendRequest(green, 'GET', '/user-limits/adjusted')).toMatchObject([{value: {'max-channels': 5}}])
  })

  it('connects no queue that a shovel would harm, and copies no user of another virtual host', async () => {
    await createVhost(blue, 'special')
    await sendRequest(blue, 'PUT', '/users/stranger', {password: 's3cret', tags: 'administrator'})
    const deadLetterArgs = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'work'}
    for (const [name, queueArguments] of Object.entries({
      work: {},
      delay: {...deadLetterArgs, 'x-message-ttl': 100, 'x-expires': 600_000},
      full: {...deadLetterArgs, 'x-max-length': 1, 'x-overflow': 'reject-publish-dlx'},
    }))
      await sendRequest(blue, 'PUT', `/queues/special/${name}`, {durable: true, arguments: queueArguments})
    const {exitCode, text} = await runMigrate('start', '-p', 'special')
    expect(text).toContain("'delay' in vhost 'special' is not connected, because it is an expiring delay queue")
    expect(text).toContain("'full' in vhost 'special' was not connected: it has overflow reject-publish-dlx")
    expect(text).toContain('user "guest" already exists on the new cluster: it keeps its password there')
    expect(exitCode).toBe(3)
    expect(await sendRequest(green, 'GET', '/parameters/shovel/special')).toMatchObject([{name: 'rmqctl-migrate-work'}])
    expect((await callApi(green, 'GET', '/users/stranger')).status).toBe(404)
    await fillQueue(green, 'special', 'delay', 1)
    await expect.poll(() => drainQueue(blue, 'special', 'work'), {timeout: 60_000, interval: 500}).toEqual(['0'])
  })
})
