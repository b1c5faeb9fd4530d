import {spawn, spawnSync} from 'node:child_process'
import {once} from 'node:events'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {expect, inject, it} from 'vitest'

import {type Broker, type CommandOutcome, startBroker} from '../helpers/broker/index.ts'
import type {BrokerVersion} from '../helpers/broker/versions.ts'
import {pollComparison} from '../helpers/live/compare.ts'
import {createToolLink, recordComparison, recordDifference, runRmqctl} from '../helpers/live/tools.ts'

/** A temporary directory for these tests, initially empty. */
export const workDirectory = mkdtempSync(join(tmpdir(), 'rmqctl-rabbitmqadmin-'))
process.once('exit', () => rmSync(workDirectory, {recursive: true, force: true}))

const downloadScript = async ({url}: {url: string}) => {
  const response = await fetch(`${url}/cli/rabbitmqadmin`)
  return response.ok ? response.text() : undefined
}

/** 4.3 no longer serves the script, so the script of 4.2.5 is used there. */
async function fetchScript(broker: Broker): Promise<string> {
  let text = await downloadScript(broker)
  if (text === undefined) {
    const olderBroker = await startBroker({version: '4.2.5'})
    text = await downloadScript(olderBroker).finally(() => olderBroker.stop())
  }
  const script = join(workDirectory, 'rabbitmqadmin')
  writeFileSync(script, text ?? '')
  return script
}

/** Resolves the real interpreter, because a version manager's shim would take longer than the script itself. */
const python = spawnSync('python3', ['-c', 'import sys; print(sys.executable)'], {encoding: 'utf8'}).stdout?.trim()
if (!python) throw new Error('rabbitmqadmin needs python3, which is not on the PATH: run `npm run test:setup`.')

let script: Promise<string> | undefined

export interface RabbitmqadminInvocation {
  args: string[]
  stdin?: string
  env?: Record<string, string>
}

const withPortArgs = ({managementPort}: Broker, args: string[]) => ['-P', String(managementPort), ...args]

/** Runs the Python script, and records it as a comparison. */
export async function runRabbitmqadmin(
  broker: Broker,
  {args, stdin = '', env = {}}: RabbitmqadminInvocation,
): Promise<CommandOutcome> {
  script ??= fetchScript(broker)
  const scriptArgs = withPortArgs(broker, args)
  recordComparison(broker.version, ['rabbitmqadmin', ...args])
  // The script needs only the standard library, and `-S` saves loading the installed packages.
  const child = spawn(python, ['-S', await script, ...scriptArgs], {
    cwd: workDirectory,
    env: {PATH: process.env.PATH ?? '', LANG: 'C.UTF-8', COLUMNS: '80', ...env},
  })
  const outcome = {stdout: '', stderr: '', exitCode: -1}
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', (text) => {
      outcome[name] += text
    })
  }
  child.stdin.on('error', () => {}).end(stdin)
  const [exitCode] = await once(child, 'close')
  return {...outcome, exitCode}
}

/** Runs rmqctl through a link named rabbitmqadmin. */
export const runRmqctlAsRabbitmqadmin = (
  broker: Broker,
  {args, ...options}: RabbitmqadminInvocation,
): Promise<CommandOutcome> =>
  runRmqctl(broker, withPortArgs(broker, args), {...options, link: createToolLink('rabbitmqadmin')})

/** Why the tools differ, and what rmqctl does instead. */
interface RabbitmqadminDifference {
  reason: string
  /** The affected versions. Default: all. */
  on?: BrokerVersion[]
  stdout?: string | RegExp
  stderr?: RegExp
  exitCode?: number
}

export interface RabbitmqadminCase extends RabbitmqadminInvocation {
  differs?: RabbitmqadminDifference
  /** Removes volatile text from stdout. */
  normalize?: (text: string) => string
}

/** Scripts parse JSON output, so whitespace and key order are insignificant. */
function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}

/** Up to 4.0, the broker HTML-escapes its error reasons. The script prints lists in Python syntax. */
const normalizeStderr = (stderr: string) =>
  stderr
    .replaceAll('&lt;', '<')
    .replaceAll('&gt;', '>')
    .replaceAll('&amp;', '&')
    .replace(/^\*\*\* \['(\w+)', '(.*)'\]$/gm, '*** $1: "$2"')
    .trim()

const crashDifference = {
  reason: 'rabbitmqadmin prints a stack trace',
  // rmqctl prints a one-line error instead.
  stderr: /^(\nERROR: .+\n\nrabbitmqadmin --help for help\n|\*\*\* .+\n)\n$/,
}

/** Expects the same stdout, exit code and normalized stderr, except where the Python script prints a stack trace. */
export function expectSame(
  {differs, normalize = (text) => text}: RabbitmqadminCase,
  actual: CommandOutcome,
  expected: CommandOutcome,
): void {
  const hasCrashed = expected.stderr.startsWith('Traceback')
  const appliesToVersion = differs?.on?.includes(inject('version')) ?? true
  const difference = (appliesToVersion && differs) || (hasCrashed ? crashDifference : undefined)
  if (difference) {
    recordDifference(difference.reason)
    expect(actual, `the known difference no longer exists: ${difference.reason}`).not.toEqual(expected)
  }
  const {exitCode = expected.exitCode, stdout, stderr}: Partial<RabbitmqadminDifference> = difference ?? {}
  if (stdout instanceof RegExp) expect(actual.stdout).toMatch(stdout)
  else expect(tryParseJson(normalize(actual.stdout))).toEqual(tryParseJson(stdout ?? normalize(expected.stdout)))
  expect(actual.exitCode, actual.stderr).toBe(exitCode)
  if (stderr) expect(actual.stderr).toMatch(stderr)
  else expect(normalizeStderr(actual.stderr)).toBe(normalizeStderr(expected.stderr))
}

export const formatTitle = ({args, stdin}: RabbitmqadminInvocation) =>
  [...args, ...(stdin === undefined ? [] : [`< ${JSON.stringify(stdin)}`])].join(' ') || 'no arguments'

/** Defines one test for each read-only command line. */
export function compareOutcomes(broker: Broker, cases: RabbitmqadminCase[]): void {
  for (const testCase of cases) {
    it(formatTitle(testCase), () =>
      pollComparison(async () => {
        const [actual, expected] = await Promise.all([
          runRmqctlAsRabbitmqadmin(broker, testCase),
          runRabbitmqadmin(broker, testCase),
        ])
        expectSame(testCase, actual, expected)
      }),
    )
  }
}
