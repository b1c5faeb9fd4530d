import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, beforeEach, describe, expect, it} from 'vitest'

import {HttpClient} from '../../../src/client/http/client.ts'
import {resolveSettings} from '../../../src/config/resolve.ts'
import {brokerHeaders} from '../../helpers/connections.ts'
import {createTestContext} from '../../helpers/context.ts'
import {findUnusedPort, Servers} from '../../helpers/servers.ts'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-bindings-'))
writeFileSync(join(directory, 'secret'), 's3cret\n')

/** Two brokers that record the header `authorization`. */
const servers = new Servers()
let sent: Array<[name: string, authorization: string]> = []
const startRecorder = (name: string) =>
  servers.http(({headers}, response) => {
    sent.push([name, headers.authorization ?? ''])
    response.writeHead(200, brokerHeaders).end('{}')
  })
const here = `127.0.0.1:${await startRecorder('here')}`
const there = `127.0.0.1:${await startRecorder('there')}`
beforeEach(() => {
  sent = []
})
afterAll(async () => {
  await servers.close()
  rmSync(directory, {recursive: true})
})

type Values = Partial<Record<string, string | readonly string[]>>
const layers = ['flags', '--profile', 'environment', 'RMQCTL_PROFILE', 'default'] as const
type LayerName = (typeof layers)[number]

/** Sends one request with these settings in each layer. RMQCTL_PROFILE and `default` cannot be used together. */
async function sendRequest(values: Partial<Record<LayerName, Values>>): Promise<void> {
  const {flags = {}, environment = {}} = values
  const table = (name: string, values: Values = {}) =>
    [`[${name}]`, ...Object.entries(values).map(([key, value]) => `${key} = ${JSON.stringify(value)}`)].join('\n')
  const config = join(directory, 'config.toml')
  const tables = [
    table('upper', values['--profile']),
    table('lower', values.RMQCTL_PROFILE),
    table('default', values.default),
  ]
  writeFileSync(config, tables.join('\n'), {mode: 0o600})
  const env = Object.entries(environment).map(([key, value]) => [`RMQCTL_${key.toUpperCase()}`, `${value}`])
  const {url, ...others} = Object.fromEntries(
    Object.entries(flags).map(([key, value]) => [key.replaceAll('_', '-'), value]),
  )
  const settings = await resolveSettings(
    {config, ...others, ...(url && {url: [url].flat()}), ...(values['--profile'] && {profile: ['upper']})},
    createTestContext({...Object.fromEntries(env), ...(values.RMQCTL_PROFILE && {RMQCTL_PROFILE: 'lower'})}),
  )
  const client = HttpClient.connect({...settings, retries: 0})
  await client.get('/overview').finally(() => client.close())
}

const basic = (text: string) => `Basic ${Buffer.from(text).toString('base64')}`
const guest = basic('guest:guest')
const alice = basic('alice:s3cret')

/** The ways to set a secret, and the header that each causes. */
const secrets: Array<[name: string, values: Values, authorization: string, onlyIn?: 'profile']> = [
  ['a password', {username: 'alice', password: 's3cret'}, alice],
  ['a password alone', {password: 's3cret'}, basic('guest:s3cret')],
  ['a password file', {username: 'alice', password_file: join(directory, 'secret')}, alice],
  ['a token', {token: 's3cret'}, 'Bearer s3cret'],
  ['a password command', {username: 'alice', password_command: ['echo', 's3cret']}, alice, 'profile'],
  ['a token command', {token_command: 'echo s3cret'}, 'Bearer s3cret', 'profile'],
]
const isProfile = (layer: LayerName) => layer !== 'flags' && layer !== 'environment'
const areTogether = (one: LayerName, other: LayerName) =>
  !(['RMQCTL_PROFILE', 'default'].includes(one) && ['RMQCTL_PROFILE', 'default'].includes(other) && one !== other)

for (const [name, secret, authorization, onlyIn] of secrets) {
  describe(name, () => {
    for (const secretLayer of layers.filter((layer) => !onlyIn || isProfile(layer))) {
      it(`of ${secretLayer} is used for a URL of ${secretLayer}`, async () => {
        await sendRequest({[secretLayer]: {url: `http://${here}`, ...secret}})
        expect(sent).toEqual([['here', authorization]])
      })

      for (const urlLayer of layers.filter((layer) => layer !== secretLayer && areTogether(layer, secretLayer))) {
        const serves = !isProfile(secretLayer)
        it(`of ${secretLayer} ${serves ? 'is used' : 'is not used'} for a URL of ${urlLayer}`, async () => {
          await sendRequest({[secretLayer]: secret, [urlLayer]: {url: `http://${here}`}})
          expect(sent).toEqual([['here', serves ? authorization : guest]])
        })

        it(`of ${secretLayer} with its own URL is not sent to the URL of ${urlLayer}`, async () => {
          await sendRequest({[secretLayer]: {url: `http://${there}`, ...secret}, [urlLayer]: {url: `http://${here}`}})
          const isAbove = layers.indexOf(secretLayer) < layers.indexOf(urlLayer)
          expect(sent).toEqual([isAbove ? ['there', authorization] : ['here', guest]])
        })
      }
    }
  })
}

describe('a user and a password in a URL', () => {
  for (const secretLayer of layers) {
    for (const urlLayer of layers
      .slice(0, layers.indexOf(secretLayer))
      .filter((layer) => areTogether(layer, secretLayer))) {
      it(`of ${secretLayer} are not sent to the URL of ${urlLayer}`, async () => {
        await sendRequest({[secretLayer]: {url: `http://alice:s3cret@${there}`}, [urlLayer]: {url: `http://${here}`}})
        expect(sent).toEqual([['here', guest]])
      })
    }

    it(`of ${secretLayer} are not sent to the next URL of the same list`, async () => {
      const dead = `127.0.0.1:${await findUnusedPort()}`
      const urls = [`http://alice:s3cret@${dead}`, `http://${here}`]
      await sendRequest({[secretLayer]: {url: secretLayer === 'environment' ? urls.join(',') : urls}})
      expect(sent).toEqual([['here', guest]])
    })

    it(`of ${secretLayer} are used for their URL, and those of the layer for the others`, async () => {
      const dead = `127.0.0.1:${await findUnusedPort()}`
      const urls = [`http://bob:other@${dead}`, `http://${here}`]
      await sendRequest({
        [secretLayer]: {
          url: secretLayer === 'environment' ? urls.join(',') : urls,
          username: 'alice',
          password: 's3cret',
        },
      })
      expect(sent).toEqual([['here', alice]])
    })
  }
})
