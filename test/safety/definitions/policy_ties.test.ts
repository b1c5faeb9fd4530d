// @versions 3.13.7 4.2.5 4.3

import {afterAll, beforeEach, describe, expect, it, vi} from 'vitest'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {runDoctor} from '../../helpers/live/doctor.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)

type PolicyKind = 'policies' | 'operator-policies'

const setPolicy = (name: string, definition: object, fields: object = {}, kind: PolicyKind = 'policies') =>
  send('PUT', `/${kind}/ties/${name}`, {pattern: '^jobs$', 'apply-to': 'all', definition, ...fields})

async function plan(...args: string[]) {
  const {exitCode, stdout, stderr} = await runRmqctl(broker, [...args, '-p', 'ties', '--json'], asRmqctl)
  expect(stdout, stderr).not.toBe('')
  return {exitCode, ...JSON.parse(stdout)}
}

const diff = (...policies: object[]) =>
  plan('diff', writeDefinitionsFile(JSON.stringify({policies: policies.map((each) => ({pattern: '^jobs$', ...each}))})))

const findQueue = async () => (await send('GET', '/queues/ties?disable_stats=true&enable_queue_totals=true'))[0]

/** Sets pairs of equal policies until the broker chooses the one whose name sorts last. */
async function createTie(definition: object, kind: PolicyKind = 'policies') {
  for (let index = 0; index < 40; index++) {
    const [loser, winner] = [`a${index}`, `b${index}`]
    for (const name of [loser, winner]) await setPolicy(name, definition, {}, kind)
    if ((await findWinner(kind)) === winner) return {loser, winner}
    for (const name of [loser, winner]) await send('DELETE', `/${kind}/ties/${name}`)
  }
  return expect.fail('the broker chooses by name')
}

async function findWinner(kind: PolicyKind): Promise<string> {
  if (kind === 'policies') return (await findQueue()).policy
  const {stdout} = await broker.rabbitmqctl('-s', 'list_queues', '-p', 'ties', 'operator_policy')
  return stdout.trim()
}

beforeEach(async () => {
  await createVhost(broker, 'ties')
  await send('PUT', '/queues/ties/jobs', {durable: true})
  const message = {properties: {}, routing_key: 'jobs', payload: 'x', payload_encoding: 'string'}
  for (let count = 0; count < 3; count++) await send('POST', '/exchanges/ties/amq.default/publish', message)
})
afterAll(() => send('DELETE', '/vhosts/ties'))

describe('with two policies of equal priority,', () => {
  it.for(['policies', 'operator-policies'] as const)('doctor follows the broker: %s', async (kind) => {
    const {loser, winner} = await createTie({'max-length': 100}, kind)
    await setPolicy(winner, {'max-length': 3}, {}, kind)
    const query = '/queues/ties/jobs?columns=effective_policy_definition'
    const reported = {effective_policy_definition: {'max-length': 3}}
    await vi.waitFor(async () => expect(await send('GET', query)).toEqual(reported), {timeout: 30_000, interval: 500})
    const {findings} = await runDoctor(broker, 'ties')
    expect(findings.map(({rule}) => rule)).toContain('queue-full')
    const ineffective = findings.filter(({rule}) => rule === 'ineffective-policy')
    expect(ineffective).toMatchObject(kind === 'policies' ? [{objects: [{name: loser}]}] : [])
  })

  it.for(['policies', 'operator-policies'] as const)('only the winner can lose messages: %s', async (kind, {skip}) => {
    if (kind !== 'policies' && !isVersionAtLeast('4.2.5')) skip()
    const command = kind === 'policies' ? 'update_policy' : 'update_operator_policy'
    const {loser, winner} = await createTie({'max-length': 100}, kind)
    expect(await plan(command, winner, 'max-length=1')).toMatchObject({
      exitCode: 2,
      changes: [{queues: 1}],
      losses: [{name: 'jobs', messages: 2}],
    })
    expect(await plan(command, loser, 'max-length=1')).toMatchObject({exitCode: 0, changes: [{queues: 0}], losses: []})
    expect(await plan(command, winner, 'max-length=200')).toMatchObject({exitCode: 0, losses: []})
    expect(await findQueue()).toMatchObject({messages: 3})
    // The loser takes over.
    expect(await plan(command, winner, '--pattern', '^other$')).toMatchObject({exitCode: 2, losses: [{name: 'jobs'}]})
  })

  it('a temporary copy of the loser may win', async () => {
    const {loser} = await createTie({'max-length': 100})
    await setPolicy(loser, {'max-length': 1})
    const moved = {name: loser, pattern: '^other$', definition: {'max-length': 1}}
    expect(await diff(moved)).toMatchObject({losses: []})
    expect(await diff(moved, {name: 'new', pattern: '^new$', definition: {'max-length': 1}})).toMatchObject({
      losses: [{name: 'jobs', cause: 'max-length'}],
    })
  })

  it('an exchange keeps the alternate exchange of the winner', async () => {
    await send('PUT', '/exchanges/ties/jobs', {type: 'direct'})
    await send('POST', '/bindings/ties/e/amq.fanout/q/jobs', {})
    const {loser, winner} = await createTie({'alternate-exchange': 'amq.fanout'})
    expect(await plan('update_policy', loser, 'alternate-exchange=nowhere')).toMatchObject({exitCode: 0, losses: []})
    expect(await send('GET', '/exchanges/ties/jobs')).toMatchObject({policy: winner})
    expect(await plan('update_policy', winner, 'alternate-exchange=nowhere')).toMatchObject({
      exitCode: 2,
      losses: [{kind: 'exchange', cause: 'alternate-exchange'}],
    })
  })
})

describe.each(['a', 'z'])('a tie that a plan creates is checked for both outcomes: %s', (name) => {
  it('of a queue', async () => {
    await setPolicy('m', {'max-length': 100})
    expect(await diff({name, definition: {'max-length': 1}})).toMatchObject({
      changes: [{queues: 1}],
      losses: [{name: 'jobs', cause: 'max-length'}],
    })
    expect(await diff({name, definition: {'max-length': 200}})).toMatchObject({losses: []})
  })

  it('of an exchange', async () => {
    await send('PUT', '/exchanges/ties/jobs', {type: 'direct'})
    await send('POST', '/bindings/ties/e/amq.fanout/q/jobs', {})
    const definition = {'alternate-exchange': 'amq.fanout'}
    await setPolicy('old', definition)
    const harmless = {name: 'm', priority: 1, definition}
    expect(await diff(harmless, {...harmless, name})).toMatchObject({losses: []})
    expect(await diff(harmless, {name, priority: 1, definition: {'alternate-exchange': 'nowhere'}})).toMatchObject({
      losses: [{kind: 'exchange', cause: 'alternate-exchange'}],
    })
  })
})

it.each([
  [{'max-length': 100}, ['shadowed']],
  [{'alternate-exchange': 'amq.fanout'}, []],
])('doctor counts a policy as effective on an exchange only by a key for exchanges: %j', async (definition, names) => {
  await send('PUT', '/exchanges/ties/jobs', {type: 'direct'})
  await setPolicy('shadowed', definition)
  await setPolicy('queues', {'max-length': 200}, {priority: 1, 'apply-to': 'queues'})
  const {findings} = await runDoctor(broker, 'ties')
  expect(findings.filter(({rule}) => rule === 'ineffective-policy').map(({objects}) => objects[0]?.name)).toEqual(names)
})
