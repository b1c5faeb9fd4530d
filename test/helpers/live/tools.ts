import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {existsSync, mkdirSync, rmSync, symlinkSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {stripVTControlCharacters} from 'node:util'

import {parse, stringify} from 'lossless-json'
import {inject, TestRunner} from 'vitest'

import type {Broker, CommandOutcome, ToolOptions} from '../broker/index.ts'
import {PersistentCliPool} from '../broker/persistent_cli.ts'
import {program} from '../paths.ts'
import {runInSharedProcess} from '../persistent_process.ts'
import {assertQuietSuccess, scanOutcome, traceEnv} from '../secret_scan.ts'
import {recordRun} from './last_run.ts'

/** Erlang 26, which the tools of later versions run on, does not order the keys of a map. */
const hasOrderedKeys = inject('version') === '3.10.8'

const linkDirectory = join(tmpdir(), `rmqctl-links-${process.pid}`)

/**
 * Creates a symbolic link to rmqctl named after one of the six CLI tools. Invoked through the link, rmqctl acts as that
 * tool.
 */
export function createToolLink(name: string): string {
  const link = join(linkDirectory, name)
  if (!existsSync(link)) {
    mkdirSync(linkDirectory, {recursive: true})
    symlinkSync(program, link)
  }
  return link
}

/** Options that invoke the program as `rmqctl`. Only then does it print warnings and notes. */
export const asRmqctl = {
  // The links are removed after each test file.
  get link() {
    return createToolLink('rmqctl')
  },
}

type RmqctlOptions = ToolOptions & {link?: string}
type RabbitmqctlOptions = ToolOptions & {tool?: string}

const buildEnv = (broker: Broker, env: NodeJS.ProcessEnv) => ({
  ...inject('isolatedEnv'),
  RMQCTL_URL: broker.url,
  ...env,
})

/** Spawns rmqctl as a script would spawn rabbitmqctl, configured only with the broker's URL. */
export const spawnRmqctl = (
  broker: Broker,
  args: string[],
  {env = {}, link = createToolLink('rabbitmqctl')}: RmqctlOptions = {},
) => spawn(process.execPath, [link, ...args], {env: buildEnv(broker, env), stdio: 'pipe'})

function checkOutcome(rawOutcome: CommandOutcome, link: string, args: string[], env: NodeJS.ProcessEnv) {
  const outcome = scanOutcome(rawOutcome, args, env)
  recordRun(args, outcome.exitCode, outcome.stdout + outcome.stderr)
  return assertQuietSuccess(link, outcome)
}

/** Like `runRmqctl`, but never reuses a process. */
export async function runRmqctlInNewProcess(
  broker: Broker,
  args: string[],
  options: RmqctlOptions = {},
): Promise<CommandOutcome> {
  const {env = {}, stdin = '', link = createToolLink('rabbitmqctl')} = options
  const child = spawnRmqctl(broker, args, {...options, env: {...traceEnv, ...env}})
  const outcome = {stdout: '', stderr: '', exitCode: -1}
  child.stdout.setEncoding('utf8').on('data', (text) => {
    outcome.stdout += text
  })
  child.stderr.setEncoding('utf8').on('data', (text) => {
    outcome.stderr += text
  })
  child.stdin.on('error', () => {}).end(stdin)
  const [exitCode] = await once(child, 'close')
  return checkOutcome({...outcome, exitCode}, link, args, env)
}

const cliPool = new PersistentCliPool()
/** The shared broker's CLI processes outlive a test file, because starting one takes longer than most files. */
const sharedCliPool = new PersistentCliPool()

/** Stops the processes started by the tests of a file, and removes the links. */
export async function closeProcesses(): Promise<void> {
  await cliPool.close()
  rmSync(linkDirectory, {recursive: true, force: true})
}

/** Whether the command can run in a shared process: it needs no other environment variables and no child process. */
const canShareProcess = (args: string[], {env = {}}: RmqctlOptions) =>
  Object.keys(env).every((name) => /^(RMQCTL|RABBITMQ|TEST)_/.test(name) && name !== 'RMQCTL_VIA') &&
  !args.some((arg) => /^--via\b/.test(arg))

/** Runs rmqctl, by default as `rabbitmqctl`. It reuses a persistent process if that cannot affect the outcome. */
export async function runRmqctl(broker: Broker, args: string[], options: RmqctlOptions = {}): Promise<CommandOutcome> {
  if (!canShareProcess(args, options)) return runRmqctlInNewProcess(broker, args, options)
  const {link = createToolLink('rabbitmqctl'), env = {}, stdin = ''} = options
  const outcome = await runInSharedProcess({
    program: link,
    args,
    env: buildEnv(broker, {...traceEnv, ...env}),
    stdin: Buffer.from(stdin).toString('base64'),
  })
  return checkOutcome(outcome, link, args, env)
}

declare module 'vitest' {
  interface TaskMeta {
    /** The command lines that the test ran with RabbitMQ's CLI tools, each starting with the name of the tool. */
    compared?: string[][]
    /** The version of the broker that both tools ran against. */
    version?: string
    /** Why rmqctl cannot, or should not, behave the same. */
    reason?: string
  }
}

/** Records in the current test's metadata that a command line ran with one of RabbitMQ's CLI tools. */
export function recordComparison(version: string, argv: string[]) {
  const test = TestRunner.getCurrentTest()
  if (test) Object.assign(test.meta, {compared: [...(test.meta.compared ?? []), argv], version})
}

/**
 * Runs a command line with one of RabbitMQ's CLI tools, and records it as a comparison. The tool runs in a persistent
 * Erlang runtime, unless the command needs stdin or environment variables.
 */
export function runRabbitmqctl(
  broker: Broker,
  args: string[],
  {tool = 'rabbitmqctl', ...options}: RabbitmqctlOptions = {},
) {
  recordComparison(broker.version, [tool, ...args])
  return runCliTool(broker, tool, args, options)
}

function runCliTool(broker: Broker, tool: string, args: string[], options: ToolOptions = {}) {
  if (Object.keys(options).length > 0) return broker.tool(tool, args, options)
  return (broker.isShared ? sharedCliPool : cliPool).run(broker, tool, args)
}

/** Exports the definitions with rabbitmqctl, which includes data that the API omits. */
export async function exportWithRabbitmqctl(broker: Broker) {
  const {stdout} = await runCliTool(broker, 'rabbitmqctl', ['export_definitions', '-q', '-'])
  return JSON.parse(stdout)
}

/**
 * Evaluates an Erlang expression on a node without recording a comparison. Returns the result as rabbitmqctl prints it.
 */
export async function evalErlang(broker: Broker, expression: string): Promise<string> {
  const {exitCode, stdout, stderr} = await runCliTool(broker, 'rabbitmqctl', ['eval', `${expression}.`])
  if (exitCode !== 0) throw new Error(`eval failed: ${stderr}`)
  return stdout.trim()
}

/** Records in the current test's metadata why the tools differ. docs/internals/parity.md lists these reasons. */
export function recordDifference(reason: string) {
  const test = TestRunner.getCurrentTest()
  if (test) test.meta.reason = reason
}

/**
 * Removes from stderr the bold formatting and log lines of 3.10.8, and Elixir's warnings about rabbitmqctl's code on
 * 4.x.
 */
export const normalizeStderr = (stderr: string) =>
  stripVTControlCharacters(stderr)
    .replace(/^\n?\d\d:\d\d:\d\d\.\d+ \[\w+\].*\n/gm, '')
    .replace(/^warning: .*\n( +\((elixir|rabbitmqctl) .*\n)+\n/gm, '')

/** Sorts the keys of JSON objects where they are unordered. The output of 3.10.8 is returned unchanged. */
export const normalizeKeyOrder = (text: string) =>
  hasOrderedKeys ? text : text.split('\n').map(sortKeysInLine).join('\n')

/** Sorts the names in the error about unsupported info keys, which rabbitmqctl takes from a map. */
export const normalizeInfoKeyOrder = (text: string) =>
  hasOrderedKeys ? text : text.replace(/(?<=Info key\(s\) )\S+/, (keys) => keys.split(',').sort().join(','))

function sortKeysInLine(line: string) {
  if (!/^[[{].*[\]}]$/.test(line)) return line
  try {
    return stringify(parse(line, (_, value) => (isObject(value) ? sortKeys(value) : value))) ?? line
  } catch {
    return line
  }
}

const isObject = (value: unknown): value is object =>
  value !== null && Object.getPrototypeOf(value) === Object.prototype

const sortKeys = (object: object) => Object.fromEntries(Object.entries(object).sort(([a], [b]) => (a < b ? -1 : 1)))

/**
 * Splits output into a sorted list of rows, because rabbitmqctl prints them unordered. With the Erlang formatter, a row
 * may span several lines, and there may be one list per connection.
 */
export function toSortedRows(stdout: string, formatter = 'table'): string[] {
  if (formatter !== 'erlang')
    return stdout
      .split('\n')
      .map((row) => normalizeKeyOrder(row.replace(/^,(?=\{)/, '')))
      .sort()
  const terms = stdout.replace(/^\[\[/m, ' [').replace(/\]\n$/, '')
  return terms.split(/,?\n(?= \[\[?\{)/).sort()
}

/** Lists the rows that appear in only one of the two outputs. */
export function diffRows(actual: string[], expected: string[]) {
  const subtract = (rows: string[], excluded: string[]) => rows.filter((row) => !excluded.includes(row))
  const isEqual = JSON.stringify(actual) === JSON.stringify(expected)
  return {isEqual, onlyActual: subtract(actual, expected), onlyExpected: subtract(expected, actual)}
}

export const noDifference = {isEqual: true, onlyActual: [], onlyExpected: []}
