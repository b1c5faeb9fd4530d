import {type Row, type Term, TermMap, Tuple} from '../lib/erlang/term.ts'
import {escapePattern} from '../lib/text.ts'

/** Shorter strings are not redacted: they occur inside many others, and are too weak to count as secrets. */
export const minSecretLength = 4

/**
 * The fields whose values are rmqctl's own keywords, such as `"action": "create"`. Scripts depend on them and they
 * never contain user input, so they are not redacted.
 */
const keywordFields: ReadonlySet<Term> = new Set(['action', 'kind', 'needs', 'result', 'category', 'status'])

/** The output fields whose keys and values users choose. Within them, `keywordFields` are redacted like any other. */
const userDataFields: ReadonlySet<Term> = new Set(['arguments', 'definition', 'headers', 'value'])

/** Replaces the secrets registered with `add`, such as passwords and tokens, with placeholders in output. */
export class Redactor {
  /** The secrets, indexed by their first `minSecretLength` characters. */
  readonly #secrets = new Map<string, {text: string; placeholder: string}[]>()
  readonly #parent: Redactor | undefined

  /** @param parent the enclosing command's redactor. It gets each secret too, since that command prints the errors. */
  constructor(parent?: Redactor) {
    this.#parent = parent
  }

  /** Registers a secret in each of its encodings, unless it is shorter than `minSecretLength`. */
  add(secret: string, placeholder = '****'): void {
    if (secret.length < minSecretLength) return
    this.#parent?.add(secret, placeholder)
    for (const text of listEncodings(secret)) {
      const prefix = text.slice(0, minSecretLength)
      const entries = this.#secrets.get(prefix) ?? []
      if (entries.some((entry) => entry.text === text)) continue
      // Longest first, since one secret may be a prefix of another.
      this.#secrets.set(
        prefix,
        [...entries, {text, placeholder}].sort((a, b) => b.text.length - a.text.length),
      )
    }
  }

  /** Redacts a value or a message. For serialised output use `term` or `rows`, which preserve its syntax and keys. */
  text(output: string): string {
    if (this.#secrets.size === 0) return output
    const parts: string[] = []
    let end = 0
    for (let index = 0; index <= output.length - minSecretLength; index++) {
      const match = this.#secrets
        .get(output.slice(index, index + minSecretLength))
        ?.find(({text}) => output.startsWith(text, index))
      if (!match) continue
      parts.push(output.slice(end, index), match.placeholder)
      end = index + match.text.length
      index = end - 1
    }
    return parts.join('') + output.slice(end)
  }

  /** Redacts the strings in a term before it is serialised, except for map keys and `keywordFields`. */
  term(term: Term): Term {
    return this.#secrets.size === 0 ? term : this.#redactTerm(term, false)
  }

  #redactTerm(term: Term, isUserData: boolean): Term {
    if (typeof term === 'string') return this.text(term)
    if (term instanceof TermMap) return new TermMap(term.entries.map((entry) => this.#redactField(entry, isUserData)))
    if (term instanceof Tuple) return new Tuple(term.elements.map((element) => this.#redactTerm(element, isUserData)))
    return Array.isArray(term) ? term.map((item) => this.#redactTerm(item, isUserData)) : term
  }

  /** Redacts the cells of rows before they are serialised, except for column names and `keywordFields`. */
  rows(rows: Iterable<Row>): Iterable<Row> {
    return this.#secrets.size === 0 ? rows : Array.from(rows, (row) => row.map((cell) => this.#redactField(cell)))
  }

  #redactField<K extends Term>([key, value]: readonly [K, Term], isUserData = false): [K, Term] {
    if (keywordFields.has(key) && !isUserData) return [key, value]
    return [key, this.#redactTerm(value, isUserData || userDataFields.has(key))]
  }

  /** Whether the output contains a secret, even one that `text` misses: wrapped across lines, or as byte values. */
  isQuotedIn(output: string): boolean {
    const outputAlphanumerics = keepAlphanumerics(output)
    const codes = output.replaceAll(/\D+/g, ',')
    return [...this.#secrets.values()].flat().some(({text}) => {
      const secretAlphanumerics = keepAlphanumerics(text)
      return (
        (secretAlphanumerics.length >= minSecretLength && outputAlphanumerics.includes(secretAlphanumerics)) ||
        codes.includes([...Buffer.from(text)].join())
      )
    })
  }
}

/**
 * Lists the forms in which a secret may appear: unchanged, JSON-escaped, escaped twice (RabbitMQ 4.0 quotes an Erlang
 * term again), URL-encoded, escaped for the name filter of a listing, and shell-quoted.
 */
export const listEncodings = (text: string): Set<string> =>
  new Set([
    text,
    escapeJson(text),
    escapeJson(escapeJson(text)),
    encodeURIComponent(Buffer.from(text).toString()),
    encodeQueryValue(text),
    encodeQueryValue(escapePattern(text)),
    text.replaceAll("'", `'\\''`),
  ])

const encodeQueryValue = (text: string) => `${new URLSearchParams({'': text})}`.slice(1)

const escapeJson = (text: string) => JSON.stringify(text).slice(1, -1)

const keepAlphanumerics = (text: string) => text.replaceAll(/[^\p{L}\p{N}]/gu, '')
