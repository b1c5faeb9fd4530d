import {describe, expect, it} from 'vitest'
import {testAction} from '../helpers/base_commands.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {management, mockDisabledStatistics, mockOverview} from '../helpers/management.ts'
import {run, runAs} from '../helpers/run.ts'

const get = () => management().get('/api/feature-flags')
const put = (name: string) => management().put(`/api/feature-flags/${name}/enable`, {name})
const flag = (name: string, state: string, stability = 'stable') => ({name, state, stability})
const flags = [
  flag('one', 'disabled'),
  flag('two', 'enabled'),
  flag('old', 'enabled', 'required'),
  flag('new', 'disabled', 'experimental'),
  flag('three', 'disabled'),
  flag('later', 'unavailable'),
]
const supported = flags.filter(({state}) => state !== 'unavailable')
const getNodes = () =>
  management().get('/api/nodes').query({columns: 'name,running,applications.name,applications.version'})
const node = (name: string, version?: string) => ({
  name: `rabbit@${name}`,
  running: true,
  applications: version && [
    {name: 'mnesia', version: '4.23'},
    {name: 'rabbit', version},
  ],
})
const upgraded = [node('one', '4.2.5'), node('two', '4.2.5')]
const mixed = [node('one', '4.2.5'), node('two', '3.13.7')]
const unsupported = 'Error:\nThis feature flag is not supported by node rabbit@one\n'

describe('enable_feature_flag', () => {
  testAction({
    argv: ['enable_feature_flag', 'one'],
    banner: 'Enabling feature flag "one" ...',
    firstRequest: get,
    arrange: () => {
      get().reply(200, flags)
      put('one').reply(204)
    },
  })

  it('enables with `all` every stable flag that is not enabled', async () => {
    get().reply(200, supported)
    getNodes().reply(200, upgraded)
    put('one').reply(204)
    put('three').reply(204)
    const stdout = 'Enabling all feature flags ...\n'
    expect(await run('enable_feature_flag', 'all')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('stops with `all` at the first flag that cannot be enabled, before khepri_db', async () => {
    get().reply(200, [flag('khepri_db', 'disabled'), ...supported])
    getNodes().reply(200, upgraded)
    put('one').reply(400, {error: 'bad_request', reason: 'Feature flag `one`: some nodes do not support it'})
    const {exitCode, stderr} = await run('enable_feature_flag', 'all')
    expect({exitCode, stderr}).toEqual({
      exitCode: 69,
      stderr: 'Error:\nFeature flag `one`: some nodes do not support it\n',
    })
  })

  for (const option of ['--opt-in', '-o', '--experimental', '-e']) {
    it(`enables an experimental flag with ${option}, and refuses it together with all`, async () => {
      get().reply(200, flags)
      put('new').reply(204)
      expect(await run('enable_feature_flag', 'new', option)).toMatchObject({exitCode: 0, stderr: ''})
      const {exitCode, stderr} = await run('enable_feature_flag', 'all', option)
      expect(exitCode).toBe(64)
      expect(stderr).toMatch(/^Error:\n`--opt-in` \(aliased as `--experimental`\) flag is not allowed/)
    })
  }

  it('refuses an experimental flag without --opt-in', async () => {
    get().reply(200, flags)
    const {exitCode, stderr} = await run('enable_feature_flag', 'new')
    expect(exitCode).toBe(64)
    expect(stderr).toBe(
      'Error:\nFeature flag new requires the user to explicitly opt-in.\nUse --opt-in with a specific feature flag name if to enable an opt-in flag\n',
    )
  })

  for (const name of ['bogus', '..', 'ä/b "c"']) {
    it(`fails for ${name}, which the broker does not have`, async () => {
      get().reply(200, flags)
      mockOverview()
      const {exitCode, stderr} = await run('enable_feature_flag', name)
      expect({exitCode, stderr}).toEqual({exitCode: 64, stderr: unsupported})
    })
  }

  it('fails for a flag that the cluster does not support', async () => {
    get().reply(200, flags)
    mockOverview()
    put('later').reply(400, {error: 'bad_request', reason: 'unsupported'})
    expect(await run('-q', 'enable_feature_flag', 'later')).toEqual({exitCode: 64, stdout: '', stderr: unsupported})
  })

  it('refuses an empty name before any request', async () => {
    const {exitCode, stderr} = await run('enable_feature_flag', '')
    expect(exitCode).toBe(65)
    expect(stderr).toContain('Bad argument: feature flag (or group) name cannot be an empty string')
  })
})

describe('enable_feature_flag during an upgrade', () => {
  const khepri = flag('khepri_db', 'disabled')

  it('enables nothing with `all` if a node lacks one of the flags', async () => {
    get().reply(200, [khepri, ...flags])
    mockOverview()
    expect(await run('-q', 'enable_feature_flag', 'all')).toEqual({exitCode: 64, stdout: '', stderr: unsupported})
  })

  describe.each([
    ['all', 'all feature flags'],
    ['khepri_db', 'feature flag khepri_db'],
  ])('%s', (name, subject) => {
    const enable = () => {
      get().reply(200, [khepri])
      return run('-q', 'enable_feature_flag', name)
    }
    const refusal = (reason: string) => ({
      exitCode: 69,
      stdout: '',
      stderr: `Error: cannot enable ${subject} while ${reason}: all nodes must be running and report the same version.\n`,
    })

    it.each([
      ['versions are mixed (4.2.5 on rabbit@one, 3.13.7 on rabbit@two)', mixed],
      ['versions are mixed (4.2.5 on rabbit@one, 4.2.4 on rabbit@two)', [node('one', '4.2.5'), node('two', '4.2.4')]],
      ['node rabbit@two is down', [node('one', '4.2.5'), {...node('two', '4.2.5'), running: false}]],
      ['the management API lists no nodes', []],
    ])('is refused while %s', async (reason, members) => {
      getNodes().reply(200, members)
      expect(await enable()).toEqual(refusal(reason))
    })

    it('is refused if the nodes never report their versions', async () => {
      useFakeClock()
      getNodes()
        .reply(200, [node('one'), node('two')])
        .persist()
      expect(await enable()).toEqual(refusal('node rabbit@one reports no version in its statistics'))
    })

    it('is refused if the user may not see the nodes', async () => {
      getNodes().reply(401, {error: 'not_authorised', reason: 'Not monitor user'})
      expect(await enable()).toMatchObject({exitCode: 77})
    })

    it('waits for the version of a node that has just started', async () => {
      useFakeClock()
      getNodes().reply(200, [node('one', '4.2.5'), node('two')])
      getNodes().reply(200, upgraded)
      put('khepri_db').reply(204)
      expect(await enable()).toEqual({exitCode: 0, stdout: '', stderr: ''})
    })

    it('needs no version on a single node', async () => {
      mockDisabledStatistics()
      getNodes().reply(200, [node('one')])
      put('khepri_db').reply(204)
      expect(await enable()).toEqual({exitCode: 0, stdout: '', stderr: ''})
    })
  })

  it('refuses `all` through an old node that has flags to enable', async () => {
    get().reply(200, [flag('one', 'disabled'), flag('khepri_db', 'disabled', 'experimental')])
    getNodes().reply(200, mixed)
    expect(await run('enable_feature_flag', 'all')).toMatchObject({exitCode: 69})
  })

  it('succeeds with a warning through an old node that has nothing to enable', async () => {
    get().reply(200, [flag('two', 'enabled')])
    getNodes().reply(200, mixed)
    expect(await runAs('rmqctl', {}, 'enable_feature_flag', 'all')).toMatchObject({
      exitCode: 0,
      stderr: expect.stringMatching(/^Warning: no flag was enabled, and versions are mixed /),
    })
  })

  it('succeeds if there is nothing to enable and the nodes cannot be listed', async () => {
    get().reply(200, [flag('two', 'enabled')])
    getNodes().reply(401, {error: 'not_authorised', reason: 'Not monitor user'})
    expect(await run('enable_feature_flag', 'all')).toMatchObject({exitCode: 0, stderr: ''})
  })
})
