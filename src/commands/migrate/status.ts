import {clusterFlags, MigrationCommand} from '../../cli/base/migration.js'
import {formatCount, formatQuantity} from '../../lib/numbers.js'
import {pluralize} from '../../lib/text.js'
import {formatApplication} from '../../model/application.js'
import {binding} from '../../operations/definitions/kinds/index.js'
import {findFailingLinks} from '../../operations/migrate/links.js'
import {fetchLinkProgress, listConnectedApplications} from '../../operations/migrate/progress.js'
import {listHiddenVhosts} from '../../operations/migrate/requirements.js'

/** On a terminal only; other output is complete. */
const maxRows = 15

export default class Status extends MigrationCommand<typeof Status> {
  static override summary = 'Show the progress of a migration'
  static override description =
    "Show each queue's active cluster and message counts, and the applications still connected to the old cluster"
  static override examples = ['<%= config.bin %> <%= command.id %> --from blue --to green']
  static override flags = clusterFlags
  static override defaultFormatter = 'table' as const
  static override effect = 'read' as const

  protected override async work() {
    const {old, explicitVhost} = this
    const {links} = this.stored
    const all = await fetchLinkProgress(this.clients, links)
    const isInteractive = this.printer.formatterName === 'aligned'
    // A queue is pending while it is missing, or has messages on the cluster without its consumers.
    const pending = all.filter(
      (each) => each[each.active] === null || each[each.active === 'new' ? 'old' : 'new'] !== 0,
    )
    const rows = (isInteractive && all.length > maxRows ? pending.slice(0, maxRows) : all).map((each) =>
      Object.entries({vhost: each.vhost, name: each.name, active: each.active, old: each.old, new: each.new}),
    )
    if (rows.length > 0 || !isInteractive) await this.printer.printRows(rows)
    const moved = all.filter(({active}) => active === 'new').length
    this.io.warn(`${formatCount(moved)} of ${formatQuantity(all.length, 'queue')} active on the new cluster.`)
    const pendingVhosts = pending.map(({vhost}) => vhost)
    const hiddenVhosts = await listHiddenVhosts(this.client, pendingVhosts)
    for (const vhost of hiddenVhosts)
      this.io.warn(
        `The shovels in vhost '${vhost}' cannot be checked: the user has no permissions there on the new cluster.`,
      )
    const visible = pending.filter(({vhost}) => !hiddenVhosts.includes(vhost))
    for (const {link, reason} of await findFailingLinks(this.clients, visible))
      this.io.warn(`The messages of '${link.name}' in vhost '${link.vhost}' are not being forwarded: ${reason}.`)
    const missingBindings = (await this.compare()).plan.changes.filter(({kind}) => kind === binding)
    if (missingBindings.length > 0)
      this.io.warn(
        `The new cluster lacks ${pluralize(missingBindings.length, 'binding')} of ${old.name}: see migrate plan.`,
      )
    const applications = await listConnectedApplications(old.client, explicitVhost)
    for (const client of applications.slice(0, maxRows))
      this.io.warn(`Still on ${old.name}: ${formatApplication(client)}`)
    if (applications.length > maxRows)
      this.io.warn(`… and ${pluralize(applications.length - maxRows, 'more application')}`)
  }
}
