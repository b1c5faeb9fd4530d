import {beforeEach, describe, expect, it, vi} from 'vitest'
import type {JsonObject} from '../../../../../src/lib/json.ts'
import {
  binding,
  exchange,
  operatorPolicy,
  parameter,
  permission,
  policy,
  queue,
  topicPermission,
  user,
  vhost,
} from '../../../../../src/operations/definitions/kinds/index.ts'
import type {Change, Plan} from '../../../../../src/operations/definitions/plan/plan.ts'
import {
  concernsRun,
  concernsUsers,
  planRecoveries,
} from '../../../../../src/operations/definitions/plan/unfinished_runs.ts'
import {findInterrupted} from '../../../../../src/operations/replace/interrupted.ts'
import type {ReplacementItem} from '../../../../../src/operations/replace/item.ts'
import {checksumOf, type Journal} from '../../../../../src/operations/replace/journal.ts'
import {areConflicting} from '../../../../../src/operations/replace/run.ts'
import {temporaryObjectName} from '../../../../../src/operations/temporary.ts'
import {useFakeClock} from '../../../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../../../helpers/definitions_file.ts'
import {createMessages, FakeBroker} from '../../../../helpers/fake_broker.ts'
import {connectToMock} from '../../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../../helpers/network.ts'
import {run} from '../../../../helpers/run.ts'

mockNetwork()

const classic = {'x-queue-type': 'classic'}
const quorum = {'x-queue-type': 'quorum'}
const temporary = temporaryObjectName({kind: 'queue', name: 'orders'})
const payloads = ['m1', 'm2', 'm3']

const createItem = (name: string, overrides: Partial<ReplacementItem> = {}): ReplacementItem => ({
  kind: 'queue',
  vhost: '/',
  name,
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
  blockedUsers: [{user: 'web', limit: 5}],
})

describe('two runs', () => {
  it.each<[string, Partial<Journal>, boolean]>([
    ['different queues', {}, false],
    ['the same queue', {items: [createItem('orders')]}, true],
    ['the same name in another vhost', {vhost: 'web', items: [createItem('orders', {vhost: 'web'})]}, false],
    ['an exchange of the same vhost', {items: [createItem('events', {kind: 'exchange'})]}, true],
    ['the same blocked user', {vhost: 'web', items: [], blockedUsers: [{user: 'web'}]}, true],
    ['a stopped shovel in the same vhost', {hasStoppedShovels: true}, true],
  ])('with %s', (_, overrides, isConflict) => {
    const journal = createJournal()
    const other: Journal = {
      vhost: '/',
      items: [createItem('other')],
      blockedUsers: [{user: 'app'}],
      ...overrides,
    }
    expect([areConflicting(journal, other), areConflicting(other, journal)]).toEqual([isConflict, isConflict])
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
    ['keep', 'parameter', shovel, true],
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
    const changes = action === 'keep' ? [] : [{...entry, action, effects: {}} as unknown as Change]
    const journal = createJournal()
    expect(concernsRun(journal, action === 'keep' ? [entry] : [], changes) || concernsUsers(journal, changes)).toBe(
      expected,
    )
  })
})

describe('with an interrupted run', () => {
  const journalName = 'rmqctl-replacing-1'
  let broker: FakeBroker
  let connectionLimit: unknown

  beforeEach(() => {
    useFakeClock({minSleepMs: 1000})
    broker = new FakeBroker()
    storeJournal(createJournal())
    broker.addExchange('events', 'direct')
    connectionLimit = 0
    broker.on(/^GET \/user-limits/, () => [200, [{user: 'web', value: {'max-connections': connectionLimit}}]])
    broker.on(/^PUT \/user-limits\/web/, ({value}) => {
      connectionLimit = value
      return [204]
    })
    broker.on(/^DELETE \/connections/, () => [204])
  })

  /** Stores a journal with its checksum, as an administrator's run does. */
  function storeJournal(journal: Journal): void {
    broker.globalParameters.set(journalName, journal)
    broker.users.set(journalName, {
      name: journalName,
      tags: [checksumOf({name: journalName, journal})],
    })
  }

  const applyQueue = (fields: string, ...args: string[]) =>
    run('apply', writeDefinitionsFile(`queues: [{name: orders, ${fields}}]`), ...args)
  const rerun = (...args: string[]) => applyQueue('type: quorum', '--replace', '--disconnect', ...args)
  const readConfirmation = ({stderr}: {stderr: string}) => /--trust-journal \w+/.exec(stderr)?.[0].split(' ') ?? []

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

  it('closes the connections of blocked users again before it deletes the queue', async () => {
    interruptAtStart()
    expect(await rerun()).toMatchObject({exitCode: 0})
    const deletions = broker.writes.flatMap(
      (write) => /^DELETE \/(connections|bindings|queues\/orders)/.exec(write)?.[1] ?? [],
    )
    expect(deletions).toEqual(['connections', 'bindings', 'connections', 'queues/orders', 'bindings'])
  })

  it('resumes the deletion of a quorum queue without --allow-data-loss', async () => {
    const {from, to} = createItem('orders')
    const item = createItem('orders', {from: to, to: from, pending: {action: 'delete', queue: 'orders'}})
    storeJournal({...createJournal(), items: [item]})
    interrupt()
    const halfDeleted = broker.addQueue('orders', [], quorum)
    halfDeleted.overrides = {state: 'down'}
    broker.on(/^POST \/queues\/orders\/get/, () =>
      broker.queues.get('orders') === halfDeleted ? [400, {error: 'bad_request', reason: 'noproc'}] : undefined,
    )
    expect(await applyQueue('type: classic', '--replace', '--disconnect')).toMatchObject({exitCode: 0})
    expect([broker.getPayloads('orders'), broker.leftovers]).toEqual([payloads, []])
  })

  it('resumes after one probe if the API cannot return the first message of the new queue', async () => {
    storeJournal({...createJournal(), items: [createItem('orders', {pending: {action: 'create', queue: 'orders'}})]})
    interrupt()
    broker.addQueue('orders', [{payload: 'binary'}], quorum).overrides = {open_files: {}}
    let probeCount = 0
    broker.on(/^POST \/queues\/orders\/get/, () => {
      probeCount++
      return [500]
    })
    expect(await rerun()).toMatchObject({exitCode: 0})
    expect([probeCount, broker.getPayloads('orders'), broker.leftovers]).toEqual([1, ['binary', ...payloads], []])
  })

  describe.each(['convert_queues', 'apply'])('%s --abort', (command) => {
    const abort = (...args: string[]) => run(command, '--abort', ...args)

    it.each([
      ['the run has not begun', interruptAtStart, 'is in its original state', 'classic'],
      ['the messages are in the temporary queue', () => interrupt(classic), 'is in its original state', 'classic'],
      ['the queue is missing', () => interrupt(), 'is in its original state', 'classic'],
      ['the new queue exists', () => interrupt(quorum), 'was already replaced', 'quorum'],
    ])('restores messages, bindings and users if %s', async (_, arrange, result, type) => {
      arrange()
      const stdout = `queue 'orders' in vhost '/' ${result}: 3 messages in 'orders'\nUnblocked: user 'web'\n`
      expect(await abort()).toEqual({exitCode: 0, stdout, stderr: ''})
      expect([broker.queues.get('orders')?.type, broker.getPayloads('orders')]).toEqual([type, payloads])
      expect(broker.userBindings).toMatchObject([{source: 'events', destination: 'orders', routing_key: 'paid'}])
      expect([connectionLimit, broker.leftovers]).toEqual([5, []])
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
        blockedUsers: [{user: 'web'}],
      })

      isFailing = false
      expect(await abort()).toMatchObject({exitCode: 0})
      expect([broker.getPayloads('orders'), broker.leftovers]).toEqual([payloads, []])
    })

    it.each([
      ['--dry-run', 0, /^It would abort the replacement of 'orders'/],
      ['--vhost web', 0, /^Note: the replacement of 'orders' in vhost '\/' is also unfinished, but was not selected/],
      ['--disconnect', 64, /^Error: --abort cannot be combined with --disconnect/],
      ['--allow-data-loss', 64, /^Error: --abort cannot be combined with --allow-data-loss/],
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

  it.each([
    ['--match selects another queue', createItem('orders'), ['--match', '^other$'], 0],
    ['the run replaces an exchange', createItem('orders', {kind: 'exchange'}), [], 0],
    ['a name is combined with --all-vhosts', createItem('orders'), ['--all-vhosts', 'orders'], 64],
  ])('convert_queues --abort writes nothing if %s', async (_, item, args, exitCode) => {
    storeJournal({...createJournal(), items: [item]})
    expect(await run('convert_queues', '--abort', ...args)).toMatchObject({exitCode})
    expect(broker.writes).toEqual([])
  })

  it('declares the queue from the file, not from the journal', async () => {
    interrupt()
    expect(await applyQueue('type: classic', '--replace', '--disconnect')).toMatchObject({exitCode: 0})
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
      expect(broker.userBindings).toMatchObject([{source: 'events', destination: 'orders'}])
    })

    it('does not delete a stream that has replaced the queue', async () => {
      broker.addQueue('orders', createMessages(3), {'x-queue-type': 'stream'})
      expect((await rerun()).stderr).toMatch(/nothing was changed: the plan needs --allow-data-loss/)
      expect([broker.queues.get('orders')?.type, broker.getPayloads('orders')]).toEqual(['stream', payloads])
    })

    it.each([
      ['declared a different queue', () => interrupt({...classic, 'x-max-length': 100}), '3 messages'],
      ['deleted the messages', () => {}, '0 messages'],
    ])('--abort does not claim a complete rollback if another client has %s', async (_, arrange, count) => {
      arrange()
      expect((await run('apply', '--abort')).stdout).toContain(`another client, so it could not be restored: ${count}`)
    })

    it.each([[[]], [['--dry-run']]])('names an alarm before it continues with %j', async (args) => {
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
      expect(await run('apply', '--abort')).toMatchObject({
        exitCode: 0,
        stdout: expect.not.stringContaining('Unblocked'),
      })
      expect([connectionLimit, broker.getPayloads('orders')]).toEqual([9, payloads])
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

  it('a dry run plans the conversion of a queue that the run has deleted', async () => {
    interrupt()
    const {exitCode, stdout} = await run('convert_queues', 'orders', '--disconnect', '--dry-run')
    expect(stdout).toMatch(/~ journal +rmqctl-replacing-1 .*\+ queue +orders +quorum/s)
    expect([exitCode, broker.writes]).toEqual([0, []])
  })

  it('a conversion that changes the default type does not skip a queue because a client has connected since', async () => {
    storeJournal({...createJournal(), defaultType: 'quorum'})
    broker.addQueue('orders', [], {...classic, 'x-max-priority': 5})
    broker.on(/^GET .*\/connections$/, () => [200, [{name: 'c', vhost: '/', user: 'shop'}]])
    expect(await run('convert_queues', '--disconnect', '--dry-run')).toMatchObject({
      exitCode: 2,
      stdout: expect.stringMatching(/± queue +orders/),
      stderr: expect.stringContaining('the plan needs --ignore-clients'),
    })
  })

  it('apply does not touch the run if --only leaves its objects out', async () => {
    interrupt()
    const file = writeDefinitionsFile('queues: [{name: orders}]')
    expect(await run('apply', '--only', 'policies', file)).toMatchObject({exitCode: 0})
    expect(broker.writes).toEqual([])
  })

  it('apply changes other objects, and does not touch the run', async () => {
    interrupt()
    broker.addQueue(journalName)
    expect(await run('apply', writeDefinitionsFile('queues: [{name: other}]'))).toMatchObject({
      exitCode: 0,
      stderr: "Note: the replacement of 'orders' in vhost '/' is unfinished.\n",
    })
    expect(broker.writes).toEqual(['PUT /queues/other'])
  })

  it('apply does not claim that nothing was changed if it has finished the run', async () => {
    interrupt(classic)
    expect(await applyQueue('arguments: {x-max-length: 2}', '--replace', '--disconnect')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('stopped after it had made changes: the plan needs --allow-data-loss'),
    })
    expect(broker.getPayloads('orders')).toEqual(payloads)
  })

  describe('the recovery', () => {
    it('is part of the plan, and needs the options of a replacement', async () => {
      interrupt()
      const {exitCode, stdout, stderr} = await applyQueue('type: quorum')
      expect(stdout).toContain(`moves the messages and bindings of '${temporary}' to queue 'orders'`)
      expect(stdout).toContain("unblocks user 'web' (max-connections: 0 → 5)")
      expect(stderr).toBe('Error: nothing was changed: the plan needs --replace and --disconnect.\n')
      expect([exitCode, broker.writes]).toEqual([2, []])
    })

    it('is a difference, and is subject to --expect', async () => {
      interrupt(quorum)
      const file = writeDefinitionsFile('queues: [{name: orders, type: quorum}]')
      const {exitCode, stdout} = await run('diff', file, '--formatter', 'json', '--exit-code')
      expect(exitCode).toBe(2)
      const {recoveries: _, ...withoutRecovery} = JSON.parse(stdout)
      expect(await rerun('--expect', writeDefinitionsFile(JSON.stringify(withoutRecovery)))).toMatchObject({
        exitCode: 2,
      })
      expect(broker.writes).toEqual([])
      expect(await rerun('--expect', writeDefinitionsFile(stdout))).toMatchObject({
        exitCode: 0,
        stdout: expect.stringContaining('1 recovered'),
      })
      expect([connectionLimit, broker.getPayloads('orders'), broker.leftovers]).toEqual([5, payloads, []])
    })

    it('takes the permission to lose messages only from the command line', async () => {
      const args = {...classic, 'x-message-ttl': 0}
      const to = {durable: true, auto_delete: false, arguments: args}
      storeJournal({...createJournal(), items: [createItem('orders', {to, allowsLoss: true})]})
      interrupt(args)
      expect((await applyQueue('arguments: {x-message-ttl: 0}')).stderr).toContain('the plan needs --allow-data-loss')
      expect(await run('apply', '--abort')).toMatchObject({exitCode: 3})
      expect(broker.getPayloads(temporary)).toEqual(payloads)
    })

    it('needs a confirmation for a queue that the command does not select, and does not replace that', async () => {
      storeJournal({...createJournal(), items: [createItem('orders'), createItem('other')]})
      interrupt()
      broker.addQueue('other', [], classic)
      const refusal = await rerun()
      expect(refusal).toMatchObject({
        exitCode: 2,
        stderr: expect.stringContaining("does not select the queue 'other' (to resume"),
      })
      expect(await rerun(...readConfirmation(refusal))).toMatchObject({exitCode: 0})
      expect(['orders', 'other'].map((name) => broker.queues.get(name)?.type)).toEqual(['quorum', 'classic'])
    })

    it('stops if the journal changes after the plan', async () => {
      interrupt()
      const forged = {...createJournal(), blockedUsers: [{user: 'web', limit: 999}]}
      broker.on(/^PUT \/queues\/rmqctl-replacing/, () => void broker.globalParameters.set(journalName, forged))
      expect((await rerun()).stderr).toContain('has changed since it was read')
      expect([connectionLimit, broker.queues.has('orders')]).toEqual([0, false])
    })
  })

  describe('whose journal another user has written', () => {
    const forge = (fields: object) => broker.globalParameters.set(journalName, {...createJournal(), ...fields})
    const lossy = {durable: true, auto_delete: false, arguments: {'x-message-ttl': 0}}
    const route = {vhost: '/', source: 'events', destination: 'orders', destination_type: 'queue' as const}
    const ownBinding = {...route, routing_key: '#', arguments: {}}

    it.each<[string, Partial<Journal>]>([
      ['an old definition', {items: [createItem('orders', {from: lossy})]}],
      ['a new definition', {items: [createItem('orders', {to: lossy, allowsLoss: true})]}],
      ['a binding', {items: [createItem('orders', {bindings: [ownBinding]})]}],
      ['a limit', {blockedUsers: [{user: 'web', limit: null}]}],
      ['a default queue type', {defaultType: 'stream'}],
    ])('nothing is written after a change to %s', async (_, fields) => {
      interrupt()
      forge(fields)
      for (const command of [rerun, () => run('apply', '--abort'), () => run('convert_queues', '--disconnect')])
        expect(await command()).toMatchObject({exitCode: 2, stderr: expect.stringContaining('--trust-journal')})
      expect(broker.writes).toEqual([])
    })

    it('a confirmation holds only for the journal that was shown', async () => {
      interrupt()
      forge({blockedUsers: []})
      const confirmation = readConfirmation(await rerun())
      forge({blockedUsers: [{user: 'web', limit: 999}]})
      expect(await rerun(...confirmation)).toMatchObject({exitCode: 2})
      expect(broker.writes).toEqual([])
    })

    const unknownFormat = {exitCode: 2, stderr: expect.stringContaining('has an unknown format')}

    it('neither a checksum nor --trust-journal makes an unknown field acceptable', async () => {
      interrupt()
      const journal = {...createJournal(), shovels: [shovel]}
      storeJournal(journal)
      const confirmations = [journal, {vhost: '/', items: [], blockedUsers: []}].map(
        (each) => `--trust-journal=${checksumOf({name: journalName, journal: each})}`,
      )
      expect(await rerun(...confirmations)).toMatchObject(unknownFormat)
      expect(await run('apply', '--abort', ...confirmations)).toMatchObject(unknownFormat)
      expect(await run('convert_queues', '--disconnect', ...confirmations)).toMatchObject(unknownFormat)
      expect(broker.writes).toEqual([])
    })

    it('an unknown format stops a new policy in its virtual host only', async () => {
      const file = writeDefinitionsFile('policies: [{name: short, pattern: ^x, definition: {max-length: 1}}]')
      forge({format: 2})
      expect(await run('apply', file)).toMatchObject(unknownFormat)
      forge({format: 2, vhost: 'web'})
      expect(await run('apply', file)).toMatchObject({exitCode: 0})
    })

    it.each([
      ['a user', 'undefined', {kind: user, item: {name: 'tenant'}}, 0],
      ['permissions', '/', {kind: permission, item: {vhost: '/', user: 'tenant'}}, 0],
      ['topic permissions', '/', {kind: topicPermission, item: {vhost: '/', user: 'tenant', exchange: 'x'}}, 0],
      ['its virtual host', '/', {kind: vhost, item: {name: '/'}}, 1],
    ])(
      'an unknown format stops the deletion of %s only if messages are at stake',
      async (_, vhostName, entry, count) => {
        forge({format: 2, vhost: vhostName})
        const plan = {changes: [{...entry, action: 'delete', effects: {}}], internalQueues: []} as unknown as Plan
        expect((await planRecoveries(connectToMock(), [], plan)).recoveries).toHaveLength(count)
      },
    )

    it('an unknown format explains why a queue to convert is missing', async () => {
      interrupt()
      forge({format: 2})
      expect(await run('convert_queues', 'orders')).toMatchObject(unknownFormat)
    })

    it.each([
      ['stops a replacement if an administrator wrote it', true, 'classic'],
      ['stops no replacement if it is forged', false, 'quorum'],
    ])('an unknown format in another virtual host %s', async (_, hasChecksumUser, type) => {
      broker.addQueue('orders')
      forge({format: 2, vhost: 'web'})
      if (!hasChecksumUser) broker.users.clear()
      const {stdout} = await rerun()
      expect(broker.queues.get('orders')?.type, stdout).toBe(type)
      expect(stdout.includes('with the version of rmqctl that wrote it')).toBe(hasChecksumUser)
    })

    it('an unknown format is not taken for a missing journal', async () => {
      interrupt(quorum)
      forge({format: 2})
      const {stderr} = await run('apply', '--abort', '-p', '/')
      expect(stderr).toContain('has an unknown format')
      expect(stderr).not.toContain(temporary)
    })

    it('an unknown format is a finding of doctor', async () => {
      forge({format: 2})
      expect(await findInterrupted(connectToMock(), [])).toMatchObject([{message: unknownFormat.stderr}])
    })

    it.each<[string, object]>([
      ['an unknown field in an item', {items: [{...createItem('orders'), phase: 2}]}],
      ['an unknown field for a user', {blockedUsers: [{user: 'web', channels: 1}]}],
      [
        'an unknown field in a request',
        {items: [{...createItem('orders'), pending: {action: 'delete', queue: 'orders', node: 'a'}}]},
      ],
      ['no list of items', {items: {}}],
      ['an item in another vhost', {items: [createItem('orders', {vhost: 'web'})]}],
      ['a definition with a name', {items: [{...createItem('orders'), from: {...lossy, name: 'other'}}]}],
      [
        'a binding of another queue',
        {items: [createItem('orders', {bindings: [{...ownBinding, destination: 'spy'}]})]},
      ],
      ['a request for another queue', {items: [createItem('orders', {pending: {action: 'delete', queue: 'other'}})]}],
      ['a non-numeric limit', {blockedUsers: [{user: 'web', limit: {}}]}],
    ])('it is refused if it has %s', async (_, fields) => {
      broker.addQueue('orders', [], quorum)
      forge(fields)
      expect(await rerun()).toMatchObject(unknownFormat)
      expect(broker.writes).toEqual([])
    })

    it('it is only reported if it names no virtual host', async () => {
      broker.addQueue('orders', [], quorum)
      forge({vhost: 1})
      expect(await rerun()).toMatchObject({exitCode: 0, stderr: expect.stringContaining('is not a valid journal')})
      expect(broker.writes).toEqual([])
    })
  })
})

it('declares a temporary queue again if its declaration was held up and it does not work', async () => {
  useFakeClock({minSleepMs: 1000})
  const broker = new FakeBroker()
  broker.addQueue('orders', createMessages(3))
  broker.addQueue('stays')
  let declarationCount = 0
  broker.on(new RegExp(`^PUT /queues/${temporary}$`), () => {
    if (++declarationCount === 1) vi.advanceTimersByTime(11_000)
    return undefined
  })
  broker.on(new RegExp(`^POST /queues/${temporary}/get`), () =>
    declarationCount === 1 ? [400, {error: 'bad_request', reason: 'noproc'}] : undefined,
  )
  expect(await run('convert_queues', 'orders')).toMatchObject({exitCode: 0})
  const requests = broker.writes.filter((write) => write.endsWith(`/queues/${temporary}`))
  expect(requests.map((write) => write.split(' ')[0])).toEqual(['PUT', 'DELETE', 'PUT', 'DELETE'])
  expect([broker.getPayloads('orders'), broker.leftovers]).toEqual([payloads, []])
})
