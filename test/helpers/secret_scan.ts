import {TestRunner} from 'vitest'

import {identifyTool} from '../../src/cli/parser/tools.ts'

declare module 'vitest' {
  interface TaskMeta {
    /** The number of outputs, with `--trace-http`, that were scanned for secrets. */
    searched?: number
  }
}

/** Every password, token and passphrase in the tests contains one of these, unless rabbitmqctl prints it too. */
const secretMarkers = ['s3cret', 'S3cret', 'hunter2']

/**
 * Returns the part of a text's Base64 encoding that does not depend on the surrounding text. `offset` is the number of
 * preceding bytes, modulo 3.
 */
const encodeBase64Fragment = (text: string, offset: number) => {
  const length = offset + Buffer.byteLength(text)
  const encoded = Buffer.from(' '.repeat(offset) + text).toString('base64')
  return encoded.slice(Math.ceil((offset * 8) / 6), Math.floor((length * 8) / 6))
}

const base64Markers = secretMarkers.flatMap((marker) => [0, 1, 2].map((offset) => encodeBase64Fragment(marker, offset)))

const percentDecode = (text: string) =>
  text.replace(/%([0-9a-f]{2})/gi, (_, digits) => String.fromCharCode(Number.parseInt(digits, 16)))

const includesAny = (text: string, parts: string[]) => parts.some((part) => text.includes(part))

/** Returns the encoding in which a text contains a test secret, or `undefined` if it contains none. */
export function findSecret(text: string): string | undefined {
  if (includesAny(text, secretMarkers)) return 'as it is'
  const decoded = percentDecode(text)
  if (includesAny(decoded, secretMarkers)) return 'percent-encoded'
  return includesAny(text, base64Markers) || includesAny(decoded, base64Markers) ? 'in Base64' : undefined
}

/** @throws Error that names the stream and the line of a secret, but not the secret */
export function assertNoSecrets(outputs: Record<string, string>): void {
  for (const [name, text] of Object.entries(outputs).filter(([, text]) => findSecret(text)))
    for (const [i, line] of text.split('\n').entries()) {
      const encoding = findSecret(line)
      if (encoding) throw new Error(`line ${i + 1} of ${name} contains a secret of the tests, ${encoding}`)
    }
}

/** Outputs scanned outside of a test are attributed to the next test. */
let pendingCount = 0

function countScannedOutput(): void {
  pendingCount += 1
  const test = TestRunner.getCurrentTest()
  if (!test) return
  test.meta.searched = (test.meta.searched ?? 0) + pendingCount
  pendingCount = 0
}

/** Every run gets this variable, unless the test sets it. */
export const traceEnv = {RMQCTL_TRACE_HTTP: '1'}

const traceLinePattern = /^[A-Z]+ https?:\/\/\S+ \S+ \d+ ms\n/gm

/**
 * In compatibility mode, a successful command must print nothing on stderr, because scripts treat that as a failure.
 *
 * @throws Error if it does
 */
export function assertQuietSuccess<O extends {exitCode: number; stderr: string}>(program: string, outcome: O): O {
  const message = outcome.stderr.replace(traceLinePattern, '')
  if (outcome.exitCode === 0 && message !== '' && identifyTool(program).isCompatibilityMode)
    throw new Error(`${program} succeeded but wrote to stderr: ${message}`)
  return outcome
}

/**
 * Scans the outcome of a run for test secrets. The run must have used `traceEnv`. Trace lines are removed from the
 * result, unless the test requested them.
 */
export function scanOutcome<Outcome extends {stdout: string; stderr: string}>(
  outcome: Outcome,
  args: string[],
  env: NodeJS.ProcessEnv,
): Outcome {
  const {stdout, stderr} = outcome
  assertNoSecrets({stdout, stderr})
  const isTraceDisabled = env.RMQCTL_TRACE_HTTP === ''
  if (!isTraceDisabled) countScannedOutput()
  const isTraceRequested = env.RMQCTL_TRACE_HTTP !== undefined || args.some((arg) => /^--(no-)?trace-http\b/.test(arg))
  // Whether a wait is long enough to be logged depends on the load of the machine.
  const withoutWaits = stderr.replace(/^Waiting\b.* \(\d+ s\)\n/gm, '')
  return {...outcome, stderr: isTraceRequested ? withoutWaits : withoutWaits.replace(traceLinePattern, '')}
}
