import {clusterSupports} from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {consumeConcurrently} from '../../../lib/parallel.js'
import type {DeadLetterOrigins} from './origins.js'
import type {StagedRoute} from './staged_route.js'

/** The values of the `x-last-death-reason` header. */
const deathReasons = ['rejected', 'expired', 'maxlen', 'delivery_limit']

/**
 * Opens a route that sorts dead letters by the queues that they came from. From 3.13 on, a header names the queue that
 * last dead-lettered a message; older messages name only the first such queue.
 *
 * @throws ToolError as `StagedRoute.openStaged` does
 * @see https://www.rabbitmq.com/docs/dlx#effects
 */
export async function openRequeueRoute(
  client: HttpClient,
  route: StagedRoute,
  origins: DeadLetterOrigins,
): Promise<void> {
  const bindByHeader = (exchange: string, header: string, routes: [value: string, queue: string][]) =>
    consumeConcurrently(routes, ([value, queue]) =>
      route.bind(exchange, route.toStagingQueue(queue), '', matchHeader(header, value)),
    )
  const bindByFirstDeath = (exchange: string) =>
    bindByHeader(exchange, 'x-first-death-queue', [...origins.byFirstDeathQueue])
  const alternateExchange = route.restExchange
  if (!(await clusterSupports(client, 'lastDeathHeaders')))
    return route.openStaged('headers', alternateExchange, () => bindByFirstDeath(route.name))

  await route.openStaged('headers', `${route.name}-first`, async () => {
    await bindByFirstDeath(await route.addExchange('headers', {suffix: 'first', alternateExchange}))
    const lastDeathExchange = await route.addExchange('headers', {suffix: 'last', alternateExchange})
    const byLastDeathQueue = origins.queues.map((name): [string, string] => [name, name])
    await bindByHeader(lastDeathExchange, 'x-last-death-queue', byLastDeathQueue)
    const destination = {name: lastDeathExchange, type: 'exchange'} as const
    for (const reason of deathReasons)
      await route.bind(route.name, destination, '', matchHeader('x-last-death-reason', reason))
  })
}

const matchHeader = (header: string, value: string): JsonObject => ({'x-match': 'all-with-x', [header]: value})
