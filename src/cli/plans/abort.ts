import {ignoreNotFound} from '../../client/broker_errors.ts'
import {NothingChanged, ToolError} from '../../lib/errors.ts'
import {pluralize} from '../../lib/text.ts'
import {describeMessages} from '../../model/queue_counts.ts'
import {preflight} from '../../operations/preflight.ts'
import {type AbortedItem, abortRuns} from '../../operations/replace/abort.ts'
import {describeJournal, quoteName, readJournals, stoppedShovelsWarning} from '../../operations/replace/journal.ts'
import {reconstructJournal} from '../../operations/replace/lost_journal.ts'
import {
  findTrustProblem,
  inspectRun,
  listRecoverySteps,
  type RunSelection,
  selectsRun,
  type UnfinishedRun,
} from '../../operations/replace/recovery.ts'
import {fromJson} from '../../output/columns.ts'
import type {Io} from '../../output/io.ts'
import type {ConnectedCommand} from '../connection/connected_command.ts'

/** What --abort rolls back. */
export interface AbortScope {
  selection: RunSelection
  /** The virtual host to search for temporary queues, in case their journal was deleted. */
  vhost: string | undefined
}

type AbortOptions = AbortScope & {flags: {'dry-run'?: boolean; 'trust-journal'?: readonly string[] | undefined}}

/**
 * Rolls back the selected replacements, and prints where their messages are. If one is refused, the others are still
 * rolled back. The exit code is then 3 instead of 2 or 75, provided that something was rolled back.
 *
 * @throws ToolError (2) if a replacement needs --trust-journal, (3) if an object could not be rolled back, (75) if
 *   another rmqctl is still working on a replacement, (77) without the policymaker tag
 */
export async function abortAndReport(command: ConnectedCommand, options: AbortOptions): Promise<void> {
  const {client, io, context} = command
  await preflight(client, {purpose: 'abort a replacement', tag: 'policymaker'})
  const {runs, refusals} = await selectRuns(command, options)
  if (options.flags['dry-run'] && runs.length > 0) {
    for (const run of runs) printSteps(io, 'It would abort', run)
    if (refusals[0]) throw refusals[0]
    return
  }
  const {items, unblockedUsers, errors} = await abortRuns(client, runs, context.signal)
  for (const run of runs) if (run.journal.hasStoppedShovels) io.alert(`Warning: ${stoppedShovelsWarning}.`)
  const [error] = [...errors, ...refusals]
  if (error && items.length + unblockedUsers.length === 0) throw error
  await printOutcome(command, items, unblockedUsers)
  if (error instanceof NothingChanged) throw error
  if (error) throw new ToolError(error.message, 'partial', {cause: error})
  const unfinishedCount = items.filter(({result}) => result === 'unfinished').length
  if (unfinishedCount > 0)
    throw new ToolError(
      `${pluralize(unfinishedCount, 'object')} could not be rolled back, for the reasons above. No messages were lost: fix the cause, then run ${command.id} --abort again.`,
      'partial',
    )
}

async function printOutcome(
  {printer}: ConnectedCommand,
  items: readonly AbortedItem[],
  unblockedUsers: readonly string[],
): Promise<void> {
  const lines = items.flatMap(formatItem)
  if (unblockedUsers.length > 0) lines.push(`Unblocked: ${unblockedUsers.map((name) => `user '${name}'`).join(', ')}`)
  await printer.printResult({
    lines: lines.length > 0 ? lines : ['There is nothing to abort.'],
    object: fromJson({items, unblocked_users: unblockedUsers}),
    rows: items.map((item) => Object.entries({error: '', ...item}).map(([name, value]) => [name, fromJson(value)])),
  })
}

async function selectRuns({client, io}: ConnectedCommand, {selection, vhost, flags}: AbortOptions) {
  const {journals, unusable} = await readJournals(client)
  for (const {problem} of unusable) io.warn(`Note: ${problem}.`)
  const reconstructed = vhost && (await ignoreNotFound(reconstructJournal(client, vhost, journals)))
  if (reconstructed) journals.push(reconstructed)
  const runs: UnfinishedRun[] = []
  const refusals: ToolError[] = []
  for (const stored of journals) {
    if (!selectsRun(selection, stored.journal)) {
      io.warn(`Note: ${describeJournal(stored.journal)} is also unfinished, but was not selected.`)
      continue
    }
    try {
      const run = await inspectRun(client, stored, selection)
      const problem = findTrustProblem(run, flags['trust-journal'] ?? [])
      if (problem) {
        printSteps(io, 'To abort', run)
        refusals.push(new NothingChanged(problem))
      } else runs.push(run)
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      refusals.push(error)
    }
  }
  return {runs, refusals}
}

function printSteps(io: Io, heading: string, run: UnfinishedRun): void {
  const {defaultType} = run.journal
  const steps = listRecoverySteps(run)
  if (defaultType !== undefined && run.objects.every(({isReplaced}) => isReplaced))
    steps.push(`sets the default queue type to ${quoteName(defaultType)}`)
  io.alert(`${heading} ${describeJournal(run.journal)}:`)
  for (const step of steps) io.alert(`  ${step}`)
}

const resultTexts = {
  'rolled back': 'is in its original state',
  replaced: 'was already replaced',
  changed: 'was deleted or declared by another client, so it could not be restored',
  unfinished: 'is unfinished',
}

function formatItem({kind, vhost, name, result, error, queues}: AbortedItem): string[] {
  const locations = queues.map((queue) => `${describeMessages(queue.messages)} in ${quoteName(queue.name)}`).join(', ')
  const line = `${kind} ${quoteName(name)} in vhost ${quoteName(vhost)} ${resultTexts[result]}${locations && `: ${locations}`}`
  return error ? [line, `  ${error}`] : [line]
}
