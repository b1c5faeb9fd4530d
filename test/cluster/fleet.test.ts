// @versions 4.3

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {type Broker, type StartedBroker, startBroker} from '../helpers/broker/index.ts'
import {InterceptingProxy, passThrough} from '../helpers/intercepting_proxy.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

const versions = ['3.10.8', '4.0.5', '4.3']
const directory = mkdtempSync(join(tmpdir(), 'fleet-'))
const config = join(directory, 'config.toml')
const names = versions.map((version) => `prod-${version.replaceAll('.', '_')}`)
const brokers: StartedBroker[] = []
const proxies: InterceptingProxy[] = []
/** Such as `prod-4_3 got user:password`. */
const logins = new Set<string>()

const profile = (name: string, url: string) =>
  `[${name}]\nurl = "${url}"\nusername = "${name}"\npassword = "s3cret-${name}"\n`

/** Gives a broker a user and a queue with the name of its profile, and records who logs in. */
async function prepare(broker: Broker, name: string) {
  await sendRequest(broker, 'PUT', `/users/${name}`, {password: `s3cret-${name}`, tags: 'administrator'})
  await createVhost(broker, '/', ['guest', name])
  await sendRequest(broker, 'PUT', `/queues/%2F/of-${name}`, {durable: true})
  const proxy = new InterceptingProxy(broker.url)
  proxies.push(proxy)
  const url = await proxy.http((request, response) => {
    const {authorization} = request.headers
    if (authorization) logins.add(`${name} got ${atob(authorization.replace('Basic ', ''))}`)
    return passThrough(request, response, proxy)
  })
  return profile(name, url)
}

beforeAll(async () => {
  for (const version of versions) brokers.push(await startBroker({version}))
  const running = await Promise.all(brokers.map((broker, at) => prepare(broker, `${names[at]}`)))
  const [proxy] = proxies as [InterceptingProxy]
  const failing = [profile('prod-dead', await proxy.refuseConnections()), profile('prod-silent', await proxy.tcp())]
  writeFileSync(config, [...running, ...failing].join(''), {mode: 0o600})
})
afterAll(async () => {
  await Promise.all([...proxies.map((proxy) => proxy.close()), ...brokers.map((broker) => broker.stop())])
  rmSync(directory, {recursive: true})
})

/** Runs a command on all five, and expects that just two of them fail. */
async function runOnAll(...argv: string[]) {
  const args = ['--config', config, '--profile', 'prod-*', '--timeout', '10', '--formatter', 'json', ...argv]
  const {exitCode, stdout, stderr} = await runRmqctl(brokers[0] as Broker, args, asRmqctl)
  expect(stderr).toMatch(/^prod-dead: .*\nprod-silent: .*\nError: 2 of 5 clusters failed: prod-dead.* prod-silent\.\n$/)
  expect(exitCode).toBe(3)
  expect([...logins].sort()).toEqual(names.map((name) => `${name} got ${name}:s3cret-${name}`))
  return JSON.parse(stdout)
}

describe('three versions, a stopped cluster and an unresponsive one, each with separate credentials', () => {
  it('are merged into one list', async () => {
    expect(await runOnAll('list_queues', 'name')).toEqual(names.map((name) => ({profile: name, name: `of-${name}`})))
  })

  it('are checked by one run of doctor', async () => {
    const results = await runOnAll('doctor')
    expect(results.slice(0, 3)).toMatchObject(names.map((name) => ({profile: name, exit: 0, result: {findings: []}})))
  })

  it('are checked by one run of check_upgrade', async () => {
    const results = await runOnAll('check_upgrade', '4.3')
    expect(results.slice(0, 3)).toMatchObject(brokers.map(({version}) => ({exit: 0, result: {from: version}})))
  })
})
