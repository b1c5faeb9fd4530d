import {createSign, generateKeyPairSync} from 'node:crypto'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

const encode = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url')

/**
 * Stands in for an OAuth 2 authorization server: it has a signing key and issues access tokens. Call `close` to delete
 * the file with the public key.
 *
 * @see https://www.rabbitmq.com/docs/oauth2
 */
export function createTokenIssuer() {
  const {publicKey, privateKey} = generateKeyPairSync('rsa', {modulusLength: 2048})
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-oauth-'))
  const keyFile = join(directory, 'key.pem')
  writeFileSync(keyFile, publicKey.export({type: 'spki', format: 'pem'}))
  return {
    /** The options that make a broker accept the tokens, besides its internal users. */
    startOptions: {
      plugins: ['rabbitmq_auth_backend_oauth2'],
      config: [
        'auth_backends.1 = internal',
        'auth_backends.2 = rabbit_auth_backend_oauth2',
        'auth_oauth2.resource_server_id = rabbitmq',
        'auth_oauth2.default_key = test',
        `auth_oauth2.signing_keys.test = ${keyFile}`,
      ],
    },
    /** Returns a token with all permissions in all virtual hosts, valid for a day. */
    issue(subject: string, ...tags: string[]): string {
      const permissions = ['configure', 'write', 'read'].map((permission) => `rabbitmq.${permission}:*/*/*`)
      const scope = [...permissions, ...tags.map((tag) => `rabbitmq.tag:${tag}`)]
      const claims = {sub: subject, aud: ['rabbitmq'], scope, exp: Math.floor(Date.now() / 1000) + 86_400}
      const content = `${encode({alg: 'RS256', typ: 'JWT', kid: 'test'})}.${encode(claims)}`
      return `${content}.${createSign('RSA-SHA256').update(content).sign(privateKey, 'base64url')}`
    },
    close: () => rmSync(directory, {recursive: true, force: true}),
  }
}
