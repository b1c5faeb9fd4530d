import {syncBuiltinESMExports} from 'node:module'

import nock from 'nock'
import {afterAll, afterEach, beforeAll, beforeEach, expect} from 'vitest'

// nock answers an unmatched request with 501, which a test might not notice. So they are collected here.
const unmatched: string[] = []
const note = (request: {method?: string; path?: string; url?: string}) => {
  unmatched.push(`${request.method} ${request.path ?? request.url}`)
}

/** Queues that only a listing without totals has, as after a node was killed. A test may add some. */
export const omittedQueues: object[] = []

/** Whether a request is the one with which rmqctl looks for queues that are unavailable. */
const isForUnavailable = ({columns, disable_stats, enable_queue_totals}: Record<string, unknown>) =>
  disable_stats === 'true' && enable_queue_totals === undefined && /\bonline\b/.test(String(columns))

// Importing nock activates it, but the test files of a worker share the process, and some use real sockets.
nock.restore()
let isBlocked = false

/** Lets nock intercept all connections of this test file. A request without a mock fails the test, and so does an unused mock. */
export function blockNetwork(): void {
  beforeAll(() => {
    isBlocked = true
    nock.activate()
    syncBuiltinESMExports()
    nock.disableNetConnect()
    nock.emitter.on('no match', note)
  })
  afterAll(() => {
    isBlocked = false
    nock.emitter.off('no match', note)
    nock.restore()
    syncBuiltinESMExports()
  })
  afterEach(() => {
    const pending = nock.pendingMocks()
    nock.cleanAll()
    expect(unmatched.splice(0), 'requests that no test told of').toEqual([])
    expect(pending, 'requests that were never made').toEqual([])
  })
}

/** Like `blockNetwork`, with mocks for the requests that many commands send. Every file in test/commands has this. */
export function mockNetwork(): void {
  blockNetwork()
  // rmqctl sends the first two before a path with an encoded slash, to find out whether a gateway decodes it.
  beforeEach(() => {
    omittedQueues.length = 0
    for (const host of ['localhost', 'mq', 'two', 'blue', 'green']) {
      const api = nock(`http://${host}:15672/api`).persist()
      api.get('/whoami%2F').optionally().reply(400)
      api.get('/whoami%252F').optionally().reply(404)
      for (const isPaged of [false, true])
        api
          .get(/\/queues(\/[^/]*)?$/)
          .query((query) => isForUnavailable(query) && 'page' in query === isPaged)
          .optionally()
          .reply(() => [200, isPaged ? {items: omittedQueues} : omittedQueues, {vary: 'origin'}])
    }
  })
}

/** @throws Error if a command could reach a real broker on this machine */
export function assertNetworkBlocked(): void {
  if (!isBlocked) throw new Error('Call mockNetwork() at the top of this test file.')
}
