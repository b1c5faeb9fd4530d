import {createPrivateKey, X509Certificate} from 'node:crypto'
import type {Tls, TlsFile, TlsFiles} from '../client/http/options.js'
import {ConfigError} from '../lib/errors.js'
import type {Context} from '../output/context.js'
import {readTextFile} from '../output/input.js'

/** @throws ConfigError for a file that cannot be read or used, and for a key that does not match the certificate */
export async function loadTls(
  {cacert, cert, key = cert, passphrase, insecure}: TlsFiles,
  context: Context,
): Promise<Tls> {
  const tls: Tls = {rejectUnauthorized: !insecure}
  if (cacert) {
    tls.ca = await read(cacert)
    parseCertificates(cacert, tls.ca)
  }
  if (cert && key) {
    tls.cert = await read(cert)
    tls.key = key === cert ? tls.cert : await read(key)
    const isLocked = isEncrypted(tls.key) && !passphrase && context.io.canPrompt
    const check = (secret?: string) => checkPair({cert, key, passphrase}, `${tls.cert}`, `${tls.key}`, secret)
    let asked: Promise<string> | undefined
    if (isLocked) tls.unlock = () => (asked ??= askPassphrase(context, key, check))
    else check(passphrase?.value)
    if (passphrase) tls.passphrase = passphrase.value
  } else if (key) {
    throw new ConfigError(`${key.source} needs a certificate too: give it with --cert.`)
  }
  return tls
}

async function read({value, source}: TlsFile): Promise<string> {
  return readTextFile(value).catch((error: NodeJS.ErrnoException) => {
    throw new ConfigError(`The file ${value} of ${source} cannot be read (${error.code}).`)
  })
}

/** Checked here, since OpenSSL accepts a file without certificates. */
function parseCertificates({value, source}: TlsFile, pem: string): X509Certificate[] {
  const blocks = pem.match(/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]+-----END[^\n]*/g) ?? []
  try {
    if (blocks.length > 0) return blocks.map((block) => new X509Certificate(block))
  } catch {}
  throw new ConfigError(`The file ${value} of ${source} has no valid PEM certificate.`)
}

const isEncrypted = (pem: string) => /ENCRYPTED/.test(pem)

async function askPassphrase(context: Context, {value}: TlsFile, check: (secret: string) => void): Promise<string> {
  const {promptForSecret} = await import('../output/prompt.js')
  const secret = (await promptForSecret(context, `Passphrase of ${value}: `)) ?? ''
  check(secret)
  return secret
}

type Pair = {cert: TlsFile; key: TlsFile} & Pick<TlsFiles, 'passphrase'>

function checkPair({cert, key, passphrase}: Pair, certPem: string, keyPem: string, secret?: string): void {
  const [leaf] = parseCertificates(cert, certPem)
  let matches: boolean | undefined
  try {
    matches = leaf?.checkPrivateKey(createPrivateKey({key: keyPem, ...(secret !== undefined && {passphrase: secret})}))
  } catch {
    throw new ConfigError(
      describeUnusableKey(key, keyPem, secret === undefined ? undefined : (passphrase?.source ?? 'the terminal')),
    )
  }
  if (!matches) {
    throw new ConfigError(
      `The key in ${key.value} of ${key.source} does not belong to the certificate in ${cert.value} of ${cert.source}.`,
    )
  }
}

function describeUnusableKey({value, source}: TlsFile, pem: string, secretSource: string | undefined): string {
  if (!isEncrypted(pem)) return `The file ${value} of ${source} has no valid PEM private key.`
  return secretSource === undefined
    ? `The key in ${value} of ${source} is encrypted: give its passphrase in RMQCTL_KEY_PASSPHRASE or as key_passphrase of a profile.`
    : `The passphrase of ${secretSource} does not open the key in ${value} of ${source}.`
}
