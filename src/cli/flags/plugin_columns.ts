/** Column selection for the list commands of plugins: connections, publishers and consumers of other protocols. */

import * as Flags from '@oclif/core/flags'
import {nodeSupports} from '../../client/api/versions.js'
import type {HttpClient} from '../../client/http/client.js'
import type {Capability} from '../../model/capabilities.js'

export const verboseFlag = {verbose: Flags.boolean({char: 'V', summary: 'Print all columns'})}

/** The columns that a RabbitMQ version prints with `-V`, and by default. */
interface ColumnSet {
  all: readonly string[]
  defaults: readonly string[]
}

export interface PluginColumnSets {
  /** Applies to the versions that lack the capability `without`. */
  legacy?: ColumnSet & {without: Capability}
  current: ColumnSet
}

/** @param requestedColumns the columns on the command line, which are ignored with `-V` */
export async function choosePluginColumns(
  client: HttpClient,
  {legacy, current}: PluginColumnSets,
  isVerbose: boolean,
  requestedColumns: string[] | undefined,
): Promise<string[]> {
  if (requestedColumns && !isVerbose) return requestedColumns
  const {all, defaults} = legacy && !(await nodeSupports(client, legacy.without)) ? legacy : current
  return [...(isVerbose ? all : defaults)]
}
