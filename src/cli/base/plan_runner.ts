import {existsSync} from 'node:fs'
import type {Command} from '@oclif/core/command'
import * as Flags from '@oclif/core/flags'
import * as session from '../../client/api/session.js'
import {isPartialFailure, isTimeoutOrRateLimit, NothingChanged, ToolError} from '../../lib/errors.js'
import {applyChanges} from '../../operations/definitions/apply/apply.js'
import {redactErrors, verifyChanges} from '../../operations/definitions/apply/result.js'
import {buildUndoDefinitions} from '../../operations/definitions/apply/undo.js'
import {serializeDefinitions} from '../../operations/definitions/export/serialize.js'
import type {Comparison} from '../../operations/definitions/plan/comparison.js'
import type {Change, RequiredFlag} from '../../operations/definitions/plan/plan.js'
import {preflightPlan} from '../../operations/definitions/plan/requirements.js'
import {renderPlan} from '../../operations/definitions/report/output.js'
import {listRequiredFlags} from '../../operations/definitions/report/report.js'
import {preflight} from '../../operations/preflight.js'
import {recoverInterruptedRuns} from '../../operations/recreate/index.js'
import type {JournalFilter} from '../../operations/recreate/journal.js'
import {describeJournal, type Journal, listJournals} from '../../operations/recreate/journal.js'
import {toResumeRequirements} from '../../operations/recreate/requirements.js'
import {writeDefinitionsText} from '../flags/definition_files.js'
import type {ApiCommand} from './api.js'
import {PlanProgress} from './plan_progress.js'

/** The flags of all commands that apply a plan. */
export const planFlags = {
  'dry-run': Flags.boolean({summary: 'Print the plan and change nothing'}),
  disconnect: Flags.boolean({
    summary: 'Disconnect the clients of a replaced queue, and block their users until it is recreated',
  }),
  'allow-data-loss': Flags.boolean({summary: 'Allow changes that lose messages'}),
  'ignore-clients': Flags.boolean({summary: 'Allow changes that are incompatible with connected clients'}),
  'undo-file': Flags.string({
    helpValue: '<file>',
    summary: 'Write a rollback file before the first change; it restores definitions, not messages',
  }),
}

/** For the commands that replace queues. */
export const abortFlag = {
  abort: Flags.boolean({
    summary: 'Roll back an interrupted replacement where possible, unblock its users, and show where its messages are',
  }),
}

/** The meanings of exit codes for the help of these commands. */
export const planExits = {
  differs: 'Nothing was changed, for example because a change requires an additional option',
  partial: 'Only some changes were applied',
}

/** The flags that allow destructive changes, and the file to save the old state to. */
export type PlanFlags = Partial<Record<RequiredFlag, boolean>> & {'undo-file'?: string | undefined}

interface PlanSteps {
  /** Compares the desired state with the broker. */
  compare(): Promise<Comparison>
  getFlags(): PlanFlags
  /** Checks a plan that the flags allow, before anything is changed. */
  review?(comparison: Comparison): Promise<void>
  /** Whether the command line names the objects of a run. Such a run is finished before the comparison. */
  isNamed?: JournalFilter
}

function formatOutageAdvice({plan: {changes, losses}}: Comparison): string | undefined {
  const outage = [...changes, ...losses].find((each) => each.outage)?.outage
  return outage && `${outage}, so its message count is unknown: if you can, start the node first.`
}

/**
 * Plans changes, prints them, and applies them if the flags allow all of them: for `apply`, `convert_queues` and `migrate`.
 * It first finishes the interrupted runs that concern its objects, and reports an interruption itself.
 */
export class PlanRunner {
  #comparison: Comparison | undefined
  /** The runs that the last plan has left unfinished. */
  #unfinished: readonly Journal[] = []
  readonly #progress = new PlanProgress()

  constructor(
    private readonly command: ApiCommand<typeof Command>,
    private readonly steps: PlanSteps,
  ) {}

  /** Such as `3 of 7 changes done, now queue "orders"`. */
  get progress(): string {
    return this.#progress.describe(this.#comparison?.plan.changes ?? [])
  }

  /** Prints the plan and changes nothing. @throws NothingChanged if the broker could not carry it out */
  async preview(): Promise<void> {
    const comparison = await this.plan({isReadOnly: true})
    await this.print(comparison)
    for (const journal of this.#unfinished)
      if (!journal.isAborted && (this.steps.isNamed?.(journal) || comparison.dependsOn(journal)))
        await preflight(this.command.client, toResumeRequirements(journal))
    await preflightPlan(this.command.client, comparison.plan.changes)
    const objection = comparison.plan.changes.find((change) => change.objection !== undefined)?.objection
    if (objection !== undefined) throw new NothingChanged(`${objection}.`)
    const advice = formatOutageAdvice(comparison)
    if (advice) this.command.io.warn(`Note: ${advice}`)
  }

  /** Computes the plan. Unless it is read-only or recorded, the interrupted runs that it concerns are finished first. */
  async plan({isReadOnly = this.command.recording !== undefined} = {}): Promise<Comparison> {
    this.#comparison = isReadOnly ? await this.#compareOnly() : await this.#recoverAndCompare()
    for (const note of this.#comparison.notes) this.command.io.warn(`Note: ${note}.`)
    return this.#comparison
  }

  /** The notes come first, because an unfinished run may be why the comparison fails. */
  async #compareOnly(): Promise<Comparison> {
    this.#noteUnfinished(await this.#listJournals())
    return this.steps.compare()
  }

  async #recoverAndCompare(): Promise<Comparison> {
    const {isNamed, compare} = this.steps
    if (isNamed) await this.#recover(isNamed)
    const comparison = await compare()
    const journals = await this.#listJournals()
    this.#noteUnfinished(journals.filter((journal) => !comparison.dependsOn(journal)))
    if (!journals.some(comparison.dependsOn)) return comparison
    await this.#recover(comparison.dependsOn)
    return compare()
  }

  #listJournals = async () => (await listJournals(this.command.client)).map(({journal}) => journal)

  #noteUnfinished(journals: readonly Journal[]): void {
    this.#unfinished = journals
    for (const journal of journals) this.command.io.warn(`Note: ${describeJournal(journal)} is unfinished.`)
  }

  /** @throws ToolError (2) if nothing was changed, (3) if only some changes were made */
  async apply(): Promise<void> {
    const {client, io, context, recording} = this.command
    const comparison = await this.plan()
    const {changes} = comparison.plan
    if (changes.length === 0) return this.print(comparison)
    await this.#assertAllowed(comparison)
    await this.steps.review?.(comparison)
    await preflightPlan(this.command.client, changes)
    if (!recording) await this.#writeUndoFile(changes)
    const user = await session.whoami(client)
    const stopDeferring = context.shutdown.defer(() =>
      io.warn('Finishing the changes in flight. Interrupt again to exit immediately.'),
    )
    await applyChanges(client, changes, {
      username: user.name,
      isAdministrator: session.isAdministrator(user),
      allowsLoss: this.steps.getFlags()['allow-data-loss'] === true,
      signal: context.signal,
      io,
    })
    if (!recording) await verifyChanges(client, comparison, user.name)
    redactErrors(io.redactor, changes, comparison.secrets)
    await this.print(comparison)
    stopDeferring()
    context.shutdown.reraise()
    this.#assertDone(changes)
  }

  print(comparison: Comparison): Promise<void> {
    const {io, isQuiet} = this.command
    return this.command.printResultAs(renderPlan(io.stdout, comparison, this.#listMissingFlags(comparison), isQuiet))
  }

  #listMissingFlags({plan}: Comparison): RequiredFlag[] {
    return listRequiredFlags(plan).filter((name) => !this.steps.getFlags()[name])
  }

  /** Finishes the selected runs. Any failure names the way out, since the command cannot go on without them. */
  async #recover(isSelected: JournalFilter): Promise<boolean> {
    const {client, io, id} = this.command
    return recoverInterruptedRuns(client, io, isSelected).catch((error) => {
      if (!(error instanceof ToolError) || isPartialFailure(error) || isTimeoutOrRateLimit(error)) throw error
      const abortCommand = `${id === 'convert_queues' ? id : 'apply'} --abort`
      const message = `an interrupted run cannot be finished: ${error.message.replace(/\.?$/, '.')} Roll it back with ${abortCommand}.`
      throw new ToolError(message, client.changes.effectiveCount > 0 ? 'partial' : error.exit, {cause: error})
    })
  }

  /** An existing file is never replaced: it may be the only rollback for an earlier run. */
  async #writeUndoFile(changes: readonly Change[]): Promise<void> {
    const file = this.steps.getFlags()['undo-file']
    if (file === undefined) return
    if (existsSync(file))
      throw new NothingChanged(
        `${file} already exists and may be needed to roll back an earlier run: delete it or choose another file.`,
        'dataError',
      )
    const definitions = await buildUndoDefinitions(this.command.client, changes)
    const text = await serializeDefinitions(definitions, /\.json$/i.test(file))
    await writeDefinitionsText(this.command.context, file, text)
  }

  /** @throws ToolError (2) before anything is changed */
  async #assertAllowed(comparison: Comparison): Promise<void> {
    const {changes} = comparison.plan
    const missingFlags = this.#listMissingFlags(comparison).map((name) => `--${name}`)
    const objection = changes.find((change) => change.objection !== undefined)?.objection
    if (objection === undefined && missingFlags.length === 0) return
    await this.print(comparison)
    // No flag would help if the broker cannot do it.
    await preflightPlan(this.command.client, changes)
    const reason = objection ?? `it needs ${missingFlags.join(' and ')}`
    const advice = formatOutageAdvice(comparison)
    throw new NothingChanged(`${reason}.${advice ? ` The ${advice}` : ''}`)
  }

  #assertDone(changes: readonly Change[]): void {
    const pending = changes.filter(({result}) => result !== 'done')
    if (pending.length === 0) return
    const {completedCount, effectiveCount} = this.command.client.changes
    const rollback = completedCount > 0 ? ' and were rolled back' : ''
    if (effectiveCount === 0) throw new NothingChanged(`the first changes failed${rollback}, for the reasons above.`)
    throw new ToolError(
      `${pending.length} of ${changes.length} changes were not made. Fix the errors above, then run ${this.command.id} again.`,
      'partial',
    )
  }
}
