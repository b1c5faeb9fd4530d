import * as Flags from '@oclif/core/flags'
import {clusterFlags, MigrationCommand} from '../../cli/base/migration.ts'
import {ToolError} from '../../lib/errors.ts'
import {pluralize} from '../../lib/text.ts'
import {formatApplication} from '../../model/application.ts'
import {countOf, describeOutage} from '../../model/queue_counts.ts'
import {removeLinks} from '../../operations/migrate/links.ts'
import {findDelayingExchange, findNonEmptyQueue, listConnectedApplications} from '../../operations/migrate/progress.ts'
import {fetchStoredLinks, listVhostsLinkedElsewhere} from '../../operations/migrate/stored_links.ts'

export default class Finish extends MigrationCommand<typeof Finish> {
  static override summary = 'Finish a migration and remove its shovels'
  static override description =
    'Verify that the old cluster has no messages or clients, remove the shovels and other temporary objects, and compare both clusters. Nothing is removed while the old cluster is in use'
  static override examples = ['<%= config.bin %> <%= command.id %> --from blue --to green']
  static override exits = {
    differs: 'Nothing was removed, because the old cluster is still in use',
    partial: 'The old cluster came into use during cleanup, or a network partition may undo the cleanup',
  }
  static override flags = {
    ...clusterFlags,
    'allow-data-loss': Flags.boolean({
      summary: 'Finish even if streams or delayed message exchanges keep messages on the old cluster',
    }),
  }
  static override verifyWith = 'migrate status'
  static override effect = 'write' as const

  protected override banner() {
    return 'Finishing the migration ...'
  }

  protected override async work() {
    const {old, client, explicitVhost} = this
    const guard = await this.runCheck(() => this.#assertUnused())
    const clients = {old: old.client.withGuard(guard), new: client.withGuard(guard)}
    await removeLinks(clients, this.stored, explicitVhost)
    const refilled = await findNonEmptyQueue(old.client, explicitVhost)
    if (refilled)
      throw new ToolError(
        `a client published to '${refilled.name}' in vhost '${refilled.vhost}' on ${old.name} during cleanup: run migrate start, switch and finish again.`,
        'partial',
      )
    const comparison = await this.compare()
    for (const note of comparison.closingNotes) this.io.warn(`Note: ${note}.`)
    if (comparison.plan.changes.length > 0) await this.planRunner.print(comparison)
    const scope = explicitVhost === undefined ? '' : ` in vhost '${explicitVhost}'`
    const messages = this.flags['allow-data-loss'] ? 'movable messages' : 'messages'
    this.printConclusion(
      `Migration finished${scope}. ${old.name} has no ${messages} and no clients${scope && ' there'}.`,
    )
  }

  async #assertUnused() {
    const {old, clients, explicitVhost} = this
    const stored = await fetchStoredLinks(old, clients.new, explicitVhost)
    const unswitched = stored.links.find(({active}) => active === 'old')
    if (unswitched)
      throw this.#createRefusalError(
        `'${unswitched.name}' in vhost '${unswitched.vhost}' is still active on ${old.name}: run migrate switch`,
      )
    const [foreignVhost] = await listVhostsLinkedElsewhere(clients, stored, explicitVhost)
    if (foreignVhost !== undefined)
      throw this.#createRefusalError(
        `vhost '${foreignVhost}' is prepared for a migration only on ${old.name}, so it may be migrating to another cluster: check --to, select another virtual host with --vhost, or run migrate start again`,
      )
    await this.#assertNoClients()
    const isLossAllowed = this.flags['allow-data-loss']
    // A message that becomes due goes to a queue, so the queues are counted afterwards.
    const exchange = !isLossAllowed && (await findDelayingExchange(old.client, explicitVhost))
    if (exchange)
      throw this.#createRefusalError(
        `exchange '${exchange.name}' in vhost '${exchange.vhost}' may still hold delayed messages on ${old.name}. Delete it there once they are due, or accept that with --allow-data-loss`,
      )
    const nonEmpty = await findNonEmptyQueue(old.client, explicitVhost, {countsStreams: !isLossAllowed})
    if (nonEmpty?.type === 'stream')
      throw this.#createRefusalError(
        `the messages of stream '${nonEmpty.name}' in vhost '${nonEmpty.vhost}' would stay on ${old.name}. Delete it there once its consumers have read them, or accept that with --allow-data-loss`,
      )
    if (nonEmpty) {
      const messages = countOf(nonEmpty)
      throw this.#createRefusalError(
        messages === 'unknown'
          ? `on ${old.name}, ${describeOutage(nonEmpty)}, so it may still have messages`
          : `'${nonEmpty.name}' in vhost '${nonEmpty.vhost}' still has ${pluralize(messages, 'message')} on ${old.name}`,
      )
    }
    // Counting takes seconds, during which a client may have connected.
    await this.#assertNoClients()
  }

  async #assertNoClients() {
    const [client] = await listConnectedApplications(this.old.client, this.explicitVhost)
    if (client) throw this.#createRefusalError(`${formatApplication(client)} is still connected to ${this.old.name}`)
  }

  #createRefusalError(reason: string) {
    const {client, old} = this
    if (!client.changes.hasStarted && !old.client.changes.hasStarted)
      return new ToolError(`nothing was removed: ${reason}.`, 'differs')
    return new ToolError(`the cleanup was stopped: ${reason}. Run migrate start, switch and finish again.`, 'partial')
  }
}
