import {ToolError} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {kinds} from '../kinds/index.ts'
import {type Kind, nameOf} from '../kinds/kind.ts'

/** Selects objects by the values of `--only`. Without selectors, it matches everything. */
export class ItemFilter {
  readonly #selectors: readonly {selectedKinds: readonly Kind[]; pattern: RegExp}[]
  readonly isInScope: (kind: Kind, item: JsonObject) => boolean

  /**
   * @param selectors the values of `--only`, such as `policies`, `queues,exchanges` or `queues/^billing\.`
   * @param isInScope excludes objects whatever the selectors are
   * @throws ToolError (64) for an unknown object type or an invalid regular expression
   */
  constructor(selectors: readonly string[] = [], isInScope = (_kind: Kind, _item: JsonObject) => true) {
    this.isInScope = isInScope
    this.#selectors = selectors.map((selector) => {
      const [, names = '', pattern = ''] = /^([^/]*)\/?(.*)$/s.exec(selector) ?? []
      try {
        return {selectedKinds: names.split(',').flatMap(parseKindName), pattern: new RegExp(pattern, 'u')}
      } catch (error) {
        if (error instanceof ToolError) throw error
        throw new ToolError(`${JSON.stringify(pattern)} of --only is not a valid regular expression.`, 'usage')
      }
    })
  }

  get isEmpty(): boolean {
    return this.#selectors.length === 0
  }

  matchesKind = (kind: Kind): boolean =>
    this.isEmpty || this.#selectors.some(({selectedKinds}) => selectedKinds.includes(kind))

  matches = (kind: Kind, item: JsonObject): boolean =>
    this.isInScope(kind, item) &&
    (this.isEmpty ||
      this.#selectors.some(({selectedKinds, pattern}) => selectedKinds.includes(kind) && pattern.test(nameOf(item))))
}

function parseKindName(name: string): Kind[] {
  const selectedKinds = kinds.filter((kind) => [kind.plural, kind.name.replaceAll(' ', '_')].includes(name))
  if (selectedKinds.length > 0) return selectedKinds
  const names = kinds.map(({plural}) => plural).join(', ')
  throw new ToolError(`--only expects ${names}, got ${JSON.stringify(name)}.`, 'usage')
}
