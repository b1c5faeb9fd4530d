import type {HttpClient} from '../../client/http/client.js'
import type {Context} from '../../output/context.js'
import type {Io} from '../../output/io.js'
import type {Printer} from '../../output/printer.js'
import type {Connection} from './connection.js'

/** The members of an `ApiCommand` that helpers use. Keep no copies, because --watch replaces some for each refresh. */
export interface ConnectedCommand {
  readonly id: string | undefined
  readonly context: Context
  readonly io: Io
  readonly printer: Printer
  readonly connection: Connection
  readonly client: HttpClient
}
