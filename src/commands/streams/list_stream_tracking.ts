import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../../cli/base/api.ts'
import {vhost} from '../../cli/parser/flags.ts'
import * as streams from '../../client/api/streams/index.ts'
import {sortEntries} from '../../lib/byte_order.ts'
import {atom, type Row} from '../../lib/erlang/term.ts'
import {UsageError} from '../../lib/errors.ts'

const types = ['all', 'offset', 'writer'] as const

export default class ListStreamTracking extends ApiCommand<typeof ListStreamTracking> {
  static override summary = 'List the consumer offsets and publishing IDs that a stream tracks'
  static override usage = 'list_stream_tracking <stream> [--all | --offset | --writer] [--vhost <vhost>]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders invoices --offset']
  static override section = 'Stream plugin'
  static override guides = ['streams']
  static override limitation = 'not available before 3.13'
  static override access = 'the management tag and permission to read the stream'
  static override args = {stream: Args.string({required: true, description: 'Name of the stream'})}
  static override flags = {
    ...vhost,
    all: Flags.boolean({summary: 'List both (default)'}),
    offset: Flags.boolean({summary: 'List only consumer offsets'}),
    writer: Flags.boolean({summary: 'List only publishing IDs'}),
  }
  static override defaultFormatter = 'pretty_table' as const
  static override effect = 'read' as const

  protected override validate() {
    if (types.filter((type) => this.flags[type]).length > 1)
      throw new UsageError('~c"Specify only one of --all, --offset, --writer."')
  }

  protected override banner() {
    return `Listing tracking information for stream ${this.args.stream} ...`
  }

  protected override emptyText() {
    return `No tracking information for stream ${this.args.stream}.`
  }

  protected override async work() {
    const type = types.find((each) => this.flags[each]) ?? 'all'
    const {offsets, writers} = await streams.getTracking(this.client, this.flags.vhost, this.args.stream, type)
    const all = [...toRows('writer', writers), ...toRows('offset', offsets)]
    const {printer} = this
    if (all.length > 0 || printer.formatterName === 'aligned' || printer.isPlain) await printer.printRows(all)
  }
}

const toRows = (type: string, values: Record<string, number> = {}): Row[] =>
  sortEntries(values).map(([name, value]) => [
    ['type', atom(type)],
    ['name', name],
    ['tracking_value', value],
  ])
