import {createHash} from 'node:crypto'
import {FakeBroker} from './fake_broker.ts'
import {notFound, origin} from './management.ts'
import {fakeServers} from './nock_bridge.ts'

type Fields = Record<string, unknown>

export const fullAccess = {configure: '.*', write: '.*', read: '.*'}

/** Returns the fields with which the broker stores a password. */
export function toHashFields(password: string) {
  const salt = Buffer.from('salt')
  const hash = createHash('sha256').update(salt).update(password).digest()
  return {
    password_hash: Buffer.concat([salt, hash]).toString('base64'),
    hashing_algorithm: 'rabbit_password_hashing_sha256',
  }
}

/**
 * A `FakeBroker` that also lists its users, among them the administrator `guest`, and further virtual hosts. A test
 * can set the response of any path, and change it later.
 */
export class FakeDirectory extends FakeBroker {
  /** Bodies by the path of a GET request, in the format of `requests`. `undefined` stands for 404. */
  readonly responses = new Map<string, object | undefined>()
  readonly vhosts: Fields[] = [{name: '/'}]
  /** Whether only the export has the password hashes, as from 4.4 on. */
  hidesHashes = false

  constructor(version?: string) {
    super(version)
    this.addUser('guest', ['administrator'])
    this.responses.set('/exchanges/amq.default', {name: ''})
    const toReply = (body: object | undefined): [number, object] => (body ? [200, body] : [404, notFound])
    this.on(/^GET /, (_, [name]) => {
      const path = String(this.requests.at(-1)).slice('GET '.length)
      if (this.responses.has(path)) return toReply(this.responses.get(path))
      if (path === '/users') return toReply([...this.users.values()].map(this.#toListed))
      if (path === '/definitions' && this.hidesHashes) return toReply({users: [...this.users.values()]})
      const user = this.users.get(String(name))
      return /^\/users\/[^/]+$/.test(path) ? toReply(user && this.#toListed(user)) : undefined
    })
    const handle = fakeServers.get(origin)
    fakeServers.set(origin, (method, url, body) =>
      url.pathname === '/api/vhosts' ? [200, this.vhosts] : handle?.(method, url, body),
    )
  }

  readonly #toListed = (user: Fields): Fields => {
    const {password_hash: hash, ...fields} = user
    return this.hidesHashes ? {...fields, has_password: hash !== ''} : user
  }

  /** The password of the user is its name. */
  addUser(name: string, tags: string[] = [], fields: Fields = {}): void {
    this.users.set(name, {name, tags, ...toHashFields(name), ...fields})
  }

  /** Adds an empty virtual host. */
  addVhost(name: string, fields: Fields = {}): Fields {
    const vhost = {name, ...fields}
    this.vhosts.push(vhost)
    this.responses.set(`/vhosts/${name}`, vhost)
    for (const kind of ['queues', 'exchanges', 'bindings', 'policies']) this.responses.set(`/${kind}/${name}`, [])
    return vhost
  }

  /** Makes these the only runtime parameters. They are in the virtual host `/`. */
  setParameters(...parameters: Fields[]): void {
    const all = parameters.map((each): Fields => ({vhost: '/', ...each}))
    this.responses.set('/parameters', all)
    for (const each of all) {
      this.responses.set(
        `/parameters/${each.component}`,
        all.filter(({component}) => component === each.component),
      )
      this.responses.set(`/parameters/${each.component}/${each.name}`, each)
    }
  }

  /** Makes a client of this user the only consumer. */
  setConsumer(queue: string, user: string, fields: Fields = {}): void {
    this.responses.set('/consumers', [
      {...fields, queue: {name: queue, vhost: '/'}, channel_details: {name: 'c (1)', connection_name: 'c', user}},
    ])
  }

  /** Makes the cluster one of three nodes, of which `rabbit@two` is down unless `fields` say otherwise. */
  degrade(fields: Fields = {running: false}): void {
    this.responses.set('/nodes', [
      {name: 'rabbit@one', running: true},
      {name: 'rabbit@two', ...fields},
      {name: 'rabbit@three', running: true},
    ])
  }

  disableStatistics(): void {
    this.on(/^GET \/(channels|consumers)/, () => [
      400,
      {error: 'bad_request', reason: 'Stats in management UI are disabled on this node'},
    ])
  }

  /** Responds to matching requests with 204, and changes nothing. */
  accept(request: RegExp): void {
    this.on(request, () => [204])
  }
}
