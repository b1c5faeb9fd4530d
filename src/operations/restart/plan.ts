import {createHash} from 'node:crypto'
import * as features from '../../client/api/features.ts'
import * as overview from '../../client/api/overview.ts'
import {statisticsDelayMs} from '../../client/data_sources.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {groupValues} from '../../lib/collections.ts'
import {formatList} from '../../lib/text.ts'
import {supports} from '../../model/capabilities.ts'
import {type Finding, isError} from '../diagnostics/finding.ts'
import {checkUpgrade} from '../diagnostics/upgrade/index.ts'
import {prematureKhepriRule} from '../diagnostics/upgrade/nodes.ts'
import {unsynchronisedMirrorsRule} from '../diagnostics/upgrade/queues.ts'
import {readinessRules} from '../diagnostics/upgrade/readiness.ts'
import {findSingleStepObstacle, matchesTarget} from '../diagnostics/upgrade/versions.ts'
import type {Requirements} from '../preflight.ts'
import {describeJournal, describeUnknownFormat, readJournals, type StoredJournal} from '../replace/journal.ts'
import {isJournalName} from '../replace/journal_schema.ts'
import {
  type CurrentNode,
  listInterrupted,
  listUnknownFormats,
  listUnverified,
  type Progress,
  type StoredRestartJournal,
} from './journal.ts'
import {hasOutdatedStatistics, listDroppedPublishes, listLosses, type MessageLoss} from './losses.ts'
import {fetchNodeStates, listClusterProblems, listVersions, type NodeCommands, type NodeState} from './nodes.ts'
import {fetchObservedQueues, hasSingleCopy, type ObservedQueue} from './queues.ts'
import {listQuorumRisks} from './replicas.ts'

/** A restart is recognised by the uptime, which only the statistics have. */
export const restartRequirements: Requirements = {
  purpose: 'restart nodes safely',
  features: ['healthChecks'],
  tag: 'administrator',
  needsStatistics: true,
}

/** The options of `rolling_restart`. */
export interface RestartOptions {
  /** The command line of --exec, with its placeholders. */
  template: readonly string[]
  resolveCommands(node: string): Promise<NodeCommands>
  /** The version of --upgrade-to, such as `4.2` or `4.2.5`. Without it, each node must keep its version. */
  targetVersion: string | undefined
  allowsLoss: boolean
  enablesFeatureFlags: boolean
  /** The values of --trust-journal. */
  trustedChecksums: readonly string[]
  /** The time limit for each step. The restart command and the wait for the node to return count as one step. */
  timeoutMs: number
}

export interface PlannedNode {
  name: string
  /** The version that the node last reported to this command; `undefined` if none, as when it has been down. */
  version: string | undefined
  commands: NodeCommands
  status: 'pending' | 'skipped' | 'restarted' | 'failed'
  /** Why the node was skipped or has failed, as a clause. */
  reason?: string
  /** The time from the start of the restart command until the node had caught up. */
  durationMs?: number
}

export interface RestartPlan {
  cluster: string
  /** The nodes in the order of their restart. `RestartRun` updates the `status` of each as it proceeds. */
  nodes: PlannedNode[]
  /** The serving node, if only one URL is configured. The API is unreachable while it is drained or down. */
  apiNode: string | undefined
  /** The non-exclusive classic queues without mirrors on the nodes that are to be restarted. */
  singleCopyQueues: ObservedQueue[]
  losses: MessageLoss[]
  /** The replicated components, such as `streams`, for which the API does not show whether a restarted node has caught up. */
  withUnknownLag: string[]
  /** The unmet preconditions of the restart, as clauses. `listRefusals` adds `upgradeBlockers` and `losses` to them. */
  refusals: string[]
  /** The findings of `check_upgrade` that block the upgrade. */
  upgradeBlockers: Finding[]
  progress: Progress
  interrupted: StoredRestartJournal[]
}

/** A later run starts again with all nodes, since the user probably intends a new restart. */
const maxResumeAgeMs = 24 * 3_600_000

/**
 * Plans a rolling restart, or the rest of an interrupted one, and checks its preconditions. It changes nothing.
 *
 * @throws LeaseHeldError (75) if another rolling restart is in progress
 * @throws ConfigError (78) if a program that the user has supplied, such as that of --exec, cannot be run
 */
export async function planRestart(client: HttpClient, options: RestartOptions): Promise<RestartPlan> {
  const interrupted = await listInterrupted(client)
  const states = await fetchNodeStates(client)
  const nodeNames = states.map(({name}) => name)
  const progress = resumeProgress(interrupted, states, options)
  const exempt = progress.current?.name
  const apiNode = client.hasSeveralUrls ? undefined : (await overview.get(client)).node
  const rank = ({name}: NodeState) => (name === exempt ? -1 : Number(name === apiNode))
  const nodes: PlannedNode[] = []
  for (const state of [...states].sort((a, b) => rank(a) - rank(b)))
    nodes.push(await planNode(state, progress, options))
  const pendingNames = nodes.filter(({status}) => status === 'pending').map(({name}) => name)
  const problems = await listClusterProblems(client, states, exempt)
  const queues = await fetchSettledQueues(client, {isNeeded: problems.length === 0 && !options.allowsLoss})
  const usesKhepri = !(await features.usesMnesia(client))
  const isUsable = ({online}: ObservedQueue, node: string) =>
    nodeNames.includes(node) && (node === exempt || problems.length > 0 || !online || online.includes(node))
  const versionObstacle = options.targetVersion && findSingleStepObstacle(listVersions(states), options.targetVersion)
  return {
    cluster: await overview.getClusterName(client),
    nodes,
    apiNode,
    singleCopyQueues: queues.filter(
      (queue) => hasSingleCopy(queue, nodeNames) && !queue.exclusive && pendingNames.includes(queue.node ?? ''),
    ),
    losses: [
      ...listLosses(queues, nodeNames, pendingNames),
      ...(await listDroppedPublishes(client, queues, states, pendingNames)),
    ],
    withUnknownLag: listUnknownLag(states, queues, usesKhepri),
    refusals: [
      ...(await listUnknownFormats(client)),
      ...(await listUnverified(client, interrupted, options.trustedChecksums)),
      ...problems,
      ...(await listConversions(client)),
      ...(findSizeProblem(states.length, usesKhepri) ?? listQuorumRisks(queues, isUsable)),
      ...listAmbiguousCommands(nodes),
      ...(versionObstacle ? [versionObstacle] : []),
    ],
    upgradeBlockers:
      options.targetVersion && !versionObstacle
        ? await findUpgradeBlockers(client, options.targetVersion, options)
        : [],
    progress,
    interrupted,
  }
}

/**
 * Reuses the progress of a recent restart with the same --exec and --upgrade-to. Otherwise no node counts as done, and
 * a node that was left out of service is restarted first.
 */
function resumeProgress(
  interrupted: readonly StoredRestartJournal[],
  states: readonly NodeState[],
  options: RestartOptions,
): Progress {
  const fingerprint = createHash('sha256')
    .update(JSON.stringify([options.template, options.targetVersion]))
    .digest('hex')
  const latest = interrupted.at(-1)?.value
  const isResumed = latest?.fingerprint === fingerprint && Date.now() - latest.startedAt < maxResumeAgeMs
  const findVersion = (node: string) => states.find(({name}) => name === node)?.process?.version
  const current = states.some(({name}) => name === latest?.current?.name) ? (latest?.current ?? null) : null
  if (isResumed) {
    const {targetVersion} = options
    // A node may have been rolled back since.
    const isStillDone = (node: string) =>
      targetVersion === undefined || matchesTarget(findVersion(node) ?? '', targetVersion)
    return {fingerprint, startedAt: latest.startedAt, done: latest.done.filter(isStillDone), current}
  }
  const restartAgain = (node: CurrentNode): CurrentNode => ({
    ...node,
    before: {...node.before, version: findVersion(node.name) ?? node.before.version},
    isExecuted: false,
  })
  return {fingerprint, startedAt: Date.now(), done: [], current: current && restartAgain(current)}
}

async function planNode(
  {name, process}: NodeState,
  {done, current}: Progress,
  options: RestartOptions,
): Promise<PlannedNode> {
  const node = {name, version: process?.version, commands: await options.resolveCommands(name)}
  if (done.includes(name)) return {...node, status: 'skipped', reason: 'already restarted by an interrupted run'}
  // A node of the target series may still lack the newest patch release.
  if (name !== current?.name && process && process.version === options.targetVersion)
    return {...node, status: 'skipped', reason: 'already running this version'}
  return {...node, status: 'pending'}
}

/** @param isNeeded whether the statistics, which show the transient messages, must be current */
async function fetchSettledQueues(client: HttpClient, {isNeeded}: {isNeeded: boolean}): Promise<ObservedQueue[]> {
  const queues = await fetchObservedQueues(client)
  if (!isNeeded || !queues.some(hasOutdatedStatistics)) return queues
  await client.waitFor('the statistics of queues', () => clock.sleep(statisticsDelayMs))
  return fetchObservedQueues(client)
}

/** Lists the replacements of queues and exchanges that are in progress or were interrupted, as clauses with advice. */
export async function listConversions(client: HttpClient): Promise<string[]> {
  const {journals, unusable} = await readJournals(client)
  const describe = ({name, journal, hasUnknownFormat}: StoredJournal) =>
    hasUnknownFormat
      ? describeUnknownFormat(name)
      : `${describeJournal(journal)} is unfinished: let convert_queues or apply finish it, or roll it back with --abort`
  const namesWithoutVhost = unusable.map(({name}) => name).filter(isJournalName)
  return [...journals.map(describe), ...namesWithoutVhost.map(describeUnknownFormat)]
}

function findSizeProblem(nodeCount: number, usesKhepri: boolean): [string] | undefined {
  if (nodeCount < 2) return ['the cluster has one node, so it cannot stay available: restart that node directly']
  if (nodeCount < 3 && usesKhepri)
    return ['the metadata store (Khepri) would lose its quorum, because the cluster has two nodes: add a third']
  return undefined
}

const listAmbiguousCommands = (nodes: readonly PlannedNode[]): string[] =>
  groupValues(nodes, ({commands}) => commands.restart.argv.join('\0'))
    .filter((group) => group.length > 1)
    .map(
      (group) =>
        `--exec is the same command for ${formatList(group.map(({name}) => name))}, which share a host: use {node}`,
    )

function listUnknownLag(states: readonly NodeState[], queues: readonly ObservedQueue[], usesKhepri: boolean): string[] {
  const hasType = (wanted: string) => queues.some(({type}) => type === wanted)
  return [
    ...(hasType('quorum') && !supports(listVersions(states), 'quorumStatus') ? ['quorum queues'] : []),
    ...(hasType('stream') ? ['streams'] : []),
    ...(usesKhepri ? ['the metadata store (Khepri)'] : []),
  ]
}

/** These rules do not block, because `rolling_restart` checks readiness and synchronises mirrors itself. */
const handledRules = [...readinessRules, unsynchronisedMirrorsRule]

async function findUpgradeBlockers(
  client: HttpClient,
  to: string,
  {enablesFeatureFlags}: RestartOptions,
): Promise<Finding[]> {
  const findings = await checkUpgrade(client, to, enablesFeatureFlags ? [prematureKhepriRule] : [])
  return findings.filter((finding) => isError(finding) && handledRules.every(({name}) => name !== finding.rule))
}
