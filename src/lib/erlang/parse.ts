import {parseNumber} from '../json.ts'
import {Atom, binaryTerm, Float, isInteger, isList, type Term, TermMap, Tuple} from './term.ts'
import {escapes, isPrintable} from './text.ts'

/** Matches one string literal. `tokenPattern` joins adjacent literals, such as `"a" "b"`, into one token. */
const quotedString = String.raw`"(?:[^"\\]|\\[^])*"`
const tokenPattern = new RegExp(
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
 * Parses a term as printed by Erlang. Opaque terms, such as functions and pids, become atoms.
 *
 * @throws SyntaxError if the text is not a term
 */
export const parseTerm = (text: string): Term => new TermParser(text, (printed) => new Atom(printed)).parse()

/**
 * Parses a term supplied by the user. Expressions are not evaluated.
 *
 * @throws SyntaxError if the text is not a literal term
 */
export const parseLiteralTerm = (text: string): Term =>
  new TermParser(text, () => {
    throw new SyntaxError('not an Erlang value')
  }).parse()

class TermParser {
  readonly #readToken: () => Token
  readonly #toOpaqueTerm: (printed: string) => Term
  #nextToken: Token

  /** @param toOpaqueTerm converts a term that has no literal, such as a pid */
  constructor(text: string, toOpaqueTerm: (printed: string) => Term) {
    this.#readToken = createTokenizer(text)
    this.#toOpaqueTerm = toOpaqueTerm
    this.#nextToken = this.#readToken()
  }

  parse(): Term {
    const term = this.#parseTerm()
    if (Object.values(this.#nextToken).some((part) => part !== undefined))
      throw new SyntaxError('text after an Erlang term')
    return term
  }

  #parseTerm(): Term {
    const token = this.#shift()
    if (token.mark === '[') return this.#parseSequence(']', () => this.#parseTerm())
    if (token.mark === '{') return new Tuple(this.#parseSequence('}', () => this.#parseTerm()))
    if (token.mark === '#{') return new TermMap(this.#parseSequence('}', () => this.#parseAssociation()))
    return token.opaque === undefined ? parseScalar(token) : this.#toOpaqueTerm(token.opaque)
  }

  #parseSequence<T>(close: string, parseItem: () => T): T[] {
    const items: T[] = []
    while (this.#nextToken.mark !== close) {
      if (items.length > 0) this.#consume(',')
      items.push(parseItem())
    }
    this.#shift()
    return items
  }

  #parseAssociation(): [Term, Term] {
    const key = this.#parseTerm()
    this.#consume('=>')
    return [key, this.#parseTerm()]
  }

  #consume(mark: string): void {
    if (this.#shift().mark !== mark) throw new SyntaxError(`missing ${mark} in an Erlang term`)
  }

  #shift(): Token {
    const token = this.#nextToken
    this.#nextToken = this.#readToken()
    return token
  }
}

function parseScalar({string, binary, number, name, word}: Token): Term {
  if (string !== undefined) return parseCharlist(string)
  if (binary !== undefined) return parseBinary(binary)
  if (number !== undefined) return /\./.test(number) ? new Float(Number(number)) : parseNumber(number)
  if (word === 'true' || word === 'false') return word === 'true'
  if (word !== undefined) return new Atom(word)
  if (name !== undefined) return new Atom(unescapeString(name))
  throw new SyntaxError('not an Erlang term')
}

/** Looks up a path of atom keys in nested property lists. Returns `undefined` if a key is missing. */
export function getProplistValue(term: Term, ...path: string[]): Term | undefined {
  return path.reduce<Term | undefined>((list, key) => {
    const pairs = Array.isArray(list) ? (list as Term[]) : []
    const entry = pairs.find(
      (pair) => pair instanceof Tuple && pair.elements[0] instanceof Atom && pair.elements[0].name === key,
    )
    return (entry as Tuple | undefined)?.elements[1]
  }, term)
}

/** Converts a UTF-8 binary or a non-empty printable charlist to a string. Returns `undefined` for any other term. */
export function termToString(term: Term | undefined): string | undefined {
  if (typeof term === 'string') return term
  const isText =
    Array.isArray(term) && term.length > 0 && term.every((item) => isInteger(item) && isPrintable(Number(item)))
  return isText ? (term as number[]).map((code) => String.fromCodePoint(code)).join('') : undefined
}

/**
 * Recursively converts non-empty printable charlists to binaries, so that they appear as strings in JSON. Map keys are
 * unchanged, and a tuple that starts with a list becomes a list.
 */
export function charlistsToBinaries(term: Term): Term {
  const text = termToString(term)
  if (text !== undefined) return text
  if (isList(term)) return term.map(charlistsToBinaries)
  if (term instanceof Tuple) {
    const elements = term.elements.map(charlistsToBinaries)
    // A tuple that starts with a list must not be treated as an object entry, so it becomes a list.
    return isList(term.elements[0] ?? null) ? elements : new Tuple(elements)
  }
  return term instanceof TermMap
    ? new TermMap(term.entries.map(([key, value]) => [key, charlistsToBinaries(value)]))
    : term
}

type Token = Partial<Record<'string' | 'binary' | 'number' | 'name' | 'opaque' | 'word' | 'mark', string>>

function createTokenizer(text: string): () => Token {
  let offset = 0
  return () => {
    tokenPattern.lastIndex = offset
    const match = tokenPattern.exec(text)
    if (!match && text.slice(offset).trim() !== '') throw new SyntaxError('not an Erlang term')
    offset = match ? tokenPattern.lastIndex : text.length
    return match?.groups ?? {}
  }
}

const quotedStringPattern = new RegExp(quotedString, 'g')
const parseCharlist = (string: string) =>
  (string.match(quotedStringPattern) ?? []).flatMap((part) =>
    Array.from(unescapeString(part.slice(1, -1)), (character) => character.codePointAt(0) ?? 0),
  )

const segmentPattern = new RegExp(
  String.raw`\s*(?:(?<text>${quotedString})(?<utf8>/utf8)?|(?<byte>\d+))\s*(?:,|$)`,
  'y',
)

/** In the content of `<<…>>`, a character is one byte unless `/utf8` follows. */
function parseBinary(content: string): Term {
  const chunks: Buffer[] = []
  for (let offset = 0; content.slice(offset).trim() !== ''; offset = segmentPattern.lastIndex) {
    segmentPattern.lastIndex = offset
    const {text, utf8, byte} = segmentPattern.exec(content)?.groups ?? {}
    if (byte !== undefined) chunks.push(Buffer.from([Number(byte)]))
    else if (text === undefined) throw new SyntaxError('not an Erlang binary')
    else chunks.push(Buffer.from(utf8 ? unescapeString(text.slice(1, -1)) : parseCharlist(text)))
  }
  return binaryTerm(Buffer.concat(chunks))
}

const charactersByEscape = new Map(Object.entries(escapes).map(([character, sequence]) => [sequence, character]))
// Erlang reads this sequence, but never prints it.
charactersByEscape.set('\\s', ' ')

const unescapeString = (text: string) =>
  text.replace(/\\(?:x\{([\dA-Fa-f]+)\}|([0-7]{1,3})|([\s\S]))/g, (sequence, hex, octal, character) =>
    hex || octal
      ? String.fromCodePoint(Number.parseInt(hex ?? octal, hex ? 16 : 8))
      : (charactersByEscape.get(sequence) ?? character),
  )
