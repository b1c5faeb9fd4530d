import {isObject} from '../../lib/json.ts'
import {findClosestMatch} from '../../lib/suggestion.ts'
import {findKey} from '../../output/columns.ts'

/** The most keys that are kept for a suggestion. Some applications put an ID into a key. */
const maxKeyCount = 1000

/** Notices a misspelt key of a table, as in `headers.tennant`, which a condition takes for a missing value. */
export class KeyTypos {
  /** The other keys of its table, for each column that no item has had. */
  readonly #keysByColumn: Map<string, Set<string>>

  constructor(columns: readonly string[]) {
    this.#keysByColumn = new Map(columns.filter((name) => name.includes('.')).map((name) => [name, new Set()]))
  }

  /** @param readTable returns a table of one item by its name */
  observe(readTable: (name: string) => unknown): void {
    for (const [column, keys] of this.#keysByColumn) {
      const [name = '', ...path] = column.split('.')
      const table = readTable(name)
      if (findKey(table, path.join('.')) !== undefined) this.#keysByColumn.delete(column)
      else if (isObject(table) && keys.size < maxKeyCount) for (const key of Object.keys(table)) keys.add(key)
    }
  }

  /** Names a column that no item has had and a similar one, as a clause. */
  describe(noun: string): string | undefined {
    for (const [column, keys] of this.#keysByColumn) {
      const prefix = column.slice(0, column.indexOf('.') + 1)
      const similar = findClosestMatch(column.slice(prefix.length), keys, 0.88)
      if (similar) return `no ${noun} has ${column}, but some have ${prefix}${similar}`
    }
    return undefined
  }
}
