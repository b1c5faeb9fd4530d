import {createCipheriv, createDecipheriv, getCipherInfo, getCiphers, getHashes, pbkdf2, randomBytes} from 'node:crypto'
import {promisify} from 'node:util'
import {termToString} from '../../lib/erlang/parse.js'
import {Atom, type Term, Tuple} from '../../lib/erlang/term.js'
import {ToolError} from '../../lib/errors.js'
import {isBase64} from '../../output/prompt.js'

/** Maps Erlang's cipher names to OpenSSL's, in the order in which RabbitMQ lists them. */
const ciphers: Readonly<Record<string, string>> = {
  chacha20: 'chacha20',
  aes_256_ofb: 'aes-256-ofb',
  aes_192_ofb: 'aes-192-ofb',
  aes_128_ofb: 'aes-128-ofb',
  sm4_ctr: 'sm4-ctr',
  sm4_ofb: 'sm4-ofb',
  sm4_cfb: 'sm4-cfb',
  sm4_cbc: 'sm4-cbc',
  blowfish_ofb64: 'bf-ofb',
  blowfish_cfb64: 'bf-cfb',
  blowfish_cbc: 'bf-cbc',
  des_cfb: 'des-cfb',
  des_cbc: 'des-cbc',
  rc4: 'rc4',
  rc2_cbc: 'rc2-cbc',
  aes_192_cbc: 'aes-192-cbc',
  aes_256_cbc: 'aes-256-cbc',
  aes_128_cfb128: 'aes-128-cfb',
  aes_192_cfb128: 'aes-192-cfb',
  aes_256_cfb128: 'aes-256-cfb',
  aes_128_cfb8: 'aes-128-cfb8',
  aes_192_cfb8: 'aes-192-cfb8',
  aes_256_cfb8: 'aes-256-cfb8',
  aes_256_ctr: 'aes-256-ctr',
  aes_192_ctr: 'aes-192-ctr',
  aes_128_ctr: 'aes-128-ctr',
  des_ede3_cfb: 'des-ede3-cfb',
  aes_128_cbc: 'aes-128-cbc',
  des_ede3_cbc: 'des-ede3-cbc',
  aes_cbc: 'aes-128-cbc',
  aes_cfb128: 'aes-128-cfb',
  aes_cfb8: 'aes-128-cfb8',
  aes_ctr: 'aes-128-ctr',
}

const hashes: Readonly<Record<string, string>> = {
  blake2s: 'blake2s256',
  blake2b: 'blake2b512',
  sm3: 'sm3',
  shake256: 'shake256',
  shake128: 'shake128',
  sha3_512: 'sha3-512',
  sha3_384: 'sha3-384',
  sha3_256: 'sha3-256',
  sha3_224: 'sha3-224',
  sha512_256: 'sha512-256',
  sha512_224: 'sha512-224',
  sha512: 'sha512',
  sha384: 'sha384',
  sha256: 'sha256',
  sha224: 'sha224',
  sha: 'sha1',
  ripemd160: 'ripemd160',
  md5: 'md5',
  md4: 'md4',
}

/** The parameters for encrypting a value, with Erlang's names for the cipher and the hash. */
export interface EncryptionMethod {
  cipher: string
  hash: string
  /** The number of PBKDF2 iterations. */
  iterations: number
}

export const defaultEncryptionMethod: EncryptionMethod = {cipher: 'aes_128_cbc', hash: 'sha256', iterations: 1}

const saltLength = 16

export const isCipher = (name: string) => Object.hasOwn(ciphers, name)
export const isHash = (name: string) => Object.hasOwn(hashes, name)

/** The ciphers that this build of Node.js supports. */
export const listUsableCiphers = () => selectUsable(ciphers, getCiphers())
export const listUsableHashes = () => selectUsable(hashes, getHashes())

const selectUsable = (opensslNames: Readonly<Record<string, string>>, supportedNames: string[]) =>
  Object.keys(opensslNames).filter((name) => supportedNames.includes(opensslNames[name] ?? ''))

/** @throws ToolError (69) if this build of Node.js lacks the cipher or the hash */
export function assertUsable({cipher, hash}: EncryptionMethod): void {
  const hasCipher = listUsableCiphers().includes(cipher)
  if (hasCipher && listUsableHashes().includes(hash)) return
  const missing = hasCipher ? `hash ${hash}` : `cipher ${cipher}`
  throw new ToolError(
    `this Node.js does not support the ${missing}: use another one, or set NODE_OPTIONS=--openssl-legacy-provider if it is a legacy one.`,
    'unavailable',
  )
}

/**
 * Encrypts as RabbitMQ does. Returns the salt, the initialization vector and the padded ciphertext, in Base64.
 *
 * @throws Error if the cipher cannot be used with the hash
 */
export async function encrypt(plaintext: Buffer, passphrase: string, method: EncryptionMethod): Promise<string> {
  const {name, keyLength, ivLength, blockSize} = getCipherParameters(method)
  const salt = randomBytes(saltLength)
  const iv = randomBytes(ivLength)
  const cipher = createCipheriv(name, await deriveKey(passphrase, salt, keyLength, method), iv).setAutoPadding(false)
  const padding = blockSize - (plaintext.length % blockSize)
  const parts = [cipher.update(plaintext), cipher.update(Buffer.alloc(padding, padding)), cipher.final()]
  return Buffer.concat([salt, iv, ...parts]).toString('base64')
}

/**
 * @throws Error if the input is invalid or the passphrase is wrong; a wrong passphrase may also yield garbage instead
 */
export async function decrypt(base64: string, passphrase: string, method: EncryptionMethod): Promise<Buffer> {
  const {name, keyLength, ivLength} = getCipherParameters(method)
  const bytes = decodeBase64(base64)
  const [salt, iv] = [bytes.subarray(0, saltLength), bytes.subarray(saltLength, saltLength + ivLength)]
  const decipher = createDecipheriv(name, await deriveKey(passphrase, salt, keyLength, method), iv)
  decipher.setAutoPadding(false)
  const padded = Buffer.concat([decipher.update(bytes.subarray(saltLength + ivLength)), decipher.final()])
  const padding = padded.at(-1)
  if (padding === undefined || padding > padded.length) throw new RangeError('the padding is wrong')
  return padded.subarray(0, padded.length - padding)
}

function getCipherParameters({cipher}: EncryptionMethod) {
  const name = ciphers[cipher] ?? ''
  const info = getCipherInfo(name)
  if (!info) throw new RangeError('unknown cipher')
  const {keyLength, ivLength = 0, blockSize = 1} = info
  return {name, keyLength, ivLength, blockSize}
}

/** Erlang cannot derive a key with a variable-length hash. */
function deriveKey(passphrase: string, salt: Buffer, length: number, {hash, iterations}: EncryptionMethod) {
  if (hash.startsWith('shake')) throw new RangeError('a hash of variable length')
  return promisify(pbkdf2)(passphrase, salt, iterations, length, hashes[hash] ?? '')
}

/** Like Erlang, ignores whitespace and rejects all other invalid characters. */
function decodeBase64(text: string): Buffer {
  const compact = text.replace(/[ \t\r\n]/g, '')
  if (!isBase64(compact)) throw new RangeError('not valid Base64')
  return Buffer.from(compact, 'base64')
}

/**
 * Extracts the Base64 ciphertext from a configuration value, which is a string or `{encrypted, Text}`.
 *
 * @throws SyntaxError
 */
export function extractCiphertext(term: Term): string {
  const [tag, value] = term instanceof Tuple && term.elements.length === 2 ? term.elements : []
  const text = termToString(tag instanceof Atom && tag.name === 'encrypted' ? value : term)
  if (text === undefined) throw new SyntaxError('not an encrypted value')
  return text
}
