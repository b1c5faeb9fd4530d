import type {ConnectionFlags} from '../../config/layers.js'
import {resolveViaSettings} from '../../config/via.js'
import {fillTemplate} from '../../config/via_template.js'
import {ConfigError, ToolError} from '../../lib/errors.js'
import {redactArgv} from '../../lib/redact.js'
import {shellQuote} from '../../lib/shell_quote.js'
import type {Context} from '../../output/context.js'
import type {CommandInvocation, Invocation} from '../parser/invocation.js'
import {isJsonFile} from '../parser/json_source.js'
import {findSecretArg} from '../parser/redact_argv.js'
import {getToolName} from '../parser/tools.js'
import {buildToolCommandLine, type ToolCommandLine} from './args.js'

/** An invocation of the node's CLI tool (`--via`). */
export interface ViaCall extends ToolCommandLine {
  /** The setting that specifies how to reach the tool, such as `--via`. */
  source: string
  /** Whether the command line is only printed, for --dry-run. In compatibility mode, the tool does the dry run. */
  isPreview: boolean
  /** Whether the tool reads rmqctl's stdin. */
  readsStdin: boolean
}

export interface ViaCallOptions {
  invocation: CommandInvocation
  /** The parsed arguments, in their order. */
  argValues: readonly unknown[]
  /** Those of the command line alone, without values of the settings or of the broker. */
  flags: ConnectionFlags & {formatter?: string | undefined}
  readsStdin: boolean
  /** A clause that explains why the management API cannot run the command, or `undefined` if it can. */
  reason: string | undefined
}

/** @throws ToolError if `--via` is not configured, or if the tool cannot run the command */
export async function planViaCall(context: Context, options: ViaCallOptions): Promise<ViaCall> {
  const {invocation, flags, readsStdin, reason} = options
  const {topic, name} = invocation
  const tool = getToolName(topic)
  const via = await resolveViaSettings(flags, context)
  if (!via) {
    if (reason === undefined) throw new ConfigError('--via-always needs --via, RMQCTL_VIA or the profile key via.')
    throw new ToolError(
      `${name} must run ${tool} on the node, because ${reason}: add an option such as --via ${shellQuote('ssh {host} {command}')}, or set via in the profile or environment (RMQCTL_VIA) that supplies the URL.`,
      'unavailable',
    )
  }
  const formatter = flags.formatter?.toLowerCase()
  if (formatter === 'yaml' || formatter === 'markdown')
    throw new ToolError(`${tool} has no formatter '${formatter}'.`, 'usage')
  const secretIndex = findSecretArg(invocation.command.Class.args).index
  const {argv, redactedArgv, stdin} = buildToolCommandLine(inlineJsonFiles(options), {secretIndex, readsStdin}, via)
  return {
    argv: fillTemplate(via.template, via.placeholders, argv),
    redactedArgv: fillTemplate(redactArgv(via.template), via.placeholders, redactedArgv),
    source: via.source,
    isPreview: invocation.options.get('dry-run') === true && !invocation.tool.isCompatibilityMode,
    readsStdin,
    stdin,
  }
}

/** The node's tool does not know `@FILE`, so it gets the JSON. It also gets --quiet, since its banner would print that. */
function inlineJsonFiles({invocation, argValues}: ViaCallOptions): Invocation {
  if (!argValues.some(isJsonFile)) return invocation
  const args = invocation.args.map((text, index) => {
    const value = argValues[index]
    return isJsonFile(value) ? value.text : text
  })
  return {...invocation, args, options: new Map([...invocation.options, ['quiet', true]])}
}
