import {spawn, spawnSync} from 'node:child_process'
import {once} from 'node:events'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {expect, inject, it} from 'vitest'

import {type Broker, type Outcome, startBroker} from '../helpers/broker/index.js'
import type {Release} from '../helpers/broker/releases.js'
import {pollComparison} from '../helpers/live/compare.js'
import {linkTo, noteComparison, noteDifference, ours} from '../helpers/live/tools.js'

/** It belongs to these tests, and is empty at first. */
export const folder = mkdtempSync(join(tmpdir(), 'rmqctl-rabbitmqadmin-'))
process.once('exit', () => rmSync(folder, {recursive: true, force: true}))

const fetchFrom = async ({url}: {url: string}) => {
  const response = await fetch(`${url}/cli/rabbitmqadmin`)
  return response.ok ? response.text() : undefined
}

/** 4.3 does not serve the script any more. There the one of 4.0.5 runs. */
async function fetchScript(broker: Broker): Promise<string> {
  let text = await fetchFrom(broker)
  if (text === undefined) {
    const older = await startBroker({release: '4.0.5'})
    text = await fetchFrom(older).finally(() => older.stop())
  }
  const script = join(folder, 'rabbitmqadmin')
  writeFileSync(script, text ?? '')
  return script
}

/** A wrapper of some version manager would take longer than the script itself. */
const python = spawnSync('python3', ['-c', 'import sys; print(sys.executable)'], {encoding: 'utf8'}).stdout?.trim()
if (!python) throw new Error('rabbitmqadmin needs python3, which is not on the PATH: run `npm run test:setup`.')

let script: Promise<string> | undefined

export interface Line {
  args: string[]
  stdin?: string
  env?: Record<string, string>
}

const argsFor = ({managementPort}: Broker, args: string[]) => ['-P', String(managementPort), ...args]

/** Runs the Python script, and notes it as a comparison. */
export async function original(broker: Broker, {args, stdin = '', env = {}}: Line): Promise<Outcome> {
  script ??= fetchScript(broker)
  const words = argsFor(broker, args)
  noteComparison(broker.release, ['rabbitmqadmin', ...args])
  const child = spawn(python, [await script, ...words], {
    cwd: folder,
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
export const own = (broker: Broker, {args, ...options}: Line): Promise<Outcome> =>
  ours(broker, argsFor(broker, args), {...options, link: linkTo('rabbitmqadmin')})

/** Why the tools differ, and what rmqctl does instead. */
export interface Difference {
  reason: string
  /** default: every release */
  on?: Release[]
  stdout?: string | RegExp
  stderr?: RegExp
  exitCode?: number
}

export interface Case extends Line {
  differs?: Difference
  /** removes from stdout what changes each time */
  steady?: (text: string) => string
}

/** A script may parse JSON, whose spaces and order have no meaning. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}

/** Up to 4.0 the broker writes its reasons for HTML. The script prints lists in the syntax of Python. */
const plain = (stderr: string) =>
  stderr
    .replaceAll('&lt;', '<')
    .replaceAll('&gt;', '>')
    .replaceAll('&amp;', '&')
    .replace(/^\*\*\* \['(\w+)', '(.*)'\]$/gm, '*** $1: "$2"')
    .trim()

const crash = {
  reason: 'the original prints a stack trace',
  // One sentence is enough.
  stderr: /^(\nERROR: .+\n\nrabbitmqadmin --help for help\n|\*\*\* .+\n)\n$/,
}

/** Expects the same stdout and exit code, and the same words on stderr, except where the original prints a stack trace. */
export function expectSame({differs, steady = (text) => text}: Case, mine: Outcome, its: Outcome): void {
  const hasCrashed = its.stderr.startsWith('Traceback')
  const isHere = differs?.on?.includes(inject('release')) ?? true
  const difference = (isHere && differs) || (hasCrashed ? crash : undefined)
  if (difference) {
    noteDifference(difference.reason)
    expect(mine, `no difference any more: ${difference.reason}`).not.toEqual(its)
  }
  const {exitCode = its.exitCode, stdout, stderr}: Partial<Difference> = difference ?? {}
  if (stdout instanceof RegExp) expect(mine.stdout).toMatch(stdout)
  else expect(parsed(steady(mine.stdout))).toEqual(parsed(stdout ?? steady(its.stdout)))
  expect(mine.exitCode, mine.stderr).toBe(exitCode)
  if (stderr) expect(mine.stderr).toMatch(stderr)
  else expect(plain(mine.stderr)).toBe(plain(its.stderr))
}

export const titleOf = ({args, stdin}: Line) =>
  [...args, ...(stdin === undefined ? [] : [`< ${JSON.stringify(stdin)}`])].join(' ') || 'no words'

/** Makes one test for each command line that changes nothing. */
export function compareOutcomes(broker: Broker, cases: Case[]): void {
  for (const each of cases) {
    it(titleOf(each), () =>
      pollComparison(async () => {
        const [mine, its] = await Promise.all([own(broker, each), original(broker, each)])
        expectSame(each, mine, its)
      }),
    )
  }
}
