// @versions 3.13.7

import amqp from 'amqplib'
import * as fc from 'fast-check'
import {describe, expect, it} from 'vitest'
import type {Broker} from '../../helpers/broker/index.ts'
import {blue, configPath, green, runMigrate, useClusters} from '../../helpers/live/migration_clusters.ts'
import {drainQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {waitForConsumers} from '../../helpers/live/statistics.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {observeQueues} from './observed_behaviour.ts'

useClusters()

const optional = {requiredKeys: []}
const hours = fc.constantFrom(3_600_000, 7_200_000)
const overflow = fc.constantFrom('drop-head', 'reject-publish', 'reject-publish-dlx')
const maxLength = fc.constantFrom(2, 5)
const limits = {'max-length': maxLength, 'message-ttl': hours, expires: hours, overflow}
const mirroring = {'ha-mode': fc.constant('all')}
const deadLetters = {'dead-letter-exchange': fc.constantFrom('amq.fanout', 'amq.direct')}

/** Few keys, so that many policies have nothing but one that a queue type does not support. */
const someOf = (keys: Record<string, fc.Arbitrary<unknown>>, minLength: number) =>
  fc
    .tuple(fc.record(keys), fc.subarray(Object.keys(keys), {minLength, maxLength: 2}))
    .map(([values, names]) => Object.fromEntries(names.map((name) => [name, values[name]])))

const toPolicy = (keys: Record<string, fc.Arbitrary<unknown>>) =>
  fc.record({
    pattern: fc.constantFrom('.*', '^a', '^b', '1$'),
    priority: fc.integer({min: 0, max: 3}),
    'apply-to': fc.constantFrom('queues', 'queues', 'classic_queues', 'quorum_queues'),
    definition: fc.oneof(
      fc.record(mirroring),
      fc.tuple(someOf(keys, 1), fc.record(mirroring, optional)).map((parts) => Object.assign({}, ...parts)),
    ),
  })

const queueArguments = someOf({...limits, ...deadLetters, 'max-priority': fc.constant(3)}, 0).map((settings) =>
  Object.fromEntries(Object.entries(settings).map(([name, value]) => [`x-${name}`, value])),
)
const topology = fc.record({
  policies: fc.array(
    toPolicy({...limits, ...deadLetters, 'queue-mode': fc.constant('lazy'), 'delivery-limit': fc.constant(3)}),
    {minLength: 1, maxLength: 4},
  ),
  'operator-policies': fc.array(toPolicy(limits), {maxLength: 2}),
  queues: fc.record({a1: queueArguments, a2: queueArguments, b1: queueArguments, b2: queueArguments}),
})
type Topology = typeof topology extends fc.Arbitrary<infer T> ? T : never

async function build(vhost: string, {queues, ...policiesByKind}: Topology): Promise<void> {
  await createVhost(blue, vhost)
  for (const [kind, policies] of Object.entries(policiesByKind))
    for (const [index, policy] of policies.entries())
      await sendRequest(blue, 'PUT', `/${kind}/${vhost}/p${index}`, policy)
  for (const [name, args] of Object.entries(queues))
    await sendRequest(blue, 'PUT', `/queues/${vhost}/${name}`, {durable: true, arguments: args})
  await sendRequest(blue, 'PUT', `/queues/${vhost}/other`, {durable: true, arguments: {'x-queue-type': 'quorum'}})
}

const run = (broker: Broker, ...args: string[]) =>
  runRmqctl(broker, ['--config', configPath, ...args, '--allow-data-loss', '--formatter', 'json'], asRmqctl)
const migrate = (...args: string[]) => ['migrate', 'start', '--from', 'blue', '--to', 'green', ...args]

describe('with random policies, operator policies and arguments', {timeout: 900_000}, () => {
  it.for([
    ['convert_queues', () => blue, ['convert_queues']],
    ['migrate --queue-type quorum', () => green, migrate('--queue-type', 'quorum')],
    ['migrate', () => green, migrate()],
  ] as const)('%s changes only what its plan lists', async ([, getTarget, args]) => {
    const seed = Number(process.env.RMQCTL_TEST_SEED ?? 1)
    const samples = await fc.sample(topology, {seed, numRuns: process.env.RMQCTL_TEST_FULL ? 60 : 15})
    for (const [index, sample] of samples.entries()) await build(`v${index}`, sample)
    const before = await Promise.all(samples.map((_, index) => observeQueues(blue, `v${index}`)))

    const target = getTarget()
    const {exitCode, stdout, stderr} = await run(target, ...args, ...(target === blue ? ['--all-vhosts'] : []))
    expect(exitCode, `seed ${seed}: ${stdout}${stderr}`).toBe(0)
    // The shovels would take the messages that show how a queue behaves.
    for (const {vhost, name} of await sendRequest(target, 'GET', '/parameters/shovel'))
      await sendRequest(target, 'DELETE', `/parameters/shovel/${vhost}/${name}`)
    for (const {vhost, name} of await sendRequest(target, 'GET', '/operator-policies'))
      if (name.startsWith('rmqctl-')) await sendRequest(target, 'DELETE', `/operator-policies/${vhost}/${name}`)
    const after = await Promise.all(samples.map((_, index) => observeQueues(target, `v${index}`)))

    const changes: {kind: string; vhost: string; name: string; behaviour: {feature: string}[]}[] =
      JSON.parse(stdout).changes
    for (const [index, sample] of samples.entries())
      for (const [name, {probe, ...settings}] of Object.entries(before[index] ?? {})) {
        const change = changes.find((each) => each.kind === 'queue' && each.vhost === `v${index}` && each.name === name)
        const listed = change?.behaviour.map(({feature}) => feature) ?? []
        // Only an operator policy, or a policy that the user has made for quorum queues, may change a limit.
        const isAvoidable =
          sample['operator-policies'].length === 0 && sample.policies.every((policy) => policy['apply-to'] === 'queues')
        if (isAvoidable)
          expect(listed.filter((feature) => /^(max-length|message-ttl|expires|dead-letter)/.test(feature))).toEqual([])
        const unlisted = Object.entries(settings).filter(([setting]) => !listed.includes(setting))
        const mayProbeDiffer = listed.includes('max-length') || listed.includes('overflow')
        expect(after[index]?.[name], `seed ${seed}, ${name} of ${JSON.stringify(sample)}`).toMatchObject({
          ...Object.fromEntries(unlisted),
          ...(!mayProbeDiffer && {probe}),
        })
      }
  })
})

describe('migrate', {timeout: 300_000}, () => {
  it('switch --gradual forwards only what the consumers on the old cluster do not take', async ({onTestFinished}) => {
    await createVhost(blue, 'gradual')
    await sendRequest(blue, 'PUT', '/queues/gradual/jobs', {durable: true})
    const connection = await amqp.connect(`${blue.amqpUrl}/gradual`)
    onTestFinished(() => connection.close())
    const channel = await connection.createConfirmChannel()
    const onBlue: string[] = []
    await channel.prefetch(10)
    await channel.consume('jobs', (message) => onBlue.push(String(message?.content)))

    expect(await runMigrate('start')).toMatchObject({exitCode: 0})
    expect(await runMigrate('switch', '-p', 'gradual', '--gradual', 'jobs')).toMatchObject({exitCode: 0})
    const ids = Array.from({length: 30}, (_, index) => String(index))
    for (const id of ids) channel.sendToQueue('jobs', Buffer.from(id))
    await channel.waitForConfirms()

    const onGreen: string[] = []
    const collect = async () => {
      onGreen.push(...(await drainQueue(green, 'gradual', 'jobs')))
      return {onBlue, onGreen}
    }
    await expect.poll(collect).toEqual({onBlue: ids.slice(0, 10), onGreen: ids.slice(10)})
  })

  it('does not connect a queue whose rejected messages the new cluster would drop', async () => {
    await createVhost(blue, 'rejecting')
    const limits = {'x-queue-type': 'quorum', 'x-delivery-limit': 5, 'x-max-length': 10, 'x-overflow': 'reject-publish'}
    await sendRequest(blue, 'PUT', '/queues/rejecting/jobs', {durable: true, arguments: limits})
    expect(await runMigrate('start')).toEqual({exitCode: 3, text: expect.stringContaining('at delivery-limit 5')})
    expect(await sendRequest(green, 'GET', '/parameters/shovel/rejecting')).toEqual([])
  })

  it('does not switch a queue until the new cluster has all of its dead-letter bindings', async () => {
    await createVhost(blue, 'keys')
    await sendRequest(blue, 'PUT', '/queues/keys/dead', {durable: true})
    await sendRequest(blue, 'PUT', '/queues/keys/jobs', {
      durable: true,
      arguments: {'x-dead-letter-exchange': 'amq.direct'},
    })
    await sendRequest(blue, 'POST', '/bindings/keys/e/amq.fanout/q/jobs', {})
    const bind = (key: string) => sendRequest(blue, 'POST', '/bindings/keys/e/amq.direct/q/dead', {routing_key: key})
    await bind('a')
    expect(await runMigrate('start')).toMatchObject({exitCode: 0})
    await bind('b')
    expect(await runMigrate('switch', '-p', 'keys', 'jobs')).toEqual({
      exitCode: 2,
      text: expect.stringContaining("routing key 'b'"),
    })
    expect(await runMigrate('start')).toMatchObject({exitCode: 0})
    expect(await runMigrate('switch', '-p', 'keys', 'jobs')).toMatchObject({exitCode: 0})
  })

  it('does not switch an expiring queue away from its only consumers', async ({onTestFinished}) => {
    await createVhost(blue, 'expiring')
    await sendRequest(blue, 'PUT', '/queues/expiring/jobs', {durable: true, arguments: {'x-expires': 600_000}})
    const connection = await amqp.connect(`${blue.amqpUrl}/expiring`)
    onTestFinished(() => connection.close())
    await (await connection.createChannel()).consume('jobs', () => {})
    await waitForConsumers(blue, 'expiring', ['jobs'])
    expect(await runMigrate('start')).toMatchObject({exitCode: 0})
    expect(await runMigrate('switch', '-p', 'expiring', 'jobs')).toEqual({
      exitCode: 2,
      text: expect.stringContaining('unused for 10 minutes'),
    })
  })

  it('names the limit when a message is too large for the new cluster, and loses nothing', async () => {
    await createVhost(blue, 'large')
    await sendRequest(blue, 'PUT', '/queues/large/files', {durable: true})
    const connection = await amqp.connect(`${blue.amqpUrl}/large`)
    const channel = await connection.createConfirmChannel()
    for (const size of [17 * 1024 ** 2, 1]) channel.sendToQueue('files', Buffer.alloc(size, 'x'))
    await channel.waitForConfirms()
    await connection.close()

    expect((await runMigrate('start')).text).toContain('the new cluster rejects messages above 16 MiB')
    await runMigrate('switch', '-p', 'large', 'files')
    await expect
      .poll(async () => (await runMigrate('status')).text)
      .toMatch(/'files' .* are not being forwarded: .*max_message_size of 16 MiB/)
    expect(await runMigrate('switch', '-p', 'large', '--rollback', 'files')).toMatchObject({exitCode: 0})
    const sizes = new Set<number>()
    const collect = async () => {
      for (const {length} of await drainQueue(blue, 'large', 'files')) sizes.add(length)
      return [...sizes].sort()
    }
    await expect.poll(collect).toEqual([1, 17 * 1024 ** 2])
  })
})
