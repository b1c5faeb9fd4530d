import * as health from '../../client/api/health.ts'
import * as vhosts from '../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {formatDuration} from '../../lib/numbers.ts'
import {describeOutage, isAvailable} from '../../model/queue_counts.ts'
import {matchesTarget} from '../diagnostics/upgrade/versions.ts'
import type {CurrentNode} from './journal.ts'
import {describeLoss, describeRefusedLoss, hasOutdatedStatistics, listDroppedPublishes, listLosses} from './losses.ts'
import {
  describeOutOfService,
  fetchNodeStates,
  hasRestarted,
  listClusterProblems,
  type NodeProcess,
  type NodeState,
} from './nodes.ts'
import {listConversions, type PlannedNode, type RestartOptions} from './plan.ts'
import {fetchObservedQueues} from './queues.ts'
import {listQuorumRisks, ReplicaMonitor} from './replicas.ts'
import {type Check, StepFailed, summarize} from './wait.ts'

/** How long a node may keep running after its restart command has returned, as with `reboot`. */
export const stopGraceMs = 30_000

/** Finds the state of a node. Throws StepFailed if it has left the cluster. */
export function findState(states: readonly NodeState[], name: string): NodeState {
  const state = states.find((node) => node.name === name)
  if (!state) throw new StepFailed(`node ${name} is no longer a member of the cluster`)
  return state
}

/**
 * Creates the check that a node can be stopped without losing a quorum or, unless `allowsLoss` is set, messages.
 *
 * @param current the node's journal entry, if its restart has begun. The node itself may then be drained or down.
 */
export function canStop(name: string, {allowsLoss}: RestartOptions, current: CurrentNode | null): Check {
  const replicas = new ReplicaMonitor((node) => node !== name)
  return async (client) => {
    const states = await fetchNodeStates(client)
    const state = findState(states, name)
    const isInService = describeOutOfService(state) === undefined && !(state.isDrained ?? current?.isDrained)
    const problems = [...(await listClusterProblems(client, states, current?.name)), ...(await listConversions(client))]
    if (problems.length > 0) return problems
    const nodeNames = states.map((node) => node.name)
    const queues = await fetchObservedQueues(client)
    const losses = allowsLoss ? [] : listLosses(queues, nodeNames, [name])
    // Consumers may yet take the messages, and the statistics may be outdated. Nothing else changes by itself.
    const lasting = losses.filter(({queue}) => queue.statistics.consumers === 0 && !hasOutdatedStatistics(queue))
    if (!allowsLoss) lasting.push(...(await listDroppedPublishes(client, queues, states, [name])))
    if (lasting.length > 0) throw new StepFailed(summarize(lasting.map(describeRefusedLoss)))
    const risks = listQuorumRisks(queues, (_, node) => nodeNames.includes(node))
    if (risks.length > 0) throw new StepFailed(summarize(risks))
    const blockers = [...(await replicas.listLagging(client, states, queues)), ...losses.map(describeLoss)]
    // While one node is out of service, the broker's quorum check fails on all others.
    return blockers.length === 0 && isInService ? listQuorumCritical(client, name) : blockers
  }
}

/**
 * The broker's health check reports only on the serving node. If no configured URL leads to `name`, another node may
 * answer, and Raft groups without a member on that node are missed.
 */
async function listQuorumCritical(client: HttpClient, name: string): Promise<string[]> {
  const result = await health.checkQuorum((client.hasSeveralUrls && (await client.forNode(name))) || client)
  if (result.passed) return []
  const names = result.queues?.map((queue) => queue.readable_name) ?? []
  return names.length > 0
    ? names.map((critical) => `${critical} would lose its quorum`)
    : [`the quorum check failed: ${result.reason}`]
}

/** Creates the final check: all nodes are in service and run the target version, and all replicas have caught up. */
export function isComplete({targetVersion}: RestartOptions): Check {
  const replicas = new ReplicaMonitor(() => true)
  return async (client) => {
    const states = await fetchNodeStates(client)
    for (const {name, process} of states)
      if (process && targetVersion && !matchesTarget(process.version, targetVersion))
        throw new StepFailed(`node ${name} runs RabbitMQ ${process.version} instead of ${targetVersion}`)
    const problems = await listClusterProblems(client, states)
    return problems.length > 0 ? problems : replicas.listLagging(client, states, await fetchObservedQueues(client))
  }
}

/**
 * Creates the check that a node has restarted, serves clients and has caught up. It updates `node.version`, and throws
 * StepFailed for an unexpected version, or if the node has not stopped after `stopGraceMs`.
 *
 * @param startedAt the `clock.now()` time at which the command was started
 */
export function isBack(node: PlannedNode, before: NodeProcess, options: RestartOptions, startedAt: number): Check {
  const {name} = node
  const replicas = new ReplicaMonitor((member) => member === name)
  const assertVersion = (version: string) => {
    node.version = version
    const expected = options.targetVersion ?? before.version
    if (matchesTarget(version, expected)) return
    const advice = options.targetVersion === undefined ? ': an upgrade needs --upgrade-to' : ''
    throw new StepFailed(`node ${name} runs RabbitMQ ${version} instead of ${expected}${advice}`)
  }
  /** The time since which every poll has shown the node still running its old process. */
  let unchangedSince: number | undefined
  return async (client) => {
    const since = unchangedSince ?? clock.now()
    unchangedSince = undefined
    const states = await fetchNodeStates(client)
    const state = findState(states, name)
    if (state.process && !hasRestarted(before, state.process, clock.now() - startedAt)) {
      unchangedSince = since
      if (clock.now() - since < stopGraceMs) return [`the command has not restarted node ${name}`]
      throw new StepFailed(
        `the command has not restarted node ${name}, which was still running ${formatDuration(stopGraceMs)} later`,
      )
    }
    if (state.process) assertVersion(state.process.version)
    return listRecoveryBlockers(client, state, states, replicas)
  }
}

async function listRecoveryBlockers(
  client: HttpClient,
  state: NodeState,
  states: readonly NodeState[],
  replicas: ReplicaMonitor,
): Promise<string[]> {
  const {name} = state
  const outage = describeOutOfService(state)
  if (outage) return [outage]
  const downVhosts = await vhosts.listDownOn(client, name)
  if (downVhosts.length > 0) return downVhosts.map((vhost) => `vhost '${vhost}' is not running on ${name}`)
  const queues = await fetchObservedQueues(client)
  const unrecovered = queues.filter((queue) => queue.type === 'classic' && queue.node === name && !isAvailable(queue))
  if (unrecovered.length > 0) return unrecovered.map(describeOutage)
  const lagging = await replicas.listLagging(client, states, queues)
  // Another node that is down is the likely cause: 4.2.5 then reports the status of no member.
  return lagging.length === 0 ? [] : [...states.flatMap((other) => describeOutOfService(other) ?? []), ...lagging]
}
