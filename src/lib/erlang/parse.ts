import {Atom, binaryTerm, Float, isInteger, isList, type Term, TermMap, Tuple} from './term.js'
import {isPrintable} from './text.js'

/** Strings that follow each other, such as `"a" "b"`, are one string. */
const quotedString = String.raw`"(?:[^"\\]|\\[^])*"`
const tokens = new RegExp(
  [
    String.raw`\s*(?:`,
    String.raw`(?<string>${quotedString}(?:\s+${quotedString})*)`,
    `|<<(?<binary>[^>]*?(?:${quotedString}[^>]*?)*)>>`,
    String.raw`|(?<number>-?\d+(?:\.\d+(?:e[-+]?\d+)?)?)`,
    String.raw`|'(?<name>(?:[^'\\]|\\[^])*)'`,
    String.raw`|(?<opaque>#(?:Fun|Ref|Port)<[^>]*>|<[\d.]+>)`,
    String.raw`|(?<word>\p{Ll}[\p{L}\d_@]*)`,
    String.raw`|(?<mark>#\{|=>|[[\]{},|]))`,
  ].join(''),
  'uy',
)

/**
 * Parses a term as Erlang prints it. Terms that cannot be read back, such as functions and processes, become atoms.
 * @throws SyntaxError
 */
export const parseTerm = (text: string): Term => read(text, (printed) => new Atom(printed))

/**
 * Parses a term that a user wrote. Expressions are not evaluated.
 * @throws SyntaxError
 */
export const parseValue = (text: string): Term =>
  read(text, () => {
    throw new SyntaxError('not an Erlang value')
  })

function read(text: string, opaqueTerm: (printed: string) => Term): Term {
  const next = reader(text)
  let token = next()

  const shift = () => {
    const current = token
    token = next()
    return current
  }
  const expect = (mark: string) => {
    if (shift().mark !== mark) throw new SyntaxError(`missing ${mark} in an Erlang term`)
  }
  const until = <T>(close: string, item: () => T): T[] => {
    const items: T[] = []
    while (token.mark !== close) {
      if (items.length > 0) expect(',')
      items.push(item())
    }
    shift()
    return items
  }
  const term = (): Term => {
    const {string, binary, number, name, opaque, word, mark} = shift()
    if (string !== undefined) return parseCharacters(string)
    if (binary !== undefined) return parseBytes(binary)
    if (number !== undefined) return /\./.test(number) ? new Float(Number(number)) : integer(number)
    if (word === 'true' || word === 'false') return word === 'true'
    if (opaque !== undefined) return opaqueTerm(opaque)
    const atom = name === undefined ? word : unescapeText(name)
    if (atom !== undefined) return new Atom(atom)
    if (mark === '[') return until(']', term)
    if (mark === '{') return new Tuple(until('}', term))
    if (mark === '#{') return new TermMap(until('}', association))
    throw new SyntaxError('not an Erlang term')
  }
  const association = (): [Term, Term] => {
    const key = term()
    expect('=>')
    return [key, term()]
  }
  const whole = term()
  if (Object.values(token).some((part) => part !== undefined)) throw new SyntaxError('text after an Erlang term')
  return whole
}

/** Reads a value from nested lists of pairs, by its keys. */
export function lookUp(term: Term, ...path: string[]): Term | undefined {
  return path.reduce<Term | undefined>((list, key) => {
    const pairs = Array.isArray(list) ? (list as Term[]) : []
    const found = pairs.find(
      (pair) => pair instanceof Tuple && pair.elements[0] instanceof Atom && pair.elements[0].name === key,
    )
    return (found as Tuple | undefined)?.elements[1]
  }, term)
}

/** Returns the text of a binary or a list of characters, and undefined for any other term. */
export function textOf(term: Term | undefined): string | undefined {
  if (typeof term === 'string') return term
  const isText =
    Array.isArray(term) && term.length > 0 && term.every((item) => isInteger(item) && isPrintable(Number(item)))
  return isText ? (term as number[]).map((code) => String.fromCodePoint(code)).join('') : undefined
}

/** Converts lists of characters to binaries, so that JSON shows them as text. */
export function withText(term: Term): Term {
  const text = textOf(term)
  if (text !== undefined) return text
  if (isList(term)) return term.map(withText)
  if (term instanceof Tuple) {
    const elements = term.elements.map(withText)
    // Such a pair is not an entry of an object, so it becomes a list.
    return isList(term.elements[0] ?? null) ? elements : new Tuple(elements)
  }
  return term instanceof TermMap ? new TermMap(term.entries.map(([key, value]) => [key, withText(value)])) : term
}

type Token = Partial<Record<'string' | 'binary' | 'number' | 'name' | 'opaque' | 'word' | 'mark', string>>

function reader(text: string): () => Token {
  let at = 0
  return () => {
    tokens.lastIndex = at
    const match = tokens.exec(text)
    if (!match && text.slice(at).trim() !== '') throw new SyntaxError('not an Erlang term')
    at = match ? tokens.lastIndex : text.length
    return match?.groups ?? {}
  }
}

const parts = new RegExp(quotedString, 'g')
const parseCharacters = (string: string) =>
  [...(string.match(parts) ?? [])].flatMap((part) =>
    Array.from(unescapeText(part.slice(1, -1)), (character) => character.codePointAt(0) ?? 0),
  )

const segment = new RegExp(String.raw`\s*(?:(?<text>${quotedString})(?<utf8>/utf8)?|(?<byte>\d+))\s*(?:,|$)`, 'y')

/** Parses the inside of `<<…>>`: numbers and strings. A character is one byte unless `/utf8` follows. */
function parseBytes(inside: string): Term {
  const parts: Buffer[] = []
  for (let at = 0; inside.slice(at).trim() !== ''; at = segment.lastIndex) {
    segment.lastIndex = at
    const {text, utf8, byte} = segment.exec(inside)?.groups ?? {}
    if (byte !== undefined) parts.push(Buffer.from([Number(byte)]))
    else if (text === undefined) throw new SyntaxError('not an Erlang binary')
    else parts.push(Buffer.from(utf8 ? unescapeText(text.slice(1, -1)) : parseCharacters(text)))
  }
  return binaryTerm(Buffer.concat(parts))
}

const integer = (digits: string) => (Number.isSafeInteger(Number(digits)) ? Number(digits) : BigInt(digits))

const escapes: Readonly<Record<string, string>> = {
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  b: '\b',
  f: '\f',
  e: '\u001b',
  d: '\u007f',
  s: ' ',
}

const unescapeText = (text: string) =>
  text.replace(/\\(?:x\{([\dA-Fa-f]+)\}|([0-7]{1,3})|([\s\S]))/g, (_, hex, octal, other) =>
    hex || octal ? String.fromCodePoint(Number.parseInt(hex ?? octal, hex ? 16 : 8)) : (escapes[other] ?? other),
  )
