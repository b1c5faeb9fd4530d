import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {startBroker} from '../helpers/broker/index.ts'
import {runRmqctl} from '../helpers/live/tools.ts'

// doctor checks the whole broker, and one test stops its statistics.
const broker = await startBroker({version: inject('version')})
const prefix = 'doctor'
const secret = 'hunter2-ä'
const [restrictedUser, tagless] = [`${prefix}_management`, `${prefix}_`]

beforeAll(async () => {
  await callApi(broker, 'PUT', `/vhosts/${prefix}`, {})
  await callApi(broker, 'PUT', `/users/${restrictedUser}`, {password: secret, tags: 'management'})
  await callApi(broker, 'PUT', `/users/${tagless}`, {password: secret, tags: ''})
  await callApi(broker, 'PUT', `/permissions/${prefix}/${restrictedUser}`, {configure: '', write: '', read: ''})
})
afterAll(broker.stop)

async function doctor(env: Record<string, string>, ...args: string[]) {
  const {exitCode, stdout, stderr} = await runRmqctl(broker, ['doctor', '--formatter', 'json', ...args], {
    link: 'rmqctl',
    env,
  })
  expect(stdout + stderr).not.toContain(secret)
  const rows: Array<Record<string, string>> = JSON.parse(stdout).checks
  return {
    exitCode,
    rows,
    problems: rows.filter(({status}) => status !== 'ok').map(({check, status}) => `${check} ${status}`),
  }
}

const credentialsEnv = (username: string, password = secret) => ({RMQCTL_USERNAME: username, RMQCTL_PASSWORD: password})

describe('doctor', () => {
  it('reports no problems', async () => {
    const {exitCode, rows, problems} = await doctor({})
    expect({exitCode, problems}).toEqual({exitCode: 0, problems: []})
    const detailOf = (name: string) => rows.find(({check}) => check === name)?.detail
    expect(detailOf('version')).toMatch(/^RabbitMQ \d+\.\d+\.\d+ of .+@.+ on Erlang \d/)
    expect(detailOf('clock')).toMatch(/^in sync with this machine$|^is \d s (ahead of|behind) this machine$/)
    expect(detailOf('vhost')).toBe('"/": configure ".*", write ".*", read ".*"')
  })

  it('reports a node that is not in the cluster', async () => {
    const {exitCode, rows, problems} = await doctor({RABBITMQ_NODENAME: 'nosuch@localhost'})
    expect({exitCode, problems}).toEqual({exitCode: 69, problems: ['node failed']})
    expect(rows.at(-1)?.advice).toContain('remove RABBITMQ_NODENAME')
    expect(await doctor({}, '-n', broker.node)).toMatchObject({exitCode: 0, problems: []})
  })

  it('reports a node whose statistics have stopped, which most commands do not need', async () => {
    await broker.rabbitmqctl('eval', 'exit(whereis(rabbit_mgmt_agent_sup), kill).')
    try {
      await expect.poll(() => doctor({})).toMatchObject({exitCode: 69, problems: ['statistics failed']})
      for (const args of [
        ['list_vhosts', 'name', 'tags'],
        ['list_exchanges', 'name', 'policy'],
        ['list_queues'],
        ['dump'],
      ])
        expect([args, (await runRmqctl(broker, args, {link: 'rmqctl'})).exitCode]).toEqual([args, 0])
    } finally {
      await broker.rabbitmqctl('eval', 'rabbit_mgmt_agent_sup_sup:start_child().')
    }
    await expect.poll(() => doctor({})).toMatchObject({exitCode: 0, problems: []})
  })

  it('prints the user and its permissions', async () => {
    expect(await doctor(credentialsEnv('guest', 's3cret-wrong'))).toMatchObject({
      exitCode: 77,
      problems: ['user failed'],
    })
    expect(await doctor(credentialsEnv(tagless))).toMatchObject({exitCode: 77, problems: ['user failed']})
    expect(await doctor(credentialsEnv(restrictedUser), '-p', prefix)).toMatchObject({exitCode: 0, problems: []})
    expect(await doctor(credentialsEnv(restrictedUser), '-p', `${prefix}_nope`)).toMatchObject({
      exitCode: 77,
      problems: ['vhost failed'],
    })
    expect(await doctor({}, '-p', `${prefix}_nope`)).toMatchObject({exitCode: 69, problems: ['vhost failed']})
  })
})
