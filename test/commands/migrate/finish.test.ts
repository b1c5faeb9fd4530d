import nock from 'nock'
import {describe, expect, it} from 'vitest'

import {createMigrationShovel, mockClusters, runMigrate} from '../../helpers/migration.js'

const connection = {
  type: 'network',
  vhost: '/',
  user: 'web',
  peer_host: '10.0.0.1',
  name: '10.0.0.1:5 -> 10.0.0.9:5672',
}

describe('migrate finish', () => {
  it.each([
    [
      'a queue that is active there',
      [createMigrationShovel('a', 'old')],
      {},
      "'a' in vhost '/' is still active on http://blue:15672: run migrate switch",
    ],
    [
      'a migration to a third cluster',
      [],
      {'/api/exchanges': [{vhost: 'web', name: 'rmqctl-migrate-a', type: 'fanout'}]},
      "vhost 'web' has migration exchanges only on http://blue:15672: check --to, select another virtual host with --vhost, or run migrate start again",
    ],
    [
      'a client',
      [createMigrationShovel('a', 'new')],
      {'/api/connections': [{...connection, user_provided_name: 'shop'}]},
      'shop (user web, 10.0.0.1:5) is still connected to http://blue:15672',
    ],
    [
      'an unrelated shovel',
      [createMigrationShovel('a', 'new')],
      {'/api/connections': [{...connection, user_provided_name: 'Shovel imports'}]},
      'Shovel imports (user web, 10.0.0.1:5) is still connected to http://blue:15672',
    ],
    [
      'a queue whose node is down',
      [createMigrationShovel('a', 'new')],
      {'/api/queues': [{vhost: '/', name: 'other', type: 'classic', state: 'down'}]},
      "on http://blue:15672, queue 'other' in vhost '/' is down, so it may still have messages",
    ],
    [
      'messages, also in a queue that is not connected',
      [createMigrationShovel('a', 'new')],
      {'/api/queues': [{vhost: '/', name: 'other', type: 'classic', messages: 1}]},
      "'other' in vhost '/' still has 1 message on http://blue:15672",
    ],
  ])('removes nothing while the old cluster has %s', async (_, parameters, blue, reason) => {
    mockClusters({blue, green: {'/api/parameters': parameters}})
    expect(await runMigrate('finish')).toMatchObject({exitCode: 2, stderr: `Error: nothing was removed: ${reason}.\n`})
  })
  it('removes nothing if a client connects while messages are counted', async () => {
    nock('http://blue:15672').get('/api/connections').query(true).reply(200, [], {vary: 'origin'})
    mockClusters({
      blue: {'/api/connections': [connection]},
      green: {'/api/parameters': [createMigrationShovel('a', 'new')]},
    })
    expect(await runMigrate('finish')).toMatchObject({
      exitCode: 2,
      stderr: 'Error: nothing was removed: user web (10.0.0.1:5) is still connected to http://blue:15672.\n',
    })
  })
})
