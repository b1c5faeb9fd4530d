import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {clusterFlags, MigrationCommand} from '../../cli/base/migration.ts'
import {compilePattern} from '../../cli/views/conditions.ts'
import {NoSuchObject, ToolError, UsageError} from '../../lib/errors.ts'
import {awaitAll} from '../../lib/parallel.ts'
import {findRefusal} from '../../model/risks/exemptions.ts'
import {disableDefaultDeliveryLimit} from '../../operations/migrate/delivery_limit.ts'
import {fetchStartedPredicate, isGradual, switchLinks, waitForLinks} from '../../operations/migrate/links.ts'
import {findSwitchRisks, listQueuePairs, type QueuePair} from '../../operations/migrate/queue_pairs.ts'
import type {MigrationStep} from '../../operations/migrate/requirements.ts'
import type {ClusterSide} from '../../operations/migrate/sides.ts'
import type {MigrationLink} from '../../operations/migrate/stored_links.ts'
import {describeAmqp10Loss, listAmqp10Vhosts} from '../../operations/state/amqp10.ts'

export default class Switch extends MigrationCommand<typeof Switch> {
  static override summary = 'Cut queues over to the new cluster, or roll back'
  static override description =
    "Cut queues over to the new cluster, to which their messages are then forwarded. Stop an application's consumers, switch its queues, and start it on the new cluster"
  static override usage = 'switch --from <cluster> (<queue> ... | --match <regexp> | --all) [--rollback] [--gradual]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --from blue --to green --vhost orders invoices emails',
    '<%= config.bin %> <%= command.id %> --from blue --to green --all --rollback',
  ]
  static override args = {queue: Args.string({multiple: true, required: false, description: 'Names of queues'})}
  static override flags = {
    ...clusterFlags,
    match: Flags.string({helpValue: '<regexp>', summary: 'Switch the queues whose names match a regular expression'}),
    all: Flags.boolean({summary: 'Switch all queues of the virtual host'}),
    rollback: Flags.boolean({exclusive: ['gradual'], summary: 'Switch the queues back to the old cluster'}),
    gradual: Flags.boolean({
      summary: 'Give consumers on the old cluster priority, so that application instances can move one at a time',
    }),
    'allow-data-loss': Flags.boolean({summary: 'Switch the queues even if they may lose messages'}),
  }
  static override verifyWith = 'migrate status'
  static override effect = 'write' as const

  protected override validate() {
    const {match, all} = this.flags
    if (Number(this.args.queue !== undefined) + Number(match !== undefined) + Number(all) !== 1)
      throw new UsageError('specify exactly one of queue names, --match and --all')
    compilePattern(match)
  }

  protected override get step(): MigrationStep {
    const {rollback: isRollback, gradual: isGradual} = this.flags
    return {destinations: [isRollback ? 'old' : 'new'], isGradual, isRollback}
  }

  protected override get selectedVhost() {
    return this.flags.vhost
  }

  protected override banner() {
    return 'Switching queues ...'
  }

  protected override async work() {
    const {client, flags} = this
    const active = flags.rollback ? 'old' : 'new'
    const selected = this.#selectLinks(this.stored.links)
    if (selected.length === 0) return this.printConclusion('No queues match.')
    const isStarted = await fetchStartedPredicate(client, flags.vhost)
    const pending = selected.filter(
      (link) => link.active !== active || isGradual(link) !== flags.gradual || !isStarted(link),
    )
    const reversed = pending.filter((link) => link.active !== active)
    if (pending.length > 0) {
      const guard = await this.runCheck(async () => {
        const pairs = await listQueuePairs(this.clients, flags.vhost)
        if (flags.gradual)
          assertConsumersMayOverlap(pairs.filter(({name}) => pending.some((link) => link.name === name)))
        if (flags['allow-data-loss'] || reversed.length === 0) return
        this.#assertNoLoss(reversed, pairs)
        await this.#assertNoAmqp10Clients(flags.rollback ? 'new' : 'old')
      })
      await awaitAll([this.old.client, client].map((cluster) => disableDefaultDeliveryLimit(cluster, [flags.vhost])))
      await switchLinks({...this.clients, new: client.withGuard(guard)}, flags.vhost, pending, active, flags.gradual)
    }
    const [stuck] = await waitForLinks(
      this.clients,
      selected.map((link) => ({...link, active})),
    )
    if (stuck) {
      const {link, reason} = stuck
      throw new ToolError(
        `the messages of '${link.name}' are not being forwarded: ${reason}. No messages were lost.`,
        'unavailable',
      )
    }
    const subject = selected.length === 1 ? `'${selected[0]?.name}'` : `${selected.length} queues`
    this.printConclusion(`Switched ${subject} to the ${active} cluster.`)
  }

  #assertNoLoss(links: readonly MigrationLink[], pairs: readonly QueuePair[]) {
    const {rollback, gradual} = this.flags
    const to = rollback ? 'old' : 'new'
    for (const {name, active} of links) {
      const pair = pairs.find((each) => each.name === name)
      // The shovel of a queue that is missing fails, and its messages stay.
      if (!pair) continue
      const reason = pair[to].isDown
        ? `'${name}' is not running`
        : findRefusal('migrate', findSwitchRisks(pair[active].state, pair[to].state, name, gradual))
      if (reason)
        throw new ToolError(
          `nothing was switched: on the ${to} cluster, ${reason}. Change that first, or add --allow-data-loss.`,
          'differs',
        )
    }
  }

  async #assertNoAmqp10Clients(from: ClusterSide) {
    const [vhost] = await listAmqp10Vhosts(this.clients[from], this.flags.vhost)
    if (vhost === undefined) return
    throw new ToolError(
      `nothing was switched: on the ${from} cluster, ${describeAmqp10Loss(vhost)}. Stop those clients once their queues are empty, or accept that with --allow-data-loss.`,
      'differs',
    )
  }

  #selectLinks(links: readonly MigrationLink[]): MigrationLink[] {
    const {queue: names = []} = this.args
    const {match, vhost} = this.flags
    const isMatch = compilePattern(match)
    const missing = names.find((name) => !links.some((link) => link.name === name))
    if (missing !== undefined)
      throw new NoSuchObject(`'${missing}' in vhost '${vhost}' is not connected: run migrate start.`, 'dataError')
    if (links.length === 0)
      throw new ToolError(
        `no queue in vhost '${vhost}' is connected: select another one with --vhost, or run migrate start.`,
        'dataError',
      )
    return links.filter(({name}) => (names.length === 0 || names.includes(name)) && isMatch(name))
  }
}

function assertConsumersMayOverlap(pairs: readonly QueuePair[]): void {
  const pair = pairs.find(({old, new: target}) => old.hasSoleConsumer || target.hasSoleConsumer)
  if (!pair) return
  throw new ToolError(
    `nothing was switched: '${pair.name}' has a single active or exclusive consumer, and with --gradual each cluster would have one. Stop its consumers, and switch it without --gradual.`,
    'differs',
  )
}
