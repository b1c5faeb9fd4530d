import {Atom, atomName, Bytes, binaryTerm, Float, isInteger, isList, type Term, TermMap, Tuple} from './term.ts'

/** The first byte of any data in Erlang's external term format. */
const formatVersion = 131
/** Outdated tags, such as `float`, are never written, but are needed to read terms from older Erlang versions. */
const tags = {
  newFloat: 70,
  smallInteger: 97,
  integer: 98,
  float: 99,
  atom: 100,
  smallTuple: 104,
  largeTuple: 105,
  nil: 106,
  string: 107,
  list: 108,
  binary: 109,
  smallBig: 110,
  largeBig: 111,
  smallAtom: 115,
  map: 116,
  atomUtf8: 118,
  smallAtomUtf8: 119,
}

/** Encodes a term like Erlang's `term_to_binary`. */
export const encodeTerm = (term: Term): Buffer => Buffer.concat([Buffer.from([formatVersion]), ...encodeParts(term)])

/**
 * Decodes the output of Erlang's `term_to_binary`.
 *
 * @throws RangeError if the input is invalid or contains a term that is not plain data, such as a function
 */
export function decodeTerm(bytes: Buffer): Term {
  if (bytes[0] !== formatVersion) throw new RangeError('not an Erlang term')
  return new TermReader(bytes.subarray(1)).readTerm()
}

function encodeParts(term: Term): Buffer[] {
  if (typeof term === 'string') return encodeWithLength(tags.binary, Buffer.from(term))
  if (term instanceof Bytes) return encodeWithLength(tags.binary, term.bytes)
  if (isInteger(term)) return [encodeInteger(BigInt(term))]
  if (isList(term)) return encodeList(term)
  if (term instanceof Tuple) return encodeTuple(term.elements)
  if (term instanceof TermMap)
    return [encodeHeader(tags.map, 4, term.entries.length), ...term.entries.flat().flatMap(encodeParts)]
  if (term instanceof Float || typeof term === 'number') return [encodeFloat(term instanceof Float ? term.value : term)]
  const name = Buffer.from(atomName(term) ?? '')
  return name.length < 256
    ? [encodeHeader(tags.smallAtomUtf8, 1, name.length), name]
    : [encodeHeader(tags.atomUtf8, 2, name.length), name]
}

/** @param size the width of the value in bytes */
function encodeHeader(tag: number, size: number, value: number): Buffer {
  const bytes = Buffer.alloc(1 + size, tag)
  bytes.writeUIntBE(value, 1, size)
  return bytes
}

const encodeWithLength = (tag: number, content: Buffer) => [encodeHeader(tag, 4, content.length), content]

function encodeInteger(value: bigint): Buffer {
  if (value >= 0n && value < 256n) return encodeHeader(tags.smallInteger, 1, Number(value))
  if (value >= -(2n ** 31n) && value < 2n ** 31n) return encodeHeader(tags.integer, 4, Number(value) >>> 0)
  const hex = (value < 0n ? -value : value).toString(16)
  const digits = Buffer.from(hex.padStart(hex.length + (hex.length % 2), '0'), 'hex').reverse()
  const sign = Buffer.from([value < 0n ? 1 : 0])
  const header =
    digits.length < 256 ? encodeHeader(tags.smallBig, 1, digits.length) : encodeHeader(tags.largeBig, 4, digits.length)
  return Buffer.concat([header, sign, digits])
}

function encodeFloat(value: number): Buffer {
  const bytes = Buffer.alloc(9, tags.newFloat)
  bytes.writeDoubleBE(value, 1)
  return bytes
}

/** A list of bytes, such as a string, has a more compact encoding. */
function encodeList(terms: readonly Term[]): Buffer[] {
  const nil = Buffer.from([tags.nil])
  if (terms.length === 0) return [nil]
  const isString =
    terms.length < 65_536 && terms.every((item) => isInteger(item) && Number(item) >= 0 && Number(item) < 256)
  if (isString) return [encodeHeader(tags.string, 2, terms.length), Buffer.from(terms.map(Number))]
  return [encodeHeader(tags.list, 4, terms.length), ...terms.flatMap(encodeParts), nil]
}

const encodeTuple = (elements: readonly Term[]): Buffer[] => [
  elements.length < 256
    ? encodeHeader(tags.smallTuple, 1, elements.length)
    : encodeHeader(tags.largeTuple, 4, elements.length),
  ...elements.flatMap(encodeParts),
]

class TermReader {
  #offset = 0
  readonly bytes: Buffer

  constructor(bytes: Buffer) {
    this.bytes = bytes
  }

  readTerm(): Term {
    const tag = this.#readUnsigned(1)
    switch (tag) {
      case tags.smallInteger:
        return this.#readUnsigned(1)
      case tags.integer:
        return this.#readUnsigned(4) | 0
      case tags.smallBig:
        return this.#readBigInteger(1)
      case tags.largeBig:
        return this.#readBigInteger(4)
      case tags.newFloat:
        return new Float(this.#readBytes(8).readDoubleBE())
      case tags.float:
        return new Float(Number.parseFloat(this.#readBytes(31).toString('latin1')))
      case tags.atom:
      case tags.smallAtom:
        return this.#readAtom(tag === tags.atom ? 2 : 1, 'latin1')
      case tags.atomUtf8:
      case tags.smallAtomUtf8:
        return this.#readAtom(tag === tags.atomUtf8 ? 2 : 1, 'utf8')
      case tags.smallTuple:
      case tags.largeTuple:
        return new Tuple(this.#readTerms(this.#readUnsigned(tag === tags.smallTuple ? 1 : 4)))
      case tags.nil:
        return []
      case tags.string:
        return [...this.#readBytes(this.#readUnsigned(2))]
      case tags.list:
        return this.#readList()
      case tags.binary:
        return binaryTerm(Buffer.from(this.#readBytes(this.#readUnsigned(4))))
      case tags.map:
        return new TermMap(this.#readPairs(this.#readUnsigned(4)))
      default:
        throw new RangeError(`unsupported type of Erlang term: ${tag}`)
    }
  }

  #readBytes(length: number): Buffer {
    if (this.#offset + length > this.bytes.length) throw new RangeError('incomplete Erlang term')
    this.#offset += length
    return this.bytes.subarray(this.#offset - length, this.#offset)
  }

  #readUnsigned = (size: number) => this.#readBytes(size).readUIntBE(0, size)

  #readTerms = (count: number) => Array.from({length: this.#validateCount(count)}, () => this.readTerm())

  #readPairs = (count: number) =>
    Array.from({length: this.#validateCount(count)}, (): readonly [Term, Term] => [this.readTerm(), this.readTerm()])

  /** Corrupt input could otherwise cause a huge allocation. */
  #validateCount(count: number): number {
    if (count > this.bytes.length - this.#offset) throw new RangeError('incomplete Erlang term')
    return count
  }

  #readAtom(size: number, encoding: 'latin1' | 'utf8'): Term {
    const name = this.#readBytes(this.#readUnsigned(size)).toString(encoding)
    return name === 'true' || name === 'false' ? name === 'true' : new Atom(name)
  }

  #readList(): Term {
    const items = this.#readTerms(this.#readUnsigned(4))
    if (this.#readUnsigned(1) !== tags.nil) throw new RangeError('improper Erlang list')
    return items
  }

  #readBigInteger(size: number): Term {
    const length = this.#readUnsigned(size)
    const isNegative = this.#readUnsigned(1) === 1
    const value = BigInt(`0x${Buffer.from(this.#readBytes(length)).reverse().toString('hex') || '0'}`)
    const signed = isNegative ? -value : value
    return Number.isSafeInteger(Number(signed)) ? Number(signed) : signed
  }
}
