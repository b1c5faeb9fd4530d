// @versions 4.2.5

import {mkdirSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import * as fc from 'fast-check'
import {afterAll, describe, expect, it} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import {expectToRestore} from '../../helpers/live/restore.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

const directory = mkdtempSync(join(tmpdir(), 'topologies-'))
afterAll(() => rmSync(directory, {recursive: true}))

const vhosts = ['one', 'two/ä']
afterAll(async () => {
  for (const name of vhosts) await callApi(broker, 'DELETE', `/vhosts/${encodeURIComponent(name)}`)
})

const vhost = fc.constantFrom(...vhosts)
const queueNames = ['q', 'q/1', 'a "b" ü', 'x.y', '%2f']
const exchangeNames = ['e', 'e/1', 'ü ö', '${x}']

const queue = fc.record({
  vhost,
  name: fc.constantFrom(...queueNames),
  type: fc.constantFrom('classic', 'quorum', 'stream'),
  arguments: fc.record({'x-max-length-bytes': fc.integer({min: 1, max: 3})}, {requiredKeys: []}),
})
const exchange = fc.record(
  {
    vhost,
    name: fc.constantFrom(...exchangeNames),
    type: fc.constantFrom('direct', 'fanout', 'topic', 'headers'),
    durable: fc.boolean(),
    arguments: fc.record({'alternate-exchange': fc.constantFrom('e', 'amq.fanout')}, {requiredKeys: []}),
  },
  {requiredKeys: ['vhost', 'name', 'type']},
)
const policy = fc.record({
  vhost,
  name: fc.constantFrom('p', 'p/2'),
  pattern: fc.constantFrom('^q', '.*'),
  definition: fc.record(
    {'message-ttl': fc.integer({min: 1, max: 3}), 'max-length': fc.constant(9)},
    {requiredKeys: ['message-ttl']},
  ),
  priority: fc.integer({min: 0, max: 2}),
  'apply-to': fc.constantFrom('all', 'queues', 'exchanges'),
})
const operatorPolicy = policy.map(({vhost, name, priority, pattern}) => ({
  vhost,
  component: 'operator_policy',
  name,
  value: {pattern, priority, definition: {'max-length': 5}, 'apply-to': 'queues'},
}))
const upstream = fc.record({
  vhost,
  component: fc.constant('federation-upstream'),
  name: fc.constantFrom('up', 'up 2'),
  value: fc.record(
    {uri: fc.constantFrom('amqp://a', 'amqp://b'), expires: fc.integer({min: 1, max: 3})},
    {requiredKeys: ['uri']},
  ),
})
const limits = vhost.map((vhost) => ({vhost, component: 'vhost-limits', name: 'limits', value: {'max-queues': 50}}))

interface Named {
  vhost: string
  name: string
}

/** Bindings whose source and destination exist. */
const bindingsOf = (exchanges: Named[], queues: Named[]) => {
  const pairs = exchanges.flatMap(({vhost, name: source}) =>
    queues.filter((each) => each.vhost === vhost).map(({name: destination}) => ({vhost, source, destination})),
  )
  if (pairs.length === 0) return fc.constant([])
  const extra = fc.record({
    routing_key: fc.constantFrom('', 'a.b', '%2f/#'),
    arguments: fc.constantFrom({}, {x: 1}, {x: 1.5}),
  })
  return fc.uniqueArray(
    fc.tuple(fc.constantFrom(...pairs), extra).map(([ends, rest]) => ({...ends, ...rest})),
    {maxLength: 6, selector: (binding) => JSON.stringify(binding)},
  )
}

const unique = <T extends object>(item: fc.Arbitrary<T>, maxLength: number) =>
  fc.uniqueArray(item, {
    maxLength,
    selector: (each) => {
      const {vhost, name, component} = each as Record<string, unknown>
      return JSON.stringify([vhost, name, component])
    },
  })

const topology = fc
  .tuple(
    unique(exchange, 5),
    unique(queue, 6),
    unique(policy, 3),
    unique(fc.oneof(operatorPolicy, upstream, limits), 4),
  )
  .chain(([exchanges, queues, policies, parameters]) =>
    bindingsOf(exchanges, queues).map((bindings) => ({
      vhosts: vhosts.map((name) => ({name})),
      // Without them an administrator can create queues, but not delete them.
      permissions: vhosts.map((vhost) => ({vhost, user: 'guest', configure: '.*', write: '.*', read: '.*'})),
      exchanges,
      queues,
      policies,
      parameters,
      bindings,
    })),
  )

/** What the API has of the two virtual hosts, apart from what every new one has. */
async function state() {
  const {body} = await callApi(broker, 'GET', '/definitions')
  const lists = ['exchanges', 'queues', 'policies', 'parameters', 'bindings'].map((category) => [
    category,
    body[category]
      .filter((item: Named) => vhosts.includes(item.vhost))
      .map(textOf)
      .sort(),
  ])
  return Object.fromEntries(lists)
}

const textOf = (value: unknown): string =>
  JSON.stringify(value, (_, item) =>
    item && typeof item === 'object' && !Array.isArray(item) ? Object.fromEntries(Object.entries(item).sort()) : item,
  )

const queuesIn = (topology: {queues: readonly Named[]}) =>
  topology.queues.map(({vhost, name}) => `${vhost} ${name}`).sort()

const everything = ['--prune', '--replace', '--allow-data-loss']

async function run(...argv: string[]) {
  const {stdout, stderr, exitCode} = await runRmqctl(broker, [...argv, '--formatter', 'json'], asRmqctl)
  return {exitCode, stderr, changes: JSON.parse(stdout || '{}').changes}
}

const unchanged = {exitCode: 0, stderr: '', changes: []}

type Topology = Record<string, readonly ({vhost: string} | {name: string})[]>

/** A directory with a file for each virtual host, which also lists what must be absent. */
const writeDirectory = (name: string, {vhosts: _, ...lists}: Topology) => {
  const path = join(directory, name)
  mkdirSync(path, {recursive: true})
  for (const [at, vhost] of vhosts.entries()) {
    const vhostLists = Object.entries(lists).map(([category, items]) => [
      category,
      items.filter((item) => 'vhost' in item && item.vhost === vhost),
    ])
    const content = {rmqctl: {vhost}, vhosts: [{name: vhost}], ...Object.fromEntries(vhostLists)}
    // A name such as `${x}` is not a reference.
    const text = JSON.stringify(content).replaceAll('${', () => '$${')
    writeFileSync(join(path, `${at}.json`), text)
  }
  return path
}

describe('any two topologies', () => {
  it('can replace each other, and the undo file restores the first one', async () => {
    const seed = Number(process.env.RMQCTL_TEST_SEED ?? 7)
    const numRuns = Number(process.env.RMQCTL_TEST_RUNS ?? 6)
    await fc.assert(
      fc.property(topology, topology, async (one, other) => {
        const [first, second, undo] = [
          writeDirectory('a', one),
          writeDirectory('b', other),
          join(directory, 'undo.json'),
        ]
        expect(await run('apply', ...everything, first)).toMatchObject({exitCode: 0, stderr: ''})
        expect(await run('diff', ...everything.slice(0, 1), first)).toEqual(unchanged)
        rmSync(undo, {force: true})
        const before = await state()
        expect(await run('apply', ...everything, '--undo-file', undo, second)).toMatchObject({exitCode: 0, stderr: ''})
        expect(await run('diff', '--prune', second)).toEqual(unchanged)
        const {body} = await callApi(broker, 'GET', '/definitions')
        const inScope = {queues: body.queues.filter((item: Named) => vhosts.includes(item.vhost))}
        expect(queuesIn(inScope)).toEqual(queuesIn(other))
        expect(await run('apply', '--replace', '--allow-data-loss', undo)).toMatchObject({exitCode: 0, stderr: ''})
        expect(await state()).toEqual(before)
        await expectToRestore(broker, vhosts)
      }),
      {seed, numRuns, endOnFailure: true},
    )
  })
})
