/** What rmqctl reports if the broker refuses a change, or skips it silently. */

import {afterAll, afterEach, beforeAll, beforeEach, describe, expect, it} from 'vitest'
import {callApi} from '../helpers/broker/api.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const vhost = 'refusals'
const user = 'refusals-user'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const rmqctl = (...args: string[]) => runRmqctl(broker, ['-p', vhost, ...args], asRmqctl)
const withFile = (definitions: object, ...args: string[]) =>
  runRmqctl(broker, ['-p', vhost, ...args], {...asRmqctl, stdin: JSON.stringify(definitions)})
const apply = (definitions: object, ...flags: string[]) => withFile(definitions, 'apply', '-', ...flags)

beforeAll(() => send('PUT', `/users/${user}`, {password: 's3cret', tags: ''}))
afterAll(() => send('DELETE', `/users/${user}`))
beforeEach(() => createVhost(broker, vhost))
afterEach(() => callApi(broker, 'DELETE', `/vhosts/${vhost}`))

describe.runIf(isVersionAtLeast('4.3'))('a transient queue that the broker denies', () => {
  const transient = {name: 'transient', durable: false}
  const durable = (count: number) => Array.from({length: count}, (_, index) => ({name: `q${index}`}))

  const stderr = expect.stringContaining(
    'nothing was changed: the broker denies transient queues. Make them durable, or set ',
  )

  it('fails in declare_queue with the reason of the broker', async () => {
    expect((await rmqctl('declare_queue', '--transient', 'transient')).stderr).toContain(
      'Feature `transient_nonexcl_queues` is deprecated.',
    )
  })

  it.each([
    ['alone', [transient]],
    ['among a few', [...durable(1), transient]],
    ['last in an import', [...durable(25), transient]],
    ['first in an import', [{...transient, name: 'a'}, ...durable(25)]],
    ['with nothing else in an import', durable(25).map((queue) => ({...queue, durable: false}))],
  ])('is refused by apply before any change: %s', async (_, queues) => {
    expect(await apply({queues})).toMatchObject({exitCode: 2, stderr})
    expect(await rmqctl('-s', 'list_queues', 'name')).toMatchObject({exitCode: 0, stdout: ''})
  })

  it('names the setting to an administrator without permissions', async () => {
    await send('DELETE', `/permissions/${vhost}/guest`)
    expect(await apply({queues: [transient]})).toMatchObject({exitCode: 2, stderr})
  })
})

it('import_definitions warns of a transient queue only if the broker skips it', async () => {
  const queues = [true, false].map((durable) => ({name: `${durable}`, durable, auto_delete: false, arguments: {}}))
  const {exitCode, stderr} = await withFile({queues}, 'import_definitions')
  const isSkipped = (await callApi(broker, 'GET', `/queues/${vhost}/false`)).status === 404
  expect({exitCode, isSkipped}).toEqual({exitCode: 0, isSkipped: isVersionAtLeast('4.3')})
  expect(stderr).toMatch(isSkipped ? /the import skips 'false' in vhost 'refusals': .*transient_nonexcl_queues/ : /^$/)
})

describe('the advice after a refusal', () => {
  it.each(['declare_queue', 'declare_exchange'])('says that %s cannot use a reserved name', async (command) => {
    expect(await rmqctl(command, 'amq.x')).toMatchObject({
      exitCode: 77,
      stderr: expect.stringMatching(/\nNames that start with 'amq\.' are reserved\. Choose another name\.\n$/),
    })
  })

  it('names max-connections for a request that opens a connection', async () => {
    await rmqctl('declare_queue', 'q')
    await send('PUT', `/vhost-limits/${vhost}/max-connections`, {value: 0})
    const publish = () => rmqctl('publish_message', '--routing-key', 'q', 'hello')
    expect((await publish()).stderr).toMatch(/The user has permissions, .* check max-connections/)
    await send('PUT', `/permissions/${vhost}/guest`, {configure: '', write: '.*', read: '.*'})
    expect((await publish()).stderr).toMatch(/set_permissions .*\nIf the user's permissions already match the name/)
    expect(await rmqctl('purge_queue', 'q')).toMatchObject({exitCode: 0})
    expect((await rmqctl('declare_queue', 'other')).stderr).toMatch(/set_permissions .*\n$/)
  })

  it('names a missing virtual host in a shovel URI, whereas a missing permission is no obstacle', async () => {
    const other = `${vhost}-other`
    const value = {'src-uri': `amqp:///${other}`, 'src-queue': 'a', 'dest-uri': `amqp:///${vhost}`, 'dest-queue': 'b'}
    const declare = async () => (await rmqctl('set_parameter', 'shovel', 's', JSON.stringify(value))).stderr
    expect(await declare()).toMatch(/may not connect to vhost .*\nVirtual host 'refusals-other' does not exist\.\n$/s)
    await send('PUT', `/vhosts/${other}`, {})
    await send('DELETE', `/permissions/${other}/guest`)
    const stderr = await declare()
    await send('DELETE', `/parameters/shovel/${vhost}/s`).finally(() => send('DELETE', `/vhosts/${other}`))
    expect(stderr).toBe('')
  })
})

describe('a topic permission', () => {
  const needsExchange = isVersionAtLeast('4.3')
  const restrict = (exchange: string, write = '^a') => ({
    permissions: [{user, configure: '', write: '.*', read: '.*'}],
    topic_permissions: [{user, exchange, write, read: '^a'}],
  })
  const listRestricted = async () =>
    (await send('GET', `/vhosts/${vhost}/topic-permissions`)).map(({exchange}: {exchange: string}) => exchange)
  const hasAccess = async () => (await callApi(broker, 'GET', `/permissions/${vhost}/${user}`)).status === 200

  it.each(['missing', 'amq.missing'])('for the exchange %s is refused in the plan from 4.3.2 on', async (name) => {
    expect(await withFile(restrict(name), 'diff', '-')).toMatchObject({exitCode: needsExchange ? 65 : 0})
    const {exitCode, stderr} = await apply(restrict(name))
    expect([exitCode, await hasAccess(), await listRestricted()]).toEqual(
      needsExchange ? [65, false, []] : [0, true, [name]],
    )
    if (needsExchange) expect(stderr).toContain(`exchange "${name}", which is neither in the files nor on the broker`)
  })

  it.each(['', 'amq.topic'])('is set for the built-in exchange "%s"', async (name) => {
    expect(await apply(restrict(name))).toMatchObject({exitCode: 0})
    expect(await listRestricted()).toEqual([name])
  })

  it('survives the creation, replacement and pruning of exchanges', async () => {
    for (const [definitions, ...flags] of [
      [{...restrict('events'), exchanges: [{name: 'events', type: 'direct'}]}],
      [{...restrict('events', '^b'), exchanges: [{name: 'events', type: 'topic'}]}, '--replace'],
      [{...restrict('events', '^c'), exchanges: []}, '--prune'],
    ] as const) {
      expect(await apply(definitions, ...flags)).toMatchObject({exitCode: 0})
      expect(await listRestricted()).toEqual(['events'])
      await send('GET', `/exchanges/${vhost}/events`)
    }
  })

  it('is refused if its exchange is listed under absent', async () => {
    await apply({...restrict('events'), exchanges: [{name: 'events', type: 'topic'}]})
    expect(await apply({...restrict('events'), rmqctl: {absent: {exchanges: [{name: 'events'}]}}})).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining('which is listed under absent'),
    })
  })
})
