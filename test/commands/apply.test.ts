import {describe, expect, it, vi} from 'vitest'
import {skipRetryDelays, useFakeClock} from '../helpers/clock.ts'
import {writeDefinitionsFile} from '../helpers/definitions_file.ts'
import {accessRefused, createMessages, FakeBroker} from '../helpers/fake_broker.ts'
import {management, notFound} from '../helpers/management.ts'
import {createClassicQueue, mockBroker} from '../helpers/provisioning.ts'
import {createPublishStatistics} from '../helpers/replacement.ts'
import {run} from '../helpers/run.ts'
import {createToken} from '../helpers/tokens.ts'

const file = () => writeDefinitionsFile('queues: [{name: a}, {name: b, type: quorum}]')
const desired = {
  name: 'b',
  vhost: '/',
  type: 'quorum',
  durable: true,
  auto_delete: false,
  arguments: {'x-queue-type': 'quorum'},
}

/** The administrator has no permissions in the virtual host, so only an import works. */
function createBrokerWithoutPermissions(): FakeBroker {
  const broker = new FakeBroker()
  broker.addQueue('a')
  broker.on(/^GET \/permissions/, () => [404, notFound])
  broker.on(/^GET \/users\/guest$/, () => [200, {name: 'guest'}])
  return broker
}

describe('apply', () => {
  const created = {exitCode: 0, stdout: '/\n  + queue     b                    quorum\n1 created; 1 unchanged.\n'}

  it('creates a few objects without an import', async () => {
    const broker = new FakeBroker()
    const definitions = '{exchanges: [{name: e}], queues: [{name: a}], bindings: [{source: e, destination: a}]}'
    expect(await run('apply', writeDefinitionsFile(definitions))).toMatchObject({exitCode: 0})
    expect(broker.writes).toEqual(['PUT /exchanges/e', 'PUT /queues/a', 'POST /bindings/e/e/q/a'])
  })

  it('imports them if the administrator has no permissions in the virtual host', async () => {
    const broker = createBrokerWithoutPermissions()
    const bodies: object[] = []
    broker.on(/^POST \/definitions/, (body) => void bodies.push(body))
    expect(await run('apply', file())).toMatchObject(created)
    expect({writes: broker.writes, bodies}).toEqual({writes: ['POST /definitions'], bodies: [{queues: [desired]}]})
  })

  it('imports them if its permissions do not cover them', async () => {
    const broker = new FakeBroker()
    broker.addQueue('a')
    broker.on(/^PUT \/queues/, () => accessRefused)
    expect(await run('apply', file())).toMatchObject({...created, stderr: ''})
    expect(broker.writes).toEqual(['PUT /queues/b', 'PUT /queues/b', 'POST /definitions'])
  })

  it.each(['classic', 'undefined'])(
    'does not replace a queue for x-queue-type "undefined" and the type %s',
    async (type) => {
      mockBroker([createClassicQueue('a', {arguments: {'x-queue-type': 'undefined'}})])
      const path = writeDefinitionsFile(`queues: [{name: a, type: ${type}, arguments: {x-queue-type: undefined}}]`)
      expect(await run('apply', '--dry-run', path)).toMatchObject({
        exitCode: 0,
        stderr: 'Dry run: nothing was changed.\n',
      })
    },
  )

  it('keeps a virtual host named cluster apart from the cluster-wide objects', async () => {
    new FakeBroker()
    const definitions = `
      vhosts: [{name: cluster}, {name: vhost cluster}]
      global_parameters: [{name: region, value: eu}]
      queues: [{name: a, vhost: cluster}, {name: b, vhost: vhost cluster}]`
    const {stdout} = await run('apply', '--dry-run', writeDefinitionsFile(definitions))
    expect(stdout).toMatch(/^vhost cluster\n( .*\n)* {2}\+ queue +a\b/m)
    expect(stdout).toMatch(/^vhost "vhost cluster"\n( .*\n)* {2}\+ queue +b\b/m)
    expect(stdout).toMatch(/^cluster\n( .*\n)* .* region\b/m)
  })

  it('waits for a virtual host that is still starting', async () => {
    skipRetryDelays()
    const broker = createBrokerWithoutPermissions()
    const replies: [number, object?][] = [
      [204],
      [400, {error: 'bad_request', reason: ['badmatch', ['error', ['queue_supervisor_not_found', []]]]}],
    ]
    broker.on(/^POST \/definitions/, () => replies.shift())
    expect(await run('apply', file())).toMatchObject({exitCode: 0, stderr: ''})
    expect(broker.writes).toHaveLength(3)
  })

  it.each([
    ['increases the size of its imports if the broker is fast', 0, [200, 700]],
    ['increases the size of its imports despite a high fixed cost', 2000, [200, 400, 300]],
    ['keeps a minimum size if every import is slow', 6000, [200, 200, 200, 200, 100]],
  ])('%s', async (_, durationMs, expected) => {
    useFakeClock()
    const sizes: number[] = []
    new FakeBroker().on(/^POST \/definitions/, ({queues}) => {
      sizes.push((queues as object[]).length)
      vi.advanceTimersByTime(durationMs)
    })
    const queues = Array.from({length: 900}, (_, index) => ({name: `q${index}`}))
    const {exitCode} = await run('apply', writeDefinitionsFile(JSON.stringify({queues})))
    expect({exitCode, sizes}).toEqual({exitCode: 0, sizes: expected})
  })

  it.each([
    [239, 0, ''],
    [241, 3, '1 of 2 changes was not made. The token is about to expire'],
  ])('after %i of the 300 seconds of a fixed token exits with %i', async (seconds, exitCode, message) => {
    useFakeClock()
    const broker = new FakeBroker()
    broker.on(/^PUT \/exchanges/, () => void vi.advanceTimersByTime(seconds * 1000))
    const path = writeDefinitionsFile('{exchanges: [{name: e, type: fanout}], queues: [{name: a}]}')
    expect(await run('apply', path, '--token', createToken(300))).toMatchObject({
      exitCode,
      stderr: expect.stringContaining(message),
    })
    expect(broker.queues.has('a')).toBe(exitCode === 0)
  })

  it.each([[[]], [['--formatter', 'markdown']]])('prints an error of many changes only once: %j', async (options) => {
    skipRetryDelays()
    const broker = new FakeBroker()
    broker.on(/^POST \/definitions/, () => (broker.writes.length > 1 ? [503, {reason: 'going down'}] : undefined))
    const exchanges = Array.from({length: 900}, (_, index) => ({name: `e${100 + index}`}))
    const {exitCode, stdout} = await run('apply', ...options, writeDefinitionsFile(JSON.stringify({exchanges})))
    expect(exitCode).toBe(3)
    expect(stdout.match(/going down/g)).toHaveLength(1)
    expect(stdout.match(/failed: same error as exchange e300\n/g)).toHaveLength(699)
  })

  it('exits with 2 if the broker returns 204 but has changed nothing', async () => {
    skipRetryDelays()
    createBrokerWithoutPermissions().on(/^POST \/definitions/, () => [204])
    const {exitCode, stdout} = await run('apply', file())
    expect(stdout).toContain(
      'failed: the broker skipped queues of the import and gave no reason. One possible cause is ',
    )
    expect(exitCode).toBe(2)
  })

  it.each([1, 30])(
    "shows the broker's reason for a queue that an import would skip, after %i others",
    async (count) => {
      const broker = new FakeBroker()
      broker.on(/^PUT \/queues\/z/, () => [400, {error: 'bad_request', reason: 'queue limit in cluster is reached'}])
      broker.on(/^POST \/definitions/, ({queues}) => {
        for (const {name} of queues as {name: string}[]) if (name !== 'z') broker.addQueue(name)
        return [204]
      })
      const queues = [...Array.from({length: count}, (_, index) => ({name: `q${index}`})), {name: 'z'}]
      expect(await run('apply', writeDefinitionsFile(JSON.stringify({queues})))).toMatchObject({
        exitCode: 3,
        stdout: expect.stringContaining(`failed: queue limit in cluster is reached\n${count} created, 1 failed.`),
      })
    },
  )

  describe('with a topic permission', () => {
    const grant = {vhost: '/', user: 'app', configure: '', write: '.*', read: '.*'}
    const restriction = {vhost: '/', user: 'app', exchange: 'events', write: '^a', read: '^a'}
    const apply = (definitions: object) => run('apply', writeDefinitionsFile(JSON.stringify(definitions)))

    /** The broker has the user, but not the exchange, and rejects every change of a topic permission. */
    function createBroker(version: string, isGranted: boolean): FakeBroker {
      const broker = new FakeBroker(version)
      broker.on(/^GET \/users\/app$/, () => [200, {name: 'app', tags: [], password_hash: '', hashing_algorithm: 'x'}])
      broker.on(/^GET \/permissions\/app$/, () => (isGranted ? [200, grant] : [404, notFound]))
      broker.on(/^GET \/vhosts\/topic-permissions$/, () => [200, isGranted ? [restriction] : []])
      broker.on(/^(PUT|DELETE) \/topic-permissions/, () => [400, {error: 'bad_request', reason: 'rejected'}])
      broker.on(/^(PUT|DELETE) \/permissions/, () => [204])
      return broker
    }

    it.each([
      ['4.3.1', 2, ['PUT /topic-permissions/app']],
      ['4.3.2', 65, []],
    ])('grants no access on %s unless the restriction is set', async (version, exitCode, writes) => {
      const broker = createBroker(version, false)
      expect(await apply({permissions: [grant], topic_permissions: [restriction]})).toMatchObject({exitCode})
      expect(broker.writes).toEqual(writes)
    })

    it('revokes the access before the restriction', async () => {
      const broker = createBroker('4.3.2', true)
      await apply({rmqctl: {absent: {permissions: [grant], topic_permissions: [restriction]}}})
      expect(broker.writes).toEqual(['DELETE /permissions/app', 'DELETE /topic-permissions/app/events'])
    })

    it.each([
      ['^a', 0],
      ['^b', 65],
    ])('needs the exchange of an existing one only to change it: write %s', async (write, exitCode) => {
      const broker = createBroker('4.3.2', true)
      expect(await apply({topic_permissions: [{...restriction, write}]})).toMatchObject({exitCode})
      expect(broker.writes).toEqual([])
    })
  })

  it('changes nothing if the version refuses an argument of a new queue', async () => {
    mockBroker([])
    const old = writeDefinitionsFile(
      'queues: [{name: a}, {name: b, type: classic, arguments: {x-queue-master-locator: random}}]',
    )
    expect(await run('apply', old)).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('cannot be applied: RabbitMQ 4.3.6 rejects x-queue-master-locator\n'),
    })
  })

  it('prints a reason of several lines in one', async () => {
    const reason = 'not\n   this way'
    createBrokerWithoutPermissions().on(/^POST \/definitions/, () => [400, {error: 'bad_request', reason}])
    const {exitCode, stdout} = await run('apply', file())
    expect(stdout).toContain('failed: not this way\n')
    expect(exitCode).toBe(2)
  })

  it('prints only the plan with --dry-run', async () => {
    mockBroker([createClassicQueue('a')])
    expect(await run('apply', '--dry-run', file())).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('1 to create'),
    })
  })
})

describe('apply on a broker that becomes unavailable', () => {
  it('starts no more changes, even if those in flight succeed', async () => {
    const users = Array.from({length: 40}, (_, index) => ({name: `u${index}`, password: 's3cret', tags: []}))
    mockBroker(undefined)
    const api = management().persist()
    for (const path of [/^\/api\/users(\?|$)/, /^\/api\/user-limits/]) api.get(path).optionally().reply(200, [])
    let fail = () => {}
    const hasFailed = new Promise<void>((resolve) => {
      fail = resolve
    })
    let sent = 0
    api.on('replied', ({method}) => method === 'PUT' && setImmediate(fail))
    api.put(/^\/api\/users\//).reply(async () => {
      if (++sent === 1) return [500, {error: 'Internal Server Error', reason: 'down'}]
      await hasFailed
      await vi.dynamicImportSettled()
      return [201]
    })
    const {stdout} = await run('apply', writeDefinitionsFile(JSON.stringify({users})))
    expect(sent).toBe(8)
    expect(stdout).toContain('32 not started')
  })
})

describe('apply on a broker that changes after the plan was made', () => {
  /** Calls a function once the plan is made: apply then checks the permissions of the user. */
  function brokerThatChanges(change: (broker: FakeBroker) => void): FakeBroker {
    useFakeClock()
    const broker = new FakeBroker()
    for (const name of ['kept', 'orders']) broker.addQueue(name)
    broker.on(/^GET \/permissions/, () => void change(broker))
    return broker
  }

  const prune = () => run('apply', '--prune', '--yes', writeDefinitionsFile('queues: [{name: kept}]'))

  it('prunes a queue that is still empty', async () => {
    const broker = brokerThatChanges(() => {})
    expect(await prune()).toMatchObject({exitCode: 0})
    expect(broker.writes).toEqual(['DELETE /queues/orders'])
  })

  it('does not prune a queue that was declared again with other arguments', async () => {
    const broker = brokerThatChanges((changed) => changed.addQueue('orders', [], {'x-max-priority': 5}))
    expect((await prune()).stdout).toContain('it has changed since the plan was made')
    expect(broker.writes).toEqual([])
  })

  it('does not prune a queue that has messages now', async () => {
    const broker = brokerThatChanges((changed) => changed.addQueue('orders', createMessages(1)))
    expect((await prune()).stdout).toContain('it has come into use since the plan was made')
    expect(broker.writes).toEqual([])
  })
})

describe('apply with a policy that limits the length of a queue', () => {
  const limit = () =>
    run('apply', writeDefinitionsFile('policies: [{name: short, pattern: ^orders$, definition: {max-length: 2}}]'))

  it('changes nothing if the queue would drop messages', async () => {
    useFakeClock()
    const broker = new FakeBroker()
    broker.addQueue('orders', createMessages(3))
    expect(await limit()).toMatchObject({exitCode: 2, stderr: expect.stringContaining('--allow-data-loss')})
    expect(broker.writes).toEqual([])
  })

  it('changes nothing if the queue has grown beyond the limit since the plan was made', async () => {
    useFakeClock()
    const broker = new FakeBroker()
    const queue = broker.addQueue('orders', createMessages(1))
    // The command looks for interrupted runs after it has planned.
    broker.on(/^GET \/global-parameters/, () => {
      queue.messages = createMessages(3)
    })
    const outcome = await limit()
    expect(outcome.stdout).toContain('would now lose messages')
    expect(broker.writes).toEqual([])
  })
})

describe('apply --replace of an exchange', () => {
  const idle = createPublishStatistics()
  const replace = (...args: string[]) =>
    run(
      'apply',
      '--replace',
      ...args,
      writeDefinitionsFile('exchanges: [{name: a, type: topic}, {name: b, type: topic}]'),
    )

  it.each([
    ['has had publishers in the last ten minutes', idle, 'basic'],
    ['has no reliable publish statistics (rates_mode is none)', {}, 'none'],
  ])('states in the plan that it %s', async (trigger, fields, mode) => {
    const broker = new FakeBroker()
    broker.addExchange('a', 'fanout', fields)
    const overview = {rates_mode: mode, rabbitmq_version: broker.version, cluster_name: 'c', node: 'rabbit@host'}
    broker.on(/^GET \/overview/, () => [200, overview])
    const reason = `${trigger}, and may lose the messages published during the replacement: stop any publishers`
    expect(await replace()).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining(`the exchange ${reason}`),
      stderr: expect.stringContaining('the plan needs --allow-data-loss.'),
    })
    expect(broker.writes).toEqual([])
  })

  it('needs no option if its publishers stopped over ten minutes ago', async () => {
    const broker = new FakeBroker()
    broker.addExchange('a', 'fanout', createPublishStatistics(Number.NEGATIVE_INFINITY))
    expect(await replace()).toMatchObject({exitCode: 0})
  })

  it('names an exchange whose risk is not accepted', async () => {
    const broker = new FakeBroker()
    for (const name of ['a', 'b']) broker.addExchange(name, 'fanout', idle)
    expect((await replace('--allow-data-loss-for', 'a')).stderr).toContain('the plan needs --allow-data-loss-for=b.')
  })

  it('keeps it if it becomes a dead-letter exchange while its deletion waits for a retry', async () => {
    useFakeClock()
    const broker = new FakeBroker()
    broker.addExchange('a', 'fanout')
    broker.addExchange('b', 'topic')
    broker.addQueue('failed')
    broker.bind('a', 'failed', '')
    broker.on(/^DELETE \/exchanges\/a$/, () => {
      if (broker.queues.has('orders')) return undefined
      broker.addQueue('orders', createMessages(3), {'x-dead-letter-exchange': 'a', 'x-message-ttl': 1000})
      return [429, {}]
    })
    const {exitCode, stdout} = await replace('--retries', '1')
    expect(broker.exchanges.get('a')).toMatchObject({type: 'fanout'})
    expect({exitCode, stdout}).toEqual({exitCode: 2, stdout: expect.stringContaining('would now lose messages')})
    expect(broker.leftovers).toEqual([])
  })

  describe('that gets its first publisher after the plan', () => {
    const temporaryExchange = /^PUT \/exchanges\/rmqctl-exchange-/

    function publishAt(request: RegExp, response?: [number, object]): FakeBroker {
      useFakeClock()
      const broker = new FakeBroker()
      broker.addExchange('a', 'fanout')
      broker.addExchange('b', 'topic')
      broker.addQueue('orders')
      broker.bind('a', 'orders', 'paid')
      const responses = [response]
      broker.on(request, () => {
        Object.assign(broker.exchanges.get('a') ?? {}, idle)
        return responses.pop()
      })
      return broker
    }

    it.each<[string, RegExp, [number, object]?]>([
      ['while its bindings are copied', temporaryExchange],
      ['while its deletion waits for a retry', /^DELETE \/exchanges\/a$/, [429, {}]],
    ])('keeps it if that happens %s', async (_, request, response) => {
      const broker = publishAt(request, response)
      const {exitCode, stdout, stderr} = await replace('--retries', '1')
      expect(broker.exchanges.get('a')).toMatchObject({type: 'fanout'})
      expect(stdout + stderr).toMatch(/'a' has had publishers.*--allow-data-loss/)
      expect(exitCode).toBe(2)
      expect(broker.bindings).toMatchObject([{source: 'a', destination: 'orders'}])
      expect(broker.leftovers).toEqual([])
    })

    it('replaces it with --allow-data-loss', async () => {
      const broker = publishAt(temporaryExchange)
      expect(await replace('--allow-data-loss')).toMatchObject({exitCode: 0})
      expect(broker.exchanges.get('a')).toMatchObject({type: 'topic'})
    })
  })
})

describe('apply after a run that was interrupted while it copied policies', () => {
  it.each([
    ['before the plan', /^GET \/overview/],
    ['only after the plan', /^PUT \/policies/],
  ])('leaves no copy behind that the broker stores %s', async (_, request) => {
    const broker = new FakeBroker()
    const createPolicies = (suffix: string) =>
      ['a', 'b'].map((name) => ({vhost: '/', name, pattern: name + suffix, definition: {'max-length': 9}}))
    for (const policy of createPolicies(''))
      broker.policies.set(policy.name, {...policy, 'apply-to': 'all', priority: 0})
    const definitions = writeDefinitionsFile(JSON.stringify({policies: createPolicies('$')}))
    const delayedWrites: (() => unknown)[] = []
    broker.once(/^PUT \/policies\/rmqctl-stand-in/, (body, [name = '']) => {
      delayedWrites.push(() => broker.policies.set(name, {...body, name, vhost: '/'}))
      return [504]
    })
    expect((await run('apply', '--retries', '0', definitions)).exitCode).not.toBe(0)
    broker.once(request, () => void delayedWrites[0]?.())
    expect(await run('apply', definitions)).toMatchObject({exitCode: 0})
    expect([...broker.policies.values()]).toMatchObject(createPolicies('$'))
  })
})
