import type {FeatureFlag} from '../../../client/api/features.ts'
import type {Grant, TopicGrant} from '../../../client/api/permissions/index.ts'
import type {Term} from '../../../lib/erlang/term.ts'
import {type Capability, isAtLeast, supports} from '../../../model/capabilities.ts'
import type {ClusterView} from '../cluster_view.ts'
import type {DiagnosticRule, RuleFinding} from '../finding.ts'
import {toNewestPatch} from './versions.ts'

/** The input of the upgrade rules. Optional fields are `undefined` if the information is not available. */
export interface UpgradeContext {
  cluster: ClusterView
  /** The current version, such as `4.0.5`; the oldest if the nodes differ. */
  from: string
  /** The target version, such as `4.3`. */
  to: string
  /** The versions to install, in order; `undefined` if there is no upgrade path. */
  path: readonly string[] | undefined
  /** The Erlang version of the serving node. */
  erlangVersion?: string | undefined
  featureFlags?: readonly FeatureFlag[] | undefined
  /** The deprecated features that the broker reports as in use, even by queues or policies that the user may not list. */
  usedDeprecatedFeatures?: readonly string[] | undefined
  /** The deprecated features that `rabbitmq.conf` permits. */
  permittedFeatures?: ReadonlySet<string> | undefined
  /** The application environment of the serving node, with default values. It contains secrets. */
  settings?: {node: string; environment: Term} | undefined
  /** The permissions of all internal users. */
  grants?: readonly Grant[] | undefined
  /** The topic permissions, including those of virtual hosts whose exchanges the user cannot list. */
  topicGrants?: readonly TopicGrant[] | undefined
  /** The bindings whose keys a later version may reject. Default: those of the snapshot. */
  suspectBindings?: readonly {vhost: string; source: string; routing_key: string}[]
  vhosts?: readonly {name: string; metadata?: unknown}[] | undefined
  /** Sentences that describe what could not be checked. */
  skippedChecks: readonly string[]
}

/** Detects one effect of an upgrade on a cluster. `upgradeRules` gives it its category. */
export interface UpgradeRule extends Omit<DiagnosticRule<UpgradeContext>, 'category'> {
  /** The version that introduces the change. If set, the rule runs only for an upgrade that crosses this version. */
  since?: string
  /** Where the RabbitMQ change behind this rule is documented, or the versions on which it was observed. */
  source: string
}

/** Returns whether an upgrade starts below a version and ends at or above it. */
export const crossesVersion = ({from, to}: Pick<UpgradeContext, 'from' | 'to'>, version: string): boolean =>
  !isAtLeast(from, version) && isAtLeast(to, version)

/** Whether the target version (for a series, its newest patch) has a capability that the current one lacks. */
export const gainsCapability = ({from, to}: Pick<UpgradeContext, 'from' | 'to'>, capability: Capability): boolean =>
  !supports(from, capability) && supports(toNewestPatch(to), capability)

/** Returns a name as the last argument of a command. One that looks like a flag is placed after `--`. */
export const toPositionalArgs = (name: string): string[] => (name.startsWith('-') ? ['--', name] : [name])

/** Returns a single finding that is about the cluster instead of particular objects. */
export const clusterFinding = (message: string, details: Pick<RuleFinding, 'clients' | 'command'> = {}) => [
  {objects: [], message, ...details},
]
