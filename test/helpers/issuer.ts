import {existsSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'

import nock from 'nock'
import {stringify} from 'smol-toml'
import {beforeEach} from 'vitest'

import {useConfigFile} from './config_file.ts'
import {management, origin} from './management.ts'
import {runAs} from './run.ts'

export const issuer = 'https://sso.example'

/** Mocks the discovery document. The other endpoints are mocked on the result. */
export const mockDiscovery = (metadata: object = {}) =>
  nock(issuer)
    .get('/.well-known/openid-configuration')
    .reply(200, {
      issuer,
      token_endpoint: `${issuer}/token`,
      device_authorization_endpoint: `${issuer}/device`,
      revocation_endpoint: `${issuer}/revoke`,
      ...metadata,
    })

export const toTokenResponse = (name: string) => ({
  token_type: 'Bearer',
  expires_in: 300,
  access_token: `s3cret-access-${name}`,
  refresh_token: `s3cret-refresh-${name}`,
})

/** Mocks the start of a device flow. The token endpoint is mocked on the result. */
export const mockDeviceCode = () =>
  mockDiscovery()
    .post('/device', {client_id: 'cli', scope: 'openid offline_access'})
    .reply(200, {
      device_code: 's3cret',
      user_code: 'ABCD',
      verification_uri: `${issuer}/code`,
      expires_in: 60,
      interval: 0.01,
    })

/** Mocks a broker that accepts only the access token of `toTokenResponse`. */
export const acceptToken = (name: string) => management().matchHeader('authorization', `Bearer s3cret-access-${name}`)

/** Gives each test the default profile with single sign-on, and no stored login. */
export function useSingleSignOn() {
  const config = useConfigFile()
  const directory = join(config.directory, 'rmqctl/tokens')
  const env = {RMQCTL_CONFIG: config.file, XDG_STATE_HOME: config.directory}
  const writeProfile = (settings: object = {}) =>
    config.write(stringify({default: {url: origin, oauth_issuer: issuer, oauth_client_id: 'cli', ...settings}}))
  const listFiles = () => (existsSync(directory) ? readdirSync(directory) : []).map((name) => join(directory, name))
  const run = (...argv: string[]) => runAs('rmqctl', env, ...argv)
  beforeEach(() => {
    writeProfile()
    rmSync(directory, {recursive: true, force: true})
  })
  return {
    env,
    run,
    writeProfile,
    listFiles,
    /** Stores the tokens with the name `first`. */
    logIn() {
      mockDeviceCode().post('/token').reply(200, toTokenResponse('first'))
      acceptToken('first')
        .get('/api/whoami')
        .reply(200, {name: 'alice', tags: ['management']})
      return run('login')
    },
    makeTokenDue() {
      const [file = ''] = listFiles()
      writeFileSync(file, JSON.stringify({...JSON.parse(readFileSync(file, 'utf8')), renewAt: 0}))
    },
  }
}
