import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, describe, expect, it} from 'vitest'
import {loadTls} from '../../../src/config/tls.ts'
import {ConfigError} from '../../../src/lib/errors.ts'
import {CertificateAuthority, encryptKey} from '../../helpers/certificates.ts'
import {createTestContext} from '../../helpers/context.ts'

const ca = new CertificateAuthority()
const client = ca.sign('client', 'DNS:client')
const other = ca.sign('other', 'DNS:other')
const directory = mkdtempSync(join(tmpdir(), 'rmqctl-tls-'))
afterAll(() => [ca.directory, directory].forEach((each) => void rmSync(each, {recursive: true})))

const file = (value: string, source: string) => ({value, source})
const write = (name: string, ...parts: string[]) => {
  const path = join(directory, name)
  writeFileSync(path, parts.join('\n'))
  return path
}

describe('TLS', () => {
  it('verifies the server unless --insecure is set', async () => {
    expect(await loadTls({insecure: false}, createTestContext())).toMatchObject({rejectUnauthorized: true})
    expect(await loadTls({insecure: true}, createTestContext())).toMatchObject({rejectUnauthorized: false})
  })

  it('reads CA certificates, the certificate and its key', async () => {
    const tls = await loadTls(
      {
        cacert: file(ca.cert, '--cacert'),
        cert: file(client.cert, '--cert'),
        key: file(client.key, '--key'),
        insecure: false,
      },
      createTestContext(),
    )
    const text = (path: string) => readFileSync(path, 'utf8')
    expect(tls).toEqual({
      rejectUnauthorized: true,
      ca: text(ca.cert),
      cert: text(client.cert),
      key: text(client.key),
    })
  })

  it('finds the key in the file of the certificate', async () => {
    const both = write('both.pem', readFileSync(client.cert, 'utf8'), readFileSync(client.key, 'utf8'))
    const tls = await loadTls({cert: file(both, '--cert'), insecure: false}, createTestContext())
    expect(tls.key).toContain('PRIVATE KEY')
  })

  const encrypted = join(directory, 'encrypted.key')
  encryptKey(client.key, 's3cret', encrypted)
  it('accepts an encrypted key with its passphrase', async () => {
    const passphrase = file('s3cret', 'RMQCTL_KEY_PASSPHRASE')
    const tls = await loadTls(
      {cert: file(client.cert, ''), key: file(encrypted, ''), passphrase, insecure: false},
      createTestContext(),
    )
    expect(tls).toMatchObject({key: readFileSync(encrypted, 'utf8'), passphrase: 's3cret'})
  })

  const garbage = write('garbage.pem', 'hello')
  const broken = write('broken.pem', '-----BEGIN CERTIFICATE-----', 'AAAA', '-----END CERTIFICATE-----')
  const cases: Array<[string, Omit<Parameters<typeof loadTls>[0], 'insecure'>, RegExp]> = [
    ['a missing file', {cacert: file('/nope/ca', '--cacert')}, /\/nope\/ca of --cacert cannot be read \(ENOENT\)/],
    [
      'a CA file without a certificate',
      {cacert: file(garbage, 'RMQCTL_CACERT')},
      /garbage.pem of RMQCTL_CACERT has no valid PEM cert/,
    ],
    ['an invalid CA file', {cacert: file(broken, '--cacert')}, /has no valid PEM certificate/],
    ['a certificate without its key', {cert: file(client.cert, '--cert')}, /has no valid PEM private key/],
    ['a key without its certificate', {key: file(client.key, '--key')}, /--key requires a certificate/],
    [
      'a file that is not a key',
      {cert: file(client.cert, '--cert'), key: file(garbage, 'RMQCTL_KEY')},
      /of RMQCTL_KEY has no valid PEM private key/,
    ],
    [
      'a mismatched key',
      {cert: file(client.cert, '--cert'), key: file(other.key, '--key')},
      /other.key of --key does not match .*client.pem of --cert/,
    ],
    [
      'an encrypted key without its passphrase',
      {cert: file(client.cert, '--cert'), key: file(encrypted, '--key')},
      /encrypted\.key of --key is encrypted: set its passphrase in RMQCTL_KEY_PASSPHRASE/,
    ],
    [
      'another passphrase',
      {
        cert: file(client.cert, '--cert'),
        key: file(encrypted, '--key'),
        passphrase: file('wr0ng', 'RMQCTL_KEY_PASSPHRASE'),
      },
      /^The passphrase of RMQCTL_KEY_PASSPHRASE does not decrypt the key in .*encrypted\.key of --key\.$/,
    ],
  ]
  for (const [name, files, message] of cases) {
    it(`refuses ${name}`, async () => {
      const error = await loadTls({...files, insecure: false}, createTestContext()).catch((thrown: unknown) => thrown)
      expect(error).toBeInstanceOf(ConfigError)
      expect((error as Error).message).toMatch(message)
      expect((error as Error).message).not.toMatch(/s3cret|wr0ng/)
    })
  }
})

it("does not read the system's CA certificates with --insecure", async () => {
  expect(await loadTls({insecure: true}, createTestContext())).toEqual({rejectUnauthorized: false})
})
