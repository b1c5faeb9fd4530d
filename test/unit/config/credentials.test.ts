import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, describe, expect, it} from 'vitest'
import type {Target} from '../../../src/client/http/options.ts'
import type {ConnectionFlags} from '../../../src/config/layers.ts'
import {resolveSettings} from '../../../src/config/resolve.ts'
import {CertificateAuthority} from '../../helpers/certificates.ts'
import {createTestContext} from '../../helpers/context.ts'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-credentials-'))
const ca = new CertificateAuthority()
const client = ca.sign('client', 'DNS:client')
afterAll(() => [directory, ca.directory].forEach((each) => void rmSync(each, {recursive: true})))

interface LayerSettings {
  url?: string
  username?: string
  password?: string
}
type LayerName = 'flags' | '--profile' | 'environment' | 'default'

/** Reads the settings of each layer, with more flags, variables and keys. */
async function resolve(
  settings: Partial<Record<LayerName, LayerSettings>>,
  extra: {flags?: ConnectionFlags; env?: NodeJS.ProcessEnv; keys?: string} = {},
) {
  const table = (name: string, values: LayerSettings = {}) =>
    [`[${name}]`, ...Object.entries(values).map(([key, value]) => `${key} = "${value}"`)].join('\n')
  const config = join(directory, 'config.toml')
  writeFileSync(
    config,
    [table('named', settings['--profile']), table('default', settings.default), extra.keys].join('\n'),
  )
  const {url, ...flags} = settings.flags ?? {}
  const env = Object.entries(settings.environment ?? {}).map(([key, value]) => [`RMQCTL_${key.toUpperCase()}`, value])
  return resolveSettings(
    {config, ...flags, ...(url && {url: [url]}), ...(settings['--profile'] && {profile: ['named']}), ...extra.flags},
    createTestContext({...Object.fromEntries(env), ...extra.env}),
  )
}

const showLogins = async (...args: Parameters<typeof resolve>) => {
  const [target] = (await resolve(...args)).targets
  const {login, url} = target as Target
  const sent = await login.getCredentials()
  return 'token' in sent ? `token ${sent.token} ${url.host}` : `${sent.username}:${sent.password}@${url.host}`
}

const alice = {username: 'alice', password: 'a-secret'}
const bob = {username: 'bob', password: 'b-secret'}

describe('credentials and a URL in the same layer', () => {
  for (const layer of ['flags', '--profile', 'environment', 'default'] as const) {
    it(`are used together: ${layer}`, async () =>
      expect(await showLogins({[layer]: {url: 'http://mq', ...alice}})).toBe('alice:a-secret@mq'))

    it(`are used together, but those in the URL take precedence: ${layer}`, async () => {
      expect(await showLogins({[layer]: {url: 'http://alice:a-secret@mq', ...bob}})).toBe('alice:a-secret@mq')
      expect(await showLogins({[layer]: {url: 'http://alice@mq', password: 'b-secret'}})).toBe('alice:b-secret@mq')
      expect(await showLogins({[layer]: {url: 'http://:a-secret@mq', username: 'bob'}})).toBe('bob:a-secret@mq')
    })
  }
})

describe('credentials and a URL in different layers', () => {
  // The layer with credentials, the layer with a URL, and the credentials that are sent to that URL.
  const cases: Array<[LayerName, LayerName, 'alice:a-secret' | 'guest:guest']> = [
    ['flags', '--profile', 'alice:a-secret'],
    ['flags', 'environment', 'alice:a-secret'],
    ['flags', 'default', 'alice:a-secret'],
    ['--profile', 'flags', 'guest:guest'],
    ['--profile', 'environment', 'guest:guest'],
    ['--profile', 'default', 'guest:guest'],
    ['environment', 'flags', 'alice:a-secret'],
    ['environment', '--profile', 'alice:a-secret'],
    ['environment', 'default', 'alice:a-secret'],
    ['default', 'flags', 'guest:guest'],
    ['default', '--profile', 'guest:guest'],
    ['default', 'environment', 'guest:guest'],
  ]
  for (const [secretLayer, urlLayer, sent] of cases) {
    it(`${sent === 'guest:guest' ? 'are not used together' : 'are used together'}: ${secretLayer} and ${urlLayer}`, async () =>
      expect(await showLogins({[secretLayer]: alice, [urlLayer]: {url: 'http://mq'}})).toBe(`${sent}@mq`))
  }

  // The lower layer has its own URL, so its credentials are for that one.
  const order: LayerName[] = ['flags', '--profile', 'environment', 'default']
  for (const [index, upper] of order.entries()) {
    for (const lower of order.slice(index + 1)) {
      it(`are not used together if the lower layer has its own URL: ${upper} over ${lower}`, async () => {
        const withUrl = {url: 'http://own', ...bob}
        expect(await showLogins({[upper]: {url: 'http://mq'}, [lower]: withUrl})).toBe('guest:guest@mq')
        expect(await showLogins({[upper]: {url: 'http://mq'}, [lower]: {url: 'http://bob:b-secret@own'}})).toBe(
          'guest:guest@mq',
        )
        expect(await showLogins({[upper]: {url: 'http://mq', ...alice}, [lower]: withUrl})).toBe('alice:a-secret@mq')
      })
    }
  }
})

describe('credentials without any URL', () => {
  for (const layer of ['flags', '--profile', 'environment', 'default'] as const) {
    it(`are used for the built-in URL: ${layer}`, async () =>
      expect(await showLogins({[layer]: alice})).toBe('alice:a-secret@localhost:15672'))
  }

  it('of a profile are not used for the host of --node, but those of the environment are', async () => {
    const extra = {flags: {node: 'rabbit@mq.localhost'}}
    expect(await showLogins({default: alice}, extra)).toBe('guest:guest@mq.localhost:15672')
    expect(await showLogins({environment: alice}, extra)).toBe('alice:a-secret@mq.localhost:15672')
  })
})

describe('a password', () => {
  const url = 'http://mq'

  it('is used only with its own user name', async () => {
    const refused = expect.objectContaining({message: expect.stringContaining('no password for the user "bob"')})
    await expect(showLogins({flags: {username: 'bob'}, default: {url, ...alice}})).rejects.toEqual(refused)
    await expect(
      showLogins({flags: {username: 'bob'}, environment: {url: 'http://alice:a-secret@mq'}}),
    ).rejects.toEqual(refused)
    expect(await showLogins({flags: {username: 'alice'}, default: {url, ...alice}})).toBe('alice:a-secret@mq')
    expect(await showLogins({flags: {username: 'alice'}, environment: bob, default: {url, ...alice}})).toBe(
      'alice:a-secret@mq',
    )
  })

  it('without a user name is used with the name of the next layer', async () => {
    expect(await showLogins({environment: {password: 'x'}, default: {url, ...alice}})).toBe('alice:x@mq')
    expect(await showLogins({flags: {password: 'x'}, environment: {url: 'http://alice:a-secret@mq'}})).toBe(
      'alice:x@mq',
    )
    expect(await showLogins({flags: {username: 'bob'}, environment: {password: 'x'}})).toBe('bob:x@localhost:15672')
    expect(await showLogins({environment: {password: 'x'}})).toBe('guest:x@localhost:15672')
  })

  it('may be empty', async () => {
    expect(await showLogins({environment: {username: 'alice', password: ''}, default: alice})).toBe(
      'alice:@localhost:15672',
    )
    expect(await showLogins({flags: {username: 'alice', password: ''}})).toBe('alice:@localhost:15672')
  })

  it('is the first line of a file, which is not read if another password takes precedence', async () => {
    const file = join(directory, 'password')
    writeFileSync(file, 'pässword with spaces \r\nsecond')
    expect(await showLogins({flags: {username: 'bob'}}, {env: {RMQCTL_PASSWORD_FILE: file}})).toBe(
      'bob:pässword with spaces @localhost:15672',
    )
    expect(await showLogins({flags: bob}, {env: {RMQCTL_PASSWORD_FILE: '/nope'}})).toBe('bob:b-secret@localhost:15672')
  })
})

describe('a token', () => {
  const url = 'http://mq'
  const t = {RMQCTL_TOKEN: 't'}

  it('comes from the flag, the variable or the profile', async () => {
    expect(await showLogins({flags: {url}}, {flags: {token: 't'}})).toBe('token t mq')
    expect(await showLogins({flags: {url}}, {env: t})).toBe('token t mq')
    expect(await showLogins({default: {url}}, {keys: 'token = "t"'})).toBe('token t mq')
  })

  it('of a profile is used only for the URL of that profile', async () => {
    expect(await showLogins({flags: {url}}, {keys: 'token = "t"'})).toBe('guest:guest@mq')
    expect(await showLogins({default: {url}, flags: {url: 'http://own'}}, {keys: 'token = "t"'})).toBe(
      'guest:guest@own',
    )
  })

  it('overrides users of lower layers, and is overridden by those of higher ones', async () => {
    expect(await showLogins({default: {url, ...alice}}, {env: t})).toBe('token t mq')
    expect(await showLogins({flags: alice, default: {url}}, {env: t})).toBe('alice:a-secret@mq')
    expect(await showLogins({flags: {username: 'alice'}, default: {url, ...alice}}, {env: t})).toBe('alice:a-secret@mq')
    await expect(showLogins({flags: {username: 'alice'}, default: {url}}, {env: t})).rejects.toThrow(/no password/)
  })

  it('is overridden by the user in a URL of its layer, but not by a separate user name', async () => {
    expect(await showLogins({environment: {url: 'http://alice:a-secret@mq'}}, {env: t})).toBe('alice:a-secret@mq')
    expect(await showLogins({environment: {url, username: 'alice'}}, {env: t})).toBe('token t mq')
    await expect(showLogins({environment: {url, ...alice}}, {env: t})).rejects.toThrow(
      /Only one of RMQCTL_PASSWORD and RMQCTL_TOKEN/,
    )
  })

  it('is refused without being printed if a header cannot contain it', async () => {
    for (const token of ['', 'a b', 'a\nb', 'é'])
      await expect(showLogins({}, {flags: {token}})).rejects.toThrow(
        /^The token of --token is empty or has invalid characters\.$/,
      )
  })
})

describe('TLS settings', () => {
  const lab = {default: {url: 'https://lab'}}
  const tls = async (...args: Parameters<typeof resolve>) => (await resolve(...args)).targets[0]?.tls

  it('that turn off verification are used only for the URL of their layer', async () => {
    const extra = {keys: 'insecure = true'}
    expect(await tls(lab, extra)).toMatchObject({rejectUnauthorized: false})
    expect(await tls({...lab, flags: {url: 'https://prod'}}, extra)).toMatchObject({rejectUnauthorized: true})
    expect(await tls({...lab, environment: {url: 'https://prod'}}, extra)).toMatchObject({rejectUnauthorized: true})
    expect(await tls(lab, {env: {RMQCTL_INSECURE: 'true'}})).toMatchObject({rejectUnauthorized: false})
    expect(await tls(lab, {...extra, env: {RMQCTL_INSECURE: '0'}})).toMatchObject({rejectUnauthorized: true})
    expect(await tls(lab, {...extra, flags: {insecure: false}})).toMatchObject({rejectUnauthorized: true})
    expect(await tls(lab, {env: {NODE_TLS_REJECT_UNAUTHORIZED: '0'}})).toMatchObject({rejectUnauthorized: true})
  })

  it('with a client certificate are used only for the URL of their layer', async () => {
    const extra = {keys: `cert = "${client.cert}"\nkey = "${client.key}"`}
    expect(await tls(lab, extra)).toHaveProperty('cert')
    expect(await tls({...lab, flags: {url: 'https://prod'}}, extra)).not.toHaveProperty('cert')
  })

  it('take a key from the layer of the certificate', async () => {
    const extra = {flags: {cert: client.cert, key: client.key}, keys: 'cert = "/nope"\nkey = "/nope"'}
    expect(await tls(lab, extra)).toHaveProperty('key')
    expect(await tls(lab, {flags: {cert: client.cert}, env: {RMQCTL_KEY: client.key}})).toHaveProperty('key')
    await expect(tls(lab, {flags: {cert: client.cert}, keys: extra.keys})).rejects.toThrow(
      /client.pem of --cert has no valid PEM private key/,
    )
  })

  it('with CA certificates are used only for the URL of their profile', async () => {
    const extra = {keys: `cacert = "${ca.cert}"`}
    expect(await tls(lab, extra)).toHaveProperty('ca')
    expect(await tls({...lab, flags: {url: 'https://prod'}}, extra)).not.toHaveProperty('ca')
  })
})
