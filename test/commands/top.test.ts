import {describe, expect, it} from 'vitest'

import {management} from '../helpers/management.ts'
import {omittedQueues} from '../helpers/network.ts'
import {run} from '../helpers/run.ts'

const queue = {vhost: 'orders', name: 'invoices', type: 'quorum', state: 'running', messages_ready: 1234}

function broker(nodes?: object[], totals: object = {}) {
  const api = management()
  api
    .get('/api/overview')
    .query(({columns, lengths_incr}) => /^cluster_name,/.test(`${columns}`) && lengths_incr === '5')
    .reply(200, {cluster_name: 'prod', rabbitmq_version: '4.3.6', queue_totals: {messages_ready: 1234}, ...totals})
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

  it.each([
    ['the sum of the rows if they are all queues', 1, 9000, '1,234'],
    ['at least the sum of the rows', 2, 7, '1,234'],
    ["the broker's if there are other queues", 2, 9000, '9,000'],
  ])('shows a total that is %s', async (_, queues, ready, total) => {
    broker(undefined, {object_totals: {queues}, queue_totals: {messages_ready: ready}})
    expect((await run('top', '-p', 'orders')).stdout).toContain(` ${total} ready`)
  })

  it.each([
    ['without', {}, /\? connections . \? channels/],
    ['with', {consumers: 0}, /0 connections . 0 channels/],
  ])('counts the clients only if it sees all: %s the monitoring tag', async (_, consumers, text) => {
    broker(undefined, {object_totals: {queues: 1, connections: 0, channels: 0, ...consumers}})
    expect((await run('top', '-p', 'orders')).stdout).toMatch(text)
  })

  it.each([
    [120, '7 connections (120.0 new/s) '],
    [0, '7 connections (0.0 new/s) '],
  ])('shows that %d connections are opened per second', async (rate, text) => {
    const totals = {queues: 1, connections: 7, channels: 0, consumers: 0}
    broker(undefined, {object_totals: totals, churn_rates: {connection_created_details: {rate}}})
    expect((await run('top', '-p', 'orders')).stdout).toContain(text)
  })

  it('draws five minutes of the total', async () => {
    const samples = Array.from({length: 61}, (_, index) => ({sample: index < 28 ? 8 : 0}))
    broker(undefined, {queue_totals: {messages_details: {samples}}})
    expect((await run('top', '-p', 'orders')).stdout).toMatch(/[_▁]{8}[@█]{7} +5 min/)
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
