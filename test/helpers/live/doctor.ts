import {expect, vi} from 'vitest'

import {shellSplit} from '../../../src/lib/shell_split.ts'
import type {Broker} from '../broker/index.ts'
import {asRmqctl, runRmqctl} from './tools.ts'

/** A finding in the JSON output of `doctor`. */
export interface PrintedFinding {
  rule: string
  severity: string
  message: string
  objects: {kind: string; name: string; vhost?: string}[]
  clients: {name: string}[]
  /** Empty if there is none. */
  command: string
}

const pollOptions = {timeout: 180_000, interval: 2000}

async function runDoctorOnce(broker: Broker, vhost?: string, env: Record<string, string> = {}) {
  const args = ['doctor', ...(vhost === undefined ? [] : ['-p', vhost]), '--formatter', 'json']
  const {exitCode, stdout, stderr} = await runRmqctl(broker, args, {link: asRmqctl.link, env})
  const {findings, hidden} = JSON.parse(stdout) as {findings: PrintedFinding[]; hidden: string[]}
  return {exitCode, stderr, findings, hidden}
}

/**
 * Returns the first report of `doctor` for which the broker had statistics of every queue and consumer. The broker
 * collects each kind of metric on a timer of its own, so the statistics of a queue can be a whole interval ahead of
 * those of its consumer's channel. Any other finding in that report is returned, not waited out.
 *
 * @param vhost `undefined` for all
 */
export const runDoctor = (broker: Broker, vhost?: string, env: Record<string, string> = {}) =>
  vi.waitUntil(async () => {
    const report = await runDoctorOnce(broker, vhost, env)
    return !report.findings.some(({message}) => message.includes('no statistics yet')) && report
  }, pollOptions)

/** Runs the command that a finding suggests, as it is printed, and expects it to succeed. */
export async function runSuggestion(broker: Broker, {command}: {command: string}, env: Record<string, string> = {}) {
  const [program, ...args] = shellSplit(command) ?? []
  expect(program).toBe('rmqctl')
  const outcome = await runRmqctl(broker, args, {link: asRmqctl.link, env})
  expect(outcome, command).toMatchObject({exitCode: 0})
  return outcome
}

/** Waits until `doctor` has a finding of a rule, and returns it. */
export const waitForFinding = (broker: Broker, rule: string, vhost?: string): Promise<PrintedFinding> =>
  vi.waitUntil(
    async () => (await runDoctorOnce(broker, vhost)).findings.find((finding) => finding.rule === rule),
    pollOptions,
  )

/**
 * Waits for a finding of a rule, runs its command, and waits until that finding is gone.
 *
 * @param env the environment of the command
 */
export async function applySuggestion(broker: Broker, rule: string, vhost?: string, env: Record<string, string> = {}) {
  const finding = await waitForFinding(broker, rule, vhost)
  await runSuggestion(broker, finding, env)
  const isSame = (other: PrintedFinding) => other.rule === rule && other.command === finding.command
  await vi.waitUntil(async () => !(await runDoctorOnce(broker, vhost)).findings.some(isSame), pollOptions)
}
