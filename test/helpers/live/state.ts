import {createHash} from 'node:crypto'

import {callApi} from '../broker/api.ts'
import type {Broker} from '../broker/index.ts'
import {exportWithRabbitmqctl} from './tools.ts'

/** These tests create only objects whose names start with this prefix. */
export const namePrefix = 'chg'

interface User {
  name: string
  password_hash: string
  hashing_algorithm: string
  tags: string[]
}

interface Vhost {
  name: string
  metadata: {tags: string[] | string}
}

const hasNamePrefix = (name: string) => name.startsWith(namePrefix)

const passwords = ['s3cret', 'new s3cret', 's3cret ä "b"', '', 'hunter2', '-s3cret', 'bunny ä "b"']

/** Finds the password that matches a user's hash. The hash itself is salted, so it differs on every run. */
function findPassword({password_hash: hash}: User): string {
  if (hash === '') return 'none'
  const bytes = Buffer.from(hash, 'base64')
  const digest = (password: string) => createHash('sha256').update(bytes.subarray(0, 4)).update(password).digest()
  const match = passwords.find((password) => digest(password).equals(bytes.subarray(4)))
  return match === undefined ? 'unknown' : JSON.stringify(match)
}

/**
 * Removes each default queue type that is `undefined`, which means none. 3.13.7 stores that when a virtual host without
 * one is updated or imported.
 */
export const omitUndefinedQueueTypes = <State>(state: State): State =>
  JSON.parse(JSON.stringify(state), (key, value) =>
    key === 'default_queue_type' && value === 'undefined' ? undefined : value,
  )

/** rabbitmqctl 3.10.8 stores the tags of a new virtual host as one string, whereas the API splits it. */
const normalizeTags = ({metadata, ...vhost}: Vhost) => ({
  ...vhost,
  metadata: {...metadata, tags: [metadata.tags].flat().flatMap((tags) => tags.split(',').filter(Boolean))},
})

/**
 * Reads the users, virtual hosts and permissions of these tests from rabbitmqctl's export, with passwords instead of
 * hashes.
 */
export async function snapshotState(broker: Broker) {
  const definitions = await exportWithRabbitmqctl(broker)
  const users = (definitions.users as User[]).filter(({name}) => hasNamePrefix(name))
  const vhosts = (definitions.vhosts as Vhost[]).filter(({name}) => hasNamePrefix(name)).map(normalizeTags)
  const permissions = (definitions.permissions as {user: string; vhost: string}[]).filter(
    (grant) => hasNamePrefix(grant.user) || hasNamePrefix(grant.vhost),
  )
  const compareAsJson = (a: unknown, b: unknown) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)
  return {
    users: users
      .map(({password_hash: _, ...user}, i) => ({...user, password: findPassword(users[i] as User)}))
      .sort(compareAsJson),
    vhosts: omitUndefinedQueueTypes(vhosts).sort(compareAsJson),
    permissions: permissions.sort(compareAsJson),
  }
}

/**
 * Deletes everything that these tests have created. The names come from the API, because rabbitmqctl 3.10.8 garbles
 * some.
 */
export async function clearState(broker: Broker, keptNames: string[] = []): Promise<void> {
  for (const kind of ['vhosts', 'users']) {
    const {body} = await callApi(broker, 'GET', `/${kind}?columns=name`)
    const names = (body as {name: string}[])
      .map(({name}) => name)
      .filter((name) => hasNamePrefix(name) && !keptNames.includes(name))
    for (const name of names) await callApi(broker, 'DELETE', `/${kind}/${encodeURIComponent(name)}`)
  }
}
