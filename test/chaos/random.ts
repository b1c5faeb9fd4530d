import {createHash} from 'node:crypto'

/** A deterministic random number generator: equal keys give equal sequences, on any machine. */
export class Random {
  readonly #key: string
  #drawCount = 0

  constructor(...key: (string | number)[]) {
    this.#key = key.join('/')
  }

  /** Returns a number from 0 up to, but not including, 1. */
  fraction = (): number =>
    createHash('sha256')
      .update(`${this.#key}/${this.#drawCount++}`)
      .digest()
      .readUInt32BE() /
    2 ** 32

  /** Returns an integer from 0 up to, but not including, `limit`. */
  below = (limit: number): number => Math.floor(this.fraction() * limit)

  chance = (probability: number): boolean => this.fraction() < probability

  pick = <T>(items: readonly T[]): T => items[this.below(items.length)] as T

  shuffle = <T>(items: readonly T[]): T[] =>
    items
      .map((item) => ({item, rank: this.fraction()}))
      .sort((a, b) => a.rank - b.rank)
      .map(({item}) => item)
}
