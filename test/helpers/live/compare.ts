import {setTimeout as sleep} from 'node:timers/promises'
import {isDeepStrictEqual} from 'node:util'

import {beforeEach, expect, inject, it, TestRunner} from 'vitest'

import type {Broker, Outcome} from '../broker/index.js'
import type {Release} from '../broker/releases.js'
import {asSet, difference, inKeyOrder, linkTo, noDifference, noteDifference, ours, theirs, words} from './tools.js'
import {since} from './version.js'

/** Why the tools differ, and what rmqctl does instead. Everything that is not given must be the same. */
export interface Difference {
  reason: string
  /** default: every release */
  on?: Release | Release[]
  exitCode?: number
  stdout?: string | RegExp
  stderr?: RegExp
}

export interface Case {
  /** default: rabbitmqctl */
  tool?: string
  args: string[]
  stdin?: string
  differs?: Difference
  /** removes from stdout and stderr what changes each time, such as an age or a counter */
  steady?: (text: string) => string
  /** text that rmqctl must print, so that two empty lists do not pass as equal */
  contains?: string
}

const release = inject('release')
const asIs = (text: string) => text

export const titleOf = ({tool, args, stdin}: Case) =>
  [...(tool ? [tool] : []), ...args, ...(stdin === undefined ? [] : [`< ${JSON.stringify(stdin)}`])].join(' ') ||
  'no words'

/** Sorts the keys of JSON objects, for releases that print them in no order. Other text is not changed. */
export function sortedJson(text: string): string {
  try {
    return JSON.stringify(JSON.parse(text), (_, value) =>
      value && !Array.isArray(value) && typeof value === 'object'
        ? Object.fromEntries(Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)))
        : value,
    )
  } catch {
    return text
  }
}

/** Removes the usage line of an error, which differs between releases. */
export const aboveUsage = (text: string) => text.split('\n\nUsage\n')[0] ?? ''

/** Returns the difference, if it applies to this release. */
function hereOf({differs}: Case): Partial<Difference> {
  if (!differs || ![differs.on ?? release].flat().includes(release)) return {}
  noteDifference(differs.reason)
  return differs
}

const optionsOf = ({stdin}: Case) => (stdin === undefined ? {} : {stdin})

const original = (broker: Broker, each: Case) =>
  theirs(broker, each.args, {...(each.tool && {tool: each.tool}), ...optionsOf(each)})

const own = (broker: Broker, each: Case) =>
  ours(broker, each.args, {...optionsOf(each), ...(each.tool && {link: linkTo(each.tool)})})

function expectText(text: string, wanted: string | RegExp) {
  if (wanted instanceof RegExp) expect(text).toMatch(wanted)
  else expect(inKeyOrder(text)).toBe(inKeyOrder(wanted))
}

function expectSame(each: Case, one: Outcome, other: Outcome) {
  const {steady = asIs} = each
  const [mine, its] = [one, other].map(({exitCode, stdout, stderr}) => ({
    ...{exitCode, stdout: steady(stdout), stderr: steady(words(stderr))},
  })) as [Outcome, Outcome]
  const {reason, exitCode, stdout, stderr} = {...its, ...hereOf(each)} as Outcome & Difference
  expectText(mine.stdout, stdout)
  expect(mine.exitCode).toBe(exitCode)
  expectText(mine.stderr, stderr)
  if (reason) expect(mine, `no difference any more: ${reason}`).not.toEqual(its)
}

function expectSameRows(each: Case, one: Outcome, other: Outcome) {
  const {args, steady = asIs} = each
  const formatter = args[args.indexOf('--formatter') + 1 || args.length]
  const {reason, stdout, exitCode = other.exitCode, stderr} = hereOf(each)
  const [mine, its] = [one, other].map((each) => asSet(steady(each.stdout), formatter)) as [string[], string[]]
  if (stdout !== undefined) expectText(steady(one.stdout), stdout)
  else expect(difference(mine, its)).toEqual(noDifference)
  expect(one.exitCode).toBe(exitCode)
  if (stderr) expect(one.stderr).toMatch(stderr)
  if (reason) expect({...one, stdout: mine}, `no difference any more: ${reason}`).not.toEqual({...other, stdout: its})
}

const onBoth = (broker: Broker, each: Case) => Promise.all([own(broker, each), original(broker, each)])

/** Long enough for three refreshes of the statistics at RabbitMQ's default interval. */
const pollTimeoutMs = 15_000

/**
 * Polls a read-only comparison until its assertions hold: the original asks the node, while the API reports statistics that lag
 * behind. Unlike `vi.waitFor`, it lets a slow tool finish, and stops at any error that is not a failed assertion.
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
    // docs/parity.md counts the command lines in `meta`, so only the last poll may add to it.
    if (test) test.meta = {...meta}
    await sleep(500)
  }
}

/**
 * Runs a command line once with each tool, and expects the same stdout, stderr and exit code, byte for byte.
 *
 * @returns the outcome of rmqctl
 */
export async function compareOnce(broker: Broker, each: Case): Promise<Outcome> {
  const [one, other] = await onBoth(broker, each)
  expectSame(each, one, other)
  expect(one.stdout).toContain(each.contains ?? '')
  return one
}

/** Polls `compareOnce`, so the command line must change nothing. */
export const compareOn = (broker: Broker, each: Case) => pollComparison(() => compareOnce(broker, each))

/**
 * Polls a command line that lists, and expects the same rows and exit code. The order of the rows does not matter.
 *
 * @returns the outcome of rmqctl
 */
export const compareRowsOn = (broker: Broker, each: Case) =>
  pollComparison(async () => {
    const [one, other] = await onBoth(broker, each)
    expectSameRows(each, one, other)
    expect(one.stdout).toContain(each.contains ?? '')
    return one
  })

/** Makes one test for each command line that changes nothing. */
export function compareOutcomes(broker: Broker, cases: Case[]) {
  for (const each of cases) it(titleOf(each), () => compareOn(broker, each))
}

/** Makes one test for each command line that lists. */
export function compareRows(broker: Broker, cases: Case[]) {
  for (const each of cases) it(titleOf(each), () => compareRowsOn(broker, each))
}

/** From 4.2 on, the original crashes at a list in CSV, or prints it as characters. */
export const printsListsAsCsv = !since('4.2')

export const csvOfLists: Difference = {
  reason: 'from 4.2 on, the original cannot print a list as CSV',
  on: ['4.2.5', '4.3'],
  exitCode: 0,
  stdout: /^.*"\[.*\]".*$/m,
}

/** `prepare` creates the state that a change starts from, and `state` reads what it may change. */
export interface Stage {
  prepare: () => Promise<void>
  state: () => Promise<unknown>
}

/** Leaves out columns that the original cannot print as CSV from 4.2 on: tuples and lists. */
export const withoutLists = (formatter: string, columns: string[]) =>
  formatter === 'csv' && !printsListsAsCsv
    ? columns.filter((name) => !/^((peer_)?(host|addr)|client_properties|properties|protocol)$/.test(name))
    : columns

/** Prepares a state again only after something has changed it: creating a virtual host takes longer than most commands. */
export function thrifty({prepare, state}: Stage): Stage {
  let prepared: unknown
  let isUnchanged = false
  return {
    async prepare() {
      if (!isUnchanged) {
        await prepare()
        prepared = await state()
      }
      // Unless somebody looks again, nobody knows what comes next.
      isUnchanged = false
    },
    async state() {
      const now = await state()
      isUnchanged = isDeepStrictEqual(now, prepared)
      return now
    },
  }
}

/**
 * Makes one test for each command line that changes something. Both tools start from the same state and must leave the same.
 */
export function compareChanges(broker: Broker, stage: Stage, cases: Case[]) {
  const {prepare, state} = thrifty(stage)
  beforeEach(prepare)
  for (const each of cases) {
    it(titleOf(each), async () => {
      const [other, left] = [await original(broker, each), await state()]
      await prepare()
      const one = await own(broker, each)
      await expect.poll(state, {timeout: pollTimeoutMs}).toEqual(left)
      expectSame(each, one, other)
    })
  }
}
