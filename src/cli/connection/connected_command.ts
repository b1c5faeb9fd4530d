import type {HttpClient} from '../../client/http/client.ts'
import type {Context} from '../../output/context.ts'
import type {Io} from '../../output/io.ts'
import type {Printer} from '../../output/printer.ts'
import type {Connection} from './connection.ts'

/** The members of an `ApiCommand` that helpers use. Keep no copies, because --watch replaces some for each refresh. */
export interface ConnectedCommand {
  readonly id: string | undefined
  readonly context: Context
  readonly io: Io
  readonly printer: Printer
  readonly connection: Connection
  readonly client: HttpClient
}
