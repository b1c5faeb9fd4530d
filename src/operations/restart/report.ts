import {groupValues} from '../../lib/collections.ts'
import type {JsonObject} from '../../lib/json.ts'
import {formatApproximateDuration, formatDuration} from '../../lib/numbers.ts'
import {formatList, pluralize} from '../../lib/text.ts'
import {sortVersions} from '../../model/capabilities.ts'
import {findingToJson, formatCommand, formatFindingSentence} from '../diagnostics/text.ts'
import {describeLoss, describeRefusedLoss} from './losses.ts'
import type {PlannedNode, RestartOptions, RestartPlan} from './plan.ts'
import type {ObservedQueue} from './queues.ts'
import type {RestartResult} from './restart.ts'
import {settlingTimeMs} from './wait.ts'

/** The most entries in a section of the text output, except the list of nodes. */
const maxListed = 20

/** Lists, as clauses, what prevents a rolling restart from starting. */
export const listRefusals = (plan: RestartPlan, {allowsLoss}: RestartOptions): string[] => [
  ...plan.refusals,
  ...plan.upgradeBlockers.map((finding) => {
    const advice = finding.command ? ` (${formatCommand(finding.command)})` : ''
    return `${formatFindingSentence(finding)}${advice}`
  }),
  ...(allowsLoss ? [] : plan.losses.map(describeRefusedLoss)),
]

/** Formats a plan: the order of the nodes, what clients will notice, and what prevents the restart. */
export function formatPlan(plan: RestartPlan, options: RestartOptions): string[] {
  const versions = sortVersions(new Set(plan.nodes.flatMap(({version}) => version ?? [])))
  const target = options.targetVersion === undefined ? '' : ` to ${options.targetVersion}`
  const nameWidth = Math.max(...plan.nodes.map(({name}) => name.length))
  const formatNode = ({name, commands, reason}: PlannedNode, index: number) =>
    `${index + 1}. ${name.padEnd(nameWidth)}  ${reason ? `skipped: ${reason}` : `${commands.drain ? 'drain, then ' : ''}${commands.restart.text}`}`
  const listQueues = (isDurable: boolean) =>
    formatQueuesByNode(plan.singleCopyQueues.filter(({durable}) => durable === isDurable))
  return [
    formatSection(
      `Rolling ${target ? 'upgrade' : 'restart'} of ${plan.cluster} (RabbitMQ ${formatList(versions)})${target}`,
      plan.nodes.map(formatNode),
      plan.nodes.length,
    ),
    formatSection('Non-replicated queues, which are unavailable while their node is down', listQueues(true)),
    formatSection('Non-durable queues, which are deleted with their bindings', listQueues(false)),
    formatSection('Messages that will be lost', options.allowsLoss ? plan.losses.map(describeLoss) : []),
    formatSection('Notes', listNotes(plan, options)),
    formatSection('The restart cannot begin', listRefusals(plan, options)),
  ]
    .flat()
    .slice(1)
}

function formatSection(heading: string, lines: readonly string[], maxLines = maxListed): string[] {
  const rest = lines.length > maxLines ? [`… and ${lines.length - maxLines} more: --json lists all`] : []
  return lines.length === 0
    ? []
    : ['', `${heading}:`, ...[...lines.slice(0, maxLines), ...rest].map((line) => `  ${line}`)]
}

const formatQueuesByNode = (queues: readonly ObservedQueue[]): string[] =>
  groupValues(queues, ({node, vhost}) => `${node}\0${vhost}`)
    .map((group) => {
      const [{node, vhost}] = group
      return `${node}, vhost '${vhost}': ${formatList(
        group.map(({name}) => `'${name}'`),
        maxListed,
      )}`
    })
    .sort()

function listNotes({nodes, withUnknownLag}: RestartPlan, {enablesFeatureFlags}: RestartOptions): string[] {
  return [
    withUnknownLag.length > 0 &&
      `The API shows no replication lag for ${formatList(withUnknownLag)}. rmqctl relies on membership, the quorum check and a settling time of ${formatDuration(settlingTimeMs)}.`,
    nodes.some(({commands}) => !commands.drain) && 'Nodes are not drained before they stop, because --via is not set.',
    enablesFeatureFlags &&
      'All stable feature flags are enabled at the end, including khepri_db on 4.2 and later. This cannot be undone.',
  ].filter((note) => typeof note === 'string')
}

/** Reports a restarted node, such as `rabbit@mq1: restarted in 41 seconds, RabbitMQ 4.2.5`. */
export const formatRestarted = ({name, durationMs = 0, version}: PlannedNode): string =>
  `${name}: restarted in ${formatApproximateDuration(durationMs)}, RabbitMQ ${version}`

/**
 * Returns the closing lines of a completed restart.
 *
 * @param connectionArgs the flags with which another command reaches the cluster
 */
export function formatCompletion(
  plan: RestartPlan,
  result: RestartResult,
  connectionArgs: readonly string[],
): string[] {
  const {enabledFeatureFlags: enabled, pendingFeatureFlags: pending} = result
  const restartedCount = plan.nodes.filter(({status}) => status === 'restarted').length
  const skipped = restartedCount < plan.nodes.length ? `, skipped ${plan.nodes.length - restartedCount},` : ''
  const lines = [`Restarted ${pluralize(restartedCount, 'node')}${skipped} and rebalanced the queue leaders.`]
  if (enabled.length > 0) lines.push(`Enabled the feature flags ${formatList(enabled)}.`)
  if (pending.length > 0)
    lines.push(
      `These feature flags are disabled: ${pending.join(', ')}. Enabling them cannot be undone. After you have verified the upgrade, run:`,
      `  ${formatFeatureFlagCommand(connectionArgs)}`,
    )
  return lines
}

const formatFeatureFlagCommand = (connectionArgs: readonly string[]) =>
  formatCommand([...connectionArgs, 'enable_feature_flag', 'all'])

/** Formats the error for a rolling restart that has stopped midway: the cause, the state of the nodes, and how to resume. */
export function formatFailure({nodes}: RestartPlan, {failure, abandoned}: RestartResult): string {
  const listNames = (...statuses: string[]) =>
    nodes.filter(({status}) => statuses.includes(status)).map(({name}) => name)
  const [done, untouched] = [listNames('restarted', 'skipped'), listNames('pending')]
  return [
    `the rolling restart has stopped: ${failure}.`,
    abandoned && describeAbandoned(abandoned),
    done.length > 0 && `Done: ${formatList(done)}.`,
    untouched.length > 0 && `Not restarted: ${formatList(untouched)}.`,
    'Fix the cause, then run the same command again to resume.',
    abandoned && suggestRevive(abandoned),
  ]
    .filter(Boolean)
    .join(' ')
}

type AbandonedNode = NonNullable<RestartResult['abandoned']>

function suggestRevive({node: {name, commands}, state}: AbandonedNode): string | undefined {
  const mayBeDrained = state === 'drained' || (state === 'unknown' && commands.drain)
  return mayBeDrained ? `If ${name} is running, run: rabbitmq-upgrade revive --node ${name}` : undefined
}

function describeAbandoned({node: {name}, state}: AbandonedNode): string {
  return {
    running: `Node ${name} is running.`,
    revived: `Node ${name} was revived.`,
    drained: `Node ${name} is still drained.`,
    down: `Node ${name} is down: read its log.`,
    unknown: `The state of ${name} is unknown: read its log. While it is down, use the URL of another node.`,
  }[state]
}

export type RestartStatus = 'planned' | 'refused' | 'completed' | 'failed'

/** Converts a node to its machine-readable form. */
export const nodeToJson = ({name, status, version, commands, reason, durationMs}: PlannedNode) => ({
  name,
  status,
  version: version ?? null,
  command: commands.restart.text,
  ...(durationMs !== undefined && {seconds: Math.round(durationMs / 1000)}),
  ...(reason !== undefined && {reason}),
})

/** Converts a plan and its result, if it was run, to the machine-readable form that docs/reference/formats.md describes. */
export function reportToJson(
  status: RestartStatus,
  plan: RestartPlan,
  options: RestartOptions,
  result: RestartResult | undefined,
  connectionArgs: readonly string[],
): JsonObject {
  const toRef = ({vhost, name, node}: ObservedQueue) => ({vhost, name, node: node ?? null})
  const pending = result?.pendingFeatureFlags ?? []
  return {
    status,
    cluster: plan.cluster,
    upgrade_to: options.targetVersion ?? null,
    nodes: plan.nodes.map(nodeToJson),
    single_copy_queues: plan.singleCopyQueues.map((queue) => ({...toRef(queue), durable: queue.durable})),
    losses: plan.losses.map(({queue, messages, cause}) => ({
      ...toRef(queue),
      messages: messages === 'unknown' ? null : messages,
      cause,
    })),
    notes: listNotes(plan, options),
    refusals: listRefusals(plan, options),
    upgrade_blockers: plan.upgradeBlockers.map(findingToJson),
    error: result?.failure ?? null,
    feature_flags: {
      enabled: result?.enabledFeatureFlags ?? [],
      disabled: pending,
      command: pending.length > 0 ? formatFeatureFlagCommand(connectionArgs) : null,
    },
  }
}
