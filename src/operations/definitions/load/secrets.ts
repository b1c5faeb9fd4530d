import {canonical, isObject, type Json, type JsonObject} from '../../../lib/json.js'
import {login, withoutSecrets} from '../../../lib/redact.js'
import type {Redactor} from '../../../output/redactor.js'
import {kindOf} from '../kinds/index.js'
import {type Category, categories} from '../kinds/kind.js'
import {exchangeTypes, queueTypes, userTags} from '../kinds/known_settings.js'
import type {Path} from './documents.js'
import type {Replaced} from './interpolation.js'

/** The values that came from references. */
export class Secrets {
  readonly #paths = new Map<string, Path[]>()
  readonly #document: JsonObject

  constructor(document: JsonObject, replaced: readonly Replaced[]) {
    this.#document = document
    for (const {path} of replaced) {
      const key = path.slice(0, 2).join('\0')
      this.#paths.set(key, [...(this.#paths.get(key) ?? []), path.slice(2)])
    }
  }

  /** Whether a member of the normal form of an item holds such a value: the item is made once more, with marks in their place. */
  of(path: Path): (member: string) => boolean {
    const inside = this.#paths.size > 0 && this.#paths.get(path.join('\0'))
    if (!inside) return isNoSecret
    const [category] = path as [Category]
    const raw = inside.reduce(
      (item, each) => withValueAt(item, each, mark),
      valueAt(this.#document, path) as JsonObject,
    )
    const marked = kindOf(category, raw).normalise(raw)
    return (member) => {
      const [name = '', ...rest] = member.split('.')
      const whole = marked[name]
      const part = rest.length > 0 && isObject(whole) ? whole[rest.join('.')] : whole
      return canonical(part).includes(mark)
    }
  }
}

const isNoSecret = () => false

/** Plans are full of these words. Only where a secret stands are they hidden too. */
const words = new Set([...queueTypes, ...exchangeTypes, ...userTags])

/**
 * Redacts from the output of this command what came from references, and what stands where secrets are.
 * @param fileNames names of files, which everybody sees: `staging` is no secret if a file is called `staging.yaml`
 */
export function hideSecretsOf(
  redactor: Redactor,
  document: JsonObject,
  replaced: readonly Replaced[],
  fileNames: readonly string[],
): void {
  // A number that came from a reference is a setting, which plans hide. In JSON it could not be replaced by a text.
  const isPublic = (text: string) => words.has(text) || fileNames.some((name) => name.includes(text))
  const texts = replaced.filter(({path, text}) => typeof valueAt(document, path) === 'string' && !isPublic(text))
  const found = findSecrets(document).map(({path, text}) => ({path, text, reference: undefined}))
  for (const {path, text, reference} of [...texts, ...found]) {
    const owner = valueAt(document, path.slice(0, 2))
    // A name is no secret, even if it is also the password.
    if (!isObject(owner) || owner.name !== text) redactor.add(text, reference)
  }
}

/** Finds passwords, hashes and the like in a document, also within URIs. */
export function findSecrets(document: JsonObject): {path: Path; text: string}[] {
  const found: {path: Path; text: string}[] = []
  const search = (value: Json | undefined, path: Path): void => {
    if (Array.isArray(value)) for (const [at, item] of value.entries()) search(item, [...path, at])
    else if (isObject(value)) for (const [name, item] of Object.entries(value)) search(item, [...path, name])
    else if (typeof value === 'string')
      withoutSecrets(value, meaningOf(document, path), (name, secret) => {
        found.push({path, text: name === login ? secret.replace(/^[^:]*:?/, '') : secret})
        return ''
      })
  }
  for (const category of categories.filter(holdsSecrets)) search(document[category], [category])
  return found
}

/** Whether objects of a category may have passwords, tokens and URIs with logins. */
export const holdsSecrets = (category: Category): boolean =>
  category === 'users' || category === 'parameters' || category === 'global_parameters'

/** The member that a text belongs to. The value of a parameter is what its name says. */
function meaningOf(document: JsonObject, path: Path): string {
  const member = String(path.findLast((part) => typeof part === 'string'))
  return member === 'value' ? String((valueAt(document, path.slice(0, 2)) as JsonObject).name) : member
}

/** Survives every normal form, and is in no real value. */
const mark = '\ufffe'

export const valueAt = (value: unknown, path: Path): unknown =>
  path.reduce<unknown>((at, part) => (at as Record<string | number, unknown>)[part], value)

function withValueAt(value: unknown, [first, ...rest]: Path, replacement: string): JsonObject {
  if (first === undefined) return replacement as never
  const copy = (Array.isArray(value) ? [...value] : {...(value as object)}) as Record<string | number, unknown>
  copy[first] = withValueAt(copy[first], rest, replacement)
  return copy as never
}
