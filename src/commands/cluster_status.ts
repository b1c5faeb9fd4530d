import {StatusCommand} from '../cli/base/status.ts'
import {timeout, watchFlag} from '../cli/parser/flags.ts'
import {ClusterReport} from '../cli/views/cluster_status.ts'
import {describeUnreported, printReport} from '../cli/views/node_report.ts'
import * as cluster from '../client/api/cluster.ts'

export default class ClusterStatus extends StatusCommand<typeof ClusterStatus> {
  static override summary = 'Show cluster members, alarms and network partitions'
  static override description =
    'Show cluster members, versions, alarms, partitions, listeners and feature flags, as one node sees them'
  static override aliases = ['diagnostics:cluster_status']
  static override examples = ['<%= config.bin %> <%= command.id %> --json']
  static override section = 'Cluster'
  static override guides = ['clustering', 'cluster-formation']
  static override limitation =
    'the Erlang version is shown only for the serving node, and so is the maintenance status before 3.11.19'
  static override access = 'the monitoring tag; before 3.13 the administrator tag to see feature flags'
  static override flags = {...timeout, ...watchFlag}
  static override defaultTimeout = 60

  protected override banner() {
    return `Cluster status of node ${this.flags.node} ...`
  }

  protected override async work() {
    const report = new ClusterReport(
      await cluster.getStatus(this.client),
      this.io.stdout.isInteractive,
      this.printer.isPlain,
    )
    if (report.unreported.length > 0) await this.via.prefer(describeUnreported(report))
    await printReport(this, report)
  }
}
