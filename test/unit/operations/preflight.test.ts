import {beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {HttpClient} from '../../../src/client/http/client.ts'
import {exitCodes, NothingChanged} from '../../../src/lib/errors.ts'
import {moveRequirements, sortingRequirements} from '../../../src/operations/messages/move/move.ts'
import {preflight, type Requirements} from '../../../src/operations/preflight.ts'
import {queueReplacementRequirements} from '../../../src/operations/replace/requirements.ts'
import {restartRequirements} from '../../../src/operations/restart/plan.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {accessRefused, createMessages, FakeBroker} from '../../helpers/fake_broker.ts'
import {notFound, origin} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run} from '../../helpers/run.ts'
import {createSettings} from '../../helpers/settings.ts'
import {createToken} from '../../helpers/tokens.ts'

mockNetwork()

let broker: FakeBroker
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker()
  broker.addQueue('orders', createMessages(3), {'x-queue-type': 'classic'})
  broker.addQueue('other')
  respond({'/config/effective': accessRefused, '/exchanges/amq.default': [200, {name: ''}]})
})

/** The status and body of responses, by path. */
type Responses = Record<string, [number, object?]>

function respond(responses: Responses): void {
  for (const [path, reply] of Object.entries(responses)) broker.on(new RegExp(`^GET ${path}$`), () => reply)
}

const overview = (fields: object): Responses => ({
  '/overview': [200, {node: 'a', cluster_name: 'mq', rabbitmq_version: '4.2.5', ...fields}],
})
const user = (tag: string, fields = {}): Responses => ({'/whoami': [200, {name: 'guest', tags: [tag], ...fields}]})
const nodes = (...states: object[]): Responses => ({
  '/nodes': [200, states.map((state, i) => ({name: `n${i + 1}`, running: true, ...state}))],
})
const alarm = (resource: string): Responses => ({
  '/health/checks/alarms': [503, {status: 'failed', reason: 'There are alarms', alarms: [{node: 'n1', resource}]}],
})
const grant = {user: 'guest', vhost: '/', configure: '^orders$', write: '.*', read: ''}
const restricted: Responses = {
  '/permissions/guest': [200, grant],
  '/permissions/web/guest': [404, notFound],
  '/users/guest': [200, {name: 'guest'}],
}
const plugins = (...names: string[]): Responses => ({
  '/extensions': [200, []],
  '/nodes/rabbit%40one': [200, {applications: names.map((name) => ({name}))}],
})
const noShovels = plugins('rabbitmq_management')
const noStatistics: Responses = {
  '/channels/none': [400, {error: 'bad_request', reason: 'Stats in management UI are disabled on this node'}],
}
const stopped = {running: false}
const readsOrders = {permissions: [{vhost: '/', access: 'read', name: 'orders'}]} as const
const stable = {needsMajority: true, needsOneVersion: true}

function check(requirements: Partial<Requirements>, responses: Responses): Promise<void> {
  respond(responses)
  const client = HttpClient.connect(createSettings(origin))
  onTestFinished(() => client.close())
  return preflight(client, {purpose: 'test', ...requirements})
}

describe('preflight', () => {
  it.each<[string, Partial<Requirements>, Responses, number]>([
    ['RabbitMQ 3.8.19 does not have streams', {features: ['streams']}, overview({rabbitmq_version: '3.8.19'}), 69],
    ['support for closing connections by user', {blockedUsers: ['web']}, overview({rabbitmq_version: '3.8.19'}), 69],
    ["user 'guest' needs the policymaker tag to test", {tag: 'policymaker'}, user('monitoring'), 77],
    ['rmqctl set_permissions -p / guest', readsOrders, restricted, 77],
    [
      'rmqctl set_permissions -p web guest',
      {permissions: [{vhost: 'web', access: 'write', name: 'q'}]},
      restricted,
      77,
    ],
    ['On every node, run: rabbitmq-plugins enable rabbitmq_shovel', {plugins: ['rabbitmq_shovel']}, noShovels, 69],
    ['management_agent.disable_metrics_collector', {needsStatistics: true}, noStatistics, 69],
    ['node n2 is down and node n3 is drained', stable, nodes({}, stopped, {being_drained: true}), 69],
    ['a majority of the nodes to test, but node n2 is down', stable, nodes({}, stopped), 69],
    ['different versions (3.13.7, 4.2.5)', stable, nodes({applications: [{name: 'rabbit', version: '3.13.7'}]}), 69],
    ['node n1 has a disk alarm', {publishes: true}, alarm('disk'), 69],
    ["user 'web' cannot be blocked", {blockedUsers: ['web']}, {'/users/web': [404, notFound]}, 69],
  ])('refuses: %s', async (reason, requirements, responses, exitCode) => {
    const error: NothingChanged = await check(requirements, responses).catch((thrown) => thrown)
    expect(error).toBeInstanceOf(NothingChanged)
    expect(error.message).toContain(reason)
    expect(error.message).not.toContain("'.*'.")
    expect(exitCodes[error.exit]).toBe(exitCode)
    expect(broker.writes).toEqual([])
  })

  it.each<[string, Partial<Requirements>, Responses]>([
    ['faults that the operation tolerates', {}, {...noShovels, ...noStatistics, ...nodes(stopped), ...alarm('disk')}],
    ['a higher tag', {tag: 'management'}, user('policymaker')],
    ['a permission that it will grant', {...readsOrders, plannedGrants: [{...grant, read: '.*'}]}, restricted],
    ['an external administrator', readsOrders, {...restricted, ...user('administrator', {is_internal_user: false})}],
    [
      'an external administrator on 3.x',
      readsOrders,
      {'/permissions/guest': [404, notFound], '/users/guest': [404, notFound]},
    ],
    ['a shovel plugin without its management plugin', {plugins: ['rabbitmq_shovel']}, plugins('rabbitmq_shovel')],
    ['a minority of nodes that is down', stable, nodes({}, {}, stopped)],
    ['nodes that the user may not see', stable, {'/nodes': accessRefused}],
  ])('accepts %s', async (_, requirements, responses) => {
    await expect(check(requirements, responses)).resolves.toBeUndefined()
  })
})

describe('the requirements', () => {
  const version = (rabbitmq_version: string) => overview({rabbitmq_version})

  it.each<[string, string, Partial<Requirements>, Responses]>([
    ['a replacement', 'must list clients', queueReplacementRequirements, noStatistics],
    ['a replacement', 'a majority', queueReplacementRequirements, nodes({}, stopped)],
    [
      'a replacement',
      'different versions',
      queueReplacementRequirements,
      nodes({applications: [{name: 'rabbit', version: '3.13.7'}]}),
    ],
    ['a replacement', 'quorum queues', queueReplacementRequirements, version('3.7.28')],
    ['a move', 'current message counts', moveRequirements, version('3.7.28')],
    ['a requeue', 'x- headers', sortingRequirements, version('3.9.29')],
    ['a restart', 'must list clients', restartRequirements, noStatistics],
    [
      'a new queue',
      'raise max-queues',
      {additionalQueues: new Map([['/', 1]])},
      {'/vhost-limits': [200, [{vhost: '/', value: {'max-queues': 2}}]]},
    ],
  ])('of %s are checked: %s', async (_, reason, requirements, responses) => {
    await expect(check(requirements, responses)).rejects.toThrow(reason)
  })

  it('include a token that outlasts the operation', async () => {
    expect(await run('move_messages', 'orders', 'other', '--token', createToken(60))).toMatchObject({exitCode: 77})
    expect(broker.writes).toEqual([])
  })
})

const runLine = (line: string, definitions = 'queues: [{name: orders, type: quorum}]') =>
  run(...line.replace('FILE', writeDefinitionsFile(definitions)).split(' '))

describe.each([
  'apply FILE --replace',
  'convert_queues orders',
  'move_messages orders other',
  'requeue_messages orders',
])('%s', (line) => {
  it.each([
    ['rabbitmq-plugins enable rabbitmq_shovel', noShovels, 69],
    ['has a memory alarm', alarm('memory'), 69],
    ['needs the policymaker tag', user('management'), 77],
  ])('refuses, also in a dry run: %s', async (reason, responses, exitCode) => {
    respond(responses)
    const stderr = expect.stringMatching(new RegExp(`^Error: nothing was changed: .*${reason}`, 'm'))
    expect(await runLine(line)).toMatchObject({exitCode, stderr})
    expect(await runLine(`${line} --dry-run`)).toMatchObject({exitCode, stderr})
    expect(broker.writes).toEqual([])
  })
})

describe('a failed apply', () => {
  const unchanged = {
    exitCode: 2,
    stderr: 'Error: nothing was changed: the first changes failed, for the reasons above.\n',
  }
  const partial = {exitCode: 3, stderr: expect.stringMatching(/^Error: 1 of \d changes? was not made/)}
  const policy = 'policies: [{name: p, pattern: ^none$, definition: {max-length: 1}}]'

  it.each([
    ['the broker rejects its only write', 400, policy, unchanged],
    ['the broker crashes during a write', 500, policy, partial],
    ['a reverse proxy times out', 504, policy, partial],
    ['an earlier write has succeeded', 400, `${policy}\nexchanges: [{name: e, type: direct}]`, partial],
  ])('reports whether it has changed anything if %s', async (_, status, definitions, outcome) => {
    broker.on(/^(PUT \/policies|POST \/definitions)/, (body) =>
      'exchanges' in body ? undefined : [status, {error: 'error', reason: 'refused'}],
    )
    expect(await runLine('apply FILE', definitions)).toMatchObject(outcome)
  })

  it('has changed nothing after a complete rollback', async () => {
    broker.on(/^PUT \/queues\/orders/, (body) =>
      JSON.stringify(body).includes('quorum') ? [400, {error: 'bad_request', reason: 'refused'}] : undefined,
    )
    const stderr = expect.stringContaining('nothing was changed: the first changes failed and were rolled back')
    expect(await runLine('apply FILE --replace')).toMatchObject({exitCode: 2, stderr})
    expect([broker.getPayloads('orders'), broker.leftovers]).toEqual([['m1', 'm2', 'm3'], []])
  })

  it('has changed something if the rollback cannot restore the messages of a stream', async () => {
    broker.addQueue('orders', createMessages(3), {'x-queue-type': 'stream'})
    broker.on(/^PUT \/queues\/orders/, (body) =>
      JSON.stringify(body).includes('quorum') ? [400, {error: 'bad_request', reason: 'refused'}] : undefined,
    )
    const stdout = expect.stringContaining('but is empty')
    expect(await runLine('apply FILE --replace --allow-data-loss')).toMatchObject({...partial, stdout})
  })

  it('has changed something if the rollback fails', async () => {
    broker.on(/^PUT \/queues\/orders/, () => [400, {error: 'bad_request', reason: 'refused'}])
    expect(await runLine('apply FILE --replace')).toMatchObject({
      ...partial,
      stdout: expect.stringContaining('--abort'),
    })
  })
})
