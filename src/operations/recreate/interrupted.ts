import {setTimeout} from 'node:timers/promises'
import * as deletionMarks from '../../client/api/deletion_marks.js'
import {countOf, describeMessages} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import type {SeenQueue} from '../../client/api/recent.js'
import * as session from '../../client/api/session.js'
import {keyOf, listIfVisible, type Snapshot} from '../../client/api/snapshot.js'
import type {HttpClient} from '../../client/http/client.js'
import {ToolError} from '../../lib/errors.js'
import {listed} from '../../lib/text.js'
import {type Finding, findAll, inVhost, type Rule} from '../diagnostics/finding.js'
import {isOwn, isTemporary} from '../messages/move/temporary.js'
import {holderOf} from './item.js'
import {listRuns, type Notes} from './journal.js'

const interrupted: Rule<readonly Notes[]> = {
  name: 'interrupted-replacement',
  level: 'stuck',
  find: (all) =>
    all.map(({vhost, items, keptOut}) => {
      const names = items.map(({name}) => JSON.stringify(name))
      const users = keptOut.map(({user}) => user)
      const barred = users.length > 0 ? `, and ${listed(users, 3)} cannot connect` : ''
      return {
        objects: [inVhost(vhost)],
        message: `is half changed, since apply or convert_queues was interrupted while it replaced ${listed(names, 3)}. Until you run that command again, messages may wait in temporary queues${barred}`,
      }
    }),
}

/** A queue that was replaced, and the temporary one that still has some of its messages. */
interface Rest {
  queue: SeenQueue
  holder: SeenQueue
}

const leftBehind: Rule<readonly Rest[]> = {
  name: 'messages-left-behind',
  level: 'stuck',
  find: (all) =>
    all.map(({queue: {vhost, name}, holder}) => ({
      objects: [{kind: 'queue', vhost, name}],
      message: `was full when it was replaced, so "${holder.name}" still holds ${describeMessages(countOf(holder))} for it`,
      command: ['move_messages', '-p', vhost, '--', holder.name, name],
    })),
}

const halfDeleted: Rule<readonly deletionMarks.Mark[]> = {
  name: 'interrupted-deletion',
  level: 'stuck',
  find: (all) =>
    all.map(({vhost, name}) => ({
      objects: [{kind: 'exchange', vhost, name}],
      message: 'cannot be created again, since its deletion was interrupted: the broker ignores declarations of it',
      command: deletionMarks.clearingWords({vhost, name}),
    })),
}

/**
 * Finds runs and deletions that were cut off and that nobody is finishing, for `doctor`.
 * @param vhost undefined for all
 */
export async function findInterrupted(client: HttpClient, now: Snapshot, vhost?: string): Promise<Finding[]> {
  const dead: Notes[] = []
  const runs = await listRuns(client)
  for (const {name, notes} of runs)
    if ((vhost ?? notes.vhost) === notes.vhost && !(await mayLive(client, notes.vhost, name))) dead.push(notes)
  return [
    ...findAll([interrupted], dead),
    ...findAll([leftBehind], runs.length === 0 ? await listRests(client, now) : []),
    ...findAll([halfDeleted], await listLastingMarks(client, vhost)),
  ]
}

/** Only administrators surely know that no run is at work. One may also have ended since the snapshot. */
async function listRests(client: HttpClient, now: Snapshot): Promise<Rest[]> {
  const rests: Rest[] = []
  for (const holder of now.queues.filter(({name, messages}) => messages && isTemporary(name))) {
    const queue = now.queues.find(
      ({vhost, name}) => vhost === holder.vhost && holderOf({kind: 'queue', name}) === holder.name,
    )
    if (queue && (await queues.exists(client, holder.vhost, holder.name))) rests.push({queue, holder})
  }
  return rests.length > 0 && session.isAdministrator(await session.whoami(client)) ? rests : []
}

/** Looks twice, since each deletion has a mark for a moment. rmqctl itself clears those of its own exchanges. */
async function listLastingMarks(client: HttpClient, vhost?: string): Promise<deletionMarks.Mark[]> {
  const all = await listIfVisible('parameters', deletionMarks.list(client), [])
  const first = all.filter((mark) => (vhost ?? mark.vhost) === mark.vhost && !isOwn(mark.name)).map(keyOf)
  if (first.length === 0) return []
  await setTimeout(1000)
  return (await deletionMarks.list(client)).filter((mark) => first.includes(keyOf(mark)))
}

/** The lease of a run may be hidden from the user. */
const mayLive = (client: HttpClient, vhost: string, name: string): Promise<boolean> =>
  queues.exists(client, vhost, name).catch((error) => {
    if (error instanceof ToolError && error.exit === 'noPermission') return true
    throw error
  })
