import {format} from 'node:util'
import {Command} from '@oclif/core/command'
import type {FlagInput, InferredArgs, InferredFlags, Input, ParserOutput} from '@oclif/core/interfaces'
import {type Row, type Term, termMap} from '../../lib/erlang/term.js'
import {AlreadyReported, type ExitName, exitCodes, ToolError, toExitName} from '../../lib/errors.js'
import {type Context, createContext} from '../../output/context.js'
import type {AlignedListOptions, FormatOptions} from '../../output/formatters/formatter.js'
import {type FormatterName, loadFormatter, machineReadableFormatters} from '../../output/formatters/index.js'
import type {Io} from '../../output/io.js'
import {Redactor} from '../../output/redactor.js'
import {foldText} from '../../output/terminal.js'
import {builtRegistry} from '../parser/built_registry.js'
import {globalFlags, ignoredFlags, tableFlags} from '../parser/flags.js'
import type {Invocation} from '../parser/invocation.js'
import {isJsonFile} from '../parser/json_source.js'
import {type CommandClass, type CommandConfig, createCommand, type Effect} from '../parser/load.js'
import {parseValues} from '../parser/values.js'
import type {ViaCall} from '../via/call.js'
import type {Connection} from './connection.js'

const baseFlags = {...globalFlags, ...tableFlags}

export type CommandFlags<T extends typeof Command> = InferredFlags<typeof baseFlags & T['flags']>

/** What serves a command: the management API, the node's CLI tool (--via), or rmqctl alone. */
export type Route = 'http' | 'via' | 'local'

/** What a command inherits from the command or runner that starts it. */
export interface NestedConfig extends CommandConfig {
  /** Its settings and sockets are shared. */
  parent?: Connection | undefined
  /** The command's own connection, if its settings are already resolved. */
  connection?: Connection
}

/** A result in every form that a formatter may need. */
interface Result {
  text: string
  /** By default a table of the rows. */
  markdown?: string
  object: Term
  rows: Row[]
  /** Whether the values were redacted before rendering, so that nothing must be replaced in the output. */
  isRedacted?: boolean
}

/** Makes the compiler reject the members of an oclif type that rmqctl does not implement. */
type Only<T, Known extends keyof T> = T & {readonly [Other in Exclude<keyof T, Known>]: never}

type Values = Record<string, unknown>

/**
 * The base of every command: its arguments and flags, the order of its steps, and its output. Extend it directly for a
 * command that needs no broker.
 *
 * The build leaves out oclif's parser, help and error handling. The methods of oclif that would use them are overridden at the
 * end of this class: they parse as rabbitmqctl does, write to `io`, and throw errors with the exit codes of `lib/errors.ts`.
 */
export abstract class BaseCommand<T extends typeof Command> extends Command {
  static override baseFlags = baseFlags
  static override examples: Command.Example[] = ['<%= config.bin %> <%= command.id %>']
  /** Required. RMQCTL_DRY_RUN skips a command that writes, and it needs --yes on several clusters. */
  static effect: Effect
  /** Whether its first argument is a file that it writes. RMQCTL_DRY_RUN then skips it, and several clusters cannot share it. */
  static writesFile = false
  /** The heading below which `help` lists the command. */
  static section = 'Other'
  /** Pages below rabbitmq.com/docs. */
  static guides: string[] = []
  /** What is missing compared to rabbitmqctl, because the API lacks it: a sentence without its full stop. */
  static limitation?: string
  /** The user tag or the permission that the API requires. */
  static access?: string
  /** The meanings of exit codes that are particular to this command, for its help. */
  static exits: Partial<Record<ExitName, string>> = {}
  /** Whether the command exists only in rmqctl, not in RabbitMQ's CLI tools. */
  static isExtension = false
  /** Why the management API cannot do it, as a clause; `undefined` if it can. */
  static viaReason?: string
  /** Why it works with one cluster at a time, as a clause; `undefined` if it can run on several. */
  static singleClusterReason: string | undefined = 'it does not contact a broker'
  /** Whether all arguments and flags after its name belong to another command. */
  static wrapsCommand = false
  /** Whether it ignores arguments, as some commands of rabbitmqctl do. */
  static ignoresExtraArgs = false
  /** Whether it runs despite --dry-run, because its exit code is its result, and skipping it would look like success. */
  static ignoresDryRun = false
  /** Whether it is a health check that implements `--formatter nagios`, with `finishCheck`. */
  static supportsNagios = false
  /** Flags that RabbitMQ's CLI tools lack. They are not available in compatibility mode. */
  static extensionFlags: FlagInput = {}
  static defaultFormatter: FormatterName = 'string'

  declare config: Only<Command['config'], 'bin' | 'runCommand' | 'version'>
  readonly invocation: Invocation
  context: Context
  /** The connection of the command that runs this one, such as `batch`. It determines the cluster. */
  protected readonly parent: Connection | undefined
  protected flags!: CommandFlags<T>
  protected args!: InferredArgs<T['args']>
  /** The flags of the command line alone; `flags` may later hold values of the settings or of the broker. */
  private commandLineFlags!: CommandFlags<T>

  constructor(argv: string[], config: Command['config']) {
    super(argv, config)
    const {invocation, context, parent} = config as unknown as NestedConfig
    this.invocation = invocation
    this.context = context
    this.parent = parent
    this.config = {
      bin: invocation.tool.name,
      get version() {
        return invocation.manifest.version
      },
      runCommand: (id: string, args: string[] = []) => this.runCommand(id, args),
    } as unknown as typeof this.config
  }

  get io(): Io {
    return this.context.io
  }

  /** The static members of the command's class. */
  protected get statics() {
    return this.ctor as typeof BaseCommand
  }

  protected get isDryRun(): boolean {
    return this.flags['dry-run'] && !this.statics.ignoresDryRun
  }

  /** Whether -q or -s was given. */
  get isQuiet(): boolean {
    return this.flags.quiet || this.flags.silent
  }

  private get showsBanner(): boolean {
    return !this.isQuiet && !machineReadableFormatters.has(this.flags.formatter?.toLowerCase() ?? '')
  }

  /** Whether a flag is on the command line. `flags` has no types for `extensionFlags`. */
  protected hasFlag(name: string): boolean {
    return this.invocation.options.has(name)
  }

  /** Checks the command line, as `start` does too. @throws UsageError */
  async checkCommandLine(): Promise<void> {
    await this.init()
    this.validate()
  }

  /** Runs the command. Errors are thrown, and the caller reports them. */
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

  override async init(): Promise<void> {
    this.warnIfCommandDeprecated()
    this.warnIfFlagDeprecated(Object.fromEntries(this.invocation.options))
    const {args, flags} = await parseValues(this.invocation, this.ctor)
    this.args = args as typeof this.args
    this.flags = flags as typeof this.flags
    this.commandLineFlags = this.flags
    for (const source of Object.values(args).filter(isJsonFile))
      source.text = await (await import('../flags/json_file.js')).readJsonFile(this.io, source.path)
  }

  /** The steps of every command: route, validate, prepare, banner, preflight, work. */
  async run(): Promise<void> {
    const route = await this.route().catch((error) => {
      this.validate()
      throw error
    })
    if (route === 'via') return this.runVia()
    for (const name of Object.keys(ignoredFlags))
      if (this.invocation.options.has(name) && !this.ctor.flags?.[name])
        this.warn(`--${name} does not apply to the HTTP API and is ignored.`)
    this.validate()
    await this.prepare()
    const banner = this.fullBanner()
    if (banner !== undefined && this.showsBanner) this.printBanner(banner)
    await this.preflight()
    if (this.isDryRun) return this.preview()
    await this.io.withProgress({kind: 'work', describe: () => this.progress()}, () => this.workOrWatch())
  }

  /** Chooses what serves the command. */
  protected async route(): Promise<Route> {
    return 'local'
  }

  /** Checks the values of arguments and flags. The parser has checked their number. @throws UsageError */
  protected validate(): void {}

  /** Fetches what the banner and the work need. */
  protected async prepare(): Promise<void> {}

  /** The line that announces the operation. */
  protected banner(): string | undefined {
    return undefined
  }

  /** The banner as it is printed. Base classes may add to it. */
  protected fullBanner(): string | undefined {
    return this.banner()
  }

  protected printBanner(banner: string): void {
    const {stdout} = this.io
    this.io.log(stdout.isInteractive ? foldText(banner, stdout.columns || undefined) : banner)
  }

  /** Checks that the work can be completed, before it or a dry run begins. */
  protected async preflight(): Promise<void> {}

  /** What --dry-run does after the banner. A command that prints a plan overrides it. */
  protected async preview(): Promise<void> {
    this.reportDryRun()
  }

  /** rabbitmqctl prints only the banner, which for a change looks like the real run. */
  private reportDryRun(): void {
    const {effect, writesFile, isExtension} = this.statics
    if (this.invocation.tool.isCompatibilityMode) return
    if (effect === 'write' || writesFile || isExtension) this.io.warn('Dry run: nothing was changed.')
  }

  protected abstract work(): Promise<void>

  /** Does the work, which `ApiCommand` repeats for --watch. */
  protected workOrWatch(): Promise<void> {
    return this.work()
  }

  /** Describes the progress, such as `3 of 7 lines done`. A terminal shows it if the work takes long. */
  protected progress(): string {
    return ''
  }

  /** Whether the node's CLI tool reads stdin for this command line. By default, it does if a secret is omitted. */
  protected get toolReadsStdin(): boolean {
    return Object.entries(this.ctor.args).some(([name, arg]) => 'secret' in arg && this.args[name] === undefined)
  }

  /** Runs the command with the node's CLI tool. @throws AlreadyReported if the tool fails */
  protected async runVia(plannedCall?: ViaCall): Promise<void> {
    const call = plannedCall ?? (await this.planVia())
    const {runProgram} = await import('../via/run.js')
    await runProgram(this.context.env, call)
    if (this.isDryRun) this.reportDryRun()
  }

  /**
   * Builds the command line for the node's CLI tool.
   *
   * @param reason why the management API does not do it, as a clause
   * @throws ToolError if no setting says how to reach the tool, or if it cannot run the command
   */
  protected async planVia(reason = this.statics.viaReason): Promise<ViaCall> {
    const {planViaCall} = await import('../via/call.js')
    const secretIndex = Object.values(this.ctor.args).findIndex((arg) => 'secret' in arg)
    const {context, invocation, commandLineFlags: flags, toolReadsStdin: readsStdin} = this
    const argValues = Object.values(this.args)
    return planViaCall(context, {invocation, argValues, flags, secretIndex, readsStdin, reason})
  }

  get formatterName(): FormatterName {
    const {defaultFormatter: name} = this.statics
    if (this.flags.formatter) return this.flags.formatter.toLowerCase() as FormatterName
    return this.io.stdout.isInteractive && (name === 'table' || name === 'pretty_table') ? 'aligned' : name
  }

  protected get isNagios(): boolean {
    return this.flags.formatter?.toLowerCase() === 'nagios'
  }

  /** Whether the output is one JSON or YAML document, in which results and errors are objects. */
  get isObjectFormat(): boolean {
    return this.formatterName === 'json' || this.formatterName === 'yaml'
  }

  protected get formatOptions(): FormatOptions {
    return {
      headers: this.flags['table-headers'] && !this.flags.silent,
      padToHeader: this.flags['pad-to-header'],
      terminal: this.io.stdout.isTTY || this.io.hasUntrustedInput,
      color: this.io.stdout.hasColor,
      list: this.formatterName === 'aligned' ? this.listOptions : undefined,
    }
  }

  protected get listOptions(): AlignedListOptions {
    const {stdout, options} = this.io
    const banner = this.isQuiet ? undefined : this.fullBanner()
    const {isAscii} = options
    return {width: stdout.columns, isAscii, columns: {}, keyFields: [], hasExplicitColumns: false, banner}
  }

  /** A value in the chosen format, redacted, with its newline. */
  protected async formatValue(term: Term, redactor = this.io.redactor): Promise<string> {
    return (await loadFormatter(this.formatterName)).formatValue(redactor.term(term), this.formatOptions)
  }

  async printValue(term: Term): Promise<void> {
    this.io.printRedacted(await this.formatValue(term))
  }

  async printRows(rows: Iterable<Row>): Promise<void> {
    await this.printRedactedRows(this.io.redactor.rows(rows))
  }

  protected async printRedactedRows(rows: Iterable<Row>): Promise<void> {
    this.io.printRedacted((await loadFormatter(this.formatterName)).formatRows(rows, this.formatOptions))
  }

  /** Prints a result in the form that suits the format: human-readable text, one object, or rows. */
  async printResultAs({text, markdown, object, rows, isRedacted}: Result): Promise<void> {
    const {io, formatterName: name} = this
    const redactor = isRedacted ? new Redactor() : io.redactor
    if (name === 'string' || name === 'aligned') io.printRedacted(redactor.text(text))
    else if (name === 'markdown' && markdown !== undefined) io.printRedacted(redactor.text(markdown))
    else if (this.isObjectFormat || name === 'erlang') io.printRedacted(await this.formatValue(object, redactor))
    else await this.printRedactedRows(redactor.rows(rows))
  }

  /** Reports that --if-exists or --if-not-exists has skipped the change. @param reason a clause */
  protected async printSkipped(reason: string): Promise<void> {
    if (this.isObjectFormat) await this.printValue(termMap({result: 'ok', skipped: reason}))
    else if (this.showsBanner) this.io.log(`Skipped: ${reason}.`)
  }

  /** What a command that this one runs inherits. */
  protected get inheritedConfig(): Pick<NestedConfig, 'parent'> {
    return {parent: this.parent}
  }

  /** Runs another command on the same broker: `this.config.runCommand`. */
  private async runCommand(id: string, argv: string[]): Promise<void> {
    const {parseNested} = await import('../parser/parse_nested.js')
    const {context} = this
    const {Class, invocation} = await parseNested(context, this.invocation.manifest.registry, {id, argv})
    await createCommand(Class, {invocation, context, ...this.inheritedConfig}).start()
  }

  static override run = runClass

  protected override async _run(): Promise<never> {
    return (await this.start()) as never
  }

  protected override async catch(error: Error): Promise<void> {
    throw error
  }

  protected override async parse<F extends Values, B extends Values, A extends Values>(
    options: Input<F, B, A> = this.ctor as never,
    argv?: string[],
  ): Promise<Only<ParserOutput<F, B, A>, 'args' | 'argv' | 'flags'>> {
    const {parseNested} = await import('../parser/parse_nested.js')
    const Class = options as unknown as CommandClass
    const {manifest, command} = this.invocation
    const nested = argv && (await parseNested(this.context, manifest.registry, {id: command?.id ?? '', argv, Class}))
    const invocation = nested?.invocation ?? this.invocation
    return {...(await parseValues(invocation, Class)), argv: [...invocation.args]} as never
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

  /** Prints nothing to a script in compatibility mode. */
  override warn(input: Error | string): Error | string {
    this.io.warn(`Warning: ${messageOf(input)}`)
    return input
  }

  /** Without `exit`, the exit code is 69. With `exit: false`, the command continues. */
  override error(input: Error | string, options: {exit: false}): void
  override error(input: Error | string, options?: {exit?: number}): never
  override error(input: Error | string, {exit = exitCodes.unavailable}: {exit?: number | false} = {}): void {
    const exitCode = exit || exitCodes.unavailable
    const error = new ToolError(messageOf(input), toExitName(exitCode), {exitCode, cause: input})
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
async function runClass(this: unknown, argv: string[] = process.argv.slice(2)): Promise<never> {
  const {findId, parseNested} = await import('../parser/parse_nested.js')
  const Class = this as CommandClass
  const context = createContext()
  const id = Class.id ?? (await findId(builtRegistry, Class))
  const {invocation} = await parseNested(context, builtRegistry, {id, argv, Class})
  return (await createCommand(Class, {invocation, context}).start()) as never
}

const messageOf = (input: Error | string) => (input instanceof Error ? input.message : input)
