import * as versions from '../../../client/api/versions.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {groupBy} from '../../../lib/collections.ts'
import {supports} from '../../../model/capabilities.ts'
import {fitsParameter} from '../../replace/journal_encoding.ts'
import {toReplacementItem} from '../apply/replacements.ts'
import {type Change, vhostNameOf} from './plan.ts'

/** Blocks the replacements in each virtual host whose journal the broker would reject, perhaps halfway through. */
export async function withJournalBlockers(client: HttpClient, changes: readonly Change[]): Promise<readonly Change[]> {
  const blockers = new Map<Change, string>()
  const replacements = changes.filter(({action}) => action === 'replace')
  for (const [vhost, group] of groupBy(replacements, vhostNameOf)) {
    const users = new Set(group.flatMap(({effects}) => effects.blockedUsers ?? []))
    const blockedUsers = [...users].map((user) => ({user, limit: null}))
    if (fitsParameter({vhost, items: group.map(toReplacementItem), blockedUsers})) continue
    if (!(await versions.list(client)).some((version) => supports(version, 'globalParameterLimit'))) break
    blockers.set(group[0], `the journal of ${group.length} replacements would exceed 128 KiB: replace fewer at a time`)
  }
  return changes.map((change) =>
    blockers.has(change) ? {...change, blocker: change.blocker ?? blockers.get(change)} : change,
  )
}
