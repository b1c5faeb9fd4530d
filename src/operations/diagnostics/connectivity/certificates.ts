import {X509Certificate} from 'node:crypto'
import {isIP} from 'node:net'
import type {Duplex} from 'node:stream'
import {checkServerIdentity, connect, type DetailedPeerCertificate, rootCertificates, type TLSSocket} from 'node:tls'
import {explainConnectionError} from '../../../client/http/connection_errors.js'
import type {Target} from '../../../client/http/options.js'
import {TimedOut} from '../../../lib/errors.js'
import {failed, fromError, ok, type Verdict, warning} from './check_results.js'
import {type Address, addressOf} from './network.js'

const dayMs = 86_400_000
const soonDays = 30

/**
 * Checks the certificates of a TLS server: whether they are trusted, match its name and are valid now.
 *
 * @param tunnel the connection through a proxy, if there is one
 */
export async function examineTls(target: Target, limitMs: number, tunnel?: Duplex): Promise<Verdict[]> {
  const {url, proxy} = target
  const place = addressOf(url)
  let socket: TLSSocket
  try {
    socket = await handshake(target, place, limitMs, tunnel)
  } catch (error) {
    const circumstances = {url, name: url.origin, isKnown: false, sent: false, answered: false}
    const limits = {connectMs: limitMs, idleMs: limitMs, bytes: 0}
    return [fromError('tls', explainConnectionError(error, {...circumstances, limits}))]
  }
  const certificate = socket.getPeerCertificate(true)
  const behind = proxy ? `, behind the proxy ${proxy.url.origin} of ${proxy.source}` : ''
  const detail = `${socket.getProtocol()}, ${socket.getCipher().name}${behind}`
  const error = `${socket.authorizationError ?? ''}`
  socket.destroy()
  const verdicts = [
    checkChain(error, certificate, target),
    checkNames(certificate, place, target),
    checkExpiry(certificate),
  ]
  return [ok('tls', detail), ...verdicts.map((verdict) => (isVerified(target) ? verdict : toWarning(verdict)))]
}

const isVerified = ({tls}: Target) => tls.rejectUnauthorized

/** With --insecure a bad certificate does not stop any command. */
const toWarning = (verdict: Verdict): Verdict =>
  verdict.verdict === 'failed'
    ? warning(verdict.check, `${verdict.detail}; accepted because of --insecure`, verdict.next)
    : verdict

/** Accepts any certificate, so that all problems can be reported and not only the first one. */
async function handshake({tls}: Target, place: Address, limitMs: number, tunnel?: Duplex): Promise<TLSSocket> {
  const {unlock, checkServerIdentity: _names, ...options} = tls
  const passphrase = options.passphrase ?? (await unlock?.())
  return new Promise((resolve, reject) => {
    const socket = connect({
      ...options,
      ...(passphrase !== undefined && {passphrase}),
      ...(tunnel ? {socket: tunnel} : place),
      rejectUnauthorized: false,
      servername: isIP(place.host) ? '' : place.host,
    })
    const late = () => socket.destroy(new TimedOut('connect', `The TLS handshake did not end in ${limitMs / 1000} s.`))
    const limit = setTimeout(late, limitMs)
    socket.once('secureConnect', () => {
      clearTimeout(limit)
      resolve(socket)
    })
    socket.once('error', (error) => {
      clearTimeout(limit)
      reject(error)
    })
  })
}

/** Reports what OpenSSL says about the chain. Errors about dates are left to `checkExpiry`. */
function checkChain(error: string, certificate: DetailedPeerCertificate, {tls}: Target): Verdict {
  const isOfDates = /EXPIRED|NOT_YET_VALID/.test(error)
  const isTrusted = isOfDates ? hasTrustedRoot(certificate, tls.ca) : error === '' || /ALTNAME/.test(error)
  const path = `issued by ${getName(certificate.issuer)}`
  if (isTrusted) return ok('chain', path)
  const next = 'use --cacert with the CA that signed it'
  return failed(
    'chain',
    `${path}, which is not trusted${isOfDates ? '' : ` (${error})`}`,
    tls.ca ? `${next}: the present one did not` : next,
  )
}

/** Whether the last certificate of the chain is a trusted root, or issued by one. */
function hasTrustedRoot(leaf: DetailedPeerCertificate, ca: string | undefined): boolean {
  const last = new X509Certificate(listChain(leaf).at(-1)?.raw ?? leaf.raw)
  const roots = ca?.match(/-----BEGIN [^-]*CERTIFICATE-----[^-]+-----END[^\n]*/g) ?? rootCertificates
  return roots.some((pem) => {
    const root = new X509Certificate(pem)
    return root.fingerprint256 === last.fingerprint256 || (last.checkIssued(root) && last.verify(root.publicKey))
  })
}

function checkNames(certificate: DetailedPeerCertificate, {host}: Address, {tls}: Target): Verdict {
  const shown = certificate.subjectaltname ?? `CN:${getName(certificate.subject)}`
  if (!checkServerIdentity(host, certificate)) return ok('names', `for ${shown}`)
  if (tls.checkServerIdentity) return warning('names', `for ${shown} and not for ${host}, which the profile allows`, '')
  return failed(
    'names',
    `for ${shown} and not for ${host}`,
    'connect to one of those names, or get a certificate for this one',
  )
}

/** Checks the whole chain: one expired certificate is enough to break it. */
function checkExpiry(leaf: DetailedPeerCertificate): Verdict {
  const all = listChain(leaf)
  const from = Math.max(...all.map(({valid_from: date}) => Date.parse(date)))
  const to = Math.min(...all.map(({valid_to: date}) => Date.parse(date)))
  const now = Date.now()
  const day = (time: number) => new Date(time).toISOString().slice(0, 10)
  if (now > to) return failed('expiry', `expired on ${day(to)}`, 'renew it, or check the clock of this machine')
  if (now < from) return failed('expiry', `not valid before ${day(from)}`, 'check the clock of this machine')
  const left = Math.floor((to - now) / dayMs)
  const detail = `valid until ${day(to)}, for ${left} ${left === 1 ? 'day' : 'days'}`
  return left < soonDays ? warning('expiry', detail, 'renew it soon') : ok('expiry', detail)
}

/** The issuer of a root certificate is the certificate itself. */
function listChain(leaf: DetailedPeerCertificate): DetailedPeerCertificate[] {
  const all = [leaf]
  for (let next = leaf.issuerCertificate; next && !all.includes(next); next = next.issuerCertificate) all.push(next)
  return all
}

const getName = (name: DetailedPeerCertificate['subject'] | undefined) =>
  [name?.CN ?? name?.O ?? 'an unnamed issuer'].flat().join(', ')
