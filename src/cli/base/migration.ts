import type {Command} from '@oclif/core/command'
import * as Flags from '@oclif/core/flags'
import type {InferredFlags} from '@oclif/core/interfaces'
import {exists as vhostExists} from '../../client/api/vhosts/index.ts'
import {runCheck} from '../../client/http/revalidation.ts'
import {resolveDestination} from '../../config/clusters.ts'
import type {Settings} from '../../config/resolve.ts'
import {formatList} from '../../lib/text.ts'
import {keyOf} from '../../model/topology.ts'
import {user, vhost as vhosts} from '../../operations/definitions/kinds/index.ts'
import {describeItemWithVhost} from '../../operations/definitions/load/naming.ts'
import {toDesiredState} from '../../operations/definitions/load/reader.ts'
import {compareWithBroker} from '../../operations/definitions/plan/comparison.ts'
import type {AnalysisOptions} from '../../operations/definitions/plan/effects.ts'
import type {Change} from '../../operations/definitions/plan/plan.ts'
import {assertSourceVhost} from '../../operations/definitions/plan/readable_kinds.ts'
import {OldCluster} from '../../operations/migrate/clusters.ts'
import {translateDefinitions} from '../../operations/migrate/definitions.ts'
import {type MigrationStep, preflightMigration} from '../../operations/migrate/requirements.ts'
import {fetchStoredLinks, type StoredLinks} from '../../operations/migrate/stored_links.ts'
import type {ResourceRef} from '../../operations/state/counts.ts'
import {PartitionGuard, withFinalPartitionCheck} from '../../operations/state/partitions.ts'
import {vhost} from '../parser/flags.ts'
import {type PlanFlags, PlanRunner, planExits} from '../plans/plan_runner.ts'
import {ApiCommand, type ApiFlags} from './api.ts'

export const clusterFlags = {
  from: Flags.string({required: true, helpValue: '<cluster>', summary: 'Old cluster: a profile or a URL'}),
  to: Flags.string({helpValue: '<cluster>', summary: 'New cluster: a profile or a URL (default: the current profile)'}),
  ...vhost,
}

export const queueTypeFlag = {
  'queue-type': Flags.string({
    options: ['quorum', 'classic'],
    helpValue: '<type>',
    summary: 'Queue type for durable classic queues on the new cluster: quorum or classic (default: unchanged)',
  }),
}

/** The base of the `migrate` commands. `client` connects to the new cluster, which stores the migration's state. */
export abstract class MigrationCommand<T extends typeof Command> extends ApiCommand<T> {
  static override isExtension = true
  static override state = 'beta'
  static override exits = planExits
  static override limits = {idleMs: 0}
  static override singleClusterReason = 'it uses --from and --to to select clusters'
  static override section = 'Definitions'
  static override guides = ['blue-green-upgrade']
  static override access = 'the administrator tag on both clusters'

  declare protected flags: ApiFlags<T> & InferredFlags<typeof clusterFlags & typeof queueTypeFlag>
  protected old!: OldCluster
  /** The migration's shovels in `selectedVhost`, as read when the command started. */
  protected stored!: StoredLinks
  protected readonly planRunner = new PlanRunner(this, {
    compare: (options) => this.compare(options),
    getFlags: () => this.planFlags,
  })
  #guards: PartitionGuard[] = []

  protected get clients() {
    return {old: this.old.client, new: this.client}
  }

  protected get planFlags(): PlanFlags {
    return {}
  }

  protected override resolveSettings(): Promise<Settings> {
    const {to} = this.flags
    return to === undefined ? super.resolveSettings() : resolveDestination(to, this.flags, this.context)
  }

  protected override async prepare() {
    await super.prepare()
    const flags = {...this.flags, vhost: undefined, node: undefined}
    const {isDryRun = false} = this.connection.settings
    this.old = await OldCluster.connect(this.context, this.flags.from, flags, {isDryRun})
  }

  /** What this step of the migration needs from the clusters. */
  protected get step(): MigrationStep {
    return {destinations: []}
  }

  /** The virtual host to which this `migrate` command is limited, by default that of --vhost; `undefined` for all. */
  protected get selectedVhost(): string | undefined {
    return this.explicitVhost
  }

  protected createPartitionGuards() {
    const mustProceed = this.step.isRollback
    return [
      new PartitionGuard(this.old, {name: this.old.name, mustProceed}),
      new PartitionGuard(this, {name: 'the new cluster', mustProceed}),
    ]
  }

  protected override async preflight() {
    this.#guards = this.createPartitionGuards()
    for (const guard of this.#guards) await guard.checkBefore()
    await preflightMigration(this.old, this.client, this.step)
    const {explicitVhost} = this
    // The later steps must work after the old virtual host has been deleted.
    const isMigrated =
      explicitVhost !== undefined && !this.step.createsQueues && (await vhostExists(this.client, explicitVhost))
    if (!isMigrated) await assertSourceVhost(this.old.client, explicitVhost)
    this.io.hasUntrustedInput = true
    this.stored = await fetchStoredLinks(this.old, this.client, this.selectedVhost)
    for (const {vhost, name} of this.stored.ignored)
      this.warn(`shovel '${name}' in vhost '${vhost}' is not part of the migration from ${this.old.name}.`)
  }

  protected override runWork() {
    return withFinalPartitionCheck(this.#guards, () => this.work())
  }

  protected override reportInterruption() {}

  protected override progress() {
    return this.planRunner.progress
  }

  override async finally() {
    await this.old?.client.close()
    await super.finally()
  }

  /**
   * Runs `check`, the precondition of a later write, which may read both clusters. Returns a guard for
   * `HttpClient.withGuard`, which repeats it if a retry or a rate limiter has delayed a request to either cluster.
   */
  protected runCheck(check: () => Promise<unknown>) {
    const sumSince = (ms: number) => this.client.delays.sumSince(ms) + this.old.client.delays.sumSince(ms)
    return runCheck({delays: {sumSince}}, check)
  }

  protected printConclusion(sentence: string): void {
    if (this.printer.formatterName === 'json') this.io.warn(sentence)
    else this.io.log(sentence)
  }

  /**
   * Plans the copying of the old cluster's definitions. Objects that the new cluster already has are left unchanged,
   * since other applications may use them. There are two exceptions: a user without permissions, as after an
   * interrupted copy, gets the limits that it lacks, and --queue-type updates existing virtual hosts.
   *
   * @returns the `Comparison`, and `closingNotes`, which name what is not copied or differs between the clusters
   */
  protected async compare(options: AnalysisOptions = {}) {
    const {'queue-type': type} = this.flags
    const translated = await translateDefinitions(this.clients, this.explicitVhost, type)
    const {definitions, notes, leftBehind, queues, usersWithOwnLimits} = translated
    const desired = await toDesiredState(this.old.name, definitions, {context: this.context, defaultVhost: '/'})
    const isExcluded = ({action, kind, item, differences}: Change) => {
      if (action === 'create') return false
      if (kind === user) return usersWithOwnLimits.has(String(item.name)) || differences.some((each) => 'from' in each)
      return kind !== vhosts || !type
    }
    const findMigratedQueue = (ref: ResourceRef) => queues.get(keyOf(ref))
    const comparison = await compareWithBroker(
      this.client,
      {...desired, notes},
      {...options, isExcluded, findMigratedQueue},
    )
    const differences = comparison.excludedChanges.map(formatExclusionNote)
    return {...comparison, notes: [...comparison.notes, ...differences], closingNotes: [...leftBehind, ...differences]}
  }
}

const formatExclusionNote = (change: Change): string =>
  `${describeItemWithVhost(change)} differs in ${formatList(change.differences.map(({path}) => path))} on the new cluster, and is left unchanged`
