import {existsSync} from 'node:fs'
import * as Flags from '@oclif/core/flags'
import {warnOfUnwritable} from '../../client/api/definitions/export.ts'
import * as session from '../../client/api/session/index.ts'
import {tokenAdvice} from '../../client/http/login.ts'
import {NothingChanged, ToolError} from '../../lib/errors.ts'
import type {JsonObject} from '../../lib/json.ts'
import {shellJoin} from '../../lib/shell_quote.ts'
import {endSentence, formatList, pluralize, selectPlural} from '../../lib/text.ts'
import {type Risk, riskRemedies} from '../../model/risks/risk.ts'
import {applyChanges} from '../../operations/definitions/apply/apply.ts'
import {assertExpectedPlan, parseReviewedPlan} from '../../operations/definitions/apply/expected_plan.ts'
import {applyRecovery, continuePlan, withRecoveries} from '../../operations/definitions/apply/recovery.ts'
import {redactErrors, verifyChanges, withNewPassword} from '../../operations/definitions/apply/result.ts'
import {buildUndoDefinitions} from '../../operations/definitions/apply/undo.ts'
import {serializeDefinitions} from '../../operations/definitions/export/serialize.ts'
import type {Comparison} from '../../operations/definitions/plan/comparison.ts'
import type {AnalysisOptions} from '../../operations/definitions/plan/effects.ts'
import {Outcomes} from '../../operations/definitions/plan/outcomes.ts'
import {
  type Change,
  hasWrites,
  type Plan,
  type RequiredFlag,
  requiredFlags,
} from '../../operations/definitions/plan/plan.ts'
import {predictFailure, preflightPlan} from '../../operations/definitions/plan/requirements.ts'
import {renderPlan} from '../../operations/definitions/report/output.ts'
import {listRequiredFlags, type PlanReport} from '../../operations/definitions/report/report.ts'
import {redactRisks} from '../../operations/definitions/report/risks.ts'
import {waitForLeaseRelease} from '../../operations/replace/lease.ts'
import {findTrustProblem} from '../../operations/replace/recovery.ts'
import {awaitPendingCounts} from '../../operations/state/counts.ts'
import type {IdlePeriods} from '../../operations/state/idle_queues.ts'
import {escapeLineForTerminal} from '../../output/terminal.ts'
import type {ConnectedCommand} from '../connection/connected_command.ts'
import {type DataLossFlags, dataLossFlags, hasName, resolveConsent} from '../flags/data_loss.ts'
import {assertWritableFile, readDefinitionsText, writeDefinitionsText} from '../flags/definition_files.ts'
import {trustJournalFlag} from '../flags/trust_journal.ts'
import {type AbortScope, abortAndReport} from './abort.ts'
import {PlanProgress} from './plan_progress.ts'

export const planFlags = {
  'dry-run': Flags.boolean({summary: 'Print the plan and change nothing'}),
  disconnect: Flags.boolean({
    summary: 'Disconnect the clients of a replaced queue, and block their users until it is recreated',
  }),
  ...dataLossFlags,
  'ignore-clients': Flags.boolean({summary: 'Allow changes that are incompatible with connected clients'}),
  'undo-file': Flags.string({
    helpValue: '<file>',
    summary: 'Write a rollback file before the first change; it restores definitions, not messages',
  }),
}

/** Returns --abort and --trust-journal. `planOnlyFlags` are the command's other flags that exclude --abort. */
export const recoveryFlags = (...planOnlyFlags: string[]) => ({
  ...trustJournalFlag,
  abort: Flags.boolean({
    exclusive: [...Object.keys(planFlags).filter((name) => name !== 'dry-run'), ...planOnlyFlags],
    summary: 'Roll back an interrupted replacement where possible, unblock its users, and show where its messages are',
  }),
})

/** The meanings of exit codes for the help of the commands that apply a plan. */
export const planExits = {
  differs: 'Nothing was changed, for example because a change requires an additional option',
  partial: 'Only some changes were applied, or a network partition may discard them',
}

export type PlanFlags = DataLossFlags &
  Partial<Record<RequiredFlag | 'abort' | 'dry-run', boolean>> &
  Partial<Record<'undo-file' | 'expect', string | undefined>>

interface PlanSteps {
  compare(options: AnalysisOptions): Promise<Comparison>
  getFlags(): PlanFlags & {'trust-journal'?: readonly string[] | undefined}
  /** Only a command with `recoveryFlags` has this step. With --abort, it runs instead of `compare`. */
  selectRuns?(): AbortScope | Promise<AbortScope>
}

function formatOutageAdvice({plan: {changes, risks}}: Comparison): string | undefined {
  const outage = [...changes.map(({effects}) => effects), ...risks].find((each) => each.outage)?.outage
  return outage && `${outage}, so its message count is unknown: if you can, start or restart the node first.`
}

function formatRiskAdvice([risk]: readonly Risk[]): string | undefined {
  const remedy = risk && (risk.remedy ?? riskRemedies[risk.cause])
  return remedy && escapeLineForTerminal(`To avoid the risk to ${risk.kind} '${risk.name}', ${remedy}.`)
}

const formatDefaultExchangeAdvice = ({effects: {blindSpot}}: Change): string =>
  blindSpot
    ? `Every user who may write to the default exchange must be blocked, because ${blindSpot}.`
    : 'The default exchange may have had publishers in the last ten minutes, so every user who may write to it must be blocked. To avoid that, stop them and wait.'

/** An existing file may be the only way to roll back an earlier command. */
function assertNewUndoFile(file: string): void {
  if (existsSync(file))
    throw new NothingChanged(
      `${file} already exists and may be needed to roll back an earlier run: delete it or choose another file.`,
      'dataError',
    )
  assertWritableFile(file)
}

/**
 * Computes, prints and applies a plan. Nothing is applied if any change needs a flag that is missing. An interrupted
 * replacement of one of the plan's objects is finished first. After Ctrl-C, the applied changes are reported.
 */
export class PlanRunner {
  #comparison: Comparison | undefined
  readonly #printedNotes = new Set<string>()
  readonly #outcomes = new Outcomes()
  readonly #idlePeriods: IdlePeriods = new Map()
  readonly #progress = new PlanProgress()
  readonly #command: ConnectedCommand
  readonly #steps: PlanSteps

  constructor(command: ConnectedCommand, steps: PlanSteps) {
    this.#command = command
    this.#steps = steps
  }

  get progress(): string {
    return this.#progress.describe(this.#comparison?.plan.changes ?? [], this.#outcomes)
  }

  /** Returns the banner, which only a terminal gets. @param activity such as `Applying definitions` */
  formatBanner(activity: string): string | undefined {
    const {abort, 'dry-run': isDryRun} = this.#steps.getFlags()
    if (!this.#command.io.stdout.isInteractive) return undefined
    return abort ? 'Aborting interrupted replacements ...' : `${isDryRun ? 'Planning changes' : activity} ...`
  }

  async #abort(): Promise<void> {
    const scope = await this.#steps.selectRuns?.()
    if (scope) await abortAndReport(this.#command, {...scope, flags: this.#steps.getFlags()})
  }

  /** Prints the plan for --dry-run. @throws ToolError if `apply` would refuse it */
  async preview(): Promise<void> {
    if (this.#steps.getFlags().abort) return this.#abort()
    const reviewed = await this.#readReviewedPlan()
    const comparison = await this.plan()
    await this.#assertAllowed(comparison)
    await this.show(comparison)
    if (hasWrites(comparison.plan)) this.#assertFilesFit(comparison, reviewed)
  }

  /**
   * Prints the plan, without requiring the flags that applying it would need.
   *
   * @throws ToolError if the plan would fail on this broker, or if an interrupted replacement needs --trust-journal
   */
  async show(comparison: Comparison): Promise<void> {
    const failure = await predictFailure(this.#command.client, comparison.plan, this.#command.io.redactor)
    await this.print(comparison, {failure: failure?.reason})
    this.#assertTrusted(comparison)
    if (failure) throw failure.error
    const advice = formatOutageAdvice(comparison)
    if (advice) this.#command.io.warn(`Note: ${advice}`)
  }

  /** Computes the plan, and prints its notes to stderr, without repeating those of earlier calls. */
  async plan(options: AnalysisOptions = {}): Promise<Comparison> {
    const flags = this.#steps.getFlags()
    const ignoresUnseenPublishers = flags['allow-data-loss'] === true && !flags.disconnect && flags.expect === undefined
    this.#comparison = await this.#steps.compare({...options, ignoresUnseenPublishers, idlePeriods: this.#idlePeriods})
    const {notes, plan} = this.#comparison
    const unmatchedNotes = (flags['allow-data-loss-for'] ?? [])
      .filter((name) => !plan.risks.some((risk) => hasName(risk, name)))
      .map((name) => `--allow-data-loss-for '${name}' matches no name under "Risk of message loss"`)
    for (const note of [...notes, ...unmatchedNotes]) {
      if (!this.#printedNotes.has(note)) this.#command.io.warn(`Note: ${endSentence(note)}`)
      this.#printedNotes.add(note)
    }
    return this.#comparison
  }

  /**
   * With --allow-data-loss, planning need not wait for current message counts to rule out risks. The exception is
   * --expect, which compares the exact risks with those of a saved plan.
   */
  #planToApply(): Promise<Comparison> {
    const flags = this.#steps.getFlags()
    return this.plan({acceptsAllRisks: flags['allow-data-loss'] === true && flags.expect === undefined})
  }

  /** If another rmqctl is replacing any of the plan's objects, this waits for its lease to end, and plans again. */
  async #planAfterOtherRuns(): Promise<Comparison> {
    const comparison = await this.#planToApply()
    const {recoveries} = comparison.plan
    for (const {run} of recoveries)
      await waitForLeaseRelease(this.#command.client, {vhost: run.leaseVhost, name: run.name})
    return recoveries.length > 0 ? this.#planToApply() : comparison
  }

  /** @throws ToolError (2) if the plan lacks a flag or differs from --expect, (3) if only some changes were made */
  async apply(): Promise<void> {
    if (this.#steps.getFlags().abort) return this.#abort()
    const {client, connection, io, context} = this.#command
    const reviewed = await this.#readReviewedPlan()
    const initial = await this.#planAfterOtherRuns()
    if (!hasWrites(initial.plan)) return this.print(initial)
    await this.#assertAllowed(initial)
    this.#assertFilesFit(initial, reviewed)
    await preflightPlan(client, initial.plan)
    // With several profiles, the run on another cluster may have deferred a signal.
    context.shutdown.reraise()
    const needsRecovery = initial.plan.recoveries.length > 0
    const comparison = needsRecovery ? await this.#recover(initial) : initial
    const {changes} = comparison.plan
    if (changes.length > 0) await this.#writeUndoFile(changes)
    const user = await session.whoami(client)
    const outcomes = this.#outcomes
    const execution = {
      client,
      io,
      changes,
      outcomes,
      idlePeriods: this.#idlePeriods,
      username: user.name,
      isAdministrator: session.isAdministrator(user),
      allowsLoss: resolveConsent(this.#steps.getFlags(), comparison.plan.risks),
      allowsAnyLoss: this.#steps.getFlags()['allow-data-loss'] === true,
      allowsBlocking: this.#allowsBlocking,
      signal: context.signal,
    }
    const notice = 'Finishing the changes in flight. Interrupt again to exit immediately.'
    const result = await context.shutdown.defer(notice, async () => {
      const isTokenExpiring = await client.login.withExpirySignal(async (expiry) => {
        await applyChanges({...execution, signal: AbortSignal.any([context.signal, expiry])})
        return expiry.aborted
      })
      const plan = needsRecovery ? withRecoveries(comparison.plan, initial.plan, outcomes) : comparison.plan
      connection.client = withNewPassword(execution)
      await verifyChanges({...execution, client: connection.client, changes: plan.changes}, comparison)
      await awaitPendingCounts(connection.client, outcomes.pendingCounts, context.signal)
      redactErrors(execution, comparison.secrets)
      await this.print({...comparison, plan}, {outcomes})
      return {plan, isTokenExpiring}
    })
    context.shutdown.reraise()
    this.#assertDone(result.plan.changes, result.isTokenExpiring)
  }

  async print(
    comparison: Comparison,
    result: Pick<PlanReport, 'failure' | 'outcomes' | 'isRefused'> = {},
  ): Promise<void> {
    const {io, printer} = this.#command
    const report = {...comparison, ...result, missingFlags: this.#listMissingFlags(comparison)}
    await printer.printResult(renderPlan(io.stdout, report, printer.isQuiet))
  }

  /** A reviewed plan names all users that may be blocked. */
  get #allowsBlocking(): boolean {
    const {disconnect, expect} = this.#steps.getFlags()
    return disconnect === true && expect === undefined
  }

  #listMissingFlags({plan}: Comparison): string[] {
    const flags = this.#steps.getFlags()
    return listRequiredFlags(plan).flatMap((flag) => {
      if (flag !== 'allow-data-loss' || !flags['allow-data-loss-for']) return flags[flag] ? [] : flag
      const refused = this.#listRefusedRisks(plan)
      return [...new Set(refused.map(({name}) => `${flag}-for=${escapeLineForTerminal(shellJoin([name]))}`))]
    })
  }

  /** Lists the risks that the flags do not accept, with secrets in object names redacted. */
  #listRefusedRisks(plan: Plan): Risk[] {
    const isAccepted = resolveConsent(this.#steps.getFlags(), plan.risks)
    return redactRisks({...plan, risks: plan.risks.filter((risk) => !isAccepted(risk))})
  }

  /**
   * Finishes the interrupted replacements. It then plans again, because `initial` was computed while messages and
   * bindings were still in temporary queues.
   */
  async #recover({plan: initial}: Comparison): Promise<Comparison> {
    const {client, io} = this.#command
    const flags = this.#steps.getFlags()
    const allowsLoss = resolveConsent(flags, initial.risks)
    const execution = {client, io, outcomes: this.#outcomes, allowsLoss, allowsBlocking: this.#allowsBlocking}
    for (const recovery of initial.recoveries)
      await applyRecovery(execution, recovery).catch((error) => {
        if (!(error instanceof ToolError) || client.changes.effectiveCount === 0) throw error
        throw new ToolError(error.message, 'partial', {cause: error})
      })
    const next = await this.#planToApply()
    const comparison = {...next, plan: continuePlan(next.plan, initial, {isReviewed: flags.expect !== undefined})}
    this.#comparison = comparison
    await this.#assertAllowed(comparison)
    await preflightPlan(client, comparison.plan)
    return comparison
  }

  #findTrustProblem = ({plan}: Comparison): string | undefined =>
    plan.recoveries.map(({run}) => findTrustProblem(run, this.#steps.getFlags()['trust-journal'])).find(Boolean)

  #assertTrusted(comparison: Comparison): void {
    const problem = this.#findTrustProblem(comparison)
    if (problem) throw new NothingChanged(problem)
  }

  async #readReviewedPlan(): Promise<JsonObject | undefined> {
    const {expect} = this.#steps.getFlags()
    return expect === undefined ? undefined : parseReviewedPlan(await readDefinitionsText(this.#command.io, expect))
  }

  #assertFilesFit(comparison: Comparison, reviewed: JsonObject | undefined): void {
    if (reviewed) assertExpectedPlan(reviewed, comparison)
    const file = this.#steps.getFlags()['undo-file']
    if (file !== undefined && comparison.plan.changes.length > 0) assertNewUndoFile(file)
  }

  async #writeUndoFile(changes: readonly Change[]): Promise<void> {
    const file = this.#steps.getFlags()['undo-file']
    if (file === undefined) return
    assertNewUndoFile(file)
    const definitions = await buildUndoDefinitions(this.#command.client, changes)
    warnOfUnwritable(this.#command.client, definitions)
    const text = serializeDefinitions(definitions, /\.json$/i.test(file))
    await writeDefinitionsText(this.#command.context, file, text)
  }

  /** Prints and refuses a plan that has a blocker, lacks a flag, or would resume an untrusted journal. */
  async #assertAllowed(comparison: Comparison): Promise<void> {
    const refusal = this.#findRefusal(comparison)
    if (!refusal && !this.#findTrustProblem(comparison)) return
    const {client, io} = this.#command
    const failure = await predictFailure(client, comparison.plan, io.redactor)
    await this.print(comparison, {failure: failure?.reason, isRefused: !failure && !this.#findTrustProblem(comparison)})
    this.#assertTrusted(comparison)
    // No flag would help if the broker cannot do it.
    if (failure) await preflightPlan(client, comparison.plan)
    throw refusal
  }

  #findRefusal(comparison: Comparison): NothingChanged | undefined {
    const missingFlags = this.#listMissingFlags(comparison).map((name) => `--${name}`)
    const blocker = comparison.plan.changes.find((change) => change.blocker !== undefined)?.blocker
    if (blocker === undefined && missingFlags.length === 0) return undefined
    const outage = formatOutageAdvice(comparison)
    const advice = outage ? `The ${outage}` : formatRiskAdvice(this.#listRefusedRisks(comparison.plan))
    if (blocker !== undefined)
      return new NothingChanged(endSentence(blocker), 'differs', {notes: advice ? [advice] : []})
    const reason = `the plan needs ${formatList(missingFlags, requiredFlags.length)}`
    const byPermission =
      missingFlags.includes('--disconnect') && comparison.plan.changes.find(({effects}) => effects.blocksPermittedUsers)
    return new NothingChanged(`${reason}.${advice ? ` ${advice}` : ''}`, 'differs', {
      notes: byPermission ? [formatDefaultExchangeAdvice(byPermission)] : [],
    })
  }

  #assertDone(changes: readonly Change[], isTokenExpiring: boolean): void {
    const pending = changes.filter((change) => !this.#outcomes.isDone(change))
    if (pending.length === 0) return
    const {completedCount, effectiveCount} = this.#command.client.changes
    const rollback = completedCount > 0 ? ' and were rolled back' : ''
    const summary = `${pending.length} of ${pluralize(changes.length, 'change')} ${selectPlural(pending, 'was', 'were')} not made.`
    if (isTokenExpiring)
      throw new ToolError(
        `${summary} The token is about to expire: ${tokenAdvice}, then run ${this.#command.id} again.`,
        effectiveCount === 0 ? 'noPermission' : 'partial',
      )
    const cause = this.#outcomes.missingPermission
    if (effectiveCount === 0)
      throw new NothingChanged(`the first changes failed${rollback}, for the reasons above.`, 'differs', {cause})
    throw new ToolError(`${summary} Fix the errors above, then run ${this.#command.id} again.`, 'partial', {cause})
  }
}
