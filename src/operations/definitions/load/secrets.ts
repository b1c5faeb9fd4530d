import {isObject, type Json, type JsonObject, toCanonicalJson} from '../../../lib/json.ts'
import {redactSecrets, userinfoSecretName} from '../../../lib/redact.ts'
import {userTags} from '../../../model/user_tags.ts'
import type {Io} from '../../../output/io.ts'
import {minSecretLength, type Redactor} from '../../../output/redactor.ts'
import {kindOf} from '../kinds/index.ts'
import {type Category, categories} from '../kinds/kind.ts'
import {exchangeTypes, queueTypes} from '../kinds/known_settings.ts'
import {type DocumentPath, mapScalars} from '../kinds/values.ts'
import type {ResolvedReference} from './interpolation.ts'

/**
 * Returns a predicate that tells whether a field of `item` came from one of its `references`. It takes the field's
 * dotted path after `Kind.normalize`, which may move values.
 */
export function createSecretPredicate(
  category: Category,
  item: JsonObject,
  references: readonly ResolvedReference[] = [],
): (field: string) => boolean {
  if (references.length === 0) return () => false
  const raw = references.reduce((marked, {path}) => withValueAt(marked, path.slice(2), sentinel) as JsonObject, item)
  const markedItem = kindOf(category, item).normalize(raw)
  return (field) => {
    const [name = '', ...subpath] = field.split('.')
    const fieldValue = markedItem[name]
    const value = subpath.length > 0 && isObject(fieldValue) ? fieldValue[subpath.join('.')] : fieldValue
    return toCanonicalJson(value).includes(sentinel)
  }
}

/** These words appear throughout plans, so they are redacted only in a field such as `password`. */
const keywords = new Set([...queueTypes, ...exchangeTypes, ...userTags])

/**
 * Selects the references whose values are redacted: all strings, except very short ones, `keywords`, and parts of
 * `fileNames`, which are public.
 */
export function selectSecretReferences(
  document: JsonObject,
  replaced: readonly ResolvedReference[],
  fileNames: readonly string[],
): ResolvedReference[] {
  const isPublic = (text: string) =>
    text.length < minSecretLength || keywords.has(text) || fileNames.some((name) => name.includes(text))
  // A number from a reference is a setting, which plans omit. In JSON output it could not be replaced with a string.
  return replaced.filter(({path, text}) => typeof valueAt(document, path) === 'string' && !isPublic(text))
}

/** Returns a copy of `document` with `references` unresolved, as they are in `written`. */
export function restoreReferences(document: JsonObject, written: JsonObject, references: readonly ResolvedReference[]) {
  if (references.length === 0) return document
  const paths = new Set(references.map(({path}) => JSON.stringify(path)))
  const restore = (scalar: Json, path: DocumentPath) =>
    paths.has(JSON.stringify(path)) ? (valueAt(written, path) as Json) : scalar
  return mapScalars(document, restore) as JsonObject
}

function isQuotedInMessages(path: DocumentPath): boolean {
  const field = String(path.at(-1))
  if (path[0] === 'rmqctl' || /(?:-exchange|-routing-key|queue[-_]type)$/.test(field) || isInPair(path)) return true
  return path.length === 3 && /^(?:name|vhost|source|destination|user|exchange|component|type)$/.test(field)
}

/** A definitions file can write a map as a list of pairs, such as `[["max-length", 3]]`. */
const isInPair = (path: DocumentPath) => path.slice(-2).every((segment) => typeof segment === 'number')

/** Returns a problem if a reference is the key of a pair, or puts a likely secret where messages may quote it. */
export function describeMisplacedReference({path, reference}: ResolvedReference): string | undefined {
  if (isInPair(path) && path.at(-1) === 0) return `${reference} cannot be used as a key`
  const mayBeSecret = reference.startsWith('${file:') || secretVariablePattern.test(reference)
  if (!mayBeSecret || !isQuotedInMessages(path)) return undefined
  return `${reference} cannot be used in a name or a type: use a variable that is not named like a secret`
}

/**
 * Matches a variable that probably holds a secret, including one from `dump`, whose name ends in a hash. If object
 * names allowed it, an untrusted file could name a queue after the secret, and probe it with policy patterns.
 */
const secretVariablePattern = /(?:password|secret|token|(?:private|api|access)_key|_[\da-f]{16})\}$/i

/**
 * Registers the secrets of a definitions document with two redactors:
 * - `io.requestRedactor`, for the broker's errors, gets the values of all `references` and of fields such as
 *   `password`.
 * - `io.redactor`, for all output, gets only the `${env:…}` values that rmqctl's messages may quote, such as names. If
 *   it got passwords too, a file could hide a warning by using the warning's text as a password.
 */
export function registerSecrets(io: Io, document: JsonObject, references: readonly ResolvedReference[]): void {
  for (const {path, text, reference} of references) {
    io.requestRedactor.add(text, reference)
    if (reference.startsWith('${env:') && isQuotedInMessages(path)) io.redactor.add(text, reference)
  }
  for (const {path, text} of findSecrets(document)) {
    const owner = valueAt(document, path.slice(0, 2))
    // An object's name is not a secret, even if it equals the password.
    if (!isObject(owner) || owner.name !== text) io.requestRedactor.add(text)
  }
}

/**
 * Removes any remaining credentials from the reason of a broker's error. Call it after `redactor.text`. If the broker
 * has quoted a known secret in a notation that `redactor.text` cannot replace, the whole reason is withheld.
 */
export const redactReason = (redactor: Redactor, reason: string): string =>
  redactor.isQuotedIn(reason)
    ? 'the broker rejected it. The reason is redacted, because it contains a secret.'
    : redactSecrets(reason)

/** Finds passwords, hashes and similar secrets in a document, including those inside URIs. */
export function findSecrets(document: JsonObject): {path: DocumentPath; text: string}[] {
  const secrets: {path: DocumentPath; text: string}[] = []
  const visit = (value: Json | undefined, path: DocumentPath): void => {
    if (Array.isArray(value)) for (const [index, item] of value.entries()) visit(item, [...path, index])
    else if (isObject(value)) for (const [name, item] of Object.entries(value)) visit(item, [...path, name])
    else if (typeof value === 'string')
      redactSecrets(value, findFieldName(document, path), (name, secret) => {
        secrets.push({path, text: name === userinfoSecretName ? secret.replace(/^[^:]*:?/, '') : secret})
        return ''
      })
  }
  for (const category of categories.filter(mayContainSecrets)) visit(document[category], [category])
  return secrets
}

/** Whether objects of a category can contain passwords, tokens or URIs with credentials. */
export const mayContainSecrets = (category: Category): boolean =>
  category === 'users' || category === 'parameters' || category === 'global_parameters'

function findFieldName(document: JsonObject, path: DocumentPath): string {
  const field = String(path.findLast((segment) => typeof segment === 'string'))
  return field === 'value' ? String((valueAt(document, path.slice(0, 2)) as JsonObject).name) : field
}

/** A marker that tracks secret values through `Kind.normalize`. Real values lack this Unicode noncharacter. */
const sentinel = '\ufffe'

/** Returns the value at a path. Every parent along the path must exist. */
export const valueAt = (value: unknown, path: DocumentPath): unknown =>
  path.reduce<unknown>((parent, segment) => (parent as Record<string | number, unknown>)[segment], value)

function withValueAt(value: unknown, [segment, ...remainingPath]: DocumentPath, replacement: string): Json {
  if (segment === undefined) return replacement
  const child = withValueAt(valueAt(value ?? {}, [segment]), remainingPath, replacement)
  return Array.isArray(value) ? value.with(Number(segment), child) : {...(value as JsonObject), [segment]: child}
}
