import type {Command} from '@oclif/core/command'
import {describeMessages} from '../../client/api/queue_counts.js'
import {ToolError, UsageError} from '../../lib/errors.js'
import {pluralize} from '../../lib/text.js'
import {preflight} from '../../operations/preflight.js'
import {type AbortedItem, abortRuns} from '../../operations/recreate/abort.js'
import {describeJournal, type JournalFilter, listJournals} from '../../operations/recreate/journal.js'
import {fromJson} from '../../output/columns.js'

import type {ApiCommand} from './api.js'

/**
 * Implements --abort: rolls the selected runs back and prints where their messages are. A dry run only names the runs.
 *
 * @throws ToolError (3) if an object could not be rolled back, (75) if a run is still active, (77) without the tag
 */
export async function abortAndReport(
  command: ApiCommand<typeof Command>,
  isSelected: JournalFilter,
  isDryRun: boolean,
): Promise<void> {
  const {client, io, context, recording} = command
  await preflight(client, {purpose: 'abort a replacement', tag: 'policymaker'})
  const journals = (await listJournals(client)).map(({journal}) => journal)
  for (const journal of journals.filter((each) => !isSelected(each)))
    io.warn(`Note: ${describeJournal(journal)} is also unfinished, but was not selected.`)
  const selected = journals.filter(isSelected)
  if (isDryRun || recording) {
    for (const journal of selected) io.warn(`Dry run: nothing was changed. It would abort ${describeJournal(journal)}.`)
    if (selected.length > 0) return
  }
  // A run that has started since the listing must not be aborted, least of all in a dry run.
  const {items, unblockedUsers, errors} =
    selected.length > 0
      ? await abortRuns(client, isSelected, context.signal)
      : {items: [], unblockedUsers: [], errors: []}
  const [error] = errors
  if (error && items.length + unblockedUsers.length === 0) throw error
  const lines = items.map(formatItem)
  if (unblockedUsers.length > 0) lines.push(`Unblocked: ${unblockedUsers.map((name) => `user '${name}'`).join(', ')}`)
  await command.printResultAs({
    text: `${lines.join('\n') || 'There is nothing to abort.'}\n`,
    object: fromJson({items, unblocked_users: unblockedUsers}),
    rows: items.map((item) => Object.entries({error: '', ...item}).map(([name, value]) => [name, fromJson(value)])),
  })
  if (error) throw new ToolError(error.message, 'partial', {cause: error})
  const unfinishedCount = items.filter(({result}) => result === 'unfinished').length
  if (unfinishedCount > 0)
    throw new ToolError(
      `${pluralize(unfinishedCount, 'object')} could not be rolled back, for the reasons above. No messages were lost: run ${command.id} --abort again later.`,
      'partial',
    )
}

const resultTexts = {
  'rolled back': 'is in its original state',
  replaced: 'was already replaced',
  changed: 'was deleted or declared by another client, so it could not be restored',
  unfinished: 'is unfinished',
}

/** Such as `queue 'orders' in vhost '/' is as before: 200 messages in 'orders'`. */
function formatItem({kind, vhost, name, result, error, queues}: AbortedItem): string {
  const locations = queues.map((queue) => `${describeMessages(queue.messages)} in '${queue.name}'`).join(', ')
  return `${kind} '${name}' in vhost '${vhost}' ${resultTexts[result]}${locations && `: ${locations}`}${error ? `\n  ${error}` : ''}`
}

/** @throws UsageError if --abort comes with a flag that only a plan has */
export function assertAbortIsAlone({invocation}: ApiCommand<typeof Command>, planFlagNames: readonly string[]): void {
  const flag = planFlagNames.find((name) => name !== 'dry-run' && invocation.options.has(name))
  if (flag) throw new UsageError(`--abort and --${flag} are mutually exclusive`)
}
