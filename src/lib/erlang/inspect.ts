import {escapeString, formatAtomName, isAsciiPrintable, isElixirPrintable} from './inspect_text.ts'
import {atomName, Bytes, Float, getPairs, isFloat, isInteger, isList, type Term, TermMap, Tuple} from './term.ts'
import {formatFloat} from './text.ts'

/** The most characters of a string that Elixir's `inspect` checks for printability and prints. */
const printableLimit = 4096

/**
 * Formats a term like Elixir's `inspect`.
 *
 * @param limit the most items to print of a collection; `...` replaces the rest. A nested collection gets what remains
 *   of the limit at its position.
 */
export function inspect(term: Term, limit = 50): string {
  if (isInteger(term)) return BigInt(term).toString()
  if (isFloat(term)) return inspectFloat(term instanceof Float ? term.value : term)
  if (typeof term === 'string') return inspectBinary(term, limit)
  if (term instanceof Bytes) return inspectBytes(term.bytes, limit)
  if (term instanceof Tuple) return inspectContainer('{', term.elements, '}', limit, inspect)
  if (term instanceof TermMap) return inspectMap(term.entries, limit)
  if (isList(term)) return inspectList(term, limit)
  const name = atomName(term) ?? ''
  return ['nil', 'true', 'false'].includes(name) ? name : `:${formatAtomName(name)}`
}

function inspectList(terms: readonly Term[], limit: number): string {
  const isCharacter = (item: Term) => isInteger(item) && isAsciiPrintable(Number(item))
  if (terms.length > 0 && terms.slice(0, printableLimit).every(isCharacter)) {
    const characters = terms.map((item) => String.fromCodePoint(Number(item)))
    return inspectString("'", characters, ' ++ ...')
  }
  const pairs = getPairs(terms) ?? []
  return hasKeywordKeys(pairs)
    ? inspectContainer('[', pairs, ']', limit, inspectKeyword)
    : inspectContainer('[', terms, ']', limit, inspect)
}

function inspectMap(entries: TermMap['entries'], limit: number): string {
  return inspectContainer('%{', entries, '}', limit, hasKeywordKeys(entries) ? inspectKeyword : inspectAssociation)
}

function inspectContainer<Item>(
  open: string,
  items: readonly Item[],
  close: string,
  limit: number,
  formatItem: ItemFormatter<Item>,
): string {
  const visibleItems = items.slice(0, limit).map((item, index) => formatItem(item, limit - index - 1))
  return open + (items.length > limit ? [...visibleItems, '...'] : visibleItems).join(', ') + close
}

type ItemFormatter<Item> = (item: Item, limit: number) => string

const inspectAssociation: ItemFormatter<readonly [Term, Term]> = ([key, value], limit) =>
  `${inspect(key, limit)} => ${inspect(value, limit)}`

const inspectKeyword: ItemFormatter<readonly [Term, Term]> = ([key, value], limit) =>
  `${formatAtomName(atomName(key) ?? '')}: ${inspect(value, limit)}`

const hasKeywordKeys = (pairs: TermMap['entries']) =>
  pairs.length > 0 && pairs.every(([key]) => atomName(key)?.startsWith('Elixir.') === false)

function inspectBinary(content: string, limit: number): string {
  const characters = Array.from(content)
  if (characters.slice(0, printableLimit).every(isElixirPrintable)) return inspectString('"', characters, ' <> ...')
  return inspectBytes(Buffer.from(content), limit)
}

const inspectBytes = (bytes: Buffer, limit: number) => inspectContainer('<<', [...bytes], '>>', limit, String)

const inspectString = (quote: string, characters: readonly string[], truncationSuffix: string) =>
  quote +
  escapeString(characters.slice(0, printableLimit).join(''), quote) +
  quote +
  (characters.length > printableLimit ? truncationSuffix : '')

/** Unlike Erlang, Elixir prints whole floats below 10^16 without an exponent. */
const inspectFloat = (value: number) =>
  Number.isInteger(value) && Math.abs(value) >= 1 && Math.abs(value) < 1e16 ? `${value}.0` : formatFloat(value)
