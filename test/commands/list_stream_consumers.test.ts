import {describe, expect, it} from 'vitest'

import {management, mockOverview, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const get = (columns?: string) =>
  management()
    .get(/^\/api\/stream\/consumers/)
    .query(columns ? {columns: `connection_details.name,subscription_id,${columns},queue.vhost`} : true)
const consumer = {
  connection_details: {name: '127.0.0.1:9999 -> 127.0.0.1:5552', node: 'rabbit@one'},
  queue: {name: 's ä', vhost: 'orders'},
  subscription_id: 10,
  consumed: 3,
  offset: 1,
  offset_lag: 2,
  credits: 9,
  active: true,
  activity_status: 'up',
  properties: {name: 'g'},
}
const other = {...consumer, subscription_id: 9, properties: {}}
const argv = ['list_stream_consumers', '-p', 'orders', '--formatter', 'json']

describe('list_stream_consumers', () => {
  for (const [version, rows, stderr] of [
    [
      '3.10.8',
      [
        '{"connection_pid":"<rabbit@one>","subscription_id":9,"stream":"s ä","messages_consumed":3,"offset":1,"offset_lag":2,"credits":9,"properties":{}}',
        '{"connection_pid":"<rabbit@one>","subscription_id":10,"stream":"s ä","messages_consumed":3,"offset":1,"offset_lag":2,"credits":9,"properties":{"name":"g"}}',
      ],
      '',
    ],
    [
      '4.3.6',
      [
        '{"subscription_id":9,"stream":"s ä","messages_consumed":3,"offset":1,"offset_lag":2,"credits":9,"active":true,"activity_status":"up","properties":{}}',
        '{"subscription_id":10,"stream":"s ä","messages_consumed":3,"offset":1,"offset_lag":2,"credits":9,"active":true,"activity_status":"up","properties":{"name":"g"}}',
      ],
      '',
    ],
  ] as const) {
    it(`prints the columns of ${version} for the virtual host`, async () => {
      mockOverview(version)
      get().reply(200, [{...consumer, queue: {name: 'x', vhost: '/'}}, consumer, other])
      expect(await run(...argv)).toEqual({exitCode: 0, stdout: `[\n${rows.join('\n,')}\n]\n`, stderr})
    })
  }

  it('requests only the columns that it prints', async () => {
    get('queue.name,connection_details.node').reply(200, [consumer])
    expect(await run(...argv, 'stream', 'node')).toMatchObject({
      stdout: '[\n{"stream":"s ä","node":"rabbit@one"}\n]\n',
    })
  })

  for (const vhost of [specialChars.name, '', '..', 'nosuch']) {
    it(`finds no consumers in the virtual host ${JSON.stringify(vhost)}`, async () => {
      get('queue.name').reply(200, [consumer])
      management()
        .get(/^\/api\/vhosts/)
        .query(true)
        .reply(200, [{name: vhost}])
      mockWhoami(['administrator'])
      expect(await run('list_stream_consumers', '-p', vhost, 'stream')).toEqual({
        exitCode: 0,
        stdout: 'Listing stream consumers ...\n',
        stderr: '',
      })
    })
  }

  for (const [status, exitCode] of [
    [404, 69],
    [401, 77],
  ] as const) {
    it(`exits with ${exitCode} when the broker returns ${status}`, async () => {
      get('queue.name').twice().reply(status, notFound)
      expect(await run(...argv, 'stream')).toMatchObject({exitCode, stdout: ''})
    })
  }

  it('refuses an unknown column before any request', async () => {
    expect(await run(...argv, 'nosuch')).toMatchObject({exitCode: 64, stdout: ''})
  })
})
