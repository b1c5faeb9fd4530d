import {ActionCommand} from '../cli/base/action.ts'
import {bindingArgs, bindingFlags, describeBinding, parseBinding} from '../cli/flags/bindings.ts'
import * as bindings from '../client/api/bindings/index.ts'
import {prefetch} from '../lib/parallel.ts'
import {createWithoutImport} from '../operations/state/topic_bindings.ts'

export default class DeclareBinding extends ActionCommand<typeof DeclareBinding> {
  static override isExtension = true
  static override summary = 'Bind a queue or an exchange to an exchange'
  static override usage = 'declare_binding <source> <destination> [--routing-key <key>] [--to-exchange]'
  static override examples = [
    "<%= config.bin %> <%= command.id %> --vhost orders --routing-key 'invoice.#' events invoices",
  ]
  static override section = 'Exchanges and bindings'
  static override guides = ['exchanges']
  static override access = 'the management tag, and permission to read the source and to write to the destination'
  static override verifyWith = 'list_bindings'
  static override args = bindingArgs
  static override flags = bindingFlags

  protected override banner() {
    return `Binding ${describeBinding(this.args, this.flags)} ...`
  }

  protected override async perform() {
    const binding = await parseBinding(this.args, this.flags)
    const existing = prefetch(bindings.listBetween(this.client, binding))
    await bindings.assertSourceAndDestinationExist(this.client, binding)
    const isNew = !(await existing).some((each) => bindings.isSame(each, binding))
    if (isNew) await createWithoutImport(this.client, binding)
    return isNew ? 'The binding was created' : 'The binding already exists'
  }
}
