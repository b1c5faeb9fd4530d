import {createHash, createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes, sign} from 'node:crypto'
import {mkdtempSync, readFileSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

/** The paths of a certificate and its key, as PEM files. */
export interface Pair {
  cert: string
  key: string
}

interface Subject {
  name: string
  publicKey: KeyObject
  privateKey: KeyObject
}

type Validity = [notBefore: Date, notAfter: Date]

/** A CA in a folder of its own. Node.js cannot create X.509 certificates, so this encodes them as RFC 5280 specifies. */
export class Authority implements Pair {
  readonly folder = mkdtempSync(join(tmpdir(), 'rmqctl-ca-'))
  readonly cert = join(this.folder, 'ca.pem')
  readonly key = join(this.folder, 'ca.key')
  readonly #self = createSubject('ca')

  /** @param days how long the certificate of the CA is valid */
  constructor(days = 90) {
    this.#issue(this.#self, validFor(days), extension(oids.basicConstraints, sequence(isTrue), isTrue))
  }

  /** @param names the subjectAltName, such as `DNS:localhost,IP:127.0.0.1` */
  sign(name: string, names: string, days = 2): Pair {
    return this.#issue(createSubject(name), validFor(days), subjectAltName(names))
  }

  /** Signs a certificate that is not valid before 2090. */
  postdate(name: string, names: string): Pair {
    return this.#issue(createSubject(name), [new Date('2090-01-01'), new Date('2091-01-01')], subjectAltName(names))
  }

  #issue(subject: Subject, validity: Validity, ownExtension: Buffer): Pair {
    const algorithm = sequence(oids.ecdsaWithSha256)
    const extensions = sequence(
      ownExtension,
      extension(oids.subjectKeyId, der(tags.octetString, keyIdOf(subject))),
      extension(oids.authorityKeyId, sequence(der(tags.keyId, keyIdOf(this.#self)))),
    )
    const signed = sequence(
      der(tags.version, der(tags.integer, Buffer.of(2))),
      // The first byte keeps the serial number positive.
      der(tags.integer, Buffer.of(1), randomBytes(15)),
      algorithm,
      encodeName(this.#self),
      sequence(...validity.map(encodeTime)),
      encodeName(subject),
      encodePublicKey(subject),
      der(tags.extensions, extensions),
    )
    const signature = der(tags.bitString, Buffer.of(0), sign('sha256', signed, this.#self.privateKey))
    const lines = sequence(signed, algorithm, signature)
      .toString('base64')
      .replace(/.{1,64}/g, '$&\n')
    const pair = {cert: join(this.folder, `${subject.name}.pem`), key: join(this.folder, `${subject.name}.key`)}
    writeFileSync(pair.cert, `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`)
    writeFileSync(pair.key, subject.privateKey.export({type: 'pkcs8', format: 'pem'}), {mode: 0o600})
    return pair
  }
}

export const contents = ({cert, key}: Pair) => ({cert: readFileSync(cert), key: readFileSync(key)})

/** Writes a copy of a private key that needs a passphrase. */
export function encryptKey(key: string, passphrase: string, target: string): void {
  const pem = createPrivateKey(readFileSync(key)).export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-256-cbc',
    passphrase,
  })
  writeFileSync(target, pem, {mode: 0o600})
}

const createSubject = (name: string): Subject => ({name, ...generateKeyPairSync('ec', {namedCurve: 'prime256v1'})})

function validFor(days: number): Validity {
  const now = Date.now()
  return [new Date(now), new Date(now + days * 86_400_000)]
}

const tags = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  oid: 0x06,
  utf8String: 0x0c,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
  keyId: 0x80,
  dnsName: 0x82,
  ipAddress: 0x87,
  version: 0xa0,
  extensions: 0xa3,
}

/** Encodes one DER value of less than 64 KB. */
function der(tag: number, ...parts: Buffer[]): Buffer {
  const body = Buffer.concat(parts)
  const {length} = body
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
  return Buffer.concat([Buffer.of(tag, ...size), body])
}

const sequence = (...parts: Buffer[]) => der(tags.sequence, ...parts)
const isTrue = der(tags.boolean, Buffer.of(0xff))
const oid = (hex: string) => der(tags.oid, Buffer.from(hex, 'hex'))

const oids = {
  commonName: oid('550403'),
  subjectKeyId: oid('551d0e'),
  subjectAltName: oid('551d11'),
  basicConstraints: oid('551d13'),
  authorityKeyId: oid('551d23'),
  ecdsaWithSha256: oid('2a8648ce3d040302'),
}

const extension = (id: Buffer, value: Buffer, isCritical: Buffer = Buffer.alloc(0)) =>
  sequence(id, isCritical, der(tags.octetString, value))

function subjectAltName(names: string): Buffer {
  const encoded = names.split(',').map((entry) => {
    const [, host, address] = /^(?:DNS:(.+)|IP:([\d.]+))$/.exec(entry) ?? []
    if (host) return der(tags.dnsName, Buffer.from(host))
    if (address) return der(tags.ipAddress, Buffer.from(address.split('.').map(Number)))
    throw new Error(`${entry} is neither a DNS name nor an IPv4 address`)
  })
  return extension(oids.subjectAltName, sequence(...encoded))
}

const encodeName = ({name}: Subject) =>
  sequence(der(tags.set, sequence(oids.commonName, der(tags.utf8String, Buffer.from(name)))))

const encodePublicKey = ({publicKey}: Subject) => publicKey.export({type: 'spki', format: 'der'})

const keyIdOf = (subject: Subject) => createHash('sha1').update(encodePublicKey(subject)).digest()

function encodeTime(date: Date): Buffer {
  const text = date.toISOString().replace(/[-:T]|\.\d+/g, '')
  return date.getUTCFullYear() < 2050
    ? der(tags.utcTime, Buffer.from(text.slice(2)))
    : der(tags.generalizedTime, Buffer.from(text))
}
