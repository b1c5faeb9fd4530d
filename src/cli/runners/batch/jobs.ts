import {ToolError} from '../../../lib/errors.js'
import {Capture} from '../../../output/capture.js'
import type {Context} from '../../../output/context.js'
import {ActionCommand} from '../../base/action.js'
import {ApiCommand} from '../../base/api.js'
import type {Recording} from '../../base/base.js'
import type {Connection} from '../../base/connection.js'
import {RemovalCommand} from '../../base/removal.js'
import {printHelp} from '../../help/index.js'
import {findCommand} from '../../parser/find_command.js'
import {connection, selectsObjects} from '../../parser/flags.js'
import {type Invocation, lastValue, parseCommandLine} from '../../parser/invocation.js'
import type {CommandConfig} from '../../parser/load.js'
import {createCommand, loadCommand} from '../../parser/load.js'
import {mask, nameWithoutSecrets} from '../../parser/masking.js'
import {readOptions} from '../../parser/read_options.js'
import {runNested} from '../../parser/report_error.js'
import {type Claims, claimsOf, claimsOfAll} from './conflicts.js'
import type {Line} from './lines.js'

/** What the commands of a batch take from the `batch` command itself. */
export interface Batch {
  context: Context
  invocation: Invocation
  connection: Connection
  quiet: boolean
  silent: boolean
  /** Set under `explain` and `--print-curl`. */
  recording: Recording | undefined
}

/** One command of a batch. */
export class Job {
  readonly capture: Capture
  /** Missing until the command has ended. */
  exitCode: number | undefined

  constructor(
    readonly line: number,
    readonly claims: Claims,
    /** Whether it changes something, so that its output only says that it did. */
    readonly isChange: boolean,
    private readonly config: CommandConfig,
    private readonly start: (config: CommandConfig) => Promise<void>,
  ) {
    this.capture = new Capture(config.context)
  }

  /** The command line, with stars in the place of secrets. */
  get shown(): readonly string[] {
    const {words, command, nameLength} = this.config.invocation
    return mask(words, command, nameLength)
  }

  async run(): Promise<void> {
    const config = {...this.config, context: this.capture.context}
    this.exitCode = await runNested(config, () => this.start(config))
  }
}

/** Options for the whole program, which a line of a batch cannot change. */
const ofProgram = [...Object.keys(connection), 'script-name', 'aliases-file']

/**
 * Reads a line of a batch as the program reads its command line, and checks it without asking the broker.
 *
 * @throws ToolError
 */
export async function prepareJob({number, words}: Line, batch: Batch): Promise<Job> {
  const {context} = batch
  const found = await findCommand(context, await parseCommandLine(words), batch.invocation)
  const {command, name, options} = found
  if (!command) throw new ToolError(`there is no command '${nameWithoutSecrets(name, words)}'`, 'usage')
  if (command.id === batch.invocation.name) throw new ToolError('a batch cannot contain another batch', 'usage')
  const foreign = ofProgram.find((option) => options.has(option))
  if (foreign) throw new ToolError(`--${foreign} applies to the whole batch, not to one line`, 'usage')

  const Class = await loadCommand(found.manifest, command.id)
  const invocation = withQuiet(await readOptions(found, Class, context.env), batch)
  if (invocation.options.has('to'))
    throw new ToolError('--to names another cluster, but all lines of a batch use the same one', 'usage')
  const vhost = lastValue(invocation.options, 'vhost') ?? batch.connection.settings.vhost
  // With --match or --where, nobody knows yet which objects it will change.
  const isNamed = !selectsObjects(Class, invocation.options)
  const claims = isNamed ? claimsOf(command.id, vhost, invocation.args) : claimsOfAll
  if (invocation.options.get('help') === true)
    return new Job(number, claims, false, {invocation, context}, ({context}) => printHelp(context.io, invocation))
  if (Class.viaReason !== undefined || (batch.connection.settings.isViaAlways && Class.prototype instanceof ApiCommand))
    throw new ToolError("a batch cannot run commands that need the node's own tool", 'usage')
  const recording = batch.recording && {recorder: batch.recording.recorder}
  const create = (config: CommandConfig) => createCommand(Class, {...config, recording, parent: batch.connection})
  // The check sees the same kind of streams as the run.
  await create({invocation, context: new Capture(context).context}).checkCommandLine()
  // The command is created again when its turn comes: while thousands wait, their words take the least memory.
  const isChange =
    Class.effect === 'write' && [ActionCommand, RemovalCommand].some((Base) => Class.prototype instanceof Base)
  return new Job(number, claims, isChange, {invocation, context}, (config) => create(config).start())
}

/** A quiet batch has quiet commands. */
function withQuiet(invocation: Invocation, {quiet, silent}: Batch): Invocation {
  if (!quiet && !silent) return invocation
  const options = new Map(invocation.options)
  if (quiet) options.set('quiet', true)
  if (silent) options.set('silent', true)
  return {...invocation, options}
}
