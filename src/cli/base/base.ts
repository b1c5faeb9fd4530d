import {Command} from '@oclif/core/command'
import type {InferredArgs, InferredFlags} from '@oclif/core/interfaces'
import {type Row, type Term, termMap} from '../../lib/erlang/term.js'
import type {ExitName} from '../../lib/errors.js'
import type {Context} from '../../output/context.js'
import type {AlignedListOptions, FormatOptions} from '../../output/formatters/formatter.js'
import {type FormatterName, loadFormatter, machineReadableFormatters} from '../../output/formatters/index.js'
import type {Io} from '../../output/io.js'
import {Redactor} from '../../output/redactor.js'
import {foldText} from '../../output/terminal.js'
import {enterScope, type Scope} from '../oclif/scope.js'
import type {Effect} from '../parser/command_class.js'
import {
  getArgDefinitions,
  getFlagDefinitions,
  type globalFlags,
  ignoredFlags,
  type tableFlags,
} from '../parser/flags.js'
import type {CommandInvocation} from '../parser/invocation.js'
import {isJsonFile} from '../parser/json_source.js'
import {fromOclifError} from '../parser/oclif_errors.js'
import {findSecretArg} from '../parser/redact_argv.js'
import {toParserInput, withAbsentBooleans} from '../parser/values.js'
import type {ViaCall} from '../via/call.js'

export type CommandFlags<T extends typeof Command> = InferredFlags<typeof globalFlags & typeof tableFlags & T['flags']>

/** What serves a command: the management API, the node's CLI tool (--via), or rmqctl alone. */
export type Route = 'http' | 'via' | 'local'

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

/**
 * The base of every command: its arguments and flags, the order of its steps, and its output. Extend it directly for a
 * command that needs no broker.
 */
export abstract class BaseCommand<T extends typeof Command> extends Command {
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
  /** Whether it runs despite --dry-run, because its exit code is its result, and skipping it would look like success. */
  static ignoresDryRun = false
  /** Whether it is a health check that implements `--formatter nagios`, with `finishCheck`. */
  static supportsNagios = false
  static defaultFormatter: FormatterName = 'string'

  protected scope!: Scope
  invocation!: CommandInvocation
  context!: Context
  protected flags!: CommandFlags<T>
  protected args!: InferredArgs<T['args']>
  /** The flags of the command line alone; `flags` may later hold values of the settings or of the broker. */
  private commandLineFlags!: CommandFlags<T>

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

  /** Whether a flag is on the command line. */
  protected hasFlag(name: string): boolean {
    return this.invocation.options.has(name)
  }

  /** Checks the command line, as `start` does too. @throws UsageError */
  async checkCommandLine(): Promise<void> {
    await this.init()
    this.validate()
  }

  /** Runs a command from `createCommand` as oclif's `runCommand` would. Errors are thrown, and the caller reports them. */
  async start(): Promise<void> {
    const options = {Command: this.ctor, argv: this.argv}
    await this.config.runHook('prerun', options)
    await this.config.runHook('postrun', {...options, result: await this._run()})
  }

  override async init(): Promise<void> {
    this.scope = await enterScope(this)
    const {invocation, context, parent} = this.scope
    this.invocation = invocation
    this.context = context
    // It warns if the command line of the process is deprecated, which is too slow to repeat for each line of a batch.
    if (!parent) await super.init()
    const definitions = {args: getArgDefinitions(this.ctor, invocation.options), flags: getFlagDefinitions(this.ctor)}
    const {argv, ...input} = toParserInput(invocation, definitions)
    const {args, flags} = await this.parse({...input, constraints: this.ctor.constraints ?? []}, argv).catch(
      (error) => {
        throw fromOclifError(error)
      },
    )
    this.args = args as typeof this.args
    this.flags = withAbsentBooleans(flags, definitions.flags) as typeof this.flags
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

  /** What a terminal shows in place of a table without rows. */
  protected emptyText(): string {
    return 'Nothing to list.'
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
    await runProgram(this.context, call)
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
    const secretIndex = findSecretArg(this.ctor.args).index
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
    const emptyText = this.isQuiet || this.fullBanner() === undefined ? undefined : this.emptyText()
    const {isAscii} = options
    return {width: stdout.columns, isAscii, columns: {}, keyFields: [], hasExplicitColumns: false, emptyText}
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

  /** `main` reports the error. oclif's method would set `process.exitCode`, also for a command that is retried. */
  protected override async catch(error: Error): Promise<void> {
    throw error
  }

  /** Redacts secrets, and prints nothing to a script in compatibility mode. */
  override warn(input: Error | string): Error | string {
    this.io.warn(`Warning: ${input instanceof Error ? input.message : input}`)
    return input
  }
}
