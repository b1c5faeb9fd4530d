import {expect, it} from 'vitest'
import {createFlagLayer} from '../../../src/config/layers.ts'
import {parseIssuer} from '../../../src/config/oauth/settings.ts'
import {SingleSignOn} from '../../../src/config/oauth/single_sign_on.ts'
import {resolveSettings} from '../../../src/config/resolve.ts'
import {createTestContext} from '../../helpers/context.ts'
import {mockDiscovery, useSingleSignOn} from '../../helpers/issuer.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {runAs} from '../../helpers/run.ts'

mockNetwork()

const {env, run, logIn, writeProfile} = useSingleSignOn()

it.each([{url: 'http://mq:15672'}, {ssh: 'bastion'}, {proxy: 'socks5://bastion:1080'}])(
  'a login is not used after its profile has got %j',
  async (settings) => {
    await logIn()
    writeProfile(settings)
    const {
      targets: [target],
    } = await resolveSettings({}, createTestContext(env))
    await expect(target?.login.getCredentials()).rejects.toThrow('not logged in')
  },
)

it('two Kubernetes contexts do not share a login', async () => {
  const locate = async (name: string) =>
    (await SingleSignOn.resolve(createTestContext(env), [createFlagLayer({kubernetes: 'mq/mq', 'kube-context': name})]))
      .file.path
  expect(await locate('staging')).not.toBe(await locate('production'))
})

it('logout does not send a refresh token to another issuer', async () => {
  await logIn()
  writeProfile({oauth_issuer: 'https://other.example'})
  expect((await run('logout')).stderr).toContain('the profile has changed since the login')
})

it("config remove revokes a login at the profile's issuer, whatever the environment names", async () => {
  await logIn()
  mockDiscovery().post('/revoke').reply(200)
  expect(await runAs('rmqctl', {...env, RMQCTL_SSH: 'bastion'}, 'config', 'remove', 'default')).toMatchObject({
    exitCode: 0,
    stderr: '',
  })
})

it('the error for an invalid issuer omits its password', () => {
  expect(() =>
    parseIssuer({value: 'cli:s3cret@sso.example', source: 'oauth_issuer', layer: createFlagLayer({})}),
  ).toThrow('not sso.example.')
})
