import {isObject, type Json, type JsonObject, toCanonicalJson} from '../../../lib/json.js'
import {redactSecrets, userinfoSecretName} from '../../../lib/redact.js'
import type {Redactor} from '../../../output/redactor.js'
import {kindOf} from '../kinds/index.js'
import {type Category, categories} from '../kinds/kind.js'
import {exchangeTypes, queueTypes, userTags} from '../kinds/known_settings.js'
import type {DocumentPath} from '../kinds/values.js'
import type {ResolvedReference} from './interpolation.js'

/**
 * Returns a predicate that tells whether a field of the normalized item came from a reference. The item is normalized
 * again with sentinels in place of those values, to see where they end up.
 *
 * @param references the references in the item, with their paths in the document
 */
export function createSecretPredicate(
  category: Category,
  item: JsonObject,
  references: readonly ResolvedReference[] = [],
): (field: string) => boolean {
  if (references.length === 0) return () => false
  const raw = references.reduce((marked, {path}) => withValueAt(marked, path.slice(2), sentinel), item)
  const markedItem = kindOf(category, raw).normalize(raw)
  return (field) => {
    const [name = '', ...subpath] = field.split('.')
    const fieldValue = markedItem[name]
    const value = subpath.length > 0 && isObject(fieldValue) ? fieldValue[subpath.join('.')] : fieldValue
    return toCanonicalJson(value).includes(sentinel)
  }
}

/** These values appear throughout plans, so they are redacted only if they occur in a field that holds secrets. */
const keywords = new Set([...queueTypes, ...exchangeTypes, ...userTags])

/**
 * Registers the values of references and of fields that hold secrets with the command's redactor.
 *
 * @param fileNames the file names, which are public: `staging` is not a secret if a file is named `staging.yaml`
 */
export function registerSecrets(
  redactor: Redactor,
  document: JsonObject,
  replaced: readonly ResolvedReference[],
  fileNames: readonly string[],
): void {
  // A number from a reference is a setting, which plans omit. In JSON output it could not be replaced with a string.
  const isPublic = (text: string) => keywords.has(text) || fileNames.some((name) => name.includes(text))
  const interpolatedSecrets = replaced.filter(
    ({path, text}) => typeof valueAt(document, path) === 'string' && !isPublic(text),
  )
  const detectedSecrets = findSecrets(document).map(({path, text}) => ({path, text, reference: undefined}))
  for (const {path, text, reference} of [...interpolatedSecrets, ...detectedSecrets]) {
    const owner = valueAt(document, path.slice(0, 2))
    // An object's name is not a secret, even if it equals the password.
    if (!isObject(owner) || owner.name !== text) redactor.add(text, reference)
  }
}

/**
 * Finishes the redaction of a reason that `redactor.text` has processed. The broker quotes values that it rejects,
 * sometimes in a notation in which they cannot be replaced; such a reason is withheld entirely.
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

/**
 * Returns the name of the field that contains the value at a path. For the `value` of a parameter, that is the
 * parameter's name.
 */
function findFieldName(document: JsonObject, path: DocumentPath): string {
  const field = String(path.findLast((segment) => typeof segment === 'string'))
  return field === 'value' ? String((valueAt(document, path.slice(0, 2)) as JsonObject).name) : field
}

/** Survives normalization and never occurs in a real value. */
const sentinel = '\ufffe'

/** Returns the value at a path. Every parent along the path must exist. */
export const valueAt = (value: unknown, path: DocumentPath): unknown =>
  path.reduce<unknown>((parent, segment) => (parent as Record<string | number, unknown>)[segment], value)

function withValueAt(value: unknown, [segment, ...remainingPath]: DocumentPath, replacement: string): JsonObject {
  if (segment === undefined) return replacement as never
  const copy = (Array.isArray(value) ? [...value] : {...(value as object)}) as Record<string | number, unknown>
  copy[segment] = withValueAt(copy[segment], remainingPath, replacement)
  return copy as never
}
