import {createPrivateKey, X509Certificate} from 'node:crypto'
import type {TlsFile, TlsFiles, TlsOptions} from '../client/http/options.ts'
import {ConfigError} from '../lib/errors.ts'
import type {Context} from '../output/context.ts'
import {promptForSecret} from '../output/prompt.ts'
import {readSettingFile} from './profiles.ts'
import {readSystemCa, splitCertificates} from './system_ca.ts'

/**
 * Reads and validates the CA certificates, client certificate and private key. Without a CA file, the system's CAs are
 * trusted. They are not loaded with --insecure, which verifies no certificate.
 *
 * @throws ConfigError (78) if a file is unreadable or invalid, or the key does not match the certificate
 */
export async function loadTls(files: TlsFiles, context: Context): Promise<TlsOptions> {
  const {cacert, cert, key = cert, passphrase, serverName, insecure} = files
  const tls: TlsOptions = {rejectUnauthorized: !insecure}
  if (serverName) {
    // SNI does not allow an IP address (RFC 6066, section 3).
    if (!/^(?![\d.]+$)\w[\w.-]*$/.test(serverName.value))
      throw new ConfigError(`${serverName.source} must be a host name, such as mq.example.`)
    tls.servername = serverName.value
  }
  if (cacert) {
    tls.ca = readSettingFile(cacert)
    parseCertificates(cacert, tls.ca)
  } else if (!insecure) {
    tls.getSystemCa = readSystemCa
  }
  if (cert && key) {
    tls.cert = readSettingFile(cert)
    tls.key = key === cert ? tls.cert : readSettingFile(key)
    const needsPrompt = isEncrypted(tls.key) && !passphrase && context.io.canPrompt
    const validate = (secret?: string) => validateKeyPair({cert, key, passphrase}, `${tls.cert}`, `${tls.key}`, secret)
    let pendingPassphrase: Promise<string> | undefined
    if (needsPrompt) tls.getPassphrase = () => (pendingPassphrase ??= promptForPassphrase(context, key, validate))
    else validate(passphrase?.value)
    if (passphrase) tls.passphrase = passphrase.value
  } else if (key) {
    throw new ConfigError(`${key.source} requires a certificate: specify it with --cert.`)
  }
  return tls
}

/** OpenSSL accepts a file without any certificates, so that case is rejected here. */
function parseCertificates({value, source}: TlsFile, pem: string): X509Certificate[] {
  const blocks = splitCertificates(pem)
  try {
    if (blocks.length > 0) return blocks.map((block) => new X509Certificate(block))
  } catch {}
  throw new ConfigError(`The file ${value} of ${source} has no valid PEM certificate.`)
}

const isEncrypted = (pem: string) => /ENCRYPTED/.test(pem)

async function promptForPassphrase(
  context: Context,
  {value}: TlsFile,
  validate: (secret: string) => void,
): Promise<string> {
  const secret = (await promptForSecret(context, `Passphrase for ${value}: `)) ?? ''
  validate(secret)
  return secret
}

type KeyPairFiles = {cert: TlsFile; key: TlsFile} & Pick<TlsFiles, 'passphrase'>

function validateKeyPair(files: KeyPairFiles, certPem: string, keyPem: string, secret?: string): void {
  const {cert, key, passphrase} = files
  const [leaf] = parseCertificates(cert, certPem)
  let isMatch: boolean | undefined
  try {
    isMatch = leaf?.checkPrivateKey(createPrivateKey({key: keyPem, ...(secret !== undefined && {passphrase: secret})}))
  } catch {
    throw new ConfigError(
      describeUnusableKey(key, keyPem, secret === undefined ? undefined : (passphrase?.source ?? 'the terminal')),
    )
  }
  if (!isMatch) {
    throw new ConfigError(
      `The key in ${key.value} of ${key.source} does not match the certificate in ${cert.value} of ${cert.source}.`,
    )
  }
}

function describeUnusableKey({value, source}: TlsFile, pem: string, secretSource: string | undefined): string {
  if (!isEncrypted(pem)) return `The file ${value} of ${source} has no valid PEM private key.`
  return secretSource === undefined
    ? `The key in ${value} of ${source} is encrypted: set its passphrase in RMQCTL_KEY_PASSPHRASE or as key_passphrase of a profile.`
    : `The passphrase of ${secretSource} does not decrypt the key in ${value} of ${source}.`
}
