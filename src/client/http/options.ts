/**
 * A user with a password, or an OAuth 2 token. `source` is the flag, variable or key that holds it, for messages. A password
 * that was typed has none, nor has the built-in one.
 */
export type Login = {username: string; password: string; source?: string} | {token: string; source: string}

/** Options of Node's `tls.connect`. */
export interface Tls {
  /** Always set, so that NODE_TLS_REJECT_UNAUTHORIZED has no effect. */
  rejectUnauthorized: boolean
  /** In PEM. Replaces the built-in root certificates. */
  ca?: string
  cert?: string
  key?: string
  passphrase?: string
  /** Accepts a trusted certificate for another host. */
  checkServerIdentity?: () => undefined
  /** Prompts for the passphrase of the key. */
  unlock?: () => Promise<string>
}

/** A file, and the flag, variable or key that names it. */
export interface TlsFile {
  value: string
  source: string
}

export interface TlsFiles {
  cacert?: TlsFile | undefined
  cert?: TlsFile | undefined
  /** By default the file of the certificate, as with curl. */
  key?: TlsFile | undefined
  passphrase?: TlsFile | undefined
  insecure: boolean
}

export interface HttpProxy {
  /** Without user and password. */
  url: URL
  /** The value of the header `proxy-authorization`. */
  authorization?: string
  /** The flag, variable or key that names it. */
  source: string
}

/** One address of the management API, with its credentials. */
export interface Target {
  /** Without user and password. The path is the prefix before `/api`, without a trailing slash. */
  url: URL
  /** Called before the first request. It may run a program or prompt for a password. */
  login: () => Promise<Login>
  /** Whether the path replaces `/api`. */
  standsForApi?: boolean
  tls: Tls
  /** The files that `tls` was read from. */
  files?: TlsFiles
  proxy?: HttpProxy
}

/** How the client reports to its caller, since it never prints. */
export interface ClientHooks {
  /** Wraps each attempt to send a request. @param description such as `Waiting for URL to answer GET /api/vhosts` */
  onRequest?<T>(description: string, send: () => Promise<T>): Promise<T>
  /** Called after each attempt. @param trace the method, URL, status and duration */
  onResponse?(trace: string): void
  /** Called once, before credentials are first sent to another host without TLS. */
  onUnencrypted?(warning: string): void
  /** Called if a change has succeeded with an effect that the user should know about. */
  onWarning?(warning: string): void
}

/** Whether a host name or address is this machine. */
export const isLoopback = (host: string) => /^(localhost|.*\.localhost|127\.\d+\.\d+\.\d+|\[?::1\]?)\.?$/i.test(host)
