import {generateKeyPairSync} from 'node:crypto'
import {rmSync} from 'node:fs'
import {createServer} from 'node:https'

import Provider from 'oidc-provider'

import {CertificateAuthority, readPair} from '../certificates.js'
import {requireProgram} from '../programs.js'
import {Servers} from '../servers.js'

const permissions = ['tag:administrator', 'configure:*/*', 'read:*/*', 'write:*/*', 'read:*/*/*', 'write:*/*/*']
const scope = permissions.map((permission) => `rabbitmq.${permission}`).join(' ')

/** Starts an OAuth 2 provider on loopback that issues administrator tokens with the client credentials grant. */
export async function startOidcProvider() {
  const ca = new CertificateAuthority()
  const servers = new Servers()
  const server = createServer(readPair(ca.sign('provider', 'DNS:localhost')))
  const issuer = `https://localhost:${await servers.listen(server)}`
  /** `lifetime` is in seconds. */
  const tokens = {lifetime: 300, issuedCount: 0}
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
    ],
    ttl: {ClientCredentials: () => tokens.lifetime},
    features: {
      devInteractions: {enabled: false},
      clientCredentials: {enabled: true},
      resourceIndicators: {
        enabled: true,
        defaultResource: () => 'urn:rabbitmq',
        getResourceServerInfo: () => ({scope, audience: 'rabbitmq', accessTokenFormat: 'jwt'}),
      },
    },
  })
  provider.on('grant.success', () => tokens.issuedCount++)
  server.on('request', provider.callback())
  const request = `${requireProgram('curl')} -sf --noproxy localhost --cacert '${ca.cert}' -u rmqctl:s3cret -d grant_type=client_credentials -d 'scope=${scope}' ${issuer}/token`
  return {
    tokens,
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
