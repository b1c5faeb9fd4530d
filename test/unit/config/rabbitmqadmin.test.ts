import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join, resolve} from 'node:path'

import {afterAll, afterEach, describe, expect, it, vi} from 'vitest'
import {loadConfiguration} from '../../../src/cli/rabbitmqadmin/configuration.ts'
import {openConnection} from '../../../src/cli/rabbitmqadmin/connection.ts'
import type {Target} from '../../../src/client/http/options.ts'
import {resolveSettings} from '../../../src/config/resolve.ts'
import {CertificateAuthority, readPair} from '../../helpers/certificates.ts'
import {brokerHeaders} from '../../helpers/connections.ts'
import {createTestContext} from '../../helpers/context.ts'
import {Servers} from '../../helpers/servers.ts'

const home = mkdtempSync(join(tmpdir(), 'rmqctl-admin-'))
const ca = new CertificateAuthority()
const servers = new Servers()
afterAll(async () => {
  await servers.close()
  for (const path of [home, ca.directory]) rmSync(path, {recursive: true})
})

const warnings: string[] = []
vi.spyOn(process.stderr, 'write').mockImplementation((text) => warnings.push(String(text)) > 0)
afterAll(() => vi.restoreAllMocks())
afterEach(() => void warnings.splice(0))

const env = {HOME: home, RMQCTL_CONFIG: join(home, 'config.toml'), RMQCTL_RETRIES: '0'}

/** Connects with the section `x` of rabbitmqadmin's file. */
async function resolved(text: string) {
  writeFileSync(join(home, '.rabbitmqadmin.conf'), text)
  writeFileSync(env.RMQCTL_CONFIG, '')
  const configuration = loadConfiguration({node: 'x'}, env)
  const {client} = await openConnection(configuration, createTestContext(env))
  const target = client.account as Target
  return {
    client,
    target,
    vhost: configuration.values.vhost,
    url: target.url.href,
    login: await target.login.getCredentials(),
  }
}
const url = async (text: string) => (await resolved(text)).url

describe('a profile of rabbitmqadmin 1', () => {
  const first = (lines: string) => url(`[x]\nusername = u\n${lines}`.replaceAll(' | ', '\n'))
  const cases: Array<[string, string]> = [
    ['password = p', 'http://localhost:15672/'],
    ['hostname = mq | port = 80 | password = p', 'http://mq/'],
    ['hostname = ::1 | password = p', 'http://[::1]:15672/'],
    ['hostname = mq | ssl = True | password = p', 'https://mq:15672/'],
    ['hostname = mq | path_prefix = /a/b | password = p', 'http://mq:15672/a/b'],
    ['path_prefix = /mq/api | password = p', 'http://localhost:15672/mq/api'],
    ['base_uri = http://mq:81 | hostname = no | port = 1 | password = p', 'http://mq:81/'],
    ['base_uri = https://a:b@mq | port = 82', 'https://mq:82/'],
  ]
  it.each(cases)('with %s has the URL %s', async (lines, href) => expect(await first(lines)).toBe(href))

  it('has the defaults of its file, and unchanged passwords', async () => {
    const text = '[DEFAULT]\nusername: u\n[x]\npassword = s3c;ret#%%1\nvhost = /a\n'
    expect(await resolved(text)).toMatchObject({login: {username: 'u', password: 's3c;ret#%1'}, vhost: '/a'})
    expect(warnings).toEqual([])
  })

  it('reads `no` as false, and reports it', async () => {
    for (const word of ['false', 'no', '0', 'Off']) {
      expect(await first(`ssl = ${word} | password = p`)).toBe('http://localhost:15672/')
    }
    const [line] = warnings
    expect(warnings).toEqual([line, line, line, line])
    expect(line).toMatch(
      /^Warning: ssl of profile "x" in .* is read as False; rabbitmqadmin 1 reads every word except False/,
    )
    await expect(first('ssl_insecure = perhaps | password = p')).rejects.toThrow(/must be True or False/)
  })

  it('finds its files from the working directory', async () => {
    const pair = ca.sign('client', 'DNS:client')
    const text = `[x]\nssl=True\nssl_insecure=True\nssl_key_file=${pair.key}\nssl_cert_file=${pair.cert}\nssl_ca_cert_file=${ca.cert}`
    const {cert, key} = readPair(pair)
    expect((await resolved(text)).target.tls).toEqual({
      rejectUnauthorized: false,
      ca: expect.stringContaining('CERTIFICATE'),
      cert: `${cert}`,
      key: `${key}`,
    })
    await expect(resolved('[x]\nssl=True\nssl_ca_cert_file=nope.pem')).rejects.toThrow(
      `The file ${resolve('nope.pem')} of `,
    )
  })

  it('may trust a certificate for another host', async () => {
    const port = await servers.https(readPair(ca.sign('other', 'DNS:other')), (_request, response) =>
      response.writeHead(200, brokerHeaders).end('{}'),
    )
    const text = `[x]\nhostname=127.0.0.1\nport=${port}\nssl=True\nssl_ca_cert_file=${ca.cert}\n`
    const sendRequest = async (more: string) => {
      const {client} = await resolved(text + more)
      return client.get('/overview').finally(() => client.close())
    }
    expect(await sendRequest('ssl_disable_hostname_verification=True')).toEqual({})
    await expect(sendRequest('')).rejects.toThrow(/is not for 127\.0\.0\.1 but for DNS:other/)
  })

  const refused: Array<[string, RegExp]> = [
    ['port = s3cret', /port of profile "x" in .* must be a port number/],
    ['port = 65536', /a port number/],
    ['request_timeout = 1.5', /integer number of seconds/],
    ['password = 5%', /has a single %/],
    ['base_uri = s3cret', /must be a URI/],
    ['foo = s3cret', /Unknown setting 'foo'/],
    ['username = a | username = s3cret', /Line 3 of .* cannot be read/],
    ['hostname = "mq" | password = s3cret', /is written for version 2/],
  ]
  it.each(refused)('is refused with %s', async (lines, message) => {
    const outcome = resolved(`[x]\n${lines.replaceAll(' | ', '\n')}`)
    await expect(outcome).rejects.toThrow(message)
    await expect(outcome).rejects.not.toThrow('s3cret')
  })

  it.each([
    ['--profile', {profile: ['x']}, {}, '[default]\nurl = "http://other"'],
    ['--profile', {profile: ['default']}, {}, ''],
    ['RMQCTL_PROFILE', {}, {RMQCTL_PROFILE: 'x'}, '[default]\nurl = "http://other"'],
    ['current_profile', {}, {}, 'current_profile = "x"\n[default]\nurl = "http://other"'],
  ])('is an unknown profile for %s %j, and selects no other broker', async (source, flags, variables, toml) => {
    writeFileSync(join(home, '.rabbitmqadmin.conf'), '[x]\nhostname = mq\n[default]\nhostname = mq\n')
    writeFileSync(env.RMQCTL_CONFIG, toml)
    await expect(resolveSettings(flags, createTestContext({...env, ...variables}))).rejects.toMatchObject({
      exit: 'config',
      message: expect.stringContaining(`of ${source} is not in ${env.RMQCTL_CONFIG}`),
    })
  })
})
