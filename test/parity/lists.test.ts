import {stripVTControlCharacters} from 'node:util'

import type {ChannelModel} from 'amqplib'
import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import type {BrokerVersion} from '../helpers/broker/versions.ts'
import {canPrintListsAsCsv, compareRows, compareRowsOn} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {recordDifference, runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {buildTopology, removeTopology, specialVhost} from '../helpers/live/topology.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const version = inject('version')
const isOld = version.startsWith('3.')
let connection: ChannelModel

beforeAll(async () => {
  connection = await buildTopology(broker)
})

afterAll(async () => {
  await connection?.close()
  await removeTopology(broker)
})

const formatters = ['table', 'json', 'json_stream', 'csv', 'erlang', 'string']
const inVhost = ['-p', specialVhost]

/** All columns that the API has, except `arguments`, statistics that change, and those in `cannotAgree`. */
const columns = [
  'name durable auto_delete policy exclusive exclusive_consumer_tag messages_ready messages_unacknowledged messages',
  'messages_ready_ram messages_unacknowledged_ram messages_ram messages_persistent message_bytes message_bytes_ready',
  'message_bytes_unacknowledged message_bytes_ram message_bytes_persistent head_message_timestamp consumers state type',
  'leader members online',
  ...(isOld ? [] : ['operator_policy']),
].flatMap((line) => line.split(' '))

const lists = [
  ['list_queues', ...inVhost],
  ['list_queues', ...inVhost, ...columns],
  ['list_queues', ...inVhost, 'messages,name', 'state'],
  ['list_queues', ...inVhost, 'name', 'type', 'durable', 'auto_delete', 'policy', 'exclusive'],
  ['list_queues', '-p', 'no such vhost'],
  ['list_queues', '-p', 'sbs_empty'],
  ['list_users'],
  ['list_vhosts'],
  ['list_vhosts', 'name', 'description', 'tags', 'default_queue_type', 'tracing', 'cluster_state'],
  ['list_permissions', ...inVhost],
  ['list_permissions', '-p', 'sbs_empty'],
  ['list_permissions', '-p', 'no such vhost'],
  ['list_user_permissions', 'sbs ä/b "c"'],
  ['list_user_permissions', 'sbs_nogrants'],
  ['list_user_permissions', 'no such user'],
]

/** Command lines that vary rows, banners and headers, in the default format. */
const variations = [
  ...['-q', '-s', '--no-table-headers', '--pad-to-header', '-qs', '--quiet=true', '--no-quiet'].flatMap((option) => [
    [option, 'list_queues', ...inVhost, 'name', 'messages', 'durable'],
    ['list_users', option],
    [option, 'list_vhosts'],
    ['list_permissions', option, ...inVhost],
  ]),
  ...['-q', '-s'].flatMap((option) =>
    ['json', 'csv', 'erlang'].map((format) => [option, 'list_users', '--formatter', format]),
  ),
  ['list_queues', `--vhost=${specialVhost}`, 'name,', 'name', ',durable,,'],
  ['list_queues', ...inVhost, ' name , messages '],
  ['-p', 'none', 'list_queues', ...inVhost],
  ['list_queues', ...inVhost, '--online'],
  ['list_queues', ...inVhost, '--offline'],
  ['list_queues', ...inVhost, '--online', '--offline'],
  ['list_queues', ...inVhost, '--local'],
  ['list_queues', ...inVhost, '-t', '5', '--', 'name'],
  ['list_queues', ...inVhost, '-t5', '--formatter', 'JSON'],
  ['list_queues', '-p', ''],
  ['list_queues', '-p', '..'],
  ['list_queues', '-p', '.'],
  ['list_permissions', '-p', ''],
  ['list_permissions', '-p', '..'],
  ['list_user_permissions', ''],
  ['list_user_permissions', '..'],
  ['list_users', '--dry-run'],
  ['list_queues', '--dry-run', '-p', 'x'],
  ['list_queues', '-t', '0'],
  ...(isOld ? [] : [['list_queues', '-p', 'sbs_unsorted', 'name', 'arguments']]),
]

const hasLists = /\blist_users|^list_queues .* members|^list_vhosts .* tags/

const isComparable = (args: string[]) => canPrintListsAsCsv || !args.includes('csv') || !hasLists.test(args.join(' '))
const fit = formatters.filter((name) => canPrintListsAsCsv || name !== 'csv')

describe('side by side: lists', () => {
  for (const formatter of formatters) {
    const lines = lists.map((args) => [...args, '--formatter', formatter])
    compareRows(
      broker,
      lines.filter(isComparable).map((args) => ({args})),
    )
  }

  for (const formatter of fit) {
    it(`prints argument types that JSON can distinguish as ${formatter}`, async () => {
      const args = ['list_queues', '-p', 'sbs_arguments', 'name', 'arguments', '--formatter', formatter]
      const {stdout} = await compareRowsOn(broker, {args})
      expect(stdout).toContain('x-overflow')
    })
  }

  compareRows(
    broker,
    variations.filter(isComparable).map((args) => ({args})),
  )

  for (const formatter of fit.filter((name) => name === 'table' || name === 'csv')) {
    it(`prints arguments of every type as ${formatter}, which shows no types`, async () => {
      const args = ['list_queues', ...inVhost, 'name', 'arguments', '--formatter', formatter]
      // amqplib sends a value of type void as the string "undefined".
      const steady = (text: string) => text.replace(/"{1,2}undefined"{1,2}/g, 'undefined')
      await compareRowsOn(broker, {args, normalize: steady})
    })
  }

  it('sorts the rows by name', async () => {
    const {stdout} = await runRmqctl(broker, ['-s', 'list_queues', ...inVhost, 'messages', 'name'])
    const names = stdout
      .trimEnd()
      .split('\n')
      .map((row) => Buffer.from(row.slice(row.indexOf('\t') + 1)))
    expect(names.length).toBeGreaterThan(20)
    expect(names.toSorted(Buffer.compare)).toEqual(names)
  })
})

interface Difference {
  /** The first affected version. */
  since?: string
  reason: string
  /** default: every version */
  on?: BrokerVersion[]
  args: string[]
  rabbitmqctl: RegExp
  rmqctl: RegExp
  /** the exit code of rabbitmqctl (default: 0) */
  exitCode?: number
}

/** Data that the API lacks: the reason, the command line, and what each tool prints. */
const knownDifferences: Difference[] = [
  {
    reason: 'the API does not expose pids',
    args: ['pid', 'owner_pid'],
    rabbitmqctl: /^exclusive\t<[^>]+>\t<[^>]+>$/m,
    rmqctl: /^exclusive\t<[^>]+@localhost>\t<[^>]+@localhost>$/m,
  },
  {
    reason: 'statistics lag by several seconds, and some appear only after the first message',
    args: ['disk_reads', 'memory'],
    rabbitmqctl: /^tagged\t0\t\d+$/m,
    rmqctl: /^tagged\t\t\d*$/m,
  },
  {
    reason: 'the API does not preserve numeric types',
    args: ['arguments', '--formatter', 'json'],
    rabbitmqctl: /\["x-byte","byte",-5\].*\["x-float","float",0.5\].*\["x-int","signedint",70000\]/,
    rmqctl: /\["x-byte","long",-5\].*\["x-float","double",0.5\].*\["x-int","long",70000\]/,
  },
  {
    reason: 'the API sorts arguments by name',
    on: ['3.10.8'],
    args: ['arguments', '-p', 'sbs_unsorted'],
    rabbitmqctl: /^declared\t\[\{"x-z",1\},\{"x-a",2\}\]$/m,
    rmqctl: /^declared\t\[\{"x-a",2\},\{"x-z",1\}\]$/m,
  },
  {
    reason: 'other versions print an object even if it is empty',
    on: ['4.0.5'],
    args: ['effective_policy_definition', '--formatter', 'json'],
    rabbitmqctl: /"effective_policy_definition":\[\["message-ttl",60000000\]\]/,
    rmqctl: /"effective_policy_definition":\{"message-ttl":60000000\}/,
  },
  {
    reason: '4.x has no mirroring columns, which rmqctl keeps for older brokers',
    since: '4.0',
    args: ['slave_pids'],
    rabbitmqctl: /^$/,
    rmqctl: /^busy\t$/m,
    exitCode: 64,
  },
]

describe('a queue that has just been declared', () => {
  const counts = ['name', 'messages', 'consumers', 'policy', 'state', 'type', 'message_bytes']
  for (const type of ['classic', 'quorum', 'stream']) {
    for (const columns of [[], counts]) {
      it(`prints the counts of a new ${type} queue at once: list_queues ${columns.join(' ')}`, async () => {
        const declare = {durable: true, arguments: {'x-queue-type': type}}
        await callApi(broker, 'DELETE', '/queues/sbs_new/q')
        expect((await callApi(broker, 'PUT', '/queues/sbs_new/q', declare)).status).toBe(201)
        const args = ['list_queues', '-q', '-p', 'sbs_new', ...columns]
        // The comparison is polled, so it would not notice if the first output lacked the counts.
        const {stdout} = await runRmqctl(broker, args)
        expect(stdout).toMatch(/^q\t0/m)
        await compareRowsOn(broker, {args, contains: stdout})
      })
    }
  }

  beforeAll(async () => {
    await callApi(broker, 'PUT', '/vhosts/sbs_new', {})
    await callApi(broker, 'PUT', '/permissions/sbs_new/guest', {configure: '.*', write: '.*', read: '.*'})
  })
  afterAll(async () => {
    await callApi(broker, 'DELETE', '/vhosts/sbs_new')
  })
})

describe('known differences', () => {
  const applies = ({on = [version], since = version}: Difference) => on.includes(version) && isVersionAtLeast(since)
  for (const {reason, args, ...expected} of knownDifferences.filter(applies)) {
    it(`${args[0]}: ${reason}`, async () => {
      recordDifference(reason)
      const line = ['-q', 'list_queues', ...inVhost, 'name', ...args]
      const [rabbitmqctlResult, actual] = await Promise.all([runRabbitmqctl(broker, line), runRmqctl(broker, line)])
      expect(rabbitmqctlResult.stdout).toMatch(expected.rabbitmqctl)
      expect(actual.stdout).toMatch(expected.rmqctl)
      expect([rabbitmqctlResult.exitCode, actual.exitCode]).toEqual([expected.exitCode ?? 0, 0])
    })
  }

  it('pretty_table: prints the same cells, with other lines and separators', async () => {
    recordDifference('rabbitmqctl draws borders with terminal escape sequences, rmqctl with Unicode')
    const args = ['list_users', '--formatter', 'pretty_table']
    const [expected, actual] = await Promise.all([runRabbitmqctl(broker, args), runRmqctl(broker, args)])
    const cells = (line: string) => line.replace(/^[x│]|[x│]$| [x│] /g, '|').replace(/, |[ ]+/g, '')
    const rows = (text: string) =>
      stripVTControlCharacters(text)
        .split('\n')
        .filter((line) => !/^([jklmnqtuvw]*|[┌┬┐├┼┤└┴┘─]*)$/.test(line))
        .map(cells)
        .sort()
    expect(rows(actual.stdout)).toEqual(rows(expected.stdout))
  })
})
