import * as deletionMarks from '../../client/api/exchanges/deletion_marks.ts'
import * as queues from '../../client/api/queues/index.ts'
import * as session from '../../client/api/session/index.ts'
import {VhostNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {isForbidden} from '../../lib/errors.ts'
import {formatList} from '../../lib/text.ts'
import {countOf, describeMessages} from '../../model/queue_counts.ts'
import {keyOf} from '../../model/topology.ts'
import {type DiagnosticRule, type Finding, runRules, vhostSubject} from '../diagnostics/finding.ts'
import type {QueueSnapshot} from '../snapshot/history.ts'
import {listIfVisible, type Snapshot} from '../snapshot/snapshot.ts'
import {
  isRmqctlObject,
  isStagingQueue,
  isTemporary,
  isUnusedMovePolicy,
  temporaryObjectName,
  toMoveNamePattern,
} from '../temporary.ts'
import {
  describeJournal,
  describeUnknownFormat,
  isEmptyJournal,
  isVerified,
  type Journal,
  readJournals,
  type UnusableJournal,
} from './journal.ts'
import {isLeaseHeld} from './lease.ts'

/** A replaced queue and the temporary queue that still holds some of its messages. */
interface LeftoverMessages {
  queue: QueueSnapshot
  tempQueue: QueueSnapshot
}

/** The `doctor` rules for what interrupted commands leave behind. `findInterrupted` runs those that need requests. */
export const interruptionRules = {
  replacement: {
    name: 'interrupted-replacement',
    category: 'stuck',
    find: (journals) =>
      journals.map(({vhost, items, blockedUsers}) => {
        const names = items.map(({name}) => JSON.stringify(name))
        const users = blockedUsers.filter(({limit}) => limit !== undefined).map(({user}) => user)
        const blockedClause = users.length > 0 ? `, and ${formatList(users, 3)} cannot connect` : ''
        return {
          objects: [vhostSubject(vhost)],
          message: `is partially changed, because apply or convert_queues was interrupted while replacing ${formatList(names, 3)}. Until you run that command again or abort it, messages may wait in temporary queues${blockedClause}`,
          command: ['apply', '--abort', '-p', vhost],
        }
      }),
  } satisfies DiagnosticRule<readonly Journal[]>,
  /** This rule does not make `doctor` fail, because any policymaker could cause that by writing such a journal. */
  unverifiedJournal: {
    name: 'unverified-journal',
    category: 'unknown',
    find: (journals) => journals.map(({problem, command}) => ({objects: [], message: problem, command})),
  } satisfies DiagnosticRule<readonly UnusableJournal[]>,
  leftoverMessages: {
    name: 'messages-in-temporary-queue',
    category: 'stuck',
    find: (leftovers) =>
      leftovers.map(({queue: {vhost, name}, tempQueue}) => ({
        objects: [{kind: 'queue', vhost, name}],
        message: `was full or had delayed messages when it was replaced, or its journal was lost, so "${tempQueue.name}" still holds ${describeMessages(countOf(tempQueue))} for it`,
        command: ['move_messages', '-p', vhost, '--', tempQueue.name, name],
      })),
  } satisfies DiagnosticRule<readonly LeftoverMessages[]>,
  deletion: {
    name: 'interrupted-deletion',
    category: 'stuck',
    find: (marks) =>
      marks.map(({vhost, name}) => ({
        objects: [{kind: 'exchange', vhost, name}],
        message: 'cannot be created again, because its deletion was interrupted: the broker ignores declarations of it',
        command: deletionMarks.toClearCommandArgs({vhost, name}),
      })),
  } satisfies DiagnosticRule<readonly deletionMarks.DeletionMark[]>,
  /** This is only a warning, because a backup, or a move between two shovels, may still be using the policy. */
  temporaryPolicy: {
    name: 'temporary-policy',
    category: 'leak',
    find: ({policies, shovels}) =>
      policies
        .filter((policy) => isUnusedMovePolicy(policy, shovels ?? []))
        .map(({vhost, name, pattern}) => ({
          objects: [{kind: 'policy', vhost, name}],
          message: `overrides the policy and the delivery limit of the queue that matches ${JSON.stringify(pattern)}. Unless rmqctl is moving or fetching its messages now, an interrupted command left it behind`,
          command: ['clear_policy', '-p', vhost, name],
        })),
  } satisfies DiagnosticRule<Snapshot>,
  /** This is only a warning, because a running `requeue_messages` has messages there too. */
  stagedMessages: {
    name: 'messages-in-staging-queue',
    category: 'leak',
    find: (snapshot) =>
      snapshot.queues
        .filter((queue) => isStagingQueue(queue.name) && countOf(queue) !== 0)
        .map((queue) => describeStagedMessages(queue, snapshot)),
  } satisfies DiagnosticRule<Snapshot>,
}

function describeStagedMessages(queue: QueueSnapshot, snapshot: Snapshot) {
  const {vhost, name} = queue
  const source = snapshot.queues.find((each) => each.vhost === vhost && toMoveNamePattern(each).test(name))
  const advice = source
    ? `from ${JSON.stringify(source.name)}. Unless rmqctl is moving them now, run the interrupted requeue_messages or move_messages again`
    : 'from a queue that no longer exists. Move them to another queue with move_messages'
  return {
    objects: [{kind: 'queue' as const, vhost, name}],
    message: `holds ${describeMessages(countOf(queue))} ${advice}`,
  }
}

/**
 * Returns findings for interrupted replacements and exchange deletions, and for messages left in temporary queues.
 *
 * @param candidates the results of `selectLeftoverMessages` for all snapshots
 * @param vhost `undefined` for all
 */
export async function findInterrupted(
  client: HttpClient,
  candidates: readonly LeftoverMessages[],
  vhost?: string,
): Promise<Finding[]> {
  const abandonedJournals: Journal[] = []
  const runningJournals: Journal[] = []
  const [{journals, unusable}, staleMarks] = await Promise.all([
    readJournals(client),
    listStaleDeletionMarks(client, vhost),
  ])
  for (const stored of journals.filter(({journal}) => (vhost ?? journal.vhost) === journal.vhost)) {
    const {name, journal, hasUnknownFormat} = stored
    if (hasUnknownFormat)
      unusable.push({name, command: ['list_global_parameters'], problem: describeUnknownFormat(name)})
    if (isEmptyJournal(journal)) continue
    if (await mayBeActive(client, journal.vhost, name)) runningJournals.push(journal)
    else if (await isVerified(client, stored)) abandonedJournals.push(journal)
    else
      unusable.push({
        name,
        command: ['apply', '--abort', '--dry-run', '-p', journal.vhost],
        problem: `the global parameter '${name}' says that ${describeJournal(journal)} is unfinished, but cannot be verified`,
      })
  }
  const journaledKeys = new Set([...abandonedJournals, ...runningJournals].flatMap(({items}) => items.map(keyOf)))
  const leftovers = (await confirmLeftovers(client, candidates)).filter(({queue}) => !journaledKeys.has(keyOf(queue)))
  return [
    ...runRules([interruptionRules.replacement], abandonedJournals),
    ...runRules([interruptionRules.unverifiedJournal], unusable),
    ...runRules([interruptionRules.leftoverMessages], leftovers),
    ...runRules([interruptionRules.deletion], staleMarks),
  ]
}

/** Pairs each non-empty temporary queue with the queue that its messages belong to. */
export function selectLeftoverMessages(snapshot: Snapshot): LeftoverMessages[] {
  const tempQueues = snapshot.queues.filter(({name, messages}) => messages && isTemporary(name))
  return tempQueues.flatMap((tempQueue) => {
    const queue = snapshot.queues.find(
      ({vhost, name}) => vhost === tempQueue.vhost && temporaryObjectName({kind: 'queue', name}) === tempQueue.name,
    )
    return queue ? {queue, tempQueue} : []
  })
}

/**
 * A replacement may have finished and deleted its temporary queue in the meantime. Only administrators get a result,
 * because others may be unable to tell a running replacement from an interrupted one.
 */
async function confirmLeftovers(client: HttpClient, candidates: readonly LeftoverMessages[]) {
  const leftovers: LeftoverMessages[] = []
  for (const each of candidates)
    if (await queues.exists(client, each.tempQueue.vhost, each.tempQueue.name)) leftovers.push(each)
  return leftovers.length > 0 && session.isAdministrator(await session.whoami(client)) ? leftovers : []
}

/** A normal deletion sets a mark briefly, so only one that lasts a second counts. rmqctl clears its own marks. */
async function listStaleDeletionMarks(client: HttpClient, vhost?: string): Promise<deletionMarks.DeletionMark[]> {
  const marks = await listIfVisible('parameters', deletionMarks.list(client), [])
  const initialKeys = marks
    .filter((mark) => (vhost ?? mark.vhost) === mark.vhost && !isRmqctlObject(mark.name))
    .map(keyOf)
  if (initialKeys.length === 0) return []
  await clock.sleep(1000)
  return (await deletionMarks.list(client)).filter((mark) => initialKeys.includes(keyOf(mark)))
}

const mayBeActive = (client: HttpClient, vhost: string, name: string): Promise<boolean> =>
  isLeaseHeld(client, {vhost, name}).catch((error) => {
    if (error instanceof VhostNotFound) return false
    if (isForbidden(error)) return true
    throw error
  })
