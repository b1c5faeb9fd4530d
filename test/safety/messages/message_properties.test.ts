import {mkdtempSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {dirname, join} from 'node:path'
import {describe, expect, onTestFinished} from 'vitest'

import {supports} from '../../../src/model/capabilities.ts'
import {callApi} from '../../helpers/broker/api.ts'
import {meetsMinVersion} from '../../helpers/broker/versions.ts'
import * as amqp10 from '../../helpers/live/amqp10_client.ts'
import {runUntil} from '../../helpers/live/interruptions.ts'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {
  drainQueue,
  fillQueue,
  fillQueueByExchange,
  publishBinaryId,
  rejectAll,
} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, evalErlang, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const {encodeBinary, encodeDescriptor, encodedNull, encodeList, encodeSmallUlong, encodeString, encodeSymbol} = amqp10
const encodeMap = (descriptor: number, ...entries: Buffer[]) => {
  const content = Buffer.concat(entries)
  return Buffer.concat([encodeDescriptor(descriptor), Buffer.from([0xc1, content.length + 1, entries.length]), content])
}
const encodeTime = (ms: number) => Buffer.from(`83${ms.toString(16).padStart(16, '0')}`, 'hex')

/** The encoded values of an AMQP 1.0 message. No two are alike. */
const fields = {
  annotation: encodeString('an annotation'),
  messageId: encodeSmallUlong(42),
  to: encodeString('an address'),
  subject: encodeString('a subject'),
  replyTo: encodeString('replies'),
  correlationId: encodeBinary('a binary ID'),
  contentType: encodeSymbol('text/plain'),
  absoluteExpiryTime: encodeTime(4_102_444_800_000),
  creationTime: encodeTime(1_700_000_000_123),
  groupId: encodeString('a group'),
  groupSequence: Buffer.from('7001020304', 'hex'),
  replyToGroupId: encodeString('a reply group'),
  stringProperty: encodeString('a string'),
  symbolProperty: encodeSymbol('a symbol'),
  timestampProperty: encodeTime(1_600_000_000_456),
  footer: encodeString('a checksum'),
}

/** What a move turns some of them into. */
const convertedFields = {
  messageId: encodeString('42'),
  replyTo: encodeString('/queues/replies'),
  correlationId: Buffer.concat([encodeSymbol('x-correlation-id'), fields.correlationId]),
  creationTime: encodeTime(1_700_000_000_000),
  symbolProperty: encodeString('a symbol'),
  timestampProperty: encodeTime(1_600_000_000_000),
}

const encodeMessage = (body: Buffer) => [
  encodeMap(0x72, encodeSymbol('x-note'), fields.annotation),
  encodeList(
    0x73,
    ...[fields.messageId, encodedNull, fields.to, fields.subject, fields.replyTo, fields.correlationId],
    ...[fields.contentType, encodedNull, fields.absoluteExpiryTime, fields.creationTime],
    ...[fields.groupId, fields.groupSequence, fields.replyToGroupId],
  ),
  encodeMap(
    0x74,
    ...Object.entries(fields).flatMap(([name, value]) =>
      name.endsWith('Property') ? [encodeString(name), value] : [],
    ),
  ),
  body,
  encodeMap(0x78, encodeSymbol('x-sum'), fields.footer),
]

/** Printable in Latin-1, so that the broker quotes it, and not UTF-8. */
const uuid = Buffer.from('\x98hunter2\xe9 hunter2', 'latin1')
const messageWithUuid = [encodeMap(0x74, encodeString('id'), uuid), encodeDescriptor(0x75), encodeBinary('a body')]

describe.skipIf(broker.version.startsWith('3.'))('AMQP 1.0 messages', () => {
  const connect = async (vhost: string) => {
    const socket = await amqp10.openAmqp10(broker.amqpPort, 'test', vhost)
    onTestFinished(() => void socket.destroy())
    return socket
  }
  const waitForClient = (segment: string) =>
    expect
      .poll(() => sendRequest(broker, 'GET', `/vhosts/${segment}/connections?columns=protocol`))
      .toContainEqual({protocol: 'AMQP 1-0'})

  const hasLocalShovels = isVersionAtLeast('4.2.1')
  const dropsUuids = meetsMinVersion('4.3.7', broker.version)
  const dataBody = Buffer.concat([encodeDescriptor(0x75), encodeBinary('a body')])
  const send = async (vhost: string, queue: string, message: Buffer[]) =>
    amqp10.sendAmqp10(await connect(vhost), `/queues/${queue}`, message)
  async function sendAndLeave(vhost: string, queue: string, message: Buffer[]) {
    const segment = encodeURIComponent(vhost)
    const socket = await connect(vhost)
    await amqp10.sendAmqp10(socket, `/queues/${queue}`, message)
    await waitForMessage(segment, queue)
    await waitForClient(segment)
    socket.destroy()
    await waitForNoClient(segment)
  }
  const waitForNoClient = (segment: string) =>
    expect.poll(() => sendRequest(broker, 'GET', `/vhosts/${segment}/connections`)).toEqual([])
  const waitForMessage = (segment: string, queue: string) =>
    expect
      .poll(() => sendRequest(broker, 'GET', `/queues/${segment}/${queue}?disable_stats=true&enable_queue_totals=true`))
      .toMatchObject({messages: 1})
  const receive = async (vhost: string, queue: string) => amqp10.receiveAmqp10(await connect(vhost), `/queues/${queue}`)
  const listFound = (message: Buffer, values: Record<string, Buffer>) =>
    Object.entries(values).flatMap(([name, value]) => (message.includes(value) ? [name] : []))
  const expectIntact = async (vhost: string, queue: string) =>
    expect(listFound(await receive(vhost, queue), fields)).toEqual(Object.keys(fields))

  const numbers = Array.from({length: 1200}, (_, index) => `${index}`)

  it.runIf(hasLocalShovels).for([
    {type: 'quorum', args: ['move_messages', 'from', 'to'], destination: 'to'},
    {
      type: 'classic',
      args: ['move_messages', 'from', 'to', '--header', 'stringProperty=a string'],
      destination: 'to',
    },
    {type: 'classic', args: ['convert_queues', '--yes', '--ignore-clients', 'from'], destination: 'from'},
  ])('arrive intact with $args', async ({type, args, destination}, {isolatedVhost}) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('from', '--type', type), declare('to')])
    // A conversion could not block a publisher that uses rmqctl's own user.
    await sendAndLeave(vhost, 'from', encodeMessage(dataBody))
    await connect(vhost)
    await waitForClient(segment)
    await fillQueueByExchange(broker, vhost, 'from', numbers.length, {headers: {stringProperty: 'a string'}})
    const {exitCode, stderr} = await rmqctl(...args)
    expect([exitCode, stderr.includes('AMQP 1.0')], stderr).toEqual([0, false])
    await expectIntact(vhost, destination)
    expect(await drainQueue(broker, vhost, destination)).toEqual(numbers)
  })

  it.runIf(hasLocalShovels)(
    'arrive intact with requeue_messages by a user with the lowest tag, where guest has no permissions',
    async ({isolatedVhost}) => {
      const {vhost, segment, declare} = isolatedVhost
      const deadLettering = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead'}
      await sendRequest(broker, 'PUT', `/queues/${segment}/work`, {durable: true, arguments: deadLettering})
      await declare('dead')
      await send(vhost, 'work', encodeMessage(dataBody))
      await waitForClient(segment)
      await rejectAll(broker, vhost, 'work', 1)
      await waitForMessage(segment, 'dead')
      const env = {RMQCTL_USERNAME: 'ö p@s/1', RMQCTL_PASSWORD: 's3cret'}
      const user = encodeURIComponent(env.RMQCTL_USERNAME)
      const all = {configure: '.*', write: '.*', read: '.*'}
      const tags = supports(broker.version, 'restrictedLocalUris') ? 'administrator' : 'policymaker,monitoring'
      await sendRequest(broker, 'PUT', `/users/${user}`, {password: 's3cret', tags})
      onTestFinished(() => sendRequest(broker, 'DELETE', `/users/${user}`))
      await sendRequest(broker, 'PUT', `/permissions/${segment}/${user}`, all)
      await sendRequest(broker, 'DELETE', `/permissions/${segment}/guest`)
      const args = ['requeue_messages', '-p', vhost, '--yes', 'dead']
      const {exitCode, stderr} = await runRmqctl(broker, args, {...asRmqctl, env})
      expect(exitCode, stderr).toBe(0)
      await sendRequest(broker, 'PUT', `/permissions/${segment}/guest`, all)
      await expectIntact(vhost, 'work')
    },
  )

  it.runIf(hasLocalShovels)(
    'arrive intact, even with a UUID, if a conversion is resumed after their client has gone',
    async ({isolatedVhost}) => {
      const {vhost, segment, rmqctl, declare} = isolatedVhost
      await declare('q')
      await sendAndLeave(vhost, 'q', messageWithUuid)
      const socket = await connect(vhost)
      await waitForClient(segment)
      await runUntil(
        broker,
        ['convert_queues', '-p', vhost, '--yes', '--ignore-clients', 'q'],
        /^DELETE \/api\/queues\/[^/]+\/q\?/,
        (kill) => kill(),
      )
      socket.destroy()
      await waitForNoClient(segment)
      const {exitCode, stderr} = await rmqctl('convert_queues', '--yes', 'q')
      expect(exitCode, stderr).toBe(0)
      expect((await receive(vhost, 'q')).includes(uuid)).toBe(true)
    },
  )

  it.skipIf(hasLocalShovels)('are neither moved nor converted before 4.2.1', async ({isolatedVhost}) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('from'), declare('to')])
    await fillQueueByExchange(broker, vhost, 'from', 1)
    expect(await rmqctl('convert_queues', '--dry-run', 'from')).toMatchObject({exitCode: 0})
    expect(await rmqctl('move_messages', 'from', 'to')).toMatchObject({exitCode: 0})
    await send(vhost, 'from', encodeMessage(dataBody))
    await waitForClient(segment)
    for (const args of [
      ['move_messages', 'from', 'to'],
      ['requeue_messages', 'from'],
      ['convert_queues', '--yes', '--ignore-clients', 'from'],
    ]) {
      const {exitCode, stdout, stderr} = await rmqctl(...args)
      expect([exitCode, stdout + stderr]).toEqual([2, expect.stringContaining('would lose subject')])
    }
    await expectIntact(vhost, 'from')
  })

  it.for([
    {section: 'data', body: [dataBody], alsoKept: []},
    {section: 'amqp-value', body: [encodeDescriptor(0x77), encodeString('a body')], alsoKept: ['footer']},
  ])(
    'keep only some fields in a move after their client has gone, and a body of the type $section',
    async (test, {isolatedVhost}) => {
      const {vhost, rmqctl, declare} = isolatedVhost
      const body = Buffer.concat(test.body)
      await Promise.all(['from', 'to'].map((name) => declare(name)))
      await sendAndLeave(vhost, 'from', encodeMessage(body))
      expect(await rmqctl('move_messages', 'from', 'to')).toMatchObject({stdout: '1 message moved\n'})
      const moved = await receive(vhost, 'to')
      const unconverted = broker.version === '4.0.5' ? ['replyTo'] : []
      const kept = ['body', 'annotation', ...unconverted, 'correlationId', 'contentType', 'groupId', 'stringProperty']
      expect(listFound(moved, {body, ...fields})).toEqual([...kept, ...test.alsoKept])
      expect(listFound(moved, convertedFields)).toEqual(
        Object.keys(convertedFields).filter((name) => !unconverted.includes(name)),
      )
    },
  )

  it('are not removed by a backup, and make a copy inexact', async ({isolatedVhost}) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    await declare('q')
    await connect(vhost)
    await waitForClient(segment)
    const backUp = () => rmqctl('get_messages', '--remove', '--formatter', 'json_stream', 'q')
    expect(await backUp()).toMatchObject({exitCode: 0})
    await fillQueue(broker, vhost, 'q', 1)
    const stderr = expect.stringContaining(`vhost '${vhost}' has AMQP 1.0 clients`)
    expect(await backUp()).toMatchObject({exitCode: 2, stderr})
    const file = join(mkdtempSync(join(tmpdir(), 'rmqctl-test-')), 'copy.jsonl')
    expect(await rmqctl('get_messages', '--output-file', file, 'q')).toMatchObject({exitCode: 3, stderr})
    rmSync(dirname(file), {recursive: true})
    expect(await drainQueue(broker, vhost, 'q')).toEqual(['0'])
  })

  it.skipIf(dropsUuids)(
    'stop such a move if they have a UUID as an application property, which is not printed',
    async ({isolatedVhost}) => {
      const {vhost, rmqctl, declare} = isolatedVhost
      await Promise.all([declare('from'), declare('to')])
      await sendAndLeave(vhost, 'from', messageWithUuid)
      const {exitCode, stderr} = await rmqctl('move_messages', 'from', 'to')
      expect(exitCode, stderr).toBe(3)
      expect(stderr).not.toContain('hunter2')
      expect((await receive(vhost, 'from')).includes(uuid)).toBe(true)
    },
  )

  it.runIf(dropsUuids)('lose a UUID as an application property in such a move', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('from'), declare('to')])
    await sendAndLeave(vhost, 'from', messageWithUuid)
    expect(await rmqctl('move_messages', 'from', 'to')).toMatchObject({exitCode: 0})
    const moved = await receive(vhost, 'to')
    expect([moved.includes('a body'), moved.includes(uuid)]).toEqual([true, false])
  })

  it.runIf(broker.version === '4.2.5')(
    'break the listing of shovels with a UUID, but not doctor',
    async ({isolatedVhost}) => {
      const {vhost, segment, rmqctl, declare} = isolatedVhost
      await Promise.all([declare('from'), declare('to')])
      await amqp10.sendAmqp10(await connect(vhost), '/queues/from', messageWithUuid)
      await rmqctl('declare_shovel', 'crashing', '--src-queue', 'from', '--dest-queue', 'to')
      await expect.poll(async () => (await callApi(broker, 'GET', `/shovels/${segment}`)).status).toBe(500)
      // The shovel is `starting` for a moment every five seconds, which doctor waits out.
      const {stdout} = await rmqctl('doctor')
      expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(/crashing.* may not be running: the broker fails to list/)
    },
  )

  it.runIf(isVersionAtLeast('4.2.5'))(
    'need a local shovel, which has no prefetch count, and logs in as guest by default',
    async ({isolatedVhost}) => {
      const {vhost, segment, declare} = isolatedVhost
      await declare('from')
      const uri = `amqp:///${segment}`
      const ends = {'src-protocol': 'local', 'src-uri': uri, 'dest-protocol': 'local', 'dest-uri': uri}
      const value = {...ends, 'src-queue': 'from', 'dest-queue': 'to', 'reconnect-delay': 0}
      const path = `/parameters/shovel/${segment}/local`
      expect((await callApi(broker, 'PUT', path, {value: {...value, 'src-prefetch-count': 1}})).status).toBe(400)

      // It logs in as guest, whoever declares it.
      await sendRequest(broker, 'DELETE', `/permissions/${segment}/guest`)
      await sendRequest(broker, 'POST', '/definitions', {
        parameters: [{vhost, component: 'shovel', name: 'local', value}],
      })
      const readStatus = () => evalErlang(broker, 'rabbit_shovel_status:status()')
      await expect.poll(async () => JSON.stringify(await readStatus())).toContain('failed to connect to source')
    },
  )
})

describe.concurrent('a correlation_id that is not UTF-8', () => {
  const failsGet = broker.version !== '3.10.8'

  it.skipIf(failsGet)('stops a backup, which would have replacement characters', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('q')
    await publishBinaryId(broker, vhost, 'q', 'binary')
    const outcome = await rmqctl('get_messages', '--remove', '--formatter=json_stream', 'q')
    expect(outcome).toMatchObject({exitCode: 65, stderr: expect.stringContaining('correlation_id may contain binary')})
    expect(await drainQueue(broker, vhost, 'q')).toEqual(['binary'])
  })

  it.runIf(failsGet).for([
    ['ack_requeue_true', ['0', '1', 'binary']],
    ['ack_requeue_false', []],
    ['reject_requeue_false', []],
  ])('fails a get after the broker has applied %s', async ([ackmode, remaining], {isolatedVhost}) => {
    const {vhost, segment, declare} = isolatedVhost
    await declare('q')
    await fillQueue(broker, vhost, 'q', 2)
    await publishBinaryId(broker, vhost, 'q', 'binary')
    const response = await callApi(broker, 'POST', `/queues/${segment}/q/get`, {count: 3, ackmode, encoding: 'auto'})
    expect(response.status).toBe(500)
    expect(await drainQueue(broker, vhost, 'q')).toEqual(remaining)
  })

  it.runIf(failsGet).for(['--remove', '--reject'])(
    'loses no message with get_messages %s',
    async (flag, {isolatedVhost}) => {
      const {vhost, rmqctl, declare} = isolatedVhost
      await declare('q')
      await fillQueue(broker, vhost, 'q', 5)
      await publishBinaryId(broker, vhost, 'q', 'binary')
      const flags = [flag, '--allow-data-loss', '--count=9', '--formatter=json_stream']
      const {exitCode, stdout, stderr} = await rmqctl('get_messages', ...flags, 'q')
      const printed = stdout.match(/(?<="payload":")\w+/g) ?? []
      expect([...printed, ...(await drainQueue(broker, vhost, 'q'))]).toEqual(['0', '1', '2', '3', '4', 'binary'])
      expect(stderr).toMatch(/3 messages were removed, then: .*requeued.*not UTF-8/s)
      expect(exitCode).toBe(69)
    },
  )

  it.runIf(failsGet)(
    'makes rabbitmqadmin get report the messages that it has removed',
    async ({isolatedVhost: {vhost, declare}}) => {
      await declare('q')
      await fillQueue(broker, vhost, 'q', 2)
      await publishBinaryId(broker, vhost, 'q', 'binary')
      const argv = [
        '--script-name',
        'rabbitmqadmin',
        '-V',
        vhost,
        'get',
        'queue=q',
        'count=3',
        'ackmode=ack_requeue_false',
      ]
      expect(await runRmqctl(broker, argv, asRmqctl)).toMatchObject({
        exitCode: 1,
        stderr: expect.stringMatching(/removed up to 3 messages of 'q'.*not UTF-8/),
      })
      expect(await drainQueue(broker, vhost, 'q')).toEqual([])
    },
  )

  it('does not strand messages in the temporary queue of a conversion', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare, namesOf} = isolatedVhost
    await declare('q')
    await publishBinaryId(broker, vhost, 'q', 'binary')
    await fillQueue(broker, vhost, 'q', 2)
    expect(await rmqctl('convert_queues', '--yes', 'q')).toMatchObject({exitCode: 0})
    expect(await namesOf('queues')).toEqual(['q'])
    expect(await drainQueue(broker, vhost, 'q')).toEqual(['binary', '0', '1'])
  })
})
