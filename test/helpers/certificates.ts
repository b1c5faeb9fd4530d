import {createHash, createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes, sign} from 'node:crypto'
import {mkdtempSync, readFileSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

/** The paths of a certificate and its key, as PEM files. */
export interface CertificatePair {
  cert: string
  key: string
}

interface Subject {
  name: string
  publicKey: KeyObject
  privateKey: KeyObject
}

type Validity = [notBefore: Date, notAfter: Date]

/**
 * A CA in a temporary directory. Node.js cannot create X.509 certificates, so this class encodes them according to RFC
 * 5280.
 */
export class CertificateAuthority implements CertificatePair {
  readonly directory = mkdtempSync(join(tmpdir(), 'rmqctl-ca-'))
  readonly cert = join(this.directory, 'ca.pem')
  readonly key = join(this.directory, 'ca.key')
  readonly #subject = createSubject('ca')

  /** @param days the validity period of the CA certificate */
  constructor(days = 90) {
    this.#issue(
      this.#subject,
      createValidity(days),
      encodeExtension(oids.basicConstraints, encodeSequence(encodedTrue), encodedTrue),
    )
  }

  /** @param altNames the subjectAltName, such as `DNS:localhost,IP:127.0.0.1` */
  sign(name: string, altNames: string, days = 2): CertificatePair {
    return this.#issue(createSubject(name), createValidity(days), encodeSubjectAltName(altNames))
  }

  /** Signs a certificate that is not valid before 2090. */
  signNotYetValid(name: string, altNames: string): CertificatePair {
    return this.#issue(
      createSubject(name),
      [new Date('2090-01-01'), new Date('2091-01-01')],
      encodeSubjectAltName(altNames),
    )
  }

  #issue(subject: Subject, validity: Validity, extraExtension: Buffer): CertificatePair {
    const algorithm = encodeSequence(oids.ecdsaWithSha256)
    const extensions = encodeSequence(
      extraExtension,
      encodeExtension(oids.subjectKeyId, encodeDer(tags.octetString, computeKeyId(subject))),
      encodeExtension(oids.authorityKeyId, encodeSequence(encodeDer(tags.keyId, computeKeyId(this.#subject)))),
    )
    const tbsCertificate = encodeSequence(
      encodeDer(tags.version, encodeDer(tags.integer, Buffer.of(2))),
      // The first byte keeps the serial number positive.
      encodeDer(tags.integer, Buffer.of(1), randomBytes(15)),
      algorithm,
      encodeName(this.#subject),
      encodeSequence(...validity.map(encodeTime)),
      encodeName(subject),
      encodePublicKey(subject),
      encodeDer(tags.extensions, extensions),
    )
    const signature = encodeDer(tags.bitString, Buffer.of(0), sign('sha256', tbsCertificate, this.#subject.privateKey))
    const lines = encodeSequence(tbsCertificate, algorithm, signature)
      .toString('base64')
      .replace(/.{1,64}/g, '$&\n')
    const pair = {cert: join(this.directory, `${subject.name}.pem`), key: join(this.directory, `${subject.name}.key`)}
    writeFileSync(pair.cert, `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`)
    writeFileSync(pair.key, subject.privateKey.export({type: 'pkcs8', format: 'pem'}), {mode: 0o600})
    return pair
  }
}

export const readPair = ({cert, key}: CertificatePair) => ({cert: readFileSync(cert), key: readFileSync(key)})

/** Writes a passphrase-protected copy of a private key. */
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

function createValidity(days: number): Validity {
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
function encodeDer(tag: number, ...parts: Buffer[]): Buffer {
  const body = Buffer.concat(parts)
  const {length} = body
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
  return Buffer.concat([Buffer.of(tag, ...size), body])
}

const encodeSequence = (...parts: Buffer[]) => encodeDer(tags.sequence, ...parts)
const encodedTrue = encodeDer(tags.boolean, Buffer.of(0xff))
const encodeOid = (hex: string) => encodeDer(tags.oid, Buffer.from(hex, 'hex'))

const oids = {
  commonName: encodeOid('550403'),
  subjectKeyId: encodeOid('551d0e'),
  subjectAltName: encodeOid('551d11'),
  basicConstraints: encodeOid('551d13'),
  authorityKeyId: encodeOid('551d23'),
  ecdsaWithSha256: encodeOid('2a8648ce3d040302'),
}

const encodeExtension = (id: Buffer, value: Buffer, criticalFlag: Buffer = Buffer.alloc(0)) =>
  encodeSequence(id, criticalFlag, encodeDer(tags.octetString, value))

function encodeSubjectAltName(altNames: string): Buffer {
  const encoded = altNames.split(',').map((entry) => {
    const [, host, address] = /^(?:DNS:(.+)|IP:([\d.]+))$/.exec(entry) ?? []
    if (host) return encodeDer(tags.dnsName, Buffer.from(host))
    if (address) return encodeDer(tags.ipAddress, Buffer.from(address.split('.').map(Number)))
    throw new Error(`${entry} is neither a DNS name nor an IPv4 address`)
  })
  return encodeExtension(oids.subjectAltName, encodeSequence(...encoded))
}

const encodeName = ({name}: Subject) =>
  encodeSequence(encodeDer(tags.set, encodeSequence(oids.commonName, encodeDer(tags.utf8String, Buffer.from(name)))))

const encodePublicKey = ({publicKey}: Subject) => publicKey.export({type: 'spki', format: 'der'})

const computeKeyId = (subject: Subject) => createHash('sha1').update(encodePublicKey(subject)).digest()

function encodeTime(date: Date): Buffer {
  const text = date.toISOString().replace(/[-:T]|\.\d+/g, '')
  return date.getUTCFullYear() < 2050
    ? encodeDer(tags.utcTime, Buffer.from(text.slice(2)))
    : encodeDer(tags.generalizedTime, Buffer.from(text))
}
