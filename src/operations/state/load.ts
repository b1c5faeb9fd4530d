import * as bindings from '../../client/api/bindings/index.ts'
import {fetchTopology} from '../../client/api/bindings/topology.ts'
import * as consumers from '../../client/api/consumers.ts'
import * as exchanges from '../../client/api/exchanges/index.ts'
import * as nodes from '../../client/api/nodes/index.ts'
import * as overview from '../../client/api/overview.ts'
import * as parameters from '../../client/api/parameters.ts'
import {fetchPolicyRules} from '../../client/api/policies/rules.ts'
import * as queues from '../../client/api/queues/index.ts'
import {maxNamedObjects} from '../../client/api/queues/single.ts'
import {listUnavailable} from '../../client/api/queues/unavailable.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {InvalidName, ignoreError, ignoreStatus, StatisticsDisabled} from '../../lib/errors.ts'
import {awaitAll, awaitInOrder, prefetch} from '../../lib/parallel.ts'
import type {QueueDefinition} from '../../model/behaviour/settings.ts'
import {supports} from '../../model/capabilities.ts'
import {affectsRoutes, federates} from '../../model/policy.ts'
import type {Queue} from '../../model/queue.ts'
import {type Count, countConsumers, QueueUnavailable} from '../../model/queue_counts.ts'
import {timeLimits} from '../../model/retention.ts'
import type {Binding, Exchange} from '../../model/topology.ts'
import {type QueueRecord, VhostState} from '../../model/vhost_state.ts'
import {isPolicyOverride, migrationPrefix} from '../temporary.ts'

/** Selects the queues and exchanges that `loadVhost` reads. */
export interface Needs {
  /** The names of the queues to load, with their definitions and message counts. */
  queues?: readonly string[] | 'all'
  /** The names of the exchanges to load, with everything that they route to. */
  exchanges?: readonly string[] | 'all'
  /** Queues that are about to be declared. They replace any existing queues of the same names in the state. */
  declaredQueues?: readonly QueueDefinition[]
  /** All queues, if just listed with `recordFields`. This saves a request, but leaves the message counts unknown. */
  listedQueues?: readonly Queue[] | undefined
}

/** These fields are cheap to list, as the broker need not query each queue. */
export const recordFields = ['name', 'type', 'durable', 'auto_delete', 'exclusive', 'arguments', 'policy']
const queueFields = [...recordFields, 'messages']

/**
 * Loads the policies, the objects in `needs`, and the dead-letter routes and consumer counts that a risk check depends
 * on. It does not wait for lagging counts or sizes; `measureRisks` does. Nothing is cached, so call it again after a
 * write.
 *
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function loadVhost(client: HttpClient, vhost: string, needs: Needs): Promise<VhostState> {
  const {queues: queueNames = [], exchanges: exchangeNames = [], declaredQueues = []} = needs
  const isNamed = queueNames !== 'all' && exchangeNames !== 'all'
  const isFew = isNamed && queueNames.length + exchangeNames.length <= maxNamedObjects
  const existing = isFew ? queueNames.filter((name) => !declaredQueues.some((queue) => queue.name === name)) : []
  const requests = new Map(existing.map((name) => [name, prefetch(fetchRecord(client, vhost, name))]))
  const rules = await fetchPolicyRules(client, vhost)
  const empty = new VhostState({vhost, rules, queues: new Map(), hasAllQueues: false})
  if (isNamed) {
    const loading = loadNamed(client, empty.withChanges({declaredQueues}), queueNames, exchangeNames, requests)
    // A name such as `..` cannot be part of a path.
    const state = await loading.catch(ignoreError(InvalidName))
    if (state) return state
  }
  const decidesTies = rules.operatorPolicies.length > 1 && supports(rules.version, 'listedOperatorPolicy')
  const fields = decidesTies ? [...queueFields, 'operator_policy'] : queueFields
  const needsRoutes = queueNames !== 'all' || exchangeNames.length > 0
  const [listed, routes] = await awaitInOrder([
    needs.listedQueues ?? queues.list(client, vhost, fields),
    needsRoutes ? fetchRoutes(client, empty) : undefined,
  ])
  return (await loadAll(client, empty, listed, routes)).withChanges({declaredQueues})
}

const fetchRoutes = (client: HttpClient, {facts: {vhost, rules}}: VhostState) =>
  Promise.all([
    fetchTopology(client, vhost),
    consumers.countByQueue(client, vhost).catch(ignoreError(StatisticsDisabled)),
    rules.policies.some(({definition}) => federates(definition))
      ? parameters.listInVhost(client, vhost).catch(ignoreStatus(401, 403))
      : [],
  ])

async function loadAll(
  client: HttpClient,
  empty: VhostState,
  listed: readonly Queue[],
  routes: Awaited<ReturnType<typeof fetchRoutes>> | undefined,
): Promise<VhostState> {
  const state = empty.withFacts({
    queues: new Map(listed.map((each) => [each.name, toRecord(each)])),
    hasAllQueues: true,
  })
  const definitions = empty.facts.rules.policies.map(({definition}) => definition)
  const hasRoutes = definitions.some(affectsRoutes) || listed.some((each) => 'x-dead-letter-exchange' in each.arguments)
  if (!routes && !hasRoutes) return state
  const [topology, counts, upstreams] = routes ?? (await fetchRoutes(client, empty))
  const toEntry = (queue: Queue) =>
    [queue.name, counts ? countConsumers(queue, counts.get(queue.name)) : 'unknown'] as const
  const facts = {topology, consumers: new Map(listed.map(toEntry)), upstreams}
  return hasRoutes ? withOutages(client, state.withFacts(facts)) : state.withFacts(facts)
}

/**
 * Loads the named objects one by one, and those that their messages can reach. Returns `undefined` if the whole virtual
 * host must be listed instead, because there are too many or a node may be down.
 *
 * @param requests those for queues that are already under way
 */
async function loadNamed(
  client: HttpClient,
  initial: VhostState,
  queueNames: readonly string[],
  exchangeNames: readonly string[],
  requests: ReadonlyMap<string, Promise<QueueRecord | undefined>>,
): Promise<VhostState | undefined> {
  const {vhost} = initial.facts
  const records = new Map(initial.facts.queues)
  const consumerCounts = new Map(initial.facts.consumers)
  const topology = {exchanges: [] as Exchange[], bindings: [] as Binding[], loadedExchanges: new Set([''])}
  const toState = () => initial.withFacts({queues: records, consumers: consumerCounts, topology})
  const wanted = {queue: new Set([...records.keys(), ...queueNames]), exchange: new Set(exchangeNames)}
  const visitedQueues = new Set<string>()

  const fetchQueue = (name: string) => requests.get(name) ?? fetchRecord(client, vhost, name)
  const loadQueue = async (name: string) => {
    visitedQueues.add(name)
    if (!records.has(name)) records.set(name, await fetchQueue(name))
    const retentions = records.get(name) ? toState().possibleRetentions(name) : []
    for (const {deadLetterExchange, deadLetterKey} of retentions.filter(
      (each) => each.listDroppingLimits().length > 0 || each.deadLettersRejections,
    )) {
      if (deadLetterExchange) wanted.exchange.add(deadLetterExchange)
      // A later queue on the route may pass this key on to the default exchange.
      if (deadLetterKey) wanted.queue.add(deadLetterKey)
    }
    const hasTimeLimit = retentions.some((each) => timeLimits.some((limit) => Number.isFinite(each.limit(limit))))
    if (hasTimeLimit && !consumerCounts.has(name))
      consumerCounts.set(name, await fetchConsumerCount(client, vhost, name))
  }
  const loadExchange = async (name: string) => {
    topology.loadedExchanges.add(name)
    const [exchange, outgoing] = await Promise.all([
      exchanges.find(client, vhost, name),
      bindings.listBySource(client, vhost, name),
    ])
    if (exchange) topology.exchanges.push(exchange)
    topology.bindings = topology.bindings.concat(outgoing)
    for (const {destination, destination_type: type} of outgoing) wanted[type].add(destination)
    wanted.exchange.add(toState().routing.findAlternateExchange(name) ?? '')
  }
  for (let isComplete = false; !isComplete;) {
    if (wanted.queue.size + wanted.exchange.size - initial.facts.queues.size > maxNamedObjects) return undefined
    const loads = [
      ...[...wanted.queue].filter((name) => !visitedQueues.has(name)).map(loadQueue),
      ...[...wanted.exchange].filter((name) => !topology.loadedExchanges.has(name)).map(loadExchange),
    ]
    await awaitAll(loads)
    isComplete = loads.length === 0
  }
  // While a node is down, only listings show all bindings and outages.
  const hasRoutes = topology.exchanges.length > 0 || records.size > initial.facts.queues.size + queueNames.length
  return hasRoutes && !(await nodes.areAllInService(client)) ? undefined : toState()
}

async function fetchRecord(client: HttpClient, vhost: string, name: string): Promise<QueueRecord | undefined> {
  const queue = await queues.find(client, vhost, name, queueFields)
  return queue && toRecord(queue)
}

/** An empty `policy` is omitted, and so counts as unknown: a queue that is down reports none, but may have one. */
const toRecord = ({policy, ...queue}: Queue): QueueRecord => (policy ? {...queue, policy} : queue)

async function fetchConsumerCount(client: HttpClient, vhost: string, name: string): Promise<Count> {
  const queue = await queues.find(client, vhost, name, ['name', 'consumers']).catch(ignoreError(QueueUnavailable))
  return queue?.consumers ?? 'unknown'
}

/** An ordinary listing does not reveal that a queue has lost quorum to nodes in maintenance mode. */
async function withOutages(client: HttpClient, state: VhostState): Promise<VhostState> {
  if (state.queues.every(({type}) => type !== 'quorum') || (await nodes.areAllInService(client))) return state
  const records = new Map(state.facts.queues)
  for (const queue of await listUnavailable(client, state.facts.vhost)) {
    const record = records.get(queue.name)
    if (record) records.set(queue.name, {...record, ...queue})
  }
  return state.withFacts({queues: records})
}

/** Omits the policies and operator policies that exist only during a move, a replacement or a migration. */
export function withoutTemporaryPolicies(state: VhostState): VhostState {
  const {rules} = state.facts
  const policies = rules.policies.filter(({name}) => !isPolicyOverride(name))
  const operatorPolicies = rules.operatorPolicies.filter(({name}) => !name.startsWith(migrationPrefix))
  return state.withFacts({rules: {...rules, policies, operatorPolicies}})
}

/** Loads all queues, exchanges, bindings and policies of a virtual host, except rmqctl's temporary policies. */
export const loadWholeVhost = async (client: HttpClient, vhost: string): Promise<VhostState> =>
  withoutTemporaryPolicies(await loadVhost(client, vhost, {queues: 'all', exchanges: 'all'}))

/** Returns the state that a virtual host has when it is created. */
export async function predictNewVhost(client: HttpClient, vhost: string): Promise<VhostState> {
  const rules = {policies: [], operatorPolicies: [], version: (await overview.get(client)).rabbitmq_version}
  const types = {direct: 'direct', fanout: 'fanout', topic: 'topic', headers: 'headers', match: 'headers'}
  const exchanges = Object.entries(types).map(([name, type]) => ({name: `amq.${name}`, type, arguments: {}}))
  return new VhostState({vhost, rules, queues: new Map(), hasAllQueues: true, topology: {exchanges, bindings: []}})
}
