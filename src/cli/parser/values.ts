import type {ArgInput, FlagInput} from '@oclif/core/interfaces'

import {argumentsOf, connection, optionsOf} from './flags.js'
import type {Invocation} from './invocation.js'

/** The values of arguments and options, by their names. */
export interface Values {
  args: Record<string, unknown>
  flags: Record<string, unknown>
}

interface Definition {
  parse: (text: string, context: never, definition: never) => Promise<unknown>
  multiple?: boolean
  default?: unknown
}

/** Makes values of the words of a command, as its class defines them: numbers of texts, and defaults for what is missing. */
export async function readValues(
  {args, options}: Pick<Invocation, 'args' | 'options'>,
  Class: {args: ArgInput; flags: FlagInput},
): Promise<Values> {
  const definitions = optionsOf(Class)
  const values: Values = {args: {}, flags: {...defaultsOf(Class)}}
  for (const [name, given] of options) {
    const definition = definitions[name] as Definition
    values.flags[name] = typeof given === 'boolean' ? given : await parseValue(definition, given)
  }
  let next = 0
  for (const [name, arg] of Object.entries(argumentsOf(Class, options))) {
    const definition = arg as Definition
    const end = definition.multiple ? args.length : next + 1
    const given = args.slice(next, end)
    const value = given.length > 0 ? await parseValue(definition, given) : definition.default
    if (value !== undefined) values.args[name] = value
    next = end
  }
  return values
}

async function parseValue(definition: Definition, given: readonly string[]): Promise<unknown> {
  const values: unknown[] = []
  for (const text of given) values.push(await definition.parse(text, {} as never, definition as never))
  return definition.multiple ? values : values.at(-1)
}

const defaults = new WeakMap<object, Record<string, unknown>>()

function defaultsOf(Class: {flags: FlagInput}): Record<string, unknown> {
  const known = defaults.get(Class)
  if (known) return known
  const values: Record<string, unknown> = {}
  for (const [name, flag] of Object.entries(optionsOf(Class))) {
    if (flag.default !== undefined) values[name] = flag.default
    // A variable or a profile may turn on a switch of the connection, and `--no-` in front of a switch says more than its absence.
    else if (flag.type === 'boolean' && !flag.allowNo && !(name in connection)) values[name] = false
  }
  defaults.set(Class, values)
  return values
}
