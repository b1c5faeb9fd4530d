import {beforeEach, describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../helpers/broker/api.js'
import {drainQueue, fillQueue} from '../helpers/live/queue_messages.js'
import {createUnreadableValue, createVhost, sendRequest} from '../helpers/live/requests.js'
import {blue, green, runMigrate, useClusters} from './migration_clusters.js'

useClusters()

const marker = '/global-parameters/rmqctl-migrate-from'
const asTenant = (method: string, path: string, body?: unknown) =>
  sendRequest({...green, username: 'tenant', password: 's3cret'}, method, path, body)
const shovelPath = (vhost: string) => `/parameters/shovel/${vhost}/rmqctl-migrate-jobs`
const fetchShovel = async (vhost: string) => (await sendRequest(green, 'GET', shovelPath(vhost))).value
const fetchUri = async (vhost: string) => new URL((await fetchShovel(vhost))['dest-uri'])

async function listShovelUsers(): Promise<string[]> {
  const users: {name: string}[] = await sendRequest(blue, 'GET', '/users')
  return users.map(({name}) => name).filter((name) => name.startsWith('rmqctl-'))
}

async function migrate(...args: string[]): Promise<string> {
  const {exitCode, text} = await runMigrate(...args)
  expect(exitCode, text).toBe(0)
  return text
}

/** Writes the global parameter of 1.0.0-rc.3. */
async function plantMarker(user: string): Promise<void> {
  const {value: id} = await sendRequest(blue, 'GET', '/global-parameters/internal_cluster_id')
  await asTenant('PUT', marker, {value: {id, nodes: [blue.node], user}})
}

beforeEach(async () => {
  await callApi(green, 'DELETE', marker)
  for (const name of await listShovelUsers()) await sendRequest(blue, 'DELETE', `/users/${name}`)
  await sendRequest(green, 'PUT', '/users/tenant', {password: 's3cret', tags: 'policymaker'})
  await createVhost(green, 'own', ['guest', 'tenant'])
  for (const vhost of ['own', 'other']) {
    await createVhost(blue, vhost)
    await sendRequest(blue, 'PUT', `/queues/${vhost}/jobs`, {durable: true})
  }
})

describe('a policymaker of one virtual host on the new cluster', {timeout: 600_000}, () => {
  it('reads only credentials for that virtual host, which end with its migration', async () => {
    await migrate('start')
    const shovels = await asTenant('GET', '/parameters/shovel')
    const {username} = new URL(shovels[0].value['dest-uri'])
    expect(await sendRequest(blue, 'GET', `/users/${username}/permissions`)).toMatchObject([{vhost: 'own'}])
    await migrate('start')
    expect(await asTenant('GET', '/parameters/shovel')).toEqual(shovels)
    await migrate('switch', '-p', 'own', '--all')
    await asTenant('DELETE', shovelPath('own'))
    await migrate('finish', '-p', 'own')
    expect(await listShovelUsers()).toEqual([(await fetchUri('other')).username])
  })

  it('cannot choose the credentials of another one, or keep their user', async () => {
    const user = 'rmqctl-migrate-planted'
    await plantMarker(user)
    const value = {'src-uri': 'amqp:///own', 'src-queue': 'x', 'dest-uri': `amqp://${user}:hunter2@127.0.0.1:1/own`}
    await asTenant('PUT', '/parameters/shovel/own/rmqctl-migrate-x', {value})
    const {exitCode} = await runMigrate('start', '-p', 'other', '--create-user')
    expect((await fetchUri('other')).href).not.toMatch(/hunter2|planted/)
    expect(exitCode).toBe(0)
    await migrate('switch', '-p', 'other', '--all')
    expect(await runMigrate('finish')).toMatchObject({
      exitCode: 64,
      text: expect.stringContaining("'rmqctl-migrate-x'"),
    })
    await sendRequest(blue, 'DELETE', '/vhosts/own')
    expect(await migrate('finish')).toContain("shovel 'rmqctl-migrate-x' in vhost 'own' is not part of the migration")
    expect(await listShovelUsers()).toEqual([])
  })

  it('cannot choose the password, the address or the settings by editing a shovel', async () => {
    await migrate('start', '-p', 'own', '--create-user')
    const {username, host} = await fetchUri('own')
    const edits = {'dest-uri': `amqp://${username}:hunter2@127.0.0.1:1/own`, 'ack-mode': 'no-ack'}
    await asTenant('PUT', shovelPath('own'), {value: {...(await fetchShovel('own')), ...edits}})
    await migrate('start', '-p', 'own')
    const uri = await fetchUri('own')
    expect([uri.host, uri.password]).toEqual([host, expect.stringMatching(/^[0-9a-f]{48}$/)])
    expect(await fetchShovel('own')).toMatchObject({'ack-mode': 'on-confirm'})
    expect(await listShovelUsers()).toEqual([uri.username])
  })

  it('cannot stop a migration with a malformed marker or shovel', async () => {
    await asTenant('PUT', marker, {value: {a: 1}})
    const value = {'src-uri': ['amqp:///own'], 'src-queue': 'x', 'dest-uri': ['amqp:///own'], 'dest-queue': 'y'}
    await asTenant('PUT', '/parameters/shovel/own/rmqctl-migrate-x', {value})
    for (const step of ['plan', 'start', 'status']) await migrate(step)
    for (const vhost of ['own', 'other']) await migrate('switch', '-p', vhost, '--all')
    await migrate('finish')
    expect(await listShovelUsers()).toEqual([])
  })

  it('cannot stop the migration of another one with parameters that are too large to read', async () => {
    const large = createUnreadableValue()
    await asTenant('PUT', marker, {value: large})
    const value = {'src-uri': 'amqp://127.0.0.1:1', 'src-queue': 'x', 'dest-uri': 'amqp:///own', 'reconnect-delay': 0}
    await asTenant('PUT', shovelPath('own'), {value: {...value, 'src-queue-args': large}})
    for (const step of [['start'], ['switch', '--all'], ['finish']]) await migrate(...step, '-p', 'other')
  })

  it('cannot add a line to the output with the name of a shovel', async () => {
    await migrate('start', '-p', 'own')
    const value = {...(await fetchShovel('own')), 'src-queue': 'jobs\nforged'}
    await asTenant('PUT', `${shovelPath('own')}%0Aforged`, {value})
    for (const step of [['status'], ['finish'], ['switch', '--rollback', '--match', 'forged']]) {
      await migrate('switch', '-p', 'own', 'jobs')
      const {text} = await runMigrate(...step, '-p', 'own')
      expect(text).toContain('forged')
      expect(text).not.toMatch(/^forged/m)
    }
  })

  it('loses the shared user of a migration that 1.0.0-rc.3 has started', async () => {
    const user = 'rmqctl-migrate-mjhx0k2a-9f31c2d4'
    await migrate('start', '--no-create-user')
    await plantMarker(user)
    await sendRequest(blue, 'PUT', `/users/${user}`, {password: 'hunter2', tags: 'impersonator'})
    for (const vhost of ['own', 'other']) {
      await sendRequest(blue, 'PUT', `/permissions/${vhost}/${user}`, {configure: '^$', write: '.*', read: '.*'})
      const uri = `amqp://${user}:hunter2@127.0.0.1:${blue.amqpPort}/${vhost}`
      await sendRequest(green, 'PUT', shovelPath(vhost), {value: {...(await fetchShovel(vhost)), 'dest-uri': uri}})
      await migrate('switch', '-p', vhost, '--all')
    }
    await migrate('start', '-p', 'other')
    expect(await sendRequest(blue, 'GET', `/users/${user}/permissions`)).toMatchObject([{vhost: 'own'}])
    for (const vhost of ['own', 'other']) {
      await fillQueue(blue, vhost, 'jobs', 1)
      await expect.poll(() => drainQueue(green, vhost, 'jobs')).toEqual(['0'])
      await migrate('finish', '-p', vhost)
    }
    expect(await listShovelUsers()).toEqual([])
    expect(await callApi(green, 'GET', marker)).toMatchObject({status: 404})
  })
})

describe('the migration of one virtual host', {timeout: 600_000}, () => {
  it('copies no global parameter, which any policymaker may have written', async () => {
    const path = '/global-parameters/mqtt_port_to_vhost_mapping'
    await sendRequest(blue, 'PUT', path, {value: {1883: 'own'}})
    onTestFinished(() => sendRequest(blue, 'DELETE', path))
    await migrate('start', '-p', 'other')
    expect(await callApi(green, 'GET', path)).toMatchObject({status: 404})
  })

  it('keeps a user that only has the prefix of the shovel users', async () => {
    const user = 'rmqctl-migrate-ops'
    await sendRequest(blue, 'PUT', `/users/${user}`, {password: 's3cret', tags: 'administrator'})
    await sendRequest(blue, 'PUT', `/permissions/other/${user}`, {configure: '.*', write: '.*', read: '.*'})
    await migrate('start', '-p', 'other')
    expect(await listShovelUsers()).toContain(user)
  })
})
