import {hostname, networkInterfaces} from 'node:os'

import nock from 'nock'
import {describe, expect, it} from 'vitest'

import type {ConnectionFlags} from '../../../src/config/layers.ts'
import {resolveSettings} from '../../../src/config/resolve.ts'
import {createTestContext} from '../../helpers/context.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {runAs} from '../../helpers/run.ts'

mockNetwork()
const run = (env: NodeJS.ProcessEnv, line: string) => runAs('rmqctl', env, ...line.split(' '))
const password = {RMQCTL_USERNAME: 'alice', RMQCTL_PASSWORD: 's3cret'}
const stderr =
  'Error: --node without a URL would send the credentials to mq1 unencrypted: set RMQCTL_URL=https://mq1:15671, or RMQCTL_URL=http://mq1:15672 if the broker has no TLS.\n'

describe('--node with another host and no URL', () => {
  it.each([password, {RMQCTL_USERNAME: 'alice'}, {RMQCTL_TOKEN: 's3cret'}, {RMQCTL_HTTP_HEADER: 'X-Key: s3cret'}])(
    'sends no request with %j',
    async (env) => {
      expect(await run(env, '-n rabbit@mq1 list_users')).toEqual({exitCode: 78, stdout: '', stderr})
    },
  )

  it.each(['list_users', 'list_users --via-always', 'stop_app'])(
    'hands %s to --via without a request',
    async (line) => {
      const outcome = await run(password, `-n rabbit@mq1 --via /no/such/program ${line}`)
      expect(outcome.stderr).toContain('there is no such program')
      expect(outcome.stderr).not.toContain('Error: --node')
    },
  )

  it('sends no request for a command that --via cannot run', async () => {
    expect(await run(password, '-n rabbit@mq1 --via /no/such/program dump')).toMatchObject({exitCode: 78, stderr})
  })

  it('still tries the default login', async () => {
    const api = nock('http://mq1:15672')
      .get(/^\/api\//)
      .basicAuth({user: 'guest', pass: 'guest'})
    api.reply(401, {error: 'not_authorised', reason: 'Login failed'})
    expect(await run({}, '-n rabbit@mq1 list_users')).toMatchObject({exitCode: 77})
  })
})

describe('--node with a password', () => {
  const ownAddresses = Object.values(networkInterfaces())
    .flat()
    .flatMap((each) => (each?.family === 'IPv4' ? [each.address] : []))

  it.each<ConnectionFlags>([
    ...['rabbit', 'rabbit@localhost', `rabbit@${hostname().toUpperCase()}`].map((node) => ({node})),
    ...ownAddresses.map((address) => ({node: `rabbit@${address}`})),
    {node: 'rabbit@mq1', url: ['http://mq1:15672']},
    {node: 'rabbit@mq1', insecure: true},
    {node: 'rabbit@mq1', ssh: 'bastion'},
    {node: 'rabbit@mq1', proxy: 'socks5://localhost:1080'},
  ])('logs in with %j', async (flags) => {
    const {targets} = await resolveSettings(flags, createTestContext({HOME: '/nonexistent', ...password}))
    expect(await targets[0]?.login.getCredentials()).toMatchObject({username: 'alice', password: 's3cret'})
  })
})
