import type {ArgInput, FlagInput} from '@oclif/core/interfaces'

import {connectionFlags, getArgDefinitions, getFlagDefinitions} from './flags.js'
import type {Invocation} from './invocation.js'

/** The values of arguments and flags, by name. */
export interface ParsedValues {
  args: Record<string, unknown>
  flags: Record<string, unknown>
}

interface Definition {
  parse: (text: string, context: never, definition: never) => Promise<unknown>
  multiple?: boolean
  default?: unknown
}

/** Converts the text of arguments and flags to the types that the class defines, and adds defaults. */
export async function parseValues(
  {args, options}: Pick<Invocation, 'args' | 'options'>,
  Class: {args: ArgInput; flags: FlagInput},
): Promise<ParsedValues> {
  const definitions = getFlagDefinitions(Class)
  const values: ParsedValues = {args: {}, flags: {...getDefaults(Class)}}
  for (const [name, texts] of options) {
    const definition = definitions[name] as Definition
    values.flags[name] = typeof texts === 'boolean' ? texts : await parseValue(definition, texts)
  }
  let next = 0
  for (const [name, arg] of Object.entries(getArgDefinitions(Class, options))) {
    const definition = arg as Definition
    const end = definition.multiple ? args.length : next + 1
    const texts = args.slice(next, end)
    const value = texts.length > 0 ? await parseValue(definition, texts) : definition.default
    if (value !== undefined) values.args[name] = value
    next = end
  }
  return values
}

async function parseValue(definition: Definition, texts: readonly string[]): Promise<unknown> {
  const values: unknown[] = []
  for (const text of texts) values.push(await definition.parse(text, {} as never, definition as never))
  return definition.multiple ? values : values.at(-1)
}

const defaultsCache = new WeakMap<object, Record<string, unknown>>()

function getDefaults(Class: {flags: FlagInput}): Record<string, unknown> {
  const cached = defaultsCache.get(Class)
  if (cached) return cached
  const values: Record<string, unknown> = {}
  for (const [name, flag] of Object.entries(getFlagDefinitions(Class))) {
    if (flag.default !== undefined) values[name] = flag.default
    // A variable or a profile may set a boolean connection flag, and `--no-name` differs from an absent flag.
    else if (flag.type === 'boolean' && !flag.allowNo && !(name in connectionFlags)) values[name] = false
  }
  defaultsCache.set(Class, values)
  return values
}
