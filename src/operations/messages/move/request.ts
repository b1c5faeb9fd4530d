import type {Backlog} from './backlog.ts'
import type {MoveSource} from './source.ts'
import type {StagingOptions} from './staging_plan.ts'

/** The messages that `move_messages` is to move. */
export interface MoveRequest extends StagingOptions {
  source: MoveSource
  backlog: Backlog
  /** Replaces the routing keys of the moved messages. */
  routingKey?: string | undefined
}
