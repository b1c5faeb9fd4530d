/** The columns of the lists that come with plugins: connections, publishers and consumers of other protocols. */

import * as Flags from '@oclif/core/flags'
import * as overview from '../../client/api/overview.js'
import type {HttpClient} from '../../client/http/client.js'

export const verbose = {verbose: Flags.boolean({char: 'V', summary: 'Print all columns'})}

/** The columns that a release prints: with -V, and by default. */
interface ColumnSet {
  all: readonly string[]
  defaults: readonly string[]
}

/** Up to 3.x the columns were others. */
export interface ColumnSets {
  old: ColumnSet
  current: ColumnSet
}

/** @param asked the columns on the command line, which count for nothing beside -V */
export async function choosePluginColumns(
  client: HttpClient,
  {old, current}: ColumnSets,
  isVerbose: boolean,
  asked: string[] | undefined,
): Promise<string[]> {
  if (asked && !isVerbose) return asked
  const {all, defaults} = (await overview.getMajorVersion(client)) < 4 ? old : current
  return [...(isVerbose ? all : defaults)]
}
