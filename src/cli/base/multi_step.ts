import type {Command} from '@oclif/core/command'
import {prefetch} from '../../lib/parallel.ts'
import {preflight, type Requirements} from '../../operations/preflight.ts'
import {type GuardOptions, PartitionGuard, withFinalPartitionCheck} from '../../operations/state/partitions.ts'
import {ApiCommand} from './api.ts'

/** A command that changes one cluster in several steps, and so can succeed in part. */
export abstract class MultiStepCommand<T extends typeof Command> extends ApiCommand<T> {
  static override isExtension = true
  static override effect = 'write' as const

  #guards: PartitionGuard[] = []

  /** What the command needs from the broker, so that it does not fail halfway. A dry run checks it too. */
  protected get requirements(): Requirements | Promise<Requirements> | undefined {
    return undefined
  }

  /** Is `undefined` if this command line needs no guard against network partitions. */
  protected get partitionGuard(): GuardOptions | undefined {
    return {}
  }

  /** @throws NothingChanged during a network partition, or if the broker does not meet `requirements` */
  protected override async preflight(): Promise<void> {
    if (this.partitionGuard) this.#guards = [new PartitionGuard(this, this.partitionGuard)]
    const {requirements} = this
    const requirementsCheck =
      requirements && prefetch(Promise.resolve(requirements).then((each) => preflight(this.client, each)))
    // A network partition is reported first, because it makes running nodes appear to be down.
    for (const guard of this.#guards) await guard.checkBefore()
    await requirementsCheck
  }

  protected override runWork(): Promise<void> {
    return withFinalPartitionCheck(this.#guards, () => this.work())
  }
}
