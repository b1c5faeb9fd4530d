import type {Backlog} from './backlog.js'
import type {MoveSource} from './source.js'
import type {StagingOptions} from './staging_plan.js'

/** The messages that `move_messages` is to move. */
export interface MoveRequest extends StagingOptions {
  source: MoveSource
  backlog: Backlog
  /** Replaces the routing keys of the moved messages. */
  routingKey?: string | undefined
}
