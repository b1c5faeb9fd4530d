import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {RemovalCommand} from '../cli/base/removal.ts'
import {bulkFlags, bulkVhostsFlag, ifExistsFlag, timeout, vhost} from '../cli/parser/flags.ts'
import {exchangeColumns} from '../cli/views/exchanges.ts'
import * as exchanges from '../client/api/exchanges/index.ts'
import {findOrList} from '../client/api/lookup.ts'
import {keepTopicGrants} from '../client/api/permissions/topic_retention.ts'
import {ExchangeNotFound} from '../client/broker_errors.ts'
import type {HttpClient} from '../client/http/client.ts'
import {groupValues} from '../lib/collections.ts'
import {NoSuchObject, ToolError} from '../lib/errors.ts'
import {mapConcurrently} from '../lib/parallel.ts'
import type {ResourceRef} from '../operations/state/counts.ts'
import {findTopicGrantLoss, type TopicGrantLoss} from '../operations/state/topic_grants.ts'

export default class DeleteExchange extends RemovalCommand<typeof DeleteExchange, ResourceRef> {
  static override isExtension = true
  static override summary = 'Delete an exchange with its bindings'
  static override usage = 'delete_exchange <exchange> [--if-unused] [--if-exists]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders --if-unused events.old']
  static override section = 'Exchanges and bindings'
  static override guides = ['exchanges']
  static override access = 'the management tag and permission to configure the exchange'
  static override verifyWith = 'list_exchanges'
  static override args = {exchange: Args.string({required: true, description: 'Name of the exchange to delete'})}
  static override flags = {
    ...vhost,
    'if-unused': Flags.boolean({summary: 'Delete the exchange only if it has no bindings'}),
    ...timeout,
    ...ifExistsFlag,
    ...bulkFlags,
    ...bulkVhostsFlag,
  }
  static override exits = {
    ...RemovalCommand.exits,
    differs: 'Nothing was changed, because topic permissions would be lost, or --yes is missing for --match or --where',
  }
  static override columns = exchangeColumns
  static override defaultColumns = ['name', 'type']
  static override wording = {one: 'exchange', many: 'exchanges', verb: 'delete', done: 'deleted'}

  readonly #lossByVhost = new Map<string, TopicGrantLoss>()

  protected override banner() {
    return `Deleting exchange '${this.args.exchange}' in vhost '${this.flags.vhost}' ...`
  }

  protected get targets() {
    const {client, flags} = this
    return {
      list: (fields: string[]) => this.listInScope((vhost) => exchanges.list(client, vhost, fields), true),
      listNamed: async (fields: string[], names: readonly string[], vhost = flags.vhost) => {
        const find = (name: string) => exchanges.find(client, vhost, name)
        const found = await findOrList(names, find, () => exchanges.list(client, vhost, fields))
        return found.map((exchange) => ({...exchange, vhost}))
      },
      groupOf: ({vhost}: ResourceRef) => vhost,
      inspect: (selected: readonly ResourceRef[]) => this.#inspect(selected),
      findBlocker: (selected: readonly ResourceRef[]) => this.#findBlocker(selected),
      remove: (exchange: ResourceRef, client: HttpClient) => this.#remove(client, exchange),
    }
  }

  protected override async perform() {
    const {vhost} = this.flags
    const {exchange: name} = this.args
    const exchange = await exchanges.find(this.client, vhost, name)
    // The broker's refusal would look like a missing permission.
    if (exchange && name.startsWith('amq.'))
      throw new ToolError(`exchange '${name}' is built in, so it cannot be deleted.`, 'noPermission')
    await this.#inspect(exchange ? [{vhost, name}] : [])
    const blocker = this.#findBlocker([{vhost, name}])
    if (blocker) throw ToolError.bare(`Nothing was deleted. ${blocker}`, 'differs')
    try {
      await this.#remove(this.client, {vhost, name})
    } catch (error) {
      if (!(error instanceof ExchangeNotFound)) throw error
      throw new NoSuchObject(`there is no exchange '${error.subject}' in vhost '${vhost}'.`, 'dataError')
    }
  }

  async #inspect(selected: readonly ResourceRef[]): Promise<void> {
    const groups = groupValues(selected, ({vhost}) => vhost)
    await mapConcurrently(groups, async (group) => {
      const [{vhost}] = group
      const exchangeNames = group.map(({name}) => name)
      this.#lossByVhost.set(vhost, await findTopicGrantLoss(this.client, vhost, {exchangeNames}))
    })
  }

  #findBlocker(selected: readonly ResourceRef[]): string | undefined {
    return selected.map(({vhost}) => this.#lossByVhost.get(vhost)?.blocker).find(Boolean)
  }

  #remove(client: HttpClient, {vhost, name}: ResourceRef): Promise<unknown> {
    const {'if-unused': ifUnused} = this.flags
    // An auto-delete exchange may go with any of the selected ones.
    const restricted = (this.#lossByVhost.get(vhost)?.restricted ?? []).flatMap((each) =>
      each.auto_delete || each.name === name ? each.name : [],
    )
    return keepTopicGrants(this.client, vhost, restricted, () => exchanges.remove(client, vhost, name, ifUnused))
  }
}
