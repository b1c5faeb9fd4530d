import {format} from 'node:util'

import {Command} from '@oclif/core/command'
import type {Input, ParserOutput} from '@oclif/core/interfaces'
import {AlreadyReported, exitCodes, findExit, ToolError} from '../../lib/errors.js'
import type {Context} from '../../output/context.js'
import {createContext} from '../../output/context.js'
import type {Io} from '../../output/io.js'
import {built} from '../parser/built.js'
import type {Invocation} from '../parser/invocation.js'
import type {CommandClass, CommandConfig, Runnable} from '../parser/load.js'
import {createCommand} from '../parser/load.js'
import {readValues} from '../parser/values.js'

/** Leaves only some members of a type of oclif for use. The compiler refuses the others, which rmqctl does not have. */
type Only<T, Known extends keyof T> = T & {readonly [Other in Exclude<keyof T, Known>]: never}

type Config = Command['config']
type Output = Record<string, unknown>

/**
 * oclif's `Command`. Its methods do what oclif documents, by the rules of rmqctl: they read a command line as rabbitmqctl does,
 * write to the streams of `output/streams.ts`, and throw errors with the exit codes of `errors.ts`.
 */
export abstract class OclifCommand extends Command {
  declare config: Only<Config, 'bin' | 'runCommand' | 'version'>
  protected readonly invocation: Invocation
  protected context: Context

  constructor(argv: string[], config: Config) {
    super(argv, config)
    const {invocation, context} = config as unknown as CommandConfig
    this.invocation = invocation
    this.context = context
    this.config = {
      bin: invocation.tool.name,
      get version() {
        return invocation.manifest.version
      },
      runCommand: (id: string, words: string[] = []) => this.runOther(id, words),
    } as unknown as typeof this.config
  }

  static override run = runClass

  protected get io(): Io {
    return this.context.io
  }

  /** Runs another command on the same broker. */
  private async runOther(id: string, words: string[]): Promise<never> {
    const {parseNested} = await import('../parser/prepare.js')
    const {context} = this
    const {Class, invocation} = await parseNested(context, this.invocation.manifest.registry, {id, argv: words})
    const other = createCommand(Class, {invocation, context})
    this.lead(other)
    return (await other.start()) as never
  }

  /** Gives another command what this one knows already. */
  protected abstract lead(other: Runnable): void

  /** Runs the command. Errors are thrown, and `main` reports them. */
  async start(): Promise<void> {
    try {
      await this.init()
      await this.run()
    } catch (error) {
      if (error instanceof AlreadyReported) throw error
      await this.catch(error as Error)
    } finally {
      await this.finally(undefined)
    }
  }

  protected override async _run(): Promise<never> {
    return (await this.start()) as never
  }

  protected override async init(): Promise<void> {
    this.warnIfCommandDeprecated()
    this.warnIfFlagDeprecated(Object.fromEntries(this.invocation.options))
  }

  protected override async catch(error: Error): Promise<void> {
    throw error
  }

  protected override async parse<F extends Output, B extends Output, A extends Output>(
    options: Input<F, B, A> = this.ctor as never,
    words?: string[],
  ): Promise<Only<ParserOutput<F, B, A>, 'args' | 'argv' | 'flags'>> {
    const Class = options as unknown as CommandClass
    const {parseNested} = await import('../parser/prepare.js')
    const {manifest, command} = this.invocation
    const {invocation} = words
      ? await parseNested(this.context, manifest.registry, {id: command?.id ?? '', argv: words, Class})
      : {invocation: this.invocation}
    const {args, flags} = await readValues(invocation, Class)
    return {args, flags, argv: [...invocation.args]} as never
  }

  override log(message = '', ...values: unknown[]): void {
    this.io.log(format(message, ...values))
  }

  override logToStderr(message = '', ...values: unknown[]): void {
    this.io.error(format(message, ...values))
  }

  protected override logJson(json: unknown): void {
    this.io.log(JSON.stringify(json, null, 2))
  }

  /** Prints nothing if a script has called rmqctl by the name of an original tool. */
  override warn(input: Error | string): Error | string {
    this.io.warn(`Warning: ${textOf(input)}`)
    return input
  }

  /** Without `exit`, the exit code is 69. With `exit: false`, the command goes on. */
  override error(input: Error | string, options: {exit: false}): void
  override error(input: Error | string, options?: {exit?: number}): never
  override error(input: Error | string, {exit = exitCodes.unavailable}: {exit?: number | false} = {}): void {
    const exitCode = exit || exitCodes.unavailable
    const error = new ToolError(textOf(input), findExit(exitCode), {exitCode, cause: input})
    if (exit !== false) throw error
    this.io.error(error.report)
  }

  override exit(exitCode = 0): never {
    throw new AlreadyReported(exitCode)
  }

  protected override warnIfCommandDeprecated(): void {
    const {state, deprecationOptions} = this.ctor
    if (state === 'deprecated') this.warn(deprecationOptions?.message ?? `${this.invocation.name} is deprecated.`)
  }

  protected override warnIfFlagDeprecated(flags: Record<string, unknown>): void {
    for (const name of Object.keys(flags))
      if (this.ctor.flags?.[name]?.deprecated) this.warn(`--${name} is deprecated.`)
  }
}

/** Runs the command that it is called on, as in `ListQueues.run()`. @throws ToolError */
async function runClass(this: unknown, words: string[] = process.argv.slice(2)): Promise<never> {
  const {findId, parseNested} = await import('../parser/prepare.js')
  const Class = this as CommandClass
  const context = createContext()
  const id = Class.id ?? (await findId(built, Class))
  const {invocation} = await parseNested(context, built, {id, argv: words, Class})
  return (await createCommand(Class, {invocation, context}).start()) as never
}

const textOf = (input: Error | string) => (input instanceof Error ? input.message : input)
