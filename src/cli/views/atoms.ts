import {nodeSupports} from '../../client/api/versions.ts'
import type {HttpClient} from '../../client/http/client.ts'
import type {Printer} from '../../output/printer.ts'

/** A row whose user tags or global parameter name rabbitmqctl prints as strings instead of atoms, as from 4.4 on. */
export type MaybeAtomless<Row> = Row & {isAtomless?: boolean}

/** Sets `isAtomless`. It fetches the version only for the formatters that tell a string from an atom. */
export async function markAtomless<Row>(
  client: HttpClient,
  printer: Printer,
  rows: Row[],
): Promise<MaybeAtomless<Row>[]> {
  const showsAtoms = ['erlang', 'string'].includes(printer.formatterName)
  const isAtomless = showsAtoms && (await nodeSupports(client, 'cliFewerAtoms'))
  return rows.map((row) => ({...row, isAtomless}))
}
