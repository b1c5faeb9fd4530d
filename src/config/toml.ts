import {ConfigError} from '../lib/errors.ts'

export type TomlTable = Readonly<Record<string, unknown>>

/** @throws ConfigError (78) with the line and column of a syntax error, but without the file's content */
export async function parseToml(text: string, file: string): Promise<Record<string, unknown>> {
  const {parse, TomlError} = await import('smol-toml')
  try {
    return parse(text)
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
    // The rest of the parser's message quotes the file, which may contain a password.
    const [, cause = ''] = /: (.*?)\.?$/m.exec(error.message) ?? []
    const cure = cures.find(([pattern]) => pattern.test(cause))?.[1] ?? ''
    throw new ConfigError(`${file} is not valid TOML at line ${error.line}, column ${error.column}: ${cause}${cure}.`)
  }
}

const cures: readonly [RegExp, string][] = [
  [/escape/, '. If the value has backslashes, put it in single quotes'],
  [/control characters are not allowed in strings/, '. Check that its quotes are closed'],
  [/invalid (value|date)|numeric|leading zero|underscore|end-of-line/, '. If the value is text, put it in quotes'],
]

export const isTable = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date)
