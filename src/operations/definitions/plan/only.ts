import {ToolError} from '../../../lib/errors.js'
import type {JsonObject} from '../../../lib/json.js'
import {kinds} from '../kinds/index.js'
import {type Kind, nameOf} from '../kinds/kind.js'

/** The part of the files that `--only` chooses; everything if it is not given. */
export class Only {
  readonly #parts: readonly {chosen: readonly Kind[]; pattern: RegExp}[]

  /**
   * @param parts such as `policies`, `queues,exchanges` or `queues/^billing\.`
   * @throws ToolError (64) for a kind that does not exist
   */
  constructor(parts: readonly string[] = []) {
    this.#parts = parts.map((part) => {
      const [, names = '', pattern = ''] = /^([^/]*)\/?(.*)$/s.exec(part) ?? []
      try {
        return {chosen: names.split(',').flatMap(kindsNamed), pattern: new RegExp(pattern, 'u')}
      } catch (error) {
        if (error instanceof ToolError) throw error
        throw new ToolError(`${JSON.stringify(pattern)} of --only is not a regular expression.`, 'usage')
      }
    })
  }

  hasKind = (kind: Kind): boolean => this.#parts.length === 0 || this.#parts.some(({chosen}) => chosen.includes(kind))

  has = (kind: Kind, item: JsonObject): boolean =>
    this.#parts.length === 0 ||
    this.#parts.some(({chosen, pattern}) => chosen.includes(kind) && pattern.test(nameOf(item)))
}

function kindsNamed(name: string): Kind[] {
  const chosen = kinds.filter((kind) => [kind.plural, kind.name.replaceAll(' ', '_')].includes(name))
  if (chosen.length > 0) return chosen
  throw new ToolError(
    `--only takes ${kinds.map(({plural}) => plural).join(', ')}, and not ${JSON.stringify(name)}.`,
    'usage',
  )
}
