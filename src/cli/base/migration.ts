import type {Command} from '@oclif/core/command'
import * as Flags from '@oclif/core/flags'
import type {InferredFlags} from '@oclif/core/interfaces'
import {resolveCluster} from '../../config/clusters.js'
import type {Settings} from '../../config/resolve.js'
import {UsageError} from '../../lib/errors.js'
import {formatList} from '../../lib/text.js'
import {vhost as vhosts} from '../../operations/definitions/kinds/index.js'
import {describeItemWithVhost} from '../../operations/definitions/load/naming.js'
import {toDesiredState} from '../../operations/definitions/load/reader.js'
import {Comparison} from '../../operations/definitions/plan/comparison.js'
import type {Change} from '../../operations/definitions/plan/plan.js'
import {fetchMigrationTarget, OldCluster} from '../../operations/migrate/clusters.js'
import {translateDefinitions} from '../../operations/migrate/definitions.js'
import {vhost} from '../parser/flags.js'
import {ApiCommand} from './api.js'
import type {PlanFlags} from './plan_runner.js'
import {PlanRunner, planExits} from './plan_runner.js'

export const clusters = {
  from: Flags.string({helpValue: '<cluster>', summary: 'Old cluster: a profile or a URL'}),
  to: Flags.string({helpValue: '<cluster>', summary: 'New cluster: a profile or a URL (default: the usual one)'}),
  ...vhost,
}

export const queueType = {
  'queue-type': Flags.string({
    helpValue: '<type>',
    summary: 'Type that durable classic queues get on the new cluster: quorum or classic (default: as they are)',
  }),
}

/** A command between two clusters, where `client` is the new one. What it needs to know later stands in the new cluster. */
export abstract class MigrationCommand<T extends typeof Command> extends ApiCommand<T> {
  static override isExtension = true
  static override exits = planExits
  static override limits = {idleMs: 0}
  static override singleClusterReason = 'it moves applications between two'
  static override section = 'Definitions'
  static override guides = ['blue-green-upgrade']
  static override access = 'the administrator tag on both clusters'

  protected old!: OldCluster
  protected readonly planRunner = new PlanRunner(this, {compare: () => this.compare(), getFlags: () => this.planFlags})

  private get sides() {
    return this.flags as unknown as InferredFlags<typeof clusters & typeof queueType>
  }

  /** The flags that allow destructive changes of definitions. */
  protected get planFlags(): PlanFlags {
    return {}
  }

  protected override validate() {
    const {from, 'queue-type': type = 'quorum'} = this.sides
    if (type !== 'quorum' && type !== 'classic') throw new UsageError('--queue-type takes quorum or classic')
    if (from === undefined) throw new UsageError('--from is missing: name the old cluster')
  }

  protected override resolveSettings(): Promise<Settings> {
    const {to} = this.sides
    return to === undefined ? super.resolveSettings() : resolveCluster(to, this.flags, this.context)
  }

  protected override async prepare() {
    await super.prepare()
    const flags = {...this.flags, vhost: undefined}
    this.old = await OldCluster.connect(this.context, String(this.sides.from), flags, this.recording?.recorder)
  }

  protected override reportInterruption() {}

  protected override preview() {
    return this.planRunner.preview()
  }

  protected override progress() {
    return this.planRunner.progress
  }

  override async finally() {
    await this.old?.client.close()
    await super.finally()
  }

  /** Says what was done. If a program reads the output, the sentence is kept out of it. */
  protected printEnd(sentence: string): void {
    if (this.formatterName === 'json') this.io.warn(sentence)
    else this.io.log(sentence)
  }

  /** All virtual hosts, unless --vhost names one. What the new cluster has already may belong to somebody else, and stays. */
  protected async compare() {
    const {'queue-type': type} = this.sides
    const target = await fetchMigrationTarget(this.client, type)
    const {definitions, notes} = await translateDefinitions(this.old.client, target, this.explicitVhost)
    const wanted = await toDesiredState(this.old.name, definitions, {context: this.context, defaultVhost: '/'})
    const leaves = ({action, kind}: Change) => action !== 'create' && (kind !== vhosts || type === undefined)
    const comparison = await Comparison.fromDesiredState(this.client, {...wanted, notes}, {isExcluded: leaves})
    for (const change of comparison.excludedChanges) notes.push(stayingNote(change))
    return comparison
  }
}

const stayingNote = (change: Change): string =>
  `${describeItemWithVhost(change)} has another ${formatList(change.differences.map(({path}) => path))} on the new cluster, and stays as it is`
