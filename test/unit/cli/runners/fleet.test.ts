import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import nock from 'nock'
import {afterAll, describe, expect, it} from 'vitest'

import {notFound} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {runAs, withStreams} from '../../../helpers/run.ts'

mockNetwork()

const directory = mkdtempSync(join(tmpdir(), 'fleet-'))
afterAll(() => rmSync(directory, {recursive: true}))
const config = join(directory, 'config.toml')
const profile = (name: string, host: string, user: string) =>
  `[${name}]\nurl = "http://${host}:15672"\nusername = "${user}"\npassword = "s3cret-${user}"\n`
writeFileSync(
  config,
  profile('prod-eu', 'mq', 'eu') + profile('prod-us', 'two', 'us') + profile('staging', 'blue', 'stage'),
  {mode: 0o600},
)

const run = (...argv: string[]) => runAs('rmqctl', {RMQCTL_CONFIG: config}, ...argv)

/** Mocks a request for virtual hosts with the credentials of this user. */
const serve = (host: string, user: string, names: string[], status = 200) =>
  nock(`http://${host}:15672`)
    .get('/api/vhosts')
    .query(true)
    .basicAuth({user, pass: `s3cret-${user}`})
    .reply(status, status === 200 ? names.map((name) => ({name})) : {error: 'x', reason: 'busy'}, {vary: 'origin'})

describe('--profile with a pattern', () => {
  it('merges the lists of all clusters', async () => {
    serve('mq', 'eu', ['b', 'a'])
    serve('two', 'us', ['c'])
    expect(await run('--profile', 'prod-*', 'list_vhosts', '--sort', 'name', '--reverse', '--limit', '2')).toEqual({
      exitCode: 0,
      stdout: 'profile\tname\nprod-us\tc\nprod-eu\tb\n',
      stderr: '',
    })
  })

  it('never sends the credentials of one cluster to another, nor those from the environment', async () => {
    serve('mq', 'eu', ['a'])
    serve('two', 'us', ['a'])
    const foreign = {RMQCTL_URL: 'http://localhost:15672', RMQCTL_USERNAME: 'x', RMQCTL_PASSWORD: 's3cret-x'}
    const env = {RMQCTL_CONFIG: config, RMQCTL_PROFILE: 'prod-*,!staging', ...foreign}
    expect((await runAs('rmqctl', env, 'list_vhosts')).exitCode).toBe(0)
  })

  it('continues if a cluster fails, names it, and exits with 3', async () => {
    serve('mq', 'eu', [], 500)
    serve('two', 'us', ['c'])
    expect(await run('--profile', 'prod-*', 'list_vhosts', '--formatter', 'json')).toEqual({
      exitCode: 3,
      stdout: '[\n{"profile":"prod-us","name":"c"}\n]\n',
      stderr: expect.stringMatching(/^prod-eu: .*busy.*\nError: 1 of 2 clusters failed: prod-eu\.\n$/),
    })
  })

  it.each([
    ['delete_vhost', 'a'],
    ['reset_stats_db', '--all'],
  ])('changes nothing without --yes: %s', async (...argv) => {
    expect(await run('--profile', '!staging', ...argv)).toEqual({
      exitCode: 2,
      stdout: '',
      stderr: 'Error: nothing was changed: this would change prod-eu, prod-us. Add --yes to confirm.\n',
    })
  })

  it('gives all clusters the same standard input', async () => {
    const requests = ['mq', 'two'].map((host) =>
      nock(`http://${host}:15672`)
        .defaultReplyHeaders({vary: 'origin'})
        .get('/api/users/alice')
        .reply(404, notFound)
        .put('/api/users/alice', {password: 's3cret-new', tags: ''})
        .reply(201),
    )
    const {runAs} = withStreams({stdin: 's3cret-new\n'})
    const {exitCode} = await runAs(
      'rmqctl',
      {RMQCTL_CONFIG: config},
      '--profile',
      'prod-*',
      '--yes',
      'add_user',
      'alice',
    )
    expect(exitCode).toBe(0)
    for (const request of requests) request.done()
  })

  it('lists what --match selects on each cluster, and changes it with --yes', async () => {
    const argv = ['--profile', 'prod-*', '-q', 'delete_vhost', '--match', '^tmp']
    const queues = () =>
      ['mq', 'two'].map((host) => nock(`http://${host}:15672`).get('/api/queues').query(true).reply(200, []))
    const serveBoth = () => [serve('mq', 'eu', ['tmp', 'a']), serve('two', 'us', ['tmp'])]
    serveBoth()
    queues()
    const {stdout, ...outcome} = await run(...argv)
    expect(stdout.match(/^prod-.*:\n1 virtual host matches:$/gm)).toHaveLength(2)
    const advice = 'Nothing was deleted. Add --yes to delete it.\n'
    expect(outcome).toEqual({exitCode: 2, stderr: `prod-eu: ${advice}prod-us: ${advice}`})
    serveBoth()
    for (const host of ['mq', 'two']) nock(`http://${host}:15672`).delete('/api/vhosts/tmp').reply(204)
    const done = '1 virtual host was deleted.\n'
    expect(await run(...argv, '--yes')).toEqual({
      exitCode: 0,
      stdout: `prod-eu:\n${done}prod-us:\n${done}`,
      stderr: '',
    })
  })

  it.each([
    [
      ['--profile', 'nosuch*', 'list_vhosts'],
      78,
      "No profile matches 'nosuch*': available profiles are prod-eu, prod-us, staging.",
    ],
    [['--profile', '!prod-EU', '--yes', 'add_vhost', 'a'], 78, "No profile matches 'prod-EU'"],
    [['--profile', 'prod-*', '--url', 'http://mq:15672', 'list_vhosts'], 64, '--url applies to one cluster'],
    [['--profile', 'prod-*', 'top'], 64, 'top works with one cluster at a time, because it is a full-screen view'],
    [['--profile', 'prod-*', 'config', 'show'], 64, 'because it does not contact a broker'],
    [['--profile', 'prod-*', 'export_definitions', 'all.json'], 64, 'all.json can hold the output of only one cluster'],
    [
      ['--profile', 'prod-*', 'apply', 'a.yaml', '--yes', '--undo-file', 'u.yaml'],
      64,
      '--undo-file applies to one cluster',
    ],
  ])('refuses %j', async (argv, exitCode, reason) => {
    expect(await run(...argv)).toMatchObject({exitCode, stderr: expect.stringContaining(reason)})
  })

  it('is not a pattern if it is one plain name', async () => {
    serve('mq', 'eu', ['a'])
    expect(await run('--profile', 'prod-eu', '-q', 'list_vhosts')).toMatchObject({exitCode: 0, stdout: 'name\na\n'})
  })
})
