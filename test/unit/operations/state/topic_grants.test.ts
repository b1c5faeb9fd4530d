import {describe, expect, it} from 'vitest'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

/** Creates the restricted auto-delete exchange `events`, whose only binding leads to the exchange `audit`. */
function createBroker(version = '4.2.5'): FakeDirectory {
  const broker = new FakeDirectory(version)
  broker.addExchange('events', 'topic', {auto_delete: true})
  broker.addExchange('audit', 'fanout')
  broker.bind('events', 'audit', '', {destination_type: 'exchange'})
  broker.responses
    .set('/feature-flags', [{name: 'khepri_db', state: 'enabled'}])
    .set('/vhosts/topic-permissions', [{vhost: '/', user: 'clerk', exchange: 'events', write: '^own', read: ''}])
  broker.accept(/^PUT \/topic-permissions/)
  return broker
}

describe.each([
  'delete_binding events audit --to-exchange',
  'delete_exchange audit',
  'delete_exchange --match ^audit --yes',
])('%s', (line) => {
  const deletion = expect.stringMatching(/^DELETE /)

  it('sets the topic permissions of an auto-delete exchange again', async () => {
    const broker = createBroker()
    expect(await run(...line.split(' '))).toMatchObject({exitCode: 0})
    expect(broker.writes).toEqual([deletion, 'PUT /topic-permissions/clerk'])
  })

  it('deletes nothing if the broker would not accept them again', async () => {
    const broker = createBroker('4.3.6')
    const stderr = expect.stringContaining('clear_topic_permissions -p / clerk events')
    expect(await run(...line.split(' '))).toMatchObject({exitCode: 2, stderr})
    expect(broker.writes).toEqual([])
  })

  it.each<[string, (broker: FakeDirectory) => unknown]>([
    ['the exchange has another binding', (broker) => broker.bind('events', 'amq.fanout')],
    ['the exchange is not auto-delete', (broker) => broker.addExchange('events', 'topic')],
    ['the metadata store is Mnesia', (broker) => broker.responses.set('/feature-flags', [])],
    ['the user cannot see them', (broker) => broker.responses.set('/whoami', {name: 'guest', tags: ['policymaker']})],
  ])('only deletes if %s', async (_, arrange) => {
    const broker = createBroker('4.3.6')
    arrange(broker)
    expect(await run(...line.split(' '))).toMatchObject({exitCode: 0})
    expect(broker.writes).toEqual([deletion])
  })
})
