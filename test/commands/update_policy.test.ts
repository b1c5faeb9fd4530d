import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'
import {createMessages, FakeBroker} from '../helpers/fake_broker.ts'
import {run} from '../helpers/run.ts'

const definition = {'max-length': 100, 'message-ttl': 60_000}
const policy = {vhost: '/', name: 'limit', pattern: '^orders', 'apply-to': 'queues', priority: 7, definition}

let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
  broker.policies.set('limit', policy)
})

const update = (...args: string[]) => run('update_policy', 'limit', ...args)

/** Runs an action just before the broker handles the nth matching request. */
function beforeRequest(request: RegExp, nth: number, action: () => void) {
  let count = 0
  broker.on(request, () => void (++count === nth && action()))
}

describe('update_policy', () => {
  it('keeps what is not named, and writes nothing the second time', async () => {
    const args = ['overflow=reject-publish', '--unset', 'message-ttl', '--unset', 'expires']
    expect(await update(...args)).toMatchObject({exitCode: 0, stderr: "Note: policy 'limit' has no key expires.\n"})
    expect(await update(...args)).toMatchObject({exitCode: 0, stdout: expect.stringContaining('nothing to change')})
    expect(broker.policies.get('limit')).toEqual({
      ...policy,
      definition: {'max-length': 100, overflow: 'reject-publish'},
    })
    expect(broker.writes).toEqual(['PUT /policies/limit'])
  })

  it('changes the pattern, the priority and apply-to', async () => {
    await update('--pattern', '', '--priority', '0', '--apply-to', 'all')
    expect(broker.policies.get('limit')).toEqual({...policy, pattern: '', priority: 0, 'apply-to': 'all'})
  })

  it.each([
    ['expires', '5', 5],
    ['dead-letter-routing-key', '404', '404'],
    ['dead-letter-routing-key', 'a=${env:HOME}', 'a=${env:HOME}'],
    ['dead-letter-exchange', '', ''],
    ['of-a-plugin', '["a",true]', ['a', true]],
  ])('reads %s=%s as %j', async (key, text, value) => {
    await update(`${key}=${text}`)
    expect(broker.policies.get('limit')?.definition).toEqual({...definition, [key]: value})
  })

  it('ignores a queue that is deleted while its size is measured', async () => {
    useFakeClock()
    broker.addQueue('orders.reply', createMessages(3))
    beforeRequest(/^GET \/queues\/orders.reply/, 1, () => broker.queues.delete('orders.reply'))
    expect(await update('max-length-bytes=5')).toMatchObject({exitCode: 0})
  })

  it('leaves the temporary policy of an interrupted apply alone', async () => {
    broker.policies.set('rmqctl-stand-in-1', {...policy, name: 'rmqctl-stand-in-1'})
    await update('max-length=200')
    expect(broker.writes).toEqual(['PUT /policies/limit'])
  })

  it.each([
    ['limit', 64, 'specify a change'],
    ['limit {"max-length":1}', 64, 'write each key as key=value'],
    ['limit expires=1 --unset expires', 64, 'the key expires is specified twice'],
    ['limit priority=5', 64, 'change it with --priority'],
    ['limit --unset expires,message-ttl', 64, '--unset takes one key'],
    ['limit max-length=many', 65, 'max-length must be an integer.'],
    ['limit max-length=null', 65, '--unset max-length'],
    ['limit --apply-to queue', 65, 'apply-to must be one of'],
    ['limit --pattern (', 65, 'pattern '],
    ['limit --unset max-length --unset message-ttl', 65, 'delete it with clear_policy'],
    ['limits expires=1', 65, "there is no policy 'limits' in vhost '/': did you mean 'limit'?"],
  ])('refuses %s with %i', async (line, exitCode, message) => {
    const outcome = await run('update_policy', ...line.split(' '))
    expect(outcome).toMatchObject({exitCode, stderr: expect.stringContaining(message)})
    expect(broker.writes).toEqual([])
  })

  it('needs --allow-data-loss to drop messages, and reports it in a dry run', async () => {
    broker.addQueue('orders', createMessages(10))
    const stdout = expect.stringMatching(/Risk of message loss:.* queue orders: loses /s)
    const stderr = expect.stringContaining('the plan needs --allow-data-loss')
    expect(await update('max-length=3', '--dry-run')).toMatchObject({exitCode: 2, stdout, stderr})
    expect(await update('max-length=3')).toMatchObject({exitCode: 2, stdout, stderr})
    expect(broker.writes).toEqual([])
    expect(await update('max-length=3', '--allow-data-loss')).toMatchObject({exitCode: 0})
  })

  const excessNote = 'Note: the new length limit dead-letters the oldest messages of "orders" in vhost "/".\n'
  it.each([
    ['classic', 3, excessNote],
    ['classic', 10, ''],
    ['quorum', 3, excessNote],
    ['quorum', 10, ''],
  ])('names a %s queue of 10 messages if a limit of %i dead-letters some', async (type, limit, stderr) => {
    const route = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'parked'}
    broker.addQueue('orders', createMessages(10), {...route, 'x-queue-type': type})
    broker.addQueue('parked')
    expect(await update(`max-length=${limit}`)).toMatchObject({exitCode: 0, stderr})
  })

  it.each([
    ['default', 2],
    ['never', 0],
  ])('for a federated exchange with the cleanup mode %s, exits with %i', async (mode, exitCode) => {
    broker.policies.set('limit', {...policy, 'apply-to': 'exchanges', definition: {'federation-upstream': 'eu'}})
    broker.addExchange('orders', 'topic', {policy: 'limit'})
    const value = {uri: 'amqp://', 'resource-cleanup-mode': mode}
    broker.on(/^GET \/parameters/, () => [200, [{vhost: '/', component: 'federation-upstream', name: 'eu', value}]])
    expect(await update('--priority', '8')).toMatchObject({exitCode})
  })

  it('counts the messages again before it writes', async () => {
    const {messages} = broker.addQueue('orders')
    // The command looks for interrupted runs after it has planned.
    beforeRequest(/^GET \/global-parameters/, 1, () => messages.push(...createMessages(10)))
    expect(await update('max-length=3')).toMatchObject({exitCode: 2, stdout: expect.stringContaining('would now lose')})
    expect(broker.writes).toEqual([])
  })

  it('lists only the names of queues if the policy matches none', async () => {
    broker.addQueue('unrelated')
    broker.policies.set('limit', {...policy, pattern: '^nothing$', 'apply-to': 'queues'})
    expect(await update('max-length=1')).toMatchObject({exitCode: 0})
    // For the plan, and immediately before the change.
    expect(broker.requests.filter((each) => /^GET \/(queues|exchanges|bindings)/.test(each))).toEqual([
      'GET /queues',
      'GET /queues',
    ])
  })

  it.each([2, 3, 4, 5])('does not revert a change that someone makes before read %i', async (nth) => {
    broker.addQueue('orders')
    beforeRequest(/^GET \/policies/, nth, () => broker.policies.set('limit', {...policy, priority: 8}))
    expect(await update('max-length=200')).toMatchObject({exitCode: 2})
    expect(broker.writes).toEqual([])
  })
})

describe('update_policy among many queues', () => {
  const addUnrelatedQueues = () => {
    for (let index = 0; index < 30; index++) broker.addQueue(`other.${index}`, createMessages(1))
  }
  const deadLetterTo = (queue: string) => ({'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': queue})

  it('lists the queues twice, and queries only those that match', async () => {
    addUnrelatedQueues()
    broker.addQueue('orders', createMessages(3))
    expect(await update('max-length=200')).toMatchObject({exitCode: 0})
    const requests = broker.requests.filter((request) => request.startsWith('GET /queues'))
    expect(requests).toEqual(['GET /queues', 'GET /queues/orders', 'GET /queues', 'GET /queues/orders'])
  })

  it('refuses if messages arrive after the plan', async () => {
    addUnrelatedQueues()
    const {messages} = broker.addQueue('orders')
    beforeRequest(/^GET \/queues$/, 2, () => messages.push(...createMessages(3)))
    expect(await update('max-length=1')).toMatchObject({exitCode: 2})
    expect(broker.writes).toEqual([])
  })

  it.each([
    ['has room', 0, 'max-length=1', {}, {}],
    ['is full', 2, 'max-length=1', {'x-max-length': 2}, {}],
    ['is down', 2, 'max-length=1', {}, {state: 'down'}],
    ['gets nothing, and a source is rejected', 2, 'max-length=1 overflow=reject-publish', {}, {}],
  ])('plans as among few if the dead-letter queue %s', async (_, exitCode, change, args, overrides) => {
    useFakeClock()
    broker.addQueue('source', createMessages(4), {...deadLetterTo('orders'), 'x-message-ttl': 5000})
    broker.addQueue('orders', createMessages(3), deadLetterTo('dead'))
    broker.addQueue('dead', createMessages(2), args).overrides = overrides
    const plan = () => update(...change.split(' '), '--dry-run', '--formatter', 'json')
    const expected = await plan()
    addUnrelatedQueues()
    expect(await plan()).toEqual({...expected, exitCode})
  })
})
