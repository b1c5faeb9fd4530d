import {beforeEach, describe, expect, it} from 'vitest'
import {ItemFilter} from '../../../../src/operations/definitions/plan/item_filter.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {FakeDirectory, fullAccess} from '../../../helpers/fake_directory.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {absent, createPolicy, planDefinitions, toFile} from '../../../helpers/plans.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
})

async function listDeleted(definitions: object, options: Parameters<typeof planDefinitions>[1] = {prune: true}) {
  const {changes} = await planDefinitions({rmqctl: {vhost: '/'}, ...definitions}, options)
  return changes
    .filter(({action}) => action === 'delete')
    .map(({item}) => item.name ?? item.user ?? `${item.source} → ${item.destination}`)
}

describe('--prune', () => {
  beforeEach(() => void broker.addQueue('old'))

  it('keeps the queues of clients, of plugins and of the broker', async () => {
    broker.addQueue('exclusive').overrides = {exclusive: true}
    broker.addQueue('expiring', [], {'x-expires': 1000})
    broker.addQueue('link', [], {'x-internal-purpose': 'federation'})
    for (const name of ['amq.gen-1', 'mqtt-subscription-a']) broker.addQueue(name)
    expect(await listDeleted({queues: []})).toEqual(['old'])
  })

  it('keeps the exchanges of clients, of plugins and of the broker', async () => {
    broker.addExchange('internal', 'direct', {internal: true})
    broker.addExchange('temporary', 'direct', {auto_delete: true})
    broker.addExchange('link', 'direct', {arguments: {'x-internal-purpose': 'federation'}})
    for (const name of ['amq.direct', 'unused']) broker.addExchange(name, 'direct')
    expect(await listDeleted({exchanges: []})).toEqual(['unused'])
  })

  it('keeps the bindings of built-in exchanges and of server-named queues', async () => {
    broker.addQueue('amq.gen-1')
    for (const name of ['amq.topic', 'events']) {
      broker.addExchange(name, 'topic')
      broker.bind(name, 'old')
    }
    broker.bind('events', 'amq.gen-1')
    expect(await listDeleted({bindings: []})).toEqual(['events → old'])
  })

  it('keeps a listed queue, and the queue of a listed binding', async () => {
    for (const name of ['listed', 'bound']) broker.addQueue(name)
    expect(
      await listDeleted({queues: [{name: 'listed'}], bindings: [{source: 'amq.direct', destination: 'bound'}]}),
    ).toEqual(['old'])
  })

  it('keeps the permissions of the caller', async () => {
    broker.responses.set(
      '/vhosts/permissions',
      ['guest', 'web'].map((user) => ({vhost: '/', user, ...fullAccess})),
    )
    expect(await listDeleted({permissions: []})).toEqual(['web'])
  })

  it('keeps the parameters that stand for other objects', async () => {
    broker.setParameters(
      ...['exchange-delete-in-progress', 'policy', 'other'].map((name) => ({component: name, name, value: {}})),
    )
    expect(await listDeleted({parameters: []})).toEqual(['other'])
  })

  it('keeps users and virtual hosts', async () => {
    broker.addUser('web')
    broker.addVhost('web')
    expect(await listDeleted({users: [], vhosts: [], queues: []})).toEqual(['old'])
  })

  it('keeps what --only excludes, even if it is listed as absent', async () => {
    for (const name of ['unlisted', 'absent']) broker.addQueue(name)
    const definitions = {rmqctl: {vhost: '/', absent: {queues: [{name: 'absent'}]}}, queues: []}
    expect(await listDeleted(definitions, {prune: true, filter: new ItemFilter(['queues/^old'])})).toEqual(['old'])
  })

  it('does not take an absent queue, or an empty list of an export, for a complete list', async () => {
    broker.addQueue('other')
    expect(await listDeleted(absent({queues: [{name: 'old'}]}))).toEqual(['old'])
    expect(await listDeleted({rabbitmq_version: '4.2.5', queues: []})).toEqual([])
  })

  it('does not delete a queue of the broker that is listed as absent', async () => {
    broker.addQueue('amq.gen-1')
    expect(await listDeleted(absent({queues: [{name: 'old'}, {name: 'amq.gen-1'}]}))).toEqual(['old'])
  })

  it('keeps the temporary policies of a virtual host whose policies the files do not list', async () => {
    broker.addVhost('web')
    broker.policies.set('p', createPolicy({'max-length': 9}, {name: 'rmqctl-stand-in-1'}))
    expect(await listDeleted({queues: [], policies: [createPolicy({'max-length': 9}, {vhost: 'web'})]})).toEqual([
      'old',
    ])
  })

  describe('with rmqctl.owns', () => {
    const rmqctl = {vhost: '/', owns: {name: '^old'}}

    it('keeps other names, even if other files own all exchanges or another virtual host', async () => {
      broker.addQueue('foreign')
      broker.addVhost('web')
      const files = [
        {rmqctl, queues: []},
        {rmqctl: {vhost: '/'}, exchanges: []},
        {rmqctl: {vhost: 'web'}, queues: []},
      ]
      expect(await run('apply', '--prune', ...files.map(toFile))).toMatchObject({exitCode: 0})
      expect(broker.writes).toEqual(['DELETE /queues/old'])
    })

    it('keeps users, whatever their names', async () => {
      broker.addUser('old')
      expect(await listDeleted({rmqctl, users: []}, {pruneUsers: true})).toEqual([])
      expect(await listDeleted({users: []}, {pruneUsers: true})).toEqual(['old'])
    })

    it('refuses an invalid pattern instead of owning everything', async () => {
      await expect(listDeleted({rmqctl: {vhost: '/', owns: {name: '('}}, queues: []})).rejects.toThrow(
        'regular expression',
      )
    })
  })
})

describe('--prune-users', () => {
  beforeEach(() => broker.addUser('ops', ['administrator']))

  it('keeps the caller and protected users', async () => {
    broker.addUser('service', ['protected'])
    expect(await listDeleted({users: []}, {pruneUsers: true})).toEqual(['ops'])
  })

  it('keeps a user whom only a topic permission of the file names', async () => {
    broker.addUser('publisher', [])
    const grant = {user: 'publisher', exchange: 'amq.topic', write: '^orders', read: ''}
    expect(await listDeleted({users: [], topic_permissions: [grant]}, {pruneUsers: true})).toEqual(['ops'])
  })

  it('deletes nobody for a file that --vhost confines', async () => {
    expect(await run('apply', '-p', '/', '--prune-users', toFile({users: []}))).toMatchObject({exitCode: 0})
    expect(broker.writes).toEqual([])
  })
})

it('--prune-vhosts keeps the default virtual host', async () => {
  broker.addVhost('old')
  expect(await listDeleted({vhosts: []}, {pruneVhosts: true})).toEqual(['old'])
})

it.each([{rabbit_version: '4.2.5'}, {}])(
  '--prune keeps a binding with the text undefined, given %j',
  async (header) => {
    const args = {tenant: 'undefined'}
    broker.addQueue('q')
    broker.addExchange('x', 'headers')
    broker.bind('x', 'q', '', {arguments: args})
    broker.bind('x', broker.addQueue('unlisted').name, '', {arguments: args})
    const bindings = [{source: 'x', destination: 'q', arguments: args}]
    expect(await listDeleted({...header, bindings})).toEqual(['x → unlisted'])
  },
)
