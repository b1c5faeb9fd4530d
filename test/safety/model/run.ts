import {expect, vi} from 'vitest'
import type {HttpClient} from '../../../src/client/http/client.ts'
import type {Risk} from '../../../src/model/risks/risk.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {predictRisks} from './predict.ts'
import {type Address, queueNames, type Scenario, shortExpiryMs} from './scenarios.ts'
import {type Testbed, toId} from './testbed.ts'

/** What the model has predicted, and what the broker has done. */
export interface Outcome {
  risks: Risk[]
  /** The messages that are in no queue. */
  lost: string[]
  /** The messages with fewer copies than expected. A queue loses a message even if a fanout left a copy in another. */
  lostCopies: string[]
}

/** The ID of a message shows the step that has published it. */
const firstIds = {backlog: 0, arrival: 100, queue: 200, exchange: 300, rejected: 400, requeued: 500}

/** Whether a risk takes longer than a case waits. */
export const isDelayed = ({delayMs = 0}: Risk) => delayMs > shortExpiryMs

/** Whether a risk claims that messages are lost while a case waits. */
export const isCertain = (risk: Risk) => Number(risk.messages) > 0 && !isDelayed(risk)

/** Sets up two virtual hosts alike, forces the operation on the subject, and compares the messages that they keep. */
export async function runScenario(
  scenario: Scenario,
  client: HttpClient,
  subject: Testbed,
  control: Testbed,
): Promise<Outcome> {
  const {operation, backlog} = scenario
  const onBoth = (step: (testbed: Testbed) => Promise<void>) => Promise.all([subject, control].map(step))
  await subject.declare(scenario)
  await control.declare(withResolvedTies(scenario, subject))
  await onBoth((each) => publishAll(each, backlog, firstIds.backlog))
  await waitForStatistics(subject, scenario)
  const risks = await predictRisks(client, subject.vhost, operation)
  // A part of the backlog may be in a queue without a confirmation.
  subject.unconfirmed.clear()

  const arrivals: string[] = []
  if (operation.type === 'arrival') {
    arrivals.push(...Array.from({length: operation.count}, (_, index) => toId(firstIds.arrival + index)))
    for (const id of arrivals) await subject.publish({exchange: '', key: operation.name}, id)
    if (operation.ifRejected === 'dropped') subject.unconfirmed.clear()
  } else {
    await subject.apply(operation, scenario)
    // A certain loss must not need any help.
    if (!risks.some(isCertain)) await onBoth((each) => sendTraffic(each, scenario))
  }
  await onBoth((each) => each.collectAll())

  const expected = [...control.kept, ...arrivals].filter((id) => !subject.unconfirmed.has(id))
  const count = (ids: string[], id: string) => ids.filter((each) => each === id).length
  const lostCopies = [...new Set(expected)].filter((id) => count(subject.kept, id) < count(expected, id))
  return {risks, lost: lostCopies.filter((id) => !subject.kept.includes(id)), lostCopies}
}

/** The choice among policies of equal priority differs between virtual hosts, so the control copies the subject's. */
function withResolvedTies(scenario: Scenario, {snapshot}: Testbed): Scenario {
  const policies = scenario.policies.map((policy) => {
    const objects = Object.keys(snapshot.policies).filter((name) => snapshot.policies[name] === policy.name)
    return policy.kind === 'policies' ? {...policy, pattern: `^(${objects.join('|')})$`} : policy
  })
  return {...scenario, policies}
}

/** Until the first statistics, the consumers of a queue are unknown, and so no expiry is certain. */
async function waitForStatistics({node, vhost, snapshot}: Testbed, {queues}: Scenario): Promise<void> {
  const expected = Object.entries(snapshot.queues)
    .filter(([name]) => queues.some((each) => each.name === name && each.type !== 'stream'))
    .map(([name, {ready}]) => ({name, messages_ready: ready, consumers: 0}))
  const list = () => sendRequest(node, 'GET', `/queues/${vhost}?columns=name,messages_ready,consumers`)
  await vi.waitFor(async () => expect(await list()).toEqual(expect.arrayContaining(expected)), {
    timeout: 60_000,
    interval: 2500,
  })
}

async function publishAll(testbed: Testbed, addresses: readonly Address[], firstId: number): Promise<void> {
  for (const [index, address] of addresses.entries()) await testbed.publish(address, toId(firstId + index))
}

async function sendTraffic(testbed: Testbed, scenario: Scenario): Promise<void> {
  const toQueues = [...queueNames, ...queueNames].map((key) => ({exchange: '', key}))
  const toExchanges = scenario.traffic.filter((address) => !isUnsubscribed(address, scenario))
  await publishAll(testbed, toQueues, firstIds.queue)
  await publishAll(testbed, toExchanges, firstIds.exchange)
  for (const [index, name] of queueNames.entries())
    for (const step of ['rejected', 'requeued'] as const) {
      await testbed.collectReady()
      await testbed.reject(name, toId(firstIds[step] + index), step === 'requeued')
    }
}

/** Ending the delivery through a binding is the purpose of a deletion, so only unroutable publishes follow one. */
function isUnsubscribed({exchange, key}: Address, {operation, exchanges, bindings}: Scenario): boolean {
  if ('policy' in operation || operation.type === 'replace queue') return false
  if (operation.type === 'delete exchange' && operation.name === exchange) return true
  const type = exchanges.find(({name}) => name === exchange)?.type
  const matching = type === 'topic' ? [key, '#', '*'] : [key]
  return bindings.some((each) => each.source === exchange && (type === 'fanout' || matching.includes(each.key)))
}
