import {findAmbiguousEntry} from '../../../client/table_values.ts'
import {groupBy} from '../../../lib/collections.ts'
import {type JsonObject, omitFields} from '../../../lib/json.ts'
import {isInternalItem, isOwnItem} from '../../exports/own_objects.ts'
import {kindOf} from '../kinds/index.ts'
import {type Category, isInVhost, type Kind} from '../kinds/kind.ts'
import {type DocumentPath, isEmptyValue} from '../kinds/values.ts'
import type {DesiredItem} from './desired_state.ts'
import {clusterWideCategories, type DocumentSettings, getOwnSettings} from './file_settings.ts'
import {describeItem, formatLocation, quote} from './naming.ts'
import {mergePatch} from './overrides.ts'
import type {ResolvedDocument} from './resolver.ts'
import {createSecretPredicate, valueAt} from './secrets.ts'
import {findTypos} from './typos.ts'

/** One object in a definitions document, before it is merged with those of other documents. */
export interface Entry {
  /** Whether the document asks for the object, or lists it under `rmqctl.absent`. */
  presence: 'present' | 'absent'
  desiredItem: DesiredItem
  /** The object as written, in which `null` removes a field from the same object of an earlier file. */
  written: JsonObject
}

/** Lists the objects in one top-level list of a document, such as `queues`, followed by those under `rmqctl.absent`. */
export function listEntries(document: ResolvedDocument, category: Category, settings: DocumentSettings): Entry[] {
  const {definitions, references, isExport} = document
  const allowsInvalidArguments = isExport || getOwnSettings(definitions).allow_invalid_arguments
  const origin = {isExported: isExport, allowsInvalidArguments, originalVhost: settings.originalVhost}
  const referencesByIndex = groupBy(
    references.filter(({path}) => path[0] === category),
    ({path}) => path[1],
  )
  const present = ((definitions[category] ?? []) as JsonObject[]).map((item, index): Entry => {
    const {fields, written} = readItem(document, [category, index], category, settings)
    const isSecret = createSecretPredicate(category, item, referencesByIndex.get(index))
    return {presence: 'present', desiredItem: Object.assign(fields, origin, {isSecret}), written}
  })
  const absent = (getOwnSettings(definitions).absent?.[category] ?? []).map((_, index): Entry => {
    const {fields, written} = readItem(document, ['rmqctl', 'absent', category, index], category, settings)
    return {presence: 'absent', desiredItem: {...fields, isExported: false, isSecret: () => false}, written}
  })
  return [...present, ...absent]
}

function readItem(document: ResolvedDocument, path: DocumentPath, category: Category, settings: DocumentSettings) {
  const {file, layer} = document
  const written = withVhost(category, valueAt(document.definitions, path) as JsonObject, settings.vhost)
  const redactedRaw = withVhost(category, valueAt(document.redacted, path) as JsonObject, settings.redactedVhost)
  const kind = kindOf(category, written)
  const withoutRemovals = (fields: JsonObject) => (layer > 0 ? mergePatch(fields, toPatch(kind, fields)) : fields)
  const raw = withoutRemovals(written)
  const item = kind.normalize(raw)
  const fields = {
    kind,
    item,
    redactedItem: redactedRaw === written ? item : kind.normalize(withoutRemovals(redactedRaw)),
    raw,
    redactedRaw,
    where: (field: DocumentPath = []) => formatLocation(document, [...path, ...field]),
    file,
    layer,
    isAmbiguous: 'rabbit_version' in document.value && findAmbiguousEntry(written.arguments) !== undefined,
  }
  return {fields, written}
}

/** The arguments of a binding identify it, so null is a value there. */
const toPatch = ({category}: Kind, written: JsonObject) =>
  category === 'bindings' ? omitFields(written, ['arguments']) : written

const withVhost = (category: Category, item: JsonObject, vhost: string): JsonObject =>
  clusterWideCategories.includes(category) || item.vhost !== undefined ? item : {...item, vhost}

/** Merges the fields of an override into an object from earlier files. */
export function applyOverride(baseItem: DesiredItem, desiredItem: DesiredItem, written: JsonObject): DesiredItem {
  const {mutuallyExclusiveFields = []} = desiredItem.kind
  const isSetByOverride = mutuallyExclusiveFields.some((field) => field in desiredItem.raw)
  const patch = toPatch(desiredItem.kind, written)
  const raw = mergePatch(omitFields(baseItem.raw, isSetByOverride ? mutuallyExclusiveFields : []), patch)
  const redactedRaw = mergePatch(mergePatch({}, baseItem.redactedRaw ?? {}), desiredItem.redactedRaw ?? {})
  return {
    ...desiredItem,
    raw,
    redactedRaw,
    redactedItem: desiredItem.kind.normalize(redactedRaw),
    item: desiredItem.kind.normalize(raw),
    isExported: desiredItem.isExported || baseItem.isExported,
    allowsInvalidArguments: desiredItem.allowsInvalidArguments || baseItem.allowsInvalidArguments,
    originalVhost: baseItem.originalVhost,
    isSecret: (field) => desiredItem.isSecret(field) || baseItem.isSecret(field),
  }
}

/**
 * Whether an object has a name that rmqctl reserves. That of a temporary policy is allowed under `rmqctl.absent`, so
 * that a file can delete one that an interrupted `apply` left.
 */
export const isReserved = ({kind, item}: DesiredItem, presence: Entry['presence']): boolean =>
  isInternalItem(item) || (presence === 'present' && kind.isLeftover?.(item) === true)

/** Whether RabbitMQ or rmqctl has made an object that plans ignore. A person sets the cluster's name or a one-off shovel. */
export function isAutomatic({kind, item, raw}: DesiredItem): boolean {
  const isClusterSetting = /^cluster_/.test(String(item.name)) && !isEmptyValue(item.value ?? '')
  return isOwnItem(raw) || (kind.isBuiltIn?.(item) === true && !isClusterSetting && item.component !== 'shovel')
}

/** Describes a missing field, conflicting fields or a reserved name, if any. Call it after merging overrides. */
export function findItemProblem(desiredItem: DesiredItem, presence: Entry['presence']): string | undefined {
  const {kind, raw, isExported} = desiredItem
  const missingField = presence === 'present' ? describeMissingField(desiredItem) : undefined
  const problem = missingField ?? kind.findFieldConflict?.(raw)
  if (problem) return `${describeItem(desiredItem)}: ${problem}`
  // An export that was taken during a run of rmqctl contains its objects.
  if (isReserved(desiredItem, presence) && !isExported)
    return `${describeItem(desiredItem)} uses a name that is reserved for rmqctl`
  return undefined
}

function describeMissingField({kind, item, raw, layer}: DesiredItem): string | undefined {
  const missingField = layer > 0 && (kind.schema.required as string[]).find((field) => !(field in raw))
  if (!missingField) return undefined
  const vhostClause = isInVhost(kind) ? ` in vhost ${quote(String(item.vhost))}` : ''
  return `it has no ${missingField}, and no earlier file lists it${vhostClause}`
}

/** Lists the warnings about a valid object of a definitions file, such as likely typos, as clauses that name the object. */
export function listItemNotes(desiredItem: DesiredItem): string[] {
  const {kind, item, redactedItem = item, isAmbiguous} = desiredItem
  const notes = findTypos(kind, redactedItem)
  if (isAmbiguous) notes.push('undefined in an export may stand for null, but can only be created as text')
  return notes.map((note) => `${describeItem(desiredItem)}: ${note}`)
}
