import {ToolError} from '../../../lib/errors.js'
import {canonical, type JsonObject} from '../../../lib/json.js'
import type {Context} from '../../../output/context.js'
import {kindOf} from '../kinds/index.js'
import {type Category, categories, isInVhost, type Kind, keyOf, nameOf} from '../kinds/kind.js'
import type {Listed, Wanted} from './desired_state.js'
import {type Document, type Path, readDocuments} from './documents.js'
import {replaceReferences} from './interpolation.js'
import {describeMember, nameIn, placeOf, quoted} from './naming.js'
import {withoutOddities} from './normalize_export.js'
import {changedMembers, merge} from './overrides.js'
import {isText, violationsOf} from './schema.js'
import {findSecrets, hideSecretsOf, Secrets} from './secrets.js'
import {findTypos} from './typos.js'

export interface ReadOptions {
  /** For standard input, `${env:NAME}`, and the redactor that learns the secrets. */
  context: Pick<Context, 'io' | 'env'>
  /** The virtual host of --vhost, which counts more than that of a file. */
  vhost?: string | undefined
  /** Where neither names one. */
  defaultVhost: string
  /** Files whose objects replace members of those that other files list, the last one last. */
  overrides?: readonly string[] | undefined
  /** Whether references may lead to nothing. */
  isCheck?: boolean
}

/**
 * Reads definitions files as one wanted state.
 * @throws ToolError (65) with everything that is wrong in the files, each with its place
 */
export const readWanted = async (paths: readonly string[], options: ReadOptions): Promise<Wanted> =>
  collect(await readDocuments(options.context.io, paths), options)

/** The same for definitions that come from no file. @param name what messages call them */
export const toWanted = (name: string, definitions: JsonObject, options: ReadOptions): Promise<Wanted> =>
  collect([{file: name, value: definitions, lineOf: async () => undefined}], options)

async function collect(documents: readonly Document[], options: ReadOptions): Promise<Wanted> {
  const {overrides = []} = options
  const reader = new Reader(options, [...documents.map(({file}) => file), ...overrides])
  for (const document of documents) await reader.add(document)
  for (const path of overrides) {
    reader.beginLayer()
    for (const document of await readDocuments(options.context.io, [path])) await reader.add(document)
  }
  return reader.finish()
}

/** Collects what documents say, and everything that is wrong in them. */
class Reader {
  readonly #wanted: Wanted = {
    scopes: [],
    vhosts: new Set(),
    listed: new Map(),
    absent: new Map(),
    overrides: [],
    builtIn: [],
    notes: [],
    secrets: new Set(),
  }
  readonly #problems: string[] = []
  /** So that each scope is listed once. */
  readonly #claimed = new Set<string>()
  /** The settings of a file hold for all documents that follow in it. */
  #settings: Settings = {}
  #file = ''
  #layer = 0
  /** What all files with items that name no virtual host have in common. It also holds for files that override them. */
  #common: Settings | undefined
  readonly #options: ReadOptions
  readonly #fileNames: readonly string[]

  constructor(options: ReadOptions, fileNames: readonly string[]) {
    this.#options = options
    this.#fileNames = fileNames
  }

  /** What is added from now on overrides what was added before. */
  beginLayer(): void {
    this.#layer++
  }

  async add(document: Document): Promise<void> {
    const {io, env} = this.#options.context
    const release = document.value.rabbitmq_version ?? document.value.rabbit_version
    const isExport = release !== undefined
    if (isExport) this.#wanted.release = String(release)
    const {value, replaced, unresolved} = isExport
      ? {value: withoutOddities(document.value), replaced: [], unresolved: []}
      : replaceReferences(env, document.value, document.file, isText)
    hideSecretsOf(io.redactor, value as JsonObject, replaced, this.#fileNames)
    for (const {path, message, isMistake} of unresolved) {
      const hint = path[0] === 'users' ? '. Set it, or leave the password out to keep the one that the user has' : ''
      if (isMistake) await this.#complain(document, path, message)
      else if (!this.#options.isCheck) await this.#complain(document, path, `${message}${hint}`)
      else this.#wanted.notes.push(`${await placeOf(document, path)}: ${message}`)
    }
    if (isExport) await this.#expectNoReferences(document)
    const isOpen = (path: Path) => unresolved.some((each) => each.path.join('\0') === path.join('\0'))
    const definitions = value as JsonObject
    const allowed = isExport ? 'unknown' : this.#layer > 0 ? 'incomplete' : undefined
    const violations = violationsOf(definitions, allowed).filter(({path}) => !isOpen(path))
    for (const {path, message} of violations)
      await this.#complain(document, path, `${describeMember(definitions, path)} ${message}`)
    if (violations.length > 0) return
    const {named, owns} = await this.#readSettings(document, definitions, isExport)
    const vhost = named ?? this.#options.defaultVhost
    for (const {text} of replaced) this.#wanted.secrets.add(text)
    const places = new Secrets(definitions, replaced)
    const {absent = {}} = (definitions.rmqctl as Settings | undefined) ?? {}
    for (const category of categories) {
      const items = definitions[category] as JsonObject[] | undefined
      // An export has empty lists for what was not exported.
      if (items?.length === 0 && !isExport) this.#claim(category, named, owns)
      for (const [at, item] of (items ?? []).entries()) {
        const path = [category, at]
        await this.#list(this.#wanted.listed, document, path, category, withVhost(category, item, vhost), {
          isExported: isExport,
          isSecret: places.of(path),
          owns,
        })
      }
      for (const [at, item] of (absent[category] ?? []).entries()) {
        const path = ['rmqctl', 'absent', category, at]
        await this.#list(this.#wanted.absent, document, path, category, withVhost(category, item, vhost), {
          isExported: false,
          isSecret: () => false,
          owns,
        })
      }
    }
  }

  /** @returns the virtual host that the document is for, if it says so, and the names that it owns */
  async #readSettings(document: Document, definitions: JsonObject, isExport: boolean) {
    const former = this.#layer > 0 ? this.#common : {}
    this.#settings = {
      ...(document.file === this.#file ? this.#settings : former),
      ...(definitions.rmqctl as Settings | undefined),
    }
    this.#file = document.file
    const isForOne = categories.some((category) => lacksVhost(category, definitions[category]))
    if (this.#layer === 0 && isForOne) this.#common = inCommon(this.#settings, this.#common)
    const {cluster, vhost: own} = this.#settings
    const wanted = this.#wanted
    if (this.#layer === 0 && cluster !== undefined && wanted.cluster !== undefined && cluster !== wanted.cluster)
      await this.#complain(document, ['rmqctl', 'cluster'], `another file is for the cluster ${quoted(wanted.cluster)}`)
    if (cluster !== undefined) wanted.cluster = cluster
    const named = this.#options.vhost ?? own
    // What was exported from one virtual host would else end up in another one.
    if (isExport && isForOne && named === undefined && !this.#options.isCheck)
      await this.#complain(document, [], 'this is an export of one virtual host: name the one to compare with --vhost')
    return {named, owns: await this.#readOwns(document)}
  }

  /** People add references to an export, where they would become the password itself. */
  async #expectNoReferences(document: Document): Promise<void> {
    for (const {path, text} of findSecrets(document.value))
      if (/\$\{(?:env|file):/.test(text))
        await this.#complain(
          document,
          path,
          `${describeMember(document.value, path)} has a reference, but in an export nothing is replaced. Delete rabbit_version and rabbitmq_version from the file to use references`,
        )
  }

  async #readOwns(document: Document): Promise<RegExp | undefined> {
    const pattern = this.#settings.owns?.name
    try {
      return pattern === undefined ? undefined : new RegExp(pattern, 'u')
    } catch {
      const path = ['rmqctl', 'owns', 'name']
      await this.#complain(document, path, `${quoted(pattern ?? '')} is not a regular expression`)
      return undefined
    }
  }

  /** Notes that a file lists all objects of a category: in a virtual host, unless they are in none. */
  #claim(category: Category, vhost: string | undefined, owns: RegExp | undefined): void {
    const isOutside = outsideVhosts.includes(category)
    if (!isOutside && vhost === undefined) return
    const key = JSON.stringify([category, isOutside ? null : vhost, owns?.source ?? null])
    if (this.#claimed.has(key)) return
    this.#claimed.add(key)
    if (!isOutside) this.#wanted.vhosts.add(String(vhost))
    const place = isOutside ? {} : {vhost: String(vhost)}
    this.#wanted.scopes.push({category, ...place, ...(owns && {owns})})
  }

  async #list(
    all: Map<string, Listed>,
    document: Document,
    path: Path,
    category: Category,
    raw: JsonObject,
    {owns, ...more}: Pick<Listed, 'isExported' | 'isSecret'> & {owns: RegExp | undefined},
  ): Promise<void> {
    const wanted = this.#wanted
    const layer = this.#layer
    const kind = kindOf(category, raw)
    const own = layer > 0 ? merge({}, raw) : raw
    const where = () => placeOf(document, path)
    const single = {kind, item: kind.normalise(own), raw: own, where, file: document.file, layer, ...more}
    const missing = kind.identity.find((member) => single.item[member] === undefined)
    if (missing) return this.#complain(document, path, `${kind.name} has no ${missing}`)
    const key = keyOf(kind, single.item)
    const other = all.get(key)
    const isOverriding = other !== undefined && other.layer < layer
    const listed = isOverriding ? overridden(other, single, raw) : single
    const {item} = listed
    const objection =
      (all === wanted.listed ? lackIn(listed) : undefined) ?? kind.contradiction?.(listed.raw, listed.isExported)
    if (objection) return this.#complain(document, path, `${nameIn(listed)}: ${objection}`)
    const mentioned = isInVhost(kind) ? item.vhost : kind.category === 'vhosts' ? item.name : undefined
    if (mentioned !== undefined) wanted.vhosts.add(String(mentioned))
    // What is only to be deleted does not say what else there shall be.
    if (all === wanted.listed) this.#claim(category, isInVhost(kind) ? String(item.vhost) : undefined, owns)
    if (owns && isTopology(kind) && !owns.test(nameOf(item)))
      await this.#complain(document, path, `${nameIn(listed)} is not one of the names that rmqctl.owns allows`)
    if (kind.isBuiltIn?.(item)) {
      wanted.builtIn.push(listed)
      return
    }
    if (!listed.isExported)
      for (const typo of findTypos(kind, item)) wanted.notes.push(`${await where()}: ${nameIn(listed)}: ${typo}`)
    if (isOverriding) this.#noteOverride(listed, changedMembers(item, other.item))
    else if (other && canonical(other.item) !== canonical(item)) {
      const hint = other.file === document.file ? '' : '. To replace them, name the later file with --override'
      const place = await other.where()
      await this.#complain(document, path, `${nameIn(listed)} is also in ${place}, with other members${hint}`)
    }
    all.set(key, listed)
    // The last file decides whether there shall be such an object.
    const opposite = all === wanted.listed ? wanted.absent : wanted.listed
    if ((opposite.get(key)?.layer ?? layer) === layer) return
    opposite.delete(key)
    this.#noteOverride(listed, [all === wanted.absent ? 'absent' : 'no longer absent'])
  }

  #noteOverride(listed: Listed, members: string[]): void {
    if (members.length > 0) this.#wanted.overrides.push({file: listed.file, listed, members})
  }

  /** @throws ToolError (65) */
  async finish(): Promise<Wanted> {
    const {absent, listed} = this.#wanted
    for (const [key, each] of absent) {
      const other = listed.get(key)
      if (other)
        this.#problems.push(
          `${await each.where()}: ${nameIn(each)} is to be absent, but ${await other.where()} lists it.`,
        )
    }
    const [first, ...more] = this.#problems
    if (first === undefined) return this.#wanted
    const shown = more.slice(0, 19)
    const rest = more.length > shown.length ? [`and ${more.length - shown.length} more.`] : []
    const layout = more.length > 0 ? 'block' : 'inline'
    throw new ToolError([first, ...shown, ...rest].join('\n'), 'dataError', {layout})
  }

  async #complain(document: Document, path: Path, message: string): Promise<void> {
    this.#problems.push(`${await placeOf(document, path)}: ${message}.`)
  }
}

interface Settings {
  cluster?: string
  vhost?: string | undefined
  owns?: {name: string} | undefined
  absent?: Partial<Record<Category, JsonObject[]>>
}

/** An object of earlier files with the members that a later one replaces. */
function overridden(before: Listed, listed: Listed, patch: JsonObject): Listed {
  const {alternatives = []} = listed.kind
  const isReplaced = (name: string) => alternatives.includes(name) && alternatives.some((each) => each in listed.raw)
  const kept = Object.entries(before.raw).filter(([name]) => !isReplaced(name))
  const raw = merge(Object.fromEntries(kept), patch)
  return {
    ...listed,
    raw,
    item: listed.kind.normalise(raw),
    isExported: listed.isExported || before.isExported,
    isSecret: (member) => listed.isSecret(member) || before.isSecret(member),
  }
}

/** What is missing in an object that a file with --override lists, if all files together do not say it. */
function lackIn({kind, item, raw, layer}: Listed): string | undefined {
  const lacking = layer > 0 && (kind.schema.required as string[]).find((member) => !(member in raw))
  if (!lacking) return undefined
  const where = isInVhost(kind) ? ` in vhost ${quoted(String(item.vhost))}` : ''
  return `it has no ${lacking}, and no file before lists it${where}`
}

/** The virtual host and the names that all files are for. */
const inCommon = ({vhost, owns}: Settings, common: Settings = {vhost, owns}): Settings =>
  vhost === common.vhost && owns?.name === common.owns?.name ? common : {}

/** Only queues, exchanges and their bindings have to carry the names that the files own. */
const isTopology = ({category}: Kind) => ['queues', 'exchanges', 'bindings'].includes(category)

const lacksVhost = (category: Category, items: unknown) =>
  !outsideVhosts.includes(category) &&
  (items as JsonObject[] | undefined)?.some(({vhost}) => vhost === undefined) === true

const outsideVhosts: readonly Category[] = ['users', 'vhosts', 'global_parameters']

const withVhost = (category: Category, item: JsonObject, vhost: string): JsonObject =>
  outsideVhosts.includes(category) || item.vhost !== undefined ? item : {...item, vhost}
