// @versions 4.2.5

import {expect, it, onTestFinished} from 'vitest'
import type {Broker} from '../helpers/broker/index.ts'
import {measureCost} from '../helpers/counting_proxy.ts'
import {blue, green, useClusters} from '../helpers/live/migration_clusters.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {addTenants} from './unrelated.ts'

useClusters()

const withCredentials = (url: string, {username, password}: Broker) => url.replace('//', `//${username}:${password}@`)

/** Runs a step through a proxy for each cluster. @returns the requests to both */
async function measureStep(...args: string[]) {
  const {requests, result} = await measureCost(blue.url, (from) =>
    measureCost(green.url, (to) => {
      const clusters = ['--from', withCredentials(from, blue), '--to', withCredentials(to, green)]
      return runRmqctl(green, ['migrate', ...args, '-p', 'shop', ...clusters], asRmqctl)
    }),
  )
  expect(result.result.exitCode, result.result.stderr).toBe(0)
  return [...requests, ...result.requests]
}

/** Any listing that includes the tenants is larger. The configuration and the nodes are too, whatever else exists. */
const maxBytes = 4000
const constantRequests = /^GET \/api\/(config\/effective|nodes|deprecated-features|feature-flags)/

it('the steps of a migration of one virtual host do not read other tenants', {timeout: 240_000}, async () => {
  for (const close of await Promise.all([blue, green].map(addTenants))) onTestFinished(async () => void (await close()))
  await sendRequest(blue, 'POST', '/definitions', {
    vhosts: [{name: 'shop'}],
    users: [{name: 'app', password: 's3cret', tags: ''}],
    permissions: [{vhost: 'shop', user: 'app', configure: '.*', write: '.*', read: '.*'}],
    queues: [{vhost: 'shop', name: 'orders', durable: true, auto_delete: false, arguments: {}}],
  })
  // 3.10.8 cannot filter the names of users, among which rmqctl looks for those of its shovels.
  const isExpected = (line: string) => constantRequests.test(line) || line.startsWith('GET /api/users?columns=name')
  for (const step of [['plan'], ['start'], ['status'], ['switch', '--all'], ['finish']]) {
    const large = (await measureStep(...step)).filter(({line, bytes}) => bytes > maxBytes && !isExpected(line))
    expect.soft([...new Set(large.map(({line}) => line))], step[0]).toEqual([])
  }
})
