import {isDeepStrictEqual} from 'node:util'

import nock from 'nock'
import {afterAll, afterEach, beforeAll, beforeEach, expect} from 'vitest'

import {activateNock, defaultServer, type FakeReply, fakeServers, fallbackServer, restoreNock} from './nock_bridge.ts'

// nock responds to an unmatched request with 501, which a test might not notice, so these requests are collected.
const unmatchedRequests: string[] = []
const recordUnmatched = (request: {method?: string; path?: string; url?: string}) => {
  unmatchedRequests.push(`${request.method} ${request.path ?? request.url}`)
}

/** Queues that appear only in a listing without totals, as after a node was killed. Tests may add to it. */
export const omittedQueues: object[] = []

/** Whether a query is the one that rmqctl uses to find unavailable queues. */
const isUnavailableQueuesQuery = ({columns, disable_stats, enable_queue_totals}: Record<string, unknown>) =>
  disable_stats === 'true' && enable_queue_totals === undefined && /\bonline\b/.test(String(columns))

function findDefaultReply({pathname, searchParams}: URL): FakeReply | undefined {
  // rmqctl sends these two requests before a path with an encoded slash, to detect a reverse proxy that decodes it.
  if (pathname === '/api/whoami%2F') return [400]
  if (pathname === '/api/whoami%252F') return [404]
  if (/\/queues(\/[^/]*)?$/.test(pathname) && isUnavailableQueuesQuery(Object.fromEntries(searchParams)))
    return [200, searchParams.has('page') ? {items: omittedQueues} : omittedQueues]
  return undefined
}

/** Leaves to the test's own mocks the requests that `mockNetwork` would respond to. */
export function removeDefaultMocks(): void {
  defaultServer.respond = undefined
}

/** Whether `mockNetwork` responds to a request. */
export const hasDefaultMock = (url: URL): boolean => findDefaultReply(url) !== undefined

// Importing nock activates it, but the test files of a worker share the process, and some use real sockets.
nock.restore()
let isBlocked = false

const hosts = ['localhost', 'mq', 'two', 'blue', 'green']

/** Makes nock intercept all connections of this test file. An unmocked request or an unused mock fails the test. */
export function blockNetwork(): void {
  beforeAll(() => {
    isBlocked = true
    activateNock()
    nock.disableNetConnect()
    nock.emitter.on('no match', recordUnmatched)
  })
  afterAll(() => {
    isBlocked = false
    nock.emitter.off('no match', recordUnmatched)
    restoreNock()
  })
  afterEach(() => {
    const pendingMocks = nock.pendingMocks()
    nock.cleanAll()
    fakeServers.clear()
    defaultServer.respond = undefined
    expect(unmatchedRequests.splice(0), 'requests without a mock').toEqual([])
    expect(pendingMocks, 'requests that were never made').toEqual([])
  })
}

/**
 * Like `blockNetwork`, with mocks for the requests that many commands send. It applies to every file in test/commands.
 */
export function mockNetwork(): void {
  blockNetwork()
  beforeEach(() => {
    omittedQueues.length = 0
    defaultServer.respond = findDefaultReply
  })
}

/** The responses of a healthy node of the newest version to the requests with which commands find out what it can do. */
const healthyBroker: [path: string | RegExp, query: Record<string, string>, body: object, status?: number][] = [
  [
    '/overview',
    {columns: 'node,rabbitmq_version', disable_stats: 'true'},
    {node: 'rabbit@one', rabbitmq_version: '4.3.6'},
  ],
  ['/nodes', {columns: 'name,uptime'}, [{name: 'rabbit@one', uptime: 60_000}]],
  ['/whoami', {}, {name: 'guest', tags: ['administrator']}],
  [/\/permissions\/[^/]+\/guest$/, {}, {configure: '.*', write: '.*', read: '.*'}],
  [/\/parameters\/shovel(\/[^/]+)?$/, {columns: 'vhost,name'}, []],
  ['/users', {columns: 'name', name: 'rmqctl-user-', page: '1', page_size: '500'}, {items: [], page_count: 0}],
  ['/channels/none', {}, {error: 'Object Not Found', reason: 'Not Found'}, 404],
  ['/overview', {columns: 'object_totals', disable_stats: 'true'}, {object_totals: {queues: 0, exchanges: 7}}],
  ['/nodes', {columns: 'running,applications.name,applications.version'}, []],
  ['/nodes', {columns: 'name,running,being_drained', disable_stats: 'true'}, []],
  [/\/exchanges\/[^/]+\/amq\.default$/, {disable_stats: 'true', columns: 'name'}, {name: ''}],
  [/\/vhost-limits(\/[^/]+)?$/, {}, []],
  ['/extensions', {}, [{javascript: 'shovel.js'}]],
  ['/health/checks/alarms', {}, {status: 'ok'}],
]

/** The responses of a broker whose statistics already have every connection and plugin. */
const settledBroker: typeof healthyBroker = [
  ['/connections', {disable_stats: 'true', columns: 'name,vhost,user,node'}, []],
  [/\/vhosts\/[^/]+\/permissions$/, {}, []],
  [/\/consumers\/[^/]+$/, {columns: 'queue.name'}, []],
  ['/users', {columns: 'name', page: '1', page_size: '25'}, {items: []}],
  ['/config/effective', {}, {error: 'not_authorised', reason: 'Not administrator user'}, 401],
]
let isSettled = false

/** Makes `withHealthyBroker` also respond to the requests that look for what the statistics lack, in this file. */
export function useSettledStatistics(): void {
  beforeAll(() => {
    isSettled = true
    return () => {
      isSettled = false
    }
  })
}

function findHealthyReply({origin, pathname, searchParams}: URL): FakeReply | undefined {
  if (!hosts.some((host) => origin === `http://${host}:15672`)) return undefined
  const actualQuery = Object.fromEntries(searchParams)
  for (const [path, query, body, status = 200] of [...healthyBroker, ...(isSettled ? settledBroker : [])]) {
    const isSamePath = typeof path === 'string' ? pathname === `/api${path}` : path.test(pathname)
    if (isSamePath && isDeepStrictEqual(actualQuery, query)) return [status, body]
  }
  return undefined
}

let runningCount = 0

/** Runs a command against a healthy broker, unless the test has mocked another response to those requests. */
export async function withHealthyBroker<T>(runCommand: () => Promise<T>): Promise<T> {
  runningCount += 1
  fallbackServer.respond = findHealthyReply
  try {
    return await runCommand()
  } finally {
    runningCount -= 1
    if (runningCount === 0) fallbackServer.respond = undefined
  }
}

/** @throws Error if a command could reach a real broker on this machine */
export function assertNetworkBlocked(): void {
  if (!isBlocked) throw new Error('Call mockNetwork() at the top of this test file.')
}
