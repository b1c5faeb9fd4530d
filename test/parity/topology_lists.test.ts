import type {ChannelModel} from 'amqplib'
import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {canPrintListsAsCsv, compareOutcomes, compareRows, compareRowsOn} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {buildRouting, removeRouting, routingVhosts} from '../helpers/live/topology.ts'

let connections: ChannelModel[] = []

beforeAll(async () => {
  connections = await buildRouting(broker)
})

afterAll(async () => {
  for (const connection of connections) await connection.close()
  await removeRouting(broker)
})

const formatters = ['table', 'json', 'json_stream', 'csv', 'erlang', 'string']
const inVhost = ['-p', routingVhosts.special]
const inPlain = ['-p', routingVhosts.plain]

/** The columns without pids. If types cannot be distinguished in JSON, also without arguments. */
const columns = {
  list_exchanges: ['name', 'type', 'durable', 'auto_delete', 'internal', 'policy'],
  list_bindings: ['source_name', 'source_kind', 'destination_name', 'destination_kind', 'routing_key'],
  list_consumers: ['queue_name', 'consumer_tag', 'ack_required', 'prefetch_count', 'active', 'activity_status'],
}

const lists = [
  ...Object.entries(columns).flatMap(([command, names]) => [
    [command, ...inVhost, ...names],
    [command, ...inPlain, ...names, 'arguments'],
  ]),
  ['list_policies', ...inVhost],
]

/** Virtual hosts that have little or nothing in them, or do not exist. */
const sparseVhosts = [routingVhosts.unaddressable, routingVhosts.empty, 'no such vhost', '', '.']

/** Command lines that vary rows, banners and headers. */
const variations = [
  ['-q', 'list_exchanges', ...inVhost],
  ['list_bindings', '-s', ...inPlain],
  ['list_consumers', ...inVhost, 'queue_name', 'consumer_tag', '--no-table-headers'],
  ['--pad-to-header', 'list_consumers', ...inVhost, 'queue_name', 'consumer_tag'],
  ['list_policies', ...inVhost, '-qs'],
  ...[...Object.keys(columns), 'list_policies'].map((command) => [command, ...inVhost, '--dry-run']),
  ...sparseVhosts.flatMap((vhost) => [
    ...Object.entries(columns).map(([command, names]) => [command, '-p', vhost, ...names]),
    ['list_policies', '-p', vhost],
    ['list_bindings', '-p', vhost, '--formatter', 'json'],
    ['list_policies', '-p', vhost, '--formatter', 'json'],
  ]),
  ['list_exchanges', ...inVhost],
  ...(canPrintListsAsCsv ? [['list_bindings', ...inPlain, '--formatter', 'CSV']] : []),
  ['list_policies', '-p', routingVhosts.empty, '--formatter', 'csv'],
  ['list_exchanges', ...inVhost, 'type,name', ' durable '],
  ['list_bindings', ...inVhost, 'routing_key,', 'routing_key', ',source_name'],
  ['list_consumers', ...inVhost, 'active,active', '--', 'queue_name'],
  ['list_bindings', `--vhost=${routingVhosts.special}`, 'routing_key', '-t', '9'],
  ['list_exchanges', 'nosuch,name', 'alsonot'],
  ['list_bindings', 'source'],
  ['list_consumers', 'pid'],
  ['list_policies', 'name'],
  ['list_policies', '-t', '0'],
]

/** amqplib sends a value of type void as the string "undefined". */
const unquoteUndefined = (text: string) => text.replace(/"{1,2}undefined"{1,2}/g, 'undefined')

/** The formatters erlang and string print the consumers of a queue together. This sorts the groups. */
const groups = (text: string) =>
  text
    .replace(/\[\[\[[\s\S]*\]\]\]/, (term) =>
      term
        .replace(/\n +/g, '')
        .slice(1, -1)
        .split(/(?<=\]\]),(?=\[\[)/)
        .sort()
        .join('\n'),
    )
    .replace(/^\[\[(.*)\]\]$/gm, (_, rows: string) =>
      rows
        .split(/\],\s*\[/)
        .sort()
        .join('\n'),
    )

const hasLists = (args: string[]) => args.includes('arguments') || (args[0] === 'list_bindings' && args.length < 6)

const isComparable = (formatter: string, args: string[]) => canPrintListsAsCsv || formatter !== 'csv' || !hasLists(args)

describe('side by side: lists of a topology', () => {
  for (const formatter of formatters) {
    compareRows(
      broker,
      lists
        .filter((args) => isComparable(formatter, args))
        .map((args) => ({
          args: [...args, '--formatter', formatter],
          normalize: groups,
        })),
    )
  }

  compareRows(
    broker,
    variations.map((args) => ({args})),
  )

  for (const formatter of ['table', 'csv']) {
    for (const list of [
      ['list_exchanges', ...inVhost, 'name', 'arguments'],
      ['list_bindings', ...inVhost],
      ['list_consumers', ...inVhost, 'queue_name', 'consumer_tag', 'arguments'],
    ].filter((list) => isComparable(formatter, list))) {
      it(`${list.join(' ')} prints arguments of every type as ${formatter}, which shows no types`, async () => {
        const args = [...list, '--formatter', formatter]
        const {stdout} = await compareRowsOn(broker, {args, normalize: unquoteUndefined})
        expect(stdout).toContain('x-whole-double')
      })
    }
  }

  // They are also commands of rabbitmq-diagnostics.
  compareRows(
    broker,
    [['list_exchanges'], ['list_bindings'], ['list_consumers', 'queue_name']].map(([command = '', ...columns]) => ({
      tool: 'rabbitmq-diagnostics',
      args: [command, ...inPlain, ...columns],
    })),
  )

  it('sorts the rows by name', async () => {
    for (const args of [
      ['list_exchanges', 'name'],
      ['list_bindings', 'source_name', 'destination_name', 'destination_kind', 'routing_key'],
      ['list_consumers', 'queue_name', 'consumer_tag'],
    ]) {
      const {stdout} = await runRmqctl(broker, ['-s', ...args, ...inVhost, '--formatter', 'json_stream'])
      const keys = stdout
        .split('\n\n')
        .filter(Boolean)
        .map((row) => Buffer.from(Object.values(JSON.parse(row)).join('\0')))
      expect(keys.length).toBeGreaterThan(10)
      expect(keys.toSorted(Buffer.compare)).toEqual(keys)
    }
  })
})

describe('what the API lacks', () => {
  it('list_consumers prints only the node of a pid', async () => {
    const {exitCode, stdout, stderr} = await runRmqctl(broker, ['list_consumers', ...inPlain], asRmqctl)
    expect(stdout).toMatch(/^q\t<[^>]+@localhost>\tt\ttrue\t0\ttrue\t\[\{"x-priority",2\},\{"x-rate",true\}\]$/m)
    expect(stderr).toBe('')
    expect(exitCode).toBe(0)
  })

  it('list_bindings prints integers as long and floats as double', async () => {
    const {stdout} = await runRmqctl(broker, ['list_bindings', ...inVhost, 'arguments', '--formatter', 'json'])
    expect(stdout).toMatch(/\["x-byte","long",-5\].*\["x-float","double",0.5\].*\["x-int","long",70000\]/)
  })
})

describe('side by side: queues that all respond', () =>
  compareOutcomes(
    broker,
    [[], ['name', 'durable'], ['--queue-timeout', '5'], ['--local'], ['--formatter', 'json'], ['--silent']].map(
      (options) => ({
        args: ['list_unresponsive_queues', ...inPlain, ...options],
      }),
    ),
  ))
