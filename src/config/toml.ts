import {ConfigError} from '../lib/errors.js'

/** @throws ConfigError with the line and the column, but without the text */
export async function parseToml(text: string, file: string): Promise<Record<string, unknown>> {
  const {parse, TomlError} = await import('smol-toml')
  try {
    return parse(text)
  } catch (error) {
    // The message of the library quotes the line, which may hold a password.
    if (!(error instanceof TomlError)) throw error
    throw new ConfigError(`${file} is not valid TOML at line ${error.line}, column ${error.column}.`)
  }
}

export const isTable = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date)
