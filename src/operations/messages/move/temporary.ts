import {randomBytes} from 'node:crypto'

const prefix = 'rmqctl-'

/** The time after which nobody uses a temporary object any more, in milliseconds. */
export const longestUseMs = 24 * 3_600_000

/** Whether rmqctl has made an object for a short time, to move messages or to hold what belongs to a queue or an exchange. */
export const isTemporary = (name: string): boolean => /^rmqctl-(move|restore|replacing|queue|exchange)-/.test(name)

/** Begins the names of what carries messages between two clusters until a migration ends. */
export const migrationPrefix = `${prefix}migrate-`

/** Whether rmqctl itself has made an object, which therefore belongs into no definitions file. */
export const isOwn = (name: string): boolean => isTemporary(name) || name.startsWith(migrationPrefix)

/** A new name such as `rmqctl-move-mjhx0k2a-9f31c2d4`. It holds the time, so that a later command knows how old it is. */
export const temporaryName = (purpose: string): string =>
  `${prefix}${purpose}-${Date.now().toString(36)}-${randomBytes(4).toString('hex')}`

/** Whether the command that made an object was killed. */
export function isAbandoned(name: string, purpose: string): boolean {
  const [, time] = new RegExp(`^${prefix}${purpose}-([0-9a-z]+)-[0-9a-f]{8}\\b`).exec(name) ?? []
  return time !== undefined && Date.now() - Number.parseInt(time, 36) > longestUseMs
}

/** Whether a command may still need a temporary object. */
export function mayBeInUse(name: string): boolean {
  const [, purpose] = /^rmqctl-([a-z]+)-/.exec(name) ?? []
  return purpose !== undefined && isTemporary(name) && !isAbandoned(name, purpose)
}
