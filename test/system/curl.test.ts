import {execFile} from 'node:child_process'
import {promisify} from 'node:util'

import {afterAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.js'
import {broker} from '../helpers/live/shared_broker.js'
import {clearState, namePrefix, snapshotState} from '../helpers/live/state.js'
import {runRmqctl} from '../helpers/live/tools.js'

const run = promisify(execFile)
const vhost = `${namePrefix} ä/b "c"`
const user = `${namePrefix} d'Arc`
const inVhost = ['-p', vhost]

/** The command line takes secrets from variables, with the escapes of JSON. */
const env = {...process.env, RMQCTL_SECRET: 'bunny ä \\"b\\"'}

async function prepare() {
  await clearState(broker)
  await callApi(broker, 'PUT', `/vhosts/${encodeURIComponent(vhost)}`, {})
  await callApi(broker, 'PUT', `/users/${encodeURIComponent(user)}`, {password: 's3cret', tags: 'monitoring'})
  for (const name of ['a', "it's"]) {
    const policy = {pattern: '^x', definition: {'max-length': 1}}
    await callApi(broker, 'PUT', `/policies/${encodeURIComponent(vhost)}/${encodeURIComponent(name)}`, policy)
  }
}

async function state() {
  const {body} = await callApi(broker, 'GET', '/definitions')
  const limits = await callApi(broker, 'GET', '/vhost-limits')
  const ofUsers = await callApi(broker, 'GET', '/user-limits')
  const {policies, parameters, global_parameters, topic_permissions} = body
  const kinds = {policies, parameters, global_parameters, topic_permissions}
  return {...(await snapshotState(broker)), ...kinds, limits: limits.body, of: ofUsers.body}
}

const changes = [
  ['add_vhost', `${namePrefix} neu %2F`, '--description', `it's "new"`],
  ['delete_vhost', vhost],
  ['add_user', `${namePrefix} neu`, 'bunny ä "b"'],
  ['change_password', user, 'bunny ä "b"'],
  ['set_user_tags', user, 'management', 'policymaker'],
  ['delete_user', user],
  ['set_permissions', ...inVhost, user, '^a$', "b'c", '.*'],
  ['set_topic_permissions', ...inVhost, user, 'amq.topic', '^a', '^b'],
  ['set_policy', ...inVhost, 'ttl $HOME', '^(a|b)$', '{"message-ttl":60000}', '--priority', '3'],
  ['clear_policy', ...inVhost, "it's"],
  ['set_parameter', ...inVhost, 'vhost-limits', 'limits', '{"max-queues":7}'],
  ['set_vhost_limits', ...inVhost, '{"max-connections":5}'],
  ['set_user_limits', user, '{"max-connections":5,"max-channels":6}'],
  ['set_permissions_globally', user, '^g', '', '.*'],
]

afterAll(() => clearState(broker))

describe('--print-curl', () => {
  for (const args of changes) {
    it(`prints curl commands with the same effect: ${args.join(' ')}`, async () => {
      await prepare()
      const before = await state()
      const {stdout, exitCode, stderr} = await runRmqctl(broker, [...args, '--print-curl'])
      expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
      expect(await state()).toEqual(before)
      await run('sh', ['-ec', stdout], {env})
      const left = await state()
      expect(left).not.toEqual(before)

      await prepare()
      expect(await runRmqctl(broker, args)).toMatchObject({exitCode: 0})
      expect(await state()).toEqual(left)
    })
  }

  it('prints a curl command that gets the same list', async () => {
    const {stdout} = await runRmqctl(broker, ['list_users', '--print-curl'])
    const {stdout: answer} = await run('sh', ['-ec', stdout])
    const {stdout: listed} = await runRmqctl(broker, ['list_users', '--formatter', 'json'])
    const names = (rows: Record<string, string>[], key: string) => rows.map((row) => row[key]).sort()
    expect(names(JSON.parse(answer), 'name')).toEqual(names(JSON.parse(listed), 'user'))
  })
})

describe('explain', () => {
  for (const args of changes) {
    it(`changes nothing: ${args.join(' ')}`, async () => {
      await prepare()
      const before = await state()
      const {exitCode, stdout} = await runRmqctl(broker, ['explain', ...args], {link: 'rmqctl'})
      expect(exitCode).toBe(0)
      expect(stdout).toMatch(/^(PUT|DELETE|POST) .* {2}\(not sent\)$/m)
      expect(await state()).toEqual(before)
    })
  }
})
