import {beforeAll, describe, expect, it, onTestFinished, vi} from 'vitest'
import {consume} from '../compatibility/fixture.ts'
import type {Broker} from '../helpers/broker/index.ts'
import {InterceptingProxy} from '../helpers/intercepting_proxy.ts'
import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {type PrintedFinding, runDoctor} from '../helpers/live/doctor.ts'
import {clusterPollOptions} from '../helpers/live/nodes.ts'
import {fillQueue} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

const tenants = ['shop', 'web']
const users = {worker: '', blocked: '', admin: 'administrator', monitor: 'monitoring', auditor: 'monitoring'}

let broker: Broker
beforeAll(async () => {
  const node = await startNode()
  broker = node
  const put = (path: string, body: object) => sendRequest(broker, 'PUT', path, body)
  for (const [name, tags] of Object.entries(users)) await put(`/users/${name}`, {password: 's3cret', tags})
  await put('/permissions/%2F/monitor', {configure: '', write: '', read: ''})
  for (const vhost of tenants) {
    await createVhost(broker, vhost, ['guest', 'worker', 'monitor'])
    await put(`/queues/${vhost}/busy`, {durable: true, arguments: {'x-dead-letter-exchange': 'missing'}})
    // With a higher limit, the severity would change once the publishes are no longer recent.
    await put(`/queues/${vhost}/full`, {durable: true, arguments: {'x-max-length': 1}})
    await fillQueue(broker, vhost, 'full', 1)
    await consume(broker, vhost, 'busy')
  }
  await put('/permissions/shop/auditor', {configure: '', write: '', read: ''})
  // These belong to no virtual host that exists.
  await put('/user-limits/worker/max-connections', {value: tenants.length})
  await put('/user-limits/blocked/max-connections', {value: 0})
  const journal = {vhost: 'deleted', items: [], blockedUsers: [{user: 'blocked', limit: null}]}
  await put('/global-parameters/rmqctl-replacing-1', {value: journal})
  await vi.waitFor(async () => {
    for (const path of ['/connections', '/consumers'])
      expect(await sendRequest(broker, 'GET', path)).toHaveLength(tenants.length)
  }, clusterPollOptions)
  await runDoctor(broker)
  return () => node.stop()
})

const doctor = 'doctor --formatter json'
const commandLines = [
  doctor,
  'check_upgrade 4.3 --formatter json',
  'list_connections name vhost user peer_host peer_port host port protocol frame_max',
  'list_queues --all-vhosts',
  'list_bindings --all-vhosts',
]

/**
 * Runs a command through a proxy that reports a number of queues and connections.
 *
 * @param deletedVhosts listed by the proxy, as if they had been deleted right afterwards
 */
async function runWithTotals(total: number, commandLine: string, user: string, deletedVhosts: string[] = []) {
  const paths: string[] = []
  const proxy = new InterceptingProxy(broker.url)
  const url = await proxy.http(async (request, response) => {
    const {status, headers, body} = await proxy.forward(request)
    const path = String(request.url).replace(/\?.*/, '')
    paths.push(path)
    if (status !== 200 || !['/api/overview', '/api/vhosts'].includes(path))
      return response.writeHead(status, headers).end(body)
    const value = JSON.parse(body.toString())
    if (path === '/api/vhosts') value.push(...deletedVhosts.map((name) => ({name})))
    else if (value.object_totals) Object.assign(value.object_totals, {queues: total, connections: total})
    return response.writeHead(status, {'content-type': 'application/json'}).end(JSON.stringify(value))
  })
  const options = {link: asRmqctl.link, env: {RMQCTL_USERNAME: user, RMQCTL_PASSWORD: 's3cret'}}
  const outcome = await runRmqctl({...broker, url}, commandLine.split(' '), options).finally(proxy.close)
  const {exitCode, stdout, stderr} = outcome
  return {paths, result: {exitCode, stderr, output: commandLine.endsWith('json') ? readFindings(stdout) : stdout}}
}

/** The broker lists queues and connections in any order. */
function readFindings(stdout: string): string[] {
  const findings: PrintedFinding[] = stdout === '' ? [] : JSON.parse(stdout).findings
  const sortConnections = (key: string, value: unknown) =>
    key === 'connections' && Array.isArray(value) ? value.toSorted() : value
  return findings.map((finding) => JSON.stringify(finding, sortConnections)).sort()
}

/** Expects the same result on a large cluster as on a small one. @returns the paths that were requested on the large one */
async function compareSizes(commandLine: string, user: string, deletedVhosts?: string[]): Promise<string[]> {
  const small = await runWithTotals(10, commandLine, user)
  const large = await runWithTotals(100_000, commandLine, user, deletedVhosts)
  expect(large.result).toEqual(small.result)
  return large.paths
}

it('has findings in each virtual host, and outside of them', async () => {
  const {findings} = await runDoctor(broker)
  const summaries = findings.map(({rule, objects: [object], command}) => [
    rule,
    object?.vhost ?? object?.name ?? command,
  ])
  expect(summaries).toEqual(
    expect.arrayContaining([
      ...tenants.map((vhost) => ['queue-full', vhost]),
      ['limit-reached', 'worker'],
      ['limit-reached', 'blocked'],
      ['unverified-journal', expect.stringContaining('-p deleted')],
    ]),
  )
})

it('doctor reads the journals of a large cluster once', async () => {
  const {paths} = await runWithTotals(100_000, doctor, 'admin')
  expect(paths.filter((path) => path === '/api/global-parameters')).toHaveLength(1)
})

describe.each(commandLines)('%s has the same result on a large cluster', (commandLine) => {
  it.each(['admin', 'monitor'])('which the user %s reads by virtual host', async (user) => {
    const paths = await compareSizes(commandLine, user)
    expect(paths).toContainEqual(expect.stringMatching(/\/(queues\/shop|bindings\/shop|shop\/connections)$/))
    expect(paths.filter((path) => /^\/api\/(queues|channels|bindings)$/.test(path))).toEqual([])
  })

  it('for a monitoring user that has permissions in only one virtual host', async () => {
    await compareSizes(commandLine, 'auditor')
  })

  it('if a virtual host is deleted meanwhile', async () => {
    expect(await compareSizes(commandLine, 'admin', ['obsolete'])).not.toContain('/api/channels')
  })

  it('if the name of a virtual host is not a valid path segment', async () => {
    await sendRequest(broker, 'POST', '/definitions', {vhosts: [{name: '..'}]})
    onTestFinished(async () => void (await broker.rabbitmqctl('delete_vhost', '..')))
    await compareSizes(commandLine, 'admin')
  })
})
