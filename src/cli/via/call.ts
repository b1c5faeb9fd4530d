import {type ConnectionFlags, findSetting} from '../../config/layers.ts'
import {explainRemoteTarget} from '../../config/local_via.ts'
import {readLayers} from '../../config/sources.ts'
import {findUrls} from '../../config/target.ts'
import {resolveViaSettings, type ViaSettings} from '../../config/via.ts'
import {fillTemplate, findRemoteShell} from '../../config/via_template.ts'
import {ConfigError, ToolError} from '../../lib/errors.ts'
import {isFlag, redactArgv, redactSecrets} from '../../lib/redact.ts'
import {shellQuote} from '../../lib/shell_quote.ts'
import type {Context} from '../../output/context.ts'
import {connectionFlags, yesFlag} from '../parser/flags.ts'
import type {CommandInvocation, Invocation} from '../parser/invocation.ts'
import {isJsonFile} from '../parser/json_source.ts'
import {findSecretArg} from '../parser/redact_argv.ts'
import {getToolName} from '../parser/tools.ts'
import {assertDefaultNodeMatches} from './default_node.ts'
import {listMarkerFlags} from './delegation.ts'
import {getLocalTool, listLocalTools} from './local_tools.ts'
import type {ViaCall} from './run.ts'

export interface ViaCallOptions {
  invocation: CommandInvocation
  /** The parsed arguments, in their order. */
  argValues: readonly unknown[]
  /** The flags as given on the command line, before defaults are filled in from the environment, the profile or the broker. */
  flags: ConnectionFlags & {formatter?: string | undefined}
  readsStdin: boolean
  /** A clause that explains why the management API cannot run the command, or `undefined` if it can. */
  reason: string | undefined
  /** The serving node, if known. A local tool is directed to it, because its default node may be another broker's. */
  servingNode: string | undefined
  /** Whether the command has tried the management API first. */
  isFallback: boolean
}

/**
 * @throws ToolError if --via is not configured, if the tool cannot run the command, or if the default node of a local
 *   tool may not be the broker at rmqctl's URL
 */
export async function planViaCall(context: Context, options: ViaCallOptions): Promise<ViaCall> {
  const {invocation, flags, readsStdin, reason} = options
  const tool = getToolName(invocation.topic)
  const via = await resolveViaSettings(flags, context)
  if (!via) {
    if (reason === undefined) throw new ConfigError('--via-always needs --via, RMQCTL_VIA or the profile key via.')
    throw await createViaRequiredError(context, options, reason)
  }
  const formatter = flags.formatter?.toLowerCase()
  if (formatter === 'yaml' || formatter === 'markdown')
    throw new ToolError(`${tool} has no formatter '${formatter}'.`, 'usage')
  const secretIndex = findSecretArg(invocation.command.Class.args).index
  const usesSsh = findRemoteShell(via.template) !== undefined
  const markers = invocation.tool.isCompatibilityMode ? listMarkerFlags(context.env, tool, usesSsh) : []
  if (via.isLocal) via.forwardedFlags.node ??= options.servingNode
  const program = via.isLocal ? getLocalTool(context.env, tool, via.source) : tool
  // The script has put its arguments into the process list of this machine, and has meant them for this tool.
  const isScriptsOwnCall = via.isLocal && invocation.tool.isCompatibilityMode && !options.argValues.some(isJsonFile)
  const {argv, redactedArgv, stdin} = buildToolCommandLine(
    inlineJsonFiles(options),
    {program, secretIndex, readsStdin, markers, isScriptsOwnCall},
    via,
  )
  if (via.isLocal && via.forwardedFlags.node === undefined) await checkDefaultNode(context, options, via.source)
  return {
    argv: fillTemplate(via.template, via.placeholders, argv),
    redactedArgv: fillTemplate(redactArgv(via.template), via.placeholders, redactedArgv),
    source: via.source,
    isPreview: invocation.options.get('dry-run') === true && !invocation.tool.isCompatibilityMode,
    readsStdin,
    stdin,
  }
}

/** For `--via local` without --node: the tool's default node may belong to another broker on this machine. */
async function checkDefaultNode(context: Context, {invocation, flags, isFallback}: ViaCallOptions, source: string) {
  if (invocation.options.get('dry-run') === true) return
  const layers = await readLayers(flags, context)
  // A command that neither has nor uses a URL can mean only the default node.
  if (!isFallback && !findSetting(layers, 'url')) return
  const urls = findUrls(layers).map(({address}) => address.url)
  const toolFlags = [...invocation.options]
    .filter(([name]) => name === 'longnames' || name === 'erlang-cookie')
    .flatMap(([name, value]) => toFlagTokens(name, value).map(({text}) => text))
  await assertDefaultNodeMatches(context.env, {urls, toolFlags, source})
}

/** Creates the error (69) that asks for --via. `reason` is a clause that says why the API cannot run the command. */
export async function createViaRequiredError(
  context: Context,
  {invocation, flags}: Pick<ViaCallOptions, 'invocation' | 'flags'>,
  reason: string,
  notes: readonly string[] = [],
): Promise<ToolError> {
  const tool = getToolName(invocation.topic)
  const advice = await suggestVia(context, flags, tool)
  return new ToolError(
    `${invocation.name} must run ${tool} on the node, because ${reason}: ${advice}.`,
    'unavailable',
    {notes},
  )
}

/** Returns advice on how to set --via, without a final full stop. */
async function suggestVia(context: Context, flags: ConnectionFlags, tool: string): Promise<string> {
  const mayBeLocal = explainRemoteTarget(await readLayers(flags, context)) === undefined
  const [localTool] = mayBeLocal ? listLocalTools(context.env, tool) : []
  const option = localTool
    ? `if ${localTool} belongs to this broker, add --via local`
    : `add an option such as --via ${shellQuote('ssh {host} {command}')} or --via ${shellQuote('docker exec -i CONTAINER')}`
  return `${option}. For all commands, set RMQCTL_VIA, or via in the broker's profile`
}

/** The CLI tool does not know `@FILE`. --quiet is added because its banner would print the JSON, with any secrets. */
function inlineJsonFiles({invocation, argValues}: ViaCallOptions): Invocation {
  if (!argValues.some(isJsonFile)) return invocation
  const args = invocation.args.map((text, index) => {
    const value = argValues[index]
    return isJsonFile(value) ? value.text : text
  })
  return {...invocation, args, options: new Map([...invocation.options, ['quiet', true]])}
}

/** --node, --vhost and --timeout come from `forwardedFlags` instead, since a profile or a variable may set them. */
const omittedFlags = new Set([
  ...Object.keys({...connectionFlags, ...yesFlag}),
  ...['script-name', 'aliases-file', 'node', 'vhost', 'timeout'],
])

/**
 * The launcher script of rabbitmqctl (seen from 3.12.13 on) counts the arguments to guess whether a command reads
 * stdin. With any option it passes `-noinput` to Erlang, and the read never returns. A later `-noshell` overrides that.
 */
const stdinPrefix = ['env', 'ERL_ZFLAGS=-noshell']

interface Token {
  text: string
  redacted: string
  /** The flag whose value this token is. */
  flagName?: string
}

interface CommandLineOptions {
  /** The name of RabbitMQ's CLI tool, such as `rabbitmqctl`, or its path for `--via local`. */
  program: string
  /** The index of the positional argument that holds a secret, such as the password of `add_user`; -1 if there is none. */
  secretIndex: number
  /** Whether the node's CLI tool needs rmqctl's standard input, for example to read a password. */
  readsStdin: boolean
  /** The flags from `listMarkerFlags`, which prevent an endless loop. */
  markers: readonly string[]
  /** Whether a script's call is forwarded to the real tool on this machine, so that its secrets may stay in argv. */
  isScriptsOwnCall: boolean
}

/** A secret argument is passed on the tool's stdin where possible, because every user of the machine can see argv. */
function buildToolCommandLine(
  {topic, name, args: inputArgs, options: inputFlags, tool: {isCompatibilityMode}}: Invocation,
  {program, secretIndex, readsStdin, markers, isScriptsOwnCall}: CommandLineOptions,
  {forwardedFlags, allowsSecretsInArgv, isLocal}: ViaSettings,
): Pick<ViaCall, 'argv' | 'redactedArgv' | 'stdin'> {
  const tool = getToolName(topic)
  // rmqctl's dry run prints the command line of the real run.
  const isOmitted = (flagName: string) => omittedFlags.has(flagName) || (flagName === 'dry-run' && !isCompatibilityMode)
  const flagTokens = [
    ...markers.map(toPlainToken),
    ...Object.entries(forwardedFlags).flatMap(([flagName, value]) =>
      value === undefined ? [] : toValueTokens(flagName, `${value}`),
    ),
    ...[...inputFlags].flatMap(([flagName, value]) => (isOmitted(flagName) ? [] : toFlagTokens(flagName, value))),
  ]
  const args = inputArgs.map(
    (text, index): Token => ({text, redacted: index === secretIndex && text !== '' ? '****' : redactSecrets(text)}),
  )
  const password = args[secretIndex]?.text ?? ''
  // The tool reads one line, and trims it.
  const isReadable = /^\S(.*\S)?$/.test(password)
  const stdin = isReadable && !allowsSecretsInArgv ? `${password}\n` : undefined
  if (stdin !== undefined) args.splice(secretIndex, 1)
  const secret = [...flagTokens, ...args].find(({text, redacted}) => text !== redacted)
  if (secret && !allowsSecretsInArgv && !isScriptsOwnCall) {
    const location = secret.flagName === undefined ? 'an argument' : `--${secret.flagName}`
    throw new ToolError(
      `${location} contains a secret that ${tool} cannot read from stdin. Other users could see it in the process list: add --via-secrets-in-argv to allow that.`,
      'usage',
    )
  }
  if (args.some(({text}) => isFlag(text))) flagTokens.push(toPlainToken('--'))
  const hasUnixLauncher = tool === 'rabbitmqctl' && !(isLocal && process.platform === 'win32')
  const needsPrefix = hasUnixLauncher && flagTokens.length > 0 && (readsStdin || stdin !== undefined)
  const command = needsPrefix ? [...stdinPrefix, program, name] : [program, name]
  const tokens = [...command.map(toPlainToken), ...flagTokens, ...args]
  return {argv: tokens.map(({text}) => text), redactedArgv: tokens.map(({redacted}) => redacted), stdin}
}

function toFlagTokens(flagName: string, flagValue: boolean | readonly string[]): Token[] {
  if (typeof flagValue === 'boolean') return [toPlainToken(flagValue ? `--${flagName}` : `--no-${flagName}`)]
  return flagValue.flatMap((value) => toValueTokens(flagName, value))
}

const toPlainToken = (text: string): Token => ({text, redacted: text})

/** Converts a flag and its value to tokens. A value that looks like a flag must be written as `--flag=value`. */
function toValueTokens(flagName: string, value: string): Token[] {
  const redacted = redactSecrets(value, flagName)
  if (isFlag(value)) return [{text: `--${flagName}=${value}`, redacted: `--${flagName}=${redacted}`, flagName}]
  return [toPlainToken(`--${flagName}`), {text: value, redacted, flagName}]
}
