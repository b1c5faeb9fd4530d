import {ConfigError} from '../lib/errors.js'

export type TomlTable = Readonly<Record<string, unknown>>

/** @throws ConfigError (78) with the line and column of a syntax error, but without the file's content */
export async function parseToml(text: string, file: string): Promise<Record<string, unknown>> {
  const {parse, TomlError} = await import('smol-toml')
  try {
    return parse(text)
  } catch (error) {
    // The parser's message quotes the line, which may contain a password.
    if (!(error instanceof TomlError)) throw error
    throw new ConfigError(`${file} is not valid TOML at line ${error.line}, column ${error.column}.`)
  }
}

export const isTable = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date)
