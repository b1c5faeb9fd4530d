import {describe, expect, it} from 'vitest'

import {FakeBroker} from '../helpers/fake_broker.ts'
import {management, notFound} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const [vhost, name] = ['orders', 'invoices']
const queue = {
  name,
  vhost,
  type: 'quorum',
  state: 'running',
  durable: true,
  auto_delete: false,
  exclusive: false,
  arguments: {'x-queue-type': 'quorum', 'x-dead-letter-exchange': 'failed'},
  messages: 1250,
  messages_ready: 1200,
  messages_unacknowledged: 50,
}
const channel = {name: 'c (1)', connection_name: 'c', user: 'billing'}
const timestamp = 1_800_000_000_000
const details = {
  ...{
    leader: 'rabbit@one',
    members: ['rabbit@one', 'rabbit@two', 'rabbit@zero'],
    online: ['rabbit@one', 'rabbit@zero'],
    consumers: 1,
    message_bytes_ready: 120_000,
  },
  consumer_details: [
    {
      consumer_tag: 'tag',
      ack_required: true,
      prefetch_count: 50,
      active: true,
      channel_details: channel,
      queue: {name},
    },
  ],
  messages_details: {samples: [0, 1, 2, 3, 4].map((i) => ({sample: 1250 - 15 * i, timestamp: timestamp - 15_000 * i}))},
  message_stats: {publish_details: {rate: 2, avg_rate: 2}, deliver_get_details: {rate: 1}, ack_details: {rate: 1}},
}
const policy = {vhost, pattern: '', 'apply-to': 'queues'}

/** The API responses for a snapshot. */
const responses: Record<string, unknown> = {
  '/api/whoami': {name: 'alice', tags: ['administrator']},
  '/api/overview': {rabbitmq_version: '4.3.6', node: 'rabbit@one'},
  '/api/consumers/orders': [{queue: {name, vhost}, prefetch_count: 50, channel_details: channel}],
  '/api/queues/orders/invoices': details,
  '/api/vhosts/orders/channels': [{name: 'c (1)', vhost, messages_unacknowledged: 50, connection_details: {name: 'c'}}],
  '/api/channels/c%20(1)': {},
  '/api/vhosts/orders/connections': [
    {name: 'c', vhost, user: 'billing', peer_host: '10.0.0.5', user_provided_name: 'worker'},
  ],
  '/api/nodes': [],
  '/api/exchanges/orders/failed/bindings/source': [],
  '/api/exchanges/orders': [{name: 'events', vhost, type: 'topic', arguments: {}}],
  '/api/queues/orders/invoices/bindings': [
    {source: '', routing_key: name, arguments: {}},
    {source: 'events', routing_key: 'invoice.*', arguments: {}},
  ],
  '/api/policies/orders': [
    {...policy, name: 'all', priority: 1, definition: {'max-length': 10_000}},
    {...policy, name: 'lazy', priority: 5, definition: {'queue-mode': 'lazy'}},
    {...policy, name: 'short', priority: 0, definition: {'max-length': 10}},
  ],
  '/api/operator-policies/orders': [],
}

function serve(overrides?: typeof responses, listed: object = queue) {
  const api = management().persist()
  api
    .get('/api/queues/orders')
    .query(({page}) => page === '1')
    .optionally(listed !== queue)
    .reply(200, {items: [listed]})
  for (const [path, body] of Object.entries({...responses, ...overrides}))
    api
      .get(path)
      .optionally(overrides !== undefined)
      .query(true)
      .reply(200, body as object)
}

/** Responds with 404 for the queue, and to the requests that are sent before it is known to exist. */
function serveMissingQueue() {
  const api = management().persist()
  api
    .get(/policies\/|\/nodes/)
    .query(true)
    .optionally()
    .reply(200, [])
  api
    .get(/\/invoices/)
    .query(true)
    .optionally()
    .reply(404, notFound)
  api
    .get('/api/overview')
    .query(({columns}) => ['rates_mode', 'disable_stats'].includes(String(columns)))
    .optionally()
    .reply(200, {})
}

const describeBoth = async () => ({
  text: (await run('describe_queue', '-p', vhost, name)).stdout,
  json: JSON.parse((await run('describe_queue', '-p', vhost, name, '--json')).stdout),
})

describe('describe_queue', () => {
  it("names the user of a consumer whose connection is hidden, as another user's is", async () => {
    const hidden = {...channel, connection_name: '[::1]:7 -> [::1]:5672'}
    serve({
      '/api/queues/orders/invoices': {...details, consumer_details: [{consumer_tag: 'tag', channel_details: hidden}]},
    })
    const {text, json} = await describeBoth()
    expect(text).toMatch(/^Consumers\n {2}user billing \(\[::1\]:7\)/m)
    expect(json.consumers).toMatchObject([{client: {user: 'billing', host: '::1'}}])
  })

  it.each([
    [{message_bytes: 900, message_bytes_unacknowledged: 100}, '800 B', 800],
    [{}, 'unknown', null],
  ])('shows the use of the strictest limits, with the statistics %j', async (statistics, size, used) => {
    const definition = {'max-length': 2000, 'max-length-bytes': 5000}
    serve({
      '/api/queues/orders/invoices': {...details, ...statistics},
      '/api/operator-policies/orders': [{...policy, name: 'cap', priority: 0, definition}],
    })
    const {text, json} = await describeBoth()
    expect(text).toContain(`limits used    1,200 of 2,000 messages, ${size} of 5.0 kB\n`)
    expect(json.limits).toEqual([
      {name: 'max-length', limit: 2000, used: 1200},
      {name: 'max-length-bytes', limit: 5000, used},
    ])
  })

  const earlierMs = Date.now() - 3.5 * 3_600_000
  const earlier = Math.floor(earlierMs / 1000)
  it.each([
    ['a timestamp in seconds', {head_message_timestamp: earlier}, 'at least 3 hours, by its timestamp property'],
    ['a timestamp in milliseconds', {head_message_timestamp: earlierMs}, 'at least 3 hours, by its timestamp property'],
    ['a stream', {type: 'stream', first_timestamp: earlierMs}, '3 hours'],
    ['no timestamp', {head_message_timestamp: null}, 'unknown'],
    ['the timestamp 0', {head_message_timestamp: 0}, 'unknown'],
    ['a timestamp in the future', {head_message_timestamp: earlier + 86_400}, 'unknown'],
    ['priorities', {head_message_timestamp: earlier, arguments: {'x-max-priority': 5}}, 'unknown'],
    ['a queue that is down', {head_message_timestamp: earlier, state: 'down'}, 'unknown'],
  ])('shows the age of the oldest message for %s', async (_, fields, age) => {
    const classic = {...queue, type: 'classic', arguments: {}, ...fields}
    serve({'/api/queues/orders/invoices': {...details, ...classic}}, classic)
    const {text, json} = await describeBoth()
    expect(text).toMatch(new RegExp(`^  oldest +${age}$`, 'm'))
    expect(json.oldest_message_age_seconds).toEqual(age === 'unknown' ? null : expect.closeTo(3.5 * 3600, -3))
  })

  it.each([
    [{segments: 3}, '3, each up to 500 MB by default', 3],
    [{arguments: {'x-stream-max-segment-size-bytes': 20_000}}, 'unknown, each up to 20 kB', null],
  ])('shows the segments of a stream with %j', async (fields, expected, segments) => {
    const stream = {...queue, type: 'stream', arguments: {}, ...fields}
    serve({'/api/queues/orders/invoices': stream}, stream)
    const {text, json} = await describeBoth()
    expect(text).toContain(`${expected}; retention removes only whole segments\n`)
    expect(json.segments).toBe(segments)
  })

  it.each([
    [{name: 'c'}, 'worker (user billing, c)', expect.objectContaining({name: 'worker', connections: ['c']})],
    [[], 'unknown: only a URL of rabbit@two shows it, a few seconds after it has connected', null],
  ])('shows the owner %j of an exclusive queue', async (owner, expected, ownerJson) => {
    const exclusive = {
      ...queue,
      type: 'classic',
      arguments: {},
      exclusive: true,
      node: 'rabbit@two',
      messages: 0,
      messages_ready: 0,
    }
    serve({'/api/queues/orders/invoices': {...exclusive, owner_pid_details: owner}}, exclusive)
    const {text, json} = await describeBoth()
    expect(/^ {2}owner +(.*)$/m.exec(text)?.[1]).toBe(expected)
    expect(json.owner).toEqual(ownerJson)
  })

  it('exits with 65 if the queue is deleted between two requests', async () => {
    const api = management()
    api
      .get('/api/queues/orders/invoices')
      .query(true)
      .reply(200, {...queue, type: 'classic'})
    serveMissingQueue()
    api.get('/api/queues').query(true).reply(200, {items: []})
    api.get('/api/queues/orders').query(true).reply(200, [])
    expect(await run('describe_queue', '-p', vhost, name)).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining('there is no queue'),
    })
  })

  it('shows the activity of a queue that is down as unknown, and names its node', async () => {
    new FakeBroker().addQueue('remote').overrides = {state: 'down', node: 'rabbit@two', messages: 7}
    const {stdout} = await run('describe_queue', 'remote')
    expect(stdout).toMatch(/^ {2}messages +unknown/m)
    expect(stdout).toMatch(/^ {2}per second +unknown$/m)
    expect(stdout).toMatch(/^Consumers\n {2}unknown$/m)
    expect(stdout).toContain('is down on node rabbit@two')
    const json = JSON.parse((await run('describe_queue', 'remote', '--formatter', 'json')).stdout)
    expect(json).toMatchObject({state: 'down', rates: '', consumers: ''})
    expect(json.messages).not.toEqual(expect.any(Number))
  })

  it.each([
    ['a queue without statistics', {}, 'basic', 'unknown', ''],
    ['a broker without statistics', {consumers: 0}, 'none', 'unknown', ''],
    ['an unused queue', {consumers: 0}, 'basic', '0.0 published', {publish: 0}],
  ])('distinguishes unknown rates from 0 for %s', async (_, statistics, mode, text, rates) => {
    serve({
      '/api/queues/orders/invoices': statistics,
      '/api/overview': {rabbitmq_version: '4.3.6', node: 'rabbit@one', rates_mode: mode, object_totals: {queues: 5000}},
    })
    expect((await run('describe_queue', '-p', vhost, name)).stdout).toContain(`per second     ${text}`)
    const {stdout} = await run('describe_queue', '-p', vhost, name, '--formatter', 'json')
    expect(JSON.parse(stdout)).toMatchObject({rates})
  })

  it.each([
    [name, true],
    ['other', false],
  ])('reports a consumer of %s as unchecked if its channel has no count: %s', async (consumed, isReported) => {
    serve({
      '/api/vhosts/orders/channels': [{name: channel.name, vhost, connection_details: {name: 'c'}}],
      '/api/consumers/orders': [{queue: {name: consumed, vhost}, channel_details: channel}],
      '/api/queues/orders/invoices': {...details, ...(consumed !== name && {consumer_details: []})},
    })
    const {stdout, exitCode} = await run('describe_queue', '-p', vhost, name)
    expect(exitCode).toBe(0)
    expect(stdout.includes('could not be checked for stuck consumers')).toBe(isReported)
  })

  it('counts delayed messages', async () => {
    serve({'/api/queues/orders/invoices': {...details, messages_delayed: 3}})
    expect((await run('describe_queue', '-p', vhost, name)).stdout).toContain('50 unacknowledged, 3 delayed\n')
  })

  it('prints all details of a queue in human-readable form', async () => {
    serve()
    expect(await run('describe_queue', '-p', vhost, name)).toEqual({
      exitCode: 0,
      stderr: '',
      stdout: `Queue "invoices" in vhost "orders"
  type           quorum, durable
  state          running on rabbit@one, replicas on rabbit@two (offline), rabbit@zero
  messages       1,250: 1,200 ready, 50 unacknowledged
  oldest         unknown
  growth         1.0 per second in the last minute
  per second     2.0 published, 1.0 delivered, 1.0 acknowledged
  limits         at most 10,000 messages, delivery limit 20; when it is full, the oldest are dead-lettered
  limits used    1,200 of 10,000 messages
  policy         all
  not in effect  lazy: quorum queues do not support its queue-mode
  not in effect  short: policy "all" takes precedence
  arguments      x-queue-type=quorum x-dead-letter-exchange=failed
  dead letters   unroutable via exchange failed

Bindings
  events  invoice.*

Consumers
  worker (user billing, c)  50 unacknowledged, prefetch 50, tag tag

Problems
  Warnings:
  data-loss  exchange "failed" in vhost "orders" does not exist, so dead-lettered messages from queue "invoices" would be lost
  backlog    queue "invoices" in vhost "orders" has 1,235 messages and is growing: 2.0 published and 1.0 consumed per second
               worker (user billing, c)
`,
    })
  })

  it('prints one machine-readable object', async () => {
    serve()
    const {exitCode, stdout} = await run('describe_queue', '-p', vhost, name, '--formatter', 'json')
    expect({exitCode, ...JSON.parse(stdout)}).toMatchObject({
      exitCode: 0,
      name,
      vhost,
      type: 'quorum',
      messages: 1250,
      leader: 'rabbit@one',
      policy: 'all',
      policies_without_effect: [
        {name: 'lazy', reason: 'quorum queues do not support its queue-mode'},
        {name: 'short', reason: 'policy "all" takes precedence'},
      ],
      bindings: [{source: 'events', routing_key: 'invoice.*'}],
      dead_letters: {exchange: 'failed', routing_key: '', queues: []},
      consumers: [{consumer_tag: 'tag', messages_unacknowledged: 50, client: {name: 'worker', host: '10.0.0.5'}}],
      findings: [
        {rule: 'unroutable-dead-letters', objects: [{kind: 'exchange', vhost, name: 'failed'}]},
        {rule: 'growing-queue'},
      ],
    })
  })

  it.each([
    ['nowhere', [], '.'],
    ['in another virtual host', [{name, vhost: 'web'}], ", but there is one in vhost 'web'."],
    ['with a similar name', [{name: 'invoice', vhost}], ": did you mean 'invoice'?"],
    [
      'in many virtual hosts',
      ['a', 'b', 'c', 'd'].map((other) => ({name, vhost: other})),
      ", but there is one in vhosts 'a', 'b' and 2 more.",
    ],
  ])('exits with 65 if there is no such queue, and reports where it is: %s', async (_, all, advice) => {
    serveMissingQueue()
    management().get('/api/queues').query(true).reply(200, {items: all})
    management().get('/api/queues/orders').query(true).optionally().reply(200, all)
    expect(await run('describe_queue', '-p', vhost, name)).toEqual({
      exitCode: 65,
      stdout: '',
      stderr: `Error: there is no queue 'invoices' in vhost 'orders'${advice}\n`,
    })
  })
})
