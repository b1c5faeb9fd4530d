import type {Definitions} from './topology.ts'

/** What the clients of one virtual host saw. */
export interface History {
  /** The IDs of the confirmed messages, by the queue that they were published to. */
  confirmed: ReadonlyMap<string, readonly string[]>
  /** The IDs of the deliveries, by the queue that they came from. An ID occurs once for each delivery. */
  delivered: ReadonlyMap<string, readonly string[]>
  /** The IDs that an administrator found afterwards in a queue or its temporary queue, by the name of the queue. */
  remaining?: ReadonlyMap<string, readonly string[]>
}

export interface Tally {
  confirmed: number
  /** Deliveries beyond the first of each message. */
  duplicated: number
  /** The number of confirmed messages that the broker still had, but that the application could not consume. */
  unreachable: number
  /** The IDs of confirmed messages that were neither delivered nor found, by queue. Queues without any are omitted. */
  lost: Record<string, string[]>
}

/**
 * Counts messages by ID. A message that was delivered only from a queue in which it does not belong is lost.
 *
 * @param moves the other queue in which the messages of a queue may be
 */
export function tally({confirmed, delivered, remaining}: History, moves: Record<string, string> = {}): Tally {
  const lost: Tally['lost'] = {}
  let unreachable = 0
  for (const [queue, ids] of confirmed) {
    const collect = (idsByQueue: History['remaining']) =>
      new Set([queue, moves[queue] ?? queue].flatMap((name) => idsByQueue?.get(name) ?? []))
    const [arrived, found] = [collect(delivered), collect(remaining)]
    const undelivered = ids.filter((id) => !arrived.has(id))
    const missing = undelivered.filter((id) => !found.has(id))
    unreachable += undelivered.length - missing.length
    if (missing.length > 0) lost[queue] = missing
  }
  const deliveries = [...delivered.values()].flat()
  return {
    confirmed: [...confirmed.values()].flat().length,
    duplicated: deliveries.length - new Set(deliveries).size,
    unreachable,
    lost,
  }
}

export const countLost = ({lost}: Tally): number => Object.values(lost).flat().length

/** The messages that one queue lost, and the number that its control queue lost. */
export interface Loss {
  queue: string
  ids: string[]
  controlCount: number
}

/**
 * Returns the losses that RabbitMQ does not explain. It explains those of a queue only if its control queue lost
 * messages too, and at least half as many: the two publishers are not in step.
 */
export function findLosses(tested: Tally, control?: Tally): Loss[] {
  return Object.entries(tested.lost)
    .map(([queue, ids]) => ({queue, ids, controlCount: control?.lost[queue]?.length ?? 0}))
    .filter(({ids, controlCount}) => ids.length > 2 * controlCount)
}

export const describeLoss = ({queue, ids, controlCount}: Loss): string =>
  `${queue} lost ${ids.length} messages (${ids[0]} to ${ids.at(-1)}), its control queue ${controlCount}`

const formatEntries = (object: object) => JSON.stringify(Object.entries(object).sort())

/** Returns one line for each object, with the properties that are compared. */
function describeObjects(definitions: Partial<Definitions>): string[] {
  const {queues = [], exchanges = [], bindings = [], policies = [], users = []} = definitions
  const {permissions = [], topic_permissions: topicPermissions = []} = definitions
  return [
    ...queues.map(
      ({name, type, arguments: {'x-queue-type': _, ...args}}) => `${type} queue ${name} ${formatEntries(args)}`,
    ),
    ...exchanges.map(({name, type}) => `${type} exchange ${name}`),
    ...bindings.map((it) => `binding ${it.source} → ${it.destination_type} ${it.destination} (${it.routing_key})`),
    ...policies.map(({name, pattern, definition}) => `policy ${name} ${pattern} ${formatEntries(definition)}`),
    ...permissions.map(({user, configure, write, read}) => `permissions ${user} ${configure} ${write} ${read}`),
    ...topicPermissions.map(
      ({user, exchange, write, read}) => `topic permissions ${user} ${exchange} ${write} ${read}`,
    ),
    ...users.map(({name, limits}) => `limits ${name} ${formatEntries(limits)}`),
  ]
}

/** Describes how the definitions differ from the expected ones. Kinds of objects that `expected` lacks are ignored. */
export function diffDefinitions(expected: Partial<Definitions>, actual: Definitions): string[] {
  const expectedLines = describeObjects(expected)
  const actualLines = describeObjects(Object.fromEntries(Object.entries(actual).filter(([kind]) => kind in expected)))
  return [
    ...expectedLines.filter((line) => !actualLines.includes(line)).map((line) => `missing: ${line}`),
    ...actualLines.filter((line) => !expectedLines.includes(line)).map((line) => `unexpected: ${line}`),
  ]
}

export interface Outcome {
  /** `null` if a signal ended the process. */
  exitCode: number | null
  /** Both stdout and stderr. */
  output: string
  pid?: number | undefined
}

/** What a run reports about the broker. An internal error (70) or an undocumented exit code is `invalid`. */
export type Claim = 'done' | 'unchanged' | 'incomplete' | 'invalid'

/** @see docs/reference/command-line.md */
export function readClaim({exitCode, output}: Outcome): Claim {
  if (exitCode === 0) return 'done'
  if (exitCode === 2 || /\bnothing was (changed|moved|switched|removed)\b/i.test(output)) return 'unchanged'
  return [null, 3, 65, 69, 75, 77].includes(exitCode) ? 'incomplete' : 'invalid'
}
