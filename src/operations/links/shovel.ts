import {isDeepStrictEqual} from 'node:util'
import {fetchRouting} from '../../client/api/bindings/topology.ts'
import * as exchanges from '../../client/api/exchanges/index.ts'
import * as parameters from '../../client/api/parameters.ts'
import * as queues from '../../client/api/queues/index.ts'
import {assertAvailable} from '../../client/api/queues/unavailable.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ToolError} from '../../lib/errors.ts'
import {prefetch} from '../../lib/parallel.ts'
import {describeRisk} from '../../model/risks/risk.ts'
import {toMap} from '../definitions/kinds/values.ts'
import {loadVhost} from '../state/load.ts'
import {type End, findBufferRisks, findDestinationRisks, findForwardedMessages, toEnd} from '../state/shovels.ts'
import type {Link, LinkKind} from './declare.ts'

/** The current name of each shovel key of RabbitMQ 3.6. Later versions still accept the old names. */
const renamedKeys = {
  'prefetch-count': 'src-prefetch-count',
  'delete-after': 'src-delete-after',
  'add-forward-headers': 'dest-add-forward-headers',
}

/** The defaults and checks of a dynamic shovel. @see https://www.rabbitmq.com/docs/shovel-dynamic */
export const shovel: LinkKind = {
  noun: 'shovel',
  component: 'shovel',
  plugin: 'rabbitmq_shovel',
  renamedKeys,
  defaults: {
    'ack-mode': 'on-confirm',
    'src-protocol': 'amqp091',
    'src-prefetch-count': 1000,
    'src-delete-after': 'never',
    'dest-protocol': 'amqp091',
    'dest-add-forward-headers': false,
  },

  async check(client, link, liveValue) {
    const endChecks = (['src', 'dest'] as const).map((side) => assertUsable(client, toEnd(link, side), side))
    const destination = prefetch(findDestinationRisks(loadVhost.bind(null, client), link))
    for (const check of [...endChecks, assertNoLoop(client, link)].map(prefetch)) await check
    const {risks, receivers} = await destination
    await assertAvailable(client, toEnd(link, 'dest').localVhost ?? link.vhost, receivers)
    const [risk] = [...risks, ...findBufferRisks({...link, value: liveValue ?? null})]
    return risk && describeRisk(risk)
  },
}

/** The shovel would create a missing queue, so that a typo would go unnoticed. */
async function assertUsable(client: HttpClient, {localVhost: vhost, queue, exchange, key}: End, side: 'src' | 'dest') {
  if (vhost === undefined) return
  if (queue !== undefined && !(await queues.exists(client, vhost, queue)))
    throw await queues.notFoundErrorWithHint(client, vhost, queue)
  if (exchange === undefined) return
  const {internal, type} = await exchanges.get(client, vhost, exchange)
  if (side === 'src' && key === undefined && ['direct', 'topic'].includes(type))
    throw new ToolError(
      `the ${type} exchange '${exchange}' needs --src-exchange-key to select its messages.`,
      'dataError',
    )
  if (internal && side === 'dest')
    throw new ToolError(`exchange '${exchange}' is internal, so a shovel cannot publish to it.`, 'dataError')
}

/** Checks that no message returns to a shovel's source, directly or through other visible dynamic shovels. */
async function assertNoLoop(client: HttpClient, link: Link): Promise<void> {
  const others = (await parameters.list(client, undefined, 'shovel'))
    .filter(({vhost, name}) => !(vhost === link.vhost && name === link.name))
    .map((parameter) => ({...parameter, value: toMap(parameter.value)}))
  const reached = new Set([link])
  for (const current of reached) {
    const successors = await findSuccessors(client, current, [link, ...others])
    if (successors.includes(link)) {
      const path = current === link ? 'its destination' : `shovel '${current.name}'`
      throw new ToolError(`the shovel would loop: ${path} leads back to its source.`, 'dataError')
    }
    for (const successor of successors) reached.add(successor)
  }
}

/** Returns the shovels in `candidates` that may consume the messages which the shovel `link` publishes. */
async function findSuccessors(client: HttpClient, link: Link, candidates: readonly Link[]): Promise<Link[]> {
  const {locations, localVhost, queue, exchange, key, address} = toEnd(link, 'dest')
  const select = (isFed: (source: End) => boolean) =>
    candidates.filter((candidate) => {
      const source = toEnd(candidate, 'src')
      return source.locations.some((a) => locations.some((b) => isDeepStrictEqual(a, b))) && isFed(source)
    })
  if (queue !== undefined) return select((source) => source.queue === queue)
  if (address !== undefined) return select((source) => source.address === address)
  if (exchange === undefined) return []
  if (localVhost === undefined)
    return select((source) => source.exchange === exchange && source.key === (key ?? toEnd(link, 'src').key))
  const routing = await fetchRouting(client, localVhost, exchange)
  const messages = await findForwardedMessages(loadVhost.bind(null, client), link)
  const receivers = routing.findReachableQueues(exchange, messages)
  return select((source) =>
    source.exchange === undefined
      ? receivers.has(source.queue ?? '')
      : routing.mayMatchNewBinding(exchange, messages, source.exchange, source.key ?? ''),
  )
}
