import type {FeatureFlag} from '../../../client/api/features.js'
import type {Queue} from '../../../client/api/queue.js'
import {isAtLeast} from '../../../client/api/versions.js'
import type {Cluster} from '../cluster.js'
import type {Rule} from '../finding.js'

/** A cluster on its way to another release. What nobody tells is undefined. */
export interface Upgrade {
  cluster: Cluster
  /** Such as `4.0.5`. */
  from: string
  /** Such as `4.3`. */
  to: string
  /** The releases to install, one after the other. Undefined if there is no way. */
  path: readonly string[] | undefined
  /** The Erlang of the node that answers. */
  erlang?: string | undefined
  flags?: readonly FeatureFlag[] | undefined
  /** The names of the deprecated features that are in use, also where the user sees nothing else. */
  deprecated?: readonly string[] | undefined
  /** Deprecated features that rabbitmq.conf permits. */
  permitted?: ReadonlySet<string> | undefined
  /** The largest message that the broker accepts, in bytes. */
  largestMessage?: number | undefined
  /** Mirrored queues with mirrors that lack messages. */
  unsynchronised?: readonly Queue[] | undefined
  /** What was not looked at, in sentences. */
  gaps: readonly string[]
}

/** What an upgrade does to a cluster. */
export interface UpgradeRule extends Rule<Upgrade> {
  level: 'stops' | 'breaks' | 'changes' | 'unknown'
  /** The release that changes it. Missing for what every upgrade needs. */
  since?: string
  /** Where it is documented, or which releases have shown it. */
  source: string
}

/** Whether a cluster gets past a release on its way. */
export const passes = ({from, to}: Pick<Upgrade, 'from' | 'to'>, release: string): boolean =>
  !isAtLeast(from, release) && isAtLeast(to, release)
