import {globals} from './flags.js'
import type {Command, Manifest} from './manifest.js'
import {type Options, parseTokens, type Token, tokenize, type Words} from './tokenize.js'
import type {Tool} from './tools.js'

/** A command line, parsed as far as the global flags allow. */
export interface CommandLine extends Words {
  words: readonly string[]
  tokens: readonly Token[]
}

/** Tokenizes argv. All later steps use these tokens. */
export async function parseCommandLine(words: readonly string[]): Promise<CommandLine> {
  const tokens = tokenize(words)
  return {words, tokens, ...(await parseTokens(tokens, globals))}
}

/** One call of the program: which tool it is, which command was named, and its arguments and options. It never changes. */
export interface Invocation {
  readonly tool: Tool
  readonly manifest: Manifest
  /** All words as they were typed. */
  readonly typed: readonly string[]
  /** The same words, but with its meaning in the place of an alias. */
  readonly words: readonly string[]
  /** The tokens of `words`. */
  readonly tokens: readonly Token[]
  /** The topic of the command, such as `diagnostics`. */
  readonly topic: string
  /** The name of the command within its topic; empty if the words ended before it. */
  readonly name: string
  /** Missing if no command has the name. */
  readonly command?: Command
  /** How many words name the command: 2 for `diagnostics ping`. */
  readonly nameLength: number
  /** How many arguments come from an alias and were not typed. */
  readonly aliasArguments: number
  /** The arguments of the command, as text. */
  readonly args: readonly string[]
  /** The options that were given, as text. */
  readonly options: Options
}

/** Which tool was called, and the commands that it has. */
export type Program = Pick<Invocation, 'manifest' | 'tool'>

/** The last value that was given for an option. */
export const lastValue = (options: Options, name: string): string | undefined => {
  const given = options.get(name)
  return typeof given === 'object' ? given.at(-1) : undefined
}
