// @versions 3.10.8 4.2.5 4.3

import {afterAll, beforeAll, describe, expect, it} from 'vitest'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'

import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

/** `far` is reached over the network, as another cluster would be. */
const [near, far, user, password] = ['links-near', 'links-far', 'links-user', 's3cret/@']
const farUri = `amqp://${user}:\${env:LINK_PASSWORD}@127.0.0.1:${broker.amqpPort}/${far}`
const ids = Array.from({length: 200}, (_, id) => `${id}`)

const send = (method: string, path: string, body?: object) => sendRequest(broker, method, path, body)
const declareQueue = (vhost: string, name: string) => send('PUT', `/queues/${vhost}/${name}`, {durable: true})

/** Runs a command line as a user with the least tag that may give a link a URI without a host. */
const rmqctl = (line: string) =>
  runRmqctl(broker, ['-q', '-p', near, '--username', user, '--password', password, ...line.split(' ')], {
    ...asRmqctl,
    env: {LINK_PASSWORD: password},
  })

async function expectArrival(vhost: string, queue: string) {
  const path = `/queues/${vhost}?disable_stats=true&enable_queue_totals=true&columns=name,messages`
  await expect.poll(() => send('GET', path)).toContainEqual({name: queue, messages: ids.length})
  expect(await drainQueue(broker, vhost, queue)).toEqual(ids)
}

async function createSource(name: string) {
  await declareQueue(near, name)
  await fillQueue(broker, near, name, ids.length)
}

beforeAll(async () => {
  await send('PUT', `/users/${user}`, {password, tags: isVersionAtLeast('4.3.8') ? 'administrator' : 'policymaker'})
  for (const vhost of [near, far]) await createVhost(broker, vhost, ['guest', user])
})
afterAll(async () => {
  for (const path of [`/vhosts/${near}`, `/vhosts/${far}`, `/users/${user}`]) await send('DELETE', path)
})

describe('declare_shovel', () => {
  it('moves every message over the network, can be repeated, and changes its destination with --replace', async () => {
    await createSource('outbox')
    const line = `declare_shovel export --src-queue outbox --dest-uri ${farUri} --dest-uri ${farUri}?heartbeat=9`
    expect(await rmqctl(`${line} --dest-queue inbox`)).toEqual({
      exitCode: 0,
      stdout: 'The shovel was created\n',
      stderr: '',
    })
    expect((await rmqctl(`${line} --dest-queue inbox`)).stdout).toBe('The shovel already exists\n')
    await expectArrival(far, 'inbox')
    expect(await rmqctl(`${line} --dest-queue other`)).toMatchObject({exitCode: 65})
    expect(await rmqctl(`${line} --dest-queue other --replace`)).toMatchObject({exitCode: 0})
    await fillQueue(broker, near, 'outbox', ids.length)
    await expectArrival(far, 'other')
  })

  it('keeps the messages while the destination would drop them or lead back', async () => {
    await createSource('paid')
    await declareQueue(near, 'archive')
    for (const queue of ['paid', 'archive'])
      await send('POST', `/bindings/${near}/e/amq.direct/q/${queue}`, {routing_key: queue})
    const line = 'declare_shovel archive --src-queue paid --dest-exchange amq.direct --dest-exchange-key'
    expect(await rmqctl(`${line} typo`)).toMatchObject({exitCode: 2, stderr: expect.stringContaining('unroutable')})
    expect(await rmqctl(`${line} paid`)).toMatchObject({exitCode: 65, stderr: expect.stringContaining('loop')})
    expect(await rmqctl(`${line} archive`)).toMatchObject({exitCode: 0})
    await expectArrival(near, 'archive')
  })

  it('refuses a destination that expires messages, unless it dead-letters them', async () => {
    await createSource('fresh')
    await declareQueue(near, 'expired')
    const deadLettering = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'expired'}
    for (const [name, args, exitCode] of [
      ['ttl', {'x-message-ttl': 0}, 2],
      ['expires', {'x-expires': 600_000, ...deadLettering}, 2],
      ['delay', {'x-message-ttl': 0, ...deadLettering}, 0],
    ] as const) {
      await send('PUT', `/queues/${near}/${name}`, {durable: true, arguments: args})
      expect(await rmqctl(`declare_shovel fresh --src-queue fresh --dest-queue ${name}`)).toMatchObject({exitCode})
    }
    await expectArrival(near, 'expired')
  })

  it.runIf(isVersionAtLeast('4.0'))('moves every message between AMQP 1.0 addresses', async () => {
    await createSource('from')
    await declareQueue(near, 'to')
    const uri = `amqp://guest:guest@127.0.0.1:${broker.amqpPort}?hostname=vhost:${near}`
    const line = `declare_shovel amqp10 --src-uri ${uri} --src-address /queues/from --dest-uri ${uri} --dest-address /queues/to`
    expect(await rmqctl(line)).toMatchObject({exitCode: 0})
    await expectArrival(near, 'to')
  })
})

it('declare_federation_upstream makes an upstream from which every message arrives', async () => {
  const line = `declare_federation_upstream links-eu --uri ${farUri} --exchange amq.fanout --expires 600000 --prefetch-count 50`
  expect(await rmqctl(line)).toEqual({exitCode: 0, stdout: 'The federation upstream was created\n', stderr: ''})
  await send('PUT', `/exchanges/${near}/news`, {type: 'fanout', durable: true})
  await declareQueue(near, 'news')
  await send('POST', `/bindings/${near}/e/news/q/news`, {})
  const definition = {'federation-upstream': 'links-eu'}
  await send('PUT', `/policies/${near}/federate`, {pattern: '^news$', 'apply-to': 'exchanges', definition})
  await expect.poll(() => send('GET', `/federation-links/${near}`)).toMatchObject([{status: 'running'}])
  await expect.poll(() => send('GET', `/exchanges/${far}/amq.fanout/bindings/source`)).toHaveLength(1)
  expect((await rmqctl(line)).stdout).toBe('The federation upstream already exists\n')
  expect(await rmqctl(`${line} --max-hops 2 --replace`)).toMatchObject({exitCode: 2})
  const namesake = await runRmqctl(
    broker,
    ['declare_federation_upstream', '-p', far, 'links-eu', '--uri', 'amqp://'],
    asRmqctl,
  )
  expect(namesake).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining(`same name in vhost '${near}' is in use, and exchange 'news' may lose messages`),
  })
  expect(await rmqctl('update_policy federate --priority 1')).toMatchObject({
    exitCode: 2,
    stdout: expect.stringContaining('links restart'),
  })
  for (const definitions of [
    'rmqctl: {absent: {policies: [{name: federate}]}}',
    'rmqctl: {absent: {parameters: [{component: federation-upstream, name: links-eu}]}}',
    'parameters: [{component: federation-upstream, name: links-eu, value: {uri: "amqp://"}}]',
    'parameters: [{component: federation-upstream-set, name: other, value: [{upstream: links-eu}]}]',
  ])
    expect(await rmqctl(`apply ${writeDefinitionsFile(definitions)}`)).toMatchObject({
      exitCode: 2,
      stdout: expect.stringMatching(/links restart.*\n +exchange news\n/),
    })
  for (const payload of ids)
    await send('POST', `/exchanges/${far}/amq.fanout/publish`, {
      payload,
      payload_encoding: 'string',
      routing_key: '',
      properties: {},
    })
  await expectArrival(near, 'news')
})

it.each([
  'declare_federation_upstream bad --uri',
  'declare_shovel bad --src-uri amqp://localhost --src-queue a --dest-queue b --dest-uri',
])('redacts the reason for which the broker rejects %s', async (line) => {
  const {exitCode, stderr} = await rmqctl(`${line} ${farUri}?heartbeat=often`)
  expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: expect.stringContaining('not a valid URI')})
  expect(stderr).not.toContain('s3cret')
})
