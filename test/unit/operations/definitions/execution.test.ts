import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import {clock} from '../../../../src/lib/clock.ts'
import {applyChanges} from '../../../../src/operations/definitions/apply/apply.ts'
import {ChangeWithheld, type Execution, guardChanges} from '../../../../src/operations/definitions/apply/revalidate.ts'
import {kindOf} from '../../../../src/operations/definitions/kinds/index.ts'
import {Outcomes} from '../../../../src/operations/definitions/plan/outcomes.ts'
import type {Change, Plan} from '../../../../src/operations/definitions/plan/plan.ts'
import {skipRetryDelays, useFakeClock} from '../../../helpers/clock.ts'
import {createTestContext} from '../../../helpers/context.ts'
import {createMessages} from '../../../helpers/fake_broker.ts'
import {FakeDirectory, fullAccess} from '../../../helpers/fake_directory.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {absent, createPolicy, createShovel, planDefinitions, toFile} from '../../../helpers/plans.ts'
import {runAs} from '../../../helpers/run.ts'
import {createToken} from '../../../helpers/tokens.ts'

mockNetwork()

let broker: FakeDirectory
let interruption: AbortController
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
  interruption = new AbortController()
})

const createExecution = ({changes}: Plan, allowsLoss = false): Execution => ({
  client: connectToMock(),
  io: createTestContext().io,
  changes,
  outcomes: new Outcomes(),
  idlePeriods: new Map(),
  username: 'guest',
  isAdministrator: true,
  allowsAnyLoss: allowsLoss,
  allowsLoss: () => allowsLoss,
  signal: interruption.signal,
})

/** Plans the definitions, calls `afterPlan` and applies the plan. @returns the error or the result of each change */
async function execute(definitions: object, afterPlan?: () => unknown, {allowsLoss = false} = {}) {
  const execution = createExecution(await planDefinitions(definitions), allowsLoss)
  afterPlan?.()
  // The fake broker would take any parameter for a shovel.
  broker.accept(/^PUT \/parameters\/(?!shovel\/rmqctl)/)
  broker.on(/^POST \/definitions/, ({parameters}) => (parameters ? [204] : undefined))
  await applyChanges(execution)
  return execution.changes.map(execution.outcomes.get).map(({error, result}) => error ?? result)
}

const reject = (request: RegExp) => broker.on(request, () => [400, {error: 'bad_request', reason: 'rejected'}])
const interruptAt = (request: RegExp) => broker.on(request, () => interruption.abort())
const createNames = (length: number) => Array.from({length}, (_, index) => ({name: `n${index}`}))
const fill = (name = 'q') => broker.queues.get(name)?.messages.push(...createMessages(5))
const queueDeletion = absent({queues: [{name: 'q'}]})
const upstream = {component: 'federation-upstream', name: 'n0', value: {uri: 'amqp://blue'}}
const setOtherUpstream = () => broker.setParameters({...upstream, value: {uri: 'amqp://green'}})
const higherLimit = {parameters: [{component: 'vhost-limits', name: 'limits', value: {'max-queues': 9}}]}
const setLimit = (limit: number) => broker.responses.set('/vhost-limits', [{vhost: '/', value: {'max-queues': limit}}])
const hasChanged = 'it has changed since the plan was made'

describe('the stages of a plan', () => {
  it('end with the first that fails, so that nothing is deleted whose successor is missing', async () => {
    broker.addQueue('q')
    reject(/^(PUT|POST)/)
    expect(await execute({exchanges: [{name: 'x'}], ...queueDeletion})).toEqual(['rejected', 'skipped'])
    expect(broker.queues.has('q')).toBe(true)
  })

  it('end if the broker accepts an import but creates nothing', async () => {
    skipRetryDelays()
    broker.addQueue('q')
    broker.accept(/^POST \/definitions/)
    const outcomes = await execute({queues: createNames(21), ...queueDeletion})
    expect([outcomes[0], outcomes.at(-1)]).toEqual([expect.stringContaining('skipped queues of the import'), 'skipped'])
    expect(broker.queues.has('q')).toBe(true)
  })

  it('change the password of the caller last, and keep the tags that the file omits', async () => {
    await execute({users: [{name: 'guest', password: 's3cret'}], exchanges: [{name: 'x'}]})
    expect(broker.writes).toEqual(['PUT /exchanges/x', 'PUT /users/guest'])
    expect(broker.users.get('guest')).toMatchObject({tags: ['administrator']})
  })

  it('grant the caller permissions only when the virtual host has started, which would overwrite them', async () => {
    const nodes = {'rabbit@one': 'stopped'}
    broker.addVhost('web', {cluster_state: nodes})
    broker.responses.set('/permissions/web/guest', undefined)
    broker.on(/^PUT/, () => [nodes['rabbit@one'] === 'running' ? 204 : 500])
    const startSoon = () => clock.setTimer(() => Object.assign(nodes, {'rabbit@one': 'running'}), 1000)
    expect(await execute({permissions: [{vhost: 'web', user: 'guest', ...fullAccess}]}, startSoon)).toEqual(['done'])
  })
})

describe('policies', () => {
  const limit = {'max-length': 9}
  beforeEach(() => void broker.policies.set('p', createPolicy(limit)))

  it('are not deleted if their successor is rejected', async () => {
    reject(/^PUT/)
    await execute({policies: [createPolicy(limit, {name: 'next'})], ...absent({policies: [{name: 'p'}]})})
    expect(broker.writes).toEqual(['PUT /policies/next'])
  })

  it('are written from the highest priority down, while a copy covers the objects of a changed pattern', async () => {
    await execute({policies: [createPolicy(limit, {pattern: '^a'}), createPolicy(limit, {name: 'high', priority: 1})]})
    expect(broker.writes.map((write) => write.replace(/rmqctl-.*/, 'copy'))).toEqual([
      'PUT /policies/copy',
      'PUT /policies/high',
      'PUT /policies/p',
      'DELETE /policies/copy',
    ])
  })

  it('do not restore a limit that a queue has exceeded since an earlier stage lifted it', async () => {
    broker.addQueue('q', createMessages(5))
    broker.on(/^PUT \/policies/, () => void fill())
    await execute({
      policies: [createPolicy({'max-length': 99})],
      parameters: [
        {component: 'operator_policy', name: 'o', value: {pattern: '', 'apply-to': 'queues', definition: limit}},
      ],
    })
    expect(broker.writes).toEqual(['PUT /policies/p'])
  })
})

interface Race {
  title: string
  arrange?: () => unknown
  definitions: object
  change: () => unknown
  error: string
}

const setOldQueue = (messages: number) =>
  broker.responses.set('/queues/old', [{vhost: 'old', name: 'q', type: 'classic', arguments: {}, messages}])

const races: Race[] = [
  {
    title: 'a limit that another client has changed',
    arrange: () => setLimit(1),
    definitions: higherLimit,
    change: () => setLimit(99),
    error: hasChanged,
  },
  {
    title: 'a user that another client has created',
    definitions: {users: [{name: 'web', password: 's3cret'}]},
    change: () => broker.addUser('web'),
    error: hasChanged,
  },
  {
    title: 'a parameter that another client has created',
    definitions: {parameters: [upstream]},
    change: setOtherUpstream,
    error: hasChanged,
  },
  {
    title: 'a length limit for a queue that has filled',
    definitions: {policies: [createPolicy({'max-length': 2})]},
    change: fill,
    error: 'would now lose messages',
  },
  {
    title: 'the deletion of a queue that has got unacknowledged messages',
    definitions: queueDeletion,
    change: () => Object.assign(broker.addQueue('q').overrides, {messages: 1}),
    error: 'has come into use',
  },
  {
    title: 'a shovel to a short queue from one that has filled',
    arrange: () => broker.addQueue('short', [], {'x-max-length': 1}),
    definitions: {parameters: [createShovel({'src-queue': 'q', 'dest-queue': 'short'})]},
    change: fill,
    error: 'would now lose messages',
  },
  {
    title: 'the deletion of a virtual host that has gained a queue',
    definitions: absent({vhosts: [{name: 'old'}]}),
    change: () => setOldQueue(0),
    error: 'has gained the queue',
  },
  {
    title: 'the deletion of a virtual host whose queue has filled',
    arrange: () => setOldQueue(0),
    definitions: absent({vhosts: [{name: 'old'}]}),
    change: () => setOldQueue(1),
    error: 'have come into use',
  },
]

describe.each(races.map((race) => [race.title, race] as const))('%s', (_, {arrange, definitions, change, error}) => {
  const anyWrite = /^(PUT|POST|DELETE)/
  beforeEach(() => {
    broker.addQueue('q')
    broker.addVhost('old')
    arrange?.()
  })

  it('is not sent if that happens after the plan', async () => {
    expect(await execute(definitions, change)).toEqual([expect.stringContaining(error)])
    expect(broker.writes).toEqual([])
  })

  it('is not repeated if that happens while it is held up', async () => {
    broker.holdUp(anyWrite, change)
    expect(await execute(definitions)).toEqual([expect.stringContaining(error)])
    expect(broker.writes).toHaveLength(1)
  })

  it('is repeated if that does not happen', async () => {
    broker.holdUp(anyWrite, () => {})
    broker.on(/^PUT \/parameters\/vhost-limits/, () => void setLimit(9))
    broker.accept(anyWrite)
    expect(await execute(definitions)).toEqual(['done'])
  })
})

describe('a write that is held up', () => {
  it('does not import over a parameter that another client has created', async () => {
    broker.holdUp(/^POST/, setOtherUpstream)
    const [first, ...others] = await execute({parameters: createNames(21).map((each) => ({...upstream, ...each}))})
    expect(first).toContain(hasChanged)
    expect(new Set(others)).toEqual(new Set(['done']))
  })

  it('is not repeated if another client has made the same change', async () => {
    broker.addUser('web')
    broker.holdUp(/^DELETE/, () => broker.users.delete('web'))
    expect(await execute(absent({users: [{name: 'web'}]}))).toEqual(['done'])
    expect(broker.writes).toHaveLength(1)
  })

  it('checks its risks again even if it overwrites nothing', async () => {
    broker.addQueue('q')
    const execution = createExecution(await planDefinitions(queueDeletion))
    const getClient = guardChanges(execution, {objects: [], risks: execution.changes, checkedAt: clock.now()})
    broker.holdUp(/^DELETE/, fill)
    await expect(getClient(...execution.changes).delete('/queues/%2F/q')).rejects.toThrow(ChangeWithheld)
  })
})

describe('a queue is not deleted', () => {
  beforeEach(() => void broker.addQueue('q'))

  it.each([
    ['message', fill],
    ['consumer', () => broker.consumedQueues.add('q')],
  ])('if a %s arrives after the last check', async (_, arrive) => {
    broker.on(/^DELETE/, () => void arrive())
    await execute(queueDeletion)
    expect([broker.writes, broker.queues.has('q')]).toEqual([['DELETE /queues/q'], true])
  })

  it('with messages that the plan did not show, even if losses are allowed', async () => {
    expect(await execute(queueDeletion, fill, {allowsLoss: true})).toEqual([
      expect.stringContaining('has come into use'),
    ])
  })

  it('with the messages of the plan, unless losses are allowed', async () => {
    fill()
    await execute(queueDeletion)
    expect(broker.writes).toEqual([])
    expect(await execute(queueDeletion, undefined, {allowsLoss: true})).toEqual(['done'])
  })

  it('if its check fails', async () => {
    expect(await execute(queueDeletion, () => reject(/^GET \/policies/))).toEqual(['rejected'])
    expect(broker.writes).toEqual([])
  })

  it('after an interruption while the request is held up', async () => {
    broker.holdUp(/^DELETE/, () => interruption.abort())
    expect(await execute(queueDeletion)).toEqual(['skipped'])
  })
})

describe('an interruption', () => {
  it('during the check of a limit does not raise it', async () => {
    setLimit(1)
    await execute(higherLimit, () => {
      broker.responses.delete('/vhost-limits')
      interruptAt(/^GET \/vhost-limits/)
      broker.on(/^GET \/vhost-limits/, () => [200, [{vhost: '/', value: {'max-queues': 1}}]])
    })
    expect([interruption.signal.aborted, broker.writes]).toEqual([true, []])
  })

  it('starts no further stage', async () => {
    setLimit(1)
    expect(await execute(higherLimit, () => interruption.abort())).toEqual(['skipped'])
    expect(broker.writes).toEqual([])
  })

  it.each([
    ['import', {parameters: [upstream]}],
    ['deletion', absent({global_parameters: [{name: 'g'}]})],
    ['replacement', {queues: [{name: 'q', type: 'quorum'}]}],
  ])('during the checks of a stage starts no %s', async (_, definitions) => {
    broker.addQueue('q')
    broker.globalParameters.set('g', 1)
    expect(await execute(definitions, () => interruptAt(/^GET/))).toEqual(['skipped'])
    expect(broker.writes).toEqual([])
  })
})

describe('a replacement', () => {
  const conversion = {queues: [{name: 'q', type: 'quorum'}]}
  beforeEach(() => void broker.addQueue('q', createMessages(3)))

  it('changes neither the queue nor the default type if the queue has become a dead-letter target', async () => {
    const addSource = () =>
      broker.addQueue('source', createMessages(1), {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q'})
    expect(await execute({...conversion, vhosts: [{name: '/', default_queue_type: 'quorum'}]}, addSource)).toEqual([
      'skipped',
      expect.stringContaining('would now lose messages'),
    ])
    expect(broker.writes).toEqual([])
  })

  it('keeps an exchange that becomes a dead-letter target while its deletion is held up', async () => {
    broker.addExchange('x', 'direct')
    broker.holdUp(/^DELETE \/exchanges\/x/, () => broker.addQueue('source', [], {'x-dead-letter-exchange': 'x'}))
    expect(await execute({exchanges: [{name: 'x', type: 'fanout'}]})).toEqual([
      expect.stringContaining('would now lose messages'),
    ])
    expect(broker.exchanges.get('x')).toMatchObject({type: 'direct'})
  })

  it('keeps the default type if only some of the queues can be converted', async () => {
    broker.addQueue('other')
    const addSource = () =>
      broker.addQueue('source', createMessages(1), {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q'})
    const definitions = {
      queues: [...conversion.queues, {name: 'other', type: 'quorum'}],
      vhosts: [{name: '/', default_queue_type: 'quorum'}],
    }
    await execute(definitions, addSource)
    expect(broker.queues.get('other')?.type).toBe('quorum')
    expect(broker.writes).not.toContain('PUT /vhosts')
  })

  it('blocks the users of the consumers', async () => {
    broker.addUser('web')
    broker.setConsumer('q', 'web')
    await execute(conversion)
    expect(broker.writes).toContain('PUT /user-limits/web/max-connections')
  })

  it('does not discard a queue that goes down after the checks', async () => {
    broker.once(
      /^PUT \/global-parameters/,
      () => void Object.assign(broker.queues.get('q') ?? {}, {overrides: {state: 'down'}}),
    )
    expect(await execute(conversion, undefined, {allowsLoss: true})).toEqual([expect.stringContaining('is down')])
    expect(broker.getPayloads('q')).toHaveLength(3)
  })

  it('blocks nobody if the broker starts no shovel', async () => {
    broker.addUser('web')
    broker.setConsumer('q', 'web')
    reject(/^PUT \/parameters\/shovel/)
    expect(await execute(conversion)).toEqual([expect.stringContaining('rejected')])
    expect(broker.writes).not.toContain('PUT /user-limits/web/max-connections')
    expect(broker.writes).toContainEqual(expect.stringMatching(/^PUT \/parameters\/shovel/))
  })
})

it('apply starts no further stage when its token is about to expire', async () => {
  broker.addQueue('q')
  broker.on(/^PUT/, () => void vi.advanceTimersByTime(590_000))
  const {stderr} = await runAs(
    'rmqctl',
    {RMQCTL_TOKEN: createToken(600)},
    'apply',
    toFile({exchanges: [{name: 'x'}], ...queueDeletion}),
  )
  expect(stderr).toContain('The token is about to expire')
  expect(broker.queues.has('q')).toBe(true)
})

describe('the old queue of a replacement', () => {
  it('keeps a message that arrives after the last check', async () => {
    broker.addQueue('q', createMessages(1))
    broker.once(/^DELETE \/queues\/q$/, () => void fill())
    expect(await execute({queues: [{name: 'q', type: 'quorum'}]})).toEqual(['done'])
    expect(broker.getPayloads('q')).toHaveLength(6)
  })

  it('keeps the messages that a stale count of 0 hides', async () => {
    broker.addQueue('q', createMessages(3), {'x-queue-type': 'quorum'}).overrides = {messages: 0, messages_ready: 0}
    expect(await execute({queues: [{name: 'q', type: 'classic'}]})).toEqual(['done'])
    expect(broker.getPayloads('q')).toHaveLength(3)
  })
})

describe('a change that has failed its check', () => {
  it('is not attempted, although its client would withhold the request too', async () => {
    const attempts = [
      vi.spyOn(kindOf('parameters', {component: 'vhost-limits'}), 'create'),
      vi.spyOn(kindOf('vhosts', {}), 'remove'),
    ]
    onTestFinished(() => void vi.restoreAllMocks())
    setLimit(1)
    expect(await execute(higherLimit, () => setLimit(99))).toEqual([expect.stringContaining(hasChanged)])
    broker.addVhost('old')
    setOldQueue(0)
    expect(await execute(absent({vhosts: [{name: 'old'}]}), () => setOldQueue(1))).toEqual([
      expect.stringContaining('have come into use'),
    ])
    expect(attempts.map(({mock}) => mock.calls.length)).toEqual([0, 0])
  })

  it('is left out of the next import', async () => {
    const execution = createExecution(await planDefinitions({exchanges: createNames(203)}))
    broker.once(/^POST/, () => execution.outcomes.fail(execution.changes.at(-1) as Change, hasChanged))
    await applyChanges(execution)
    expect([broker.writes.length, broker.exchanges.size]).toEqual([2, 202])
  })
})
