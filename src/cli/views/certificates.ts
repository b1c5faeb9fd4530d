import type {CertificateExpiry, ExpiringListener} from '../../client/api/health.js'
import {inspect} from '../../lib/erlang/inspect.js'
import {atom, atomMap, type Term, Tuple} from '../../lib/erlang/term.js'
import {describePurpose, formatInterface} from './listeners.js'

/** One line for each listener with a certificate that expires soon, or that cannot be read. */
export const certificateLines = (listeners: readonly ExpiringListener[]): string =>
  listeners.map((each) => inspect(certificateMap(each))).join('\n')

export const certificateMap = (each: ExpiringListener): Term => {
  const listener = {...each, ip_address: each.interface}
  return atomMap([
    ['cacertfile', each.cacertfile],
    ['cacertfile_expires_on', endsTerm(each.cacertfile_expires_on)],
    ['certfile', each.certfile],
    ['certfile_expires_on', endsTerm(each.certfile_expires_on)],
    ['interface', formatInterface(listener)],
    ['node', atom(each.node)],
    ['port', each.port],
    ['protocol', atom(each.protocol)],
    ['purpose', describePurpose(listener)],
  ])
}

/** The API writes hours before 10 with one digit, the original with two. */
function endsTerm(ends: CertificateExpiry): Term {
  const all = [ends].flat() as readonly (string | {error: string})[]
  return all.map((end) => (typeof end === 'string' ? end.replace(/ (\d):/, ' 0$1:') : errorTerm(end)))
}

/** For a file that cannot be read, the error is a code such as `enoent`, which is an atom. */
const errorTerm = ({error}: {error: string}) =>
  new Tuple([atom('error'), /^e[a-z0-9]+$/.test(error) ? atom(error) : error])
