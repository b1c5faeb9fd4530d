import {mkdirSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import nock from 'nock'
import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import {omitClusterVariables, resolveCluster} from '../../../src/config/clusters.ts'
import {CredentialResolver} from '../../../src/config/credentials.ts'
import {createFlagLayer, settingSpecs} from '../../../src/config/layers.ts'
import {resolveSettings} from '../../../src/config/resolve.ts'
import {findUrls, type UrlSource} from '../../../src/config/target.ts'
import {createSshTunnel} from '../../../src/config/tunnels/ssh.ts'
import {clock} from '../../../src/lib/clock.ts'
import {useConfigFile} from '../../helpers/config_file.ts'
import {createTestContext} from '../../helpers/context.ts'
import {origin} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {runProcess} from '../../helpers/process.ts'
import {createRecordedContext} from '../../helpers/recorded_context.ts'
import {runAs, withStreams} from '../../helpers/run.ts'
import {writeTemporaryFile} from '../../helpers/stub_broker.ts'

mockNetwork()

const config = useConfigFile()
const env = {RMQCTL_CONFIG: config.file}
beforeEach(() => config.write(''))

it('an unreadable default file does not select localhost', async () => {
  const home = dirname(writeTemporaryFile('empty', ''))
  mkdirSync(join(home, 'rmqctl/config.toml'), {recursive: true})
  await expect(resolveSettings({}, createTestContext({XDG_CONFIG_HOME: home}))).rejects.toThrow('cannot be read')
})

it('shell completion opens no tunnel', async () => {
  await expect(resolveSettings({ssh: 'bastion'}, createTestContext(env), true)).rejects.toThrow(
    'not opened during shell completion',
  )
})

it('a terminal is warned if RMQCTL_URL overrides RMQCTL_PROFILE', async () => {
  config.write('[staging]\nurl = "http://blue"\n')
  const {context, readOutput} = createRecordedContext({
    isTTY: true,
    env: {...env, RMQCTL_PROFILE: 'staging', RMQCTL_URL: 'http://green'},
  })
  await resolveSettings({}, context)
  expect(readOutput()).toContain('RMQCTL_URL takes precedence')
})

it('a second cluster does not get the password of the environment', async () => {
  const {
    targets: [target],
  } = await resolveCluster('http://green', {}, createTestContext({...env, RMQCTL_PASSWORD: 's3cret'}))
  expect(await target?.login.getCredentials()).toMatchObject({password: 'guest'})
})

it('a second cluster gets exactly the general settings of the environment', () => {
  for (const [key, {scope}] of Object.entries(settingSpecs)) {
    const variable = `RMQCTL_${key.toUpperCase()}`
    const isolated = omitClusterVariables(createTestContext({[variable]: '1'}))
    expect(variable in isolated.env, variable).toBe(scope === 'general')
  }
})

it('config add does not test a new profile with the headers of the environment', async () => {
  nock(origin, {badheaders: ['x-key']})
    .get('/api/whoami')
    .reply(200, {name: 'alice', tags: []})
  const {stdout} = await withStreams({stdout: {isTTY: true}}).runAs(
    'rmqctl',
    {...env, RMQCTL_HTTP_HEADER: 'x-key: s3cret'},
    'config',
    'add',
    'eu',
    `url=${origin}`,
  )
  expect(stdout).toContain('as "alice"')
})

it('a named user does not get the password of the default Secret', async () => {
  const layers = [createFlagLayer({kubernetes: 'mq/mq', username: 'alice'})]
  const [url] = findUrls(layers)
  const selected = await new CredentialResolver(createTestContext()).select(layers, url as UrlSource)
  expect(selected).toMatchObject({username: {value: 'alice'}})
  expect(selected).not.toHaveProperty('secret')
})

it('an SSH tunnel encrypts the way only to the bastion itself', async () => {
  const tunnel = await createSshTunnel(
    createTestContext(),
    {value: 'bastion', source: '--ssh', layer: createFlagLayer({})},
    [],
    undefined,
  )
  expect([origin, 'http://mq'].map((url) => tunnel.protects(new URL(url)))).toEqual([true, false])
})

it.skipIf(process.platform === 'win32')(
  'a command runs in the pod of its node, and in none if that is ambiguous',
  async () => {
    const items = ['mq-0', 'mq-1'].map((name) => ({metadata: {name}, spec: {containers: []}}))
    const kubectl = join(config.directory, 'kubectl')
    writeFileSync(kubectl, `#!/bin/sh\necho '${JSON.stringify({spec: {selector: {app: 'mq'}}, items})}'\n`, {
      mode: 0o755,
    })
    const runInPod = (...flags: string[]) =>
      runAs(
        'rmqctl',
        {PATH: config.directory},
        'reset',
        '--kubernetes',
        'mq/mq',
        '--kube-context',
        'a',
        '--dry-run',
        ...flags,
      )
    expect((await runInPod('-n', 'rabbit@mq-1')).stdout).toContain('exec --stdin mq-1 ')
    expect((await runInPod()).stderr).toContain('select a node with --node')
  },
)

it('config add does not overwrite a profile that appears while it waits for the lock', async () => {
  mkdirSync(`${config.file}.lock`)
  const other = '[eu]\nurl = "http://blue"\n'
  const sleep = vi.spyOn(clock, 'sleep').mockImplementation(async () => config.write(other))
  onTestFinished(() => sleep.mockRestore())
  expect(await config.run('add', 'eu', 'url=http://green')).toMatchObject({exitCode: 65})
  expect(config.read()).toBe(other)
})

it('each URL has its own login, also if only its host differs', async () => {
  const {context} = createRecordedContext({isTTY: true, env})
  const {targets} = await resolveSettings({url: ['http://alice@blue', 'http://alice@green']}, context)
  expect(targets[0]?.login).not.toBe(targets[1]?.login)
})

it('a TLS server name is refused for a URL without TLS', async () => {
  await expect(resolveSettings({'tls-server-name': 'mq'}, createTestContext(env))).rejects.toThrow(
    'requires an https:// URL',
  )
})

it('a terminal is warned of a password that is sent without encryption', async () => {
  nock('http://mq:15672').get('/api/users').query(true).reply(200, [])
  expect((await withStreams({stderr: {isTTY: true}}).run('list_users', '--url', 'http://mq:15672')).stderr).toContain(
    'without encryption',
  )
})

describe('a profile', () => {
  const production = {...env, RMQCTL_URL: 'http://green', RMQCTL_PASSWORD: 's3cret'}
  const resolveProfile = (text: string, variables: NodeJS.ProcessEnv = production, flags = {}) => {
    config.write(`[staging]\n${text}\n`)
    return resolveSettings({profile: ['staging'], ...flags}, createTestContext(variables))
  }

  it.each(['url = "http://localhost:15672"', 'ssh = "bastion"'])(
    'with %s inherits neither the URL nor the password of the environment',
    async (text) => {
      const {
        targets: [target],
      } = await resolveProfile(text)
      expect(target?.url.origin).toBe(origin)
      expect(await target?.login.getCredentials()).toMatchObject({password: 'guest'})
    },
  )

  it('with via does not inherit the URL of the environment', async () => {
    await expect(resolveProfile('via = "sudo"')).rejects.toThrow('does not inherit')
  })

  it('for localhost is not sent through a tunnel', async () => {
    await expect(resolveProfile(`url = "${origin}"`, env, {ssh: 'bastion'})).rejects.toThrow('another broker')
  })

  it('cannot be added twice, not even in a dry run', async () => {
    config.write('[eu]\n')
    expect(await config.run('add', 'eu', 'vhost=a', '--dry-run')).toMatchObject({exitCode: 65})
  })
})

it.skipIf(process.platform === 'win32')('the stderr of a password command stays out of a log', async () => {
  config.write(
    `[default]\nurl = "http://127.0.0.1:1"\npassword_command = ["/bin/sh", "-c", "echo s3cret >&2; exit 1"]\n`,
  )
  const {stderr} = await runProcess(['list_users'], {env})
  expect(stderr).toContain('failed (exit code 1)')
  expect(stderr).not.toContain('s3cret')
})
