import {execFile} from 'node:child_process'
import {generateKeyPairSync, randomUUID} from 'node:crypto'
import {rmSync} from 'node:fs'
import {createServer} from 'node:https'
import {join} from 'node:path'
import {promisify} from 'node:util'

import Provider from 'oidc-provider'

import {CertificateAuthority, readPair} from '../certificates.ts'
import {requireProgram} from '../programs.ts'
import {Servers} from '../servers.ts'

const permissions = ['tag:administrator', 'configure:*/*', 'read:*/*', 'write:*/*', 'read:*/*/*', 'write:*/*/*']
const scope = permissions.map((permission) => `rabbitmq.${permission}`).join(' ')

/** Opens the provider's page for user codes in a new browser session, and returns a function that submits its forms. */
async function openDevicePage(issuer: string, ca: CertificateAuthority) {
  const options = ['-sSL', '--noproxy', 'localhost', '--cacert', ca.cert, '--write-out', '\n%{url_effective}']
  const cookies = join(ca.directory, randomUUID())
  let url = `${issuer}/device`

  async function submit(fields: Record<string, string>): Promise<string> {
    const data = Object.entries(fields).flatMap(([name, value]) => ['--data-urlencode', `${name}=${value}`])
    const args = [...options, '--cookie', cookies, '--cookie-jar', cookies, ...data, url]
    const {stdout} = await promisify(execFile)(requireProgram('curl'), args)
    url = stdout.slice(stdout.lastIndexOf('\n') + 1)
    return stdout
  }

  const [, xsrf = ''] = /name="xsrf" value="(.*?)"/.exec(await submit({})) ?? []
  /** @throws Error if the next page does not contain `expectedText` */
  return async (fields: Record<string, string>, expectedText: string) => {
    const page = await submit({xsrf, ...fields})
    if (!page.includes(expectedText)) throw new Error(`Expected '${expectedText}' in ${page.split('<body>').at(-1)}`)
  }
}

/**
 * Starts an OAuth 2 provider on loopback that grants the requested part of `scope`. It has two clients:
 *
 * - `rmqctl`, with the secret `s3cret`, uses the client credentials grant.
 * - `rmqctl-device` is public and uses the device flow. With the scope `offline_access`, it gets a refresh token. Each
 *   works once, and reusing one ends the session.
 *
 * oidc-provider accepts a secret in the header and in the form alike. Set `secrets.method` to accept only one.
 */
export async function startOidcProvider() {
  const ca = new CertificateAuthority()
  const servers = new Servers()
  const server = createServer(readPair(ca.sign('provider', 'DNS:localhost')))
  const issuer = `https://localhost:${await servers.listen(server)}`
  /** Lifetimes are in seconds. */
  const tokens = {lifetime: 300, deviceCodeLifetime: 600, issuedCount: 0}
  const grantCounts = {client_credentials: 0, device_code: 0, refresh_token: 0}
  const sessions = new Set<string>()
  const key = generateKeyPairSync('rsa', {modulusLength: 2048}).privateKey.export({format: 'jwk'})
  const provider = new Provider(issuer, {
    jwks: {keys: [{...key, kid: 'test'}]},
    clients: [
      {
        client_id: 'rmqctl',
        client_secret: 's3cret',
        grant_types: ['client_credentials'],
        redirect_uris: [],
        response_types: [],
      },
      {
        client_id: 'rmqctl-device',
        token_endpoint_auth_method: 'none',
        grant_types: ['urn:ietf:params:oauth:grant-type:device_code', 'refresh_token'],
        redirect_uris: [],
        response_types: [],
      },
    ],
    ttl: {
      AccessToken: () => tokens.lifetime,
      ClientCredentials: () => tokens.lifetime,
      DeviceCode: () => tokens.deviceCodeLifetime,
      ...Object.fromEntries(
        ['Grant', 'IdToken', 'Interaction', 'RefreshToken', 'Session'].map((name) => [name, 86_400]),
      ),
    },
    findAccount: (_, accountId) => ({accountId, claims: () => ({sub: accountId})}),
    rotateRefreshToken: true,
    features: {
      clientCredentials: {enabled: true},
      deviceFlow: {enabled: true},
      revocation: {enabled: true},
      resourceIndicators: {
        enabled: true,
        defaultResource: () => 'urn:rabbitmq',
        useGrantedResource: () => true,
        getResourceServerInfo: () => ({scope, audience: 'rabbitmq', accessTokenFormat: 'jwt'}),
      },
    },
  })
  provider.on('grant.success', ({oidc}) => {
    tokens.issuedCount++
    grantCounts[String(oidc.params?.grant_type).replace(/.*:/, '') as keyof typeof grantCounts]++
  })
  provider.on('grant.saved', ({jti}) => sessions.add(jti))
  provider.on('grant.revoked', (_, id) => sessions.delete(id))
  // Without an interval, a client polls only every five seconds.
  provider.on('device_authorization.success', (context) => Object.assign(context.body as object, {interval: 1}))
  const secrets = {method: 'any' as 'any' | 'basic' | 'post', rejectedCount: 0}
  provider.use(async (context, next) => {
    const method = context.get('authorization') ? 'basic' : 'post'
    if (context.path !== '/token' || ['any', method].includes(secrets.method)) return next()
    secrets.rejectedCount++
    context.status = 401
  })
  server.on('request', provider.callback())
  const request = `${requireProgram('curl')} -sf --noproxy localhost --cacert '${ca.cert}' -u rmqctl:s3cret -d grant_type=client_credentials -d 'scope=${scope}' ${issuer}/token`
  return {
    issuer,
    /** The CA certificate that a client must trust. */
    caFile: ca.cert,
    /** The scopes of an administrator, separated by spaces. */
    scope,
    tokens,
    secrets,
    /** The successful token requests so far, by grant type. */
    grantCounts,
    /** Enters a user code, signs in and consents, as the user would in a browser. */
    async approve(userCode: string, accountName: string) {
      const submit = await openDevicePage(issuer, ca)
      await submit({user_code: userCode, confirm: 'yes'}, 'name="login"')
      await submit({prompt: 'login', login: accountName}, 'value="consent"')
      await submit({prompt: 'consent'}, 'Sign-in Success')
    },
    /** Enters a user code and aborts, so that the client gets `access_denied`. */
    async deny(userCode: string) {
      const submit = await openDevicePage(issuer, ca)
      await submit({user_code: userCode, abort: 'yes'}, 'request was interrupted')
    },
    /** Counts the approved logins that have not been revoked or ended. */
    countSessions: () => sessions.size,
    /** Invalidates all refresh tokens. Access tokens stay valid until they expire. */
    async endSessions() {
      for (const id of sessions) await provider.RefreshToken.revokeByGrantId(id)
      sessions.clear()
    },
    /** A shell command that prints a new token. */
    tokenScript: `${request} | sed -E 's/.*"access_token":"([^"]*)".*/\\1/'`,
    /** Lines for rabbitmq.conf. */
    config: [
      'auth_oauth2.resource_server_id = rabbitmq',
      `auth_oauth2.issuer = ${issuer}`,
      `auth_oauth2.https.cacertfile = ${ca.cert}`,
    ],
    async stop() {
      await servers.close()
      rmSync(ca.directory, {recursive: true})
    },
  }
}
