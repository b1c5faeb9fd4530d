import {Random} from './random.ts'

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

/** The size of a round. */
export interface Scale {
  nodeCount: number
  /** The number of faults that are in effect at the same time. */
  faultCount: 1 | 2
  /** Of each publisher, in messages per second. */
  publishRate: number
}

export const defaultScale: Scale = {nodeCount: 3, faultCount: 1, publishRate: 5}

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
export interface RoundPlan extends Scale {
  seed: number
  /** Counted from 1. */
  round: number
  operation: OperationName
  /** An integer from 0 to 5 that selects among the forms of the operation, such as the step of a migration. */
  variant: number
  fault: FaultPlan
  /** It strikes another node a few requests after the first fault, and ends with it. */
  secondFault?: FaultPlan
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
export function planRound(seed: number, round: number, settings: Partial<Decks & Scale> = {}): RoundPlan {
  const {operations, faults, nodeCount, faultCount, publishRate} = {...fullDecks, ...defaultScale, ...settings}
  const random = new Random(seed, 'round', round)
  const operation = deal(operations, round - 1, seed, 'operations')
  const dealt = planFault(random, deal(faults, round - 1, seed, 'faults'), nodeCount)
  const [fault, secondFault] =
    faultCount === 1 ? [dealt] : addFault(new Random(seed, 'second fault', round), dealt, faults, nodeCount)
  const nodes = random.shuffle(Array.from({length: nodeCount}, (_, index) => index))
  // With only the URL of a node that has failed already, rmqctl would do nothing.
  const hasOneUrl = random.chance(1 / 3) && !(fault.timing === 'before' && nodes[0] === fault.node)
  return {
    seed,
    round,
    nodeCount,
    faultCount,
    publishRate,
    operation,
    variant: random.below(6),
    fault,
    ...(secondFault && {secondFault}),
    endpoints: hasOneUrl ? nodes.slice(0, 1) : nodes,
    exchangeType: random.pick(['direct', 'topic'] as const),
    queues: planQueues(random, operation, nodeCount),
  }
}

function planFault(random: Random, name: FaultName, nodeCount: number): FaultPlan {
  const needsRequest = name === 'drop_response' || name === 'kill_rmqctl'
  return {
    name,
    timing: random.chance(1 / 4) && !needsRequest ? 'before' : 'during',
    position: random.fraction(),
    node: random.below(nodeCount),
    isLong: random.chance(1 / 2),
    variant: random.pick([0, 1] as const),
  }
}

/** A CLI tool causes the first three, and may hang while another node is unreachable. The last one ends the run. */
const injectionOrder: readonly FaultName[] = [
  'drain_node',
  'alarm',
  'stop_node',
  'kill_node',
  'freeze_node',
  'partition',
  'drop_response',
  'kill_rmqctl',
]

/** Adds a fault on another node, and returns both in the order in which they strike. */
function addFault(
  random: Random,
  dealt: FaultPlan,
  names: readonly FaultName[],
  nodeCount: number,
): [FaultPlan, FaultPlan] {
  const candidates = names.filter((name) => name !== 'kill_rmqctl' || name !== dealt.name)
  const added = {
    ...planFault(random, random.pick(candidates), nodeCount),
    node: (dealt.node + 1 + random.below(nodeCount - 1)) % nodeCount,
  }
  const isAddedFirst = injectionOrder.indexOf(added.name) < injectionOrder.indexOf(dealt.name)
  const [first, second] = isAddedFirst ? [added, dealt] : [dealt, added]
  return [first, {...second, timing: 'during'}]
}

/** Returns the faults of a round in the order in which they strike. */
export const listFaults = ({fault, secondFault}: RoundPlan): FaultPlan[] =>
  secondFault ? [fault, secondFault] : [fault]

/** The first queue always has a backlog that nobody consumes, so that every operation has messages to lose. */
function planQueues(random: Random, operation: OperationName, nodeCount: number): RoundPlan['queues'] {
  const planQueue = (number: number): QueuePlan => ({
    name: `q${number}`,
    type: random.pick(['classic', 'mirrored', 'quorum'] as const),
    node: random.below(nodeCount),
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
