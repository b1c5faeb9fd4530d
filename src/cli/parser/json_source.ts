/** The value of an argument that `jsonArg` defines: JSON, `@FILE`, or `@-` for standard input. No JSON begins with `@`. */
export class JsonSource {
  /** The JSON text. For `@FILE` and `@-`, `BaseCommand.init` sets it after reading the input. */
  text: string
  /** The file, `-` for standard input, or `undefined` if the argument itself is the JSON. */
  readonly path: string | undefined
  readonly #argument: string

  constructor(argument: string) {
    this.#argument = argument
    this.text = argument
    this.path = argument.startsWith('@') ? argument.slice(1) : undefined
  }

  /** Returns the argument as it was typed: for `@FILE`, the path and not the content, whose secrets a banner would print. */
  toString(): string {
    return this.#argument
  }
}

/** Whether the value of an argument is `@FILE` or `@-`. */
export const isJsonFile = (value: unknown): value is JsonSource & {path: string} =>
  value instanceof JsonSource && value.path !== undefined
