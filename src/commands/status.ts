import * as Flags from '@oclif/core/flags'
import {StatusCommand} from '../cli/base/status.ts'
import {timeout, watchFlag} from '../cli/parser/flags.ts'
import {describeUnreported, printReport} from '../cli/views/node_report.ts'
import {toStatusSections} from '../cli/views/status/sections.ts'
import {toStatusObject, toStatusTerm} from '../cli/views/status/term.ts'
import {isHealthUnknown, listUnreported, toStatusValues} from '../cli/views/status/values.ts'
import {isUnit} from '../cli/views/units.ts'
import * as status from '../client/api/nodes/status.ts'
import {nodeSupports} from '../client/api/versions.ts'
import {UsageError} from '../lib/errors.ts'

export default class Status extends StatusCommand<typeof Status> {
  static override summary =
    'Show the status of a node: runtime, plugins, files, alarms, memory, limits, totals and listeners'
  static override aliases = ['diagnostics:status']
  static override examples = ['<%= config.bin %> <%= command.id %> --unit mb']
  static override guides = ['monitoring']
  static override limitation =
    'the API does not report the operating system, a memory high watermark that was set at runtime, the number of open files and, up to 4.0, the crypto library; the watermark, the plugins file and the Raft data directory are shown only to administrators, from 3.10.13 on; numbers can be a few seconds old'
  static override access = 'the monitoring tag'
  static override flags = {
    unit: Flags.string({
      default: 'gb',
      helpValue: '<unit>',
      summary: 'Unit of sizes: bytes, mb, mib, gb, gib, tb or tib (default: gb)',
    }),
    ...timeout,
    ...watchFlag,
  }
  static override defaultTimeout = 60

  protected override validate() {
    if (!isUnit(this.flags.unit)) throw this.#createUnitError('bytes, mb, mib, gb, gib, tb, tib')
  }

  /** Up to 3.12, rabbitmqctl's error for an unknown --unit lists only `bytes, mb, gb`. */
  override async catch(error: Error) {
    const isUnknown = error instanceof UsageError && this.flags && !isUnit(this.flags.unit)
    const hasBinaryUnits = !isUnknown || (await this.#hasBinaryUnits().catch(() => true))
    return super.catch(hasBinaryUnits ? error : this.#createUnitError('bytes, mb, gb'))
  }

  protected override banner() {
    return `Status of node ${this.flags.node} ...`
  }

  protected override async work() {
    const values = toStatusValues(await status.get(this.client, this.flags.node))
    const report = {
      sections: toStatusSections(values, this.flags.unit),
      object: toStatusObject(values, this.printer.isPlain),
      term: toStatusTerm(values),
      unreported: listUnreported(values),
      unreportedHealth: isHealthUnknown(values) ? listUnreported(values) : [],
    }
    if (report.unreported.length > 0) await this.via.prefer(describeUnreported(report))
    await printReport(this, report)
  }

  async #hasBinaryUnits() {
    await this.route()
    await this.prepare()
    return nodeSupports(this.client, 'cliBinaryUnits')
  }

  #createUnitError(known: string) {
    return new UsageError(`"unit '${this.flags.unit}' is not supported. Please use one of: ${known}"`)
  }
}
