// @versions 4.2.5

import {beforeEach, describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import {blue, green, runMigrate, useClusters} from '../../helpers/live/migration_clusters.ts'
import {createVhost, sendRequest, withUnreadableValue} from '../../helpers/live/requests.ts'

useClusters()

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

beforeEach(async () => {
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

  it('cannot stop a migration with a malformed shovel', async () => {
    const value = {'src-uri': ['amqp:///own'], 'src-queue': 'x', 'dest-uri': ['amqp:///own'], 'dest-queue': 'y'}
    await asTenant('PUT', '/parameters/shovel/own/rmqctl-migrate-x', {value})
    for (const step of ['plan', 'start', 'status']) await migrate(step)
    for (const vhost of ['own', 'other']) await migrate('switch', '-p', vhost, '--all')
    await migrate('finish')
    expect(await listShovelUsers()).toEqual([])
  })

  it('cannot stop the migration of another one with unreadable parameters', async () => {
    await asTenant('PUT', '/global-parameters/large', withUnreadableValue({value: 'unreadable'}))
    onTestFinished(() => asTenant('DELETE', '/global-parameters/large'))
    const value = {'src-uri': 'amqp://127.0.0.1:1', 'src-queue': 'x', 'dest-uri': 'amqp:///own', 'reconnect-delay': 0}
    await asTenant('PUT', shovelPath('own'), withUnreadableValue({value: {...value, 'src-queue-args': 'unreadable'}}))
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
