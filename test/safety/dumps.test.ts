import amqp from 'amqplib'
import {afterAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {writeDefinitionsFile} from '../helpers/definitions_file.js'
import {createVhost, sendRequest} from '../helpers/live/requests.js'
import {broker} from '../helpers/live/shared_broker.js'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.js'
import {isVersionAtLeast} from '../helpers/live/version.js'

const rmqctl = (...args: string[]) => runRmqctl(broker, args, asRmqctl)
const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const addPolicy = (vhost: string) =>
  send('PUT', `/policies/${vhost}/limit`, {pattern: 'a', definition: {'max-length': 1}})

/** Returns the path of a dump without passwords. */
async function dump(...args: string[]): Promise<string> {
  const definitions = JSON.parse((await rmqctl('dump', '--formatter', 'json', ...args)).stdout)
  return writeDefinitionsFile(JSON.stringify(definitions, (key, value) => (key === 'password' ? undefined : value)))
}

const listChanges = async (...args: string[]) =>
  JSON.parse((await rmqctl('diff', '--prune', '--formatter', 'json', ...args)).stdout).changes

async function addUser(tags: string) {
  await send('PUT', '/users/dumper', {password: 's3cret', tags})
  onTestFinished(() => send('DELETE', '/users/dumper'))
  return (...args: string[]) =>
    runRmqctl(broker, args, {...asRmqctl, env: {RMQCTL_USERNAME: 'dumper', RMQCTL_PASSWORD: 's3cret'}})
}

beforeEach(() => createVhost(broker, 'dumped'))
afterAll(() => send('DELETE', '/vhosts/dumped'))

describe('diff --prune of a dump', () => {
  it.each([[[]], [['-p', 'dumped']]])('finds the first policy, only in the dumped virtual hosts: %j', async (args) => {
    const file = await dump(...args)
    await createVhost(broker, 'later')
    onTestFinished(() => send('DELETE', '/vhosts/later'))
    for (const vhost of ['dumped', 'later']) await addPolicy(vhost)
    const expected = [{action: 'delete', kind: 'policy', vhost: 'dumped'}]
    const wideningArgs = args.length > 0 ? ['--prune-users', '--prune-vhosts'] : []
    expect(await listChanges(file, ...wideningArgs)).toMatchObject(expected)
    expect(await rmqctl('diff', '--prune', '--exit-code', file)).toMatchObject({exitCode: 2})
  })

  it('finds the first tag of a user', async () => {
    await addUser('')
    const file = await dump()
    await send('PUT', '/users/dumper', {password: 's3cret', tags: 'administrator'})
    expect(await listChanges(file)).toMatchObject([{action: 'update', name: 'dumper'}])
  })

  it('keeps what the dump omits', async () => {
    await send('PUT', '/exchanges/dumped/events', {type: 'fanout'})
    await send('PUT', '/exchanges/dumped/plugin', {type: 'fanout', arguments: {'x-internal-purpose': 'federation'}})
    const connection = await amqp.connect(`${broker.amqpUrl}/dumped`)
    onTestFinished(() => connection.close())
    const channel = await connection.createChannel()
    for (const [name, options] of Object.entries({
      '': {},
      a: {exclusive: true},
      b: {autoDelete: true},
      c: {expires: 1e6},
    }))
      await channel.bindQueue((await channel.assertQueue(name, options)).queue, 'events', '')
    expect(await listChanges(await dump('-p', 'dumped'))).toEqual([])
  })
})

it.each(['management', 'policymaker', 'monitoring', 'administrator'])(
  'a dump with the %s tag is complete or refused',
  async (tag) => {
    const runAsUser = await addUser(tag)
    await addPolicy('dumped')
    await send('PUT', '/queues/dumped/jobs', {durable: true})
    await send('POST', '/bindings/dumped/e/amq.direct/q/jobs', {})
    await send('PUT', '/vhost-limits/dumped/max-queues', {value: 9})
    await send('PUT', '/parameters/federation-upstream/dumped/east', {value: {uri: 'amqp://east'}})
    for (const hasPermissions of [false, true]) {
      if (hasPermissions) await send('PUT', '/permissions/dumped/dumper', {configure: '', write: '', read: ''})
      for (const args of [['dump'], ['dump', '-p', 'dumped']])
        expect((await runAsUser(...args)).stdout).toBe(tag === 'administrator' ? (await rmqctl(...args)).stdout : '')
    }
  },
)

it('apply sets the policy keys of RabbitMQ 4.3, or refuses them in the plan', async () => {
  const keys = '{delayed-retry-type: all, delayed-retry-min: 1, delayed-retry-max: 2, consumer-disconnected-timeout: 0}'
  const file = writeDefinitionsFile(`policies: [{vhost: dumped, name: retry, pattern: a, definition: ${keys}}]`)
  for (const command of ['diff', 'apply'])
    expect(await rmqctl(command, file)).toMatchObject({exitCode: isVersionAtLeast('4.3') ? 0 : 2})
})

it.runIf(isVersionAtLeast('4.3'))('a shovel with src-delete-after-duration is neither dumped nor pruned', async () => {
  await send('PUT', '/queues/dumped/jobs', {durable: true})
  const ends = {
    'src-uri': 'amqp:///dumped',
    'src-queue': 'jobs',
    'dest-uri': 'amqp:///dumped',
    'dest-exchange': 'amq.fanout',
  }
  await send('PUT', '/parameters/shovel/dumped/once', {value: {...ends, 'src-delete-after-duration': 3600}})
  const {stdout} = await rmqctl('dump', '-p', 'dumped')
  expect(stdout).toContain('parameters: []')
  expect(await listChanges(writeDefinitionsFile(stdout))).toEqual([])
})
