import {nodeSupports} from '../../client/api/versions.js'
/** Column selection for the list commands of plugins: connections, publishers and consumers of other protocols. */

import * as Flags from '@oclif/core/flags'
import type {HttpClient} from '../../client/http/client.js'

export const verboseFlag = {verbose: Flags.boolean({char: 'V', summary: 'Print all columns'})}

/** The columns that a RabbitMQ version prints with `-V`, and by default. */
interface ColumnSet {
  all: readonly string[]
  defaults: readonly string[]
}

/** `legacy` applies up to 3.x, `current` from 4.0 on. */
export interface PluginColumnSets {
  legacy: ColumnSet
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
  const {all, defaults} = (await nodeSupports(client, 'cliCurrentPluginColumns')) ? current : legacy
  return [...(isVerbose ? all : defaults)]
}
