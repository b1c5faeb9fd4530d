import {ActionCommand} from '../cli/base/action.ts'
import {timeout} from '../cli/parser/flags.ts'
import * as policies from '../client/api/policies/index.ts'

export default class RemoveClassicQueueMirroringFromPolicies extends ActionCommand<
  typeof RemoveClassicQueueMirroringFromPolicies
> {
  static override summary = 'Remove classic queue mirroring from all policies and operator policies'
  static override section = 'Operations'
  static override guides = ['ha']
  static override limitation = 'each policy takes a request; if one fails, those that have not been sent stay unchanged'
  static override access = 'the administrator tag'
  static override isForAllVhosts = true
  static override verifyWith = 'list_policies'
  static override flags = timeout

  protected override banner() {
    return 'Will remove keys that enable classic queue mirroring from all regular and operator policies'
  }

  protected override async perform() {
    await policies.removeMirroring(this.client, 'policies')
    await policies.removeMirroring(this.client, 'operator-policies')
  }
}
