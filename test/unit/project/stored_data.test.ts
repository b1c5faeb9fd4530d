import {createHash} from 'node:crypto'
import {mkdirSync, readdirSync, rmSync, writeFileSync} from 'node:fs'
import {delimiter, join, resolve} from 'node:path'

import nock from 'nock'
import {beforeEach, describe, expect, inject, it, vi} from 'vitest'

import {readProfiles} from '../../../src/config/profiles.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {useConfigFile} from '../../helpers/config_file.ts'
import {createSilentContext} from '../../helpers/context.ts'
import {FakeCluster, type FakeNode} from '../../helpers/fake_cluster.ts'
import {toTokenResponse} from '../../helpers/issuer.ts'
import {management} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {runAs} from '../../helpers/run.ts'
import {locateSample, readSample} from '../../helpers/stored_samples.ts'

mockNetwork()
const config = useConfigFile()

describe('a configuration file of format version 1', () => {
  const password = 's3cret "ä" \\ #'
  const profiles = {
    prod: {
      url: ['https://mq1:15671', 'https://mq2:15671/rabbit'],
      endpoint_order: 'round-robin',
      username: 'alice',
      password,
      vhost: 'orders/eu',
      node: 'rabbit@mq1',
      http_header: ['X-Team: billing', 'X-Key: hunter2'],
      cacert: resolve('/etc/rmqctl/ca.pem'),
      cert: resolve('/etc/rmqctl/client.pem'),
      key: resolve('/etc/rmqctl/client.key'),
      key_passphrase: 'hunter2',
      tls_server_name: 'mq.example',
      timeout: 30,
      retries: 5,
      wait_for_statistics: true,
      keep_creator_permissions: true,
      allow_lockout: true,
      via: 'ssh {host} sudo {command}',
      via_always: true,
      via_secrets_in_argv: true,
    },
    lab: {
      url: ['http://localhost:15672'],
      username: 'bob',
      password,
      vhost: 'orders/eu',
      http_header: ['X-Team: billing'],
    },
    'eu.sso': {
      url: ['https://mq:15671'],
      oauth_issuer: 'https://sso.example',
      oauth_client_id: 'cli',
      oauth_client_secret: 's3cret',
      oauth_scope: 'openid rabbitmq',
      oauth_parameters: 'audience=rabbitmq',
      proxy: 'socks5://gateway:1080',
      insecure: true,
    },
    kubernetes: {
      kubernetes: 'messaging/mq',
      kube_context: 'prod',
      kube_cluster: 'https://kubernetes.example:6443',
      kube_service: 'mq-http',
      kube_secret: 'mq-admin:password',
    },
    bastion: {url: ['http://mq:15672'], ssh: 'alice@bastion:2222', username: 'alice', password_command: 'pass show mq'},
    file: {url: ['http://mq:15672'], username: 'alice', password_file: resolve('/etc/rmqctl/password.txt')},
    token: {url: ['http://mq:15672'], token: 's3cret-token'},
    vault: {url: ['http://mq:15672'], token_command: 'vault read mq'},
  }
  beforeEach(() => config.write(readSample('config.toml')))

  async function readSettings() {
    const read = await readProfiles({config: config.file}, createSilentContext())
    return Object.fromEntries(read.tables.keys().map((name) => [name, read.find({value: name, source: 'test'}).values]))
  }

  it('has every setting of every profile', async () => {
    expect(await readSettings()).toEqual(profiles)
  })

  it('sends requests with its current profile', async () => {
    management()
      .matchHeader('authorization', `Basic ${Buffer.from(`bob:${password}`).toString('base64')}`)
      .matchHeader('x-team', 'billing')
      .delete('/api/policies/orders%2Feu/expiry')
      .reply(204)
    expect(await runAs('rmqctl', {RMQCTL_CONFIG: config.file}, 'clear_policy', 'expiry')).toMatchObject({exitCode: 0})
  })

  it('keeps the other settings when one is edited', async () => {
    expect(await config.run('edit', 'lab', 'timeout=5')).toMatchObject({exitCode: 0})
    expect(await readSettings()).toEqual({...profiles, lab: {...profiles.lab, timeout: 5}})
  })
})

describe('a login of format version 1', () => {
  /** The address of both the broker and the issuer. */
  const origin = 'http://localhost:41517'
  const [sampleName = ''] = readdirSync(locateSample('tokens'))
  const sample = readSample(`tokens/${sampleName}`)
  const directory = join(config.directory, 'rmqctl/tokens')
  const withoutProfile = {RMQCTL_URL: origin, RMQCTL_OAUTH_ISSUER: origin, RMQCTL_OAUTH_CLIENT_ID: 'cli'}

  function store(name: string, msUntilRenewal: number): void {
    rmSync(directory, {recursive: true, force: true})
    mkdirSync(directory, {recursive: true, mode: 0o700})
    writeFileSync(join(directory, name), sample, {mode: 0o600})
    useFakeClock()
    vi.setSystemTime(JSON.parse(sample).renewAt - msUntilRenewal)
  }

  async function expectRequestWith(token: string, env: NodeJS.ProcessEnv): Promise<void> {
    nock(origin, {reqheaders: {authorization: `Bearer ${token}`}})
      .get('/api/users')
      .query(true)
      .reply(200, [{name: 'alice', tags: []}], {vary: 'origin'})
    expect(await runAs('rmqctl', {...env, XDG_STATE_HOME: config.directory}, 'list_users')).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('alice'),
    })
  }

  it('supplies its access token', async () => {
    store(sampleName, 60_000)
    await expectRequestWith('s3cret-access-first', withoutProfile)
  })

  it('is found for a profile', async () => {
    config.write(`[prod]\nurl = "${origin}"\noauth_issuer = "${origin}"\noauth_client_id = "cli"\n`)
    // Format version 1 derives this name from the path of the configuration file, so no sample can have it.
    const hash = createHash('sha256').update(JSON.stringify([config.file, 'prod']))
    store(`${hash.digest('hex').slice(0, 32)}.json`, 60_000)
    await expectRequestWith('s3cret-access-first', {RMQCTL_CONFIG: config.file, RMQCTL_PROFILE: 'prod'})
  })

  it('is renewed with its refresh token', async () => {
    store(sampleName, 0)
    nock(origin)
      .get('/.well-known/openid-configuration')
      .reply(200, {issuer: origin, token_endpoint: `${origin}/token`})
      .post('/token', {grant_type: 'refresh_token', refresh_token: 's3cret-refresh-first', client_id: 'cli'})
      .reply(200, toTokenResponse('second'))
    await expectRequestWith('s3cret-access-second', withoutProfile)
    expect(readdirSync(directory)).toEqual([sampleName])
  })
})

describe.skipIf(process.platform === 'win32')('a rolling restart of format version 1', () => {
  const {
    nodes: names,
    global_parameters: [journal],
    users: [checksumStore],
  } = JSON.parse(readSample('restart.json'))

  /** Runs the sample's command on a cluster with its leftovers, in which the second node has started again. */
  async function resume(msSinceStart: number) {
    useFakeClock({minSleepMs: 2000})
    vi.setSystemTime(journal.value.startedAt + msSinceStart)
    const cluster = new FakeCluster()
    for (const [index, node] of cluster.nodes.entries()) node.name = names[index]
    cluster.node = (host) => cluster.nodes.find(({name}) => name.endsWith(`@${host}`)) as FakeNode
    cluster.restart(cluster.node('mq2'), {startedAt: Date.now() - 10_000})
    cluster.globalParameters.set(journal.name, journal.value)
    cluster.users.set(checksumStore.name, checksumStore)
    // The journal has a hash of --exec, so the program must have the same name.
    const script = `#!/bin/sh\nexec '${cluster.program}' "rabbit@$1" restart\n`
    writeFileSync(join(config.directory, 'restart-node'), script, {mode: 0o755})
    const env = {
      PATH: [config.directory, inject('isolatedEnv').PATH].join(delimiter),
      RMQCTL_URL: 'http://mq1:15672,http://mq2:15672',
    }
    const {exitCode, stdout, stderr} = await runAs(
      'rmqctl',
      env,
      'rolling_restart',
      '--exec',
      'restart-node {host}',
      '--yes',
    )
    expect(exitCode, stdout + stderr).toBe(0)
    expect([...cluster.globalParameters.keys(), ...cluster.users.keys()]).toEqual([])
    return cluster.events
  }

  it('continues with the third node', async () => {
    expect(await resume(600_000)).toEqual(['restart mq3', 'rebalance'])
  })

  it('starts again after a day, with the node that it had reached', async () => {
    expect(await resume(25 * 3_600_000)).toEqual(['restart mq2', 'restart mq1', 'restart mq3', 'rebalance'])
  })
})
