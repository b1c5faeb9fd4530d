// @versions 4.2.5

import {spawnSync} from 'node:child_process'
import {closeSync, existsSync, openSync, readFileSync, statSync} from 'node:fs'
import {dirname} from 'node:path'
import {afterAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {program} from '../../helpers/paths.ts'
import {runProcess} from '../../helpers/process.ts'
import {writeTemporaryFile} from '../../helpers/stub_broker.ts'

const vhost = 'removed-messages'
const ids = Array.from({length: 200}, (_, id) => `${id}`)

beforeEach(async () => {
  await createVhost(broker, vhost)
  await sendRequest(broker, 'PUT', `/queues/${vhost}/q`, {durable: true})
  await fillQueue(broker, vhost, 'q', ids.length)
})
afterAll(() => sendRequest(broker, 'DELETE', `/vhosts/${vhost}`))

/** Runs rmqctl with its stdout redirected to a file. The profiles `default`, `eu` and `us` all name the broker. */
function runInto(file: string, args: string[], stdin = '') {
  const profiles = ['default', 'eu', 'us'].map((name) => `[${name}]\nurl = "${broker.url}"\nvhost = "${vhost}"\n`)
  const config = writeTemporaryFile('config.toml', profiles.join(''))
  const stdout = openSync(file, 'w')
  onTestFinished(() => closeSync(stdout))
  return runProcess(args, {env: {RMQCTL_CONFIG: config, TMPDIR: dirname(config)}, stdin, stdout})
}

const idsIn = (file: string) =>
  readFileSync(file, 'utf8')
    .trim()
    .split(/\n+/)
    .map((line) => JSON.parse(line).payload)

const remove = ['get_messages', 'q', '--remove', '--count', '100', '--formatter', 'json_stream']

describe.runIf(existsSync('/dev/full'))('no message is lost to a full disk', () => {
  it('with several profiles', async () => {
    const {exitCode} = await runInto('/dev/full', ['--profile', 'eu', '--profile', 'us', '--yes', ...remove])
    expect({exitCode, left: await drainQueue(broker, vhost, 'q')}).toEqual({exitCode: 64, left: ids})
  })

  it('in a batch', async () => {
    const {exitCode} = await runInto('/dev/full', ['batch', '-'], remove.join(' '))
    expect({exitCode, left: await drainQueue(broker, vhost, 'q')}).toEqual({exitCode: 64, left: ids})
  })

  it('as rabbitmqadmin', async () => {
    const get = ['get', 'queue=q', 'count=100', 'ackmode=ack_requeue_false']
    const {exitCode, stderr} = await runInto('/dev/full', ['--script-name', 'rabbitmqadmin', ...get])
    expect({exitCode, stderr}).toEqual({exitCode: 74, stderr: expect.stringContaining('missing 100 messages')})
    const [, copy = ''] = /A copy is in (\S+),/.exec(stderr) ?? []
    expect(await runInto(writeTemporaryFile('out', ''), ['publish_message', '--from', copy])).toMatchObject({
      exitCode: 0,
    })
    expect(await drainQueue(broker, vhost, 'q')).toEqual([...ids.slice(100), ...ids.slice(0, 100)])
  })
})

it('with one profile, each message is in the file or in the queue', async () => {
  const file = writeTemporaryFile('backup.jsonl', '')
  expect(await runInto(file, ['--profile', 'eu', ...remove])).toMatchObject({exitCode: 0})
  expect([idsIn(file), await drainQueue(broker, vhost, 'q')]).toEqual([ids.slice(0, 100), ids.slice(100)])
})

describe('--output-file', () => {
  const connection = () => ['--url', broker.url, '--vhost', vhost]
  const backUp = (file: string) => [
    ...connection(),
    'get_messages',
    'q',
    '--remove',
    '--count=150',
    '--output-file',
    file,
  ]
  const restore = (file: string) => runProcess([...connection(), 'publish_message', '--from', file])
  const createPath = () => `${writeTemporaryFile('backup', '')}.jsonl`

  it('writes a private file that restores each message, and never overwrites it', async () => {
    const file = createPath()
    expect(await runProcess(backUp(file))).toMatchObject({
      exitCode: 0,
      stdout: `Wrote 150 of 200 messages to ${file}.\n`,
    })
    expect(await runProcess(backUp(file))).toMatchObject({exitCode: 74})
    expect(statSync(file).mode & 0o777).toBe(0o600)
    expect(await restore(file)).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, vhost, 'q')).toEqual([...ids.slice(150), ...ids.slice(0, 150)])
  })

  it('leaves each message in the file or in the queue if a write fails midway', async () => {
    const file = createPath()
    const limited = ['-c', 'ulimit -f 16; exec "$@"', 'sh', process.execPath, program, ...backUp(file)]
    const {status, stderr} = spawnSync('sh', limited, {encoding: 'utf8'})
    const {length} = idsIn(file)
    expect({status, stderr}).toEqual({status: 74, stderr: expect.stringContaining(`${length} messages were removed`)})
    expect(await restore(file)).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, vhost, 'q')).toEqual([...ids.slice(length), ...ids.slice(0, length)])
  })
})
