import * as Flags from '@oclif/core/flags'
import {StatusCommand} from '../../cli/base/status.ts'
import {timeout, watchFlag} from '../../cli/parser/flags.ts'
import {toMemoryReport} from '../../cli/views/memory.ts'
import {isUnit} from '../../cli/views/units.ts'
import * as nodes from '../../client/api/nodes/index.ts'
import {UsageError} from '../../lib/errors.ts'

export default class MemoryBreakdown extends StatusCommand<typeof MemoryBreakdown> {
  static override summary = "Show what uses the node's memory"
  static override examples = ['<%= config.bin %> <%= command.id %> --unit mb']
  static override guides = ['memory-use', 'monitoring']
  static override access = 'the monitoring tag'
  static override flags = {
    unit: Flags.string({
      default: 'gb',
      helpValue: '<unit>',
      summary: 'Unit of sizes: bytes, kb, mb, gb, tb, pb, kib, mib, tib or pib (default: gb)',
    }),
    ...timeout,
    ...watchFlag,
  }

  protected override validate() {
    const {unit} = this.flags
    if (!isUnit(unit)) throw new UsageError(`"unit '${unit}' is not supported. Please use one of: bytes, mb, gb"`)
  }

  protected override banner() {
    return `Reporting memory breakdown on node ${this.flags.node}...`
  }

  protected override async work() {
    const report = toMemoryReport(await nodes.getMemory(this.client, this.flags.node), this.flags.unit)
    if (this.printer.isObjectFormat) await this.printer.printValue(report.object)
    else if (this.printer.formatterName === 'csv') await this.printer.printRows([report.row])
    else if (this.flags.formatter) await this.printer.printValue(report.term)
    else this.io.print(`${report.text}\n`)
  }
}
