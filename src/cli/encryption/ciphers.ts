import {createCipheriv, createDecipheriv, getCipherInfo, getCiphers, getHashes, pbkdf2, randomBytes} from 'node:crypto'
import {promisify} from 'node:util'
import {termToString} from '../../lib/erlang/parse.ts'
import {Atom, type Term, Tuple} from '../../lib/erlang/term.ts'
import {ToolError} from '../../lib/errors.ts'
import {splitNames} from '../../output/columns.ts'
import {isBase64} from '../../output/prompt.ts'

/** Erlang's names of the ciphers, in the order in which RabbitMQ lists them. */
const ciphers = splitNames(
  'chacha20 aes_256_ofb aes_192_ofb aes_128_ofb sm4_ctr sm4_ofb sm4_cfb sm4_cbc blowfish_ofb64 blowfish_cfb64',
  'blowfish_cbc des_cfb des_cbc rc4 rc2_cbc aes_192_cbc aes_256_cbc aes_128_cfb128 aes_192_cfb128 aes_256_cfb128',
  'aes_128_cfb8 aes_192_cfb8 aes_256_cfb8 aes_256_ctr aes_192_ctr aes_128_ctr des_ede3_cfb aes_128_cbc des_ede3_cbc',
  'aes_cbc aes_cfb128 aes_cfb8 aes_ctr',
)
const hashes = splitNames(
  'blake2s blake2b sm3 shake256 shake128 sha3_512 sha3_384 sha3_256 sha3_224 sha512_256 sha512_224 sha512 sha384',
  'sha256 sha224 sha ripemd160 md5 md4',
)

/** Maps Erlang's names of ciphers and hashes to OpenSSL's, where replacing `_` with `-` is not enough. */
const irregularNames: Readonly<Record<string, string>> = {
  blowfish_ofb64: 'bf-ofb',
  blowfish_cfb64: 'bf-cfb',
  blowfish_cbc: 'bf-cbc',
  aes_128_cfb128: 'aes-128-cfb',
  aes_192_cfb128: 'aes-192-cfb',
  aes_256_cfb128: 'aes-256-cfb',
  aes_cbc: 'aes-128-cbc',
  aes_cfb128: 'aes-128-cfb',
  aes_cfb8: 'aes-128-cfb8',
  aes_ctr: 'aes-128-ctr',
  blake2s: 'blake2s256',
  blake2b: 'blake2b512',
  sha: 'sha1',
}

const toOpensslName = (name: string) => irregularNames[name] ?? name.replaceAll('_', '-')

/** The parameters for encrypting a value, with Erlang's names for the cipher and the hash. */
export interface EncryptionMethod {
  cipher: string
  hash: string
  /** The number of PBKDF2 iterations. */
  iterations: number
}

export const defaultEncryptionMethod: EncryptionMethod = {cipher: 'aes_128_cbc', hash: 'sha256', iterations: 1}

const saltLength = 16

export const isCipher = (name: string) => ciphers.includes(name)
export const isHash = (name: string) => hashes.includes(name)

/** Lists those of RabbitMQ's ciphers that this build of Node.js supports. */
export const listUsableCiphers = () => ciphers.filter((name) => getCiphers().includes(toOpensslName(name)))
export const listUsableHashes = () => hashes.filter((name) => getHashes().includes(toOpensslName(name)))

/** @throws ToolError (69) if this build of Node.js lacks the cipher or the hash */
export function assertUsable({cipher, hash}: EncryptionMethod): void {
  const hasCipher = listUsableCiphers().includes(cipher)
  if (hasCipher && listUsableHashes().includes(hash)) return
  const missing = hasCipher ? `hash ${hash}` : `cipher ${cipher}`
  throw new ToolError(
    `this Node.js does not support the ${missing}: choose another algorithm, or enable legacy algorithms with NODE_OPTIONS=--openssl-legacy-provider.`,
    'unavailable',
  )
}

/**
 * Encrypts as RabbitMQ does. Returns the salt, the initialization vector and the padded ciphertext, in Base64.
 *
 * @throws Error if the cipher or the hash is unavailable, or the hash has a variable length (SHAKE)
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

/** Reverses `encrypt`. @throws Error for invalid input or a wrong passphrase, which may also yield garbage instead */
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
  const name = toOpensslName(cipher)
  const info = getCipherInfo(name)
  if (!info) throw new RangeError('unknown cipher')
  const {keyLength, ivLength = 0, blockSize = 1} = info
  return {name, keyLength, ivLength, blockSize}
}

/** Erlang rejects a variable-length hash too. */
function deriveKey(passphrase: string, salt: Buffer, length: number, {hash, iterations}: EncryptionMethod) {
  if (hash.startsWith('shake')) throw new RangeError('a hash of variable length')
  return promisify(pbkdf2)(passphrase, salt, iterations, length, toOpensslName(hash))
}

/** Decodes Base64 as Erlang does: whitespace is ignored, and all other invalid characters are rejected. */
function decodeBase64(text: string): Buffer {
  const compact = text.replace(/[ \t\r\n]/g, '')
  if (!isBase64(compact)) throw new RangeError('not valid Base64')
  return Buffer.from(compact, 'base64')
}

/** Extracts the Base64 text from a configuration value: a string or `{encrypted, Text}`. @throws SyntaxError */
export function extractCiphertext(term: Term): string {
  const [tag, value] = term instanceof Tuple && term.elements.length === 2 ? term.elements : []
  const text = termToString(tag instanceof Atom && tag.name === 'encrypted' ? value : term)
  if (text === undefined) throw new SyntaxError('not an encrypted value')
  return text
}
