import {createHash} from 'node:crypto'

import {api} from '../broker/api.js'
import type {Broker} from '../broker/index.js'
import {exportedByTheirs} from './tools.js'

/** These tests create only objects whose names begin with this. */
export const own = 'chg'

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

const isOwn = (name: string) => name.startsWith(own)

const passwords = ['s3cret', 'new s3cret', 's3cret ä "b"', '', 'hunter2', '-s3cret', 'bunny ä "b"']

/** Finds the password of a hash. The hash itself is different each time because of its salt. */
function passwordOf({password_hash: hash}: User): string {
  if (hash === '') return 'none'
  const bytes = Buffer.from(hash, 'base64')
  const digest = (password: string) => createHash('sha256').update(bytes.subarray(0, 4)).update(password).digest()
  const known = passwords.find((password) => digest(password).equals(bytes.subarray(4)))
  return known === undefined ? 'unknown' : JSON.stringify(known)
}

/** The original of 3.10.8 stores the tags of a new virtual host as one text. Its API would split it. */
const withTags = ({metadata, ...vhost}: Vhost) => ({
  ...vhost,
  metadata: {...metadata, tags: [metadata.tags].flat().flatMap((tags) => tags.split(',').filter(Boolean))},
})

/**
 * Reads users, virtual hosts and permissions of these tests, as rabbitmqctl exports them, with passwords instead of hashes.
 */
export async function snapshot(broker: Broker) {
  const definitions = await exportedByTheirs(broker)
  const users = (definitions.users as User[]).filter(({name}) => isOwn(name))
  const vhosts = (definitions.vhosts as Vhost[]).filter(({name}) => isOwn(name)).map(withTags)
  const permissions = (definitions.permissions as {user: string; vhost: string}[]).filter(
    (grant) => isOwn(grant.user) || isOwn(grant.vhost),
  )
  const byText = (a: unknown, b: unknown) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)
  return {
    users: users
      .map(({password_hash: _, ...user}, i) => ({...user, password: passwordOf(users[i] as User)}))
      .sort(byText),
    vhosts: vhosts.sort(byText),
    permissions: permissions.sort(byText),
  }
}

/** Deletes everything that these tests have created, by the names in the API, since the tool of 3.10.8 garbles some. */
export async function clear(broker: Broker, keep: string[] = []): Promise<void> {
  for (const kind of ['vhosts', 'users']) {
    const {body} = await api(broker, 'GET', `/${kind}?columns=name`)
    const names = (body as {name: string}[]).map(({name}) => name).filter((name) => isOwn(name) && !keep.includes(name))
    for (const name of names) await api(broker, 'DELETE', `/${kind}/${encodeURIComponent(name)}`)
  }
}
