import {existsSync, rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'

import {stringify} from 'smol-toml'
import {afterAll, beforeEach, describe, expect, it} from 'vitest'

import {findSetting, type SettingKey, settingKeys} from '../../../src/config/layers.ts'
import {readLayers} from '../../../src/config/sources.ts'
import {useConfigFile} from '../../helpers/config_file.ts'
import {brokerHeaders} from '../../helpers/connections.ts'
import {createTestContext} from '../../helpers/context.ts'
import {runShared} from '../../helpers/process.ts'
import {findUnusedPort, Servers} from '../../helpers/servers.ts'

const config = useConfigFile()

/** In order of precedence. */
const sources = ['option', '--profile', 'variable', 'default profile'] as const
type Source = (typeof sources)[number]
const isAbove = (one: Source, other: Source) => sources.indexOf(one) < sources.indexOf(other)
const isProfile = (source: Source) => source.endsWith('profile')

async function isUsed(key: SettingKey, values: Partial<Record<Source, object>>): Promise<boolean> {
  config.write(stringify({named: values['--profile'] ?? {}, default: values['default profile'] ?? {}}))
  const flags = Object.entries(values.option ?? {}).map(([name, value]) => [name.replaceAll('_', '-'), value])
  const variables = Object.entries(values.variable ?? {}).map(([name, value]) => [
    name === 'node' ? 'RABBITMQ_NODENAME' : `RMQCTL_${name.toUpperCase()}`,
    `${value}`,
  ])
  const context = createTestContext(Object.fromEntries(variables))
  const layers = await readLayers({config: config.file, profile: ['named'], ...Object.fromEntries(flags)}, context)
  return findSetting(layers, key) !== undefined
}

// The settings of a tunnel also say where the broker is: see tunnels.test.ts.
describe.each(settingKeys.filter((key) => !/^(url|ssh|kube.*)$/.test(key)))('the setting %s', (key) => {
  const samples: Partial<Record<SettingKey, unknown>> = {
    insecure: true,
    keep_creator_permissions: true,
    allow_lockout: true,
    temporary_users: true,
    via_always: true,
    via_secrets_in_argv: true,
    timeout: 1,
    retries: 1,
    wait_for_statistics: true,
  }
  const setting = {[key]: samples[key] ?? 'x'}
  const isGeneral = [
    'endpoint_order',
    'keep_creator_permissions',
    'temporary_users',
    'timeout',
    'retries',
    'wait_for_statistics',
    'vhost',
  ].includes(key)
  const [url, otherUrl] = [{url: ['http://one']}, {url: ['http://two']}]

  function appliesWithoutUrl(source: Source, urlSource: Source): boolean {
    if (isGeneral || key === 'cacert') return true
    return /^(node|via)/.test(key) ? isAbove(source, urlSource) : !isProfile(source)
  }

  for (const source of sources.filter((each) => isProfile(each) || !key.endsWith('_command'))) {
    it(`of the ${source} applies to its own URL and to the default URL`, async () => {
      expect(await isUsed(key, {[source]: {...setting, ...url}})).toBe(true)
      expect(await isUsed(key, {[source]: setting})).toBe(true)
    })

    it.each(sources.filter((each) => each !== source))(
      `of the ${source} keeps its scope if the %s has a URL`,
      async (other) => {
        expect(await isUsed(key, {[source]: {...setting, ...url}, [other]: otherUrl})).toBe(
          isGeneral || isAbove(source, other),
        )
        expect(await isUsed(key, {[source]: setting, [other]: otherUrl})).toBe(appliesWithoutUrl(source, other))
      },
    )
  }
})

describe('with production in the default profile', async () => {
  const servers = new Servers()
  const reached = new Set<string>()
  async function startCluster(name: string): Promise<string> {
    const port = await servers.http(({url = ''}, response) => {
      reached.add(name)
      const body = url.includes('/overview') ? {node: `rabbit@${name}`, rabbitmq_version: '4.2.5'} : []
      response.writeHead(200, brokerHeaders).end(JSON.stringify(body))
    })
    return `http://127.0.0.1:${port}`
  }
  const [production, staging] = [await startCluster('production'), await startCluster('staging')]
  const unreachable = `http://127.0.0.1:${await findUnusedPort()}`
  const [script, marker] = [join(config.directory, 'via'), join(config.directory, 'ran')]
  writeFileSync(script, `#!/bin/sh\ntouch '${marker}'\n`, {mode: 0o755})
  const rmqctl = (args: string[], stdin = '') => runShared(args, {env: {RMQCTL_CONFIG: config.file}, stdin})

  beforeEach(() => {
    reached.clear()
    rmSync(marker, {force: true})
    config.write(
      stringify({
        default: {url: production, via: script},
        staging: {url: staging},
        down: {url: unreachable},
        local: {},
        'only-via': {via: 'echo'},
        'only-node': {node: 'rabbit'},
        always: {via: 'echo', via_always: true},
      }),
    )
  })
  afterAll(() => servers.close())

  it('runs its via for production', async () => {
    expect(await rmqctl(['reset'])).toMatchObject({exitCode: 0})
    expect(existsSync(marker)).toBe(true)
  })

  it.each([
    ['a node command', ['--url', staging, 'reset']],
    ['another profile', ['--profile', 'staging', 'reset']],
    ['a profile with only a node', ['--profile', 'only-node', 'reset']],
    ['an unreachable URL', ['--url', unreachable, 'delete_vhost', 'x']],
    ['multiple profiles', ['--profile', 'dow*', '--yes', 'delete_vhost', 'x']],
  ])('does not run its via for %s', async (_, args) => {
    expect(await rmqctl(args)).toMatchObject({exitCode: 69})
    expect(existsSync(marker)).toBe(false)
  })

  it('explains why its via is ignored, and omits it from config show', async () => {
    expect((await rmqctl(['--url', staging, 'reset'])).stderr).toMatch(
      /via of profile "default" .* is ignored, because --url/,
    )
    expect((await rmqctl(['config', 'show'])).stdout).toContain(script)
    expect((await rmqctl(['--url', staging, 'config', 'show'])).stdout).not.toContain(script)
  })

  it.each(['only-via', 'only-node'])('does not pass its URL to the profile %s', async (profile) => {
    expect(await rmqctl(['--profile', profile, 'delete_vhost', 'x'])).toMatchObject({
      exitCode: 78,
      stderr: expect.stringContaining(`"${profile}" sets via or node, so it does not inherit url of profile "default"`),
    })
    expect([...reached]).toEqual([])
  })

  it.each([
    ['only-via', 'reset'],
    ['always', 'list_users'],
  ])('lets the profile %s run %s with its own via', async (profile, command) => {
    expect(await rmqctl(['--profile', profile, command])).toMatchObject({
      exitCode: 0,
      stdout: `rabbitmqctl ${command}\n`,
    })
  })

  it('refuses one --via for multiple profiles', async () => {
    expect(await rmqctl(['--profile', 'dow*', '--via', script, '--yes', 'delete_vhost', 'x'])).toMatchObject({
      exitCode: 64,
    })
  })

  it.each(['await --timeout 20 ping', 'doctor'])('runs %s on the cluster of its batch', async (line) => {
    await rmqctl(['--url', staging, 'batch', '-'], line)
    expect([...reached]).toEqual(['staging'])
  })

  it.each(['--profile loc* --yes delete_vhost x', 'migrate start --from staging --to local'])(
    'does not use production for a profile without a URL: %s',
    async (line) => {
      expect(await rmqctl(line.split(' '))).toMatchObject({
        exitCode: 78,
        stderr: expect.stringContaining('"local" does not name a cluster'),
      })
      expect([...reached]).toEqual([])
    },
  )
})
