import {clusterFlags, MigrationCommand} from '../../cli/base/migration.ts'
import {mapValues} from '../../lib/collections.ts'
import {atom} from '../../lib/erlang/term.ts'
import {formatCount, formatQuantity} from '../../lib/numbers.ts'
import {pluralize} from '../../lib/text.ts'
import {type ClientApplication, formatApplication} from '../../model/application.ts'
import {binding} from '../../operations/definitions/kinds/index.ts'
import {hiddenShovelReason} from '../../operations/migrate/links.ts'
import {fetchLinkProgress, type LinkProgress, listConnectedApplications} from '../../operations/migrate/progress.ts'
import {type BlockedTransfer, isTransferPending, listBlockedTransfers} from '../../operations/migrate/status.ts'
import {fromJson} from '../../output/columns.ts'

/** The most queues on a terminal, and the most applications in warnings. JSON and YAML are not truncated. */
const maxRows = 15

/** The whole LinkProgress would reveal the password of the queue's shovel. */
const toQueueFields = ({vhost, name, active, old, new: newCount}: LinkProgress) => ({
  vhost,
  name,
  active,
  old,
  new: newCount,
})

export default class Status extends MigrationCommand<typeof Status> {
  static override summary = 'Show the progress of a migration'
  static override description =
    "Show each queue's active cluster and message counts, and the applications still connected to the old cluster"
  static override examples = ['<%= config.bin %> <%= command.id %> --from blue --to green']
  static override flags = clusterFlags
  static override defaultFormatter = 'table' as const
  static override effect = 'read' as const

  /** The status is shown during a network partition too. */
  protected override createPartitionGuards() {
    return []
  }

  protected override async work() {
    const printsObject = this.printer.isObjectFormat || this.printer.formatterName === 'erlang'
    const queues = await fetchLinkProgress(this.clients, this.stored.links)
    if (!printsObject) await this.#printQueues(queues)
    const moved = queues.filter(({active}) => active === 'new').length
    this.io.warn(`${formatCount(moved)} of ${formatQuantity(queues.length, 'queue')} active on the new cluster.`)
    const blockedTransfers = await listBlockedTransfers(this.clients, queues)
    this.#warnOfTransfers(blockedTransfers)
    const missingCount = (await this.compare()).plan.changes.filter(({kind}) => kind === binding).length
    if (missingCount > 0)
      this.io.warn(`The new cluster lacks ${pluralize(missingCount, 'binding')} of ${this.old.name}: see migrate plan.`)
    const applications = await listConnectedApplications(this.old.client, this.explicitVhost)
    this.#warnOfApplications(applications)
    const status = {
      queues: queues.map((queue) => mapValues(toQueueFields(queue), (value) => value ?? atom('nil'))),
      blocked_transfers: blockedTransfers,
      remaining_clients: applications,
      missing_bindings: missingCount,
    }
    if (printsObject) await this.printer.printValue(fromJson(status))
  }

  async #printQueues(queues: readonly LinkProgress[]) {
    const isInteractive = this.printer.formatterName === 'aligned'
    const shown = isInteractive && queues.length > maxRows ? queues.filter(isTransferPending).slice(0, maxRows) : queues
    const rows = shown.map((queue) => Object.entries(toQueueFields(queue)))
    if (rows.length > 0 || !isInteractive) await this.printer.printRows(rows)
  }

  #warnOfTransfers(transfers: readonly BlockedTransfer[]) {
    const hiddenVhosts = new Set(transfers.filter(({state}) => state === 'unknown').map(({vhost}) => vhost))
    for (const vhost of hiddenVhosts)
      this.io.warn(`The shovels in vhost '${vhost}' cannot be checked: ${hiddenShovelReason}.`)
    for (const {vhost, name, reason} of transfers.filter(({state}) => state === 'blocked'))
      this.io.warn(`The messages of '${name}' in vhost '${vhost}' are not being forwarded: ${reason}.`)
  }

  #warnOfApplications(applications: readonly ClientApplication[]) {
    for (const application of applications.slice(0, maxRows))
      this.io.warn(`Still on ${this.old.name}: ${formatApplication(application)}`)
    if (applications.length > maxRows)
      this.io.warn(`… and ${pluralize(applications.length - maxRows, 'more application')}`)
  }
}
