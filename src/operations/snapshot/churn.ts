import * as authAttempts from '../../client/api/auth_attempts.ts'
import {listConnectionSamples} from '../../client/api/nodes/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {listIfVisible, type Snapshot} from './snapshot.ts'

/** The most new connections per second that are not reported. */
const maxChurn = 50
const probeMs = 2000

/**
 * Returns how many connections clients open per second, if that was above `maxChurn` in each third of the last minute.
 *
 * The samples also count each request of the HTTP API that publishes or fetches messages. Such a connection has no login of its
 * own, so a high rate is confirmed by counting the logins of two seconds, of which the broker keeps no samples.
 */
export async function measureChurn(client: HttpClient): Promise<Snapshot['connectionChurn']> {
  const nodes = await listIfVisible('nodes', listConnectionSamples(client, 70), [])
  // The newest sample may be incomplete.
  const totalAt = (secondsAgo: number) => nodes.reduce((sum, {counts}) => sum + (counts[1 + secondsAgo / 5] ?? 0), 0)
  if (![0, 20, 40].every((age) => totalAt(age) - totalAt(age + 20) > maxChurn * 20)) return undefined
  const before = await countLogins(client, nodes)
  if (before.count <= maxChurn * 60) return undefined
  await clock.sleep(probeMs)
  const after = await countLogins(client, nodes)
  const loginRate = (1000 * (after.count - before.count)) / (after.time - before.time)
  if (loginRate <= maxChurn) return undefined
  const growth = ({counts}: {counts: number[]}) => Number(counts[0]) - Number(counts.at(-1))
  const [busiest] = nodes.toSorted((a, b) => growth(b) - growth(a))
  return busiest && {rate: Math.min(loginRate, (totalAt(0) - totalAt(60)) / 60), node: busiest.name}
}

/** Counts the logins with a messaging protocol since the nodes have started. */
async function countLogins(client: HttpClient, nodes: readonly {name: string}[]) {
  const attempts = await Promise.all(
    nodes.map(({name}) => listIfVisible('logins', authAttempts.list(client, name, false), [])),
  )
  const logins = attempts.flat().filter(({protocol}) => protocol !== 'http')
  return {count: logins.reduce((sum, each) => sum + each.auth_attempts_succeeded, 0), time: clock.now()}
}
