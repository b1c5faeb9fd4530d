import type {ConfirmChannel} from 'amqplib'
import * as fc from 'fast-check'
import {expect} from 'vitest'
import {hasStaleCounts} from '../../../src/model/queue_counts.ts'

import {evalErlang} from '../../helpers/live/tools.ts'
import type {BrokerPair} from './broker_pair.ts'
import {type Model, passwords, queueNames, typeOf, usernames, type VhostModel, vhostNames} from './model.ts'
import {type Reader, readers} from './reads.ts'

/** The random values of a step. Each action uses some of them. */
const operands = fc.record({
  vhost: fc.constantFrom(...vhostNames),
  user: fc.constantFrom(...usernames),
  password: fc.constantFrom(...passwords),
  queue: fc.constantFrom(...queueNames),
  count: fc.integer({min: 1, max: 9}),
  pattern: fc.constantFrom('.*', '^classic', 'a$', '^amq'),
  tags: fc.array(fc.constantFrom('monitoring', 'a', 'b'), {maxLength: 3}),
})

type Operands = typeof operands extends fc.Arbitrary<infer Value> ? Value : never

interface Action {
  describe(operands: Operands): string
  isValid?: (operands: Operands, model: Model) => boolean
  run(operands: Operands, model: Model, brokerPair: BrokerPair): Promise<void>
}

/** An action, then at once a read with both tools, then a comparison of the definitions. */
const step = (reader: Reader, action: Action): fc.Arbitrary<fc.AsyncCommand<Model, BrokerPair>> =>
  fc.tuple(operands, reader).map(([values, chooseRead]) => ({
    check: (model) => action.isValid?.(values, model) ?? true,
    async run(model, brokerPair) {
      await action.run(values, model, brokerPair)
      await brokerPair.read(chooseRead(values.vhost, model))
      await brokerPair.compareDefinitions()
      brokerPair.counts.steps++
    },
    toString: () => `\n${action.describe(values)}`,
  }))

/** A command, which may fail, for example for lack of a user. @param onSuccess updates the model */
const command = (toArgs: (operands: Operands) => string[], onSuccess?: Action['run']): Action => ({
  describe: (values) => toArgs(values).join(' '),
  async run(values, model, brokerPair) {
    if (await brokerPair.write(toArgs(values))) await onSuccess?.(values, model, brokerPair)
  },
})

const vhostOf = ({vhost}: Operands, model: Model) => model.vhosts.get(vhost) as VhostModel
const hasVhost = ({vhost}: Operands, model: Model) => model.vhosts.has(vhost)
const hasClient = (values: Operands, model: Model) =>
  hasVhost(values, model) && vhostOf(values, model).clients.length > 0
const hasQueue = (values: Operands, model: Model) =>
  hasClient(values, model) && vhostOf(values, model).queues.has(values.queue)

const amqpAction = (
  name: string,
  isValid: typeof hasQueue,
  act: (channel: ConfirmChannel, operands: Operands, vhost: VhostModel) => Promise<unknown>,
): Action => ({
  describe: ({vhost, queue, count}) => `AMQP ${name} ${JSON.stringify([vhost, queue, count])}`,
  isValid,
  async run(values, model) {
    const vhost = vhostOf(values, model)
    for (const {channel} of vhost.clients.at(-1) ?? []) await act(channel, values, vhost)
  },
})

/** The broker records and ends a connection after it has replied. Until then, even two calls of rabbitmqctl disagree. */
async function awaitConnectionCount(model: Model, brokerPair: BrokerPair): Promise<void> {
  const count = [...model.vhosts.values()].flatMap(({clients}) => clients).length
  const expression = '{length(rabbit_networking:connections()), length(rabbit_connection_tracking:list())}'
  for (const broker of brokerPair.brokers)
    await expect.poll(() => evalErlang(broker, expression)).toBe(`{${count},${count}}`)
}

const connect: Action = {
  describe: ({vhost}) => `AMQP connect ${vhost}`,
  isValid: (values, model) => hasVhost(values, model) && vhostOf(values, model).clients.length < 2,
  async run(values, model, brokerPair) {
    vhostOf(values, model).clients.push(await brokerPair.connect(values.vhost))
    await awaitConnectionCount(model, brokerPair)
  },
}

const disconnect: Action = {
  describe: ({vhost}) => `AMQP disconnect ${vhost}`,
  isValid: hasClient,
  async run(values, model, brokerPair) {
    for (const {connection} of vhostOf(values, model).clients.pop() ?? []) await connection.close()
    await awaitConnectionCount(model, brokerPair)
  },
}

const closeAll = command(
  ({vhost}) => ['close_all_connections', '-p', vhost, 'bye'],
  async ({vhost}, model, brokerPair) => {
    model.vhosts.get(vhost)?.clients.splice(0)
    await awaitConnectionCount(model, brokerPair)
  },
)

/** Only one virtual host has a quorum queue, so that the counts in the other are always read without a wait. */
const declare = amqpAction(
  'declare',
  (values, model) => hasClient(values, model) && (typeOf(values.queue) === 'classic' || values.vhost !== '/'),
  (channel, {queue}, {queues}) => {
    queues.add(queue)
    return channel.assertQueue(queue, {arguments: {'x-queue-type': typeOf(queue)}})
  },
)

const publish = amqpAction(
  'publish',
  (values, model) => hasQueue(values, model) && !model.hasAlarm,
  (channel, {queue, count}) => {
    for (let id = 0; id < count; id++) channel.sendToQueue(queue, Buffer.from(`${id}`))
    return channel.waitForConfirms()
  },
)

const consume = amqpAction('consume', hasQueue, async (channel, {queue, count}) => {
  await channel.prefetch(count)
  await channel.consume(queue, () => {})
})

const get = amqpAction('get', hasQueue, (channel, {queue}) => channel.get(queue, {noAck: true}))
const bind = amqpAction('bind', hasQueue, (channel, {queue, count}) =>
  channel.bindQueue(queue, 'amq.topic', `k.${count}`),
)

const alarm = '{resource_limit, memory, node()}'

async function setAlarm(isRaised: boolean, model: Model, brokerPair: BrokerPair): Promise<void> {
  model.hasAlarm = isRaised
  const call = isRaised ? `set_alarm({${alarm}, []})` : `clear_alarm(${alarm})`
  for (const broker of brokerPair.brokers) await evalErlang(broker, `rabbit_alarm:${call}`)
}

const changeAlarm: Action = {
  describe: ({count}) => (count <= 3 ? 'raise an alarm' : 'clear the alarm'),
  run: ({count}, model, brokerPair) => setAlarm(count <= 3, model, brokerPair),
}

/** Adds a virtual host that the AMQP clients may use. */
async function addVhost(vhost: string, model: Model, brokerPair: BrokerPair): Promise<void> {
  await brokerPair.write(['add_vhost', vhost])
  await brokerPair.read({args: ['list_permissions', '-p', vhost]})
  await brokerPair.write(['set_permissions', '-p', vhost, 'guest', '.*', '.*', '.*'])
  if (!model.vhosts.has(vhost)) model.vhosts.set(vhost, {queues: new Set(), clients: []})
}

const deleteVhost = command(
  ({vhost}) => ['delete_vhost', vhost],
  async ({vhost}, model, brokerPair) => {
    model.vhosts.delete(vhost)
    await awaitConnectionCount(model, brokerPair)
  },
)

const deleteQueue: Action = {
  describe: ({vhost, queue}) => `delete_queue -p ${vhost} ${queue}`,
  async run({vhost, queue}, model, brokerPair) {
    // The output has the count.
    await brokerPair.write(['delete_queue', '-p', vhost, queue], hasStaleCounts({type: typeOf(queue)}))
    model.vhosts.get(vhost)?.queues.delete(queue)
  },
}

/** Policies differ in priority, since the broker breaks a tie arbitrarily. */
const policyActions = (kind: string) => [
  command(({vhost, pattern, count}) => {
    const definition = JSON.stringify(count % 3 === 0 ? {'message-ttl': 36e5} : {'max-length': count * 100})
    return [`set_${kind}`, '-p', vhost, '--priority', `${count % 2}`, `p${count % 2}`, pattern, definition]
  }),
  command(({vhost, count}) => [`clear_${kind}`, '-p', vhost, `p${count % 2}`]),
]

const stepsFor = (reader: Reader, ...actions: Action[]) => actions.map((action) => step(reader, action))

/** An action that is listed several times is chosen more often. */
export const steps = [
  ...stepsFor(readers.connections, connect, connect, connect, disconnect, closeAll),
  ...stepsFor(readers.queues, declare, declare, declare, publish, publish, publish, publish, publish, get, deleteQueue),
  ...stepsFor(
    readers.queues,
    command(({vhost, queue}) => ['purge_queue', '-p', vhost, queue]),
  ),
  ...stepsFor(readers.consumers, consume, consume),
  ...stepsFor(readers.bindings, bind),
  ...stepsFor(readers.alarms, changeAlarm, changeAlarm),
  ...stepsFor(readers.policies, ...policyActions('policy'), ...policyActions('operator_policy')),
  ...stepsFor(
    readers.vhosts,
    {
      describe: ({vhost}) => `add_vhost ${vhost}`,
      run: ({vhost}, model, brokerPair) => addVhost(vhost, model, brokerPair),
    },
    {...deleteVhost, isValid: ({count}) => count <= 2},
    command(({vhost, tags}) => ['set_vhost_tags', vhost, ...tags]),
  ),
  ...stepsFor(
    readers.users,
    command(({user, password}) => ['add_user', user, password]),
    command(({user, password}) => ['change_password', user, password]),
    command(({user, count}) => [count <= 4 ? 'delete_user' : 'clear_password', user]),
    command(({user, tags}) => ['set_user_tags', user, ...tags]),
    command(({user, count}) => ['set_user_limits', user, `{"max-channels":${count}}`]),
  ),
  ...stepsFor(
    readers.permissions,
    command(({vhost, user, pattern}) => ['set_permissions', '-p', vhost, user, pattern, '', '.*']),
    command(({vhost, user, pattern}) => ['set_topic_permissions', '-p', vhost, user, 'amq.topic', pattern, '']),
    command(({vhost, user, count}) => [
      count <= 5 ? 'clear_permissions' : 'clear_topic_permissions',
      '-p',
      vhost,
      user,
    ]),
  ),
  ...stepsFor(
    readers.parameters,
    command(({vhost, count}) => ['set_vhost_limits', '-p', vhost, `{"max-queues":${count * 10}}`]),
    command(({vhost}) => ['clear_vhost_limits', '-p', vhost]),
  ),
]

/** Resets both brokers to one user, and virtual hosts that each have a client and a queue. */
export async function reset(brokerPair: BrokerPair): Promise<Model> {
  const model: Model = {vhosts: new Map(), hasAlarm: false}
  await setAlarm(false, model, brokerPair)
  for (const user of usernames) await brokerPair.write(['delete_user', user])
  await brokerPair.write(['add_user', 'alice', 's3cret'])
  for (const vhost of vhostNames) await brokerPair.write(['delete_vhost', vhost])
  await awaitConnectionCount(model, brokerPair)
  for (const vhost of vhostNames) {
    await addVhost(vhost, model, brokerPair)
    for (const action of [connect, declare])
      await action.run({vhost, queue: 'classic.a'} as Operands, model, brokerPair)
  }
  return model
}
