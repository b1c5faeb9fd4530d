import {createHash, randomBytes} from 'node:crypto'

const prefix = 'rmqctl-'

/** The age at which a temporary object is considered abandoned. */
export const maxTemporaryAgeMs = 24 * 3_600_000

/** Whether a name is that of a temporary object of a move, a replacement or a rolling restart. */
export const isTemporary = (name: string): boolean => /^rmqctl-(move|replacing|restarting|queue|exchange)-/.test(name)

/**
 * Whether a name is that of a policy that overrides a queue's own during a move or a replacement. Plans ignore such a
 * policy, because the queue's own applies again afterwards.
 */
export const isPolicyOverride = (name: string): boolean => /^rmqctl-(move|replacing)-/.test(name)

/** The priority of a policy that must apply to an object of rmqctl, whichever other policies match. */
export const overridePriority = 1_000_000_000

/** Whether a name is that of a staging queue. */
export const isStagingQueue = (name: string): boolean => /^rmqctl-move(-[0-9a-z]+){3}-staging-\d+$/.test(name)

/** Names the temporary queue or exchange of a replacement. The name is deterministic, so that a resuming command finds it. */
export const temporaryObjectName = ({kind, name}: {kind: 'queue' | 'exchange'; name: string}): string =>
  `${prefix}${kind}-${createHash('sha256').update(name).digest('hex').slice(0, 16)}`

export const journalPurpose = 'replacing'

/** The name prefix of the journal of a replacement. */
export const journalPrefix = `${prefix}${journalPurpose}-`

/** The name prefix of the copies that keep queues on their old settings while `apply` changes several policies. */
export const temporaryPolicyPrefix = `${prefix}stand-in-`

export const movePrefix = `${prefix}move-`

/** The name prefix of the objects that link two clusters until a migration is finished. */
export const migrationPrefix = `${prefix}migrate-`

/** The name of the exchange that marks a virtual host as migrating, on both clusters. */
export const markerName = `${migrationPrefix}marker`

/** The name prefix of the queue of `trace_tail`, which expires by itself. */
export const tapPrefix = `${prefix}trace-`

/** The name prefix of the objects through which `get_messages` reads a stream. */
export const streamCopyPrefix = `${prefix}read-`

/** Whether a name is that of one of rmqctl's own objects, which do not belong in a definitions file. */
export const isRmqctlObject = (name: string): boolean =>
  isTemporary(name) || [migrationPrefix, tapPrefix, streamCopyPrefix].some((each) => name.startsWith(each))

/** Generates a name such as `rmqctl-move-mjhx0k2a-9f31c2d4`, whose base-36 timestamp tells a later command its age. */
export const generateTemporaryName = (purpose: string): string =>
  `${prefix}${purpose}-${Date.now().toString(36)}-${randomBytes(4).toString('hex')}`

const hashQueue = (vhost: string, name: string) =>
  createHash('sha256')
    .update(JSON.stringify([vhost, name]))
    .digest('hex')
    .slice(0, 8)

/** Generates `rmqctl-move-TIME-RANDOM-HASH`. The hash identifies the source queue, so that a later move finds it. */
export const generateMoveName = ({vhost, name}: {vhost: string; name: string}): string =>
  `${generateTemporaryName('move')}-${hashQueue(vhost, name)}`

/** Returns a pattern that matches the names of the temporary objects of any message move from a queue. */
export const toMoveNamePattern = ({vhost, name}: {vhost: string; name: string}): RegExp =>
  new RegExp(`^${prefix}move-[0-9a-z]+-[0-9a-f]{8}-${hashQueue(vhost, name)}\\b`)

/** Whether a policy belongs to a move out of a queue, and none of `shovels` does. */
export function isUnusedMovePolicy(
  policy: {vhost: string; name: string},
  shovels: readonly {vhost?: string; name: string}[],
): boolean {
  const [, hash] = /^rmqctl-move-[0-9a-z]+-[0-9a-f]{8}-([0-9a-f]{8})$/.exec(policy.name) ?? []
  return hash !== undefined && !shovels.some(({vhost, name}) => vhost === policy.vhost && name.endsWith(hash))
}

/** Whether `name` is a generated name older than `maxTemporaryAgeMs`, so that its command counts as killed. */
export function isAbandoned(name: string, purpose: string): boolean {
  const [, timestamp] = new RegExp(`^${prefix}${purpose}-([0-9a-z]+)-[0-9a-f]{8}\\b`).exec(name) ?? []
  return timestamp !== undefined && Date.now() - Number.parseInt(timestamp, 36) > maxTemporaryAgeMs
}

/** Whether a running command may still need a temporary object, as it may unless the timestamp in its name is old. */
export function mayBeInUse(name: string): boolean {
  const [, purpose] = /^rmqctl-([a-z]+)-/.exec(name) ?? []
  if (purpose === undefined) return false
  return name.startsWith(tapPrefix) || ((isTemporary(name) || purpose === 'read') && !isAbandoned(name, purpose))
}
