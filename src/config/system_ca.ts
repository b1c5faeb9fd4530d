import {readdirSync, readFileSync} from 'node:fs'
import {delimiter, join} from 'node:path'
import tls from 'node:tls'

/** The paths of the system's CA bundle on Debian and Alpine, Fedora and RHEL (two paths), SUSE, and macOS and the BSDs. */
const bundleFiles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
]

const cache = new Map<string, string[]>()

/**
 * Reads the CA certificates that the system trusts, and those of NODE_EXTRA_CA_CERTS. SSL_CERT_FILE replaces the system's
 * bundle, and SSL_CERT_DIR its directory. Files that cannot be read are skipped.
 *
 * Node.js's built-in certificates are used if the system has none, and on Windows and macOS, whose stores do not list all
 * public CAs.
 *
 * @returns one PEM block for each certificate. The result is cached by the values of these environment variables.
 * @see https://docs.openssl.org/3.0/man3/SSL_CTX_load_verify_locations/
 */
export function readSystemCa(env: NodeJS.ProcessEnv): string[] {
  const key = JSON.stringify([env.SSL_CERT_FILE, env.SSL_CERT_DIR, env.NODE_EXTRA_CA_CERTS])
  return cache.getOrInsertComputed(key, () => [
    ...new Set([...readStore(env), ...readCertificates(env.NODE_EXTRA_CA_CERTS)]),
  ])
}

function readStore({SSL_CERT_FILE: file, SSL_CERT_DIR: directories}: NodeJS.ProcessEnv): readonly string[] {
  // On Windows, any user can create \etc.
  const isWindows = process.platform === 'win32'
  const bundle = readFirstBundle(isWindows ? [file] : [file, ...bundleFiles])
  const defaultDirectories = isWindows ? [] : ['/etc/ssl/certs']
  const hashedFiles = (directories ? directories.split(delimiter) : defaultDirectories).flatMap(listHashedFiles)
  const certificates = [...bundle, ...hashedFiles.flatMap(readCertificates)]
  if (isWindows || process.platform === 'darwin')
    return [...certificates, ...tls.getCACertificates('system'), ...tls.rootCertificates]
  return certificates.length > 0 ? certificates : tls.rootCertificates
}

function readFirstBundle(files: readonly (string | undefined)[]): string[] {
  for (const file of files) {
    const certificates = readCertificates(file)
    if (certificates.length > 0) return certificates
  }
  return []
}

/** Lists the files of a directory that `openssl rehash` has named. OpenSSL trusts no others. */
function listHashedFiles(directory: string): string[] {
  try {
    const names = readdirSync(directory).filter((name) => /^[\da-f]{8}\.\d+$/.test(name))
    return names.map((name) => join(directory, name))
  } catch {
    return []
  }
}

function readCertificates(file: string | undefined): string[] {
  try {
    return file ? splitCertificates(readFileSync(file, 'utf8')) : []
  } catch {
    return []
  }
}

/** Returns the PEM blocks of a text that are certificates. It does not validate them. */
export const splitCertificates = (pem: string): string[] =>
  pem.match(/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]+-----END[^\n]*/g) ?? []
