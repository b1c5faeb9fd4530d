import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../helpers/clock.ts'
import {fullAccess, toHashFields} from '../../helpers/fake_directory.ts'
import {createMigrationShovel, mockClusters, recordWrites, runMigrate} from '../../helpers/migration.ts'
import {mockNetwork} from '../../helpers/network.ts'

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
    '/api/permissions/%2F/guest': grants[0],
    '/api/vhosts/%2F/permissions': grants,
  }
}

const permitted = createCluster({})
const denied = createCluster({hasPermissions: false})
const linked = {'/api/parameters': [createMigrationShovel('a', 'new')]}

const refuseUsers = (request: string) => (/ PUT \/users\/rmqctl-user-/.test(request) ? 403 : undefined)

describe('a migration by an administrator who cannot get permissions in the virtual host', () => {
  it.each([
    ['switch --all --rollback', "the shovels in vhost '/' cannot be checked", permitted, {...denied, ...linked}],
    ['finish', "on the old cluster, user 'guest' lacks", denied, {...permitted, ...linked}],
    ['finish', 'set_permissions --url http://blue:15672 -p / guest', denied, {...permitted, ...linked}],
    ['finish', "on the new cluster, user 'guest' lacks", permitted, {...denied, ...linked}],
  ])('refuses to %s before any change: %s', async (command, reason, blue, green) => {
    mockClusters({blue, green})
    const writes = recordWrites(refuseUsers)
    const {exitCode, stderr} = await runMigrate(...command.split(' '))
    expect(stderr).toContain(reason)
    expect([exitCode, writes.size]).toEqual([77, 0])
  })

  it('says in a dry run that it cannot check the shovels', async () => {
    mockClusters({blue: permitted, green: {...denied, ...linked}})
    const writes = recordWrites()
    const {exitCode, stderr} = await runMigrate('switch', '--all', '--rollback', '--dry-run')
    expect(stderr).toContain("the shovels in vhost '/' cannot be checked")
    expect([exitCode, writes.size]).toEqual([0, 0])
  })

  it.each([
    ['it creates the virtual host', denied, {...denied, '/api/vhosts': []}],
    ['permissions are copied from the old cluster', permitted, denied],
    ['only the old cluster lacks permissions', denied, permitted],
    ['both lack them', denied, denied],
  ])('can start if %s', async (_, blue, green) => {
    mockClusters({blue, green})
    expect(await runMigrate('start', '--dry-run')).toMatchObject({exitCode: 0})
  })

  it('reports a hidden shovel as neither failed nor running', async () => {
    mockClusters({blue: createCluster({messages: 5}), green: {...denied, ...linked}})
    recordWrites(refuseUsers)
    const {stdout, stderr} = await runMigrate('status', '--formatter', 'json')
    expect(JSON.parse(stdout).blocked_transfers).toMatchObject([{vhost: '/', name: 'a', state: 'unknown'}])
    expect(stderr).toContain('cannot be checked')
    expect(stderr).not.toContain('not being forwarded')
  })
})
