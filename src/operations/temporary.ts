import {createHash, randomBytes} from 'node:crypto'

const prefix = 'rmqctl-'

/** The age at which a temporary object is considered abandoned. */
export const maxTemporaryAgeMs = 24 * 3_600_000

/**
 * Returns whether a name is that of a temporary object, which rmqctl creates to move messages or to hold the state of a
 * queue, an exchange or a rolling restart.
 */
export const isTemporary = (name: string): boolean => /^rmqctl-(move|replacing|restarting|queue|exchange)-/.test(name)

/**
 * Returns whether a name is that of a policy that overrides a queue's own policy during a move or a replacement. rmqctl
 * ignores these temporary policies when it plans changes, since the queue's own policy applies again afterwards.
 */
export const isPolicyOverride = (name: string): boolean => /^rmqctl-(move|replacing)-/.test(name)

/** The priority of a policy that must apply to an object of rmqctl, whichever other policies match. */
export const overridePriority = 1_000_000_000

/** Returns whether a name is that of a queue in which a move stages messages. */
export const isStagingQueue = (name: string): boolean => /^rmqctl-move(-[0-9a-z]+){3}-staging-\d+$/.test(name)

/** The name prefix of the temporary objects that rmqctl creates to move messages: `rmqctl-move-`. */
export const movePrefix = `${prefix}move-`

/** The name prefix of the objects that move messages between two clusters until a migration is finished. */
export const migrationPrefix = `${prefix}migrate-`

/**
 * Returns whether a name is that of a helper object that rmqctl creates for a move, a replacement, a restart or a
 * migration, such as `rmqctl-move-…`. Such objects do not belong in a definitions file.
 */
export const isRmqctlObject = (name: string): boolean => isTemporary(name) || name.startsWith(migrationPrefix)

/**
 * Generates a name such as `rmqctl-move-mjhx0k2a-9f31c2d4`. It contains a base-36 timestamp, so that a later command can
 * tell the age of the temporary object with that name.
 */
export const generateTemporaryName = (purpose: string): string =>
  `${prefix}${purpose}-${Date.now().toString(36)}-${randomBytes(4).toString('hex')}`

const hashQueue = (vhost: string, name: string) =>
  createHash('sha256')
    .update(JSON.stringify([vhost, name]))
    .digest('hex')
    .slice(0, 8)

/**
 * Generates the name for the temporary objects of a message move: `rmqctl-move-TIME-RANDOM-HASH`. The hash identifies the
 * source queue, so that a later move can find them.
 */
export const generateMoveName = ({vhost, name}: {vhost: string; name: string}): string =>
  `${generateTemporaryName('move')}-${hashQueue(vhost, name)}`

/** Returns a pattern that matches the names of the temporary objects of any message move from a queue. */
export const toMoveNamePattern = ({vhost, name}: {vhost: string; name: string}): RegExp =>
  new RegExp(`^${prefix}move-[0-9a-z]+-[0-9a-f]{8}-${hashQueue(vhost, name)}\\b`)

/**
 * Whether a policy was created temporarily to move messages out of a queue, and none of `shovels` belongs to a move
 * from that queue.
 */
export function isUnusedMovePolicy(
  policy: {vhost: string; name: string},
  shovels: readonly {vhost?: string; name: string}[],
): boolean {
  const [, hash] = /^rmqctl-move-[0-9a-z]+-[0-9a-f]{8}-([0-9a-f]{8})$/.exec(policy.name) ?? []
  return hash !== undefined && !shovels.some(({vhost, name}) => vhost === policy.vhost && name.endsWith(hash))
}

/**
 * Returns whether `name` comes from `generateTemporaryName(purpose)` and is older than `maxTemporaryAgeMs`. The command that
 * created the object is then assumed to have been killed.
 */
export function isAbandoned(name: string, purpose: string): boolean {
  const [, timestamp] = new RegExp(`^${prefix}${purpose}-([0-9a-z]+)-[0-9a-f]{8}\\b`).exec(name) ?? []
  return timestamp !== undefined && Date.now() - Number.parseInt(timestamp, 36) > maxTemporaryAgeMs
}

/**
 * Returns whether a name is that of a temporary object that a running command may still need, which is assumed unless a
 * timestamp in the name is older than `maxTemporaryAgeMs`.
 */
export function mayBeInUse(name: string): boolean {
  const [, purpose] = /^rmqctl-([a-z]+)-/.exec(name) ?? []
  return purpose !== undefined && isTemporary(name) && !isAbandoned(name, purpose)
}
