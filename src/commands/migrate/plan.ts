import {clusterFlags, MigrationCommand, queueTypeFlag} from '../../cli/base/migration.ts'
import * as overview from '../../client/api/overview.ts'
import {groupValues} from '../../lib/collections.ts'
import {formatList} from '../../lib/text.ts'
import {formatApplication} from '../../model/application.ts'
import {createFindingStyle, formatFindings, formatSubjects} from '../../operations/diagnostics/text.ts'
import {findApplicationChanges} from '../../operations/diagnostics/upgrade/index.ts'
import {listQueueUsage} from '../../operations/migrate/progress.ts'
import type {MigrationStep} from '../../operations/migrate/requirements.ts'

export default class Plan extends MigrationCommand<typeof Plan> {
  static override summary = 'Preview a blue-green migration'
  static override description =
    'Show what `migrate start` would create on the new cluster, what it does not support, and which applications use each queue on the old cluster. This command is read-only'
  static override examples = ['<%= config.bin %> <%= command.id %> --from blue --to green']
  static override flags = {...clusterFlags, ...queueTypeFlag}
  static override effect = 'read' as const

  /** The requirements of `migrate start`, so that `migrate plan` also fails if the clusters do not meet them. */
  protected override get step(): MigrationStep {
    return {destinations: ['old'], createsQueues: true}
  }

  protected override banner() {
    return 'Comparing both clusters ...'
  }

  protected override async work() {
    await this.planRunner.show(await this.planRunner.plan())
    for (const {application, queues} of await listQueueUsage(this.old.client, this.explicitVhost)) {
      const subjects = groupValues(queues, ({vhost}) => vhost).map((group) =>
        formatSubjects(group.map((queue) => ({kind: 'queue', ...queue}))),
      )
      const use =
        subjects.length > 0
          ? `consumes from ${formatList(subjects)}`
          : 'is connected, but the broker attributes no consumer to it'
      this.io.warn(`On ${this.old.name}, ${formatApplication(application)} ${use}.`)
    }
    const {rabbitmq_version: version} = await overview.get(this.client)
    const findings = await findApplicationChanges(this.old.client, version, this.explicitVhost)
    if (findings.length === 0) return
    this.io.warn(`On RabbitMQ ${version}:`)
    // A warning is escaped as one line, including its colours.
    const report = formatFindings(findings, {...createFindingStyle(this.io.stderr, false), colorize: String})
    for (const line of report) this.io.warn(line)
  }
}
