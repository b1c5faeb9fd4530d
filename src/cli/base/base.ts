import type {Command} from '@oclif/core/command'
import type {InferredArgs, InferredFlags} from '@oclif/core/interfaces'
import type {Recorder} from '../../client/http/recorder.js'
import type {Row, Term} from '../../lib/erlang/term.js'
import type {Exit} from '../../lib/errors.js'
import type {FormatOptions, ListOptions} from '../../output/formatters/formatter.js'
import {type FormatterName, formatter, machineReadable} from '../../output/formatters/index.js'
import {fold} from '../../output/terminal.js'
import {globals, meaningless, tableSwitches} from '../parser/flags.js'
import type {Runnable} from '../parser/load.js'
import {readValues} from '../parser/values.js'
import type {NodeCall} from '../via/call.js'
import {OclifCommand} from './oclif.js'

const baseFlags = {...globals, ...tableSwitches}

/** What serves a command: the management API, a node's own tool (`via`), or this program alone. */
export type Route = 'http' | 'via' | 'local'

export type CommandFlags<T extends typeof Command> = InferredFlags<typeof baseFlags & T['flags']>

/** Records what a command would send, while nothing is changed: for `explain` and `--print-curl`. */
export interface Recording {
  recorder: Recorder
  route?: Route
  /** The command line for the node's own tool. */
  call?: NodeCall
}

/** What a command has to say, in every form that a formatter may want. */
interface Result {
  text: string
  /** By default a table of the rows. */
  markdown?: string
  object: Term
  rows: Row[]
}

/** The base of every command: its arguments and options, the order of its steps, and ways to print. */
export abstract class BaseCommand<T extends typeof Command> extends OclifCommand {
  static override baseFlags = baseFlags
  /** The heading below which `help` lists the command. */
  static section = 'Other'
  /** Pages below rabbitmq.com/docs. */
  static guides: string[] = []
  /** What is missing compared to the original, because the API lacks it: a sentence without its full stop. */
  static limitation?: string
  /** The user tag or the permission that the API requires. */
  static access?: string
  /** What exit codes mean that this command uses in a way of its own, for its help. */
  static exits: Partial<Record<Exit, string>> = {}
  /** Whether it is a command of rmqctl alone, which none of RabbitMQ's tools has. */
  static isExtension = false
  /** Why the management API cannot do it, as the end of a sentence; missing if it can. */
  static viaReason?: string
  /** Why it works with one cluster at a time, as a clause; missing if it can run on several. */
  static singleClusterReason: string | undefined = 'it asks no broker'
  /** Whether all words after its name, options too, belong to another command. */
  static wrapsCommand = false
  /** Whether it ignores arguments, as some commands of the original do. */
  static ignoresExtraArgs = false
  /** Whether it changes nothing and answers with its exit code. Then --dry-run does not skip it, which would look like success. */
  static ignoresDryRun = false
  /** Whether it is known to change nothing, so that it runs despite RMQCTL_DRY_RUN. `verifyWith` overrules it. */
  static isReadOnly = false
  static defaultFormatter: FormatterName = 'string'

  protected flags!: CommandFlags<T>
  protected args!: InferredArgs<T['args']>

  /** The options of the command line alone; `flags` may later hold values of the settings or of the broker. */
  private givenFlags!: CommandFlags<T>

  recording?: Recording

  /** The static members of the command's class. */
  protected get statics() {
    return this.ctor as typeof BaseCommand
  }

  protected get isDryRun(): boolean {
    return this.flags['dry-run'] && !this.statics.ignoresDryRun
  }

  /** Checks the command line, as `start` does too. @throws UsageError */
  async checkCommandLine(): Promise<void> {
    await this.init()
    this.validate()
  }

  override async init(): Promise<void> {
    await super.init()
    const {args, flags} = await readValues(this.invocation, this.ctor)
    this.args = args as typeof this.args
    this.flags = flags as typeof this.flags
    this.givenFlags = this.flags
  }

  /** Checks the command line, says what is about to happen, and does it. */
  async run(): Promise<void> {
    const route = await this.route().catch((error) => {
      this.validate()
      throw error
    })
    if (this.recording) this.recording.route = route
    if (route === 'via') return this.runVia()
    for (const name of Object.keys(meaningless))
      if (this.invocation.options.has(name) && !this.ctor.flags?.[name])
        this.io.warn(`Warning: --${name} means nothing over HTTP and is ignored.`)
    this.validate()
    if (this.recording && route === 'local') return
    await this.prepare()
    const banner = this.fullBanner()
    if (banner !== undefined) this.printBanner(banner)
    if (this.isDryRun) return this.preview()
    await this.io.withProgress({kind: 'work', describe: () => this.progress()}, () => this.workOrWatch())
  }

  /** Chooses what serves the command. */
  protected async route(): Promise<Route> {
    return 'local'
  }

  /** Has the node's own tool do it. @throws AlreadyReported if the tool fails */
  protected async runVia(call?: NodeCall): Promise<void> {
    const {words, source, stdin} = call ?? (await this.planVia())
    if (this.recording) return
    const {run} = await import('../via/run.js')
    await run(this.context.env, words, source, stdin)
  }

  /**
   * Works out the command line for the node's own tool.
   *
   * @param reason why the management API does not do it, as the end of a sentence
   * @throws ToolError if no setting says how to reach the tool, or if it cannot do the command
   */
  protected async planVia(reason = this.statics.viaReason): Promise<NodeCall> {
    const {planCall} = await import('../via/call.js')
    const secretAt = Object.values(this.ctor.args).findIndex((arg) => 'secret' in arg)
    const {invocation, givenFlags: flags, recording} = this
    const call = await planCall(this.context, {invocation, flags, secretAt, reason})
    if (recording) recording.call = call
    return call
  }

  /** Checks the values of arguments and options. Their number is right already. @throws UsageError */
  protected validate(): void {}

  /** Gets ready what the banner and the work need. */
  protected async prepare(): Promise<void> {}

  /** Says what is about to happen. */
  protected banner(): string | undefined {
    return undefined
  }

  /** The banner as it is printed. Base classes may complete it. */
  protected fullBanner(): string | undefined {
    return this.banner()
  }

  /** What --dry-run does after the banner. */
  protected async preview(): Promise<void> {}

  protected abstract work(): Promise<void>

  /** Says how far the work is, such as `3 of 7 lines done`. People at a terminal read it if the work takes long. */
  protected progress(): string {
    return ''
  }

  /** Does the work, which some commands can repeat. */
  protected workOrWatch(): Promise<void> {
    return this.work()
  }

  protected override lead(other: Runnable): void {
    if (this.recording && other instanceof BaseCommand) other.recording = this.recording
  }

  /** Whether -q or -s was given. */
  protected get isQuiet(): boolean {
    return this.flags.quiet || this.flags.silent
  }

  /** Whether the output is one JSON or YAML document, in which results and errors are objects. */
  protected get isObjectFormat(): boolean {
    return this.formatterName === 'json' || this.formatterName === 'yaml'
  }

  /** Prints no banner if the output is for programs. */
  private printBanner(banner: string): void {
    if (!this.isQuiet && !machineReadable.has(this.flags.formatter?.toLowerCase() ?? '')) this.sayBanner(banner)
  }

  protected sayBanner(banner: string): void {
    this.io.log(this.io.stdout.isInteractive ? fold(banner, this.io.stdout.columns || undefined) : banner)
  }

  protected async printValue(term: Term): Promise<void> {
    this.io.printRedacted(await this.formatValue(term))
  }

  /** A value in the wanted format, with its line feed. */
  protected async formatValue(term: Term): Promise<string> {
    return (await formatter(this.formatterName)).value(this.io.redactor.term(term), this.formatOptions)
  }

  protected async printRows(rows: Iterable<Row>): Promise<void> {
    await this.printRedactedRows(this.io.redactor.rows(rows))
  }

  /** Prints rows that were redacted already. */
  protected async printRedactedRows(rows: Iterable<Row>): Promise<void> {
    this.io.printRedacted((await formatter(this.formatterName)).rows(rows, this.formatOptions))
  }

  /** Prints a result in the form that suits the format: text for people, one object for JSON, or rows. */
  protected async printResultAs({text, markdown, object, rows}: Result): Promise<void> {
    const name = this.formatterName
    if (name === 'string' || name === 'aligned') this.io.print(text)
    else if (name === 'markdown' && markdown !== undefined) this.io.print(markdown)
    else if (name === 'json' || name === 'yaml' || name === 'erlang') await this.printValue(object)
    else await this.printRows(rows)
  }

  protected get formatterName(): FormatterName {
    const {defaultFormatter: name} = this.statics
    if (this.flags.formatter) return this.flags.formatter.toLowerCase() as FormatterName
    return this.io.stdout.isInteractive && (name === 'table' || name === 'pretty_table') ? 'aligned' : name
  }

  protected get formatOptions(): FormatOptions {
    return {
      headers: this.flags['table-headers'] && !this.flags.silent,
      padToHeader: this.flags['pad-to-header'],
      terminal: this.io.stdout.isTTY === true,
      color: this.io.stdout.hasColor,
      list: this.formatterName === 'aligned' ? this.listOptions : undefined,
    }
  }

  protected get listOptions(): ListOptions {
    const banner = this.isQuiet ? undefined : this.fullBanner()
    return {
      width: this.io.stdout.columns,
      isAscii: this.io.options.isAscii,
      columns: {},
      key: [],
      isChosen: false,
      banner,
    }
  }
}
