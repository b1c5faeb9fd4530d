import type {CertificateExpiry, ExpiringListener} from '../../client/api/health.js'
import {inspect} from '../../lib/erlang/inspect.js'
import {atom, atomMap, type Term, Tuple} from '../../lib/erlang/term.js'
import {describePurpose, formatInterface} from './listeners.js'

/** Formats one line for each listener whose certificate expires soon or cannot be read. */
export const formatCertificates = (listeners: readonly ExpiringListener[]): string =>
  listeners.map((expiring) => inspect(toCertificateMap(expiring))).join('\n')

export const toCertificateMap = (expiring: ExpiringListener): Term => {
  const listener = {...expiring, ip_address: expiring.interface}
  return atomMap([
    ['cacertfile', expiring.cacertfile],
    ['cacertfile_expires_on', toExpiryTerm(expiring.cacertfile_expires_on)],
    ['certfile', expiring.certfile],
    ['certfile_expires_on', toExpiryTerm(expiring.certfile_expires_on)],
    ['interface', formatInterface(listener)],
    ['node', atom(expiring.node)],
    ['port', expiring.port],
    ['protocol', atom(expiring.protocol)],
    ['purpose', describePurpose(listener)],
  ])
}

/** The API writes hours before 10 with one digit, rabbitmqctl with two. */
function toExpiryTerm(expiry: CertificateExpiry): Term {
  const dates = [expiry].flat() as readonly (string | {error: string})[]
  return dates.map((date) => (typeof date === 'string' ? date.replace(/ (\d):/, ' 0$1:') : toErrorTerm(date)))
}

/** For an unreadable file, the error is a POSIX code such as `enoent`, which is an atom. */
const toErrorTerm = ({error}: {error: string}) =>
  new Tuple([atom('error'), /^e[a-z0-9]+$/.test(error) ? atom(error) : error])
