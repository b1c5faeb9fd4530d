import type {Listener} from '../../client/api/cluster.js'
import type {Alarm, CriticalQueue} from '../../client/api/health.js'
import {type Term, termMap} from '../../lib/erlang/term.js'
import {fromJson} from '../../output/columns.js'
import {listenerLine, listenerMap, sortedPorts} from './listeners.js'

export function singleNodeVerdict(node: string) {
  const why = 'seems to be the only one in a single node cluster, the check does not apply'
  return {passed: true, message: `Node ${node} ${why}`, object: {result: 'ok', message: `Target node ${why}`}}
}

/** For JSON: the queues that would lose their majority, or their last mirror, without the node. */
export const endangeredQueuesObject = (queues: readonly CriticalQueue[], message: string): Record<string, Term> => ({
  result: 'error',
  message,
  queues: queues.map((queue) => termMap(Object.fromEntries(Object.entries(queue).map(([k, v]) => [k, fromJson(v)])))),
})

const texts = {
  memory: 'Memory alarm',
  disk: 'Free disk space alarm',
  'file descriptors': 'File descriptor limit alarm',
}

export const alarmLine = ({node, resource}: Alarm) => `${texts[resource]} on node ${node}`

export const alarmLines = (alarms: readonly Alarm[]) => alarms.map(alarmLine).join('\n')

/** For JSON: the alarms of the node itself, and those of the other nodes. */
export const alarmsObject = (alarms: readonly Alarm[], node: string | undefined): Record<string, Term> => ({
  global: alarms.filter((alarm) => alarm.node !== node).map(alarmLine),
  local: alarms.filter((alarm) => alarm.node === node).map(alarmLine),
  message: `Node ${node} reported alarms`,
})

export const runningText = (node: string, isRunning: boolean) =>
  isRunning
    ? `RabbitMQ on node ${node} is fully booted and running`
    : `RabbitMQ on node ${node} is not running or has not fully booted yet (check with is_booting)`

/** The original prints the result also with -s. @param how such as `TCP only`, which is added in brackets */
export function reachedVerdict(node: string, listeners: readonly Listener[], how?: string) {
  const ports = `Successfully connected to ports ${sortedPorts(listeners)} on node ${node}`
  const message = how ? `${ports} (${how})` : `${ports}.`
  return {passed: true, message, silent: message, object: {result: 'ok', node, listeners: listeners.map(listenerMap)}}
}

export function unreachedVerdict(node: string, failures: readonly Listener[]) {
  const head = `Error:\nConnection to ports of the following listeners on node ${node} failed: `
  const message = [head, ...failures.map(listenerLine)].join('\n')
  return {passed: false, message, silent: message, object: {result: 'error', node, failures: failures.map(listenerMap)}}
}

export function metadataStoreVerdict(node: string, passed: boolean) {
  if (passed) return {passed, message: `Metadata store on node ${node} has completed its initialization`}
  const message = `Metadata store on node ${node} reports to not yet have finished initialization`
  return {passed, message: `Error:\n${message}`, object: {result: 'error', message}}
}
