import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {connectionFlags} from '../cli/parser/flags.ts'
import {restrictAccess} from '../cli/runners/batch/conflicts.ts'
import {type BatchJob, prepareJobs, readBatch} from '../cli/runners/batch/jobs.ts'
import {BatchPrinter, summarizeFailures, toJobRow} from '../cli/runners/batch/results.ts'
import {runAll} from '../cli/runners/batch/schedule.ts'
import * as limits from '../client/api/limits.ts'
import type {Facts} from '../client/http/client.ts'
import {exitCodes, LoginRefused} from '../lib/errors.ts'
import {pluralize} from '../lib/text.ts'

export default class Batch extends ApiCommand<typeof Batch> {
  static override isExtension = true
  static override summary = 'Run the commands in a file, one per line, in one process'
  static override description =
    'Run the commands in a file, one per line with shell quoting, over shared connections. All lines are validated first, and only independent ones run in parallel'
  static override usage = 'batch <file | -> [--parallel <count>] [--keep-going]'
  static override examples = ['<%= config.bin %> <%= command.id %> --keep-going --json grants.txt']
  static override access = 'the permissions that each command needs'
  static override singleClusterReason = 'it can contain any change'
  static override section = 'Operations'
  static override exits = {partial: 'Some commands failed and others succeeded'}
  static override args = {
    file: Args.string({required: true, description: 'File with the commands, or - for standard input'}),
  }
  static override flags = {
    parallel: Flags.integer({
      default: 8,
      min: 1,
      max: 100,
      helpValue: '<count>',
      summary: 'Maximum number of commands to run concurrently (default: 8)',
    }),
    'keep-going': Flags.boolean({summary: 'Continue after a command has failed'}),
  }

  static override limits = {maxSockets: 100}
  static override effect = 'write' as const

  #jobs: BatchJob[] = []

  protected override async prepare() {
    await super.prepare()
    const text = await readBatch(this.io, this.args.file)
    const flags = Object.fromEntries(Object.entries(this.flags).filter(([name]) => name in connectionFlags))
    const inherited = {flags, args: this.connectionArgs}
    this.#jobs = await prepareJobs(text, {...this.scope, parent: this.connection, inherited})
  }

  protected override banner() {
    return `Running ${pluralize(this.#jobs.length, 'command')} ...`
  }

  protected override progress() {
    const codes = this.#jobs.flatMap(({exitCode}) => exitCode ?? [])
    const failed = codes.filter((code) => code !== exitCodes.success).length
    return `${codes.length} of ${pluralize(this.#jobs.length, 'command')} done${failed > 0 ? `, ${failed} failed` : ''}`
  }

  /** A dry run only validates the commands, in `prepare`, because each may depend on the changes of earlier ones. */
  protected override async preview() {}

  protected override async work() {
    const {flags} = this
    const jobs = this.#jobs
    const login = flags.parallel > 1 && (await this.client.login.getCredentials())
    const username = login && 'username' in login ? login.username : undefined
    for (const job of jobs) job.access = restrictAccess(job.access, {username, keepsGoing: flags['keep-going']})
    const isText = flags.formatter === undefined
    const isBrief = isText && this.io.stdout.isInteractive
    const printer = new BatchPrinter(jobs, this.io, isBrief)
    const {shutdown, signal} = this.context
    let hasFailed = false
    const mayStart = () => !signal.aborted && !this.client.login.isRefused && (flags['keep-going'] || !hasFailed)
    const queueLimits = new Map<string, Promise<boolean>>()
    const mayLimitQueues = (vhost: string) => queueLimits.getOrInsertComputed(vhost, () => this.#mayLimitQueues(vhost))
    let facts: Facts | undefined
    const runJob = async (job: BatchJob) => {
      // Any line but a declaration may change the user, the limits or the nodes.
      facts = job.access.group === 'declarations' ? (facts ?? new Map()) : undefined
      if (!facts) queueLimits.clear()
      await job.run(facts)
      hasFailed ||= job.exitCode !== exitCodes.success
      if (isText) printer.flushSoon()
    }
    await shutdown.withReport(
      () => runAll(jobs, {parallel: flags.parallel, mayStart, mayLimitQueues}, runJob),
      () => this.#report(printer),
    )
    const failure = summarizeFailures(jobs)
    if (failure) throw this.client.login.isRefused ? new LoginRefused(failure.message) : failure
  }

  async #mayLimitQueues(vhost: string): Promise<boolean> {
    const values = await limits.getForVhost(this.connection.withNewDeadline(this.io), vhost).catch(() => null)
    return values === null || Number(values?.['max-queues'] ?? -1) >= 0
  }

  async #report(printer: BatchPrinter): Promise<void> {
    if (this.flags.formatter === undefined) printer.flushAll()
    else await this.printer.printRedactedRows(this.#jobs.map(toJobRow))
    if (printer.isBrief && !this.printer.isQuiet) this.io.log(this.progress())
    const {signal} = this.context
    const interruption = signal.aborted && summarizeFailures(this.#jobs, `stopped by ${signal.reason}`)
    if (interruption) this.io.alert(interruption.report)
  }
}
