/** A parsed INI file, with its options by section. The options of `DEFAULT` apply to all sections. */
export type IniDocument = ReadonlyMap<string, ReadonlyMap<string, string>>

/** Thrown for INI input that Python's ConfigParser would reject. */
export class IniError extends Error {
  override name = 'IniError'
  readonly line: number

  /** @param line the 1-based line number, or 0 for an error that is detected only when a section is read */
  constructor(line: number) {
    super(`line ${line}`)
    this.line = line
  }
}

/** Python's whitespace characters, which differ slightly from JavaScript's. */
const whitespace = '[\\t-\\r\\x1c- \\x85\\xa0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000]'
const outerWhitespace = new RegExp(`^${whitespace}+|${whitespace}+$`, 'g')
const indentPattern = new RegExp(`^${whitespace}*`)
const headerPattern = /^\[(.+)\]/s
const optionPattern = new RegExp(`^(.*?)${whitespace}*[=:]${whitespace}*(.*)$`, 's')

const strip = (text: string) => text.replace(outerWhitespace, '')
const measureIndent = (line: string) => indentPattern.exec(line)?.[0].length ?? 0

/**
 * Parses INI like Python's ConfigParser, which rabbitmqadmin v1 uses: a value may contain `;` and `#`, and continues on
 * lines with a deeper indent.
 *
 * @throws IniError for input that ConfigParser rejects, such as a duplicate option
 */
export function parseIni(text: string): IniDocument {
  const parser = new IniParser()
  for (const line of text.split(/\r\n|\r|\n/)) parser.readLine(line)
  return new Map([...parser.sections].map(([name, options]) => [name, joinLines(options)]))
}

class IniParser {
  readonly sections = new Map<string, Map<string, string[]>>()
  #currentSection: Map<string, string[]> | undefined
  /** The lines of the option that a continuation line would extend. There is none directly after a section header. */
  #valueLines: string[] | undefined
  #indent = 0
  #lineNumber = 0

  readLine(line: string): void {
    this.#lineNumber++
    const content = strip(line)
    if (/^[#;]/.test(content)) return
    if (content === '' || (this.#valueLines && measureIndent(line) > this.#indent)) {
      this.#valueLines?.push(content)
      return
    }
    this.#indent = measureIndent(line)
    const [, section] = headerPattern.exec(content) ?? []
    if (section === undefined) this.#startOption(content)
    else this.#startSection(section)
  }

  #startOption(content: string): void {
    const [, name = '', value = ''] = optionPattern.exec(content) ?? []
    const key = strip(name).toLowerCase()
    if (!this.#currentSection || key === '' || this.#currentSection.has(key)) throw new IniError(this.#lineNumber)
    this.#valueLines = [value]
    this.#currentSection.set(key, this.#valueLines)
  }

  #startSection(name: string): void {
    if (this.sections.has(name) && name !== 'DEFAULT') throw new IniError(this.#lineNumber)
    this.#valueLines = undefined
    this.#currentSection = this.sections.getOrInsertComputed(name, () => new Map())
  }
}

const joinLines = (options: ReadonlyMap<string, string[]>) =>
  new Map([...options].map(([key, lines]) => [key, lines.join('\n').replace(new RegExp(`${whitespace}+$`), '')]))

/**
 * Returns the options of a section merged with those of `DEFAULT`, with `%(name)s` and `%%` interpolated.
 *
 * @throws IniError if a `%(name)s` cannot be resolved, and for any other use of `%`
 */
export function readSection(ini: IniDocument, name: string): Map<string, string> {
  const raw = new Map([...(ini.get('DEFAULT') ?? []), ...(ini.get(name) ?? [])])
  return new Map([...raw].map(([key, value]) => [key, interpolate(value, raw, 1)]))
}

function interpolate(value: string, raw: ReadonlyMap<string, string>, depth: number): string {
  if (depth > 10) throw new IniError(0)
  return value.replace(/%(?:%|\(([^)]+)\)s)?/g, (match, name: string | undefined) => {
    if (match === '%%') return '%'
    const referenced = raw.get(name?.toLowerCase() ?? '')
    if (name === undefined || referenced === undefined) throw new IniError(0)
    return referenced.includes('%') ? interpolate(referenced, raw, depth + 1) : referenced
  })
}
