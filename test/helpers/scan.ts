import {TestRunner} from 'vitest'

import {toolNamed} from '../../src/cli/parser/tools.js'

declare module 'vitest' {
  interface TaskMeta {
    /** how many outputs, with --trace-http, were searched for secrets */
    searched?: number
  }
}

/** Every password, token and passphrase of the tests contains one of these, unless the original prints it too. */
const marks = ['s3cret', 'S3cret', 'hunter2']

/**
 * Returns the part of the Base64 text that does not depend on the surrounding text. `before` is the number of bytes before
 * it, modulo 3.
 */
const base64Part = (text: string, before: number) => {
  const length = before + Buffer.byteLength(text)
  const whole = Buffer.from(' '.repeat(before) + text).toString('base64')
  return whole.slice(Math.ceil((before * 8) / 6), Math.floor((length * 8) / 6))
}

const inBase64 = marks.flatMap((mark) => [0, 1, 2].map((before) => base64Part(mark, before)))

const decoded = (text: string) =>
  text.replace(/%([0-9a-f]{2})/gi, (_, digits) => String.fromCharCode(Number.parseInt(digits, 16)))

const has = (text: string, parts: string[]) => parts.some((part) => text.includes(part))

/** Returns the form in which a text contains a secret of the tests. */
export function findSecret(text: string): string | undefined {
  if (has(text, marks)) return 'as it is'
  if (has(decoded(text), marks)) return 'percent-encoded'
  return has(text, inBase64) || has(decoded(text), inBase64) ? 'in Base64' : undefined
}

/** @throws Error with the stream and the line of a secret, but not the secret */
export function search(outputs: Record<string, string>): void {
  for (const [name, text] of Object.entries(outputs))
    for (const [i, line] of text.split('\n').entries()) {
      const form = findSecret(line)
      if (form) throw new Error(`line ${i + 1} of ${name} holds a secret of the tests, ${form}`)
    }
}

/** Outputs from outside of tests are counted for the next test. */
let waiting = 0

function count(): void {
  waiting += 1
  const test = TestRunner.getCurrentTest()
  if (!test) return
  test.meta.searched = (test.meta.searched ?? 0) + waiting
  waiting = 0
}

/** A run gets this setting, unless the test itself sets it. */
export const withTrace = {RMQCTL_TRACE_HTTP: '1'}

const traceLine = /^[A-Z]+ https?:\/\/\S+ \S+ \d+ ms\n/gm

/**
 * A command that is called by the original's name must print nothing on stderr if it succeeds, since scripts take that for a
 * failure.
 *
 * @throws Error if it does
 */
export function expectQuiet<O extends {exitCode: number; stderr: string}>(program: string, outcome: O): O {
  const said = outcome.stderr.replace(traceLine, '')
  if (outcome.exitCode === 0 && said !== '' && toolNamed(program).isCompatibilityMode)
    throw new Error(`${program} succeeds and says on stderr: ${said}`)
  return outcome
}

/**
 * Searches the outcome of a run for secrets of the tests. The run must have had `withTrace`. If the test did not ask for the
 * trace, it is removed from the result.
 */
export function searchOutcome<Outcome extends {stdout: string; stderr: string}>(
  outcome: Outcome,
  args: string[],
  env: NodeJS.ProcessEnv,
): Outcome {
  const {stdout, stderr} = outcome
  search({stdout, stderr})
  const isOff = env.RMQCTL_TRACE_HTTP === ''
  if (!isOff) count()
  const isAsked = env.RMQCTL_TRACE_HTTP !== undefined || args.some((word) => /^--(no-)?trace-http\b/.test(word))
  return isAsked ? outcome : {...outcome, stderr: stderr.replace(traceLine, '')}
}
