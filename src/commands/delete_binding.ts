import {ActionCommand} from '../cli/base/action.ts'
import {bindingArgs, bindingFlags, describeBinding, parseBinding} from '../cli/flags/bindings.ts'
import {ifExistsFlag} from '../cli/parser/flags.ts'
import * as bindings from '../client/api/bindings/index.ts'
import {keepTopicGrants} from '../client/api/permissions/topic_retention.ts'
import * as queues from '../client/api/queues/index.ts'
import {NoSuchObject, ToolError} from '../lib/errors.ts'
import {findTopicGrantLoss} from '../operations/state/topic_grants.ts'

export default class DeleteBinding extends ActionCommand<typeof DeleteBinding> {
  static override isExtension = true
  static override summary = 'Delete a binding'
  static override description =
    'Delete a binding. Without --routing-key and --argument any binding between the two matches; if there are several, none is deleted'
  static override usage = 'delete_binding <source> <destination> [--routing-key <key>] [--to-exchange]'
  static override examples = [
    "<%= config.bin %> <%= command.id %> --vhost orders --routing-key 'invoice.#' events invoices",
  ]
  static override section = 'Exchanges and bindings'
  static override guides = ['exchanges']
  static override access = 'the management tag, and permission to read the source and to write to the destination'
  static override verifyWith = 'list_bindings'
  static override args = bindingArgs
  static override flags = {...bindingFlags, ...ifExistsFlag}
  static override exits = {
    ...ActionCommand.exits,
    differs: 'Nothing was changed, because topic permissions would be lost',
  }

  protected override banner() {
    return `Deleting the binding of ${describeBinding(this.args, this.flags)} ...`
  }

  protected override async perform() {
    const binding = await parseBinding(this.args, this.flags)
    const {'routing-key': key, argument} = this.flags
    await bindings.assertSourceAndDestinationExist(this.client, binding)
    const all = await bindings.listBetween(this.client, binding)
    const matches = all.filter(
      (each) =>
        (key === undefined || each.routing_key === key) &&
        (argument === undefined || bindings.hasSameArguments(each, binding)),
    )
    const [first] = matches
    if (!first) {
      // With Mnesia, the bindings of a queue are not listed while its node is down.
      if (binding.destination_type === 'queue')
        await queues.assertNodeRunning(this.client, binding.vhost, binding.destination)
      throw new NoSuchObject(`there is no such binding of ${describeBinding(this.args, this.flags)}.`, 'dataError')
    }
    if (matches.length > 1) {
      const lines = matches.map(
        (each) => `--routing-key ${JSON.stringify(each.routing_key)} with arguments ${JSON.stringify(each.arguments)}`,
      )
      throw new ToolError(`${matches.length} bindings match, and none was deleted. Choose one:`, 'usage', {
        notes: lines,
      })
    }
    const target = {...binding, ...first}
    const {restricted, blocker} = await findTopicGrantLoss(this.client, binding.vhost, {binding: target})
    if (blocker) throw ToolError.bare(`Nothing was deleted. ${blocker}`, 'differs')
    const names = restricted.map(({name}) => name)
    await keepTopicGrants(this.client, binding.vhost, names, () => bindings.remove(this.client, target))
    // 3.10.8 responds with 204 but keeps the binding if the exchange was imported without `auto_delete`. A failed check
    // is no reason to report the deletion as failed.
    const remaining = await bindings.listBetween(this.client, binding).catch(() => [])
    if (remaining.some((each) => bindings.isSame(each, first)))
      throw new ToolError(
        `the broker reported success, but the binding still exists: delete the exchange '${binding.source}' and declare it again.`,
        'unavailable',
      )
  }
}
