import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {CheckCommand} from '../../cli/base/check.ts'
import {vhost} from '../../cli/parser/flags.ts'
import {toCriticalQueuesObject} from '../../cli/views/checks.ts'
import * as health from '../../client/api/health.ts'
import type {CheckResult} from '../../output/check_result.ts'

export default class CheckForQuorumQueuesWithoutAnElectedLeader extends CheckCommand<
  typeof CheckForQuorumQueuesWithoutAnElectedLeader
> {
  static override summary = 'Fail if a matching quorum queue has no leader'
  static override examples = [
    `<%= config.bin %> <%= command.id %> --vhost orders '^billing'`,
    `<%= config.bin %> <%= command.id %> --across-all-vhosts '.*'`,
  ]
  static override guides = ['monitoring', 'quorum-queues']
  static override access =
    'the management tag; for --across-all-vhosts from 4.3.7 on the administrator tag, or the monitoring tag and access to all virtual hosts'
  static override args = {
    pattern: Args.string({required: true, description: 'Regular expression for the names of the queues to check'}),
  }
  static override flags = {
    ...vhost,
    'across-all-vhosts': Flags.boolean({summary: 'Check the queues of all virtual hosts'}),
  }

  protected override banner() {
    const scope = this.flags['across-all-vhosts'] ? 'all vhosts' : `vhost ${this.flags.vhost}`
    return `Checking leader replicas of quorum queues matching '${this.args.pattern}' in ${scope} ...`
  }

  /** The result is the same on every node. With -q, the plain text output is empty, as in rabbitmq-diagnostics. */
  protected override async probe(): Promise<CheckResult> {
    const {node, vhost, 'across-all-vhosts': isAcrossAllVhosts} = this.flags
    const {passed, queues} = await health.checkLeaders(
      this.client,
      this.args.pattern,
      isAcrossAllVhosts ? undefined : vhost,
    )
    const metrics = [{label: 'leaderless_queues', value: passed ? 0 : queues.length}]
    // "all quorum queue" is a typo in rabbitmq-diagnostics.
    const message = passed
      ? `Node ${node} reported all quorum queue as having responsive leader replicas`
      : `Node ${node} reported quorum queues with a missing (not elected) or unresponsive leader replica`
    const lines = passed ? message : queues.map((queue) => `${queue.readable_name} ${noLeaderMessage}`).join('\n')
    const object = passed ? {result: 'ok', message} : toCriticalQueuesObject(queues, message)
    return {
      status: passed ? 'OK' : 'CRITICAL',
      summary: lines,
      text: this.printer.isQuiet ? '' : lines,
      object,
      metrics,
    }
  }
}

const noLeaderMessage = 'does not have an elected leader replica or the replica was unresponsive'
