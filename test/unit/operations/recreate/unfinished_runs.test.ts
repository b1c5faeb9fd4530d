import {beforeEach, describe, expect, it} from 'vitest'

import type {JsonObject} from '../../../../src/lib/json.js'
import {
  binding,
  exchange,
  operatorPolicy,
  parameter,
  policy,
  queue,
  user,
  vhost,
} from '../../../../src/operations/definitions/kinds/index.js'
import type {Change} from '../../../../src/operations/definitions/plan/plan.js'
import {concernsRun} from '../../../../src/operations/definitions/plan/unfinished_runs.js'
import {areConflicting} from '../../../../src/operations/recreate/block_clients.js'
import {type ReplacementItem, temporaryObjectName} from '../../../../src/operations/recreate/item.js'
import type {Journal} from '../../../../src/operations/recreate/journal.js'
import {useFakeClock} from '../../../helpers/clock.js'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.js'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.js'
import {mockNetwork} from '../../../helpers/network.js'
import {run} from '../../../helpers/run.js'

mockNetwork()

const classic = {'x-queue-type': 'classic'}
const quorum = {'x-queue-type': 'quorum'}
const temporary = temporaryObjectName({kind: 'queue', name: 'orders'})
const payloads = ['m1', 'm2', 'm3']

const createItem = (name: string, overrides: Partial<ReplacementItem> = {}): ReplacementItem => ({
  ...{kind: 'queue', vhost: '/', name},
  from: {durable: true, auto_delete: false, arguments: classic},
  to: {durable: true, auto_delete: false, arguments: quorum},
  ...overrides,
})
const shovel = {
  vhost: '/',
  component: 'shovel',
  name: 'feed',
  value: {'src-uri': 'amqp://', 'src-queue': 'orders', 'dest-uri': 'amqp://', 'dest-queue': 'copy'},
}
const createJournal = (): Journal => ({
  vhost: '/',
  items: [createItem('orders')],
  shovels: [shovel],
  keptOut: [{user: 'web', limit: 5}],
})

describe('two runs', () => {
  it.each<[string, Partial<Journal>, boolean]>([
    ['different queues', {}, false],
    ['the same queue', {items: [createItem('orders')]}, true],
    ['the same name in another vhost', {vhost: 'web', items: [createItem('orders', {vhost: 'web'})]}, false],
    ['an exchange of the same vhost', {items: [createItem('events', {kind: 'exchange'})]}, true],
    ['the same blocked user', {vhost: 'web', items: [], keptOut: [{user: 'web'}]}, true],
    ['the other end of a stopped shovel', {items: [createItem('copy')]}, true],
  ])('with %s', (_, overrides, isConflict) => {
    const other = {vhost: '/', items: [createItem('other')], shovels: [], keptOut: [{user: 'app'}], ...overrides}
    expect([areConflicting(createJournal(), other), areConflicting(other, createJournal())]).toEqual([
      isConflict,
      isConflict,
    ])
  })
})

describe('a plan', () => {
  const kinds = {binding, exchange, operatorPolicy, parameter, policy, queue, user, vhost}
  const route = {source: 'events', destination: 'orders', destination_type: 'queue'}

  it.each<[Change['action'] | 'keep', keyof typeof kinds, JsonObject, boolean]>([
    ['keep', 'queue', {name: 'orders'}, true],
    ['delete', 'queue', {name: 'orders'}, true],
    ['delete', 'queue', {name: 'other'}, false],
    ['delete', 'queue', {name: 'orders', vhost: 'web'}, false],
    ['create', 'exchange', {name: 'orders'}, false],
    ['keep', 'binding', route, true],
    ['create', 'binding', {...route, destination_type: 'exchange'}, false],
    ['keep', 'parameter', {name: 'feed'}, true],
    ['create', 'parameter', {name: 'new', value: {'src-uri': 'amqp://', 'src-queue': 'orders'}}, true],
    ['create', 'parameter', {name: 'new', value: {'src-uri': 'amqp://', 'src-queue': 'other'}}, false],
    ['create', 'policy', {pattern: '^ord'}, true],
    ['create', 'operatorPolicy', {pattern: '^rmqctl-'}, true],
    ['create', 'policy', {pattern: '^other'}, false],
    ['keep', 'policy', {pattern: '^ord'}, false],
    ['delete', 'vhost', {name: '/'}, true],
    ['update', 'vhost', {name: '/'}, false],
    ['update', 'user', {name: 'web'}, true],
    ['update', 'user', {name: 'app'}, false],
  ])('to %s the %s %j concerns a run: %s', (action, kindName, fields, expected) => {
    const entry = {kind: kinds[kindName], item: {vhost: '/', ...fields}}
    const changes = action === 'keep' ? [] : [{...entry, action} as unknown as Change]
    expect(concernsRun(createJournal(), action === 'keep' ? [entry] : [], changes)).toBe(expected)
  })
})

describe('with an interrupted run', () => {
  const journalName = 'rmqctl-replacing-1'
  let broker: FakeBroker
  let connectionLimit: unknown

  beforeEach(() => {
    useFakeClock()
    broker = new FakeBroker()
    broker.globalParameters.set(journalName, createJournal())
    broker.addExchange('events', 'direct')
    connectionLimit = 0
    broker.on(/^GET \/user-limits/, () => [200, [{user: 'web', value: {'max-connections': connectionLimit}}]])
    broker.on(/^PUT \/user-limits\/web/, ({value}) => {
      connectionLimit = value
      return [204]
    })
    broker.on(/^DELETE \/connections/, () => [204])
  })

  /** Puts the messages and the binding into the temporary queue. @param args those of `orders`, if it exists */
  function interrupt(args?: Record<string, string | number>): void {
    if (args) broker.addQueue('orders', [], args)
    broker.addQueue(temporary, createMessages(3), quorum)
    broker.bind('events', temporary, 'paid')
  }

  function interruptAtStart(): void {
    broker.addQueue('orders', createMessages(3), classic)
    broker.bind('events', 'orders', 'paid')
  }

  describe.each(['convert_queues', 'apply'])('%s --abort', (command) => {
    const abort = (...args: string[]) => run(command, '--abort', ...args)

    it.each([
      ['the run has not begun', interruptAtStart, 'is in its original state', 'classic'],
      ['the messages are in the temporary queue', () => interrupt(classic), 'is in its original state', 'classic'],
      ['the queue is missing', () => interrupt(), 'is in its original state', 'classic'],
      ['the new queue exists', () => interrupt(quorum), 'was already replaced', 'quorum'],
    ])('restores messages, bindings, shovels and users if %s', async (_, arrange, result, type) => {
      arrange()
      const stdout = `queue 'orders' in vhost '/' ${result}: 3 messages in 'orders'\nUnblocked: user 'web'\n`
      expect(await abort()).toEqual({exitCode: 0, stdout, stderr: ''})
      expect([broker.queues.get('orders')?.type, broker.getPayloads('orders')]).toEqual([type, payloads])
      expect(broker.bindings).toMatchObject([{source: 'events', destination: 'orders', routing_key: 'paid'}])
      expect([connectionLimit, [...broker.shovels.keys()], broker.leftovers]).toEqual([5, ['feed'], []])
    })

    it('unblocks the users and keeps the journal if the rollback fails, so that it can be repeated', async () => {
      interrupt()
      let isFailing = true
      broker.on(/^PUT \/queues\/orders/, () => (isFailing ? [500, {error: 'internal'}] : undefined))
      const stdout = expect.stringContaining(`is unfinished: 3 messages in '${temporary}'`)
      expect(await abort()).toEqual({
        exitCode: 3,
        stdout,
        stderr: expect.stringContaining(`run ${command} --abort again`),
      })
      expect([connectionLimit, broker.shovels.size]).toEqual([5, 0])
      expect(broker.globalParameters.get(journalName)).toMatchObject({
        items: [{name: 'orders'}],
        shovels: [shovel],
        keptOut: [],
      })

      isFailing = false
      expect(await abort()).toMatchObject({exitCode: 0})
      expect([broker.getPayloads('orders'), [...broker.shovels.keys()], broker.leftovers]).toEqual([
        payloads,
        ['feed'],
        [],
      ])
    })

    it.each([
      ['--dry-run', 0, /^Dry run: nothing was changed\. It would abort the replacement of 'orders'/],
      ['--vhost web', 0, /^Note: the replacement of 'orders' in vhost '\/' is also unfinished, but was not selected/],
      ['--disconnect', 64, /^Error: --abort and --disconnect are mutually exclusive/],
      ['--allow-data-loss', 64, /^Error: --abort and --allow-data-loss are mutually exclusive/],
    ])('writes nothing with %s', async (args, exitCode, stderr) => {
      interrupt()
      expect(await abort(...args.split(' '))).toMatchObject({exitCode, stderr: expect.stringMatching(stderr)})
      expect(broker.writes).toEqual([])
    })

    it('writes nothing in a dry run if a journal appears meanwhile', async () => {
      interrupt()
      let requestCount = 0
      broker.on(/^GET \/global-parameters/, () => (requestCount++ === 0 ? [200, []] : undefined))
      expect(await abort('--dry-run')).toMatchObject({exitCode: 0, stdout: 'There is nothing to abort.\n'})
      expect(broker.writes).toEqual([])
    })

    it('exits with 75 while the run holds its lease', async () => {
      interrupt()
      broker.addQueue(journalName)
      expect(await abort()).toMatchObject({
        exitCode: 75,
        stderr: expect.stringContaining('another rmqctl is replacing'),
      })
      expect(broker.writes).toEqual([])
    })

    it('prints JSON', async () => {
      interrupt()
      expect(JSON.parse((await abort('--formatter', 'json')).stdout)).toEqual({
        items: [
          {kind: 'queue', vhost: '/', name: 'orders', result: 'rolled back', queues: [{name: 'orders', messages: 3}]},
        ],
        unblocked_users: ['web'],
      })
    })
  })

  it.each([
    ['convert_queues', 'other', false],
    ['convert_queues', 'orders', true],
    ['apply', 'other', false],
    ['apply', 'orders', true],
  ])('%s --abort for the queue %s aborts it: %s', async (command, name, isAborted) => {
    interrupt()
    await run(command, '--abort', command === 'apply' ? writeDefinitionsFile(`queues: [{name: ${name}}]`) : name)
    expect(broker.globalParameters.has(journalName)).toBe(!isAborted)
  })

  it('only rolls back a run whose abort has begun, since its users are no longer blocked', async () => {
    interrupt()
    broker.globalParameters.set(journalName, {...createJournal(), keptOut: [], isAborted: true})
    expect(await run('apply', writeDefinitionsFile('queues: [{name: orders, type: classic}]'))).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining("Rolling back the replacement of 'orders' in vhost '/', which was aborted."),
    })
    expect([broker.queues.get('orders')?.type, broker.getPayloads('orders')]).toEqual(['classic', payloads])
    expect(broker.leftovers).toEqual([])
  })

  it('--abort unblocks the users even if it cannot take the lease', async () => {
    interrupt()
    broker.on(/^PUT \/queues\/rmqctl-replacing/, () => [400, {error: 'bad_request', reason: 'queue limit is reached'}])
    expect(await run('apply', '--abort')).toMatchObject({
      exitCode: 3,
      stdout: expect.stringContaining(`is unfinished: 3 messages in '${temporary}'`),
    })
    expect([connectionLimit, broker.getPayloads(temporary)]).toEqual([5, payloads])
  })

  describe('whose broker has changed since', () => {
    const rerun = (...args: string[]) =>
      run('apply', writeDefinitionsFile('queues: [{name: orders, type: quorum}]'), ...args)
    const raiseAlarm = () =>
      broker.on(/^GET \/health\/checks\/alarms/, () => [
        503,
        {status: 'failed', reason: 'There are alarms', alarms: [{node: 'rabbit@one', resource: 'memory'}]},
      ])

    it.each([
      [{'x-max-length': 2}, "'orders' keeps at most 2 messages and would drop 1 of 3"],
      [{'x-message-ttl': 0}, "'orders' has no consumer and deletes messages after"],
    ])('moves no messages into a queue that another client has declared with %j', async (args, reason) => {
      interrupt({...classic, ...args})
      expect(await rerun()).toMatchObject({exitCode: 3, stderr: expect.stringContaining('another client has declared')})
      expect(await run('apply', '--abort')).toMatchObject({exitCode: 3, stdout: expect.stringContaining(reason)})
      expect([connectionLimit, broker.getPayloads(temporary)]).toEqual([5, payloads])
    })

    it('moves no messages into the new queue if a policy now limits it', async () => {
      interrupt(quorum)
      const definition = {'max-length': 2}
      broker.policies.set('short', {
        name: 'short',
        pattern: '^orders$',
        'apply-to': 'quorum_queues',
        priority: 0,
        definition,
      })
      expect(await rerun()).toMatchObject({
        exitCode: 3,
        stderr: expect.stringContaining(`3 are still in '${temporary}'`),
      })
      expect([connectionLimit, broker.getPayloads(temporary)]).toEqual([5, payloads])
      expect(broker.bindings).toMatchObject([{source: 'events', destination: 'orders'}])
    })

    it('does not delete a stream that has taken the place of the queue', async () => {
      broker.addQueue('orders', createMessages(3), {'x-queue-type': 'stream'})
      expect((await rerun()).stderr).toMatch(/'orders' is unchanged.*it needs --replace and --allow-data-loss/s)
      expect([broker.queues.get('orders')?.type, broker.getPayloads('orders')]).toEqual(['stream', payloads])
    })

    it.each([
      ['declared a different queue', () => interrupt({...classic, 'x-max-length': 100}), '3 messages'],
      ['deleted the messages', () => {}, '0 messages'],
    ])('--abort does not claim that all is as before if another client has %s', async (_, arrange, count) => {
      arrange()
      expect((await run('apply', '--abort')).stdout).toContain(`another client, so it could not be restored: ${count}`)
    })

    it.each([[[]], [['--dry-run']]])('names an alarm before it goes on with %j', async (args) => {
      interrupt()
      raiseAlarm()
      expect((await rerun(...args)).stderr).toContain('node rabbit@one has a memory alarm')
      expect([...broker.queues.keys()]).toEqual([temporary])
    })

    it('--abort names an alarm, and unblocks the users', async () => {
      interrupt()
      raiseAlarm()
      expect(await run('apply', '--abort')).toMatchObject({
        exitCode: 3,
        stdout: expect.stringContaining('memory alarm'),
      })
      expect([connectionLimit, broker.getPayloads(temporary)]).toEqual([5, payloads])
    })

    it('--abort names only the users that it has unblocked', async () => {
      interrupt()
      connectionLimit = 9
      expect((await run('apply', '--abort')).stdout).not.toContain('Unblocked')
    })
  })

  it('a user who cannot see its virtual host may not abort it', async () => {
    interrupt()
    broker.on(/^GET \/whoami/, () => [200, {name: 'planner', tags: ['policymaker']}])
    broker.on(/^GET \/vhosts$/, () => [200, [{name: 'team'}]])
    expect(await run('apply', '--abort')).toMatchObject({
      exitCode: 77,
      stderr: expect.stringContaining("needs vhost '/', to which user 'planner' has no access"),
    })
    expect(broker.writes).toEqual([])
  })

  it('a dry run names it even if it cannot plan', async () => {
    interrupt()
    expect((await run('convert_queues', 'orders', '--dry-run')).stderr).toMatch(/^Note: .* is unfinished/)
  })

  it('apply does not touch the run if --only leaves its objects out', async () => {
    interrupt()
    await run('apply', '--only', 'policies', writeDefinitionsFile('queues: [{name: orders}]'))
    expect(broker.writes).toEqual([])
  })

  it('apply changes other objects, and does not touch the run', async () => {
    interrupt()
    broker.addQueue(journalName)
    expect(await run('apply', writeDefinitionsFile('queues: [{name: other}]'))).toMatchObject({
      exitCode: 0,
      stderr: "Note: the replacement of 'orders' in vhost '/' is unfinished.\n",
    })
    expect(broker.writes).toEqual(['POST /definitions'])
  })

  it('apply does not claim that nothing was changed if it has finished the run', async () => {
    interrupt()
    const {exitCode, stderr} = await run('apply', writeDefinitionsFile('queues: [{name: orders, type: classic}]'))
    expect({exitCode, stderr}).toEqual({
      exitCode: 3,
      stderr: expect.stringContaining('stopped after it had made changes: it needs --replace'),
    })
    expect(broker.getPayloads('orders')).toEqual(payloads)
  })
})
