import type {HttpClient} from '../../../client/http/client.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import type {Messages} from '../../../model/binding_match.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {assertMayDeliver} from '../lasting_exchange.ts'
import {StagedRoute} from './staged_route.ts'
import type {StagingOptions} from './staging_plan.ts'
import type {TransferTarget} from './staging_queues.ts'

interface KeyRouteOptions extends StagingOptions {
  /** The routing keys and topic patterns with which messages may go to the destination. */
  routed: readonly Messages[]
}

/**
 * A `StagedRoute` that delivers only the messages whose routing keys the destination can dead-letter.
 *
 * ```text
 * source ─▶ direct exchange ─┬─ routed key ──────────────────────────┬─▶ staging queue of the destination
 *                            └─▶ topic exchange ─┬─ routed pattern ──┘
 *                                                └─▶ back to the source
 * ```
 *
 * An alternate exchange gets only what matches no binding, so each message takes one branch, even with a `CC` header. A copy of
 * the dead-letter exchanges would drop a message that an exchange-to-exchange binding leads nowhere.
 */
export class KeyRoute extends StagedRoute {
  readonly #client: HttpClient
  readonly #options: KeyRouteOptions

  constructor(client: HttpClient, source: ResourceRef, options: KeyRouteOptions) {
    super(client, source, options)
    this.#client = client
    this.#options = options
  }

  override async openToQueue(to: TransferTarget): Promise<void> {
    const {filter, routed} = this.#options
    await this.openStaged({type: 'direct', alternate: 'patterns', queueCount: 2}, async () => {
      const topic = await this.addExchange('topic', {suffix: 'patterns', alternateExchange: `${this.name}-unmatched`})
      await this.addReturnPath('unmatched')
      const staging = await this.addTarget(to, {isChecked: !filter})
      const keys = new Set(routed.flatMap(({routingKey}) => routingKey ?? []))
      const patterns = new Set(routed.flatMap(({keyPattern}) => keyPattern ?? []))
      await mapConcurrently([...keys], (key) => this.bind(this.sortingExchange, staging, key))
      await mapConcurrently([...patterns], (pattern) => this.bind(topic, staging, pattern))
      await assertMayDeliver(this.#client, to)
    })
  }
}
