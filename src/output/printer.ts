import {type Row, type Term, Tuple, termMap} from '../lib/erlang/term.ts'
import {type ErrorLayout, type ExitName, ToolError} from '../lib/errors.ts'
import {type CheckResult, hasPassed} from './check_result.ts'
import type {AlignedListOptions, FormatOptions, ListPart} from './formatters/formatter.ts'
import {type FormatterName, loadFormatter, machineReadableFormatters} from './formatters/index.ts'
import type {Io} from './io.ts'
import {finishCheck} from './nagios.ts'
import {Redactor} from './redactor.ts'
import {escapeLineForTerminal} from './terminal.ts'

interface OutputFlags {
  formatter: string | undefined
  quiet: boolean
  silent: boolean
  'table-headers': boolean
  'pad-to-header': boolean
}

interface PrintingCommand {
  readonly io: Io
  readonly invocation?: {readonly hasFormatterAlias?: boolean}
}

/** The result of a command as text, as an object and as rows. `printResult` picks the form that --formatter needs. */
interface Result {
  /** The human-readable text. A newline within a line is escaped. */
  lines: readonly string[]
  /** The text for the Markdown formatter. By default, a table of the rows. */
  markdown?: string
  object: Term
  rows: Row[]
  /** Whether the caller has already redacted the secrets in this result. */
  isRedacted?: boolean
}

/** Prints the results of a command to stdout as --formatter, -q and -s specify, with secrets redacted. */
export class Printer {
  readonly listOptions: Omit<AlignedListOptions, 'width' | 'isAscii'> = {
    columns: {},
    keyFields: [],
    hasExplicitColumns: false,
    emptyText: undefined,
  }
  readonly #command: PrintingCommand
  readonly #flags: OutputFlags
  defaultFormatter: FormatterName
  readonly isExtension: boolean

  /**
   * @param command supplies the `io` to print to, which changes with each refresh of --watch
   * @param isExtension whether the command's messages are rmqctl's own prose, which need not match rabbitmqctl
   */
  constructor(command: PrintingCommand, flags: OutputFlags, defaultFormatter: FormatterName, isExtension = false) {
    this.defaultFormatter = defaultFormatter
    this.isExtension = isExtension
    this.#command = command
    this.#flags = flags
  }

  get #io(): Io {
    return this.#command.io
  }

  get formatterName(): FormatterName {
    const name = this.defaultFormatter
    if (this.#flags.formatter) return this.#flags.formatter.toLowerCase() as FormatterName
    return this.#io.stdout.isInteractive && (name === 'table' || name === 'pretty_table') ? 'aligned' : name
  }

  get isNagios(): boolean {
    return this.#flags.formatter?.toLowerCase() === 'nagios'
  }

  /** Whether the output is one JSON or YAML document, in which results and errors are objects. */
  get isObjectFormat(): boolean {
    return this.formatterName === 'json' || this.formatterName === 'yaml'
  }

  /**
   * Whether JSON or YAML has plain values: objects, strings and `null`. `--formatter json` and compatibility mode keep the
   * Erlang shapes of rabbitmqctl, such as `[127,0,0,1]` for an address and `""` for a missing value.
   */
  get isPlain(): boolean {
    if (this.formatterName === 'json') return this.#command.invocation?.hasFormatterAlias === true
    return this.formatterName === 'yaml' && !this.#io.options.isCompatibilityMode
  }

  get isQuiet(): boolean {
    return this.#flags.quiet || this.#flags.silent
  }

  get showsBanner(): boolean {
    return !this.isQuiet && !machineReadableFormatters.has(this.formatterName)
  }

  get formatOptions(): FormatOptions {
    const {stdout, options, hasUntrustedInput} = this.#io
    const list = {...this.listOptions, width: stdout.columns, isAscii: options.isAscii}
    return {
      headers: this.#flags['table-headers'] && !this.#flags.silent,
      padToHeader: this.#flags['pad-to-header'],
      terminal: stdout.isTTY || hasUntrustedInput,
      color: stdout.hasColor,
      isPlain: this.isPlain,
      keepsFormulas: options.isCompatibilityMode,
      list: this.formatterName === 'aligned' ? list : undefined,
    }
  }

  /** Returns a value in the chosen format, redacted, with its newline. */
  async format(term: Term, redactor = this.#io.redactor): Promise<string> {
    return (await loadFormatter(this.formatterName)).formatValue(redactor.term(term), this.formatOptions)
  }

  printBanner(banner: string): void {
    this.#io.logBanner(this.#escapeProse(banner))
  }

  #escapeProse(text: string): string {
    return this.isExtension ? escapeLineForTerminal(this.#io.redactor.text(text)) : text
  }

  async printValue(term: Term): Promise<void> {
    const isText = typeof term === 'string' && !machineReadableFormatters.has(this.formatterName)
    this.#io.printRedacted(await this.format(isText ? this.#escapeProse(term) : term))
  }

  /** Prints a result that is a single value. JSON and YAML print `object` instead of `message`. */
  printMessage(message: Term, object: Record<string, Term> = {result: 'ok', value: message}): Promise<void> {
    return this.printValue(this.isObjectFormat ? termMap(object) : message)
  }

  /** Whether the formatter supports printing a list in parts, with one call of `printRows` for each. */
  get canPrintInParts(): boolean {
    return ['table', 'csv', 'json', 'json_stream'].includes(this.formatterName)
  }

  printRows(rows: Iterable<Row>, part?: ListPart): Promise<void> {
    return this.printRedactedRows(this.#io.redactor.rows(rows), part)
  }

  async printRedactedRows(rows: Iterable<Row>, part?: ListPart): Promise<void> {
    this.#io.printRedacted((await loadFormatter(this.formatterName)).formatRows(rows, {...this.formatOptions, ...part}))
  }

  /** rabbitmqctl groups the rows of some lists, such as consumers by queue. Only two formatters show the groups. */
  get showsGroups(): boolean {
    return this.formatterName === 'erlang' || this.formatterName === 'string'
  }

  /** Prints a list that rabbitmqctl streams in groups of rows, with one term per group. */
  async printGroups(terms: readonly Term[]): Promise<void> {
    if (this.formatterName === 'erlang') await this.printValue(terms)
    else for (const term of terms) await this.printValue(term)
  }

  /** Creates the error that reports a failure in the chosen format. JSON and YAML print `object`, not `message`. */
  async createError(message: string, object: Record<string, Term>, exit: ExitName): Promise<ToolError> {
    if (!this.isObjectFormat) return ToolError.block(message, exit)
    return ToolError.bare((await this.format(termMap(object))).trimEnd(), exit)
  }

  /** Prints a short table, as of `quorum_status`. For `erlang` and `string`, column names are strings, not atoms. */
  async printSummary(rows: Row[]): Promise<void> {
    const toPairs = (row: Row): Term => row.map((pair) => new Tuple(pair))
    if (this.showsGroups) await this.printGroups(rows.map(toPairs))
    else await this.printRows(rows)
  }

  /** Prints a result in the form that suits the format: human-readable text, one object, or rows. */
  async printResult({lines, markdown, object, rows, isRedacted}: Result): Promise<void> {
    const name = this.formatterName
    const redactor = isRedacted ? new Redactor() : this.#io.redactor
    if (name === 'string' || name === 'aligned') this.#io.printLines(lines, {hasStyles: true, redactor})
    else if (name === 'markdown' && markdown !== undefined) this.#io.printRedacted(redactor.text(markdown))
    else if (this.isObjectFormat || name === 'erlang') this.#io.printRedacted(await this.format(object, redactor))
    else {
      // Unlike CSV, a table does not quote a newline.
      const terminal = this.formatOptions.terminal || name === 'table' || name === 'pretty_table'
      const formatter = await loadFormatter(name)
      this.#io.printRedacted(formatter.formatRows(redactor.rows(rows), {...this.formatOptions, terminal}))
    }
  }

  /**
   * Prints the result of a health check. --silent suppresses the plain-text output, unless `ignoresSilent` is set.
   *
   * @throws ToolError (69) if the check has failed; with `--formatter nagios`, AlreadyReported (1 to 3) for any status but
   *   OK
   */
  async printCheck({status, summary, metrics = [], details = [], ...result}: CheckResult): Promise<void> {
    if (this.isNagios)
      return finishCheck(this.#io, {
        status,
        summary: [summary, ...details].join('\n'),
        metrics: typeof metrics === 'function' ? await metrics() : metrics,
      })
    const isPass = hasPassed({status})
    const {layout = 'bare', object = {result: isPass ? 'ok' : 'error'}} = result
    if (this.isObjectFormat) {
      if (isPass) return this.printValue(termMap(object))
      throw await this.createError(summary, object, 'unavailable')
    }
    const text = this.#flags.silent && !result.ignoresSilent ? '' : (result.text ?? summary)
    await this.#printCheckText(isPass, text === '' ? [] : [text, ...details], layout)
  }

  async #printCheckText(isPass: boolean, lines: readonly string[], layout: ErrorLayout): Promise<void> {
    const [text = '', ...notes] = lines
    if (!isPass) throw new ToolError(text, 'unavailable', {layout: text === '' ? 'bare' : layout, notes})
    for (const line of lines) await this.printValue(line)
  }

  /** Writes a `Note: …` line to stderr for each remark, unless `isQuiet`. Pass the remarks without full stops. */
  printNotes(notes: readonly string[]): void {
    if (!this.isQuiet) for (const note of notes) this.#io.warn(`Note: ${note}.`)
  }

  /** Reports that --if-exists or --if-not-exists has skipped the change. `reason` has no full stop. */
  async printSkipped(reason: string): Promise<void> {
    if (this.isObjectFormat) await this.printValue(termMap({result: 'ok', skipped: reason}))
    else if (this.showsBanner) this.#io.log(`Skipped: ${reason}.`)
  }
}
