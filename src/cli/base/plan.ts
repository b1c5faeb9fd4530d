import {existsSync} from 'node:fs'
import type {Command} from '@oclif/core/command'
import * as Flags from '@oclif/core/flags'
import type {InferredFlags} from '@oclif/core/interfaces'
import * as session from '../../client/api/session.js'
import {BrokerError, ToolError} from '../../lib/errors.js'
import {parallel} from '../../lib/parallel.js'
import {applyChanges} from '../../operations/definitions/apply/apply.js'
import {redactErrors, verifyChanges} from '../../operations/definitions/apply/result.js'
import {buildUndoDefinitions} from '../../operations/definitions/apply/undo.js'
import {serializeDefinitions} from '../../operations/definitions/export/serialize.js'
import {describeItem} from '../../operations/definitions/load/naming.js'
import {assertAccess} from '../../operations/definitions/plan/access.js'
import type {Comparison} from '../../operations/definitions/plan/comparison.js'
import type {RequiredFlag} from '../../operations/definitions/plan/plan.js'
import {renderPlan} from '../../operations/definitions/report/output.js'
import {listRequiredFlags} from '../../operations/definitions/report/report.js'
import {recoverInterruptedRuns} from '../../operations/recreate/index.js'
import {listUnfinishedItems} from '../../operations/recreate/journal.js'
import {IncompleteReplacementError} from '../../operations/recreate/rollback.js'
import {writeText} from '../flags/definition_files.js'
import {BrokerCommand} from './broker.js'

/** The options of all commands that carry out a plan. */
export const planFlags = {
  'dry-run': Flags.boolean({summary: 'Print the plan and change nothing'}),
  disconnect: Flags.boolean({
    summary: 'Close the connections of clients that use a replaced queue, and keep them out until it is there',
  }),
  'allow-data-loss': Flags.boolean({summary: 'Allow changes that lose messages'}),
  'undo-file': Flags.string({
    helpValue: '<file>',
    summary: 'Before the first change, write a file that restores the old state, but not the messages',
  }),
}

/** A command that plans changes, prints them, and makes them if the options allow all of them. */
export abstract class PlanCommand<T extends typeof Command> extends BrokerCommand<T> {
  static override isExtension = true
  static override exits = {
    differs: 'Nothing was changed, for example because a change needs an option of its own',
    partial: 'Some changes were made and some were not',
  }
  static override limits = {idleMs: 0}

  protected comparison!: Comparison

  /** Compares what is wanted with what the broker has. */
  protected abstract compare(): Promise<Comparison>

  /** The options that allow what could lose something. */
  protected abstract get allowed(): Partial<Record<RequiredFlag, boolean>>

  private get planOptions() {
    return this.flags as unknown as InferredFlags<typeof planFlags>
  }

  protected async makePlan() {
    const isOnlyPlanned = this.flags['dry-run'] || this.statics.isReadOnly || this.recording !== undefined
    this.comparison = await this.compare().catch(async (error) => {
      // If somebody has deleted the virtual host of that run, users are still kept out.
      if (error instanceof BrokerError && !isOnlyPlanned) await this.finishEarlierRun()
      throw error
    })
    if (!isOnlyPlanned && (await this.finishEarlierRun())) this.comparison = await this.compare()
    for (const note of this.comparison.notes) this.io.warn(`Note: ${note}.`)
  }

  /** Whether the command has to wait for an unfinished replacement in a virtual host. */
  protected dependsOn(_vhost: string): boolean {
    return true
  }

  /** An earlier run must not block the work of users with fewer rights, nor work elsewhere while it waits for a node. */
  private async finishEarlierRun(): Promise<boolean> {
    try {
      return await recoverInterruptedRuns(this.client, this.io)
    } catch (error) {
      if (
        error instanceof IncompleteReplacementError &&
        !(await listUnfinishedItems(this.client)).some(({vhost}) => this.dependsOn(vhost))
      ) {
        this.io.warn(`Warning: an earlier run in another virtual host is unfinished: ${error.message}`)
        return false
      }
      if (!(error instanceof ToolError) || error.exit !== 'noPermission') throw error
      this.io.warn(
        `Warning: this user cannot finish an earlier run, which an administrator has to do: ${error.message}`,
      )
      return false
    }
  }

  /** An interruption ends the plan in order, and the plan itself says what was done. */
  protected override reportInterruption() {}

  protected override async preview() {
    await this.makePlan()
    await this.printPlan()
  }

  protected override progress() {
    const {changes = []} = this.comparison?.plan ?? {}
    if (changes.length === 0) return ''
    const done = changes.filter(({result}) => result !== undefined).length
    const [first, ...others] = changes.filter(({isInFlight}) => isInFlight)
    const what = first && (others.length < parallel ? describeItem(first) : `${others.length + 1} ${first.kind.plural}`)
    return `${done} of ${changes.length} changes done${what ? `, now ${what}` : ''}`
  }

  /** Looks at a plan that is allowed, before anything is changed. */
  protected async review(): Promise<void> {}

  protected override async work() {
    await this.makePlan()
    const {comparison, client} = this
    const {changes} = comparison.plan
    if (changes.length === 0) return this.printPlan()
    await this.expectAllowed()
    await this.review()
    await assertAccess(client, changes)
    if (!this.recording) await this.writeUndo()
    const caller = await session.whoami(client)
    const {shutdown, signal} = this.context
    const stopDeferring = shutdown.defer(() =>
      this.io.warn('Finishing the changes under way; interrupt again to end at once.'),
    )
    await applyChanges(client, changes, {
      username: caller.name,
      isAdministrator: session.isAdministrator(caller),
      allowsLoss: this.planOptions['allow-data-loss'],
      signal,
      io: this.io,
    })
    if (!this.recording) await verifyChanges(client, comparison, caller.name)
    redactErrors(this.io.redactor, changes, comparison.secrets)
    await this.printPlan()
    stopDeferring()
    shutdown.reraise()
    this.expectDone()
  }

  /** An undo file that is there may be the only way back from an earlier run. */
  private async writeUndo() {
    const file = this.planOptions['undo-file']
    if (file === undefined) return
    if (existsSync(file))
      throw new ToolError(
        `${file} exists and may undo an earlier run: delete it or name another file. Nothing was changed.`,
        'dataError',
      )
    await writeText(
      this.context,
      file,
      await serializeDefinitions(
        await buildUndoDefinitions(this.client, this.comparison.plan.changes),
        /\.json$/i.test(file),
      ),
    )
  }

  private get missing(): RequiredFlag[] {
    return listRequiredFlags(this.comparison.plan).filter((need) => !this.allowed[need])
  }

  protected async printPlan() {
    await this.printResultAs(renderPlan(this.io.stdout, this.comparison, this.missing, this.isQuiet))
  }

  /** @throws ToolError (2) before anything is changed */
  private async expectAllowed() {
    const refused = this.comparison.plan.changes.filter(({objection}) => objection !== undefined)
    if (refused.length === 0 && this.missing.length === 0) return
    await this.printPlan()
    const advice =
      this.missing.length > 0
        ? `it needs ${this.missing.map((need) => `--${need}`).join(' and ')}`
        : refused[0]?.objection
    const {changes, losses} = this.comparison.plan
    const outage = [...changes, ...losses].find((each) => each.outage)?.outage
    const note = outage ? ` The ${outage}, so its message count is unknown: if you can, start the node first.` : ''
    throw new ToolError(`nothing was changed: ${advice}.${note}`, 'differs')
  }

  /** @throws ToolError (3) when some changes were made and some not, (2) when none was */
  private expectDone() {
    const {changes} = this.comparison.plan
    const open = changes.filter(({result}) => result !== 'done')
    if (open.length === 0) return
    const isUntouched = changes.every(({result, hasStarted}) => result !== 'done' && !hasStarted)
    throw isUntouched
      ? new ToolError('nothing was changed: the first changes failed, for the reasons above.', 'differs')
      : new ToolError(
          `${open.length} of ${changes.length} changes were not made. Look at the reasons above, then run ${this.id} again.`,
          'partial',
        )
  }
}
