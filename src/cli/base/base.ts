import {Command} from '@oclif/core/command'
import type {InferredArgs, InferredFlags} from '@oclif/core/interfaces'
import {toConnectionArgs} from '../../config/connection_args.ts'
import type {ConnectionFlags} from '../../config/layers.ts'
import type {ExitName} from '../../lib/errors.ts'
import type {Context} from '../../output/context.ts'
import type {FormatterName} from '../../output/formatters/index.ts'
import type {Io} from '../../output/io.ts'
import {Printer} from '../../output/printer.ts'
import {readJsonFile} from '../flags/json_file.ts'
import {enterScope, type Scope} from '../oclif/scope.ts'
import type {Effect} from '../parser/command_class.ts'
import {
  getArgDefinitions,
  getFlagDefinitions,
  type globalFlags,
  ignoredFlags,
  type tableFlags,
} from '../parser/flags.ts'
import type {CommandInvocation} from '../parser/invocation.ts'
import {isJsonFile} from '../parser/json_source.ts'
import {fromOclifError} from '../parser/oclif_errors.ts'
import {toParserInput, withAbsentBooleans} from '../parser/values.ts'
import {reportDryRun} from '../parser/variables.ts'
import {NodeTool} from '../via/node_tool.ts'

export type CommandFlags<T extends typeof Command> = InferredFlags<typeof globalFlags & typeof tableFlags & T['flags']>

/** The base of every command. Extend it directly for a command that needs no broker. */
export abstract class BaseCommand<T extends typeof Command> extends Command {
  static override examples: Command.Example[] = ['<%= config.bin %> <%= command.id %>']
  /** Required. RMQCTL_DRY_RUN skips a write, and a write to several clusters needs --yes. */
  static effect: Effect
  /**
   * Whether the first argument is a file that the command writes. Such a command is skipped under RMQCTL_DRY_RUN, and
   * can run on several clusters only if the file is `-` (stdout).
   */
  static writesFile = false
  /** The heading below which `help` lists the command. */
  static section = 'Other'
  /** The pages of RabbitMQ's documentation that the help links to, as paths below rabbitmq.com/docs. */
  static guides: string[] = []
  /** The text that the help prints after "HTTP API limitations:", without a full stop. */
  static limitation?: string
  /** The text that the help prints after "Requires", such as `the administrator tag`, or else `no broker`. */
  static access?: string
  /** The meanings of exit codes that are particular to this command, for its help. */
  static exits: Partial<Record<ExitName, string>> = {}
  static isExtension = false
  /** Why the management API cannot serve the command, as a clause; `undefined` if it can. */
  static viaReason?: string
  /** Why the command works with one cluster at a time, as a clause; `undefined` if it can run on several. */
  static singleClusterReason: string | undefined = 'it does not contact a broker'
  /** Whether all arguments and flags after the command's name belong to another command, as with `await`. */
  static wrapsCommand = false
  /** Set this for a check whose result is its exit code: if --dry-run skipped it, it would seem to have passed. */
  static ignoresDryRun = false
  /** Whether the command is a health check that implements `--formatter nagios`, with `printer.printCheck`. */
  static supportsNagios = false
  static defaultFormatter: FormatterName = 'string'

  // `init` sets these.
  protected scope!: Scope
  invocation!: CommandInvocation
  context!: Context
  protected flags!: CommandFlags<T>
  protected args!: InferredArgs<T['args']>
  printer!: Printer
  protected via!: NodeTool

  /** Use this instead of oclif's `log`, which would not redact secrets or keep the output of a batch in order. */
  get io(): Io {
    return this.context.io
  }

  /** The command's own class, typed so that its static members can be read. */
  protected get statics() {
    return this.ctor as typeof BaseCommand
  }

  /** The connection flags in use, such as `--profile prod`, which suggested commands need to reach the same broker. */
  protected get connectionArgs(): string[] {
    return this.scope.inherited?.args ?? toConnectionArgs(this.invocation.options)
  }

  /** The connection flags of the enclosing `batch` command, if any, so that each of its lines uses the same broker. */
  protected get inheritedFlags(): ConnectionFlags {
    return this.scope.inherited?.flags ?? {}
  }

  protected get isDryRun(): boolean {
    return this.flags['dry-run'] && !this.statics.ignoresDryRun
  }

  /** Whether the CLI tool reads stdin for this command line, as it does to ask for an omitted `secret` argument. */
  protected get toolReadsStdin(): boolean {
    return Object.entries(this.ctor.args).some(([name, arg]) => 'secret' in arg && this.args[name] === undefined)
  }

  /** Parses and validates the command line without running the command. @throws UsageError */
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

  /** Has oclif parse the command line into `args` and `flags`. @throws UsageError */
  override async init(): Promise<void> {
    this.scope = await enterScope(this)
    const {invocation, context} = this.scope
    this.invocation = invocation
    this.context = context
    const {ctor} = this
    // oclif's method only warns of a deprecation, and first indexes the names of all commands.
    if (ctor.state === 'deprecated' || ctor.deprecateAliases) await super.init()

    const definitions = {args: getArgDefinitions(ctor, invocation.options), flags: getFlagDefinitions(ctor)}
    const {argv, ...input} = toParserInput(invocation, definitions)
    const {args, flags} = await this.parse({...input, constraints: ctor.constraints ?? []}, argv).catch((error) => {
      throw fromOclifError(error)
    })
    this.args = args as typeof this.args
    this.flags = {...withAbsentBooleans(flags, definitions.flags), ...this.inheritedFlags} as typeof this.flags

    const argValues = Object.values(args)
    this.printer = new Printer(this, this.flags, this.statics.defaultFormatter, this.statics.isExtension)
    this.via = new NodeTool(this, {invocation, argValues, flags: this.flags, readsStdin: this.toolReadsStdin})
    for (const source of argValues.filter(isJsonFile)) source.text = await readJsonFile(this.io, source.path)
  }

  async run(): Promise<void> {
    const {printer} = this
    for (const name of Object.keys(ignoredFlags))
      if (this.invocation.options.has(name) && !this.ctor.flags?.[name])
        this.warn(`--${name} does not apply to the HTTP API and is ignored.`)
    this.validate()
    await this.prepare()
    const banner = await this.banner()
    if (banner !== undefined && printer.showsBanner) {
      this.announce(banner)
      printer.listOptions.emptyText = this.emptyText()
    }
    await this.preflight()
    if (this.isDryRun) {
      await this.preview()
      return reportDryRun(this.io, this.invocation)
    }
    // A batch may have deferred a signal while this command was preparing.
    this.context.shutdown.reraise()
    await this.io.withProgress({kind: 'work', describe: () => this.progress()}, () => this.runWork())
  }

  /** Checks what oclif's settings, such as `required`, `options` and `exclusive`, cannot express. @throws UsageError */
  protected validate(): void {}

  /** Fetches the data that the command needs before it prints its banner. */
  protected async prepare(): Promise<void> {}

  /** The line that announces the operation, such as `Adding vhost "orders" ...`. */
  protected banner(): Promise<string> | string | undefined {
    return undefined
  }

  protected announce(banner: string): void {
    this.printer.printBanner(banner)
  }

  /** What a terminal shows below the banner in place of a table without rows. */
  protected emptyText(): string | undefined {
    return 'Nothing to list.'
  }

  protected async preflight(): Promise<void> {}

  /** Runs in place of `work` under --dry-run, to make the checks that precede the first change. */
  protected async preview(): Promise<void> {}

  protected abstract work(): Promise<void>

  /** Calls `work` once. A base class overrides this method to repeat it, or to check its result. */
  protected runWork(): Promise<void> {
    return this.work()
  }

  /** Describes the progress, such as `3 of 7 lines done`. A terminal shows it if the work takes long. */
  protected progress(): string {
    return ''
  }

  /**
   * oclif's `catch` would set `process.exitCode`, which is wrong if `rmqctl await` repeats the command successfully.
   */
  protected override async catch(error: Error): Promise<void> {
    throw error
  }

  /** Unlike oclif's method, this redacts secrets, and in compatibility mode prints only if stderr is a terminal. */
  override warn(input: Error | string): Error | string {
    this.io.warn(`Warning: ${input instanceof Error ? input.message : input}`)
    return input
  }
}
