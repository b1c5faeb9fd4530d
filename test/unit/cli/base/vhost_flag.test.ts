import {describe, expect, it} from 'vitest'

import {fullGrantAdvice, management, mockOverview} from '../../../helpers/management.ts'
import {mockNetwork, useSettledStatistics} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()
useSettledStatistics()

// These tests show how --vhost limits commands that are about all virtual hosts.

const connections = (columns: string) =>
  management()
    .get('/api/connections')
    .query({columns})
    .reply(200, [
      {name: 'a', vhost: 'orders', protocol: 'AMQP 0-9-1', type: 'network'},
      {name: 'b', vhost: '/', protocol: 'AMQP 0-9-1', type: 'network'},
    ])

describe('--vhost', () => {
  it('makes a list of all virtual hosts print only one, with any columns', async () => {
    management()
      .get('/api/vhosts/orders/connections')
      .query({columns: 'name,vhost,protocol,type,node'})
      .reply(200, [{name: 'a', vhost: 'orders', protocol: 'AMQP 0-9-1', type: 'network'}])
    const outcome = await run('list_connections', '-s', '-p', 'orders', 'name')
    expect(outcome).toEqual({exitCode: 0, stdout: 'a\n', stderr: ''})
  })

  it('limits a list of all virtual hosts only from the command line', async () => {
    connections('name,protocol,type,node')
    const outcome = await runAs('rmqctl', {RMQCTL_VHOST: 'orders'}, 'list_connections', '-s', 'name')
    expect(outcome).toEqual({exitCode: 0, stdout: 'a\nb\n', stderr: ''})
  })

  it('selects the shovels of one virtual host', async () => {
    mockOverview()
    const shovel = {type: 'dynamic', state: 'running', node: 'rabbit@one', timestamp: '2026-01-02 3:04:05'}
    management()
      .get('/api/shovels/orders')
      .reply(200, [{...shovel, name: 'a', vhost: 'orders'}])
    const {stdout, stderr} = await run('shovel_status', '-p', 'orders', '--formatter', 'json')
    expect(stderr).toBe('')
    expect(JSON.parse(stdout)).toMatchObject([{name: 'a', vhost: 'orders'}])
  })

  for (const argv of [
    ['close_all_user_connections', 'alice', 'why'],
    ['set_permissions_globally', 'alice', '', '', ''],
    ['remove_classic_queue_mirroring_from_policies'],
    ['queues', 'grow', 'rabbit@one', 'all'],
    ['queues', 'shrink', 'rabbit@one'],
    ['queues', 'rebalance', 'all'],
  ]) {
    it(`is refused by ${argv.join(' ')}, which acts in all virtual hosts`, async () => {
      const {exitCode, stdout, stderr} = await run(...argv, '-p', 'orders')
      expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
      expect(stderr).toMatch(/^Error: \w+ applies to all virtual hosts: omit --vhost\.\n/)
    })
  }
})

describe.each([
  ['shovel_status', '/api/shovels'],
  ['federation_status', '/api/federation-links'],
])('%s with --vhost', (command, path) => {
  const refusal = {
    exitCode: 77,
    stderr: `Error: user 'guest' has no access to virtual host 'orders'.\n${fullGrantAdvice}`,
  }

  it.each([
    ['refuses a forbidden virtual host', 401, [{name: 'orders'}], refusal],
    ['refuses a virtual host that the API reports as missing to this user', 404, [{name: 'orders'}], refusal],
    ['lists nothing in a missing virtual host', 404, [], {exitCode: 0}],
    ['lists nothing in an empty virtual host', 200, undefined, {exitCode: 0}],
  ])('%s', async (_, status, vhosts, outcome) => {
    mockOverview()
    management()
      .get('/api/whoami')
      .optionally()
      .reply(200, {name: 'guest', tags: ['monitoring']})
    const api = management()
      .get(`${path}/orders`)
      .reply(status, status === 200 ? [] : {reason: 'Not Found'})
    if (status !== 200) api.get(path).reply(200, [])
    api
      .get('/api/exchanges/orders/amq.default')
      .query(true)
      .reply(status, {reason: 'User not authorised to access virtual host'})
    const lookups = management().persist()
    lookups
      .get('/api/vhosts')
      .query(true)
      .optionally()
      .reply(200, vhosts ?? [{name: 'orders'}])
    lookups.get('/api/vhosts/orders').query(true).optionally().reply(status, {})
    lookups
      .get('/api/exchanges')
      .query(true)
      .optionally()
      .reply(200, [{vhost: 'orders'}])
    expect(await run(command, '-p', 'orders')).toMatchObject(outcome)
  })
})
