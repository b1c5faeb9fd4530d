import {ProblemList} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {renameOnlyVhost} from '../../state/vhost_export.ts'
import {Access, type AccessOptions} from './access.ts'
import {DesiredStateBuilder} from './builder.ts'
import type {DesiredState} from './desired_state.ts'
import {type DefinitionsDocument, readDocuments} from './documents.ts'
import {LoadLog} from './log.ts'
import type {LoadOptions} from './options.ts'
import {DocumentResolver} from './resolver.ts'

/**
 * Loads definitions files and merges them into one desired state. If the only file is an export of one virtual host, its
 * objects go into `options.vhost`, without the settings of that virtual host.
 *
 * @throws ToolError (65) that lists the problems in the files, each with its location
 */
export async function loadDesiredState(paths: readonly string[], options: LoadOptions): Promise<DesiredState> {
  const access = new Access([...paths, ...(options.overrides ?? [])], options.access)
  const log = new LoadLog()
  const documents = await readDocuments(options.context.io, paths, access, log.notes)
  if (documents.length === 0) throw new ProblemList([`${paths.join(', ')}: there are no definitions, only comments.`])
  const [only] = documents.length === 1 ? documents : []
  const renamed = only?.value.rabbit_version && options.vhost && renameOnlyVhost(only.value, options.vhost)
  if (renamed) only.value = {...renamed, vhosts: [{name: String(options.vhost)}]}
  return buildDesiredState(documents, {...options, onlyVhost: options.vhost}, access, log)
}

/**
 * Like `loadDesiredState`, for definitions in memory. Messages show `name` instead of a file name.
 *
 * @throws ToolError (65) if the definitions are invalid
 */
export function toDesiredState(
  name: string,
  definitions: JsonObject,
  options: Omit<LoadOptions, 'access'> & Partial<LoadOptions>,
): Promise<DesiredState> {
  const access = new Access(options.overrides ?? [], options.access ?? noAccess)
  return buildDesiredState([{file: name, value: definitions, lineOf: async () => undefined}], options, access)
}

const noAccess: AccessOptions = {
  variables: [],
  getOwnCredentials: async () => ({files: [], secrets: [], usernames: []}),
}

async function buildDesiredState(
  documents: DefinitionsDocument[],
  options: Omit<LoadOptions, 'access'>,
  access: Access,
  log = new LoadLog(),
) {
  const {overrides = []} = options
  const resolver = new DocumentResolver(options, access, [...documents.map(({file}) => file), ...overrides], log)
  const builder = new DesiredStateBuilder(options, log)
  const addLayer = async (layer: number, sources: readonly DefinitionsDocument[]) => {
    for (const source of sources) {
      const document = await resolver.resolve(source, layer)
      if (document) await builder.add(document)
    }
  }
  await addLayer(0, documents)
  for (const [index, path] of overrides.entries())
    await addLayer(index + 1, await readDocuments(options.context.io, [path], access, log.notes))
  return builder.build()
}
