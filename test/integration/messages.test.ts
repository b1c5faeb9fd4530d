import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const vhost = 'messages/1'
const v = encodeURIComponent(vhost)
const directory = mkdtempSync(join(tmpdir(), 'messages-'))

beforeAll(async () => {
  await callApi(broker, 'PUT', `/vhosts/${v}`, {})
  await callApi(broker, 'PUT', `/permissions/${v}/guest`, {configure: '.*', write: '.*', read: '.*'})
})
afterAll(async () => {
  await callApi(broker, 'DELETE', `/vhosts/${v}`)
  rmSync(directory, {recursive: true})
})

const rmqctl = (args: string[], stdin?: string) =>
  runRmqctl(broker, ['-q', '-p', vhost, ...args], {...asRmqctl, ...(stdin !== undefined && {stdin})})
const declare = (name: string, type = 'classic') => rmqctl(['declare_queue', '--type', type, name])
const linesOf = (text: string) =>
  text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line))

/** Messages with every property and with payloads of all bytes. */
const sampleMessages = Array.from({length: 200}, (_, at) => {
  const bytes = Buffer.from(Array.from({length: at % 40}, (_, i) => (at * 7 + i * 31) % 256))
  return {
    exchange: '',
    routing_key: 'first',
    payload: bytes.toString('base64'),
    payload_encoding: 'base64',
    properties: {
      ...{
        content_type: 'text/ä',
        content_encoding: 'x',
        delivery_mode: 1 + (at % 2),
        priority: at % 10,
        correlation_id: `${at}`,
      },
      ...{
        reply_to: 'r',
        expiration: '6000000',
        message_id: 'm',
        timestamp: 1_700_000_000 + at,
        type: 't',
        user_id: 'guest',
      },
      ...{
        app_id: 'a',
        cluster_id: 'c',
        headers: {at, half: at + 0.5, text: 'ä"', yes: true, list: [1, 'a'], table: {b: at}},
      },
    },
  }
})

describe('publish_message and get_messages', () => {
  it('transfer 200 messages between queues unchanged', async () => {
    await Promise.all([declare('first'), declare('second')])
    const all = sampleMessages.map((message) => JSON.stringify(message)).join('\n')
    expect(await rmqctl(['publish_message', '--from', '-'], all)).toMatchObject({
      exitCode: 0,
      stdout: '200 messages published\n',
    })
    const get = ['get_messages', '--count', '200', '--formatter', 'json_stream']
    // A client cannot tell whether 0.5 is a decimal, but the test can.
    const before = await rmqctl([...get, '--remove', '--allow-data-loss', 'first'])
    await rmqctl(['publish_message', '--from', '-', '--routing-key', 'second'], before.stdout)
    const [one, other] = [before, await rmqctl([...get, 'second'])].map(({stdout}) => linesOf(stdout))
    expect(one).toHaveLength(200)
    expect(other?.map((message) => ({...message, routing_key: 'first', queue: 'first'}))).toEqual(one)
    const bytes = ({payload, payload_encoding}: {payload: string; payload_encoding: string}) =>
      Buffer.from(payload, payload_encoding === 'base64' ? 'base64' : 'utf8').toString('base64')
    expect(one?.map(bytes)).toEqual(sampleMessages.map(({payload}) => payload))
  })

  it('keep the messages where they are, unless they are to be removed', async () => {
    await declare('kept')
    expect(await rmqctl(['publish_message', '--each-line', '-', '--routing-key', 'kept'], 'a\nb ä\n')).toMatchObject({
      stdout: '2 messages published\n',
    })
    expect((await rmqctl(['get_messages', '--raw', '--count', '9', 'kept'])).stdout).toBe('a\nb ä\n')
    expect((await rmqctl(['get_messages', '--raw', '--remove', 'kept'])).stdout).toBe('a')
    expect((await rmqctl(['get_messages', '--raw', '--count', '9', 'kept'])).stdout).toBe('b ä\n')
  })

  it('exit with 69 if the message is unroutable, and with 65 if the exchange does not exist', async () => {
    expect((await rmqctl(['publish_message', 'x', '--routing-key', 'nowhere'])).exitCode).toBe(69)
    expect((await rmqctl(['publish_message', 'x', '--exchange', 'nowhere'])).exitCode).toBe(65)
  })

  it('report that the virtual host does not exist, or that the user has no permission', async () => {
    const outcome = await runRmqctl(
      broker,
      ['publish_message', '-q', '-p', 'nosuch', '--routing-key', 'q', 'x'],
      asRmqctl,
    )
    expect(outcome).toEqual({exitCode: 65, stdout: '', stderr: "Virtual host 'nosuch' does not exist\n"})
    await callApi(broker, 'PUT', '/users/messages-reader', {password: 's3cret', tags: 'management'})
    await callApi(broker, 'PUT', `/permissions/${v}/messages-reader`, {configure: '', write: '', read: '.*'})
    const login = ['--username', 'messages-reader', '--password', 's3cret']
    const refused = await rmqctl(['publish_message', ...login, '--routing-key', 'q', 'x'])
    await callApi(broker, 'DELETE', '/users/messages-reader')
    expect(refused).toMatchObject({exitCode: 77, stderr: expect.stringMatching(/access to exchange/)})
  })

  it('print nothing for an empty queue, and exit with 65 for none', async () => {
    await declare('empty')
    expect(await rmqctl(['get_messages', 'empty'])).toEqual({exitCode: 0, stdout: '', stderr: ''})
    expect((await rmqctl(['get_messages', 'nowhere'])).exitCode).toBe(65)
  })

  it('read a stream from an offset, and remove nothing from it', async () => {
    await declare('stream', 'stream')
    await rmqctl(['publish_message', '--routing-key', 'stream', '--each-line', 'a\nb\nc'])
    expect((await rmqctl(['get_messages', '--remove', 'stream'])).exitCode).toBe(69)
    const read = (offset: string) => rmqctl(['get_messages', '--raw', '--offset', offset, 'stream'])
    expect(await read('1')).toEqual({exitCode: 0, stdout: 'b\nc\n', stderr: ''})
    const stderr = "Warning: 'stream' has nothing from there on: its offsets are 0 to 2.\n"
    expect(await read('1800000000')).toEqual({exitCode: 0, stdout: '', stderr})
  })

  it('keep a header that is too long for a number', async () => {
    await declare('long id')
    const headers = ['--header', 'id=12345678901234567890', '--header', 'retries=3']
    await rmqctl(['publish_message', 'x', '--routing-key', 'long id', ...headers])
    const {stdout} = await rmqctl(['get_messages', '--formatter', 'json_stream', 'long id'])
    expect(JSON.parse(stdout).properties.headers).toEqual({id: '12345678901234567890', retries: 3})
  })

  it('refuse a truncated payload', async () => {
    await declare('cut')
    await rmqctl(['publish_message', 'long text', '--routing-key', 'cut'])
    const {stdout} = await rmqctl(['get_messages', '--truncate', '3', '--formatter', 'json_stream', 'cut'])
    writeFileSync(join(directory, 'cut.jsonl'), stdout)
    expect(await rmqctl(['publish_message', '--from', join(directory, 'cut.jsonl')])).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining('If it was saved with --truncate, get it again'),
    })
  })

  it('restore an edited payload once payload_bytes is corrected', async () => {
    await declare('edited')
    await rmqctl(['publish_message', 'typo', '--routing-key', 'edited'])
    const {stdout} = await rmqctl(['get_messages', '--remove', '--formatter', 'json_stream', 'edited'])
    const edited = stdout.replace('typo', 'correct')
    const restore = (text: string) => rmqctl(['publish_message', '--from', '-'], text)
    expect(await restore(edited)).toMatchObject({exitCode: 65, stderr: expect.stringContaining('payload_bytes to 7')})
    await restore(edited.replace('"payload_bytes":4', '"payload_bytes":7'))
    expect((await rmqctl(['get_messages', '--raw', 'edited'])).stdout).toBe('correct')
  })

  it('warn before repeated peeks would exceed the delivery limit of a quorum queue', async () => {
    await declare('looked at', 'quorum')
    await rmqctl(['publish_message', 'precious', '--routing-key', 'looked at'])
    const warnings: string[] = []
    for (let attempt = 0; attempt < 20; attempt++) {
      const {stdout, stderr} = await rmqctl(['get_messages', '--raw', 'looked at'])
      expect(stdout).toBe('precious')
      warnings.push(stderr)
    }
    expect((await rmqctl(['get_messages', '--raw', '--remove', 'looked at'])).stdout).toBe('precious')
    const isCounting = isVersionAtLeast('4.0') && !isVersionAtLeast('4.3')
    expect(warnings[0]).toBe('')
    expect(warnings.at(-1)).toEqual(isCounting ? expect.stringContaining('After 0 more') : '')
  })
})
