import {describe, expect, it, onTestFinished, vi} from 'vitest'
import {OldCluster} from '../../../src/operations/migrate/clusters.ts'
import {translateDefinitions} from '../../../src/operations/migrate/definitions.ts'
import {disableDefaultDeliveryLimit} from '../../../src/operations/migrate/delivery_limit.ts'
import {createLinks, removeLinks} from '../../../src/operations/migrate/links.ts'
import {listQueuePairs} from '../../../src/operations/migrate/queue_pairs.ts'
import {ensureShovelUser, removeShovelUsers} from '../../../src/operations/migrate/shovel_users.ts'
import {fetchStoredLinks} from '../../../src/operations/migrate/stored_links.ts'
import {createTestContext} from '../../helpers/context.ts'
import {createMigrationShovel, mockClusters, recordWrites, toShovelUsername} from '../../helpers/migration.ts'
import {connectToMock} from '../../helpers/mock_client.ts'
import {mockNetwork, omittedQueues} from '../../helpers/network.ts'
import {fakeServers} from '../../helpers/nock_bridge.ts'

mockNetwork()

const connect = () => ({old: connectToMock('http://blue:15672'), new: connectToMock('http://green:15672')})
const queue = {vhost: '/', name: 'a', type: 'classic', durable: true, arguments: {}, messages: 0}
const policy = {
  vhost: '/',
  name: 'own',
  pattern: '^a',
  'apply-to': 'queues',
  priority: 0,
  definition: {'max-length': 9},
}

async function connectOld(url = 'http://guest:s3cret@blue:15672'): Promise<OldCluster> {
  const old = await OldCluster.connect(
    createTestContext({HOME: '/nonexistent', XDG_CONFIG_HOME: '/nonexistent'}),
    url,
    {},
  )
  onTestFinished(() => old.client.close())
  return old
}

describe('the address of the old cluster', () => {
  const overview = (node: string) => ({
    node: 'rabbit@blue',
    cluster_name: 'blue',
    rabbitmq_version: '4.0.5',
    listeners: [
      {node, protocol: 'amqp', port: 5672},
      {node, protocol: 'amqp/ssl', port: 5671},
    ],
  })

  it('has TLS if its API has', async () => {
    fakeServers.set('https://blue:15671', () => [200, overview('rabbit@blue')])
    expect(await (await connectOld('https://guest:s3cret@blue:15671')).fetchAmqpAddress(true)).toBe('amqps://blue:5671')
  })

  it("is not guessed from a node name if the shovels have the caller's password", async () => {
    mockClusters({blue: {'/api/overview': overview('rabbit@other')}, green: {}})
    await expect((await connectOld()).fetchAmqpAddress(false)).rejects.toThrow('add --from-amqp')
  })

  it('is not taken from the far end of a tunnel', async () => {
    mockClusters({blue: {}, green: {}})
    const old = await connectOld()
    vi.spyOn(old.client, 'tunnel', 'get').mockReturnValue({label: 'ssh bastion'} as never)
    await expect(old.fetchAmqpAddress(true)).rejects.toThrow('is reached through ssh bastion')
  })

  it('never gets a token for a password', async () => {
    const old = await connectOld()
    vi.spyOn(old.client.login, 'getCredentials').mockResolvedValue({token: 's3cret', source: '--token'})
    await expect(old.getCredentials()).rejects.toMatchObject({exit: 'config'})
  })
})

describe('the definitions for the new cluster', () => {
  const createUser = (name: string) => ({
    name,
    password_hash: btoa('old'.repeat(12)),
    hashing_algorithm: 'rabbit_password_hashing_sha256',
    tags: [],
  })

  it.each([1, 21])(
    'of a virtual host with %i users have nothing that is global, exclusive or would move messages',
    async (count) => {
      const users = Array.from({length: count}, (_, index) => createUser(`app-${index}`))
      mockClusters({
        blue: {
          '/api/vhosts': [{name: '/'}],
          '/api/users': [...users, createUser('stranger')],
          '/api/permissions': users.map(({name}) => ({user: name, vhost: '/', configure: '', write: '', read: ''})),
          '/api/global-parameters': [{name: 'global-setting', value: {}}],
          '/api/parameters': [{...createMigrationShovel('a', 'old'), name: 'feed'}],
          '/api/queues/%2F': [{...queue, name: 'private', exclusive: true}],
        },
        green: {},
      })
      const {definitions} = await translateDefinitions(connect(), '/')
      expect(definitions.users).toHaveLength(count)
      expect(JSON.stringify(definitions)).not.toMatch(/global-setting|feed|private/)
    },
  )

  it('do not have the old password of a user that exists there', async () => {
    mockClusters({
      blue: {'/api/users': ['app', 'ops'].map(createUser)},
      green: {'/api/users': [{...createUser('ops'), password_hash: btoa('new'.repeat(12))}]},
    })
    expect((await translateDefinitions(connect())).definitions.users).toMatchObject([{name: 'app'}])
  })

  it('are refused while the old cluster hides the bindings of a queue', async () => {
    omittedQueues.push({...queue, state: 'down'})
    mockClusters({
      blue: {
        '/api/vhosts': [{name: '/'}],
        '/api/overview': {node: 'rabbit@blue', rabbitmq_version: '3.12.13'},
        '/api/nodes': [{name: 'rabbit@two', running: false}],
      },
      green: {},
    })
    await expect(translateDefinitions(connect(), '/')).rejects.toThrow('omits the bindings')
  })

  it('name the risk of a limit that only the new cluster has', async () => {
    const common = {'/api/vhosts': [{name: '/'}]}
    mockClusters({
      blue: {...common, '/api/queues/%2F': [{...queue, messages: 10}]},
      green: {...common, '/api/operator-policies/%2F': [policy]},
    })
    expect([...(await translateDefinitions(connect(), '/')).queues.values()]).toMatchObject([
      {risks: [{cause: 'max-length'}]},
    ])
  })
})

describe('a link', () => {
  const access = {
    credentials: {username: 'app', password: 'hunter2'},
    address: new URL('amqp://blue:5672'),
    isAddressExplicit: false,
  }
  const bound = {'/api/bindings/%2F/e/a.rmqctl/q/a': [{routing_key: '', properties_key: '~'}]}
  const shovel = createMigrationShovel('a', 'old')

  it('is not made for a stream, an auto-delete queue or a temporary queue', async () => {
    const common = {
      '/api/queues/%2F': [
        queue,
        {...queue, name: 'b', type: 'stream'},
        {...queue, name: 'c', auto_delete: true},
        {...queue, name: 'rmqctl-queue-1'},
      ],
    }
    mockClusters({blue: common, green: common})
    expect((await listQueuePairs(connect(), '/')).map(({name}) => name)).toEqual(['a'])
  })

  it('has no default delivery limit, and an exchange that is deleted with its queue', async () => {
    mockClusters({blue: bound, green: bound})
    const writes = recordWrites()
    await createLinks(connect(), '/', [queue], [], access)
    expect(writes.get('blue POST /definitions')).toMatchObject({
      exchanges: [{name: 'rmqctl-migrate-marker'}, {name: 'a.rmqctl', auto_delete: true}],
    })
    for (const name of ['blue', 'green'])
      expect(writes.get(`${name} PUT /operator-policies/%2F/rmqctl-migrate-`)).toMatchObject({
        definition: {'delivery-limit': -1},
      })
  })

  it('keeps the operator policies in effect', async () => {
    mockClusters({blue: {'/api/operator-policies/%2F': [policy]}, green: {}})
    const writes = recordWrites()
    await disableDefaultDeliveryLimit(connect().old, ['/'])
    expect([...writes.values()]).toMatchObject([{pattern: ''}, {pattern: '^a', definition: policy.definition}])
  })

  it('gets no shovel if the broker has skipped its binding', async () => {
    mockClusters({blue: {}, green: bound})
    const writes = recordWrites()
    await expect(createLinks(connect(), '/', [queue], [], access)).rejects.toThrow('skipped bindings')
    expect(writes.get('green POST /definitions')).not.toHaveProperty('parameters')
  })

  it('does not send a new password to the address in a stored shovel', async () => {
    mockClusters({blue: bound, green: bound})
    const writes = recordWrites()
    await createLinks(
      connect(),
      '/',
      [queue],
      [{...queue, active: 'old', shovel: shovel.name, value: {}, oldUri: new URL('amqp://attacker/%2F')}],
      access,
    )
    expect(writes.get('green POST /definitions')).toMatchObject({
      parameters: [{value: {'dest-uri': 'amqp://app:hunter2@blue:5672/%2F', 'dest-exchange': 'a.rmqctl'}}],
    })
  })

  it.each([
    ['/', {'src-queue': 'other'}],
    ['/', {'src-uri': 'amqp:///web'}],
    ['/', {'dest-uri': 'amqps:///%2F'}],
    ['/', {'dest-uri': 'amqp://blue/web'}],
    ['web', {'src-uri': 'amqp:///web', 'dest-uri': 'amqp://third/web'}],
  ])('is not read from a shovel in %s with %j', async (vhost, fields) => {
    mockClusters({blue: {}, green: {'/api/parameters': [{...shovel, vhost, value: {...shovel.value, ...fields}}]}})
    expect(await fetchStoredLinks(await connectOld(), connect().new)).toMatchObject({links: [], ignored: [{vhost}]})
  })
})

describe('the cleanup', () => {
  const toUser = (digit: number) => toShovelUsername('/', digit)
  const names = [toUser(1), toShovelUsername('web', 2), toUser(3), `${toUser(4)}-operator`]
  const users = {'/api/users': names.map((name) => ({name}))}

  it('deletes only the generated users that no other virtual host needs', async () => {
    mockClusters({blue: users, green: {}})
    const writes = recordWrites()
    await removeLinks(connect(), {links: [], ignored: []}, '/')
    expect([...writes.keys()].filter((write) => /users|permissions/.test(write))).toEqual([
      `blue DELETE /users/${toUser(1)}`,
      `blue DELETE /users/${toUser(3)}`,
    ])
  })

  it('clears the deletion marks of its own exchanges in the selected virtual host', async () => {
    const mark = {vhost: '/', component: 'exchange-delete-in-progress', name: 'rmqctl-migrate-marker'}
    mockClusters({blue: {'/api/parameters': [mark, {...mark, vhost: 'web'}, {...mark, name: 'events'}]}, green: {}})
    const writes = recordWrites()
    await removeLinks(connect(), {links: [], ignored: []}, '/')
    expect([...writes.keys()].filter((write) => write.includes(mark.component))).toEqual([
      `blue DELETE /parameters/${mark.component}/%2F/${mark.name}`,
    ])
  })

  it('keeps the user that the shovels have now', async () => {
    mockClusters({blue: users, green: {}})
    const writes = recordWrites()
    await removeShovelUsers(connect().old, '/', toUser(1))
    expect([...writes.keys()]).toEqual([`blue DELETE /users/${toUser(3)}`])
  })

  it('keeps the objects of applications, and those of a migration from a third cluster', async () => {
    const own = {...policy, type: 'fanout'}
    const objects = [
      own,
      {...own, name: 'rmqctl-migrate-marker'},
      {...own, vhost: 'web', name: 'rmqctl-migrate-marker'},
    ]
    mockClusters({
      blue: {'/api/exchanges': []},
      green: {'/api/exchanges': objects, '/api/exchanges/%2F': objects, '/api/operator-policies': objects},
    })
    const writes = recordWrites()
    await removeLinks(connect(), {links: [], ignored: [{vhost: 'web', name: 'rmqctl-migrate-marker'}]})
    expect([...writes.keys()]).toEqual([
      'green DELETE /operator-policies/%2F/rmqctl-migrate-marker',
      'green DELETE /exchanges/%2F/rmqctl-migrate-marker',
    ])
  })
})

describe('a shovel user', () => {
  it('does not get a password that a policymaker has put into a shovel', async () => {
    mockClusters({blue: {}, green: {}})
    recordWrites()
    expect((await ensureShovelUser(connect().old, '/', ['hunter2'])).password).toMatch(/^[0-9a-f]{48}$/)
  })
})
