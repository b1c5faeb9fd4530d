import {readFileSync} from 'node:fs'

import {describe, expect, it} from 'vitest'

import {Capture} from '../../../../src/output/capture.ts'
import {flushDurably} from '../../../../src/output/delivery.ts'
import {createTestContext} from '../../../helpers/context.ts'
import {runProcess, runShared} from '../../../helpers/process.ts'
import {startStubBroker} from '../../../helpers/stub_broker.ts'

const payload = Buffer.from([0xff, 0xfe, 0x80])
const message = {payload: payload.toString('base64'), payload_encoding: 'base64', properties: {}, routing_key: 'q'}
const queue = {'GET /queues/%2F/q': {name: 'q', type: 'classic', arguments: {}}, 'POST /queues/%2F/q/get': [message]}
const profiles = ['--profile', 'eu', '--profile', 'us', '--yes']

describe('removing messages while output is buffered', () => {
  it.each(['--remove', '--reject'])('%s is refused with several profiles, before any request', async (option) => {
    const {env, requests} = await startStubBroker(queue)
    const {exitCode, stderr} = await runShared([...profiles, 'get_messages', 'q', option], {env})
    expect({exitCode, requests}).toEqual({exitCode: 64, requests: []})
    expect(stderr).toContain('messages cannot be removed in a batch or with several profiles')
  })

  it('is refused in a batch, before its first line runs', async () => {
    const {env, requests} = await startStubBroker(queue)
    const stdin = 'purge_queue other\nget_messages q --remove'
    const {exitCode, stderr} = await runShared(['batch', '-'], {env, stdin})
    expect({exitCode, requests}).toEqual({exitCode: 64, requests: []})
    expect(stderr).toContain('nothing was run: line 2: messages cannot be removed')
  })

  it.each([
    ['get_messages q --remove --dry-run', 0],
    ['await get_messages q --remove', 64],
    ['get_messages q --remove --watch', 64],
  ])('%s removes nothing', async (line, exitCode) => {
    const {env, writes} = await startStubBroker(queue)
    expect(await runShared(line.split(' '), {env})).toMatchObject({exitCode})
    expect(writes()).toEqual([])
  })

  it('cannot be mistaken for delivery by any command', async () => {
    await expect(flushDurably(new Capture(createTestContext()).context)).rejects.toThrow('output is buffered')
  })
})

describe('buffered output', () => {
  it('keeps the bytes of a payload in a batch', async () => {
    const {env} = await startStubBroker(queue)
    const stdin = 'get_messages q --raw'
    expect((await runProcess(['batch', '-q', '-'], {env, stdin})).bytes).toEqual(payload)
    const {stdout} = await runShared(['batch', '--formatter', 'json', '-'], {env, stdin})
    expect(JSON.parse(stdout)).toMatchObject([{stdout: [...payload]}])
  })

  it('keeps the bytes of a payload with several profiles', async () => {
    const {env} = await startStubBroker(queue)
    const args = [...profiles, 'get_messages', 'q', '--raw']
    const {bytes} = await runProcess(args, {env})
    expect(bytes).toEqual(Buffer.concat([Buffer.from('eu:\n'), payload, Buffer.from('us:\n'), payload]))
    const {stdout} = await runShared([...args, '--formatter', 'json'], {env})
    expect(JSON.parse(stdout)).toMatchObject([{result: [...payload]}, {result: [...payload]}])
  })

  it('keeps numbers with several profiles', async () => {
    const headers = '{"id":9007199254740993,"ratio":1.0}'
    const found = `[{"payload":"","payload_encoding":"string","properties":{"headers":${headers}}}]`
    const {env} = await startStubBroker({...queue, 'POST /queues/%2F/q/get': found})
    const {stdout} = await runShared([...profiles, 'get_messages', 'q', '--formatter', 'json'], {env})
    expect(stdout.split(headers)).toHaveLength(3)
  })
})

describe('the lines of a batch', () => {
  it.each(['--dry-run batch -', 'batch - --dry-run'])('change nothing under %s', async (line) => {
    const {env} = await startStubBroker()
    const before = readFileSync(env.RMQCTL_CONFIG, 'utf8')
    expect(await runShared(line.split(' '), {env, stdin: 'config remove eu'})).toMatchObject({exitCode: 0})
    expect(readFileSync(env.RMQCTL_CONFIG, 'utf8')).toBe(before)
  })

  it.each(['diff', 'migrate start'])('refuse %s --to, which would act on the cluster of the batch', async (name) => {
    const {env, requests} = await startStubBroker()
    const {exitCode, stderr} = await runShared(['batch', '-'], {env, stdin: `${name} --from eu --to us`})
    expect({exitCode, requests}).toEqual({exitCode: 64, requests: []})
    expect(stderr).toContain('line 1: --to names another cluster')
  })
})

describe('several profiles, where only one is supported', () => {
  it.each(['await list_vhosts', '--script-name rabbitmqctl purge_queue q'])('are refused by %s', async (line) => {
    const {env, requests} = await startStubBroker()
    const {exitCode, stderr} = await runShared([...line.split(' '), '--profile', 'eu', '--profile', 'us'], {env})
    expect({exitCode, requests}).toEqual({exitCode: 64, requests: []})
    expect(stderr).toContain('--profile can name only one cluster here')
  })
})
