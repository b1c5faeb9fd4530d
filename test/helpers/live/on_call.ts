import type {IncomingMessage} from 'node:http'
import {afterEach, beforeEach} from 'vitest'
import type {Broker} from '../broker/index.ts'
import {createVhost, sendRequest} from './requests.ts'
import {broker} from './shared_broker.ts'
import {asRmqctl, runRmqctl, spawnRmqctl} from './tools.ts'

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

/** Lists the temporary users, also those of running commands. */
export const listTemporaryUsers = async (on: Broker = broker): Promise<{name: string; tags: string[]}[]> =>
  (await sendRequest(on, 'GET', '/users?columns=name,tags')).filter(({name}: {name: string}) =>
    name.startsWith('rmqctl-user-'),
  )

/** Lists what a command of `oncall` must not leave behind. */
export const listTraces = async () => [...(await listEntries()), ...(await listTemporaryUsers())]

const isUserRequest =
  (method: string, resource: string) =>
  (request: IncomingMessage): boolean =>
    request.method === method && new RegExp(`^/api/${resource}/rmqctl-user-`).test(request.url ?? '')

export const isCreation = isUserRequest('PUT', 'users')
export const isGrant = isUserRequest('PUT', 'permissions/[^/]+')
export const isRemoval = isUserRequest('DELETE', 'users')

export const isFromTemporaryUser = ({headers}: IncomingMessage): boolean =>
  atob(String(headers.authorization).slice('Basic '.length)).startsWith('rmqctl-user-')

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
    await send('POST', '/users/bulk-delete', {users: ['oncall', ...(await listTemporaryUsers()).map(({name}) => name)]})
  })
}
