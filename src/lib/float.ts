/** A float such as `1.0`, which JavaScript cannot distinguish from an integer. */
export class Float {
  constructor(readonly value: number) {}

  /** Allows comparison and arithmetic as with a plain number. */
  valueOf(): number {
    return this.value
  }
}
