import type {Socket} from 'node:net'
import type {Login} from './login.ts'

/** The TLS settings after their files are read. `toConnectionOptions` converts them for `tls.connect`. */
export interface TlsOptions {
  /** Whether to verify the server's certificate. Always set, so that NODE_TLS_REJECT_UNAUTHORIZED has no effect. */
  rejectUnauthorized: boolean
  /** CA certificates in PEM format. */
  ca?: string
  /** Reads the CA certificates of the system, in PEM format. Absent if `ca` replaces them, or with --insecure. */
  getSystemCa?: () => string[]
  cert?: string
  key?: string
  passphrase?: string
  /** The name for SNI and for hostname verification. Default: the host of the URL. */
  servername?: string
  /** A host name that is accepted in the server's certificate besides the URL's host, such as `mq.prod.svc.cluster.local`. */
  alternativeName?: string
  /** If set, disables hostname verification. The certificate chain is still verified. */
  checkServerIdentity?: () => undefined
  /** Prompts for the passphrase of an encrypted private key. */
  getPassphrase?: () => Promise<string>
}

/** A file path, passphrase or server name, and the flag, environment variable or profile key that supplied it. */
export interface TlsFile {
  value: string
  source: string
}

/** The TLS settings before their files are read. */
export interface TlsFiles {
  cacert?: TlsFile | undefined
  cert?: TlsFile | undefined
  /** The file of the private key. Defaults to the certificate file, as in curl. */
  key?: TlsFile | undefined
  passphrase?: TlsFile | undefined
  serverName?: TlsFile | undefined
  insecure: boolean
}

export interface ForwardProxy {
  /** The proxy URL, without userinfo. */
  url: URL
  userinfo?: {username: string; password: string}
  /** The flag, environment variable or profile key that configures the proxy. */
  source: string
}

/** Carries the TCP connections to a broker that this machine does not reach directly. TLS runs end to end inside it. */
export interface Tunnel {
  /** Whether the tunnel leads to a Service in Kubernetes, whose nodes run on pods. */
  readonly isKubernetes?: boolean
  /** The name of the tunnel, such as `ssh bastion`. It follows the word "through" in messages. */
  readonly label: string
  /** Whether the tunnel keeps plain HTTP to a URL unreadable for others on the network. */
  protects(url: URL): boolean
  /** Opens the tunnel ahead of the first request, because opening it may prompt the user. @throws ToolError */
  open?(): Promise<unknown>
  /** Connects to the host and port of a URL, after reopening the tunnel if it has dropped. @throws ToolError */
  connect(url: URL, timeoutMs: number): Promise<Socket>
  /**
   * Returns the failure that the tunnel has reported since `startMs` (`clock.now()`), to explain a closed connection.
   */
  findFailureSince?(startMs: number): Promise<string | undefined>
}

/** The settings that control how changes may affect the user that rmqctl logs in as. */
export interface AccountSettings {
  /** Whether rmqctl's user keeps the full permissions that the management API grants to the creator of a virtual host. */
  keepsCreatorPermissions?: boolean
  /** Whether a change may lock rmqctl's own user out, even if no other administrator can log in. */
  allowsLockout?: boolean
  /** Whether an administrator's command fails where it has no permissions, instead of creating a temporary user. */
  forbidsTemporaryUsers?: boolean
}

/** The connection settings for one management API endpoint. */
export interface Target extends AccountSettings {
  /** The command-line flags that have selected this broker, such as `--profile prod`, without secrets. */
  connectionArgs?: readonly string[]
  /** The base URL, without userinfo. Its path is the prefix before `/api`, without a trailing slash. */
  url: URL
  login: Login
  tls: TlsOptions
  /** The HTTP proxy through which `url` is reached. It is never set together with `tunnel`. */
  proxy?: ForwardProxy
  tunnel?: Tunnel
  /** Additional HTTP headers, such as the API key of a gateway, by lowercase name. They may be secrets. */
  headers?: Record<string, string>
}

/** Resource limits and timeouts of the connections to an endpoint. */
export interface ConnectionLimits {
  /** The maximum number of connections per endpoint. */
  maxSockets: number
  connectMs: number
  /** The longest wait for a response's headers or the next part of its body. 0 disables it; --timeout replaces it. */
  idleMs: number
  /** The maximum size of a response body, both before and after decompression. */
  maxResponseBytes: number
}

/** A PUT, POST or DELETE request. The path is relative to `/api`, and the body is not serialised. */
export interface ChangeRequest {
  method: string
  path: string
  body: unknown
}

/** Callbacks through which the client reports progress and warnings. The client itself never prints. */
export interface ClientHooks {
  /**
   * Runs around each request to one endpoint, including its retries after a 429, so that the CLI can show a notice if
   * it is slow. It must call `send` and return the result.
   *
   * @param describe returns a sentence such as `Waiting for URL to respond to GET /api/vhosts`
   */
  onRequest?<T>(describe: () => string, send: () => Promise<T>): Promise<T>
  /** Called after each attempt to send a request, with the method, URL, status or error code, and duration. */
  onResponse?(trace: string): void
  /**
   * Like `onRequest`, for a wait for the broker that may take several seconds. `describe` returns '' to hide the
   * notice.
   */
  onWait?<T>(describe: () => string, wait: () => Promise<T>): Promise<T>
  /** Called before each request other than a GET. If it throws, the request is not sent. */
  onWrite?(): void
  /** Called once, before credentials are first sent to a remote host without TLS. */
  onUnencrypted?(warning: string): void
  /** Called with a warning for the user, such as that a change has a side effect or that a list is incomplete. */
  onWarning?(warning: string): void
}

/** Whether a hostname or IP address is a loopback name or address. Does not resolve the name. */
export const isLoopback = (host: string) => /^(localhost|.*\.localhost|127\.\d+\.\d+\.\d+|\[?::1\]?)\.?$/i.test(host)
