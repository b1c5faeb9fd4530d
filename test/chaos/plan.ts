import {Random} from './random.js'

export const operationNames = [
  'convert_queues',
  'apply_replace',
  'apply_prune',
  'move_messages',
  'requeue_messages',
  'migrate',
  'rolling_restart',
] as const
export type OperationName = (typeof operationNames)[number]

export const faultNames = [
  'stop_node',
  'kill_node',
  'freeze_node',
  'drain_node',
  'partition',
  'alarm',
  'drop_response',
  'kill_rmqctl',
] as const
export type FaultName = (typeof faultNames)[number]

export const clusterSize = 3

export interface QueuePlan {
  name: string
  /** From 4.0 on, a mirrored queue is a classic queue. */
  type: 'classic' | 'mirrored' | 'quorum'
  /** The index of the node that hosts the queue or its first leader. */
  node: number
  /** The number of messages before the operation. */
  backlog: number
  hasConsumer: boolean
  /** The exchange that its publisher uses: the default exchange, one that the queue is bound to, or one before that. */
  exchange: '' | 'events' | 'ingress'
}

export interface FaultPlan {
  name: FaultName
  timing: 'before' | 'during'
  /** Selects the request of rmqctl at which a fault during the operation strikes: from 0 (first) to 1 (last). */
  position: number
  /** The index of the affected node. */
  node: number
  isLong: boolean
  /** Selects one of two ways to cause the fault, such as a memory alarm or a disk alarm. */
  variant: 0 | 1
}

/** Everything that is random about a round. It does not depend on the RabbitMQ version. */
export interface RoundPlan {
  seed: number
  /** Counted from 1. */
  round: number
  operation: OperationName
  /** An integer from 0 to 5 that selects among the forms of the operation, such as the step of a migration. */
  variant: number
  fault: FaultPlan
  /** The indexes of the nodes whose URLs rmqctl gets, in order. */
  endpoints: number[]
  exchangeType: 'direct' | 'topic'
  queues: [QueuePlan, QueuePlan, ...QueuePlan[]]
}

/** The operations and faults that rounds are drawn from. */
export interface Decks {
  operations: readonly OperationName[]
  faults: readonly FaultName[]
}

const fullDecks: Decks = {operations: operationNames, faults: faultNames}

/** Deals from a deck that is shuffled whenever it is used up, so that every card comes once before any comes again. */
function deal<T>(cards: readonly T[], index: number, ...key: (string | number)[]): T {
  const deck = new Random(...key, Math.floor(index / cards.length)).shuffle(cards)
  return deck[index % cards.length] as T
}

/** Plans a round. It depends only on the arguments, so a round can be repeated without the ones before it. */
export function planRound(seed: number, round: number, {operations, faults}: Decks = fullDecks): RoundPlan {
  const random = new Random(seed, 'round', round)
  const operation = deal(operations, round - 1, seed, 'operations')
  const fault = planFault(random, deal(faults, round - 1, seed, 'faults'))
  const nodes = random.shuffle(Array.from({length: clusterSize}, (_, index) => index))
  // With only the URL of a node that has failed already, rmqctl would do nothing.
  const hasOneUrl = random.chance(1 / 3) && !(fault.timing === 'before' && nodes[0] === fault.node)
  return {
    seed,
    round,
    operation,
    variant: random.below(6),
    fault,
    endpoints: hasOneUrl ? nodes.slice(0, 1) : nodes,
    exchangeType: random.pick(['direct', 'topic'] as const),
    queues: planQueues(random, operation),
  }
}

function planFault(random: Random, name: FaultName): FaultPlan {
  const needsRequest = name === 'drop_response' || name === 'kill_rmqctl'
  return {
    name,
    timing: random.chance(1 / 4) && !needsRequest ? 'before' : 'during',
    position: random.fraction(),
    node: random.below(clusterSize),
    isLong: random.chance(1 / 2),
    variant: random.pick([0, 1] as const),
  }
}

/** The first queue always has a backlog that nobody consumes, so that every operation has messages to lose. */
function planQueues(random: Random, operation: OperationName): RoundPlan['queues'] {
  const planQueue = (number: number): QueuePlan => ({
    name: `q${number}`,
    type: random.pick(['classic', 'mirrored', 'quorum'] as const),
    node: random.below(clusterSize),
    backlog: random.pick([0, 50, 500]),
    hasConsumer: random.chance(2 / 3),
    exchange: random.pick(['', 'events', 'ingress'] as const),
  })
  const first = {...planQueue(1), backlog: random.pick([300, 1200, 2500]), hasConsumer: false}
  if (operation === 'convert_queues' && first.type === 'quorum') first.type = 'mirrored'
  const second = planQueue(2)
  // It holds the dead letters.
  if (operation === 'requeue_messages') second.hasConsumer = false
  return [first, second, ...Array.from({length: random.below(3)}, (_, index) => planQueue(index + 3))]
}
