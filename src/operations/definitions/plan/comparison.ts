import * as overview from '../../../client/api/overview.js'
import * as session from '../../../client/api/session.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ConfigError} from '../../../lib/errors.js'
import {kinds} from '../kinds/index.js'
import type {Difference} from '../kinds/values.js'
import type {Wanted} from '../load/desired_state.js'
import {type ReadOptions, readWanted} from '../load/reader.js'
import {addEffects} from './effects.js'
import {readLive} from './live_state.js'
import {Only} from './only.js'
import {type Change, makePlan, type Plan} from './plan.js'

export interface Reach {
  prune?: boolean
  pruneUsers?: boolean
  pruneVhosts?: boolean
  /** Parts such as `queues` or `queues/^billing\.`; all where there are none. */
  only?: readonly string[] | undefined
  /** Which changes to leave out. */
  leaves?: (change: Change) => boolean
}

/** What files want, beside what a broker has. */
export class Comparison {
  private constructor(
    readonly cluster: string,
    readonly plan: Plan,
    /** The texts that came from references, which no message may show. */
    readonly secrets: ReadonlySet<string>,
    /** What may be wrong in the files. */
    readonly notes: readonly string[],
    /** Compares once more, to see what changes have come to. */
    readonly repeat: (client: HttpClient) => Promise<Plan>,
    /** The changes that are left out. */
    readonly left: readonly Change[],
    /** The virtual hosts that the files describe. */
    readonly vhosts: ReadonlySet<string>,
  ) {}

  /**
   * Reads the files first, so that nothing is asked of a broker when they are wrong.
   * @throws ToolError (65) for the files; ConfigError (78) for files of another cluster
   */
  static async make(
    client: HttpClient,
    files: readonly string[],
    options: ReadOptions,
    reach: Reach,
  ): Promise<Comparison> {
    const only = new Only(reach.only)
    return Comparison.of(client, await readWanted(files, options), reach, only)
  }

  /** @throws ConfigError (78) for files of another cluster */
  static async of(
    client: HttpClient,
    wanted: Wanted,
    reach: Reach = {},
    only = new Only(undefined),
  ): Promise<Comparison> {
    const cluster = await overview.clusterName(client)
    if (wanted.cluster !== undefined && wanted.cluster !== cluster)
      throw new ConfigError(
        `the files are for the cluster ${JSON.stringify(wanted.cluster)}, and this is ${JSON.stringify(cluster)}.`,
      )
    const repeat = (client: HttpClient) => planFor(client, wanted, reach, only)
    const plan = await repeat(client)
    const {leaves = () => false} = reach
    const left = plan.changes.filter(leaves)
    plan.changes = plan.changes.filter((change) => !leaves(change))
    await addEffects(client, plan)
    // A policy of the broker may have its limit from a reference too.
    const isShown = ({from, to}: Difference) => ![from, to].some((value) => wanted.secrets.has(String(value)))
    for (const loss of plan.losses)
      loss.fields = loss.fields.map((field) => (isShown(field) ? field : {path: field.path}))
    return new Comparison(cluster, plan, wanted.secrets, wanted.notes, repeat, left, wanted.vhosts)
  }
}

async function planFor(client: HttpClient, wanted: Wanted, reach: Reach, only: Only): Promise<Plan> {
  const categories = new Set([
    ...wanted.scopes.map(({category}) => category),
    ...[...wanted.absent.values()].map(({kind}) => kind.category),
  ])
  const compared = kinds.filter((kind) => categories.has(kind.category) && only.hasKind(kind))
  const live = await readLive(client, compared, wanted.vhosts)
  const [{name: login}, {rabbitmq_version: release}] = await Promise.all([session.whoami(client), overview.get(client)])
  return makePlan(wanted, live, {...reach, login, release, isChosen: only.has})
}
