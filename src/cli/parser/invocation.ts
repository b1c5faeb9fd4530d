import {globalFlags} from './flags.ts'
import type {LoadedCommand, Manifest} from './manifest.ts'
import {type Options, type ParsedTokens, parseTokens, type Token, tokenize} from './tokenize.ts'
import type {Tool} from './tools.ts'

/** A command line in which only the global flags have been parsed, because the command is not known yet. */
export interface CommandLine extends ParsedTokens {
  argv: readonly string[]
  tokens: readonly Token[]
}

/** Splits argv into the tokens that all later parsing uses, and parses the global flags. */
export async function parseCommandLine(argv: readonly string[]): Promise<CommandLine> {
  const tokens = tokenize(argv)
  return {argv, tokens, ...(await parseTokens(tokens, globalFlags))}
}

/** One call of the program: the tool, the command, and its arguments and flags. */
export interface Invocation {
  readonly tool: Tool
  readonly manifest: Manifest
  /** The command line as it was typed. */
  readonly rawArgv: readonly string[]
  /** The command line with an alias expanded. */
  readonly argv: readonly string[]
  readonly tokens: readonly Token[]
  /** The topic of the command, such as `diagnostics`. */
  readonly topic: string
  /** The name of the command within its topic; empty if the command line has none. */
  readonly name: string
  /** The command to run; `undefined` if no command has the name. */
  readonly command?: LoadedCommand
  /** The positions in `argv` of the arguments that name the command: two for `diagnostics ping`. */
  readonly nameIndexes: readonly number[]
  /** How many of the command's positional arguments come from an alias and were not typed. */
  readonly aliasArgCount: number
  /** The arguments of the command, as text. */
  readonly args: readonly string[]
  /** The flags on the command line, not yet converted by oclif; only the global ones before `parseCommandFlags`. */
  readonly options: Options
  /** Whether --json or -o has chosen the formatter, rather than rabbitmqctl's --formatter. Set by `parseCommandFlags`. */
  readonly hasFormatterAlias?: boolean
  /** Whether the output becomes the `result` of one of several profiles, in a JSON array. */
  readonly isNestedInJson?: boolean
}

export type CommandInvocation = Invocation & {readonly command: LoadedCommand}

export const hasCommand = (invocation: Invocation): invocation is CommandInvocation => invocation.command !== undefined

/** The command line without the name of the command, as oclif passes it to hooks and commands. */
export const getCommandArgv = ({argv, nameIndexes}: Invocation): string[] =>
  argv.filter((_, index) => !nameIndexes.includes(index))

/** Which tool was called, and the manifest in which to look up its commands. */
export type Program = Pick<Invocation, 'manifest' | 'tool'>

export const lastValue = (options: Options, name: string): string | undefined => {
  const value = options.get(name)
  return typeof value === 'object' ? value.at(-1) : undefined
}
