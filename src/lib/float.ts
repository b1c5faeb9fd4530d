/** A float such as `1.0`, which JavaScript cannot distinguish from an integer. */
export class Float {
  constructor(readonly value: number) {}

  /** Lets it be compared and counted like any number. */
  valueOf(): number {
    return this.value
  }
}
