import {describe, expect, it, vi} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'
import {writeDefinitionsFile} from '../helpers/definitions_file.ts'
import {FakeBroker} from '../helpers/fake_broker.ts'
import {FakeDirectory} from '../helpers/fake_directory.ts'
import {management, mockUnwritableUsers, mockWhoami} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

describe('publish_message', () => {
  it('exits with 64 without arguments, before any request', async () => {
    expect(await run('publish_message')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('ends a restore that the permissions forbid with 77', async () => {
    useFakeClock()
    const broker = new FakeDirectory()
    broker.addQueue('orders')
    broker.on(/^POST/, () => {
      vi.advanceTimersByTime(5)
      const reason = "403 ACCESS_REFUSED - write access to exchange 'amq.default' in vhost '/' refused for user 'guest'"
      return [400, {error: 'bad_request', reason}]
    })
    const message = {exchange: '', routing_key: 'orders', properties: {}, payload: 'a', payload_encoding: 'string'}
    const file = writeDefinitionsFile(JSON.stringify(message))
    expect(await run('publish_message', '--from', file, '--timeout', '60')).toMatchObject({exitCode: 77})
  })

  it.each(['colour', 'constructor'])('rejects the unknown property %s', async (name) => {
    expect(await run('publish_message', '--routing-key', 'invoices', '--property', `${name}=1`, 'hello')).toMatchObject(
      {
        exitCode: 64,
        stderr: expect.stringContaining(`unknown property '${name}'`),
      },
    )
  })

  it.each([
    ['--header=id=3', '"id":3}'],
    ['--header=id=-0.5', '"id":-0.5}'],
    ['--header=id=1.0', '"id":1.0}'],
    ['--header=id=9223372036854775807', '"id":9223372036854775807}'],
    ['--header=id=9223372036854775808', '"id":"9223372036854775808"}'],
    ['--header=id=1.10', '"id":"1.10"}'],
    ['--header=id=12e3', '"id":"12e3"}'],
    ['--header=id=1e999', '"id":"1e999"}'],
    ['--header=id=-0', '"id":"-0"}'],
    ['--header=id=0.12345678901234567890', '"id":"0.12345678901234567890"}'],
    ['--property=timestamp=1700000000000000001', '"timestamp":1700000000000000001}'],
  ])('sends %s as %s', async (option, json) => {
    let body = ''
    management()
      .post('/api/exchanges/%2F/amq.default/publish')
      .reply(200, async (request: Request) => {
        body = await request.text()
        return {routed: true}
      })
    await run('publish_message', '--routing-key', 'invoices', option, 'hello')
    expect(body).toContain(json)
  })

  it.each(['--header=ids=[1,12345678901234567890]', '--property=priority=256'])(
    'rejects %s, which the broker would alter',
    async (option) => {
      expect(await run('publish_message', '--routing-key', 'invoices', option, 'hello')).toMatchObject({exitCode: 64})
    },
  )

  it('refuses --each-line with the name of a file as the payload, before any request', async () => {
    const outcome = await run('publish_message', '--routing-key', 'q', '--each-line', writeDefinitionsFile('a\nb\n'))
    expect(outcome).toMatchObject({exitCode: 64, stderr: expect.stringContaining('put --file before it')})
  })

  it.each<[string, (file: string) => string[], (file: string) => string[]]>([
    ['the lines of --file', (file) => ['--each-line', '--file', file], () => ['a', 'b']],
    ['the name of a file without --each-line', (file) => [file], (file) => [file]],
    ['the name of a missing file', (file) => ['--each-line', `${file}.gone`], (file) => [`${file}.gone`]],
    ['the name of a directory', () => ['--each-line', '.'], () => ['.']],
  ])('publishes %s', async (_, toArgv, toPayloads) => {
    const [broker, file] = [new FakeBroker(), writeDefinitionsFile('a\nb\n')]
    broker.addQueue('q')
    expect(await run('publish_message', '--routing-key', 'q', ...toArgv(file))).toMatchObject({exitCode: 0})
    expect(broker.getPayloads('q')).toEqual(toPayloads(file))
  })

  it('does not warn about --file, which other commands ignore', async () => {
    const file = writeDefinitionsFile('hello')
    const {exitCode, stderr} = await run('publish_message', '--dry-run', '--routing-key', 'invoices', '--file', file)
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: 'Dry run: nothing was changed.\n'})
  })

  it('does not report success for a message that no queue has received', async () => {
    new FakeBroker()
    expect(await run('publish_message', '--routing-key', 'missing', 'hello')).toMatchObject({exitCode: 69})
  })

  it.each([
    [[], 'old'],
    [['--allow-data-loss'], 'restored'],
  ])('restores into a full queue only with consent: %j', async (flags, payload) => {
    const broker = new FakeBroker()
    broker.addQueue('orders', [{payload: 'old'}], {'x-max-length': 1})
    const message = {
      queue: 'orders',
      exchange: '',
      routing_key: 'orders',
      properties: {},
      payload: 'restored',
      payload_encoding: 'string',
    }
    await run('publish_message', '--from', writeDefinitionsFile(JSON.stringify(message)), ...flags)
    expect(broker.getPayloads('orders')).toEqual([payload])
  })

  it.each([
    [{}, {}],
    [
      {headers: {}, priority: 0, content_type: ''},
      {headers: {}, priority: 0, content_type: ''},
    ],
    [
      {headers: {eta: 'undefined', limits: ['undefined', 30], state: {error: 'undefined', attempt: 2}}},
      {headers: {state: {attempt: 2}}},
    ],
  ])('restores all that the API can write of the properties %j', async (properties, expected) => {
    const broker = new FakeBroker()
    broker.addQueue('orders')
    const published: unknown[] = []
    broker.on(/publish$/, (body) => void published.push(body.properties))
    const file = writeDefinitionsFile(JSON.stringify({routing_key: 'orders', payload: '', properties}))
    await run('publish_message', '--from', file, '--allow-data-loss')
    expect(published).toEqual([expected])
  })

  it.each([
    [['undefined'], 3, /^Error: the restore is complete .* null values in 'state' were omitted.*\n$/],
    [['undefined', 'Not UTF-8, base64 is: /w=='], 65, /'state' that contains binary data/],
  ])('restores the header %j with exit code %i', async (state, exitCode, message) => {
    const broker = new FakeBroker()
    broker.addQueue('orders')
    const line = `${JSON.stringify({routing_key: 'orders', payload: '', properties: {headers: {state}}})}\n`
    const outcome = await run('publish_message', '--from', writeDefinitionsFile(line.repeat(2)))
    expect(outcome).toMatchObject({exitCode, stderr: expect.stringMatching(message)})
    expect(broker.getPayloads('orders')).toHaveLength(exitCode === 3 ? 2 : 0)
  })

  it.each([
    [[], {delivery_mode: 2}],
    [['--transient'], {}],
  ])('restores a persistent message with %j and the properties %j', async (flags, properties) => {
    const broker = new FakeBroker()
    broker.addQueue('orders')
    const published: unknown[] = []
    broker.on(/^POST .*publish$/, (body) => void published.push(body.properties))
    const line = `${JSON.stringify({routing_key: 'orders', payload: '', properties: {delivery_mode: 2}})}\n`
    await run('publish_message', '--from', writeDefinitionsFile(line), ...flags)
    expect(published).toEqual([properties])
  })

  it('names the null headers of all messages of a file in one error', async () => {
    new FakeBroker().addQueue('orders')
    const lines = ['eta', 'group'].map((name) =>
      JSON.stringify({routing_key: 'orders', payload: '', properties: {headers: {[name]: 'undefined'}}}),
    )
    const {stderr} = await run('publish_message', '--from', writeDefinitionsFile(lines.join('\n')))
    expect(stderr).toMatch(/^Error: .* null values in 'eta' and 'group' were omitted.*\n$/)
  })

  it('names payload_bytes and its new value if a payload was edited', async () => {
    const file = writeDefinitionsFile(JSON.stringify({routing_key: 'orders', payload: 'größer', payload_bytes: 4}))
    const stderr = expect.stringContaining('set payload_bytes to 8 or delete that field')
    expect(await run('publish_message', '--from', file)).toMatchObject({exitCode: 65, stderr})
  })

  it('restores to the queue of --to-queue, with the saved routing key', async () => {
    const broker = new FakeBroker()
    const {messages} = broker.addQueue('orders')
    const file = writeDefinitionsFile(JSON.stringify({queue: 'side', routing_key: 'order.paid', payload: 'm1'}))
    expect(await run('publish_message', '--from', file, '--to-queue', 'orders')).toMatchObject({exitCode: 0})
    expect(messages).toMatchObject([{payload: 'm1', routingKey: 'order.paid'}])
  })

  it.each([
    ['stranded', 69],
    ['orders', 0],
  ])('predicts for the queue %s, while a node is down, the exit code %i', async (name, exitCode) => {
    const broker = new FakeDirectory()
    broker.degrade()
    broker.addQueue('orders')
    broker.addQueue('stranded').overrides = {state: 'down', node: 'rabbit@two'}
    expect(await run('publish_message', '--routing-key', name, 'hello', '--dry-run')).toMatchObject({exitCode})
  })

  it('names an alarm that blocks the message, which is then known not to be published', async () => {
    const broker = new FakeBroker('4.4.2')
    const reason = 'Publishing is blocked by a resource alarm: memory'
    broker.on(/^POST \/exchanges/, () => [503, {error: 'service_unavailable', reason}])
    const outcome = await run('publish_message', '--routing-key', 'invoices', 'hello')
    expect(outcome).toMatchObject({exitCode: 69, stderr: expect.stringMatching(`^Error: .*${reason}\\.\n$`)})
  })

  it('reports which permissions an administrator lacks', async () => {
    management().post('/api/exchanges/orders/amq.default/publish').reply(401, {reason: 'Access refused.'})
    mockUnwritableUsers()
    mockWhoami(['administrator'])
    const {exitCode, stderr} = await run('publish_message', '-p', 'orders', '--routing-key', 'invoices', 'hello')
    expect(exitCode).toBe(77)
    expect(stderr).toContain("rmqctl set_permissions -p orders guest '^$' '^(amq\\.default)$' '^$'\n")
  })
})
