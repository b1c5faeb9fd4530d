import {formatAddressTuple} from '../lib/erlang/address.ts'
import {formatNumberTerm, formatOnOneLine, prettyPrint} from '../lib/erlang/print.ts'
import {Atom, atomName, Bytes, isList, isNumber, type Term, TermMap, Tuple} from '../lib/erlang/term.ts'

/** Formats a value as rabbitmqctl does in tables. */
export function formatCell(term: Term): string {
  if (typeof term === 'string') return term
  if (isNumber(term)) return formatNumberTerm(term)
  if (term instanceof TermMap)
    return `#{${term.entries.map(([key, value]) => `${key} => ${formatCell(value)}`).join(', ')}}`
  if (term instanceof Tuple) return formatTuple(term)
  if (isList(term)) return formatListTerm(term)
  if (term instanceof Bytes) return formatOnOneLine(term)
  return term instanceof Atom && term.name === 'nil' ? '' : (atomName(term) ?? '')
}

function formatTuple(term: Tuple): string {
  const address = formatAddressTuple(term.elements)
  if (address !== undefined) return address
  if (term.elements.length !== 2) return formatOnOneLine(term)
  const [key, value] = term.elements as [Term, Term]
  return `{${prettyPrint(key)}, ${formatCell(value)}}`
}

function formatListTerm(terms: readonly Term[]): string {
  const [first] = terms
  if (isAmqpField(first)) return formatOnOneLine(removeTypes(terms))
  const printsAsTerm = first === undefined || isNumber(first) || first instanceof TermMap
  return printsAsTerm ? formatOnOneLine(terms) : `[${terms.map(formatCell).join(', ')}]`
}

const isAmqpField = (term: Term | undefined): term is Tuple =>
  term instanceof Tuple &&
  term.elements.length === 3 &&
  typeof term.elements[0] === 'string' &&
  atomName(term.elements[1] as Term) !== undefined

/** Removes the type tags from an AMQP table and converts strings to charlists, which Erlang prints in double quotes. */
const removeTypes = (terms: readonly Term[]): Term =>
  selectTuples(terms, 3).map(
    ([name, type, value]) => new Tuple([toCharlist(name as Term), removeType(type as Term, value as Term)]),
  )

function removeType(type: Term, value: Term): Term {
  const name = atomName(type)
  if (name === 'longstr') return toCharlist(value)
  if (name === 'table' && isList(value)) return removeTypes(value)
  if (name !== 'array' || !isList(value)) return value
  return selectTuples(value, 2).map(([itemType, item]) => removeType(itemType as Term, item as Term))
}

const selectTuples = (terms: readonly Term[], length: number) =>
  terms.flatMap((term) => (term instanceof Tuple && term.elements.length === length ? [term.elements] : []))

/** Converts a binary or an atom to a list of code points. */
export const toCharlist = (term: Term): Term =>
  Array.from(typeof term === 'string' ? term : (atomName(term) ?? ''), (character) => character.codePointAt(0) ?? 0)
