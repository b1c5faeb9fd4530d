import * as Flags from '@oclif/core/flags'
import {CheckCommand} from '../../cli/base/check.ts'
import {integer} from '../../cli/parser/flags.ts'
import {describePurpose, formatInterface} from '../../cli/views/listeners.ts'
import type {CertificateExpiry, ExpiringListener} from '../../client/api/health.ts'
import * as health from '../../client/api/health.ts'
import {nodeSupports} from '../../client/api/versions.ts'
import {inspect} from '../../lib/erlang/inspect.ts'
import {atom, atomMap, type Term, Tuple} from '../../lib/erlang/term.ts'
import {UsageError} from '../../lib/errors.ts'
import type {CheckResult} from '../../output/check_result.ts'

const units = ['days', 'weeks', 'months', 'years']

export default class CheckCertificateExpiration extends CheckCommand<typeof CheckCertificateExpiration> {
  static override summary = "Fail if a certificate of the node's listeners expires soon"
  static override examples = ['<%= config.bin %> <%= command.id %> --within 10 --unit days']
  static override guides = ['ssl', 'networking']
  static override access = 'the management tag'
  static override flags = {
    within: integer({default: 4, helpValue: '<period>', summary: 'Length of the period (default: 4)'}),
    unit: Flags.string({
      default: 'weeks',
      helpValue: '<unit>',
      summary: 'Unit of the period: days, weeks, months or years (default: weeks)',
    }),
  }

  protected override validate() {
    const {unit} = this.flags
    if (!units.includes(unit.toLowerCase()))
      throw new UsageError(`"unit '${unit}' is not supported. Please use one of: ${units.join(', ')}"`)
  }

  protected override async banner() {
    const scope = (await nodeSupports(this.client, 'cliAllCertificates')) ? ' for all certificates' : ''
    return `Checking certificate expiration${scope} on node ${this.flags.node} ...`
  }

  protected override async probe(): Promise<CheckResult> {
    await this.node.assertServing('the certificates that expire')
    const {unit, within} = this.flags
    const {passed, expired} = await health.checkCertificates(this.client, within, unit)
    const metrics = [{label: 'expiring_certificates', value: passed ? 0 : expired.length}]
    const period = within === 1 ? unit.slice(0, -1) : unit
    const summary = passed ? `No certificates are expiring within ${within} ${period}.` : formatCertificates(expired)
    const object = passed ? {result: 'ok'} : {result: 'error', expired: expired.map(toCertificateMap)}
    return {status: passed ? 'OK' : 'CRITICAL', summary, ignoresSilent: true, object, metrics}
  }
}

const formatCertificates = (listeners: readonly ExpiringListener[]): string =>
  listeners.map((expiring) => inspect(toCertificateMap(expiring))).join('\n')

const toCertificateMap = (expiring: ExpiringListener): Term => {
  const listener = {...expiring, ip_address: expiring.interface}
  const fields: [string, Term | undefined][] = [
    ['cacertfile', expiring.cacertfile],
    ['cacertfile_expires_on', toExpiryTerm(expiring.cacertfile_expires_on)],
    ['certfile', expiring.certfile],
    ['certfile_expires_on', toExpiryTerm(expiring.certfile_expires_on)],
    ['interface', formatInterface(listener)],
    ['node', atom(expiring.node)],
    ['port', expiring.port],
    ['protocol', atom(expiring.protocol)],
    ['purpose', describePurpose(listener)],
  ]
  return atomMap(fields.filter((field): field is [string, Term] => field[1] !== undefined))
}

/** The API writes hours before 10 with one digit, rabbitmq-diagnostics with two. */
function toExpiryTerm(expiry: CertificateExpiry): Term {
  const dates = [expiry].flat() as readonly (string | {error: string})[]
  return dates.map((date) => (typeof date === 'string' ? date.replace(/ (\d):/, ' 0$1:') : toErrorTerm(date)))
}

/** For an unreadable file, the error is a POSIX code such as `enoent`, which is an atom. */
const toErrorTerm = ({error}: {error: string}) =>
  new Tuple([atom('error'), /^e[a-z0-9]+$/.test(error) ? atom(error) : error])
