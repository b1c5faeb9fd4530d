import {describe, expect, it} from 'vitest'

import {management} from '../helpers/management.js'
import {omittedQueues} from '../helpers/network.js'
import {run} from '../helpers/run.js'

const queue = {vhost: 'orders', name: 'invoices', type: 'quorum', state: 'running', messages_ready: 1234}

function broker(nodes?: object[]) {
  const api = management()
  api
    .get('/api/overview')
    .query(({columns}) => /^cluster_name,/.test(`${columns}`))
    .reply(200, {cluster_name: 'prod', rabbitmq_version: '4.3.6', queue_totals: {messages_ready: 1234}})
  api
    .get('/api/nodes')
    .query(true)
    .reply(nodes ? 200 : 401, nodes ?? {error: 'not_authorized', reason: 'Not monitor user'})
  api
    .get('/api/queues/orders')
    .query((query) => !query.enable_queue_totals && query.sort === 'messages_ready' && query.sort_reverse === 'true')
    .reply(200, {items: [queue], filtered_count: 1})
  api
    .get('/api/queues/orders/invoices')
    .query(true)
    .reply(200, {
      consumers: 2,
      messages_details: {samples: [{sample: 8}, {sample: 0}]},
      message_stats: {publish_details: {rate: 12.44}},
    })
  return api
}

describe('top', () => {
  it('prints one frame in a pipe, also for a user who may not see the nodes', async () => {
    const api = broker()
    const {exitCode, stdout, stderr} = await run('top', '-p', 'orders')
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
    expect(stdout).toMatch(/^ prod . RabbitMQ 4\.3\.6 /)
    expect(stdout).toMatch(/^ orders +invoices +quorum +1,234 +12\.4 +2 +\S\S$/m)
    api.done()
  })

  it('shows the queues of a killed node first, as down', async () => {
    omittedQueues.push(queue, {vhost: 'orders', name: 'remote', type: 'classic', state: 'down'})
    broker([
      {name: 'rabbit@one', running: true},
      {name: 'rabbit@two', running: false},
    ])
    const {stdout} = await run('top', '-p', 'orders')
    expect(stdout.match(/^ orders +\S+ +\S+ +\S+/gm)?.map((row) => row.trim().split(/ +/))).toEqual([
      ['orders', 'remote', 'classic', 'down'],
      ['orders', 'invoices', 'quorum', '1,234'],
    ])
  })

  it('prints an object for each queue', async () => {
    broker()
    const {stdout} = await run('top', '-p', 'orders', '--formatter', 'json')
    expect(JSON.parse(stdout)).toEqual([
      {
        vhost: 'orders',
        name: 'invoices',
        type: 'quorum',
        messages_ready: 1234,
        messages_unacknowledged: '',
        consumers: 2,
        publish_rate: 12.44,
        deliver_rate: '',
      },
    ])
  })

  it('fails like any command if the broker refuses the first frame', async () => {
    management().get('/api/overview').query(true).reply(401, {error: 'not_authorized', reason: 'Login failed'})
    expect(await run('top')).toMatchObject({exitCode: 77, stdout: ''})
  })
})
