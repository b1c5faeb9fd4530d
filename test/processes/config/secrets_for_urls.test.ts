import {existsSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import type {TLSSocket} from 'node:tls'

import {afterAll, beforeAll, beforeEach, describe, expect, it} from 'vitest'

import {CertificateAuthority, readPair} from '../../helpers/certificates.ts'
import {runInSharedProcess} from '../../helpers/persistent_process.ts'
import {Servers} from '../../helpers/servers.ts'

const home = mkdtempSync(join(tmpdir(), 'rmqctl-bindings-'))
const ca = new CertificateAuthority()
const server = ca.sign('server', 'IP:127.0.0.1')
const client = ca.sign('s3cret-client', 'DNS:client')
const servers = new Servers()
afterAll(async () => {
  await servers.close()
  for (const directory of [home, ca.directory]) rmSync(directory, {recursive: true})
})

/** Two hosts that record the credentials that they get. */
const hosts = {here: {url: '', received: [] as string[]}, there: {url: '', received: [] as string[]}}
beforeAll(async () => {
  const options = {...readPair(server), ca: readPair(ca).cert, requestCert: true, rejectUnauthorized: false}
  for (const host of [hosts.here, hosts.there]) {
    const port = await servers.https(options, ({socket, headers, url = ''}, response) => {
      const [scheme, encoded = ''] = (headers.authorization ?? '').split(' ')
      const login = scheme === 'Basic' ? Buffer.from(encoded, 'base64').toString() : encoded
      const {subject} = (socket as TLSSocket).getPeerCertificate()
      host.received.push(subject ? `${login} with ${subject.CN}` : login)
      response.setHeader('content-type', 'application/json')
      response.end(url.startsWith('/api/whoami') ? '{"name":"x","tags":["administrator"]}' : '[]')
    })
    host.url = `https://127.0.0.1:${port}`
  }
})

const ran = join(home, 'ran')
beforeEach(() => {
  for (const host of Object.values(hosts)) host.received.splice(0)
  rmSync(ran, {force: true})
})

/** The highest comes first. Two layers of the same rank cannot be used together. */
const ranks = {
  flags: 0,
  '--profile': 1,
  environment: 2,
  RMQCTL_PROFILE: 3,
  default: 3,
} as const
type LayerName = keyof typeof ranks
const layers = Object.keys(ranks) as LayerName[]

const passwordFile = join(home, 'password')
writeFileSync(passwordFile, 's3cret\n')
const printing = (text: string) => `sh -c 'touch ${ran}; echo ${text}'`

/** The settings of each secret, and the header that it causes. */
const secrets: Record<string, {settings: Record<string, string>; sent: string}> = {
  password: {settings: {username: 'alice', password: 's3cret'}, sent: 'alice:s3cret'},
  'password alone': {settings: {password: 's3cret'}, sent: 'guest:s3cret'},
  'password file': {settings: {username: 'alice', password_file: passwordFile}, sent: 'alice:s3cret'},
  'password command': {settings: {username: 'alice', password_command: printing('s3cret')}, sent: 'alice:s3cret'},
  token: {settings: {token: 's3cret-token'}, sent: 's3cret-token'},
  'token command': {settings: {token_command: printing('s3cret-token')}, sent: 's3cret-token'},
  'client certificate': {settings: {cert: client.cert, key: client.key}, sent: 'guest:guest with s3cret-client'},
}

const supportsSecret = (layer: LayerName, kind: string) =>
  !kind.endsWith('command') || !['flags', 'environment'].includes(layer)

type LayerSettings = Record<string, string>

/** Runs a command with these settings in the layers. */
async function list(all: Partial<Record<LayerName, LayerSettings>>) {
  const args = ['-q', 'list_vhosts', '--cacert', ca.cert]
  const env: Record<string, string> = {HOME: home, RMQCTL_CONFIG: join(home, 'config.toml')}
  let toml = ''
  for (const [layer, settings] of Object.entries(all) as Array<[LayerName, LayerSettings]>) {
    const name = layer === 'default' ? layer : `p${ranks[layer]}`
    if (layer === 'flags') {
      for (const [key, value] of Object.entries(settings)) args.push(`--${key.replaceAll('_', '-')}`, value)
    } else if (layer === 'environment') {
      for (const [key, value] of Object.entries(settings)) env[`RMQCTL_${key.toUpperCase()}`] = value
    } else {
      if (layer.startsWith('--profile')) args.push('--profile', name)
      if (layer.startsWith('RMQCTL_PROFILE')) env.RMQCTL_PROFILE = name
      toml += tableOf(name, settings)
    }
  }
  writeFileSync(join(home, 'config.toml'), toml, {mode: 0o600})
  const outcome = await runInSharedProcess({program: 'rmqctl', args, env})
  expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
  return {here: [...new Set(hosts.here.received)], there: [...new Set(hosts.there.received)], hasRun: existsSync(ran)}
}

const tableOf = (name: string, settings: LayerSettings) =>
  `[${name}]\n${Object.entries(settings)
    .map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`)
    .join('')}`

/** Pairs of layers that can be used together, with the secrets that the first can have. */
const pairs = layers.flatMap((secretLayer) =>
  layers.flatMap((urlLayer) =>
    ranks[secretLayer] === ranks[urlLayer]
      ? []
      : Object.keys(secrets).flatMap((kind) =>
          supportsSecret(secretLayer, kind) ? [{secretLayer, urlLayer, kind}] : [],
        ),
  ),
)

describe('a secret of one layer and the URL of another', () => {
  it.each(pairs)('$kind of $secretLayer, URL of $urlLayer', async ({secretLayer, urlLayer, kind}) => {
    const {settings, sent} = secrets[kind] ?? {settings: {}, sent: ''}
    const isFree = secretLayer === 'flags' || secretLayer === 'environment'
    expect(await list({[secretLayer]: settings, [urlLayer]: {url: hosts.here.url}})).toEqual({
      here: [isFree ? sent : 'guest:guest'],
      there: [],
      hasRun: false,
    })
  })
})

describe('a secret with the URL of its layer, and the URL of another', () => {
  it.each(pairs)('$kind of $secretLayer, URL of $urlLayer', async ({secretLayer, urlLayer, kind}) => {
    const {settings, sent} = secrets[kind] ?? {settings: {}, sent: ''}
    const isAbove = ranks[secretLayer] < ranks[urlLayer]
    expect(await list({[secretLayer]: {...settings, url: hosts.there.url}, [urlLayer]: {url: hosts.here.url}})).toEqual(
      {
        here: isAbove ? [] : ['guest:guest'],
        there: isAbove ? [sent] : [],
        hasRun: isAbove && kind.endsWith('command'),
      },
    )
  })

  const named = pairs.filter(({kind}) => kind === 'password')
  it.each(named)('user and password in the URL of $secretLayer, URL of $urlLayer', async ({secretLayer, urlLayer}) => {
    const isAbove = ranks[secretLayer] < ranks[urlLayer]
    const url = hosts.there.url.replace('//', '//alice:s3cret@')
    expect(await list({[secretLayer]: {url}, [urlLayer]: {url: hosts.here.url}})).toEqual({
      here: isAbove ? [] : ['guest:guest'],
      there: isAbove ? ['alice:s3cret'] : [],
      hasRun: false,
    })
  })
})
