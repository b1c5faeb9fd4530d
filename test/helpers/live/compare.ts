import {setTimeout as sleep} from 'node:timers/promises'
import {isDeepStrictEqual} from 'node:util'

import {beforeEach, expect, inject, it, TestRunner} from 'vitest'

import type {Broker, CommandOutcome} from '../broker/index.ts'
import type {BrokerVersion} from '../broker/versions.ts'
import {
  createToolLink,
  diffRows,
  noDifference,
  normalizeKeyOrder,
  normalizeStderr,
  recordDifference,
  runRabbitmqctl,
  runRmqctl,
  toSortedRows,
} from './tools.ts'
import {isVersionAtLeast} from './version.ts'

/** Why the tools differ, and what rmqctl does instead. Every omitted field must be equal. */
export interface KnownDifference {
  reason: string
  /** The affected versions. Default: all. */
  on?: BrokerVersion | BrokerVersion[]
  /** The first affected version, if all later ones are affected too. */
  since?: BrokerVersion
  exitCode?: number
  stdout?: string | RegExp
  stderr?: RegExp
}

export interface ParityCase {
  /** Default: `rabbitmqctl`. */
  tool?: string
  args: string[]
  stdin?: string
  differs?: KnownDifference
  /** Removes volatile text, such as an age or a counter, from stdout and stderr. */
  normalize?: (text: string) => string
  /** Text that rmqctl must print, so that two empty lists do not pass as equal. */
  contains?: string
  /** Whether the JSON output has a list of strings, which rabbitmqctl 4.1.3 joins. */
  hasStringLists?: boolean
}

const version = inject('version')
const identity = (text: string) => text

export const formatTitle = ({tool, args, stdin}: ParityCase) =>
  [...(tool ? [tool] : []), ...args, ...(stdin === undefined ? [] : [`< ${JSON.stringify(stdin)}`])].join(' ') ||
  'no arguments'

/** Sorts the keys of JSON objects, for versions that print them unordered. Other text is returned unchanged. */
export function sortJsonKeys(text: string): string {
  try {
    return JSON.stringify(JSON.parse(text), (_, value) =>
      value && !Array.isArray(value) && typeof value === 'object'
        ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
        : value,
    )
  } catch {
    return text
  }
}

/** On 4.1.3, joins each list of strings in a JSON document into one string, as a defect of that rabbitmqctl does. */
export function joinStringLists(text: string): string {
  if (version !== '4.1.3') return text
  const stringList = /\["(?:[^"\\]|\\.)*"(?:,"(?:[^"\\]|\\.)*")*\]/g
  return text.replace(stringList, (list) => JSON.stringify(JSON.parse(list).join('')))
}

/** Removes the usage section of an error message, which differs between versions. */
export const stripUsage = (text: string) => text.split('\n\nUsage\n')[0] ?? ''

/**
 * Records and returns the case's known difference if it applies to the version under test; otherwise an empty object.
 */
function findApplicableDifference({differs}: ParityCase): Partial<KnownDifference> {
  if (!differs || ![differs.on ?? version].flat().includes(version)) return {}
  if (differs.since && !isVersionAtLeast(differs.since)) return {}
  recordDifference(differs.reason)
  return differs
}

const toToolOptions = ({stdin}: ParityCase) => (stdin === undefined ? {} : {stdin})

const runCaseWithRabbitmqctl = (broker: Broker, testCase: ParityCase) =>
  runRabbitmqctl(broker, testCase.args, {...(testCase.tool && {tool: testCase.tool}), ...toToolOptions(testCase)})

const runCaseWithRmqctl = (broker: Broker, testCase: ParityCase) =>
  runRmqctl(broker, testCase.args, {
    ...toToolOptions(testCase),
    ...(testCase.tool && {link: createToolLink(testCase.tool)}),
  })

function expectText(text: string, expected: string | RegExp) {
  if (expected instanceof RegExp) expect(text).toMatch(expected)
  else expect(normalizeKeyOrder(text)).toBe(normalizeKeyOrder(expected))
}

/** Joins the lists of a case that `hasStringLists`, and records the difference. rabbitmqctl joins only some of them. */
function withJoinedLists({args, hasStringLists}: ParityCase, stdout: string): string {
  const joined = hasStringLists && args.includes('json') ? joinStringLists(stdout) : stdout
  if (joined !== stdout) recordDifference('rabbitmqctl 4.1.3 joins a list of strings in JSON into one string')
  return joined
}

function expectSame(testCase: ParityCase, rmqctlOutcome: CommandOutcome, rabbitmqctlOutcome: CommandOutcome) {
  const {normalize = identity} = testCase
  const [actual, expected] = [rmqctlOutcome, rabbitmqctlOutcome].map(({exitCode, stdout, stderr}) => ({
    exitCode,
    stdout: normalize(withJoinedLists(testCase, stdout)),
    stderr: normalize(normalizeStderr(stderr)),
  })) as [CommandOutcome, CommandOutcome]
  const {reason, exitCode, stdout, stderr} = {...expected, ...findApplicableDifference(testCase)} as CommandOutcome &
    KnownDifference
  expectText(actual.stdout, stdout)
  expect(actual.exitCode).toBe(exitCode)
  expectText(actual.stderr, stderr)
  if (reason) expect(actual, `the known difference no longer exists: ${reason}`).not.toEqual(expected)
}

function expectSameRows(testCase: ParityCase, rmqctlOutcome: CommandOutcome, rabbitmqctlOutcome: CommandOutcome) {
  const {args, normalize = identity} = testCase
  const formatter = args[args.indexOf('--formatter') + 1 || args.length]
  const {reason, stdout, exitCode = rabbitmqctlOutcome.exitCode, stderr} = findApplicableDifference(testCase)
  const [actual, expected] = [rmqctlOutcome, rabbitmqctlOutcome].map((testCase) =>
    toSortedRows(normalize(testCase.stdout), formatter),
  ) as [string[], string[]]
  if (stdout !== undefined) expectText(normalize(rmqctlOutcome.stdout), stdout)
  else expect(diffRows(actual, expected)).toEqual(noDifference)
  expect(rmqctlOutcome.exitCode).toBe(exitCode)
  if (stderr) expect(rmqctlOutcome.stderr).toMatch(stderr)
  if (reason)
    expect({...rmqctlOutcome, stdout: actual}, `the known difference no longer exists: ${reason}`).not.toEqual({
      ...rabbitmqctlOutcome,
      stdout: expected,
    })
}

const runCaseWithBoth = (broker: Broker, testCase: ParityCase) =>
  Promise.all([runCaseWithRmqctl(broker, testCase), runCaseWithRabbitmqctl(broker, testCase)])

/** Long enough for three refreshes of the statistics at RabbitMQ's default interval. */
const pollTimeoutMs = 15_000

/**
 * Polls a read-only comparison until its assertions pass: rabbitmqctl queries the node, while the API reports lagging
 * statistics. Unlike `vi.waitFor`, it lets a slow tool finish, and stops at any error other than a failed assertion.
 */
export async function pollComparison<Result>(compare: () => Promise<Result>): Promise<Result> {
  const test = TestRunner.getCurrentTest()
  const meta = {...test?.meta}
  let deadline: number | undefined
  for (;;) {
    try {
      return await compare()
    } catch (error) {
      deadline ??= Date.now() + pollTimeoutMs
      if ((error as Error).name !== 'AssertionError' || Date.now() > deadline) throw error
    }
    // docs/internals/parity.md counts the command lines in `meta`, so only the last poll may add to it.
    if (test) test.meta = {...meta}
    await sleep(500)
  }
}

/**
 * Runs a command line once with each tool, and expects the same stdout, stderr and exit code, byte for byte.
 *
 * @returns the outcome of rmqctl
 */
export async function compareOnce(broker: Broker, testCase: ParityCase): Promise<CommandOutcome> {
  const [rmqctlOutcome, rabbitmqctlOutcome] = await runCaseWithBoth(broker, testCase)
  expectSame(testCase, rmqctlOutcome, rabbitmqctlOutcome)
  expect(rmqctlOutcome.stdout).toContain(testCase.contains ?? '')
  return rmqctlOutcome
}

/** Polls `compareOnce`, so the command must be read-only. */
export const compareOn = (broker: Broker, testCase: ParityCase) => pollComparison(() => compareOnce(broker, testCase))

/**
 * Polls a list command, and expects the same rows, in any order, and the same exit code.
 *
 * @returns the outcome of rmqctl
 */
export const compareRowsOn = (broker: Broker, testCase: ParityCase) =>
  pollComparison(async () => {
    const [rmqctlOutcome, rabbitmqctlOutcome] = await runCaseWithBoth(broker, testCase)
    expectSameRows(testCase, rmqctlOutcome, rabbitmqctlOutcome)
    expect(rmqctlOutcome.stdout).toContain(testCase.contains ?? '')
    return rmqctlOutcome
  })

/** Defines one test for each read-only command line. */
export function compareOutcomes(broker: Broker, cases: ParityCase[]) {
  for (const testCase of cases) it(formatTitle(testCase), () => compareOn(broker, testCase))
}

/** Defines one test for each command line of a list command. */
export function compareRows(broker: Broker, cases: ParityCase[]) {
  for (const testCase of cases) it(formatTitle(testCase), () => compareRowsOn(broker, testCase))
}

/** From 4.2 on, rabbitmqctl crashes on a list value in CSV output, or prints it as characters. */
export const canPrintListsAsCsv = !isVersionAtLeast('4.2')

export const csvListDifference: KnownDifference = {
  reason: 'from 4.2, rabbitmqctl cannot print a list as CSV',
  since: '4.2',
  exitCode: 0,
  stdout: /^.*"\[.*\]".*$/m,
}

/** For a command line with invalid JSON. */
export const invalidJsonDifference: KnownDifference = {
  reason: 'from 4.4, rabbitmqctl names the invalid byte instead of quoting the JSON',
  since: '4.4',
  stderr: /Could not parse JSON document: \{error,\s*\{failed_to_decode_json,/,
}

/** `prepare` creates the state that a change starts from, and `state` reads whatever the change may modify. */
export interface StateFixture {
  prepare: () => Promise<void>
  state: () => Promise<unknown>
}

/** Omits the tuple and list columns, which rabbitmqctl cannot print as CSV from 4.2 on. */
export const omitListColumns = (formatter: string, columns: string[]) =>
  formatter === 'csv' && !canPrintListsAsCsv
    ? columns.filter((name) => !/^((peer_)?(host|addr)|client_properties|properties|protocol)$/.test(name))
    : columns

/**
 * Skips `prepare` if the state is known to be unchanged, because creating a virtual host takes longer than most
 * commands.
 */
export function skipRedundantPrepare({prepare, state}: StateFixture): StateFixture {
  let preparedState: unknown
  let isUnchanged = false
  return {
    async prepare() {
      if (!isUnchanged) {
        await prepare()
        preparedState = await state()
      }
      // The state is unknown until it is read again.
      isUnchanged = false
    },
    async state() {
      const currentState = await state()
      isUnchanged = isDeepStrictEqual(currentState, preparedState)
      return currentState
    },
  }
}

/**
 * Defines one test for each command line that modifies state. Both tools start from the same state and must produce the
 * same state.
 */
export function compareChanges(broker: Broker, fixture: StateFixture, cases: ParityCase[]) {
  const {prepare, state} = skipRedundantPrepare(fixture)
  beforeEach(prepare)
  for (const testCase of cases) {
    it(formatTitle(testCase), async () => {
      const [rabbitmqctlOutcome, expectedState] = [await runCaseWithRabbitmqctl(broker, testCase), await state()]
      await prepare()
      const rmqctlOutcome = await runCaseWithRmqctl(broker, testCase)
      await expect.poll(state, {timeout: pollTimeoutMs}).toEqual(expectedState)
      expectSame(testCase, rmqctlOutcome, rabbitmqctlOutcome)
    })
  }
}
