import {setTimeout as sleep} from 'node:timers/promises'
import amqp, {type Channel, type ChannelModel} from 'amqplib'

import {callApi} from '../broker/api.ts'
import type {Broker, CommandOutcome} from '../broker/index.ts'
import {meetsMinVersion} from '../broker/versions.ts'

/** Each layer escapes some of these characters differently. */
export const specialVhost = 'ä/b "c"'

/** These names must pass unchanged through the command line, URL paths, JSON and tables. */
const specialNames = [
  'ä/b "c"',
  'tab\there',
  "it's",
  'back\\slash',
  '%2F',
  'a b',
  '#{x}',
  'naïve—日本語',
  'ключ🐰',
  '[{<<"x">>,1}]',
  '-dash',
  ' lead',
  'a,b',
  'a;b',
  '..x',
  '?a=1&b',
]

/** Makes amqplib write the value with the given type. */
const typedValue = (type: string, value: unknown) => ({'!': type, value})

/**
 * Arguments of every AMQP 0-9-1 type that the broker stores, sorted by name. rabbitmqctl prints them in declaration
 * order, which the API does not preserve.
 */
const argumentsOfEveryType = {
  'x-array': [1, 'two', true, {three: 3}, []],
  'x-byte': typedValue('byte', -5),
  'x-double': typedValue('double', 1.5),
  'x-empty': '',
  'x-false': false,
  'x-float': typedValue('float', 0.5),
  'x-int': typedValue('int', 70000),
  'x-long': typedValue('long', 5_000_000_000),
  'x-short': typedValue('short', 300),
  'x-string': 'text "quoted" \\ ä日',
  'x-table': {deeper: {leaf: 'x', ключ: true}, empty: {}, inner: 1},
  'x-timestamp': typedValue('timestamp', 1_700_000_000),
  'x-true': true,
  'x-void': null,
  'x-whole-double': typedValue('double', 2),
  'x-ключ': 'non-Latin key',
}

/** Arguments whose types can be distinguished in JSON. */
const jsonSafeArguments = {
  'x-flag': true,
  'x-max-length': typedValue('long', 10),
  'x-note': 'ä "b"',
  'x-overflow': 'reject-publish',
  'x-rate': typedValue('double', 0.25),
}

interface User {
  name: string
  password?: string
  tags?: string
  hash?: string
}

const users: User[] = [
  {name: 'sbs ä/b "c"', password: 's3cret', tags: 'monitoring,policymaker'},
  {name: 'sbs_nopassword', hash: '', tags: 'management'},
  {name: 'sbs_plain', password: 's3cret', tags: ''},
  {name: 'sbs\ttab', password: 's3cret', tags: 'administrator,custom tag'},
]

/**
 * Creates everything that the list commands print: names, arguments, queue types, message states, users, permissions,
 * policies and limits. The returned connection holds the exclusive queue and the unacknowledged messages.
 */
export async function buildTopology(broker: Broker): Promise<ChannelModel> {
  const encode = encodeURIComponent
  const vhost = encode(specialVhost)
  await put(broker, `/vhosts/${vhost}`, {description: 'Awkward "ä"\tone', tags: 'sbs,two words'})
  await put(broker, '/vhosts/sbs_empty', {default_queue_type: 'quorum'})
  for (const name of ['sbs_arguments', 'sbs_unsorted']) {
    await put(broker, `/vhosts/${name}`, {})
    await put(broker, `/permissions/${name}/guest`, {configure: '.*', write: '.*', read: '.*'})
  }
  await put(broker, '/users/sbs_nogrants', {password: 's3cret', tags: ''})
  await put(broker, `/permissions/${vhost}/guest`, {configure: '.*', write: '.*', read: '.*'})
  for (const {name, password, hash, tags} of users) {
    await put(broker, `/users/${encode(name)}`, {tags, ...(password ? {password} : {password_hash: hash})})
    await put(broker, `/permissions/${vhost}/${encode(name)}`, {configure: '^\\d+\t"x"$', write: '', read: 'ä|日'})
  }
  await put(broker, `/policies/${vhost}/${encode('p/ä "1"')}`, {
    pattern: '^tab',
    definition: {'max-length': 5, overflow: 'reject-publish'},
    'apply-to': 'queues',
    priority: 3,
  })
  await put(broker, `/operator-policies/${vhost}/op`, {
    pattern: '^a',
    definition: {'message-ttl': 60_000_000},
    'apply-to': 'queues',
  })
  await put(broker, `/vhost-limits/${vhost}/max-queues`, {value: 1000})

  const declarations = {sbs_arguments: jsonSafeArguments, sbs_unsorted: {'x-z': 1, 'x-a': 2}}
  for (const [name, args] of Object.entries(declarations)) {
    const declarer = await amqp.connect(`${broker.amqpUrl}/${name}`)
    await (await declarer.createChannel()).assertQueue('declared', {arguments: args})
    await declarer.close()
  }

  const connection = await amqp.connect(`${broker.amqpUrl}/${vhost}`)
  const channel = await connection.createConfirmChannel()
  for (const name of specialNames) await channel.assertQueue(name, {durable: true})
  await channel.assertQueue('arguments', {arguments: argumentsOfEveryType})
  // From 4.3 on, a transient queue must be exclusive.
  await channel.assertQueue('transient', {
    durable: false,
    autoDelete: true,
    exclusive: meetsMinVersion('4.3', broker.version),
  })
  await channel.assertQueue('exclusive', {exclusive: true})
  await channel.assertQueue('quorum', {arguments: {'x-queue-type': 'quorum'}})
  await channel.assertQueue('stream', {arguments: {'x-queue-type': 'stream'}})
  await channel.assertQueue('busy', {durable: true})
  await channel.assertQueue('tagged', {durable: true})
  for (let i = 0; i < 5; i++) channel.sendToQueue('busy', Buffer.from(`message ${i}`), {persistent: i % 2 === 0})
  channel.sendToQueue("it's", Buffer.from('old'), {timestamp: 1_700_000_000})
  channel.sendToQueue('quorum', Buffer.from('one'))
  channel.sendToQueue('a b', Buffer.from('two'))
  await channel.waitForConfirms()
  await channel.prefetch(2)
  await channel.consume('busy', () => {}, {consumerTag: 'holds two'})
  await channel.consume('tagged', () => {}, {consumerTag: 'the only one', exclusive: true})
  await waitForQueueStatistics(broker)
  return connection
}

/** Waits until the statistics include every queue, message and acknowledgement. */
const waitForQueueStatistics = (broker: Broker) =>
  pollUntil(broker, `/queues/${encodeURIComponent(specialVhost)}`, (queues) =>
    queues.every(
      ({name, messages, consumers, message_bytes: bytes, messages_unacknowledged: unacknowledged}) =>
        messages !== undefined &&
        consumers !== undefined &&
        (name !== 'busy' || unacknowledged === 2) &&
        // Message counts and byte counts are updated at different times.
        (!['busy', "it's", 'quorum', 'a b'].includes(String(name)) || (Number(messages) > 0 && Number(bytes) > 0)),
    ),
  )

export async function removeTopology(broker: Broker): Promise<void> {
  for (const vhost of [specialVhost, 'sbs_empty', 'sbs_arguments', 'sbs_unsorted']) {
    await callApi(broker, 'DELETE', `/vhosts/${encodeURIComponent(vhost)}`)
  }
  for (const name of [...users.map((user) => user.name), 'sbs_nogrants']) {
    await callApi(broker, 'DELETE', `/users/${encodeURIComponent(name)}`)
  }
}

/** Virtual hosts with exchanges, bindings, consumers and policies. */
export const routingVhosts = {
  special: 'rte ä/b "c"',
  /** Has only arguments whose types can be distinguished in JSON. */
  plain: 'rte_plain',
  empty: 'rte_empty',
  /** No API path can contain this name, so rabbitmqctl creates the virtual host. */
  unaddressable: '..',
}

/** Policies have more `apply-to` targets from 3.12 on. */
const listPolicyTargets = (version: string) => [
  ...['all', 'queues', 'exchanges'],
  ...(Number.parseInt(version, 10) >= 4 ? ['classic_queues', 'quorum_queues', 'streams'] : []),
]

/** Creates the exchanges, bindings, consumers and policies that the list commands print. */
export async function buildRouting(broker: Broker): Promise<ChannelModel[]> {
  const encode = encodeURIComponent
  await assertSuccess(broker.rabbitmqctl('add_vhost', routingVhosts.unaddressable))
  for (const name of [routingVhosts.special, routingVhosts.plain, routingVhosts.empty]) {
    await put(broker, `/vhosts/${encode(name)}`, {})
    await put(broker, `/permissions/${encode(name)}/guest`, {configure: '.*', write: '.*', read: '.*'})
  }
  await putPolicies(broker)
  const connections = [await declareSpecialRouting(broker), await declarePlainRouting(broker)]
  for (const [name, count] of [
    [routingVhosts.special, 12],
    [routingVhosts.plain, 1],
  ] as const) {
    await pollUntil(broker, `/consumers/${encode(name)}`, (consumers) => consumers.length === count)
  }
  return connections
}

export async function removeRouting(broker: Broker): Promise<void> {
  await broker.rabbitmqctl('delete_vhost', routingVhosts.unaddressable)
  for (const name of [routingVhosts.special, routingVhosts.plain, routingVhosts.empty]) {
    await callApi(broker, 'DELETE', `/vhosts/${encodeURIComponent(name)}`)
  }
}

async function putPolicies(broker: Broker): Promise<void> {
  const vhost = encodeURIComponent(routingVhosts.special)
  const names = [...specialNames, 'über-policy', 'политика', '策略']
  for (const [i, name] of names.entries()) {
    const kinds = listPolicyTargets(broker.version)
    const target = kinds[i % kinds.length]
    await put(broker, `/policies/${vhost}/${encodeURIComponent(name)}`, {
      pattern: ['', '^x\\.', 'ä|"\\d+"\t', '^(?!amq\\.).*$'][i % 4],
      definition:
        target === 'all' || target === 'exchanges'
          ? {'alternate-exchange': 'ä "b" \\ /'}
          : {'message-ttl': 5_000_000_000 + i, 'max-length': i, overflow: 'reject-publish'},
      'apply-to': target,
      priority: [0, 3, -5, 4_000_000_000][i % 4],
    })
  }
  const policy = ['only ä', '^q', '{"max-length":5}', '--priority', '-1', '--apply-to', 'queues']
  await assertSuccess(broker.rabbitmqctl('set_policy', '-p', routingVhosts.unaddressable, ...policy))
}

/**
 * Creates objects with special names and all types, properties and arguments. The returned connection holds the
 * consumers.
 */
async function declareSpecialRouting(broker: Broker): Promise<ChannelModel> {
  const connection = await amqp.connect(`${broker.amqpUrl}/${encodeURIComponent(routingVhosts.special)}`)
  const channel = await connection.createChannel()
  const types = ['direct', 'fanout', 'topic', 'headers']
  for (const [i, name] of specialNames.entries()) {
    await channel.assertExchange(name, types[i % 4] as string, {
      durable: i % 3 !== 0,
      autoDelete: i % 5 === 0,
      internal: i % 7 === 0,
    })
    await channel.assertQueue(name, {durable: true})
    await channel.bindQueue(name, name, '', {})
    await channel.bindQueue(name, name, name, {'x-match': 'any', [name]: name})
    await channel.bindExchange(name, specialNames[i - 1] ?? 'amq.topic', '#.ä.*', {})
  }
  await channel.assertExchange('alternate', 'direct', {alternateExchange: specialNames[0] as string})
  await channel.assertExchange('arguments', 'headers', {arguments: argumentsOfEveryType})
  await channel.bindQueue('a b', 'arguments', 'k', {...argumentsOfEveryType, 'x-match': 'all'})
  await channel.bindQueue('a b', 'arguments', 'k', {'x-match': 'any-with-x'})
  await startSpecialConsumers(channel)
  return connection
}

async function startSpecialConsumers(channel: Channel): Promise<void> {
  const queues = {
    single: {'x-single-active-consumer': true},
    quorum: {'x-queue-type': 'quorum'},
    stream: {'x-queue-type': 'stream'},
    tagged: {},
    exclusive: {},
  }
  for (const [name, args] of Object.entries(queues)) await channel.assertQueue(name, {arguments: args})
  const consume = (queue: string, consumerTag: string, options = {}) =>
    channel.consume(queue, () => {}, {consumerTag, ...options})
  await consume('a b', 'no prefetch')
  await channel.prefetch(7)
  await consume('a b', 'ä\t"b" ключ', {noAck: true})
  await consume('a b', 'high', {arguments: {'x-priority': typedValue('long', 5)}})
  await consume('a b', 'low', {arguments: {'x-priority': typedValue('long', -5)}})
  await consume('tagged', 'arguments', {arguments: argumentsOfEveryType})
  await consume('exclusive', 'alone', {exclusive: true})
  await consume('single', 'active')
  await consume('single', 'waits')
  await channel.prefetch(1)
  await consume('quorum', 'first')
  await consume('quorum', 'second')
  await consume('stream', 'from the start', {arguments: {'x-stream-offset': 'first'}})
  await consume('..x', '')
}

async function declarePlainRouting(broker: Broker): Promise<ChannelModel> {
  const connection = await amqp.connect(`${broker.amqpUrl}/${routingVhosts.plain}`)
  const channel = await connection.createChannel()
  await channel.assertExchange('x', 'headers', {arguments: jsonSafeArguments})
  await channel.assertQueue('q')
  await channel.bindQueue('q', 'x', '', jsonSafeArguments)
  await channel.consume('q', () => {}, {
    consumerTag: 't',
    arguments: {'x-priority': typedValue('long', 2), 'x-rate': true},
  })
  return connection
}

async function put(broker: Broker, path: string, body: unknown): Promise<void> {
  const {status} = await callApi(broker, 'PUT', path, body)
  if (status >= 300) throw new Error(`PUT ${path} returned ${status}`)
}

async function assertSuccess(outcome: Promise<CommandOutcome>): Promise<void> {
  const {exitCode, stderr} = await outcome
  if (exitCode !== 0) throw new Error(stderr)
}

/** Polls an API path until the response is as expected, because statistics lag by a few seconds. */
async function pollUntil(broker: Broker, path: string, isReady: (items: Record<string, unknown>[]) => boolean) {
  for (const deadline = Date.now() + 30_000; Date.now() < deadline; await sleep(200)) {
    if (isReady((await callApi(broker, 'GET', path)).body)) return
  }
  throw new Error(`the broker did not report the expected statistics at ${path}`)
}
