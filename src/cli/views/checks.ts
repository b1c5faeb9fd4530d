import type {Listener} from '../../client/api/cluster.ts'
import type {Alarm, CriticalQueue} from '../../client/api/health.ts'
import {mapValues} from '../../lib/collections.ts'
import {type Term, termMap} from '../../lib/erlang/term.ts'
import type {CheckResult} from '../../output/check_result.ts'
import {fromJson} from '../../output/columns.ts'
import {formatListenerLine, formatPorts, toListenerMap} from './listeners.ts'

export function createSingleNodeResult(node: string): CheckResult {
  const reason = 'seems to be the only one in a single node cluster, the check does not apply'
  return {status: 'OK', summary: `Node ${node} ${reason}`, object: {result: 'ok', message: `Target node ${reason}`}}
}

/** Builds the JSON result of a failed health check, with the queues that made it fail. */
export const toCriticalQueuesObject = (queues: readonly CriticalQueue[], message: string): Record<string, Term> => ({
  result: 'error',
  message,
  queues: queues.map((queue) => termMap(mapValues({...queue}, fromJson))),
})

/** Creates the result of a failed health check, with one line for each queue: its name, followed by `problem`. */
export function createQueuesResult(queues: readonly CriticalQueue[], problem: string, message: string): CheckResult {
  const summary = queues.map((queue) => `${queue.readable_name} ${problem}`).join('\n')
  return {status: 'CRITICAL', summary, object: toCriticalQueuesObject(queues, message)}
}

const alarmLabels = {
  memory: 'Memory alarm',
  disk: 'Free disk space alarm',
  'file descriptors': 'File descriptor limit alarm',
}

export const formatAlarm = ({node, resource}: Alarm) => `${alarmLabels[resource]} on node ${node}`

export const formatAlarms = (alarms: readonly Alarm[]) => alarms.map(formatAlarm).join('\n')

/** Builds the JSON result of an alarm check: the alarms of the node (`local`) and those of the other nodes (`global`). */
export const toAlarmsObject = (alarms: readonly Alarm[], node: string | undefined): Record<string, Term> => ({
  global: alarms.filter((alarm) => alarm.node !== node).map(formatAlarm),
  local: alarms.filter((alarm) => alarm.node === node).map(formatAlarm),
  message: `Node ${node} reported alarms`,
})

export const formatRunningState = (node: string, isRunning: boolean) =>
  isRunning
    ? `RabbitMQ on node ${node} is fully booted and running`
    : `RabbitMQ on node ${node} is not running or has not fully booted yet (check with is_booting)`

/** Creates the result of a port check that has passed, which rabbitmq-diagnostics prints even with `-s`. */
export function createReachableResult(
  node: string,
  ports: readonly number[],
  listeners: readonly Listener[],
  qualifier?: string,
): CheckResult {
  const summary = `Successfully connected to ports ${formatPorts(ports)} on node ${node}`
  const message = qualifier ? `${summary} (${qualifier})` : `${summary}.`
  return {
    status: 'OK',
    summary: message,
    ignoresSilent: true,
    object: {result: 'ok', node, listeners: listeners.map(toListenerMap)},
  }
}

/** Creates the result of a failed port check. A port without a listener is shown by its number alone. */
export function createUnreachableResult(
  node: string,
  closedPorts: readonly number[],
  listeners: readonly Listener[],
): CheckResult {
  const failures = listeners.filter(({port}) => closedPorts.includes(port))
  const barePorts = closedPorts.filter((port) => !failures.some((listener) => listener.port === port))
  const heading = `Connection to ports of the following listeners on node ${node} failed: `
  const message = [heading, ...failures.map(formatListenerLine), ...barePorts.map((port) => `Port: ${port}`)].join('\n')
  return {
    status: 'CRITICAL',
    summary: message,
    layout: 'block',
    ignoresSilent: true,
    object: {
      result: 'error',
      node,
      failures: [...failures.map(toListenerMap), ...barePorts.map((port) => fromJson({port}))],
    },
  }
}

export function createMetadataStoreResult(node: string, passed: boolean): CheckResult {
  if (passed) return {status: 'OK', summary: `Metadata store on node ${node} has completed its initialization`}
  const message = `Metadata store on node ${node} reports to not yet have finished initialization`
  return {status: 'CRITICAL', summary: message, layout: 'block', object: {result: 'error', message}}
}
