import {stripVTControlCharacters} from 'node:util'

import {beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {startBroker} from '../helpers/broker/index.ts'
import {closeAllConnections, waitForBroker} from '../helpers/live/clients.ts'
import {
  compareOutcomes,
  joinStringLists,
  type KnownDifference,
  type ParityCase,
  pollComparison,
} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink, runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const version = inject('version')
const isOld = version === '3.10.8'
const hasTags = isVersionAtLeast('4.0.4')

/** Lines and fields that the API lacks. */
const beyond = isOld
  ? /^(OS|Crypto library|Enabled plugin file|Raft data directory): .*$/
  : !isVersionAtLeast('4.2')
    ? /^(OS|Crypto library): .*$/
    : /^(OS): .*$/
const missingFields = [
  'os',
  ...(isOld ? ['vm_memory_high_watermark_setting'] : []),
  'file_descriptors',
  'release_series_support_status',
]
const missingInOlder = isVersionAtLeast('4.3') ? [] : ['crypto_lib_version']
const missingInOldest = isOld ? ['enabled_plugin_file', 'raft_data_directory'] : []

/** Sorts lines that rabbitmqctl prints in no order, and removes values that change or that only one tool has. */
function steady(text: string): string {
  const lines = stripVTControlCharacters(text)
    // 4.0.5 prints a leftover line for debugging.
    .replace('...\n[]\n', '...\n')
    .replace(/^\[\]\n/, '')
    .split('\n')
    .map((line) =>
      line
        .replace(/^(Uptime.*|Erlang processes|Scheduler run queue|Total memory used|Free disk space): .*/, '$1: …')
        .replace(/^(Memory high watermark setting): .*(, computed to.*)/, isOld ? '$1: …$2' : '$&')
        .replace(/^(Total): .*(, limit.*)/, '$1: …$2')
        .replace(/^([a-z_]+): [\d.e-]+ (\w+) \(.*%\)$/, '$1: … $2')
        .replace(beyond, '$1: …'),
    )
  const sorted = (pattern: RegExp) => lines.filter((line) => pattern.test(line)).sort()
  const [plugins, categories] = [/^ \* [a-z0-9_]+$/, /^[a-z_]+: … /].map(sorted) as [string[], string[]]
  return lines
    .map((line) => {
      if (/^ \* [a-z0-9_]+$/.test(line)) return plugins.shift()
      return /^[a-z_]+: … /.test(line) ? categories.shift() : line
    })
    .join('\n')
}

/** The sections for which the API has every line. */
const inFull = new Set(
  ['Config files', 'Log file(s)', 'Alarms', 'Tags', 'Free Disk Space', 'Totals', 'Listeners'].concat(
    isOld ? [] : ['Plugins', 'Data directory'],
  ),
)
const heading =
  /^(?:Runtime|Plugins|Data directory|Config files|Log file\(s\)|Alarms|Tags|Memory|File Descriptors|Free Disk Space|Totals|Listeners)$/gm

type Section = [name: string, body: string]

/** Splits the output by headings. The part before the first heading is the banner. */
function sectionsOf(text: string): Section[] {
  const names = ['', ...(text.match(heading) ?? [])]
  const bodies = text.split(heading)
  return names.map((name, i) => [name, bodies[i] ?? ''])
}

// The node reports some data late: its start, and connections that another file has just closed.
beforeAll(async () => {
  await closeAllConnections(broker)
  await waitForBroker('have statistics', async () => {
    const [{uptime, sockets_used}] = (await callApi(broker, 'GET', '/nodes')).body
    if (uptime === undefined || isVersionAtLeast('4.0')) return uptime !== undefined
    return (await runRabbitmqctl(broker, ['status', '-q'])).stdout.includes(`Sockets: ${sockets_used}, `)
  })
})

describe('status', () => {
  compareOutcomes(broker, [
    {args: ['status'], normalize: steady},
    {args: ['status', 'surplus']},
    {args: ['status', '--unit', 'bogus']},
    {args: ['status', '--dry-run']},
  ])

  for (const [tool, ...options] of [
    ['rabbitmqctl', '-q'],
    ['rabbitmqctl', '-s'],
    ['rabbitmqctl', '--formatter', 'table'],
    ['rabbitmqctl', '-n', broker.node],
    ...['bytes', 'KB', 'mb', 'TB', ...(isVersionAtLeast('3.13') ? ['gib'] : [])].map((unit) => [
      'rabbitmqctl',
      '--unit',
      unit,
    ]),
    ['rabbitmq-diagnostics'],
  ] as [string, ...string[]][]) {
    it(`${tool} status ${options.join(' ')} prints the same sections, if the API has all their data`, () =>
      pollComparison(async () => {
        const args = ['status', ...options]
        const [rmqctlOutcome, rabbitmqctlOutcome] = await Promise.all([
          runRmqctl(broker, args, {link: createToolLink(tool)}),
          runRabbitmqctl(broker, args, {tool}),
        ])
        const [actual, expected] = [rmqctlOutcome, rabbitmqctlOutcome].map(({stdout}) =>
          sectionsOf(steady(stdout)),
        ) as [Section[], Section[]]
        const whole = (sections: Section[]) => sections.filter(([name]) => name === '' || inFull.has(name))
        expect(whole(actual)).toEqual(whole(expected))
        expect(whole(actual).length).toBeGreaterThan(isOld ? 6 : hasTags ? 9 : 8)
        expect(actual.map(([name]) => name)).toEqual(expected.map(([name]) => name))
        expect(rmqctlOutcome.exitCode).toBe(rabbitmqctlOutcome.exitCode)
      }))
  }

  it('status --formatter json prints the keys of rabbitmqctl, and the values that the API has', () =>
    pollComparison(async () => {
      const args = ['status', '--formatter', 'json']
      const [rmqctlOutcome, rabbitmqctlOutcome] = await Promise.all([
        runRmqctl(broker, args),
        runRabbitmqctl(broker, args),
      ])
      const [actual, expected] = [rmqctlOutcome, rabbitmqctlOutcome].map(({stdout}) =>
        JSON.parse(stdout.split('\n').at(-2) ?? ''),
      ) as [Record<string, unknown>, Record<string, unknown>]
      expect(Object.keys(actual)).toEqual(expect.arrayContaining(Object.keys(expected)))
      const moving = [
        'memory',
        'disk_free',
        'uptime',
        'run_queue',
        'processes',
        ...missingFields,
        ...missingInOlder,
        ...missingInOldest,
      ]
      for (const [key, value] of Object.entries(expected).filter(([key]) => !moving.includes(key))) {
        // If rabbitmqctl has joined the names, only their characters can be sorted.
        const toItems = (list: unknown) => (typeof value === 'string' ? [...[list].flat().join('')] : list)
        const sort = (list: unknown) => (key === 'active_plugins' ? (toItems(list) as string[]).toSorted() : list)
        const normalize = (field: unknown) => JSON.parse(joinStringLists(JSON.stringify({[key]: sort(field)})))
        expect(normalize(actual[key])).toEqual(normalize(value))
      }
      const kinds = (object: unknown) =>
        Object.fromEntries(Object.entries(object as object).map(([k, v]) => [k, typeof v]))
      for (const key of ['memory', 'processes']) expect(kinds(actual[key])).toEqual(kinds(expected[key]))
      if (isOld) {
        expect(Object.keys(actual)).toEqual(Object.keys(expected))
        const {total_used, ...files} = expected.file_descriptors as Record<string, number>
        expect(actual.file_descriptors).toMatchObject(files)
        expect(total_used).toBeTypeOf('number')
      }
    }))

  /** Splits an Erlang term into its fields by name, each as text. */
  const membersOf = (text: string) =>
    new Map(
      text
        .replace(/^\[/, ' ')
        .replace(/\]\n$/, ',\n')
        .split(/,\n(?= \{|$)/)
        .filter(Boolean)
        .map((member) => [/^ \{(\w+)/.exec(member)?.[1] ?? member, member]),
    )

  it('status --formatter erlang prints the fields that the API has', () =>
    pollComparison(async () => {
      const args = ['status', '-q', '--formatter', 'erlang']
      const [rmqctlOutcome, rabbitmqctlOutcome] = await Promise.all([
        runRmqctl(broker, args),
        runRabbitmqctl(broker, args),
      ])
      const [actual, expected] = [membersOf(rmqctlOutcome.stdout), membersOf(rabbitmqctlOutcome.stdout)]
      const lacking = [...expected.keys()].filter((name) => !actual.has(name))
      expect([...actual.keys()].filter((name) => !expected.has(name))).toEqual([])
      expect(lacking.sort()).toEqual(
        ['crypto_lib_info', 'os', ...(isOld ? ['vm_memory_high_watermark'] : []), ...missingInOldest].sort(),
      )
      const withoutNumbers = (text = '') => text.replace(/\s/g, '').replace(/\d+/g, 'N').split(',')
      const withoutOrder = (text = '') =>
        text
          .replace(/\s+/g, ' ')
          .split(/, ?(?=\{)|[[\],]/)
          .map((arg) => arg.trim())
          .sort()
      const forms: Record<string, (text?: string) => unknown> = {
        ...Object.fromEntries(
          ['memory', 'processes', 'run_queue', 'uptime', 'disk_free'].map((name) => [name, withoutNumbers]),
        ),
        ...Object.fromEntries(
          ['running_applications', 'active_plugins', 'log_files'].map((name) => [name, withoutOrder]),
        ),
        // The API has no host names and options.
        listeners: (text = '') => text.match(/'[^']+',\w+(?=,)/g),
        // The API has no number of files that RabbitMQ itself has opened.
        file_descriptors: (text = '') => text.match(/\{(total_limit|sockets_\w+),\d+\}/g)?.sort(),
      }
      for (const [name, text] of actual) {
        const {[name]: form = (text?: string) => text} = forms
        expect([name, form(text)]).toEqual([name, form(expected.get(name))])
      }
      expect(actual.size).toBeGreaterThan(20)
    }))
})

describe('a node with alarms', () => {
  it('shows the alarms and the number of connections in status', async () => {
    const alarmed = await startBroker({
      version,
      config: ['vm_memory_high_watermark.absolute = 1MB', 'disk_free_limit.absolute = 900000GB'],
    })
    try {
      await expect
        .poll(async () => (await runRmqctl(alarmed, ['-q', 'status'])).stdout, {timeout: 30_000, interval: 500})
        .toMatch(/Alarms\n\nFree disk space alarm on node .*\nMemory alarm on node .*\n\n/)
      const [rmqctlOutcome, rabbitmqctlOutcome] = await Promise.all([
        runRmqctl(alarmed, ['status']),
        runRabbitmqctl(alarmed, ['status']),
      ])
      const alarms = ({stdout}: {stdout: string}) =>
        steady(stdout)
          .match(/^.* alarm on node .*$/gm)
          ?.sort()
      expect(alarms(rmqctlOutcome)).toEqual(alarms(rabbitmqctlOutcome))
      expect(steady(rmqctlOutcome.stdout).match(/.*computed to.*/)?.[0]).toBe(
        steady(rabbitmqctlOutcome.stdout).match(/.*computed to.*/)?.[0],
      )
      await runRabbitmqctl(alarmed, ['set_vm_memory_high_watermark', '0.5'])
      await expect
        .poll(async () => (await runRmqctl(alarmed, ['status'])).stdout, {timeout: 30_000, interval: 500})
        .toContain('Memory high watermark setting: unknown')
    } finally {
      await alarmed.stop()
    }
  })
})

/** The maps of later versions have no order. */
const toSortedTokens = (text: string) =>
  text
    .replace(/[\s{}#\]]/g, '')
    .split(',')
    .sort()
    .join('\n')

describe('environment', () => {
  const lacking: KnownDifference = {
    reason: 'the 3.10.8 API does not expose the application environment',
    on: '3.10.8',
    exitCode: 69,
    stdout: /^(Application environment of node .* \.\.\.\n)?$/,
    stderr: /does not have a node's application environment/,
  }
  compareOutcomes(broker, [
    ...(isOld ? [[]] : [[], ['-q'], ['-s'], ['--formatter', 'erlang']]).map(
      (options): ParityCase => ({
        args: ['environment', ...options],
        normalize: isOld ? (text) => text : toSortedTokens,
        differs: lacking,
      }),
    ),
    {args: ['environment', 'surplus']},
    {args: ['environment', '--dry-run']},
  ])

  it.skipIf(isOld)('prints the fields of rabbitmqctl as JSON', async () => {
    const args = ['environment', '--formatter', 'json']
    const [rmqctlOutcome, rabbitmqctlOutcome] = await Promise.all([
      runRmqctl(broker, args),
      runRabbitmqctl(broker, args),
    ])
    // 4.0.5 prints characters as numbers.
    const plain = (_: string, value: unknown) =>
      Array.isArray(value) &&
      value.length > 0 &&
      value.every((item) => Number.isInteger(item) && item > 0 && item < 256)
        ? String.fromCodePoint(...value)
        : value
    const read = (text: string) => {
      // 4.2.5 reverses the digits in the escape of a control character.
      const line = joinStringLists(text.split('\n').at(-2) ?? '')
      return JSON.parse(line.replace(/\\uB100/gi, '\\u001B'), plain)
    }
    expect(read(rmqctlOutcome.stdout)).toEqual(read(rabbitmqctlOutcome.stdout))
  })
})
