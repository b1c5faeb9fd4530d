import {isSameJson, type JsonObject} from '../../../lib/json.ts'
import {describeUnfinished} from '../../exports/unfinished_replacements.ts'
import {type Category, categories, isInVhost, itemKeyOf, type Kind, nameOf} from '../kinds/kind.ts'
import {type DocumentPath, toMap} from '../kinds/values.ts'
import {ItemFilter} from '../plan/item_filter.ts'
import {listOverreaches, vhostOf} from './confinement.ts'
import type {DesiredItem, DesiredState} from './desired_state.ts'
import {
  applyOverride,
  type Entry,
  findItemProblem,
  isAutomatic,
  isReserved,
  listEntries,
  listItemNotes,
} from './entries.ts'
import {clusterWideCategories, type DocumentSettings, getOwnSettings, SettingsReader} from './file_settings.ts'
import {findIgnoredFields} from './ignored_fields.ts'
import type {LoadLog} from './log.ts'
import {describeField, describeItem} from './naming.ts'
import type {LoadOptions} from './options.ts'
import {listChangedFields} from './overrides.ts'
import type {ResolvedDocument} from './resolver.ts'

/** Merges definitions documents into one desired state. An `--override` file takes precedence over the files before it. */
export class DesiredStateBuilder {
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
  readonly #scopeKeys = new Set<string>()
  readonly #options: Omit<LoadOptions, 'access'>
  readonly #log: LoadLog
  readonly #settingsReader: SettingsReader

  constructor(options: Omit<LoadOptions, 'access'>, log: LoadLog) {
    this.#options = options
    this.#log = log
    this.#settingsReader = new SettingsReader(options, log)
  }

  /** Adds the objects and scopes of a document to the desired state, and logs any problems. */
  async add(document: ResolvedDocument): Promise<void> {
    if (document.exportVersion !== undefined) this.#desired.version = document.exportVersion
    for (const {text} of document.references) this.#desired.secrets.add(text)
    const settings = await this.#settingsReader.read(document)
    await this.#noteIgnoredFields(document)
    const unfinished = document.isExport ? describeUnfinished(document.value) : undefined
    if (unfinished) await this.#log.addNote(document, [], `the export ${unfinished}`)

    const {vhost} = this.#options
    if (vhost !== undefined && listCoveredVhosts(document)?.some((name) => name !== vhost))
      return this.#log.addProblem(
        document,
        ['rmqctl', 'covers_vhosts'],
        '--vhost cannot select from a file that covers other virtual hosts: omit --vhost, or dump only that virtual host',
      )

    for (const category of categories) {
      await this.#addListScopes(document, category, settings)
      for (const entry of listEntries(document, category, settings)) await this.#addEntry(entry, settings)
    }
  }

  /**
   * Runs the checks that need all documents, and returns the desired state.
   *
   * @throws ToolError (65) if any document had a problem
   */
  async build(): Promise<DesiredState> {
    await this.#checkConfinement()
    await this.#checkAbsentItems()
    this.#log.assertNoProblems()
    const {cluster} = this.#settingsReader
    return {...this.#desired, notes: this.#log.notes, ...(cluster !== undefined && {cluster})}
  }

  async #noteIgnoredFields(document: ResolvedDocument): Promise<void> {
    for (const path of findIgnoredFields(document)) {
      const hint = path[0] === 'vhosts' && path[2] === 'limits' ? ': use a vhost-limits parameter' : ''
      await this.#noteIgnored(document, path, hint)
    }
  }

  #noteIgnored(document: ResolvedDocument, path: DocumentPath, hint: string): Promise<void> {
    return this.#log.addNote(document, path, `${describeField(document.redacted, path)} has no effect${hint}`)
  }

  /**
   * Records where `--prune` may delete objects of `category` although the document defines none there, as with
   * `queues: []`, or any `queues` list with `rmqctl.covers_vhosts`.
   */
  async #addListScopes(document: ResolvedDocument, category: Category, settings: DocumentSettings): Promise<void> {
    const items = document.definitions[category] as JsonObject[] | undefined
    if (!items) return
    const coveredVhosts = listCoveredVhosts(document)
    if (coveredVhosts) {
      for (const name of coveredVhosts) this.#addScope(category, name, settings)
      return
    }
    // An export has empty lists for categories that were not exported.
    if (items.length > 0 || document.isExport) return
    if (settings.namedVhost !== undefined || clusterWideCategories.includes(category))
      this.#addScope(category, settings.namedVhost, settings)
    else await this.#noteIgnored(document, [category], ': an empty list needs rmqctl.vhost or --vhost')
  }

  #addScope(category: Category, vhost: string | undefined, {owns, ownsPattern}: DocumentSettings): void {
    const isClusterWide = clusterWideCategories.includes(category)
    if (isClusterWide && this.#options.onlyVhost !== undefined) return
    const key = JSON.stringify([category, isClusterWide ? null : vhost, ownsPattern ?? null])
    if (this.#scopeKeys.has(key)) return
    this.#scopeKeys.add(key)
    if (!isClusterWide) this.#desired.vhosts.add(String(vhost))
    this.#desired.scopes.push({category, ...(!isClusterWide && {vhost: String(vhost)}), ...(owns && {owns})})
  }

  async #addEntry({presence, desiredItem: newItem, written}: Entry, settings: DocumentSettings): Promise<void> {
    const {kind, layer} = newItem
    const missingField = kind.identity.find((field) => newItem.item[field] === undefined)
    if (missingField) return this.#log.addItemProblem(newItem, `${kind.name} has no ${missingField}`)

    const key = itemKeyOf(kind, newItem.item)
    const existingItem = this.#desired[presence].get(key)
    const isOverriding = existingItem !== undefined && existingItem.layer < layer
    const desiredItem = isOverriding ? applyOverride(existingItem, newItem, written) : newItem
    const problem = findItemProblem(desiredItem, presence)
    if (problem) return this.#log.addItemProblem(desiredItem, problem)

    if (presence === 'present') await this.#checkArguments(desiredItem)
    this.#addItemScope(desiredItem, presence, settings)
    await this.#checkOwnership(desiredItem, settings)
    if (isReserved(desiredItem, presence) || kind.isBuiltIn?.(desiredItem.item)) return this.#addBuiltIn(desiredItem)

    for (const note of listItemNotes(desiredItem)) await this.#log.addItemNote(desiredItem, note)
    if (isOverriding) this.#recordOverride(desiredItem, listChangedFields(desiredItem.item, existingItem.item))
    else if (existingItem) await this.#checkDuplicate(desiredItem, existingItem)
    this.#store(key, desiredItem, presence)
  }

  async #checkArguments(desiredItem: DesiredItem): Promise<void> {
    const {kind, item, isExported, allowsInvalidArguments} = desiredItem
    for (const {name, message, canBeHeld} of kind.listArgumentProblems?.(item) ?? []) {
      // An unresolved reference has been reported.
      if (!isExported && String(toMap(item.arguments)[name]).includes('${')) continue
      const located = {...desiredItem, where: () => desiredItem.where(['arguments', name])}
      const text = `${describeItem(desiredItem)}: ${message}`
      if (canBeHeld && allowsInvalidArguments) await this.#log.addItemNote(located, text)
      else await this.#log.addItemProblem(located, text)
    }
  }

  #addItemScope({kind, item}: DesiredItem, presence: Entry['presence'], settings: DocumentSettings): void {
    const vhostName = vhostOf(kind, item)
    if (vhostName !== undefined) this.#desired.vhosts.add(String(vhostName))
    // Marking an object as absent does not make the file authoritative for its category.
    if (presence === 'present')
      this.#addScope(kind.category, isInVhost(kind) ? String(item.vhost) : undefined, settings)
  }

  async #checkOwnership(desiredItem: DesiredItem, {owns}: DocumentSettings): Promise<void> {
    if (!owns || !mustBeOwned(desiredItem.kind) || owns(nameOf(desiredItem.item))) return
    const problem = `${describeItem(desiredItem)} is not one of the names that rmqctl.owns allows`
    await this.#log.addItemProblem(desiredItem, problem)
  }

  async #addBuiltIn(desiredItem: DesiredItem): Promise<void> {
    this.#desired.builtIn.push(desiredItem)
    if (desiredItem.isExported && isAutomatic(desiredItem)) return
    await this.#log.addItemNote(desiredItem, `${describeItem(desiredItem)} has no effect: it is built in or temporary`)
  }

  /** Call it only if neither definition overrides the other. */
  async #checkDuplicate(desiredItem: DesiredItem, existingItem: DesiredItem): Promise<void> {
    if (isSameJson(existingItem.item, desiredItem.item)) return
    const hint =
      existingItem.file === desiredItem.file
        ? ''
        : '. To replace the earlier fields, pass the later file with --override'
    const location = await existingItem.where()
    const problem = `${describeItem(desiredItem)} is also in ${location}, with different fields${hint}`
    await this.#log.addItemProblem(desiredItem, problem)
  }

  /** An `--override` file can reverse whether an object must be present or absent. */
  #store(key: string, desiredItem: DesiredItem, presence: Entry['presence']): void {
    this.#desired[presence].set(key, desiredItem)
    const oppositeItems = presence === 'present' ? this.#desired.absent : this.#desired.present
    const opposite = oppositeItems.get(key)
    if (!opposite || opposite.layer === desiredItem.layer) return
    oppositeItems.delete(key)
    this.#recordOverride(desiredItem, [presence === 'absent' ? 'absent' : 'no longer absent'])
  }

  #recordOverride(desiredItem: DesiredItem, fields: string[]): void {
    if (fields.length > 0) this.#desired.overrides.push({file: desiredItem.file, target: desiredItem, fields})
  }

  async #checkConfinement(): Promise<void> {
    const {onlyVhost, isValidationOnly = false, filter = new ItemFilter()} = this.#options
    if (onlyVhost === undefined) return
    for (const {desiredItem, problem} of listOverreaches(this.#desired, onlyVhost, filter.matches, isValidationOnly))
      await this.#log.addItemProblem(desiredItem, problem)
  }

  async #checkAbsentItems(): Promise<void> {
    for (const [key, absentItem] of this.#desired.absent) {
      const presentItem = this.#desired.present.get(key)
      if (!presentItem) continue
      const problem = `${describeItem(absentItem)} is marked absent, but ${await presentItem.where()} lists it`
      await this.#log.addItemProblem(absentItem, problem)
    }
  }
}

/** Lists the virtual hosts that a document describes completely; `undefined` without `rmqctl.covers_vhosts`. */
function listCoveredVhosts({definitions}: ResolvedDocument): string[] | undefined {
  if (!getOwnSettings(definitions).covers_vhosts) return undefined
  return ((definitions.vhosts ?? []) as JsonObject[]).map(({name}) => String(name))
}

const mustBeOwned = ({category}: Kind) => ['queues', 'exchanges', 'bindings'].includes(category)
