import tls from 'node:tls'

const cache = new WeakMap<string[], string[]>()

/**
 * Reads the CA certificates that the system trusts, and those of NODE_EXTRA_CA_CERTS. Except on Windows and macOS,
 * SSL_CERT_FILE replaces the system's bundle, and SSL_CERT_DIR its directory. Node.js reads these variables from the
 * environment of the process, once.
 *
 * @returns one PEM block for each certificate, always in the same array
 * @see https://nodejs.org/api/tls.html#tlsgetcacertificatestype
 */
export function readSystemCa(): string[] {
  return cache.getOrInsertComputed(tls.getCACertificates('system'), (store) => [
    ...new Set([...store, ...listBundled(store), ...tls.getCACertificates('extra')]),
  ])
}

function listBundled(store: readonly string[]): string[] {
  // The stores of Windows and macOS do not list all public CAs.
  const isPartial = process.platform === 'win32' || process.platform === 'darwin'
  const isMissing = store.length === 0 && !process.env.SSL_CERT_FILE && !process.env.SSL_CERT_DIR
  return isPartial || isMissing ? tls.getCACertificates('bundled') : []
}

/** Returns the PEM blocks of a text that are certificates. It does not validate them. */
export const splitCertificates = (pem: string): string[] =>
  pem.match(/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]+-----END[^\n]*/g) ?? []
