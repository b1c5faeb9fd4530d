import {isTooDeep, type Json, parseNumber} from './json.ts'

/** JSON that cannot be used. The message, such as `12:5: unexpected comma`, quotes no value, which may be a secret. */
export class InvalidJson extends SyntaxError {
  readonly reason: string
  readonly position: string | undefined

  /** @param position the line and column, such as `12:5` */
  constructor(reason: string, position?: string) {
    super(position ? `${position}: ${reason}` : reason)
    this.reason = reason
    this.position = position
  }
}

/** JSON in which an object has two different values for a key. Parsers disagree on which one counts. */
export class DuplicateKey extends InvalidJson {}

/**
 * Parses JSON that a person may have written, to the same values as `parse`.
 *
 * @param keptValue which value of a repeated key counts, for the emulation of another tool
 * @throws InvalidJson, and DuplicateKey unless `keptValue` is given
 */
export async function parseUserJson(text: string, keptValue?: 'first' | 'last'): Promise<Json> {
  const lossless = await import('lossless-json')
  try {
    const value = lossless.parse(text, undefined, {
      parseNumber,
      onDuplicateKey({key, position, oldValue, newValue}) {
        if (keptValue) return keptValue === 'first' ? oldValue : newValue
        throw new DuplicateKey(`the key ${JSON.stringify(key)} is duplicated`, formatPosition(text, position))
      },
    })
    if (!isTooDeep(value)) return value as Json
  } catch (error) {
    if (error instanceof InvalidJson) throw error
    if (!(error instanceof RangeError)) throw explainSyntaxError(text, error as Error)
  }
  throw new InvalidJson('it is nested too deeply')
}

const reasonsByCharacter: Record<string, string> = {
  '/': 'JSON has no comments',
  '#': 'JSON has no comments',
  "'": 'JSON needs double quotes',
  '\u201c': 'JSON needs straight quotes',
  '\u00a0': 'a no-break space cannot separate JSON',
}

/** Gives the parser's reason without the characters that it quotes, or a better one for a common mistake. */
function explainSyntaxError(text: string, {message}: Error): InvalidJson {
  const offset = Number(/\d+$/.exec(message)?.[0] ?? text.length)
  const before = text.slice(0, offset).trimEnd()
  if (before.endsWith(',') && /[\]}]/.test(text.charAt(offset)))
    return new InvalidJson('unexpected comma', formatPosition(text, before.length - 1))
  const reason = message.replace(/^(Invalid [a-z ]+) '.*| (?:but got|at position) .*/s, '$1')
  const clause = reason.replace(/^[A-Z](?=[a-z])/, (letter) => letter.toLowerCase())
  return new InvalidJson(reasonsByCharacter[text.charAt(offset)] ?? clause, formatPosition(text, offset))
}

function formatPosition(text: string, offset: number): string {
  const lines = text.slice(0, offset).split('\n')
  return `${lines.length}:${(lines.at(-1) ?? '').length + 1}`
}
