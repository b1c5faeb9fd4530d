import {X509Certificate} from 'node:crypto'
import {isIP} from 'node:net'
import type {Duplex} from 'node:stream'
import {connect, type DetailedPeerCertificate, type TLSSocket} from 'node:tls'
import {translateConnectionError} from '../../../client/http/connection_errors.ts'
import type {Target, TlsOptions} from '../../../client/http/options.ts'
import {findNameMismatch, toConnectionOptions} from '../../../client/http/secure_context.ts'
import {splitCertificates} from '../../../config/system_ca.ts'
import {clock} from '../../../lib/clock.ts'
import {TimedOut} from '../../../lib/errors.ts'
import {pluralize} from '../../../lib/text.ts'
import {type ConnectivityResult, errorToResult, failedResult, okResult, warningResult} from './check_results.ts'
import {toSocketAddress} from './network.ts'

const dayMs = 86_400_000
const expiryWarningDays = 30

/** Checks the server certificate's trust, hostname and validity. `proxied` is a connection through an HTTP proxy. */
export async function checkTls(target: Target, timeoutMs: number, proxied?: Duplex): Promise<ConnectivityResult[]> {
  const {url, proxy, tunnel} = target
  const startMs = clock.now()
  let socket: TLSSocket
  try {
    socket = await handshake(target, timeoutMs, proxied ?? (await tunnel?.connect(url, timeoutMs)))
  } catch (error) {
    const errorContext = {url, label: url.origin, hasRespondedBefore: false, wasSent: false, hasHeaders: false}
    const limits = {connectMs: timeoutMs, idleMs: timeoutMs, maxResponseBytes: 0}
    const tunnelFailure = await tunnel?.findFailureSince?.(startMs)
    return [errorToResult('tls', translateConnectionError(error, {...errorContext, limits, tunnelFailure}))]
  }
  const certificate = socket.getPeerCertificate(true)
  const proxySuffix = proxy ? `, behind the proxy ${proxy.url.origin} of ${proxy.source}` : ''
  const detail = `${socket.getProtocol()}, ${socket.getCipher().name}${proxySuffix}`
  const error = `${socket.authorizationError ?? ''}`
  socket.destroy()
  const results = [checkChain(error, certificate, target), checkNames(certificate, target), checkExpiry(certificate)]
  return [okResult('tls', detail), ...(target.tls.rejectUnauthorized ? results : results.map(downgradeToWarning))]
}

/** With `--insecure`, an invalid certificate stops no command. */
const downgradeToWarning = (result: ConnectivityResult): ConnectivityResult =>
  result.status === 'failed'
    ? warningResult(result.check, `${result.detail}; accepted because of --insecure`, result.advice)
    : result

/** Opens a TLS connection. It accepts any certificate, so that all problems can be reported instead of only the first. */
async function handshake({tls, url}: Target, timeoutMs: number, tunnel?: Duplex): Promise<TLSSocket> {
  const address = toSocketAddress(url)
  const {getPassphrase, checkServerIdentity: _names, ...options} = tls
  const passphrase = options.passphrase ?? (await getPassphrase?.())
  const socket = connect({
    ...toConnectionOptions({...options, ...(passphrase !== undefined && {passphrase})}),
    ...(tunnel ? {socket: tunnel} : address),
    rejectUnauthorized: false,
    servername: tls.servername ?? (isIP(address.host) ? '' : address.host),
  })
  const timeoutMessage = `The TLS handshake timed out after ${timeoutMs / 1000} s.`
  const timer = setTimeout(() => socket.destroy(new TimedOut('connect', timeoutMessage)), timeoutMs)
  // Unlike `events.once`, this leaves a listener for an error that follows the handshake.
  const connected = new Promise((resolve, reject) => socket.once('secureConnect', resolve).once('error', reject))
  await connected.finally(() => clearTimeout(timer))
  return socket
}

/** `error` is the handshake's, or empty. Dates and hostnames are left to `checkExpiry` and `checkNames`. */
function checkChain(error: string, certificate: DetailedPeerCertificate, {tls}: Target): ConnectivityResult {
  const isValidityError = /EXPIRED|NOT_YET_VALID/.test(error)
  const isTrusted = isValidityError ? hasTrustedRoot(certificate, tls) : error === '' || /ALTNAME/.test(error)
  const issuerText = `issued by ${formatName(certificate.issuer)}`
  if (isTrusted) return okResult('chain', issuerText)
  const advice = 'use --cacert with the CA that signed it'
  const detail = `${issuerText}, which is not trusted${isValidityError ? '' : ` (${error})`}`
  return failedResult('chain', detail, tls.ca ? `${advice}, which is not the configured CA` : advice)
}

/** Returns whether the last certificate of the chain is a trusted root or is issued by one. */
function hasTrustedRoot(leaf: DetailedPeerCertificate, {ca = '', getSystemCa}: TlsOptions): boolean {
  const topCertificate = new X509Certificate(listChain(leaf).at(-1)?.raw ?? leaf.raw)
  const roots = getSystemCa?.() ?? splitCertificates(ca)
  return roots.some((pem) => {
    try {
      const root = new X509Certificate(pem)
      return (
        root.fingerprint256 === topCertificate.fingerprint256 ||
        (topCertificate.checkIssued(root) && topCertificate.verify(root.publicKey))
      )
    } catch {
      // A malformed certificate in the system's store is skipped, as in a handshake.
      return false
    }
  })
}

function checkNames(certificate: DetailedPeerCertificate, {tls, url}: Target): ConnectivityResult {
  const host = tls.servername ?? toSocketAddress(url).host
  const names = certificate.subjectaltname ?? `CN:${formatName(certificate.subject)}`
  if (!findNameMismatch(certificate, host, tls.alternativeName)) return okResult('hostname', `for ${names}`)
  const detail = `for ${names} and not for ${host}`
  if (tls.checkServerIdentity) return warningResult('hostname', `${detail}, which the profile allows`)
  return failedResult('hostname', detail, 'connect to one of those names, or get a certificate for this one')
}

/** Checks the validity period of the whole chain, because one expired certificate invalidates it. */
function checkExpiry(leaf: DetailedPeerCertificate): ConnectivityResult {
  const chain = listChain(leaf)
  const notBefore = Math.max(...chain.map(({valid_from: date}) => Date.parse(date)))
  const notAfter = Math.min(...chain.map(({valid_to: date}) => Date.parse(date)))
  const now = Date.now()
  const formatDate = (time: number) => new Date(time).toISOString().slice(0, 10)
  if (now > notAfter)
    return failedResult('expiry', `expired on ${formatDate(notAfter)}`, 'renew it, or check the clock of this machine')
  if (now < notBefore)
    return failedResult('expiry', `not valid before ${formatDate(notBefore)}`, 'check the clock of this machine')
  const daysLeft = Math.floor((notAfter - now) / dayMs)
  const detail = `valid until ${formatDate(notAfter)}, for ${pluralize(daysLeft, 'day')}`
  return daysLeft < expiryWarningDays
    ? warningResult('expiry', detail, 'renew the TLS certificate soon')
    : okResult('expiry', detail)
}

/** Lists the chain from the leaf upward. A root certificate is its own issuer. */
function listChain(leaf: DetailedPeerCertificate): DetailedPeerCertificate[] {
  const chain = [leaf]
  for (let issuer = leaf.issuerCertificate; issuer && !chain.includes(issuer); issuer = issuer.issuerCertificate)
    chain.push(issuer)
  return chain
}

const formatName = (name: DetailedPeerCertificate['subject'] | undefined) =>
  [name?.CN ?? name?.O ?? 'an unnamed issuer'].flat().join(', ')
