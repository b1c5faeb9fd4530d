import {mapItems} from '../../../client/api/definitions/index.js'
import {findAmbiguousEntry} from '../../../client/table_values.js'
import {groupBy} from '../../../lib/collections.js'
import {ProblemList} from '../../../lib/errors.js'
import {isSameJson, type JsonObject, omitFields, toCanonicalJson} from '../../../lib/json.js'
import {createMatcher, findCatchAllProblem, MatchBudget} from '../../../lib/patterns.js'
import {supports} from '../../../model/capabilities.js'
import type {Context} from '../../../output/context.js'
import {globalParameter, kindOf, parameter, user} from '../kinds/index.js'
import {type Category, categories, isInVhost, type Kind, keyOf, nameOf} from '../kinds/kind.js'
import type {DocumentPath} from '../kinds/values.js'
import {ItemFilter} from '../plan/item_filter.js'
import {isInternalItem} from '../plan/live_state.js'
import {Access, type AccessOptions} from './access.js'
import {listOverreaches, vhostOf} from './confinement.js'
import type {DesiredItem, DesiredState, NamePredicate} from './desired_state.js'
import {type DefinitionsDocument, readDocuments} from './documents.js'
import {findExcludedKind, isNameField} from './exclusions.js'
import {findIgnoredFields} from './ignored_fields.js'
import {interpolate} from './interpolation.js'
import {describeField, describeItem, formatLocation, quote} from './naming.js'
import {listChangedFields, mergePatch} from './overrides.js'
import {expectsString, findSchemaViolations} from './schema.js'
import {
  createSecretPredicate,
  describeMisplacedReference,
  findSecrets,
  registerSecrets,
  restoreReferences,
  selectSecretReferences,
  valueAt,
} from './secrets.js'
import {findTypos} from './typos.js'

export interface LoadOptions {
  /** For standard input, `${env:NAME}`, and the redactor that learns the secrets. */
  context: Pick<Context, 'io' | 'env'>
  /** The value of `--vhost`, which takes precedence over the virtual host of a file. */
  vhost?: string | undefined
  /** The only virtual host that the objects may belong to or connect to. Default: any. `loadDesiredState` uses `vhost`. */
  onlyVhost?: string | undefined
  /** The virtual host to use if neither the flag nor the file names one. */
  defaultVhost: string
  /** Files that override fields of the objects in the other files. Later files take precedence. */
  overrides?: readonly string[] | undefined
  /** Whether the files are only validated. Unresolved references are then warnings instead of errors. */
  isValidationOnly?: boolean
  /** The objects that will be compared. The others may keep unresolved references. Default: all. */
  filter?: ItemFilter
  access: AccessOptions
}

/**
 * Loads definitions files and merges them into one desired state.
 *
 * @throws ToolError (65) that lists the problems in the files, each with its location
 */
export async function loadDesiredState(paths: readonly string[], options: LoadOptions): Promise<DesiredState> {
  const access = new Access([...paths, ...(options.overrides ?? [])], options.access)
  const documents = await readDocuments(options.context.io, paths, access)
  return buildDesiredState(documents, {...options, onlyVhost: options.vhost}, access)
}

/**
 * Like `loadDesiredState`, for definitions that are already in memory.
 *
 * @param name the name to show in messages instead of a file name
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
) {
  const {overrides = []} = options
  const builder = new DesiredStateBuilder(options, access, [...documents.map(({file}) => file), ...overrides])
  for (const document of documents) await builder.add(document)
  for (const path of overrides) {
    builder.beginLayer()
    for (const document of await readDocuments(options.context.io, [path], access)) await builder.add(document)
  }
  return builder.build()
}

/** Accumulates the contents of documents and the problems found in them. */
class DesiredStateBuilder {
  readonly #desired: DesiredState = {
    scopes: [],
    vhosts: new Set(),
    present: new Map(),
    absent: new Map(),
    overrides: [],
    builtIn: [],
    notes: [],
    secrets: new Set(),
  }
  readonly #problems: string[] = []
  readonly #matchBudget = new MatchBudget()
  /** Deduplicates scopes. */
  readonly #scopeKeys = new Set<string>()
  /** The settings of a document also apply to the following documents of the same file. */
  #settings: FileSettings = {}
  /** Each value of `rmqctl.vhost` as it is written. */
  readonly #redactedVhosts = new Map<string | undefined, string | undefined>()
  #file = ''
  #layer = 0
  /** The settings shared by all base files that have items without a virtual host. Override files inherit them. */
  #commonSettings: FileSettings | undefined
  readonly #options: Omit<LoadOptions, 'access'>
  readonly #filter: ItemFilter
  readonly #access: Access
  readonly #fileNames: readonly string[]

  constructor(options: Omit<LoadOptions, 'access'>, access: Access, fileNames: readonly string[]) {
    this.#options = options
    this.#filter = options.filter ?? new ItemFilter()
    this.#access = access
    this.#fileNames = fileNames
  }

  /** Documents added after this call override the earlier ones. */
  beginLayer(): void {
    this.#layer++
  }

  async add(document: DefinitionsDocument): Promise<void> {
    const version = document.value.rabbitmq_version ?? document.value.rabbit_version
    const isExport = version !== undefined
    if (isExport) this.#desired.version = String(version)
    const {value, replaced, unresolved} = isExport
      ? {value: normalizeExport(document.value), replaced: [], unresolved: []}
      : await this.#interpolate(document)
    const definitions = value as JsonObject
    const secretReferences = selectSecretReferences(definitions, replaced, this.#fileNames)
    const redacted = restoreReferences(definitions, document.value, secretReferences)
    for (const reference of secretReferences) {
      const problem = describeMisplacedReference(reference)
      if (problem) return this.#addProblem(document, reference.path, problem)
    }
    for (const {path, message, isInvalid} of unresolved) {
      if (!isInvalid && findExcludedKind(this.#filter, definitions, path)) continue
      const hint = path[0] === 'users' ? '. Set it, or omit the password to keep the current one' : ''
      if (isInvalid) await this.#addProblem(document, path, message)
      else if (!this.#options.isValidationOnly) await this.#addProblem(document, path, `${message}${hint}`)
      else this.#desired.notes.push(`${await formatLocation(document, path)}: ${message}`)
    }
    if (isExport) await this.#rejectReferences(document)
    const isUnresolved = (path: DocumentPath) =>
      unresolved.some((reference) => reference.path.join('\0') === path.join('\0'))
    const tolerance = isExport ? 'unknown' : this.#layer > 0 ? 'incomplete' : undefined
    const violations = findSchemaViolations(definitions, tolerance).filter(({path}) => !isUnresolved(path))
    for (const {path, message} of violations)
      await this.#addProblem(document, path, `${describeField(redacted, path)} ${message}`)
    if (violations.length > 0) return
    registerSecrets(this.#options.context.io, definitions, secretReferences)
    const {named, owns} = await this.#readSettings(document, definitions, isExport)
    const vhost = named ?? this.#options.defaultVhost
    for (const {text} of replaced) this.#desired.secrets.add(text)
    const addIgnoredNote = async (path: DocumentPath, hint = '') =>
      this.#desired.notes.push(
        `${await formatLocation(document, path)}: ${describeField(redacted, path)} has no effect${hint}`,
      )
    for (const path of findIgnoredFields(definitions, isExport))
      await addIgnoredNote(path, path[0] === 'vhosts' && path[2] === 'limits' ? ': use a vhost-limits parameter' : '')
    const referencesByItem = groupBy(replaced, ({path}) => path.slice(0, 2).join('\0'))
    const {absent = {}, vhost: fileVhost, covers_vhosts} = (definitions.rmqctl as FileSettings | undefined) ?? {}
    this.#redactedVhosts.set(fileVhost, (redacted.rmqctl as FileSettings | undefined)?.vhost)
    const coveredVhosts = covers_vhosts
      ? ((definitions.vhosts ?? []) as JsonObject[]).map(({name}) => String(name))
      : []
    if (this.#options.vhost !== undefined && coveredVhosts.some((name) => name !== this.#options.vhost))
      return this.#addProblem(
        document,
        ['rmqctl', 'covers_vhosts'],
        '--vhost cannot select from a file that covers other virtual hosts: omit it, or dump only that one',
      )
    const redactedAt = (category: Category, path: DocumentPath) =>
      withVhost(category, valueAt(redacted, path) as JsonObject, this.#redactedVhosts.get(vhost) ?? vhost)
    for (const category of categories) {
      const items = definitions[category] as JsonObject[] | undefined
      if (items && covers_vhosts) for (const name of coveredVhosts) this.#addScope(category, name, owns)
      // An export has empty lists for categories that were not exported.
      else if (items?.length === 0 && !isExport) {
        if (named !== undefined || clusterWideCategories.includes(category)) this.#addScope(category, named, owns)
        else await addIgnoredNote([category], ': an empty list needs rmqctl.vhost or --vhost')
      }
      for (const [index, item] of (items ?? []).entries()) {
        const path = [category, index]
        await this.#addItem(this.#desired.present, document, path, category, withVhost(category, item, vhost), {
          isExported: isExport,
          redactedRaw: redactedAt(category, path),
          isSecret: createSecretPredicate(category, item, referencesByItem.get(path.join('\0'))),
          owns,
        })
      }
      for (const [index, item] of (absent[category] ?? []).entries()) {
        const path = ['rmqctl', 'absent', category, index]
        await this.#addItem(this.#desired.absent, document, path, category, withVhost(category, item, vhost), {
          isExported: false,
          redactedRaw: redactedAt(category, path),
          isSecret: () => false,
          owns,
        })
      }
    }
  }

  async #interpolate({value, file}: DefinitionsDocument) {
    // The guard needs rmqctl's credentials, for which it may have to prompt.
    if (!toCanonicalJson(value).includes('${')) return {value, replaced: [], unresolved: []}
    const guard = await this.#access.createGuard(value)
    const resolve = (isSkipped?: (path: DocumentPath) => boolean) =>
      interpolate(this.#options.context.env, value, file, expectsString, guard, isSkipped)
    if (this.#filter.isEmpty) return resolve()
    const {value: named} = resolve((path) => !isNameField(path))
    // Other kinds are resolved if possible, to redact their values: risks show the settings of live queues and policies.
    return resolve((path) => credentialKinds.has(findExcludedKind(this.#filter, named, path)))
  }

  /** @returns the document's virtual host (`named`), if one is specified, and the pattern of the names that it owns */
  async #readSettings(document: DefinitionsDocument, definitions: JsonObject, isExport: boolean) {
    const inheritedSettings = this.#layer > 0 ? this.#commonSettings : {}
    this.#settings = {
      ...(document.file === this.#file ? this.#settings : inheritedSettings),
      ...(definitions.rmqctl as FileSettings | undefined),
    }
    this.#file = document.file
    const isSingleVhost = categories.some((category) => lacksVhost(category, definitions[category]))
    if (this.#layer === 0 && isSingleVhost)
      this.#commonSettings = intersectSettings(this.#settings, this.#commonSettings)
    const {cluster, vhost: fromFile} = this.#settings
    const desired = this.#desired
    const addProblem = (path: DocumentPath, message: string) => this.#addProblem(document, path, message)
    if (this.#layer === 0 && cluster !== undefined && desired.cluster !== undefined && cluster !== desired.cluster)
      await addProblem(['rmqctl', 'cluster'], `another file is for the cluster ${quote(desired.cluster)}`)
    if (cluster !== undefined) desired.cluster = cluster
    const named = this.#options.vhost ?? fromFile
    // Otherwise, an export of one virtual host could be applied to a different one.
    if (isExport && isSingleVhost && named === undefined && !this.#options.isValidationOnly)
      await addProblem([], 'this is an export of one virtual host: specify the target with --vhost')
    return {named, owns: await this.#readOwns(document)}
  }

  /** Exports are not interpolated, so a reference that a user added to one would become the literal password. */
  async #rejectReferences(document: DefinitionsDocument): Promise<void> {
    for (const {path, text} of findSecrets(document.value))
      if (/\$\{(?:env|file):/.test(text))
        await this.#addProblem(
          document,
          path,
          `${describeField(document.value, path)} has a reference, but references are not interpolated in exports. Delete rabbit_version and rabbitmq_version from the file to use references`,
        )
  }

  async #readOwns(document: DefinitionsDocument): Promise<NamePredicate | undefined> {
    const pattern = this.#settings.owns?.name
    if (pattern === undefined) return undefined
    const path = ['rmqctl', 'owns', 'name']
    const compile = (source: string) =>
      createMatcher(new RegExp(source, 'u'), `${document.file}: rmqctl.owns.name`, this.#matchBudget)
    const problem = findCatchAllProblem(pattern, compile)
    if (problem) await this.#addProblem(document, path, `${quote(pattern)} ${problem}`)
    try {
      return compile(pattern)
    } catch {
      await this.#addProblem(document, path, `${quote(pattern)} is not a valid regular expression`)
      return undefined
    }
  }

  /** Records that a file lists all objects of a category, per virtual host unless the category is cluster-wide. */
  #addScope(category: Category, vhost: string | undefined, owns: NamePredicate | undefined): void {
    const isClusterWide = clusterWideCategories.includes(category)
    if (isClusterWide && this.#options.onlyVhost !== undefined) return
    const key = JSON.stringify([category, isClusterWide ? null : vhost, this.#settings.owns?.name ?? null])
    if (this.#scopeKeys.has(key)) return
    this.#scopeKeys.add(key)
    if (!isClusterWide) this.#desired.vhosts.add(String(vhost))
    this.#desired.scopes.push({category, ...(!isClusterWide && {vhost: String(vhost)}), ...(owns && {owns})})
  }

  async #addItem(
    items: Map<string, DesiredItem>,
    document: DefinitionsDocument,
    path: DocumentPath,
    category: Category,
    raw: JsonObject,
    {
      owns,
      ...provenance
    }: Required<Pick<DesiredItem, 'isExported' | 'isSecret' | 'redactedRaw'>> & {owns: NamePredicate | undefined},
  ): Promise<void> {
    const desired = this.#desired
    const layer = this.#layer
    const kind = kindOf(category, raw)
    // The arguments of a binding identify it, so null is a value there.
    const keptFields = category === 'bindings' ? ['arguments'] : []
    const withoutRemovals = (fields: JsonObject) =>
      layer > 0 ? mergePatch(fields, omitFields(fields, keptFields)) : fields
    const fromFile = withoutRemovals(raw)
    const where = () => formatLocation(document, path)
    const addProblem = (message: string) => this.#addProblem(document, path, message)
    const {file} = document
    const redactedItem = kind.normalize(withoutRemovals(provenance.redactedRaw))
    const newItem = {
      kind,
      item: kind.normalize(fromFile),
      redactedItem,
      raw: fromFile,
      where,
      file,
      layer,
      isAmbiguous: 'rabbit_version' in document.value && findAmbiguousEntry(raw.arguments) !== undefined,
      ...provenance,
    }
    const missingField = kind.identity.find((field) => newItem.item[field] === undefined)
    if (missingField) return addProblem(`${kind.name} has no ${missingField}`)
    const key = keyOf(kind, newItem.item)
    const existingItem = items.get(key)
    const isOverriding = existingItem !== undefined && existingItem.layer < layer
    const desiredItem = isOverriding ? applyOverride(existingItem, newItem, omitFields(raw, keptFields)) : newItem
    const {item} = desiredItem
    const problem =
      (items === desired.present ? describeMissingField(desiredItem) : undefined) ??
      kind.findFieldConflict?.(desiredItem.raw, desiredItem.isExported)
    if (problem) return addProblem(`${describeItem(desiredItem)}: ${problem}`)
    // An export that was taken during a run of rmqctl contains its objects.
    const isReserved = isInternalItem(item) || (items === desired.present && kind.isLeftover?.(item))
    if (isReserved && !desiredItem.isExported)
      return addProblem(`${describeItem(desiredItem)} uses a name that is reserved for rmqctl`)
    const vhostName = vhostOf(kind, item)
    if (vhostName !== undefined) desired.vhosts.add(String(vhostName))
    // Marking an object as absent does not make the file authoritative for its category.
    if (items === desired.present) this.#addScope(category, isInVhost(kind) ? String(item.vhost) : undefined, owns)
    if (owns && isTopology(kind) && !owns(nameOf(item)))
      await addProblem(`${describeItem(desiredItem)} is not one of the names that rmqctl.owns allows`)
    if (isReserved || kind.isBuiltIn?.(item)) {
      desired.builtIn.push(desiredItem)
      if (!desiredItem.isExported)
        desired.notes.push(`${await where()}: ${describeItem(desiredItem)} has no effect: it is built in or temporary`)
      return
    }
    if (!desiredItem.isExported)
      for (const typo of findTypos(kind, desiredItem.redactedItem ?? item))
        desired.notes.push(`${await where()}: ${describeItem(desiredItem)}: ${typo}`)
    if (desiredItem.isAmbiguous)
      desired.notes.push(
        `${await where()}: ${describeItem(desiredItem)}: undefined in an export may stand for null, but can only be created as text`,
      )
    if (isOverriding) this.#recordOverride(desiredItem, listChangedFields(item, existingItem.item))
    else if (existingItem && !isSameJson(existingItem.item, item)) {
      const hint = existingItem.file === file ? '' : '. To replace them, pass the later file with --override'
      const location = await existingItem.where()
      await addProblem(`${describeItem(desiredItem)} is also in ${location}, with different fields${hint}`)
    }
    items.set(key, desiredItem)
    // The last file decides whether the object is present or absent.
    const oppositeItems = items === desired.present ? desired.absent : desired.present
    if ((oppositeItems.get(key)?.layer ?? layer) === layer) return
    oppositeItems.delete(key)
    this.#recordOverride(desiredItem, [items === desired.absent ? 'absent' : 'no longer absent'])
  }

  #recordOverride(desiredItem: DesiredItem, fields: string[]): void {
    if (fields.length > 0) this.#desired.overrides.push({file: desiredItem.file, target: desiredItem, fields})
  }

  /** @throws ToolError (65) if any document had a problem */
  async build(): Promise<DesiredState> {
    const {absent, present} = this.#desired
    const {onlyVhost, isValidationOnly = false} = this.#options
    const mayBeUnresolved = ({kind, item}: DesiredItem) => isValidationOnly || !this.#filter.matches(kind, item)
    if (onlyVhost !== undefined)
      for (const problem of await listOverreaches(this.#desired, onlyVhost, mayBeUnresolved))
        this.#problems.push(problem)
    for (const [key, absentItem] of absent) {
      const presentItem = present.get(key)
      if (presentItem)
        this.#problems.push(
          `${await absentItem.where()}: ${describeItem(absentItem)} is marked absent, but ${await presentItem.where()} lists it.`,
        )
    }
    const {length} = this.#problems
    if (length === 0) return this.#desired

    const lines = this.#problems.slice(0, 20)
    if (length > lines.length) lines.push(`and ${length - lines.length} more.`)
    throw new ProblemList(lines)
  }

  async #addProblem(document: DefinitionsDocument, path: DocumentPath, message: string): Promise<void> {
    this.#problems.push(`${await formatLocation(document, path)}: ${message}.`)
  }
}

/** Returns a copy of a definitions export with version-specific quirks corrected. */
function normalizeExport(document: JsonObject): JsonObject {
  const hasMd5Hashes = supports(String(document.rabbit_version), 'md5Exports')
  return mapItems(document, {
    // Up to 3.5, RabbitMQ supported only MD5 hashes, and exports do not name the algorithm.
    users: (item) => (hasMd5Hashes ? {hashing_algorithm: 'rabbit_password_hashing_md5', ...item} : item),
    // RabbitMQ 3.10 exports the string `undefined` if the exchange was imported without this field.
    exchanges: (exchange) => (exchange.auto_delete === 'undefined' ? {...exchange, auto_delete: false} : exchange),
  })
}

interface FileSettings {
  cluster?: string
  vhost?: string | undefined
  covers_vhosts?: boolean
  owns?: {name: string} | undefined
  absent?: Partial<Record<Category, JsonObject[]>>
}

/** Merges the fields of an override into an object from earlier files. */
function applyOverride(baseItem: DesiredItem, desiredItem: DesiredItem, patch: JsonObject): DesiredItem {
  const {mutuallyExclusiveFields = []} = desiredItem.kind
  const isSetByOverride = mutuallyExclusiveFields.some((field) => field in desiredItem.raw)
  const raw = mergePatch(omitFields(baseItem.raw, isSetByOverride ? mutuallyExclusiveFields : []), patch)
  const redactedRaw = mergePatch(mergePatch({}, baseItem.redactedRaw ?? {}), desiredItem.redactedRaw ?? {})
  return {
    ...desiredItem,
    raw,
    redactedRaw,
    redactedItem: desiredItem.kind.normalize(redactedRaw),
    item: desiredItem.kind.normalize(raw),
    isExported: desiredItem.isExported || baseItem.isExported,
    isSecret: (field) => desiredItem.isSecret(field) || baseItem.isSecret(field),
  }
}

/**
 * Describes a required field that an object of an override file still lacks after merging; `undefined` if there is
 * none.
 */
function describeMissingField({kind, item, raw, layer}: DesiredItem): string | undefined {
  const missingField = layer > 0 && (kind.schema.required as string[]).find((field) => !(field in raw))
  if (!missingField) return undefined
  const vhostClause = isInVhost(kind) ? ` in vhost ${quote(String(item.vhost))}` : ''
  return `it has no ${missingField}, and no earlier file lists it${vhostClause}`
}

/** Returns the `vhost` and `owns` settings if all files agree on them, otherwise `{}`. */
const intersectSettings = ({vhost, owns}: FileSettings, commonSettings: FileSettings = {vhost, owns}): FileSettings =>
  vhost === commonSettings.vhost && owns?.name === commonSettings.owns?.name ? commonSettings : {}

/** Only the names of queues, exchanges and bindings must match `rmqctl.owns`. */
const isTopology = ({category}: Kind) => ['queues', 'exchanges', 'bindings'].includes(category)

const lacksVhost = (category: Category, items: unknown) =>
  !clusterWideCategories.includes(category) &&
  (items as JsonObject[] | undefined)?.some(({vhost}) => vhost === undefined) === true

const credentialKinds = new Set<Kind | undefined>([user, parameter, globalParameter])

const clusterWideCategories: readonly Category[] = ['users', 'vhosts', 'global_parameters']

const withVhost = (category: Category, item: JsonObject, vhost: string): JsonObject =>
  clusterWideCategories.includes(category) || item.vhost !== undefined ? item : {...item, vhost}
