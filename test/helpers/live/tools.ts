import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {existsSync, mkdirSync, rmSync, symlinkSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {stripVTControlCharacters} from 'node:util'

import {parse, stringify} from 'lossless-json'
import {inject, TestRunner} from 'vitest'

import type {Broker, Outcome, ToolOptions} from '../broker/index.js'
import {Residents} from '../broker/residents.js'
import {program} from '../built.js'
import {Resident} from '../resident.js'
import {expectQuiet, searchOutcome, withTrace} from '../scan.js'

const isOld = inject('release').startsWith('3.')

const links = join(tmpdir(), `rmqctl-links-${process.pid}`)

/** Makes a link with the name of one of the six tools. rmqctl acts as that tool when it is started through the link. */
export function linkTo(name: string): string {
  const link = join(links, name)
  if (!existsSync(link)) {
    mkdirSync(links, {recursive: true})
    symlinkSync(program, link)
  }
  return link
}

/** Only if called by its own name, rmqctl prints warnings and notes. */
export const ownName = {
  // The links are removed after each file.
  get link() {
    return linkTo('rmqctl')
  },
}

type Options = ToolOptions & {link?: string}
type TheirOptions = ToolOptions & {tool?: string}

const environment = (broker: Broker, env: Record<string, string>) => ({
  ...{PATH: process.env.PATH ?? '', XDG_CONFIG_HOME: '/nonexistent', RMQCTL_URL: broker.url},
  ...env,
})

/** Starts rmqctl as a script would start rabbitmqctl, with nothing but the URL of the broker. */
export const spawnOurs = (broker: Broker, args: string[], {env = {}, link = linkTo('rabbitmqctl')}: Options = {}) =>
  spawn(process.execPath, [link, ...args], {env: environment(broker, env), stdio: 'pipe'})

/** Like `ours`, but always in a process of its own. */
export async function startedOurs(broker: Broker, args: string[], options: Options = {}): Promise<Outcome> {
  const {env = {}, stdin = '', link = linkTo('rabbitmqctl')} = options
  const child = spawnOurs(broker, args, {...options, env: {...withTrace, ...env}})
  const outcome = {stdout: '', stderr: '', exitCode: -1}
  child.stdout.setEncoding('utf8').on('data', (text) => {
    outcome.stdout += text
  })
  child.stderr.setEncoding('utf8').on('data', (text) => {
    outcome.stderr += text
  })
  child.stdin.on('error', () => {}).end(stdin)
  const [exitCode] = await once(child, 'close')
  return expectQuiet(link, searchOutcome({...outcome, exitCode}, args, env))
}

const resident = new Resident(process.execPath)
const residents = new Residents()
/** Those of the shared broker outlive a test file, because starting one takes longer than most files. */
const sharedResidents = new Residents()

/** Ends the processes that the tests of a file have started, and removes the links. */
export async function closeProcesses(): Promise<void> {
  await Promise.all([resident.close(), residents.close()])
  rmSync(links, {recursive: true, force: true})
}

/** Whether the command line neither reads nor changes anything outside of its process, so that it can share one. */
const isContained = (args: string[], {stdin, env = {}}: Options) =>
  stdin === undefined &&
  Object.keys(env).every((name) => /^(RMQCTL|RABBITMQ)_/.test(name) && name !== 'RMQCTL_VIA') &&
  !args.some((word) => /^--via\b/.test(word))

/** Runs rmqctl, in a process that it shares with earlier command lines if that makes no difference. */
export async function ours(broker: Broker, args: string[], options: Options = {}): Promise<Outcome> {
  if (resident.isBusy || !isContained(args, options)) return startedOurs(broker, args, options)
  const {link = linkTo('rabbitmqctl'), env = {}} = options
  const outcome = await resident.run({program: link, args, env: environment(broker, {...withTrace, ...env})})
  return expectQuiet(link, searchOutcome(outcome, args, env))
}

declare module 'vitest' {
  interface TaskMeta {
    /** the command lines that the test ran with the original tools, with the tool as first word */
    compared?: string[][]
    /** the version of the broker that both tools ran on */
    version?: string
    /** why rmqctl cannot do the same, or should not */
    reason?: string
  }
}

/** Notes in the running test that a command line ran with an original tool. */
export function noteComparison(version: string, line: string[]) {
  const test = TestRunner.getCurrentTest()
  if (test) Object.assign(test.meta, {compared: [...(test.meta.compared ?? []), line], version})
}

/**
 * Runs a command line with the release's own tool, and notes it as a comparison. The tool runs in an Erlang runtime that
 * stays up, unless the command line needs its own input or environment.
 */
export function theirs(broker: Broker, args: string[], {tool = 'rabbitmqctl', ...options}: TheirOptions = {}) {
  noteComparison(broker.release, [tool, ...args])
  return runTheirs(broker, tool, args, options)
}

function runTheirs(broker: Broker, tool: string, args: string[], options: ToolOptions = {}) {
  if (Object.keys(options).length > 0) return broker.tool(tool, args, options)
  return (broker.isShared ? sharedResidents : residents).run(broker, tool, args)
}

/** Exports the whole state with the release's own tool, which also includes data that the API lacks. */
export async function exportedByTheirs(broker: Broker) {
  const {stdout} = await runTheirs(broker, 'rabbitmqctl', ['export_definitions', '-q', '-'])
  return JSON.parse(stdout)
}

/** Evaluates an Erlang expression on a node, without noting a comparison. @returns the result as rabbitmqctl prints it */
export async function evaluate(broker: Broker, expression: string): Promise<string> {
  const {exitCode, stdout, stderr} = await runTheirs(broker, 'rabbitmqctl', ['eval', `${expression}.`])
  if (exitCode !== 0) throw new Error(`eval failed: ${stderr}`)
  return stdout.trim()
}

/** Notes in the running test why the tools differ. docs/parity.md prints these reasons. */
export function noteDifference(reason: string) {
  const test = TestRunner.getCurrentTest()
  if (test) test.meta.reason = reason
}

/**
 * Removes from stderr the bold headings and log lines of 3.10.8, and the warnings of Elixir on 4.x about the original's own
 * code.
 */
export const words = (stderr: string) =>
  stripVTControlCharacters(stderr)
    .replace(/^\n?\d\d:\d\d:\d\d\.\d+ \[\w+\].*\n/gm, '')
    .replace(/^warning: .*\n( +\((elixir|rabbitmqctl) .*\n)+\n/gm, '')

/** Sorts the keys of JSON objects from 4.x on, where they have no order. The output of 3.10.8 is not changed. */
export const inKeyOrder = (text: string) => (isOld ? text : text.split('\n').map(sortedLine).join('\n'))

function sortedLine(line: string) {
  if (!/^[[{].*[\]}]$/.test(line)) return line
  try {
    return stringify(parse(line, (_, value) => (isObject(value) ? sorted(value) : value))) ?? line
  } catch {
    return line
  }
}

const isObject = (value: unknown): value is object =>
  value !== null && Object.getPrototypeOf(value) === Object.prototype

const sorted = (object: object) => Object.fromEntries(Object.entries(object).sort(([a], [b]) => (a < b ? -1 : 1)))

/**
 * Splits output into a sorted list of rows, because the original has no order. A row of Erlang terms may have several lines,
 * and a list for each connection.
 */
export function asSet(stdout: string, formatter = 'table'): string[] {
  if (formatter !== 'erlang')
    return stdout
      .split('\n')
      .map((row) => inKeyOrder(row.replace(/^,(?=\{)/, '')))
      .sort()
  const terms = stdout.replace(/^\[\[/m, ' [').replace(/\]\n$/, '')
  return terms.split(/,?\n(?= \[\[?\{)/).sort()
}

/** Lists the rows that only one of the two outputs has. */
export function difference(ours: string[], theirs: string[]) {
  const lack = (one: string[], other: string[]) => one.filter((row) => !other.includes(row))
  const isEqual = JSON.stringify(ours) === JSON.stringify(theirs)
  return {isEqual, ours: lack(ours, theirs), theirs: lack(theirs, ours)}
}

export const noDifference = {isEqual: true, ours: [], theirs: []}
