/** A float such as `1.0`, which JavaScript cannot distinguish from an integer. */
export class Float {
  readonly value: number

  constructor(value: number) {
    this.value = value
  }

  /** Allows comparison and arithmetic as with a plain number. */
  valueOf(): number {
    return this.value
  }
}
