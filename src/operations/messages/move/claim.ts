import type {HttpClient} from '../../../client/http/client.ts'
import type {Context} from '../../../output/context.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {withRouteCleanup} from './errors.ts'
import {TemporaryRoute} from './route.ts'

const maxReadDurationMs = 60_000

/** The time for releasing the claim of a read that has timed out. Otherwise the next move would wait for it to expire. */
const releaseMs = 5000

/**
 * Keeps other moves out of `source` while `work` runs, with an exchange that routes nothing.
 *
 * @param work gets the name of that exchange
 * @throws CompetingMoveError
 */
export async function withClaim<T>(
  client: HttpClient,
  source: ResourceRef,
  work: (name: string) => Promise<T>,
): Promise<T> {
  const claim = new TemporaryRoute(client, source, source.vhost)
  await claim.open(() => claim.addExchange('fanout'))
  return withRouteCleanup(claim, () => work(claim.name))
}

/**
 * Peeks at `source`, or counts it, under a claim that an early exit releases too.
 *
 * @param read gets a client whose writes do not count as changes of the command, so it must undo them
 * @throws CompetingMoveError, or DryRunEnd before `read` is called
 */
export function readAlone<T>(
  client: HttpClient,
  {shutdown}: Context,
  source: ResourceRef,
  read: (client: HttpClient) => Promise<T>,
): Promise<T> {
  const timeoutMs = Math.min(client.remainingMs, maxReadDurationMs)
  const limitTo = (ms: number) => client.withTimeout(ms / 1000, client.facts)
  const reading = withClaim(limitTo(timeoutMs + releaseMs), source, () => read(limitTo(timeoutMs)))
  return reading.finally(shutdown.addHook(async () => void (await reading)))
}
