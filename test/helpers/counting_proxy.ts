import {InterceptingProxy} from './intercepting_proxy.ts'

/** A request that has passed the proxy. */
interface CountedRequest {
  /** The method and the decoded path and query, such as `GET /api/vhosts?columns=name`. */
  line: string
  /** The size of the response body. */
  bytes: number
}

/** What a program has cost. */
export interface Cost {
  requests: CountedRequest[]
  bytes: number
}

/** A client sends the requests of one round trip within this time of each other, even on a busy machine. */
const roundGapMs = 300

/**
 * Runs a program against a proxy for a broker, and counts its requests and the bytes of their responses.
 *
 * @param run gets the URL of the proxy
 * @param beforeResponse delays a response
 */
export async function measureCost<T>(
  brokerUrl: string,
  run: (url: string) => Promise<T>,
  beforeResponse = async (_forwarded: Promise<unknown>) => {},
): Promise<Cost & {result: T}> {
  const requests: CountedRequest[] = []
  const proxy = new InterceptingProxy(brokerUrl)
  const url = await proxy.http(async (request, response) => {
    const forwarded = proxy.forward(request)
    const [{status, headers, body}] = await Promise.all([forwarded, beforeResponse(forwarded)])
    requests.push({line: `${request.method} ${decodeURIComponent(request.url ?? '')}`, bytes: body.length})
    response.writeHead(status, headers).end(body)
  })
  const result = await run(url).finally(proxy.close)
  return {result, requests, bytes: requests.reduce((sum, {bytes}) => sum + bytes, 0)}
}

/**
 * Like `measureCost`, and counts the sequential round trips. The proxy holds all responses until the broker has sent
 * them and no more requests arrive, so the count does not depend on how fast the broker is.
 */
export async function measureRoundTrips<T>(brokerUrl: string, run: (url: string) => Promise<T>) {
  let roundTrips = 0
  let unansweredCount = 0
  let timer: NodeJS.Timeout | undefined
  const held: (() => void)[] = []
  const endRound = () => {
    roundTrips++
    for (const release of held.splice(0)) release()
  }
  const hold = async (forwarded: Promise<unknown>) => {
    clearTimeout(timer)
    unansweredCount++
    await Promise.allSettled([forwarded])
    if (--unansweredCount === 0) timer = setTimeout(endRound, roundGapMs)
    return new Promise<void>((resolve) => held.push(resolve))
  }
  const cost = await measureCost(brokerUrl, run, hold)
  return {...cost, roundTrips}
}
