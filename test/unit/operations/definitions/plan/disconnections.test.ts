import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../../../helpers/clock.ts'
import {createMessages} from '../../../../helpers/fake_broker.ts'
import {FakeDirectory, fullAccess} from '../../../../helpers/fake_directory.ts'
import {mockNetwork} from '../../../../helpers/network.ts'
import {absent, planDefinitions, toFile} from '../../../../helpers/plans.ts'
import {run} from '../../../../helpers/run.ts'

mockNetwork()
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
})

const grant = {vhost: '/', user: 'web', ...fullAccess, read: '^replies$'}
const topicGrant = {vhost: '/', user: 'web', exchange: 'events', write: '^own', read: ''}
const widening = {permissions: [{...grant, read: '.*'}]}
const connection = {name: 'c', vhost: '/', user: 'web', protocol: 'AMQP 0-9-1'}

/** Creates a broker on which the user `web` is connected, and owns the exclusive queue `replies`. */
function createBroker(version = '4.4.2', messageCount = 7): FakeDirectory {
  const broker = new FakeDirectory(version)
  broker.addUser('web')
  broker.addExchange('events', 'topic')
  broker.addExchange('other', 'topic')
  broker.addQueue('replies', createMessages(messageCount)).overrides = {exclusive: true, owner_pid_details: {name: 'c'}}
  broker.responses
    .set('/nodes', [{name: 'rabbit@one', running: true, uptime: 60_000, applications: [{name: 'rabbit', version}]}])
    .set('/permissions/web', grant)
    .set('/vhosts/permissions', [grant])
    .set('/vhosts/topic-permissions', [topicGrant])
    .set('/connections/username/web', [connection])
    .set('/vhosts/connections', [connection])
  broker.on(/^PUT \/permissions\/web/, (body) => {
    broker.responses.set('/permissions/web', {...grant, ...body})
    broker.deleteQueue('replies')
    return [204]
  })
  return broker
}

async function summarize(definitions: object) {
  const {changes, risks} = await planDefinitions(definitions)
  expect(changes).toHaveLength(1)
  return {users: changes[0]?.effects.disconnectedUsers, risks: risks.map(({cause, name}) => `${cause} ${name}`)}
}
const harmful = {users: ['web'], risks: ['disconnection replies']}
const harmless = {users: undefined, risks: []}

it.each<[string, object, boolean]>([
  ['changes permissions', widening, true],
  ['deletes permissions', absent({permissions: [{user: 'web'}]}), true],
  ['changes topic permissions', {topic_permissions: [{...topicGrant, write: '.*'}]}, true],
  ['adds topic permissions', {topic_permissions: [{...topicGrant, exchange: 'other'}]}, true],
  ['replaces an exchange with topic permissions', {exchanges: [{name: 'events', type: 'fanout'}]}, true],
  ['replaces another exchange', {exchanges: [{name: 'other', type: 'fanout'}]}, false],
  ['deletes topic permissions', absent({topic_permissions: [{user: 'web', exchange: 'events'}]}), false],
  ['changes the tags of the user', {users: [{name: 'web', tags: ['management']}]}, false],
])('a plan that %s, with %j, disconnects the user: %s', async (_, definitions, disconnects) => {
  createBroker()
  expect(await summarize(definitions)).toEqual(disconnects ? harmful : harmless)
})

it.each([
  ['4.2.5', harmless],
  ['4.3.8', harmless],
  ['4.3.9', harmful],
  ['4.4.1', harmless],
])(
  'on RabbitMQ %s, a change of permissions has %j, and the deletion of a user is a risk',
  async (version, expected) => {
    createBroker(version)
    expect(await summarize(widening)).toEqual(expected)
    expect(await summarize(absent({users: [{name: 'web'}]}))).toEqual(harmful)
  },
)

describe('a change of permissions', () => {
  it('disconnects nobody in another virtual host', async () => {
    createBroker().responses.set('/connections/username/web', [{...connection, vhost: 'other'}])
    expect(await summarize(widening)).toEqual(harmless)
  })

  it("is no risk to another user's queue, unless its owner stays unknown", async () => {
    const broker = createBroker()
    broker.responses.set('/vhosts/connections', [{...connection, user: 'other'}])
    expect(await summarize(widening)).toEqual({users: ['web'], risks: []})
    broker.responses.set('/vhosts/connections', [])
    expect(await summarize(widening)).toEqual(harmful)
  })

  it('needs no option while the exclusive queue is empty', async () => {
    createBroker('4.4.2', 0)
    const stdout = expect.stringContaining('disconnects clients of web')
    expect(await run('apply', toFile(widening))).toMatchObject({exitCode: 0, stdout})
  })

  it('is refused until the loss of the queue is accepted', async () => {
    const broker = createBroker()
    expect(await run('apply', toFile(widening))).toMatchObject({exitCode: 2})
    expect(broker.getPayloads('replies')).toHaveLength(7)
    expect(await run('apply', toFile(widening), '--allow-data-loss-for', 'replies')).toMatchObject({exitCode: 0})
  })

  it('fails if the queue gets messages after the plan', async () => {
    const broker = createBroker('4.4.2', 0)
    broker.once(/^PUT \/users\/new/, () => void broker.queues.get('replies')?.messages.push(...createMessages(1)))
    const outcome = await run('apply', toFile({...widening, users: [{name: 'new', password_hash: ''}]}))
    expect(outcome).toMatchObject({exitCode: 3, stdout: expect.stringContaining('would now lose messages')})
    expect(broker.getPayloads('replies')).toEqual(['m1'])
  })

  it('matches a plan that was reviewed while the user was not connected', async () => {
    const broker = createBroker('4.4.2', 0)
    expect(JSON.parse((await run('diff', toFile(widening), '--json')).stdout).changes[0].disconnects).toEqual(['web'])
    broker.responses.set('/connections/username/web', [])
    const reviewed = toFile(JSON.parse((await run('diff', toFile(widening), '--json')).stdout))
    broker.responses.set('/connections/username/web', [connection])
    expect(await run('apply', toFile(widening), '--expect', reviewed)).toMatchObject({exitCode: 0})
  })
})
