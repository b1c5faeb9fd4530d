import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../helpers/clock.js'
import {fullAccess, toHashFields} from '../../helpers/fake_directory.js'
import {createMigrationShovel, mockClusters, recordWrites, runMigrate} from '../../helpers/migration.js'
import {mockNetwork} from '../../helpers/network.js'
import {runAs} from '../../helpers/run.js'

mockNetwork()
beforeEach(() => void useFakeClock())

function createCluster({hasPermissions = true, messages = 0}) {
  const queues = [{vhost: '/', name: 'a', type: 'classic', durable: true, auto_delete: false, arguments: {}, messages}]
  const grants = hasPermissions ? [{vhost: '/', user: 'guest', ...fullAccess}] : []
  return {
    '/api/vhosts': [{name: '/'}],
    '/api/queues': queues,
    '/api/queues/%2F': queues,
    '/api/users': [{name: 'guest', tags: ['administrator'], limits: {}, ...toHashFields('guest')}],
    '/api/permissions': grants,
    ...(hasPermissions && {'/api/permissions/%2F/guest': grants[0]}),
    '/api/vhosts/%2F/permissions': grants,
  }
}

const permitted = createCluster({})
const denied = createCluster({hasPermissions: false})
const linked = {'/api/parameters': [createMigrationShovel('a', 'new')]}

describe('a migration by an administrator without permissions in the virtual host', () => {
  it.each([
    ['start', 'To grant them, run: rmqctl set_permissions --url http://green:15672 -p / guest', denied, denied],
    ['switch --all --rollback', 'to see whether its shovels run', permitted, {...denied, ...linked}],
    ['finish', 'on the old cluster, to delete', denied, {...permitted, ...linked}],
    ['finish', 'set_permissions --url http://blue:15672 -p / guest', denied, {...permitted, ...linked}],
    ['finish', 'on the new cluster, to delete', permitted, {...denied, ...linked}],
  ])('refuses to %s before any change: %s', async (command, reason, blue, green) => {
    mockClusters({blue, green})
    const writes = recordWrites()
    const {exitCode, stderr} = await runMigrate(...command.split(' '))
    expect(stderr).toContain(reason)
    expect([exitCode, writes.size]).toEqual([77, 0])
  })

  it('refuses to start in a new virtual host if keep_creator_permissions is false', async () => {
    mockClusters({blue: denied, green: {...denied, '/api/vhosts': []}})
    const writes = recordWrites()
    const clusters = ['--from', 'http://guest:s3cret@blue:15672', '--to', 'http://guest:s3cret@green:15672']
    const env = {RMQCTL_KEEP_CREATOR_PERMISSIONS: 'false'}
    const {exitCode, stderr} = await runAs('rmqctl', env, 'migrate', 'start', ...clusters)
    expect(stderr).toContain('RMQCTL_KEEP_CREATOR_PERMISSIONS')
    expect([exitCode, writes.size]).toEqual([77, 0])
  })

  it.each([
    ['it creates the virtual host', denied, {...denied, '/api/vhosts': []}],
    ['permissions are copied from the old cluster', permitted, denied],
    ['only the old cluster lacks permissions', denied, permitted],
  ])('can start if %s', async (_, blue, green) => {
    mockClusters({blue, green})
    expect(await runMigrate('start', '--dry-run')).toMatchObject({exitCode: 0})
  })

  it('reports a hidden shovel as neither failed nor running', async () => {
    mockClusters({blue: createCluster({messages: 5}), green: {...denied, ...linked}})
    const {stdout, stderr} = await runMigrate('status', '--formatter', 'json')
    expect(JSON.parse(stdout).blocked_transfers).toMatchObject([{vhost: '/', name: 'a', state: 'unknown'}])
    expect(stderr).toContain('cannot be checked')
    expect(stderr).not.toContain('not being forwarded')
  })
})
