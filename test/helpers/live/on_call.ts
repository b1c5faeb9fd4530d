import {afterEach, beforeEach} from 'vitest'
import type {Broker} from '../broker/index.js'
import {createVhost, sendRequest} from './requests.js'
import {broker} from './shared_broker.js'
import {asRmqctl, runRmqctl, spawnRmqctl} from './tools.js'

/** The broker cannot name this virtual host in some refusals, and responds with 500. */
export const vhost = 'pay/ä'
export const segment = encodeURIComponent(vhost)
export const entryPath = `/permissions/${segment}/oncall`
export const onCallEnv = {RMQCTL_USERNAME: 'oncall', RMQCTL_PASSWORD: 's3cret'}
export const noRights = {configure: '^$', write: '^$', read: '^$'}

export const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)

/** Lists the entries of `oncall` outside `/`. */
export const listEntries = async () =>
  (await send('GET', '/users/oncall/permissions')).filter((entry: {vhost: string}) => entry.vhost !== '/')

interface Options {
  on?: Broker
  env?: Record<string, string>
  stdin?: string
  link?: string
}

export const runEverywhere = (args: string[], {on = broker, env, ...options}: Options = {}) =>
  runRmqctl(on, args, {...asRmqctl, ...options, env: {...onCallEnv, ...env}})

export const runOnCall = (args: string[], options?: Options) => runEverywhere([...args, '-p', vhost], options)

export const spawnOnCall = (args: string[], on: Broker = broker) =>
  spawnRmqctl(on, [...args, '-p', vhost], {...asRmqctl, env: onCallEnv})

export const declareQueue = (name: string, type = 'classic') =>
  send('PUT', `/queues/${segment}/${name}`, {durable: true, arguments: {'x-queue-type': type}})

/** Gives each test the administrator `oncall`, who has permissions only in `/`, and a virtual host of `guest`. */
export function useOnCallAdministrator(): void {
  beforeEach(async () => {
    await createVhost(broker, vhost)
    await send('PUT', '/users/oncall', {password: 's3cret', tags: 'administrator'})
    await send('PUT', '/permissions/%2F/oncall', {configure: '.*', write: '.*', read: '.*'})
    await declareQueue('q')
  })
  afterEach(async () => {
    // On 3.13.7, a shovel outlives its virtual host.
    for (const {name} of await send('GET', `/parameters/shovel/${segment}`))
      await send('DELETE', `/parameters/shovel/${segment}/${name}`)
    await send('DELETE', `/vhosts/${segment}`)
    await send('DELETE', '/users/oncall')
  })
}
