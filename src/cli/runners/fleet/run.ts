import {isUtf8} from 'node:buffer'
import {Readable} from 'node:stream'
import {assertOwnUrl, omitClusterVariables} from '../../../config/clusters.ts'
import {findSetting} from '../../../config/layers.ts'
import {readProfiles} from '../../../config/profiles.ts'
import {readLayers} from '../../../config/sources.ts'
import {ConfigError, exitCodes, NothingChanged, ToolError, toExitName, UsageError} from '../../../lib/errors.ts'
import {type Json, stringify, tryParse} from '../../../lib/json.ts'
import {consumeConcurrently} from '../../../lib/parallel.ts'
import {pluralize} from '../../../lib/text.ts'
import {wildcardsToRegExp} from '../../../lib/wildcards.ts'
import {Capture} from '../../../output/capture.ts'
import type {Context} from '../../../output/context.ts'
import {readBytes} from '../../../output/input.ts'
import type {Io} from '../../../output/io.ts'
import {ListCommand} from '../../base/list.ts'
import {createCommand, type Scope} from '../../oclif/scope.ts'
import type {Runnable} from '../../parser/command_class.ts'
import {selectsObjects} from '../../parser/flags.ts'
import {type CommandInvocation, lastValue} from '../../parser/invocation.ts'
import {isNagiosMode} from '../../parser/nagios_mode.ts'
import {runNested} from '../../parser/report_error.ts'
import {parseGlobalFlags} from '../../parser/values.ts'
import {getRequestedProfiles} from './requested_profiles.ts'

const singleClusterFlags = [
  'url',
  'kubernetes',
  'kube-context',
  'kube-service',
  'kube-secret',
  'http-header',
  'tls-server-name',
  'username',
  'password',
  'password-file',
  'token',
  'node',
  'via',
  'watch',
  'undo-file',
  'output-file',
] as const

/** Gives all clusters the same standard input. On a terminal it is empty, because their prompts would be mixed up. */
function shareStdin(io: Io): () => Readable {
  let bytes: Promise<Buffer> | undefined
  async function* read() {
    if (io.stdin.isTTY) return
    bytes ??= readBytes(io, '-')
    yield await bytes
  }
  return () => Readable.from(read())
}

/** A command line as it runs on one of several clusters. */
class ClusterRun {
  readonly command: Runnable
  /** The exit code; `undefined` until the command has ended. */
  exitCode: number | undefined
  /** For a list command: the objects of this cluster, each with a `profile` field. */
  items: object[] = []
  readonly #invocation: CommandInvocation
  readonly profile: string
  readonly capture: Capture

  constructor(profile: string, capture: Capture, invocation: CommandInvocation) {
    this.profile = profile
    this.capture = capture
    this.#invocation = invocation
    this.command = createCommand({invocation, context: capture.context})
    if (this.command instanceof ListCommand)
      this.command.collect = (items) => {
        this.items = items.map((item) => ({...(item as object), profile}))
      }
  }

  async run(): Promise<void> {
    const {capture} = this
    const invocation = this.#invocation
    this.exitCode = await runNested({invocation, context: capture.context}, async () => {
      await assertOwnUrl(this.profile, lastValue(invocation.options, 'config'), capture.context)
      await this.#assertUsesApi()
      await this.command.start()
    })
    await capture.context.shutdown.cleanUp()
  }

  /** The output of the node's CLI tool could not be merged with that of the other clusters. */
  async #assertUsesApi(): Promise<void> {
    const {command, options} = this.#invocation
    if (command.entry.isExtension) return
    const always = findSetting(await readLayers(await parseGlobalFlags(options), this.capture.context), 'via_always')
    if (always?.value)
      throw new ConfigError(`${always.source} applies to one cluster: add --no-via-always, or select a single profile.`)
  }
}

/**
 * Runs a command line on several clusters, each with its own URL and credentials.
 *
 * @throws UsageError for a command or flag that needs a single cluster; ToolError (2) for a change without --yes; the
 *   error of `summarize` unless the command succeeds on every cluster
 */
export async function runFleet({invocation, context}: Scope): Promise<void> {
  const {io, env} = context
  const {options, name} = invocation
  const {Class} = invocation.command
  const singleClusterFlag = isNagiosMode(invocation.tokens)
    ? 'formatter nagios'
    : singleClusterFlags.find((flag) => options.has(flag))
  if (singleClusterFlag)
    throw new UsageError(`--${singleClusterFlag} applies to one cluster: omit it, or select a single profile`)
  if (Class.singleClusterReason !== undefined)
    throw new UsageError(`${name} works with one cluster at a time, because ${Class.singleClusterReason}`)
  const [file = '-'] = invocation.args
  if (Class.writesFile && file !== '-')
    throw new UsageError(
      `${file} can hold the output of only one cluster: use - for standard output, or select a single profile`,
    )
  const patterns = getRequestedProfiles(invocation, env)
  const profiles = await matchProfiles(patterns, context, lastValue(options, 'config'))
  // With --match or --where, the command itself previews its changes.
  const isPreview = options.get('dry-run') === true || selectsObjects(Class, options)
  const isChange = Class.effect === 'write' && !isPreview
  if (isChange && options.get('yes') !== true)
    throw new NothingChanged(`this would change ${profiles.join(', ')}. Add --yes to confirm.`)
  // A variable must not send the credentials of one cluster to the others.
  const isolated = omitClusterVariables(context)
  const openStdin = shareStdin(io)
  const format = lastValue(options, 'formatter')?.toLowerCase()
  const runs = profiles.map((profile) => {
    const clusterInvocation = {
      ...invocation,
      options: new Map([...options, ['profile', [profile]]]),
      isNestedInJson: format === 'json',
    }
    return new ClusterRun(profile, new Capture(isolated, {target: io.stdout, openStdin}), clusterInvocation)
  })
  const report = async () => {
    await printAll(context, runs, format)
    printErrors(io, runs)
    if (context.signal.aborted) io.alert(describeInterruption(runs))
  }
  await context.shutdown.withReport(() => runAll(context, runs), report)
  const failure = summarize(runs)
  if (failure) throw failure
}

const hasEnded = ({exitCode}: ClusterRun) => exitCode !== undefined

function describeInterruption(runs: readonly ClusterRun[]): string {
  const profiles = runs.filter(({exitCode}) => exitCode === exitCodes.success).map(({profile}) => profile)
  return `Interrupted. Done: ${profiles.join(', ') || 'none'}.`
}

async function runAll({io, signal}: Context, runs: readonly ClusterRun[]): Promise<void> {
  const describe = () => `${runs.filter(hasEnded).length} of ${pluralize(runs.length, 'cluster')} responded`
  await io.withProgress({kind: 'work', describe}, () =>
    consumeConcurrently([...runs], async (run) => {
      if (!signal.aborted) await run.run()
    }),
  )
}

/** Prints the output of all clusters: lists are merged into one, and other output is printed per cluster. */
async function printAll(context: Context, runs: readonly ClusterRun[], format?: string): Promise<void> {
  const {io} = context
  const first = runs.find(({exitCode, items}) => exitCode === exitCodes.success || items.length > 0)
  const items = runs.flatMap((run) => run.items)
  if (first?.command instanceof ListCommand) await first.command.printMerged(context, items)
  else if (format === 'json') io.writeRedacted(io.stdout, `${stringify(runs.filter(hasEnded).map(toObject))}\n`)
  else if (!(runs[0]?.command instanceof ListCommand))
    for (const {profile, capture} of runs) {
      const {bytes} = capture
      if (bytes.length > 0) io.printBytes(Buffer.concat([Buffer.from(`${profile}:\n`), bytes]))
    }
}

function printErrors(io: Io, runs: readonly ClusterRun[]): void {
  for (const {profile, capture} of runs)
    for (const line of capture.stderr.replaceAll(/^Error:(\n| )/gm, '').split('\n'))
      if (line !== '') io.errorVerbatim(`${profile}: ${line}`)
}

function toObject({profile, exitCode = 0, capture}: ClusterRun) {
  return {profile, exit: exitCode, result: toResult(capture.bytes)}
}

/** The output of a command as JSON. Bytes that are not UTF-8 become a list of numbers, as in the JSON formatter. */
function toResult(output: Buffer): Json {
  if (!isUtf8(output)) return [...output]
  const text = output.toString().trim()
  const value = text === '' ? null : tryParse(text)
  return value === undefined ? text : value
}

/** The exit code is that of the clusters if all agree, 2 if some only reported differences, and otherwise 3. */
function summarize(runs: readonly ClusterRun[]): ToolError | undefined {
  const codes = new Set(runs.map(({exitCode = 0}) => exitCode))
  const [first = 0] = codes
  if (codes.size === 1 && first === exitCodes.success) return undefined
  const failed = runs.filter(({exitCode}) => exitCode !== exitCodes.success)
  const isUnchanged = codes.size === 1 && first === exitCodes.differs
  const isDiffering =
    isUnchanged || failed.every(({exitCode, capture}) => exitCode === exitCodes.differs && capture.stderr === '')
  const exitCode = codes.size === 1 ? first : isDiffering ? exitCodes.differs : exitCodes.partial
  if (isDiffering) return new ToolError('', toExitName(exitCode), {exitCode, layout: 'bare'})
  const text = `${failed.length} of ${pluralize(runs.length, 'cluster')} failed: ${failed.map(({profile}) => profile).join(', ')}.`
  return new ToolError(text, toExitName(exitCode), {exitCode})
}

/** Returns the matching profiles in the order of the config file. A pattern that starts with `!` excludes profiles. */
async function matchProfiles(requested: readonly string[], context: Context, config?: string): Promise<string[]> {
  const profiles = await readProfiles({config}, context)
  const known = [...profiles.tables.keys()]
  const exclusions = requested.filter((each) => each.startsWith('!'))
  const inclusions = requested.filter((each) => !each.startsWith('!'))
  const isMatch = (patterns: string[], name: string) =>
    patterns.some((each) => wildcardsToRegExp(stripNegation(each)).test(name))
  const included = known.filter((name) => inclusions.length === 0 || isMatch(inclusions, name))
  const matches = included.filter((name) => !isMatch(exclusions, name))
  // With a misspelt `!name`, a change would reach the cluster that was meant to be excluded.
  const missing = requested.map(stripNegation).find((each) => !known.some((name) => wildcardsToRegExp(each).test(name)))
  if (matches.length > 0 && missing === undefined) return matches
  const names = known.length > 0 ? `available profiles are ${known.join(', ')}` : 'no profiles are configured'
  throw new ConfigError(`No profile matches '${missing ?? requested.join("', '")}': ${names}.`)
}

const stripNegation = (pattern: string) => pattern.replace(/^!/, '')
