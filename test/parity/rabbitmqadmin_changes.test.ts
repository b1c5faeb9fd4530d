// @versions main

import {readFileSync, rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'

import amqp from 'amqplib'
import {afterAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {skipRedundantPrepare} from '../helpers/live/compare.ts'
import {emptyVhost} from '../helpers/live/empty_vhost.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {omitUndefinedQueueTypes} from '../helpers/live/state.ts'
import {
  expectSame,
  formatTitle,
  type RabbitmqadminCase,
  runRabbitmqadmin,
  runRmqctlAsRabbitmqadmin,
  workDirectory,
} from './rabbitmqadmin_script.ts'

/** 4.0 and 4.3 cannot say what is wrong in a virtual host whose name has non-ASCII characters, nor export it. */
const vhost = 'adm-a/b"c"'
const v = encodeURIComponent(vhost)
const others = ['adm-new', 'adm-other']
const users = ['adm-user', 'adm ü "new"']

const get = async (path: string) => (await callApi(broker, 'GET', path)).body
const put = (path: string, body: object) => callApi(broker, 'PUT', path, body)

async function clear(vhosts = [vhost, ...others]) {
  for (const name of vhosts) await callApi(broker, 'DELETE', `/vhosts/${encodeURIComponent(name)}`)
  for (const name of users) await callApi(broker, 'DELETE', `/users/${encodeURIComponent(name)}`)
}

async function prepare() {
  await clear(others)
  await put(`/vhosts/${v}`, {description: 'of the tests', tags: 'adm', tracing: false})
  await put(`/permissions/${v}/guest`, {configure: '.*', write: '.*', read: '.*'})
  await emptyVhost(broker, vhost)
  await put('/users/adm-user', {password: 's3cret', tags: 'monitoring'})
  await put(`/permissions/${v}/adm-user`, {configure: '', write: '', read: '.*'})
  await put(`/queues/${v}/orders`, {durable: true})
  await put(`/queues/${v}/a%2Fb%20%C3%A4`, {durable: true})
  await put(`/exchanges/${v}/events`, {type: 'topic', durable: true})
  await callApi(broker, 'POST', `/bindings/${v}/e/events/q/orders`, {routing_key: 'a.b'})
  await put(`/policies/${v}/limit`, {pattern: 'x', definition: {'max-length': 5}})
  await put(`/operator-policies/${v}/limit`, {pattern: 'x', definition: {'max-length': 5}})
  await put(`/parameters/federation-upstream/${v}/up`, {value: {uri: 'amqp://'}})
  await put(`/vhost-limits/${v}/max-queues`, {value: 100})
  for (const payload of ['one', 'two', 'three']) {
    const message = {properties: {}, routing_key: 'orders', payload, payload_encoding: 'string'}
    await callApi(broker, 'POST', `/exchanges/${v}/amq.default/publish`, message)
  }
}

type Item = Record<string, unknown>

/** Queries the queues themselves, since the counts of the API lag behind a change. */
async function countMessages() {
  const queues = (await get(`/queues/${v}?columns=name&disable_stats=true`)) as {name: string}[]
  const connection = await amqp.connect(`${broker.amqpUrl}/${v}`)
  const channel = await connection.createChannel()
  const counts: Record<string, number> = {}
  for (const {name} of queues) counts[name] = (await channel.checkQueue(name)).messageCount
  await connection.close()
  return counts
}

/** Reads everything that a command may have changed. Hashes of passwords have a salt, so their user logs in instead. */
async function state() {
  const definitions: Record<string, Item[]> = omitUndefinedQueueTypes(await get('/definitions'))
  const isTestObject = (item: Item) => [item.vhost, item.name, item.user].some((name) => String(name).startsWith('adm'))
  const kept = Object.entries(definitions).filter(([, items]) => Array.isArray(items))
  const loggedIn = await Promise.all(
    users.map((username) => callApi({...broker, username, password: 'hunter2'}, 'GET', '/whoami')),
  )
  const vhosts = (await get('/vhosts')) as Item[]
  return {
    definitions: Object.fromEntries(
      kept.map(([category, items]) => [
        category,
        items.filter(isTestObject).map(({password_hash: hash, ...item}) => ({...item, ...(hash === '' && {hash})})),
      ]),
    ),
    loggedIn: loggedIn.map(({status}) => status),
    messages: await countMessages(),
    vhosts: vhosts
      .filter(isTestObject)
      .map(({name, description, tags, tracing}) => ({name, description, tags, tracing})),
  }
}

const file = (name: string, text: string) => {
  writeFileSync(join(workDirectory, name), text)
  return join(workDirectory, name)
}
const inVhost = (...args: string[]) => ({args: ['-V', vhost, ...args]})
const definitions = JSON.stringify({queues: [{name: 'imported', durable: true, auto_delete: false, arguments: {}}]})

const cases: RabbitmqadminCase[] = [
  inVhost('declare', 'queue', 'name=new'),
  inVhost('declare', 'queue', 'name=ä/b "c"', 'auto_delete=true'),
  inVhost('declare', 'queue', 'name=new', 'durable=false'),
  inVhost('declare', 'queue', 'name=new', 'arguments={"x-max-length":10,"x-note":"ä"}'),
  inVhost('declare', 'queue', 'name=new', 'queue_type=quorum'),
  inVhost('declare', 'queue', 'name=new', 'queue_type=quorum', 'arguments={"x-max-length":10}'),
  inVhost('declare', 'queue', 'name=new', 'queue_type=nonsense'),
  inVhost('declare', 'queue', 'name=new', 'durable=perhaps'),
  inVhost('declare', 'queue', 'name=orders'),
  inVhost('declare', 'queue', 'name=orders', 'durable=false'),
  inVhost('-q', 'declare', 'queue', 'name=new'),
  inVhost('declare', 'exchange', 'name=new', 'type=fanout'),
  inVhost('declare', 'exchange', 'name=new', 'type=direct', 'durable=false', 'auto_delete=true', 'internal=true'),
  inVhost('declare', 'exchange', 'name=new', 'type=topic', 'arguments={"alternate-exchange":"events"}'),
  inVhost('declare', 'exchange', 'name=events', 'type=fanout'),
  inVhost('declare', 'exchange', 'name=new', 'type=nonsense'),
  inVhost('declare', 'exchange', 'name=amq.new', 'type=topic'),
  inVhost('declare', 'binding', 'source=events', 'destination=orders'),
  inVhost('declare', 'binding', 'source=events', 'destination=a/b ä', 'routing_key=a.#', 'arguments={"x":1}'),
  inVhost('declare', 'binding', 'source=events', 'destination=amq.fanout', 'destination_type=exchange'),
  inVhost('declare', 'binding', 'source=events', 'destination=nowhere'),
  inVhost('declare', 'binding', 'source=nowhere', 'destination=orders'),
  inVhost('declare', 'policy', 'name=new', 'pattern=^a', 'definition={"max-length":3}'),
  inVhost(
    'declare',
    'policy',
    'name=new',
    'pattern=^a',
    'definition={"max-length":3}',
    'priority=7',
    'apply-to=queues',
  ),
  inVhost('declare', 'policy', 'name=limit', 'pattern=y', 'definition={"expires":60000}'),
  inVhost('declare', 'policy', 'name=new', 'pattern=(', 'definition={"max-length":3}'),
  inVhost('declare', 'policy', 'name=new', 'pattern=a', 'definition={"nonsense":3}'),
  inVhost('declare', 'operator_policy', 'name=new', 'pattern=^a', 'definition={"max-length":3}', 'priority=1'),
  inVhost('declare', 'parameter', 'component=federation-upstream', 'name=new', 'value={"uri":"amqp://mq"}'),
  inVhost('declare', 'parameter', 'component=nonsense', 'name=new', 'value=1'),
  {args: ['declare', 'vhost_limit', `vhost=${vhost}`, 'name=max-connections', 'value=5']},
  {args: ['declare', 'vhost_limit', `vhost=${vhost}`, 'name=nonsense', 'value=5']},
  {args: ['declare', 'vhost', 'name=adm-new']},
  {args: ['declare', 'vhost', 'name=adm-new', 'tracing=true']},
  {args: ['declare', 'vhost', 'name=adm-other', 'tracing=true']},
  {args: ['declare', 'vhost', 'name=adm-other']},
  {args: ['declare', 'user', 'name=adm ü "new"', 'password=hunter2', 'tags=administrator']},
  {args: ['declare', 'user', 'name=adm-user', 'password=hunter2', 'tags=']},
  {args: ['declare', 'user', 'name=adm-user', 'password_hash=', 'tags=policymaker,management']},
  {args: ['declare', 'permission', `vhost=${vhost}`, 'user=adm-user', 'configure=^a', 'write=.*', 'read=']},
  {
    args: ['declare', 'permission', `vhost=${vhost}`, 'user=adm-user', 'configure=(', 'write=.*', 'read='],
    differs: {reason: 'rabbitmqadmin prints text as lists of numbers', stderr: /^\*\*\* invalid_regexp: "\("/},
  },
  {args: ['declare', 'permission', `vhost=${vhost}`, 'user=nobody', 'configure=', 'write=.*', 'read=']},
  {args: ['declare', 'permission', 'vhost=nowhere', 'user=guest', 'configure=', 'write=.*', 'read=']},

  inVhost('delete', 'queue', 'name=orders'),
  inVhost('delete', 'queue', 'name=a/b ä'),
  inVhost('delete', 'queue', 'name=nowhere'),
  inVhost('delete', 'exchange', 'name=events'),
  inVhost('delete', 'exchange', 'name=nowhere'),
  inVhost('delete', 'exchange', 'name=amq.direct'),
  inVhost('delete', 'binding', 'source=events', 'destination_type=queue', 'destination=orders', 'properties_key=a.b'),
  inVhost('delete', 'binding', 'source=events', 'destination_type=queue', 'destination=orders'),
  inVhost('delete', 'policy', 'name=limit'),
  inVhost('delete', 'policy', 'name=nowhere'),
  inVhost('delete', 'operator_policy', 'name=limit'),
  inVhost('delete', 'parameter', 'component=federation-upstream', 'name=up'),
  inVhost('delete', 'parameter', 'component=federation-upstream', 'name=nowhere'),
  {args: ['delete', 'vhost_limit', `vhost=${vhost}`, 'name=max-queues']},
  {args: ['delete', 'vhost', 'name=adm-other']},
  {args: ['delete', 'vhost', 'name=adm-new']},
  {args: ['delete', 'user', 'name=adm-user']},
  {args: ['delete', 'user', 'name=nobody']},
  {args: ['delete', 'permission', `vhost=${vhost}`, 'user=adm-user']},
  {args: ['delete', 'permission', `vhost=${vhost}`, 'user=nobody']},

  inVhost('purge', 'queue', 'name=orders'),
  inVhost('-q', 'purge', 'queue', 'name=a/b ä'),
  inVhost('purge', 'queue', 'name=nowhere'),
  inVhost('close', 'connection', 'name=nowhere'),

  inVhost('publish', 'routing_key=orders', 'payload=hi'),
  inVhost(
    'publish',
    'exchange=events',
    'routing_key=a.b',
    'payload=ä "b"',
    'properties={"delivery_mode":2,"priority":3}',
  ),
  inVhost('publish', 'exchange=events', 'routing_key=nowhere', 'payload=hi'),
  inVhost('publish', 'exchange=nowhere', 'routing_key=orders', 'payload=hi'),
  inVhost('publish', 'routing_key=orders', 'payload=aGk=', 'payload_encoding=base64'),
  {...inVhost('publish', 'routing_key=orders'), stdin: 'from\nstdin ä'},
  {...inVhost('publish', 'routing_key=orders', 'payload='), stdin: 'not read'},
  inVhost('get', 'queue=orders'),
  inVhost('get', 'queue=orders', 'count=5'),
  inVhost('get', 'queue=orders', 'count=2', 'ackmode=ack_requeue_false'),
  inVhost('-f', 'kvp', 'get', 'queue=orders', 'ackmode=reject_requeue_false'),
  inVhost('-f', 'tsv', 'get', 'queue=orders', 'ackmode=reject_requeue_true'),
  inVhost('-f', 'raw_json', 'get', 'queue=orders', 'encoding=base64'),
  inVhost('-f', 'long', '-d', '2', 'get', 'queue=orders'),
  inVhost('get', 'queue=a/b ä'),
  inVhost('-q', 'get', 'queue=a/b ä'),
  inVhost('get', 'queue=nowhere'),
  inVhost('get', 'queue=orders', 'count=many'),
  {
    ...inVhost('get', 'queue=orders', 'ackmode=nonsense'),
    differs: {
      reason: 'older versions do not validate ackmode',
      on: ['3.10.8', '4.0.5'],
      stderr: /^\*\*\* Invalid ackmode value: nonsense\. /,
    },
  },
  {
    ...inVhost('-f', 'nonsense', 'get', 'queue=orders', 'ackmode=ack_requeue_false'),
    differs: {reason: 'rabbitmqadmin prints a stack trace', stderr: /^\nERROR: Format nonsense not recognised\n/},
  },
  {
    ...inVhost('get', 'queue=a/b ä', `payload_file=${join(workDirectory, 'none')}`),
    differs: {
      reason: 'rabbitmqadmin prints a stack trace',
      stderr: /^\*\*\* The queue is empty: no file was written\./,
    },
  },
  inVhost('get', 'queue=orders', `payload_file=${join(workDirectory, 'payload')}`),
  inVhost('get', 'queue=orders', 'count=2', `payload_file=${join(workDirectory, 'payload')}`),
  {args: ['-V', vhost, 'import', file('definitions.json', definitions)]},
  {args: ['-V', vhost, '-q', 'import', file('definitions.json', definitions)]},
  {
    args: ['import', file('refused.json', '{"queues":[{"name":"x"}]}')],
    differs: {
      reason: 'rmqctl parses the file before uploading it',
      stderr: /^\*\*\* nothing was changed: .* have no vhost/,
    },
  },
  {
    args: ['import', file('broken.json', '{"users":')],
    differs: {reason: 'rmqctl parses the file before uploading it', stderr: /^\*\*\* The file \S+ is not valid JSON\./},
  },
]

/** Cases in which rabbitmqadmin loses or removes data. */
const loses = /nonsense .*ack_requeue_false/

afterAll(() => clear())

describe('rabbitmqadmin changes', () => {
  const stage = skipRedundantPrepare({prepare, state})
  it.each(cases.map((each) => [formatTitle(each), each] as const))('%s', async (title, each) => {
    // A message that was read once looks different the next time, although the state is the same.
    const restore = each.args.includes('get') ? prepare : stage.prepare
    const reset = async () => {
      await restore()
      // Creating a virtual host is slow, and few cases need a second one.
      if (each.args.includes('name=adm-other')) await put('/vhosts/adm-other', {})
    }
    await reset()
    const [expected, left] = [await runRabbitmqadmin(broker, each), await stage.state()]
    await reset()
    const before = await state()
    const [actual, actualState] = [await runRmqctlAsRabbitmqadmin(broker, each), await stage.state()]
    expectSame(each, actual, expected)
    expect(actualState).toEqual(loses.test(title) ? before : left)
  })

  it('export', async () => {
    await prepare()
    const line = {args: ['-V', vhost, 'export', 'exported.json']}
    const path = join(workDirectory, 'exported.json')
    const expected = await runRabbitmqadmin(broker, line)
    const expectedResult = JSON.parse(readFileSync(path, 'utf8'))
    rmSync(path)
    const actual = await runRmqctlAsRabbitmqadmin(broker, {args: ['-V', vhost, 'export', path]})
    expect(actual).toEqual({...expected, stdout: expected.stdout.replace('"exported.json"', `"${path}"`)})
    expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual(expectedResult)
  })

  it('writes the same payload to a file', async () => {
    const path = join(workDirectory, 'payload')
    await prepare()
    const line = inVhost('get', 'queue=orders', `payload_file=${path}`)
    const read = async (run: typeof runRmqctlAsRabbitmqadmin) => {
      rmSync(path, {force: true})
      await run(broker, line)
      return readFileSync(path, 'utf8')
    }
    expect([await read(runRabbitmqadmin), await read(runRmqctlAsRabbitmqadmin)]).toEqual(['one', 'one'])
  })

  it('keeps the description and the tags of a virtual host', async () => {
    await prepare()
    await runRmqctlAsRabbitmqadmin(broker, {args: ['declare', 'vhost', `name=${vhost}`, 'tracing=true']})
    const found = await get(`/vhosts/${v}`)
    expect(found).toMatchObject({tracing: true, description: 'of the tests', tags: ['adm']})
  })
})
