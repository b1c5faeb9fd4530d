/** Every difference between the tools that the sequences tolerate. */
import {sortJsonKeys} from '../../helpers/live/compare.ts'

/** rmqctl sorts rows, and rabbitmqctl does not. */
export const normalizeOutput = (stdout: string): string[] => stdout.split('\n').sort()

type Item = Record<string, unknown>

/** Returns the objects of an export as sorted lines. */
export function normalizeDefinitions(definitions: Record<string, unknown>): string[] {
  const lines = Object.entries(definitions).flatMap(([kind, items]) =>
    (Array.isArray(items) ? items : [])
      // Each broker has its own identity.
      .filter(({name}: Item) => name !== 'internal_cluster_id' && name !== 'cluster_name')
      .map((item: Item) => `${kind} ${sortJsonKeys(JSON.stringify(item, normalizeValue))}`),
  )
  return lines.sort()
}

function normalizeValue(key: string, value: unknown): unknown {
  // Hashes have a random salt. `authenticate_user` compares the passwords.
  if (key === 'password_hash') return value !== ''
  // The API of 3.13.7 stores this whenever it updates a virtual host that has no default queue type.
  if (key === 'default_queue_type' && value === 'undefined') return undefined
  return value
}
