import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {
  interceptGrantRemoval,
  management,
  mockVhostCreationChecks,
  mockWhoami,
  notFound,
  specialChars,
} from '../helpers/management.ts'
import {run, runAs} from '../helpers/run.ts'

const getVhost = (vhost = 'orders') => management().get(`/api/vhosts/${vhost}`).query({disable_stats: 'true'})
const post = (body?: object) => management().post('/api/definitions', body as undefined)
const deletePermissions = () => interceptGrantRemoval('orders')
const banner = 'Adding vhost "orders" ...\n'

const typed = (type: string) => ({metadata: {default_queue_type: type}})

/** Expects the import of a vhost that does not exist. */
function expectCreation(fields: object = {}, {name, segment} = {name: 'orders', segment: 'orders'}) {
  getVhost(segment).reply(404, notFound)
  post({vhosts: [{name, description: '', tags: [], metadata: {}, ...fields}]}).reply(204)
  getVhost(segment).reply(200, {name})
}

const runAsRabbitmqctl = (...argv: string[]) => runAs('rabbitmqctl', {}, ...argv)

describe('add_vhost', () => {
  testAction({
    argv: ['add_vhost', 'orders'],
    banner: 'Adding vhost "orders" ...',
    firstRequest: () => {
      mockWhoami(['administrator'])
      return getVhost()
    },
    arrange: () => expectCreation(),
  })

  for (const [argv, metadata] of [
    [['-d', 'Order intake'], {description: 'Order intake'}],
    [['--description', 'a', '--tags', 'eu,prod'], {description: 'a', tags: ['eu', 'prod']}],
    [['--description=--quiet', '--tags=-t'], {description: '--quiet', tags: ['-t']}],
    [['--default-queue-type', 'quorum'], typed('quorum')],
    [['--default-queue-type', 'stream'], typed('stream')],
    [['--default-queue-type', 'classic'], typed('classic')],
  ] as const) {
    it(`stores ${argv.join(' ')}`, async () => {
      expectCreation(metadata)
      expect(await run('add_vhost', 'orders', ...argv)).toEqual({exitCode: 0, stdout: banner, stderr: ''})
    })
  }

  it('encodes special characters in the name', async () => {
    expectCreation({}, specialChars)
    expect(await run('add_vhost', specialChars.name)).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('does not change a vhost that exists', async () => {
    getVhost().reply(200, {name: 'orders'})
    mockWhoami(['administrator'])
    expect(await run('add_vhost', 'orders', '--tags', 'a')).toEqual({exitCode: 0, stdout: banner, stderr: ''})
  })

  it.each([
    ['rabbitmqctl', {}],
    ['rmqctl', {RMQCTL_KEEP_CREATOR_PERMISSIONS: 'false'}],
  ])("removes the creator's permissions as %s with %j", async (tool, env) => {
    expectCreation()
    mockVhostCreationChecks()
    deletePermissions().reply(204)
    expect(await runAs(tool, env, 'add_vhost', 'orders')).toEqual({exitCode: 0, stdout: banner, stderr: ''})
  })

  it('removes its permissions only after an import whose response was lost has granted them', async () => {
    getVhost().reply(404, notFound)
    mockVhostCreationChecks()
    post().reply(502, 'Bad Gateway')
    const grant = {user: 'guest', vhost: 'orders', configure: '.*', write: '.*', read: '.*'}
    for (const grants of [[], [grant]]) {
      management()
        .get('/api/vhosts')
        .query(true)
        .reply(200, [{name: 'orders'}])
      management().get('/api/permissions').reply(200, grants)
    }
    getVhost().times(2).reply(200, {name: 'orders'})
    deletePermissions().reply(204)
    expect(await runAsRabbitmqctl('add_vhost', 'orders', '--retries', '1')).toEqual({
      exitCode: 0,
      stdout: banner,
      stderr: '',
    })
  })

  for (const [status, end] of [
    [401, /DELETE \/api\/permissions\/orders\/guest \(401\): No\.\n$/],
    [500, /returned 500 for DELETE \/api\/permissions\/orders\/guest: No\.\n$/],
    [
      504,
      /returned 504 for DELETE \/api\/permissions\/orders\/guest: No\. DELETE \S+ was sent but got no response, .* Check list_vhosts before you retry\.\n$/,
    ],
  ] as const) {
    it(`reports that its permissions stay if their removal fails with ${status}`, async () => {
      expectCreation()
      mockVhostCreationChecks()
      deletePermissions().reply(status, {error: 'error', reason: 'No'})
      const outcome = await runAsRabbitmqctl('add_vhost', 'orders')
      expect(outcome).toMatchObject({exitCode: 3, stdout: banner})
      expect(outcome.stderr).toMatch(
        /^Error: virtual host 'orders' was created, but the permissions that the API gives the creator could not be removed: http/,
      )
      expect(outcome.stderr).toMatch(end)
    })
  }

  it('shows why the broker refuses', async () => {
    getVhost().twice().reply(404, notFound)
    mockVhostCreationChecks()
    post().reply(400, {error: 'bad_request', reason: '{case_clause,…}'})
    deletePermissions().reply(404, notFound)
    management().put('/api/vhosts/orders').reply(400, {error: 'bad_request', reason: 'Unsupported default queue type'})
    expect(await runAsRabbitmqctl('add_vhost', 'orders')).toEqual({
      exitCode: 65,
      stdout: banner,
      stderr:
        'Error: http://localhost:15672 returned 400 for PUT /api/vhosts/orders: Unsupported default queue type.\n',
    })
  })

  it('refuses an unknown default queue type before any request', async () => {
    const {exitCode, stdout, stderr} = await run('add_vhost', 'orders', '--default-queue-type', 'bogus')
    expect({exitCode, stdout}).toEqual({exitCode: 65, stdout: ''})
    expect(stderr).toMatch(
      /^Error: Bad argument: Default queue type must be one of: quorum, stream, classic\. Provided: bogus\nUsage: rmqctl add_vhost /,
    )
  })

  it('refuses an empty default queue type', async () => {
    const {exitCode, stderr} = await run('add_vhost', 'orders', '--default-queue-type', '')
    expect(exitCode).toBe(65)
    expect(stderr).toContain('Bad argument: Default queue type must not be an empty string\n')
  })
})
