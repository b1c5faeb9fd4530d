import type {HttpClient} from '../../client/http/client.js'
import type {Context} from '../../output/context.js'
import type {Io} from '../../output/io.js'
import type {Printer} from '../../output/printer.js'
import type {Connection} from './connection.js'

/**
 * The members of an `ApiCommand` that helpers such as `PlanRunner` use. Read them on each use instead of keeping a copy,
 * because --watch replaces some, such as `client`, for each refresh.
 */
export interface ConnectedCommand {
  readonly id: string | undefined
  readonly context: Context
  readonly io: Io
  readonly printer: Printer
  readonly connection: Connection
  readonly client: HttpClient
}
