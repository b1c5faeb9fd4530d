import {existsSync, readFileSync, symlinkSync} from 'node:fs'
import {beforeEach, describe, expect, it} from 'vitest'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {captureRecoveryFiles, captureShutdownHooks} from '../../../helpers/early_exit.ts'
import {accessRefused, createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {runAs, withStreams} from '../../../helpers/run.ts'
import {writeTemporaryFile} from '../../../helpers/stub_broker.ts'

mockNetwork()

let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
  broker.addQueue('orders', createMessages(2))
})

const admin = (line: string) => runAs('rabbitmqadmin', {HOME: '/nonexistent'}, ...line.split(' '))

describe('rabbitmqadmin', () => {
  it.each([
    [
      'table',
      '+--------+----------+\n|  name  | messages |\n+--------+----------+\n| orders | 2        |\n+--------+----------+\n',
    ],
    ['tsv', 'name\tmessages\norders\t2\n'],
    ['kvp', 'name="orders" messages="2"\n'],
    ['bash', 'orders\n'],
  ])('lists queues as %s', async (format, stdout) => {
    expect(await admin(`-f ${format} list queues name messages`)).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('declares and deletes a queue', async () => {
    const declared = await admin('declare queue name=mails queue_type=quorum arguments={"x-max-length":5}')
    expect(declared).toEqual({exitCode: 0, stdout: 'queue declared\n', stderr: ''})
    expect(broker.queues.get('mails')?.arguments).toEqual({'x-queue-type': 'quorum', 'x-max-length': 5})
    expect(await admin('delete queue name=mails')).toEqual({exitCode: 0, stdout: 'queue deleted\n', stderr: ''})
    expect([...broker.queues.keys()]).toEqual(['orders'])
  })

  it('warns on a terminal if the response to a topic binding is lost', async () => {
    broker.addExchange('events', 'topic')
    broker.on(/^POST \/bindings/, () => [504, {}])
    const args = ['declare', 'binding', 'source=events', 'destination=orders', 'routing_key=paid']
    const outcome = await withStreams({stderr: {isTTY: true}}).runAs('rabbitmqadmin', {}, ...args)
    const warning = "Warning: check that 'events' in vhost '/' routes the key 'paid'"
    expect(outcome).toMatchObject({exitCode: 1, stderr: expect.stringContaining(warning)})
  })

  it('publishes a message, and reports if it is unroutable', async () => {
    expect((await admin('publish routing_key=orders payload=m3')).stdout).toBe('Message published\n')
    expect((await admin('publish routing_key=other payload=m4')).stdout).toBe('Message published but NOT routed\n')
    expect(broker.getPayloads('orders')).toEqual(['m1', 'm2', 'm3'])
  })

  it('gets a message, and removes it only on request', async () => {
    expect((await admin('-f kvp get queue=orders')).stdout).toContain('payload="m1"')
    expect(broker.getPayloads('orders')).toEqual(['m1', 'm2'])
    expect((await admin('-f kvp get queue=orders ackmode=ack_requeue_false')).stdout).toContain('payload="m1"')
    expect(broker.getPayloads('orders')).toEqual(['m2'])
  })

  it.each([
    ['ack_requeue_true', 'requeued'],
    ['reject_requeue_true', 'requeued'],
    ['ack_requeue_false', 'removed'],
    ['reject_requeue_false', 'dead-lettered or dropped'],
  ])('reports what became of the messages if a get with %s fails with an empty 500', async (ackmode, outcome) => {
    broker.on(/^POST /, () => [500, ''])
    const stderr = expect.stringContaining(`has probably ${outcome} up to 2 messages of 'orders'`)
    expect(await admin(`get queue=orders count=2 ackmode=${ackmode}`)).toMatchObject({exitCode: 1, stderr})
  })

  it.each([
    ['-f bogus get queue=orders ackmode=ack_requeue_false', 'Format bogus not recognised'],
    ['declare queue', 'mandatory argument "name" is required'],
    ['delete bogus name=x', 'Type bogus not recognised'],
  ])('refuses %s before any change', async (line, reason) => {
    expect(await admin(line)).toMatchObject({exitCode: 1, stderr: expect.stringContaining(reason)})
    expect(broker.writes).toEqual([])
  })

  it.each([
    ['declare queue name=mails queue_type=quorum', 'quorum queues'],
    ['declare vhost name=web default_queue_type=quorum', 'a default queue type'],
    ['declare policy name=p pattern=a definition={"overflow":"reject-publish"}', 'the overflow behaviour'],
    ['get queue=orders ackmode=reject_requeue_false', 'support for rejecting messages'],
    ['import FILE', 'topic permissions'],
  ])('refuses %s on 3.6, which would ignore a part of it', async (line, feature) => {
    broker.on(/^GET \/overview/, () => [200, {node: 'rabbit@one', rabbitmq_version: '3.6.15'}])
    const stderr = expect.stringContaining(`RabbitMQ 3.6.15 does not have ${feature}`)
    const file = writeDefinitionsFile('{"topic_permissions": [{"user": "web"}]}')
    expect(await admin(line.replace('FILE', file))).toMatchObject({exitCode: 1, stderr})
    expect(broker.writes).toEqual([])
  })

  it('takes the value of a repeated key that the Python script would store', async () => {
    const definition = '{"max-length":9,"max-length":1}'
    await admin(`declare policy name=last pattern=a definition=${definition}`)
    await admin(
      `import ${writeDefinitionsFile(`{"policies":[{"vhost":"/","name":"first","definition":${definition}}]}`)}`,
    )
    expect([...broker.policies.values()]).toMatchObject([
      {definition: {'max-length': 1}},
      {definition: {'max-length': 9}},
    ])
  })

  it('exits with 1 if the broker refuses access', async () => {
    broker.on(/^DELETE /, () => accessRefused)
    expect(await admin('delete queue name=orders')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('Access refused'),
    })
  })
})

describe('rabbitmqadmin get', () => {
  const remove = 'get queue=orders ackmode=ack_requeue_false'

  it.each([
    ['4.2.5', 'ackmode=ack_requeue_ture'],
    ['4.2.5', 'ackmode=ack_requeue_false count=2 payload_file=FILE'],
    ['3.6.15', 'ackmode=reject_requeue_false'],
  ])('fetches nothing on %s with %s', async (version, args) => {
    broker = new FakeBroker(version)
    expect(await admin(`get queue=orders ${args.replace('FILE', writeTemporaryFile('payload', ''))}`)).toMatchObject({
      exitCode: 1,
    })
    expect(broker.writes).toEqual([])
  })

  it('saves the removed message if it is interrupted', async () => {
    const [interrupt, readRecovered] = [captureShutdownHooks(), captureRecoveryFiles()]
    broker.on(/^POST /, () => void interrupt())
    // A real signal would end the process, so that no exit code would contradict the report.
    await expect(admin(remove)).rejects.toThrow('The output may be missing 1 message')
    expect(readRecovered()).toEqual(['m1'])
  })

  it('saves the removed message if the output cannot be flushed', async () => {
    const readRecovered = captureRecoveryFiles()
    const stdout = {
      isTTY: false,
      write(text: string) {
        if (text === '') throw new Error('The output is gone.')
      },
    }
    await withStreams({stdout}).runAs('rabbitmqadmin', {}, ...remove.split(' '))
    expect(readRecovered()).toEqual(['m1'])
  })

  it.each(['earlier', ''])('leaves a payload file with %j as it is if the queue is empty', async (content) => {
    const file = writeTemporaryFile('payload', content)
    broker.addQueue('orders')
    for (const path of [file, `${file}.new`]) await admin(`${remove} payload_file=${path}`)
    expect([file, `${file}.new`].map(existsSync)).toEqual([true, false])
    expect(readFileSync(file, 'utf8')).toBe(content)
  })

  it('writes a payload to a device, and does not delete it', async () => {
    const link = `${writeTemporaryFile('payload', '')}.link`
    symlinkSync('/dev/null', link)
    const {exitCode} = await admin(`get queue=orders payload_file=${link}`)
    expect([exitCode, existsSync(link)]).toEqual([0, true])
  })
})
