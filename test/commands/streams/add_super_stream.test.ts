import {describe, expect, it} from 'vitest'

import {FakeBroker} from '../../helpers/fake_broker.ts'
import {management, mockOverview, mockWhoami, notFound, specialChars} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['streams', 'add_super_stream', 'ss']
const [exchange, queue] = ['/api/exchanges/%2F/ss', (key: string) => `/api/queues/%2F/ss-${key}`]
const columns = {columns: 'name'}
/** From 3.12 on streams have this argument by default. */
const balanced = {'x-queue-leader-locator': 'balanced'}

/** Mocks these names as absent from the virtual host. */
function mockAbsent(...keys: string[]) {
  management().get(exchange).query(columns).reply(404, notFound)
  management().get('/api/vhosts/%2F').query({disable_stats: 'true'}).reply(200, {})
  for (const key of keys) management().get(queue(key)).query(columns).reply(404, notFound)
}

const declare = {
  exchange: () => management().put(exchange, {type: 'direct', durable: true, arguments: {'x-super-stream': true}}),
  queue: (key: string, args: Record<string, string | number> = balanced) =>
    management().put(queue(key), {durable: true, arguments: {'x-queue-type': 'stream', ...args}}),
  binding: (key: string, order: number, arg = key) =>
    management().post(`/api/bindings/%2F/e/ss/q/ss-${key}`, {
      routing_key: decodeURIComponent(arg),
      arguments: {'x-stream-partition-order': order},
    }),
}

function expectCreation(keys: string[], args: Record<string, string | number> = balanced) {
  mockAbsent(...keys)
  declare.exchange().reply(201)
  for (const [i, key] of keys.entries()) {
    declare.queue(key, args).reply(201)
    declare.binding(key, i).reply(201)
  }
}

describe('add_super_stream', () => {
  for (const [version, options, stdout] of [
    ['3.10.8', [], 'Adding a super stream (experimental feature)...\nSuper stream ss has been created\n'],
    ['4.3.6', [], 'Adding a super stream...\nSuper stream ss has been created\n'],
    ['4.3.6', ['-q'], 'Super stream ss has been created\n'],
    ['4.3.6', ['--formatter', 'json'], '{"message":"Super stream ss has been created"}\n'],
  ] as const) {
    it(`declares exchange, streams and bindings on ${version} with ${options.join(' ') || 'no option'}`, async () => {
      mockOverview(version)
      expectCreation(['0', '1', '2'], version === '3.10.8' ? {} : balanced)
      expect(await run(...argv, ...options)).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('looks for the virtual host in the full list if the user may not request one', async () => {
    mockOverview()
    management().get(exchange).query(columns).reply(404, notFound)
    management()
      .get('/api/vhosts/%2F')
      .query({disable_stats: 'true'})
      .reply(401, {error: 'not_authorized', reason: 'Not administrator user'})
    management()
      .get('/api/vhosts')
      .query({columns: 'name', disable_stats: 'true'})
      .reply(200, [{name: '/'}])
    management().get(queue('0')).query(columns).reply(404, notFound)
    declare.exchange().reply(201)
    declare.queue('0').reply(201)
    declare.binding('0', 0).reply(201)
    expect(await run('-q', ...argv, '--partitions', '1')).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('accepts a number of partitions', async () => {
    mockOverview()
    expectCreation(['0'])
    expect(await run('-q', ...argv, '--partitions', '1')).toMatchObject({exitCode: 0, stderr: ''})
  })

  for (const option of ['--binding-keys', '--routing-keys']) {
    it(`accepts ${option}`, async () => {
      mockOverview()
      expectCreation(['a', 'b%20c', specialChars.segment])
      expect(await run('-q', ...argv, option, `a, b c,,${specialChars.name} `)).toMatchObject({
        exitCode: 0,
        stderr: '',
      })
    })
  }

  for (const [version, thousand] of [
    ['3.10.8', 1024],
    ['4.3.6', 1000],
  ] as const) {
    it(`sends the stream arguments in the format of ${version}`, async () => {
      mockOverview(version)
      expectCreation(['0'], {
        'x-max-length-bytes': 20_000_000_000,
        'x-max-age': '90061s',
        'x-stream-max-segment-size-bytes': 5 * thousand ** 2,
        'x-queue-leader-locator': 'balanced',
        'x-initial-cluster-size': 3,
      })
      const options = ['--max-length-bytes', '20gb', '--max-age', 'P1DT1H1M1S', '--leader-locator', 'balanced']
      const extra = ['--stream-max-segment-size-bytes', '5M', '--initial-cluster-size', '3', '--partitions', '1']
      expect(await run('-q', ...argv, ...options, ...extra)).toMatchObject({exitCode: 0, stderr: ''})
    })
  }

  it.each([
    ['4.4.2', 0, 7],
    ['4.3.6', 69, undefined],
  ])('with an initial offset on %s, exits with %i', async (version, exitCode, offset) => {
    const broker = new FakeBroker(version)
    const options = ['--partitions', '1', '--stream-initial-offset', '7']
    expect(await run('streams', 'add_super_stream', 'ss', ...options)).toMatchObject({exitCode})
    expect(broker.queues.get('ss-0')?.arguments['x-stream-initial-offset']).toBe(offset)
  })

  it('changes nothing if an exchange has the name', async () => {
    const broker = new FakeBroker()
    broker.addExchange('ss', 'direct')
    broker.addQueue('ss-0')
    expect(await run('-q', ...argv)).toEqual({
      exitCode: 70,
      stdout: '',
      stderr: 'Error:\n{:reference_already_exists, ~c"there is already an exchange named ss"}\n',
    })
    expect(broker.writes).toEqual([])
  })

  it('changes nothing if a queue has the name of a partition', async () => {
    mockOverview()
    mockAbsent('0')
    for (const key of ['1', '2']) management().get(queue(key)).query(columns).reply(200, {})
    expect(await run('-q', ...argv)).toEqual({
      exitCode: 70,
      stdout: '',
      stderr: 'Error:\n{:reference_already_exists, ~c"there is already a queue named ss-1"}\n',
    })
  })

  it('fails for an unknown virtual host', async () => {
    mockOverview()
    for (const path of [exchange, ...['0', '1', '2'].map(queue)])
      management().get(path).query(columns).reply(404, notFound)
    management().get('/api/vhosts/%2F').query({disable_stats: 'true'}).reply(404, notFound)
    mockWhoami(['administrator'])
    expect(await run('-q', ...argv)).toMatchObject({exitCode: 70, stderr: "Error:\nVirtual host '/' does not exist\n"})
  })

  it('rolls back if one step fails', async () => {
    mockOverview()
    mockAbsent('0', '1', '2')
    declare.exchange().reply(201)
    declare.queue('0').reply(204)
    declare.queue('1').reply(201)
    declare.queue('2').reply(401, {error: 'not_authorised', reason: 'no'})
    management().delete(queue('1')).reply(204)
    management().delete(exchange).reply(204)
    const {exitCode, stderr} = await run('-q', ...argv)
    expect(exitCode).toBe(77)
    expect(stderr).not.toContain('could not be deleted')
  })

  it('names what it could not remove', async () => {
    mockOverview()
    mockAbsent('0')
    declare.exchange().reply(201)
    declare.queue('0').reply(201)
    declare.binding('0', 0).reply(500, {error: 'x', reason: 'no'})
    management().delete(queue('0')).reply(204)
    management().delete(exchange).reply(500, {error: 'x', reason: 'no'})
    const {exitCode, stderr} = await run('-q', ...argv, '--partitions', '1')
    expect(exitCode).toBe(69)
    expect(stderr).toContain('These objects were created and could not be rolled back: /exchanges/%2F/ss.')
  })

  for (const [options, text] of [
    [['--partitions', '0'], 'The partition number must be greater than 0'],
    [['--partitions', '2', '--binding-keys', 'a'], 'Specify --partitions or --binding-keys, not both.'],
    [['--routing-keys', 'b', '--binding-keys', 'a'], 'Specify --binding-keys only.'],
    [['--max-length-bytes', '20x'], 'Invalid value for --max-length-bytes'],
    [['--stream-max-segment-size-bytes', 'gb'], 'Invalid value for --stream-max-segment-size-bytes'],
    [['--max-age', '10m'], 'Invalid value for --max-age'],
    [['--leader-locator', 'nosuch'], 'Invalid value for --leader-locator'],
    [['--initial-cluster-size', '0'], 'Invalid value for --initial-cluster-size'],
    [['--stream-initial-offset', '-1'], 'Invalid value for --stream-initial-offset'],
  ] as const) {
    it(`refuses ${options.join(' ')}`, async () => {
      const {exitCode, stdout, stderr} = await run(...argv, ...options)
      expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
      expect(stderr).toContain(text)
    })
  }

  for (const [name, ...options] of [[''], ['amq.x'], ['ss', '--binding-keys', 'a,a']]) {
    it(`refuses ${JSON.stringify([name, ...options])}`, async () => {
      mockOverview()
      expect(await run('-q', 'streams', 'add_super_stream', name ?? '', ...options)).toMatchObject({exitCode: 70})
    })
  }
})
