import {type Row, type Term, TermMap, Tuple} from '../lib/erlang/term.js'

/** Texts that are shorter are in many others, and no secrets worth the name. */
const minLength = 4

/** Fields whose values are keywords that programs depend on. No input reaches them, even if a password is `create`. */
const keywordFields: ReadonlySet<Term> = new Set(['action', 'kind', 'needs', 'result', 'level', 'verdict'])

type Replace = (placeholder: string, secret: string) => string

/** The secrets that one command has read from definitions files, which its output must not show. */
export class Redactor {
  /** By the first characters of each secret. */
  readonly #secrets = new Map<string, {text: string; placeholder: string}[]>()

  /** @param parent that of the command which runs this one. It learns the secrets too, since it reports on this command. */
  constructor(private readonly parent?: Redactor) {}

  /** Redacts a secret from now on, in each notation in which it may appear. One of less than four characters is ignored. */
  add(secret: string, placeholder = '****'): void {
    if (secret.length < minLength) return
    this.parent?.add(secret, placeholder)
    for (const text of formsOf(secret)) {
      const start = text.slice(0, minLength)
      const known = this.#secrets.get(start) ?? []
      if (known.some((each) => each.text === text)) continue
      // The longest comes first, since it may begin with another one.
      this.#secrets.set(
        start,
        [...known, {text, placeholder}].sort((one, other) => other.text.length - one.text.length),
      )
    }
  }

  /**
   * Redacts a value or a message. Serialized output needs `term` or `rows` instead, which keep its syntax and keys.
   * @param replace returns another text than the placeholder
   */
  text(output: string, replace: Replace = (placeholder) => placeholder): string {
    if (this.#secrets.size === 0) return output
    const parts: string[] = []
    let end = 0
    for (let at = 0; at <= output.length - minLength; at++) {
      const found = this.#secrets.get(output.slice(at, at + minLength))?.find(({text}) => output.startsWith(text, at))
      if (!found) continue
      parts.push(output.slice(end, at), replace(found.placeholder, found.text))
      end = at + found.text.length
      at = end - 1
    }
    return parts.join('') + output.slice(end)
  }

  /** Redacts the strings in a term before it is serialized. The keys of maps stay. */
  term(term: Term): Term {
    if (this.#secrets.size === 0) return term
    if (typeof term === 'string') return this.text(term)
    if (term instanceof TermMap) return new TermMap(term.entries.map((entry) => this.#field(entry)))
    if (term instanceof Tuple) return new Tuple(term.elements.map((element) => this.term(element)))
    return Array.isArray(term) ? term.map((item) => this.term(item)) : term
  }

  /** Redacts the cells of rows before they are serialized. The names of columns stay. */
  rows(rows: Iterable<Row>): Iterable<Row> {
    return this.#secrets.size === 0 ? rows : Array.from(rows, (row) => row.map((cell) => this.#field(cell)))
  }

  #field<K extends Term>([key, value]: readonly [K, Term]): [K, Term] {
    return [key, keywordFields.has(key) ? value : this.term(value)]
  }

  /** Whether an output quotes a secret in a notation that `text` misses: broken into lines, or as a list of character codes. */
  isQuotedIn(output: string): boolean {
    const bare = lettersOf(output)
    const codes = output.replaceAll(/\D+/g, ',')
    return [...this.#secrets.values()].flat().some(({text}) => {
      const letters = lettersOf(text)
      return (letters.length >= minLength && bare.includes(letters)) || codes.includes([...Buffer.from(text)].join())
    })
  }
}

/** As it is, in JSON, in an Erlang term that RabbitMQ 4.0 quotes once more, in a URL, and in a word for a shell. */
const formsOf = (text: string) =>
  new Set([
    text,
    inJson(text),
    inJson(inJson(text)),
    encodeURIComponent(Buffer.from(text).toString()),
    text.replaceAll("'", `'\\''`),
  ])

const inJson = (text: string) => JSON.stringify(text).slice(1, -1)

const lettersOf = (text: string) => text.replaceAll(/[^\p{L}\p{N}]/gu, '')
