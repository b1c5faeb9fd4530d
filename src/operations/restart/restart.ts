import * as features from '../../client/api/features.ts'
import * as leaders from '../../client/api/queues/leaders.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import {toClause} from '../../lib/text.ts'
import type {Io} from '../../output/io.ts'
import {type CurrentNode, LeaseHeldError, RestartJournal} from './journal.ts'
import {fetchNodeStates, type NodeCommand, type NodeState} from './nodes.ts'
import type {PlannedNode, RestartOptions, RestartPlan} from './plan.ts'
import {canStop, findState, isBack, isComplete, stopGraceMs} from './readiness.ts'
import {type Check, StepFailed, Waiter} from './wait.ts'

interface RunContext {
  io: Io
  signal: AbortSignal
  /** Announces a step, such as `rabbit@mq2 (2 of 3): running ssh mq2 reboot`. */
  onStep(text: string): void
  onRestarted(node: PlannedNode): void
}

export interface RestartResult {
  /** Why the rolling restart stopped early, as a clause. `undefined` if it has completed. */
  failure?: string
  /** Whether this or the resumed run has begun to drain or restart a node, or has passed the final check. */
  hasBegun: boolean
  /** The node at which the run stopped early, and the state in which it was left. */
  abandoned?: {node: PlannedNode; state: 'running' | 'revived' | 'drained' | 'down' | 'unknown'}
  enabledFeatureFlags: string[]
  /** The stable feature flags that are still disabled after an upgrade. */
  pendingFeatureFlags: string[]
}

const cleanupTimeoutMs = 60_000

/** Restarts the nodes of a plan one at a time, and stops at the first failure. */
export class RestartRun {
  readonly #journal: RestartJournal
  readonly #waiter: Waiter
  readonly #result: RestartResult
  readonly #client: HttpClient
  readonly #plan: RestartPlan
  readonly #options: RestartOptions
  readonly #context: RunContext

  constructor(client: HttpClient, plan: RestartPlan, options: RestartOptions, context: RunContext) {
    this.#client = client
    this.#plan = plan
    this.#options = options
    this.#context = context
    const {done, current} = plan.progress
    this.#journal = new RestartJournal(client, {...plan.progress}, plan.interrupted)
    this.#waiter = new Waiter(client, context.io, context.signal, options.timeoutMs)
    this.#result = {hasBegun: done.length > 0 || current !== null, enabledFeatureFlags: [], pendingFeatureFlags: []}
  }

  /** Restarts the pending nodes, updates the plan, and reports a failure in the result. Only a defect throws. */
  async run(): Promise<RestartResult> {
    const result = this.#result
    let node: PlannedNode | undefined
    try {
      await this.#journal.open()
      for (node of this.#plan.nodes) if (node.status === 'pending') await this.#restart(node)
      node = undefined
      await this.#finish()
    } catch (error) {
      result.failure = toClause((error as Error).message)
      if (node) await this.#abandon(node, result.failure)
      if (!(error instanceof ToolError)) throw error
    } finally {
      await this.#closeJournal()
    }
    return result
  }

  async #restart(node: PlannedNode): Promise<void> {
    const {progress} = this.#journal
    this.#waiter.label = `${node.name} (${this.#plan.nodes.indexOf(node) + 1} of ${this.#plan.nodes.length})`
    const current = progress.current?.isExecuted ? progress.current : await this.#takeOutOfService(node)
    const startedAt = clock.now()
    if (!current.isExecuted) await this.#run(node.commands.restart)
    current.isExecuted = true
    // A package may restart the node at once, and the reboot that the command has scheduled a second time.
    this.#waiter.notSettledBefore = clock.now() + stopGraceMs
    const check = isBack(node, current.before, this.#options, startedAt)
    await this.#waiter.until('it is back', this.#whileOnlyRun(check), startedAt)
    Object.assign(node, {status: 'restarted', durationMs: clock.now() - startedAt})
    Object.assign(progress, {done: [...progress.done, node.name], current: null})
    this.#context.onRestarted(node)
  }

  /** Waits until the node can be stopped, records it in the journal, and drains it if there is a drain command. */
  async #takeOutOfService({name, commands}: PlannedNode): Promise<CurrentNode> {
    const {progress} = this.#journal
    const resumed = progress.current
    // A node that an earlier run has left down needs its command most, and other replicas may be waiting for it.
    if (resumed && (await this.#findState(name))?.isRunning === false) return resumed
    let needsDrain = false
    /** The recorded process tells this command, or one that resumes it, whether the node has restarted. */
    const record: Check = async (client) => {
      const {process, isDrained = resumed?.isDrained ?? false} = findState(await fetchNodeStates(client), name)
      const before = process ? {...process, version: resumed?.before.version ?? process.version} : resumed?.before
      if (!before) return [`node ${name} is down`]
      needsDrain = commands.drain !== undefined && process !== undefined && !isDrained
      progress.current = {name, before, isDrained: isDrained || needsDrain, isExecuted: false}
      await this.#journal.save().catch((error) => {
        progress.current = resumed
        throw error
      })
      return []
    }
    const goal = 'it is safe to stop'
    await this.#waiter.untilSettled(goal, () => this.#whileOnlyRun(canStop(name, this.#options, resumed)), record)
    const current = progress.current as CurrentNode
    this.#result.hasBegun = true
    if (!commands.drain || !needsDrain) return current
    await this.#run(commands.drain)
    // A drain can take minutes. It also closes the node's management port, which may be the only one.
    if (name !== this.#plan.apiNode || (await this.#findState(name)))
      await this.#waiter.until(goal, this.#whileOnlyRun(canStop(name, this.#options, current)))
    this.#waiter.assertNotInterrupted()
    return current
  }

  async #run(command: NodeCommand, timeoutMs = this.#options.timeoutMs): Promise<void> {
    this.#context.onStep(`${this.#waiter.label}: running ${command.text}`)
    const failure = await command.run(timeoutMs)
    if (failure) throw new StepFailed(`the command ${command.text} ${failure}`)
  }

  #whileOnlyRun =
    (check: Check): Check =>
    (client) =>
      this.#journal.isLost ? Promise.reject(new LeaseHeldError()) : check(client)

  async #finish(): Promise<void> {
    const client = this.#client
    const options = this.#options
    const result = this.#result
    this.#waiter.label = this.#plan.cluster
    const record: Check = () => this.#journal.save().then(() => [])
    await this.#waiter.untilSettled(
      'all replicas have caught up',
      () => this.#whileOnlyRun(isComplete(options)),
      record,
    )
    result.hasBegun = true
    if (options.enablesFeatureFlags) {
      this.#context.onStep(`${this.#plan.cluster}: enabling feature flags`)
      result.enabledFeatureFlags = await features.enableAllFlags(client.withTimeout(options.timeoutMs / 1000))
    }
    if (options.targetVersion !== undefined)
      result.pendingFeatureFlags = (await features.listPendingFlags(client)).map(({name}) => name)
    this.#context.onStep(`${this.#plan.cluster}: rebalancing queue leaders`)
    // The original client remembers the version that the serving node had before.
    await leaders.rebalance(client.withTimeout(Math.max(options.timeoutMs, cleanupTimeoutMs) / 1000), 'all')
  }

  /** After a failure or a signal, marks the current node as failed, and revives it if it was drained. */
  async #abandon(node: PlannedNode, reason: string): Promise<void> {
    const {current} = this.#journal.progress
    if (!current || this.#journal.isLost) return
    Object.assign(node, {status: 'failed', reason})
    // After a signal the node may yet return. After a failure, the next run must repeat the command.
    current.isExecuted &&= this.#context.signal.aborted
    const state = await this.#findState(node.name)
    const mayBeDrained = current.isDrained && state?.isRunning !== false && state?.isDrained !== false
    const isRevived = mayBeDrained && (await this.#revive(node))
    if (isRevived) current.isDrained = false
    this.#result.abandoned = {node, state: isRevived ? 'revived' : toAbandonedState(state, mayBeDrained)}
  }

  async #revive({commands: {revive}}: PlannedNode): Promise<boolean> {
    const isRevived = revive && this.#run(revive, cleanupTimeoutMs).then(() => true, ignoreError(ToolError))
    return (await isRevived) ?? false
  }

  #findState = (name: string): Promise<NodeState | undefined> =>
    fetchNodeStates(this.#client.withTimeout(cleanupTimeoutMs / 1000))
      .then((states) => findState(states, name))
      .catch(ignoreError(ToolError))

  async #closeJournal(): Promise<void> {
    const {failure, hasBegun} = this.#result
    await this.#journal.close({keepsProgress: failure !== undefined && hasBegun}).catch((error) => {
      if (!(error instanceof ToolError)) throw error
      this.#result.failure ??= `the global parameter ${this.#journal.name} could not be deleted: ${toClause(error.message)}`
    })
  }
}

function toAbandonedState(state: NodeState | undefined, mayBeDrained: boolean) {
  if (!state) return 'unknown'
  if (!state.isRunning) return 'down'
  return mayBeDrained ? 'drained' : 'running'
}
