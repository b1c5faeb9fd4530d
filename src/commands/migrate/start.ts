import * as Flags from '@oclif/core/flags'
import {clusterFlags, MigrationCommand, queueTypeFlag} from '../../cli/base/migration.ts'
import {dataLossFlags, resolveConsent} from '../../cli/flags/data_loss.ts'
import {planFlags} from '../../cli/plans/plan_runner.ts'
import {listNamedVhosts} from '../../client/api/lookup.ts'
import * as vhosts from '../../client/api/vhosts/index.ts'
import {isPartialFailure, NothingChanged, ProblemList, ToolError, UsageError} from '../../lib/errors.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {pluralize} from '../../lib/text.ts'
import type {Risk} from '../../model/risks/risk.ts'
import {keyOf} from '../../model/topology.ts'
import {createLinks, waitForLinks} from '../../operations/migrate/links.ts'
import {
  findShovelRisks,
  isExpiringDelayQueue,
  listQueuePairs,
  type QueuePair,
} from '../../operations/migrate/queue_pairs.ts'
import {type MigrationStep, preflightOwnCredentials} from '../../operations/migrate/requirements.ts'
import {ensureShovelUser, removeShovelUsers} from '../../operations/migrate/shovel_users.ts'
import {fetchStoredLinks, type MigrationLink} from '../../operations/migrate/stored_links.ts'
import {describeAmqp10Loss, listAmqp10Vhosts} from '../../operations/state/amqp10.ts'

export default class Start extends MigrationCommand<typeof Start> {
  static override summary = 'Start a blue-green migration: copy definitions and connect the queues'
  static override description =
    'Copy the definitions of the old cluster to the new one. Until a queue is switched, a shovel forwards its messages from the new cluster to the old one, where its consumers run'
  static override examples = ['<%= config.bin %> <%= command.id %> --from blue --to green --queue-type quorum']
  static override flags = {
    ...clusterFlags,
    ...queueTypeFlag,
    'from-amqp': Flags.string({
      helpValue: '<url>',
      summary: 'AMQP URI that the new cluster uses to reach the old one, such as amqps://mq1:5671',
    }),
    'create-user': Flags.boolean({
      allowNo: true,
      default: true,
      summary:
        'Create a shovel user for each virtual host on the old cluster (default). With --no-create-user, policymakers on the new cluster can read your password',
    }),
    ...dataLossFlags,
    'ignore-clients': planFlags['ignore-clients'],
    'dry-run': planFlags['dry-run'],
  }
  static override verifyWith = 'migrate status'
  static override effect = 'write' as const

  /** The AMQP address at which the shovels of the new cluster reach the old one. */
  #address!: URL

  protected override validate() {
    const url = this.flags['from-amqp']
    if (url !== undefined && !(/^amqps?:\/\/[^/?#]/.test(url) && URL.canParse(url)))
      throw new UsageError('--from-amqp must be an AMQP URI with a host, such as amqps://mq1:5671')
  }

  protected override get planFlags() {
    return this.flags
  }

  protected override get step(): MigrationStep {
    return {destinations: ['old'], createsQueues: true}
  }

  protected override async preflight() {
    await super.preflight()
    const {'create-user': createsUser, 'from-amqp': url} = this.flags
    if (!createsUser) await preflightOwnCredentials(this.old, this.explicitVhost)
    this.#address = new URL(url ?? (await this.old.fetchAmqpAddress(createsUser)))
    // A stored address is untrusted, but replacing it could send the password and the messages without TLS.
    const tlsLink = this.stored.links.find(
      ({oldUri}) => oldUri.protocol === 'amqps:' && (this.#address.protocol !== 'amqps:' || oldUri.search !== ''),
    )
    if (tlsLink && url === undefined)
      throw new ToolError(
        `shovel '${tlsLink.shovel}' in vhost '${tlsLink.vhost}' has TLS settings that the default address lacks: add --from-amqp.`,
        'differs',
      )
    if (!this.flags['allow-data-loss']) await this.#assertNoAmqp10Clients()
  }

  /** A virtual host that is connected already is left to `migrate switch`, so that its shovels can be repaired. */
  async #assertNoAmqp10Clients() {
    const {old, client, explicitVhost, stored} = this
    const names = await listAmqp10Vhosts(old.client, explicitVhost, client)
    const vhost = names.find((name) => !stored.links.some((link) => link.vhost === name))
    if (vhost === undefined) return
    throw new NothingChanged(
      `on ${old.name}, ${describeAmqp10Loss(vhost)}. Stop those clients once their queues are empty, and start them on the new cluster after migrate switch, or accept that with --allow-data-loss.`,
    )
  }

  protected override banner() {
    return 'Preparing the new cluster ...'
  }

  protected override preview() {
    return this.planRunner.preview()
  }

  /** If the new cluster rejects some definitions, the remaining queues are still linked before the error is thrown. */
  protected override async work() {
    const failure: unknown = await this.planRunner.apply().catch((error) => error)
    if (failure && !isPartialFailure(failure)) throw failure
    await this.#connectQueues()
    if (failure) throw failure
  }

  async #connectQueues() {
    const {old, client} = this
    // Copying the definitions takes time, during which a queue may have been switched.
    const {links} = await fetchStoredLinks(old, client, this.explicitVhost)
    const linked = new Set(links.map(keyOf))
    const queues: QueuePair[] = []
    const blockers: string[] = []
    const pairs = await this.#listQueues()
    const risks = pairs.flatMap((pair) => findShovelRisks(pair.new.state, pair.old.state, pair.name))
    const isAccepted = resolveConsent(this.flags, risks)
    const refusals = new Map(risks.filter((risk) => !isAccepted(risk)).map((risk) => [keyOf(risk), risk]))
    for (const queue of pairs) {
      const name = `'${queue.name}' in vhost '${queue.vhost}'`
      const blocker = this.#findBlocker(queue, refusals.get(keyOf(queue)))
      if (linked.has(keyOf(queue))) queues.push(queue)
      else if (isExpiringDelayQueue(queue))
        this.io.warn(`Note: ${name} is not connected, because it is an expiring delay queue.`)
      else if (blocker) blockers.push(`${name} ${blocker}`)
      else queues.push(queue)
    }
    for (const vhost of new Set(queues.map((queue) => queue.vhost))) {
      const isInVhost = (resource: {vhost: string}) => resource.vhost === vhost
      await this.#connectVhost(vhost, queues.filter(isInVhost), links.filter(isInVhost))
    }
    const current = await fetchStoredLinks(old, client, this.explicitVhost)
    const [stuck] = await waitForLinks(this.clients, current.links)
    if (stuck)
      throw new ToolError(
        `the new cluster cannot forward messages of '${stuck.link.name}' to ${old.name}: ${stuck.reason}.`,
        'unavailable',
      )
    this.printConclusion(
      `${pluralize(queues.length, 'queue is', 'queues are')} connected. Messages published on the new cluster are forwarded to ${old.name}.`,
    )
    if (blockers.length > 0) throw new ProblemList(blockers, 'partial')
  }

  async #connectVhost(vhost: string, queues: readonly QueuePair[], links: readonly MigrationLink[]) {
    const {old, flags} = this
    const address = this.#address
    const passwords = links.map(({oldUri}) => oldUri.password)
    const credentials = await (flags['create-user']
      ? ensureShovelUser(old.client, vhost, passwords)
      : old.getCredentials())
    const access = {credentials, address, isAddressExplicit: flags['from-amqp'] !== undefined}
    await createLinks(this.clients, vhost, queues, links, access)
    await removeShovelUsers(old.client, vhost, credentials.username)
  }

  async #listQueues(): Promise<QueuePair[]> {
    const {old, client, explicitVhost} = this
    const oldVhosts = explicitVhost === undefined ? await vhosts.listNames(old.client) : [explicitVhost]
    const shared = await listNamedVhosts(client, oldVhosts)
    return (await mapConcurrently(shared, ({name}) => listQueuePairs(this.clients, name))).flat()
  }

  #findBlocker(queue: QueuePair, risk: Risk | undefined): string | undefined {
    if (queue.new.outage)
      return `was not connected: on the new cluster, ${queue.new.outage}. When it is running, run migrate start again.`
    if (queue.old.isDown)
      return `was not connected: on ${this.old.name}, ${queue.old.outage}. When it is running, run migrate start again.`
    if (queue.new.isUsed)
      return `is in use on the new cluster, so it was not connected: its messages would go to ${this.old.name}. When it is empty and has no consumers, run migrate start again.`
    return risk && `was not connected: it ${risk.detail}. Change that, or add --allow-data-loss.`
  }
}
