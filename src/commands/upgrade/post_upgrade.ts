import {ApiCommand} from '../../cli/base/api.ts'
import {rebalanceAndPrint} from '../../cli/views/leaders.ts'

export default class PostUpgrade extends ApiCommand<typeof PostUpgrade> {
  static override summary = 'Run the tasks that follow an upgrade: distribute queue leaders across the nodes'
  static override section = 'Upgrade'
  static override guides = ['upgrade']
  static override limitation =
    'the API does not report when it has finished, so the counts are printed once the leaders stop moving'
  static override access = 'the administrator tag'
  static override verifyWith = 'list_queues name leader'
  static override effect = 'write' as const
  static override actsOnNode = true

  protected override banner() {
    return 'Executing post upgrade tasks...\nRebalancing queue masters...'
  }

  protected override async work() {
    await rebalanceAndPrint(this, 'all')
  }
}
