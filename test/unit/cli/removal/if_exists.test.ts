import nock from 'nock'
import {describe, expect, it} from 'vitest'
import {confirmAbsence} from '../../../../src/cli/removal/if_exists.ts'
import {QueueNotFound} from '../../../../src/client/broker_errors.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {management, notFound, origin} from '../../../helpers/management.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'
import {manifest} from '../../../helpers/sources.ts'

mockNetwork()

const removals = Object.values(manifest.commands).filter(
  ({id, viaReason}) => /(^|:)((delete|clear|purge)_|remove$)/.test(id) && !viaReason,
)

describe('--if-exists', () => {
  it('is an option of every command that removes something', () => {
    expect(removals.map(({id}) => id)).toContain('delete_queue')
    expect(removals.filter(({flags}) => !flags['if-exists']?.isExtension).map(({id}) => id)).toEqual([])
  })

  it('is not available in compatibility mode', async () => {
    const {exitCode, stderr} = await runAs('rabbitmqctl', {}, 'delete_vhost', 'orders', '--if-exists')
    expect({exitCode, stderr}).toEqual({exitCode: 64, stderr: expect.stringContaining('Invalid options')})
  })

  it.each([
    [401, 77],
    [500, 69],
  ])('does not hide the status %i', async (status, exitCode) => {
    management().delete('/api/users/app').reply(status, {error: 'failed', reason: 'no'})
    expect(await run('-q', 'delete_user', 'app', '--if-exists')).toMatchObject({exitCode, stdout: ''})
  })

  it('does not mistake the 404 of a reverse proxy for a missing object', async () => {
    nock(origin)
      .delete('/api/users/app')
      .reply(404, 'Not Found')
      .get('/api/overview')
      .query(true)
      .reply(404, 'Not Found')
    expect(await run('delete_user', 'app', '--if-exists')).toMatchObject({exitCode: 69})
  })

  it("is not passed to the node's CLI tool", async () => {
    management().delete('/api/users/app').reply(404, notFound)
    expect(await run('delete_user', 'app', '--if-exists', '--via', 'echo')).toEqual({
      exitCode: 0,
      stdout: 'Deleting user "app" ...\nSkipped: it does not exist.\n',
      stderr: '',
    })
  })

  it('cannot be combined with delete_queue --force', async () => {
    expect(await run('delete_queue', 'jobs', '--if-exists', '--force')).toMatchObject({
      exitCode: 64,
      stderr: expect.stringMatching(/^Error.*--if-exists/),
    })
  })
})

it('--if-exists does not take a hidden virtual host for a missing object', async () => {
  new FakeDirectory().responses
    .set('/whoami', {name: 'guest', tags: ['management']})
    .set('/exchanges/amq.default', undefined)
  await expect(confirmAbsence(connectToMock(), new QueueNotFound('q'), '/')).rejects.toThrow('has no access')
})
