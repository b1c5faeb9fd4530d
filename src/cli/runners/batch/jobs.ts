import {exitCodes, ToolError} from '../../../lib/errors.ts'
import {pluralize, toClause} from '../../../lib/text.ts'
import {Capture} from '../../../output/capture.ts'
import {inputLimits, readStdinText, readTextFileSync} from '../../../output/input.ts'
import type {Io} from '../../../output/io.ts'
import {toSignalExitCode} from '../../../output/termination.ts'
import {ApiCommand} from '../../base/api.ts'
import type {Connection} from '../../connection/connection.ts'
import {printHelp} from '../../help/index.ts'
import {createCommand, type Scope} from '../../oclif/scope.ts'
import {parseCommandFlags} from '../../parser/command_flags.ts'
import {findCommand} from '../../parser/find_command.ts'
import {connectionFlags, selectsObjects} from '../../parser/flags.ts'
import {type CommandInvocation, hasCommand, lastValue, parseCommandLine} from '../../parser/invocation.ts'
import {isNagiosMode} from '../../parser/nagios_mode.ts'
import {redactCommandLine, redactCommandName} from '../../parser/redact_argv.ts'
import {runNested} from '../../parser/report_error.ts'
import {getLineAccess, type LineAccess, unrestrictedAccess} from './conflicts.ts'
import {type BatchLine, type InvalidLine, splitBatch} from './lines.ts'

/** What the commands of a batch inherit from the `batch` command. */
type BatchContext = Scope & Required<Pick<Scope, 'inherited'>> & {parent: Connection}

/** How a line of a batch can end, in the order of the batch's summary. */
export const jobOutcomes = ['done', 'failed', 'interrupted', 'not run'] as const
type JobOutcome = (typeof jobOutcomes)[number]

/** One command of a batch. */
export class BatchJob {
  readonly capture: Capture
  /** The exit code; `undefined` until the command has ended. */
  exitCode: number | undefined
  #hasStarted = false
  readonly #scope: Scope
  readonly line: number
  access: LineAccess
  /** Whether the command writes with a `perform` method, so that its stdout only confirms the change. */
  readonly isChange: boolean

  constructor(line: number, access: LineAccess, isChange: boolean, scope: Scope) {
    this.line = line
    this.access = access
    this.isChange = isChange
    this.#scope = scope
    this.capture = new Capture(scope.context)
  }

  get redactedArgv(): readonly string[] {
    return redactCommandLine(this.#scope.invocation, 'argv')
  }

  /** The exit code to report. For a command that a signal has cut short, that is 128 plus the signal's number. */
  get reportedExitCode(): number | undefined {
    return this.#hasStarted ? (this.exitCode ?? this.#signalExitCode) : undefined
  }

  get #signalExitCode(): number | undefined {
    const {signal} = this.#scope.context
    return signal.aborted ? toSignalExitCode(signal.reason) : undefined
  }

  /** How the command has ended, or would end if the batch ended now. */
  get outcome(): JobOutcome {
    if (!this.#hasStarted) return 'not run'
    if (this.exitCode === exitCodes.success) return 'done'
    return this.reportedExitCode === this.#signalExitCode ? 'interrupted' : 'failed'
  }

  /** Runs the command. A signal lets the change of a named object finish; other commands react as outside a batch. */
  async run(facts: Scope['facts']): Promise<void> {
    this.#hasStarted = true
    const scope = {...this.#scope, facts, context: this.capture.context}
    const {invocation, context} = scope
    const start = async () =>
      invocation.options.has('help') ? printHelp(context.io, invocation) : createCommand(scope).start()
    const run = () => runNested(scope, start)
    const isNamedChange = this.isChange && !selectsObjects(invocation.command.Class, invocation.options)
    this.exitCode = await (isNamedChange ? context.shutdown.defer(waitingNotice, run) : run())
  }
}

const waitingNotice = 'Waiting for the running commands. Interrupt again to exit immediately.'

/** Flags that a line of a batch cannot change. */
const batchWideFlags = [...Object.keys(connectionFlags), 'script-name', 'aliases-file']

/** Parses and validates a line without contacting the broker. */
async function prepareJob({number, argv}: BatchLine, batch: BatchContext): Promise<BatchJob> {
  const {context, parent, inherited} = batch
  const unparsed = await findCommand(context, await parseCommandLine(argv), batch.invocation)
  const {name, options} = unparsed
  if (!hasCommand(unparsed)) throw new ToolError(`unknown command '${redactCommandName(name, argv)}'`, 'usage')
  const {id, Class} = unparsed.command
  if (id === batch.invocation.name) throw new ToolError('a batch cannot contain another batch', 'usage')
  if (isNagiosMode(unparsed.tokens)) throw new ToolError('a batch cannot contain --formatter nagios', 'usage')
  const batchWideFlag = batchWideFlags.find((flag) => options.has(flag))
  if (batchWideFlag) throw new ToolError(`--${batchWideFlag} applies to the whole batch, not to one line`, 'usage')

  const invocation = withQuiet(await parseCommandFlags(unparsed, context.env), batch)
  if (invocation.options.has('to'))
    throw new ToolError('--to names another cluster, but all lines of a batch use the same one', 'usage')
  if (Object.values(Class.args).some((arg, index) => 'isJson' in arg && invocation.args[index] === '@-'))
    throw new ToolError('batch commands cannot read standard input: use @FILE instead of @-', 'usage')
  const vhost = lastValue(invocation.options, 'vhost') ?? parent.settings.vhost
  // With --match or --where, the objects that it will change are not known yet.
  const isNamed = !selectsObjects(Class, invocation.options)
  const access = isNamed ? getLineAccess(id, vhost, invocation.args, invocation.options) : unrestrictedAccess
  const scope = {invocation, context, parent, inherited}
  if (invocation.options.has('help')) return new BatchJob(number, access, false, scope)
  const usesBroker = Class.prototype instanceof ApiCommand || Class.wrapsCommand
  if (Class.viaReason !== undefined || (parent.settings.isViaAlways && usesBroker))
    throw new ToolError("a batch cannot run commands that need the node's CLI tool", 'usage')
  // The check sees the same kind of streams as the run.
  await createCommand({...scope, context: new Capture(context).context}).checkCommandLine()
  // The command is created again when it starts, so that thousands of waiting jobs use little memory.
  const isChange = Class.effect === 'write' && 'perform' in Class.prototype
  return new BatchJob(number, access, isChange, scope)
}

function withQuiet(invocation: CommandInvocation, batch: BatchContext): CommandInvocation {
  const options = new Map(invocation.options)
  for (const name of ['quiet', 'silent']) if (batch.invocation.options.has(name)) options.set(name, true)
  return {...invocation, options}
}

/** Reads the text of a batch from a file, or from stdin for `-`. @throws ToolError (65) */
export async function readBatch(io: Io, file: string): Promise<string> {
  if (file === '-') return readStdinText(io, inputLimits.batch)
  try {
    return readTextFileSync(file, inputLimits.batch)
  } catch (error) {
    throw new ToolError(`The file ${file} cannot be read (${(error as NodeJS.ErrnoException).code}).`, 'dataError')
  }
}

/** Returns one job for each command. @throws ToolError (64) that lists up to 20 invalid lines */
export async function prepareJobs(text: string, batch: BatchContext): Promise<BatchJob[]> {
  const {lines, invalid} = splitBatch(text)
  const jobs: BatchJob[] = []
  for (const line of lines) {
    try {
      jobs.push(await prepareJob(line, batch))
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      invalid.push({number: line.number, message: error.message})
    }
  }
  if (invalid.length === 0) return jobs
  throw new ToolError(`nothing was run: ${formatInvalidLines(invalid)}`, 'usage')
}

function formatInvalidLines(invalid: readonly InvalidLine[]): string {
  const sorted = invalid.toSorted((a, b) => a.number - b.number)
  const toOneLine = (text: string) => text.trim().replace(/\s*\n\s*/g, ' ')
  const messages = sorted.slice(0, 20).map(({number, message}) => `line ${number}: ${toClause(toOneLine(message))}`)
  if (sorted.length > messages.length) messages.push(`and ${pluralize(sorted.length - messages.length, 'more line')}`)
  return `${messages.join('; ')}.`
}
