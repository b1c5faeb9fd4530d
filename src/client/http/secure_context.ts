import type {ConnectionOptions as NodeOptions, PeerCertificate, SecureContext} from 'node:tls'
import type {TlsOptions} from './options.ts'

type ConnectionOptions = Omit<TlsOptions, 'getPassphrase' | 'getSystemCa' | 'checkServerIdentity'> &
  Pick<NodeOptions, 'secureContext' | 'checkServerIdentity'>

/** Loads `node:tls` on first use. A static import would slow down every command that uses plain HTTP. */
const loadTlsModule = () => process.getBuiltinModule('node:tls')

/** Avoids parsing the same CA certificates again. Contexts with a client certificate are not cached. */
const cache = new WeakMap<string[], SecureContext>()

/**
 * Converts TLS options to options for `tls.connect`. The system's CA certificates become a secure context, because
 * Node.js would otherwise parse them again for each connection.
 */
export function toConnectionOptions({
  getSystemCa,
  alternativeName,
  ...rest
}: Omit<TlsOptions, 'getPassphrase'>): ConnectionOptions {
  const options: ConnectionOptions = rest
  if (alternativeName)
    options.checkServerIdentity ??= (host, certificate) => findNameMismatch(certificate, host, alternativeName)
  if (!getSystemCa) return options
  const ca = getSystemCa()
  const {createSecureContext} = loadTlsModule()
  if (options.cert) return {...options, secureContext: createSecureContext({...options, ca})}
  const secureContext = cache.getOrInsertComputed(ca, () => createSecureContext({ca}))
  return {...options, secureContext}
}

/** Returns Node.js's hostname mismatch error, or `undefined` if the certificate is valid for `host` or `alternativeName`. */
export function findNameMismatch(
  certificate: PeerCertificate,
  host: string,
  alternativeName?: string,
): Error | undefined {
  const {checkServerIdentity} = loadTlsModule()
  if (alternativeName && !checkServerIdentity(alternativeName, certificate)) return undefined
  return checkServerIdentity(host, certificate)
}
