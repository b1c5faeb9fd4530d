import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {assertComplete} from '../cli/lists/all_vhosts.ts'
import {vhost} from '../cli/parser/flags.ts'
import {TopApp} from '../cli/top/app.ts'
import {fetchSnapshot, getRefreshInterval} from '../cli/top/monitor.ts'
import {findCount, getDeliverRate, getPublishRate} from '../cli/top/queues.ts'
import {createViewState, type TopSnapshot, type TopViewState} from '../cli/top/state.ts'
import {drawScreen, reservedRows} from '../cli/top/view.ts'
import {listHiddenVhosts} from '../client/api/session/access.ts'
import {clock} from '../lib/clock.ts'
import {getScreenSize} from '../output/screen/frame.ts'
import {renderLine} from '../output/screen/lines.ts'

/** The screen size, in characters, that `top` assumes when it prints plain text instead of its full-screen view. */
const frameSize = {columns: 120, rows: 20 + reservedRows + 1}
const frameQueueCount = 20

export default class Top extends ApiCommand<typeof Top> {
  static override isExtension = true
  static override summary = 'Monitor queues, nodes and alarms interactively'
  static override description =
    'Monitor the busiest queues, the nodes and their alarms in a read-only, full-screen view. If stdout is not a terminal, print one snapshot and exit'
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --formatter json_stream --count 12',
  ]
  static override singleClusterReason = 'it is a full-screen view'
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['monitoring']
  static override access = 'the management tag; the monitoring tag to see the nodes'
  static override limits = {maxSockets: 8}
  static override flags = {
    ...vhost,
    count: Flags.integer({min: 1, helpValue: '<number>', summary: 'Exit after this many refreshes'}),
  }
  static override effect = 'read' as const

  protected override async work() {
    const view = createViewState(this.explicitVhost)
    const {formatter, count} = this.flags
    const checkCompleteness = async () => {
      const client = this.connection.withNewDeadline(this.io)
      if (this.explicitVhost === undefined) await assertComplete(client, await listHiddenVhosts(client))
    }
    if (!this.io.stdout.canRedraw || !this.io.stdin.isTTY || formatter !== undefined || count !== undefined)
      return this.#printFrames(view).then(checkCompleteness)
    // The full-screen view needs raw mode and resize events, which `Io` does not provide.
    const {stdin: input, stdout: output} = process
    const first = await this.#refresh(view, getScreenSize(output).rows - reservedRows)
    await checkCompleteness().catch((error) => this.warn(error))
    const options = {context: this.context, input, output}
    await new TopApp(first, view, {...options, fetchSnapshot: (next, rows) => this.#refresh(next, rows)}).run()
  }

  /** Fetches the data for one screen update of `top`. --timeout starts anew for each update. */
  #refresh(view: TopViewState, rows: number): Promise<TopSnapshot> {
    return fetchSnapshot(this.connection.withNewDeadline(this.io), view, rows)
  }

  async #printFrames(view: TopViewState) {
    const count = this.flags.count ?? 1
    for (let printed = 1; ; printed++) {
      const snapshot = await this.#refresh(view, frameQueueCount)
      await this.#printFrame(snapshot, view)
      if (printed === count) return
      await clock.sleep(getRefreshInterval(snapshot, view) * 1000)
    }
  }

  async #printFrame(snapshot: TopSnapshot, view: TopViewState) {
    if (this.flags.formatter !== undefined) {
      return this.printer.printRows(
        snapshot.queues.map((queue) => [
          ['vhost', queue.vhost],
          ['name', queue.name],
          ['type', queue.type],
          ['messages_ready', findCount(queue, 'messages_ready') ?? null],
          ['messages_unacknowledged', findCount(queue, 'messages_unacknowledged') ?? null],
          ['consumers', findCount(queue, 'consumers') ?? null],
          ['publish_rate', getPublishRate(queue) ?? null],
          ['deliver_rate', getDeliverRate(queue) ?? null],
        ]),
      )
    }
    const pace = {seconds: getRefreshInterval(snapshot, view)}
    const lines = drawScreen(snapshot, {...view, cursor: -1}, pace, {...frameSize, isAscii: this.io.options.isAscii})
    // The last line has the keyboard hints, and is omitted.
    const texts = lines.slice(0, -1).map((line) => renderLine(line, frameSize.columns, false).trimEnd())
    this.io.print(`${texts.join('\n').trimEnd()}\n`)
  }
}
