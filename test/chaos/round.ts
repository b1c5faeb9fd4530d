import {type ChildProcess, spawn} from 'node:child_process'
import {once} from 'node:events'
import {appendFileSync} from 'node:fs'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import type {Broker} from '../helpers/broker/index.ts'
import {restartShovelPlugins} from '../helpers/live/nodes.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {program} from '../helpers/paths.ts'
import {Application} from './application.ts'
import {diffDefinitions, type Outcome, readClaim} from './check.ts'
import {awaitDuration, faults, isolatesNode, outlastsNetTick, type Target} from './faults.ts'
import {NodeProxies} from './node_proxies.ts'
import {type FaultName, type FaultPlan, listFaults, type RoundPlan} from './plan.ts'
import type {Testbed} from './testbed.ts'
import {type Definitions, defineTopology, fetchDefinitions, findLeftovers, listTemporaryUsers} from './topology.ts'
import {soonAfter} from './trigger.ts'
import {pollProblems} from './wait.ts'

/** Returns the ways in which the broker differs from what is expected. */
type Check = () => Promise<string[]>

/** One command line of rmqctl. */
export interface Step {
  args: string[]
  /** Called with each request, such as `PUT /api/vhosts/orders`. A fault strikes at the first one that it selects. */
  isTrigger: (request: string) => boolean
  /** What must hold after exit code 0. */
  checkDone: Check
  /** What must hold, besides unchanged definitions, if rmqctl reports that it has changed nothing. */
  checkUnchanged?: Check
  /** A command line that would lose messages. It runs after the first run, before the fault ends, and must fail. */
  forbiddenArgs?: string[]
  /** Whether a run after a successful one would do everything again. It is then left out. */
  startsOver?: boolean
  /** The error (3) of a second run that finds everything done, which then counts as a success. */
  nothingLeft?: string
}

type ActiveFault = FaultPlan & {undo: () => unknown}

/** What happened under the faults. */
export interface FaultReport {
  /** The faults that were in effect while rmqctl ran. A fault misses if rmqctl exits first. */
  faultsHit: FaultName[]
  /** Whether Mnesia reported a partition, so that the node had to be restarted. */
  wasSplit: boolean
  /** Of the first run and the reruns. */
  exitCodes: Outcome['exitCode'][]
}

const operator = {username: 'operator', password: 's3cret'}

const runTimeoutMs = 600_000
/** Longer than the TTL of a lease and than the statistics interval. */
const checkTimeoutMs = 20_000
/** What each message a second adds to that: the shovels of a migration must catch up with the publishers. */
const checkTimeoutPerRateMs = 300
/** rmqctl finds clients in the statistics, which take up to 7.5 seconds to count a publish. */
const warmUpMs = 8000

/** The state of a round, and the actions that an operation is written in. */
export class Round {
  readonly tested: Application
  /** The same queues and clients on the cluster, in a virtual host that rmqctl is never given. */
  readonly control: Application
  readonly problems: string[] = []
  readonly report: FaultReport = {faultsHit: [], wasSplit: false, exitCodes: []}
  /** The other cluster of a migration. */
  peer: Broker | undefined
  readonly proxies = new NodeProxies((line) => this.log(line))
  readonly #children = new Set<ChildProcess>()
  readonly #startedAt = Date.now()
  readonly plan: RoundPlan
  readonly testbed: Testbed
  readonly directory: string

  /** @param directory for the transcript and for the files that rmqctl reads */
  constructor(plan: RoundPlan, testbed: Testbed, directory: string) {
    this.plan = plan
    this.testbed = testbed
    this.directory = directory
    this.tested = new Application(`tested-${plan.round}`, plan)
    this.control = new Application(`control-${plan.round}`, plan)
  }

  log(text: string): void {
    const seconds = ((Date.now() - this.#startedAt) / 1000).toFixed(1)
    appendFileSync(
      join(this.directory, 'transcript.log'),
      `${new Date().toISOString()} +${seconds} ${text.trimEnd()}\n`,
    )
  }

  /** Returns rmqctl's URL of a node. In every other round, it logs in as an administrator without permissions. */
  async urlOf(node: Broker): Promise<string> {
    const url = new URL(await this.proxies.urlOf(node))
    if (this.plan.round % 2 === 1) return url.href
    await sendRequest(node, 'PUT', `/users/${operator.username}`, {password: operator.password, tags: 'administrator'})
    return Object.assign(url, operator).href
  }

  /** Returns the URLs at which rmqctl reaches the cluster. */
  async listUrls(): Promise<string[]> {
    const urls: string[] = []
    for (const index of this.plan.endpoints) urls.push(await this.urlOf(this.testbed.node(index)))
    return urls
  }

  /** Appends the URLs of the cluster to a command line. */
  withUrls = async (...args: string[]): Promise<string[]> => [
    ...args,
    ...(await this.listUrls()).flatMap((url) => ['--url', url]),
  ]

  /** Returns the planned topology of the tested virtual host. */
  defineTopology = (): Definitions => defineTopology(this.plan, this.tested.vhost, this.testbed.version)

  /** Creates both virtual hosts, with their backlogs. */
  async deploy(definitions: Definitions, nodes: readonly Broker[] = this.testbed.nodes): Promise<void> {
    await Promise.all([
      this.tested.deploy(nodes, definitions),
      this.control.deploy(this.testbed.nodes, defineTopology(this.plan, this.control.vhost, this.testbed.version)),
    ])
    this.log('deployed')
  }

  async startClients(): Promise<void> {
    for (const application of [this.tested, this.control]) application.startConsumers()
    await Promise.all([this.tested.startPublishers(), this.control.startPublishers()])
    const {name} = this.plan.queues[0]
    await Promise.all([this.tested.startTransientPublisher(name), this.control.startTransientPublisher(name)])
    await sleep(warmUpMs)
  }

  /** Compares the tested virtual host with the expected definitions, by default on the cluster. */
  async checkDefinitions(expected: Partial<Definitions>, broker?: Broker): Promise<string[]> {
    return diffDefinitions(expected, await this.#fetchDefinitions(broker))
  }

  async checkLeftovers(): Promise<string[]> {
    return (await Promise.all((await this.#listClusters()).map(findLeftovers))).flat()
  }

  /** Runs a command on a healthy cluster, where it must succeed. An earlier round may have crashed a shovel supervisor. */
  async run(step: Step, label = 'a run without a fault'): Promise<Outcome> {
    return this.#assertDone(step, await this.#runCuringShovels(step), label)
  }

  async #assertDone(step: Step, outcome: Outcome, label: string): Promise<Outcome> {
    if (outcome.exitCode === 0) await this.#check(`after ${label}`, step.checkDone)
    else this.problems.push(`${label} exited with ${outcome.exitCode}: ${outcome.output.trim().slice(-500)}`)
    await this.#checkUsers(label, outcome)
    await this.#checkLeftoverUsers()
    return outcome
  }

  /** Runs a command under the planned fault, heals the cluster, checks what the command reported, and runs it again. */
  async runUnderFault(step: Step): Promise<Outcome> {
    const checkSnapshot = await this.#takeSnapshot()
    const outcome = await this.#runFirst(step)
    this.report.exitCodes.push(outcome.exitCode)
    const claim = readClaim(outcome)
    const label = `the first run exited with ${outcome.exitCode}, but`
    if (claim === 'invalid') this.problems.push(`${label} that is no code for an outage: ${outcome.output.slice(-500)}`)
    if (claim === 'done') await this.#check(label, step.checkDone)
    if (claim === 'unchanged')
      for (const check of [checkSnapshot, step.checkUnchanged]) if (check) await this.#check(`${label} changed`, check)
    if (outcome.exitCode !== null) await this.#checkUsers('the first run', outcome)
    if (claim === 'done' && step.startsOver) return outcome
    const second = await this.#runCuringShovels(step)
    this.report.exitCodes.push(second.exitCode)
    const isLate = second.exitCode === 3 && step.nothingLeft !== undefined && second.output.includes(step.nothingLeft)
    return this.#assertDone(step, isLate ? {...second, exitCode: 0} : second, 'the second run')
  }

  async close(): Promise<void> {
    for (const child of this.#children) child.kill('SIGKILL')
    this.proxies.close()
    await Promise.all([this.tested.stop(), this.control.stop()])
  }

  async #runFirst(step: Step): Promise<Outcome> {
    const {fault, secondFault} = this.plan
    const active: ActiveFault[] = []
    const inject = async (planned: FaultPlan, rmqctl?: Target['rmqctl']) => {
      this.log(`injecting ${planned.name} on node ${planned.node}`)
      const node = this.testbed.node(planned.node)
      const target = {testbed: this.testbed, node, variant: planned.variant, ...(rmqctl && {rmqctl})}
      const undo = await faults[planned.name](target).catch((error) => void this.log(`the fault missed: ${error}`))
      if (undo) active.push({...planned, undo})
      this.log('injected')
    }

    if (fault.timing === 'before') await inject(fault)
    const {child, exited} = this.#spawn(step.args)
    const injectAt = (planned: FaultPlan, isTrigger: Step['isTrigger'], until: Promise<unknown>) =>
      this.proxies.intercept(isTrigger, until, (dropResponse) => inject(planned, {child, dropResponse}))
    if (fault.timing === 'during') await injectAt(fault, step.isTrigger, exited)
    if (secondFault) {
      // The first fault may keep rmqctl waiting for a response.
      const request = await injectAt(secondFault, soonAfter(secondFault), Promise.race([exited, sleep(5000)]))
      if (request === undefined && child.exitCode === null) await inject(secondFault, {child})
    }
    this.report.faultsHit = active.map(({name}) => name)

    const finished = exited.then(() => this.#runForbidden(step))
    await Promise.all(active.map((each) => awaitDuration(each, finished)))
    await this.#heal(active, finished)
    return exited
  }

  /** Ends the faults together, because a node may need the other one to start. */
  async #heal(active: readonly ActiveFault[], finished: Promise<unknown>): Promise<void> {
    const {testbed} = this
    const isolated = active.filter(isolatesNode).map(({node}) => testbed.node(node))
    const victims = isolated.length > 0 ? isolated : listFaults(this.plan).map(({node}) => testbed.node(node))
    this.log('healing')
    await Promise.all(active.map(({undo}) => undo()))
    this.report.wasSplit = await testbed.awaitRecovery(victims)
    await finished
    // On 4.2.5, the shovel supervisor of a node that was cut off from Khepri may crash, and is not restarted.
    // After stop_app and start_app, the other nodes may still call the old one.
    if (active.some(outlastsNetTick) && !this.report.wasSplit)
      for (const node of isolated) {
        await testbed.control.perform(node, 'restart')
        await testbed.awaitRecovery(victims)
      }
    await testbed.awaitRecovery(victims)
    this.log('healed')
  }

  /**
   * On 4.2.5, a long outage of one node can crash the shovel supervisors of the others. rmqctl must then leave the
   * application in service and name the cure, after which the command must succeed.
   */
  async #runCuringShovels({args}: Step): Promise<Outcome> {
    const outcome = await this.#spawn(args).exited
    if (outcome.exitCode === 0 || !outcome.output.includes('disable and enable the shovel plugins')) return outcome
    this.report.exitCodes.push(outcome.exitCode)
    const {users, bindings} = await this.#fetchDefinitions()
    if (users.some(({limits}) => limits['max-connections'] === 0))
      this.problems.push('without a shovel supervisor, the application stays blocked')
    if (bindings.some(({source, destination}) => !source.startsWith('rmqctl-') && destination.startsWith('rmqctl-')))
      this.problems.push('without a shovel supervisor, a temporary queue keeps a binding')
    this.log('restarting the shovel plugins')
    // Even if every supervisor is running again, one may still call the process that crashed.
    for (const node of this.testbed.nodes) await restartShovelPlugins(node)
    return this.#spawn(args).exited
  }

  async #runForbidden({forbiddenArgs}: Step): Promise<void> {
    if (forbiddenArgs && (await this.#spawn(forbiddenArgs).exited).exitCode === 0)
      this.problems.push(`rmqctl did not refuse ${forbiddenArgs.join(' ')}`)
  }

  #spawn(args: string[]): {child: ChildProcess; exited: Promise<Outcome>} {
    this.log(`$ rmqctl ${args.join(' ')}`)
    // A migration creates the virtual host, which would give the administrator permissions in it.
    const env = {PATH: process.env.PATH, XDG_CONFIG_HOME: '/nonexistent', RMQCTL_KEEP_CREATOR_PERMISSIONS: 'false'}
    const child = spawn(process.execPath, [program, ...args], {env, stdio: ['ignore', 'pipe', 'pipe']})
    this.#children.add(child)
    const timer = setTimeout(() => {
      this.problems.push(`rmqctl ${args[0]} did not exit within ${runTimeoutMs / 1000} seconds`)
      child.kill('SIGKILL')
    }, runTimeoutMs)
    let output = ''
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text) => {
        output += text
        this.log(`> ${text}`)
      })
    const exited = once(child, 'close').then(([exitCode]) => {
      clearTimeout(timer)
      this.log(`exit code ${exitCode}`)
      return {exitCode, output, pid: child.pid}
    })
    return {child, exited}
  }

  async #check(label: string, check: Check): Promise<void> {
    const timeoutMs = checkTimeoutMs + this.plan.publishRate * checkTimeoutPerRateMs
    for (const problem of await pollProblems(timeoutMs, check)) this.problems.push(`${label}: ${problem}`)
  }

  /** A run that ends by itself deletes its temporary users, or else says that the broker did not let it. */
  async #checkUsers(label: string, {output, pid}: Outcome): Promise<void> {
    if (output.includes('a temporary user may be left')) return this.log(`${label} could not delete its user`)
    for (const broker of await this.#listClusters())
      for (const name of await listTemporaryUsers(broker))
        if (name.includes(`-${pid}_`)) this.problems.push(`${label} left the user ${name} on ${broker.node}`)
  }

  /** The users of runs that were killed or cut off go with the next run that needs one. */
  async #checkLeftoverUsers(): Promise<void> {
    for (const broker of await this.#listClusters()) {
      if ((await listTemporaryUsers(broker)).length === 0) continue
      await this.#spawn(['publish_message', '--exchange', 'amq.fanout', 'x', '--url', await this.urlOf(broker)]).exited
      for (const name of await listTemporaryUsers(broker)) this.problems.push(`a later run left the user ${name}`)
    }
  }

  /** Returns a check that the definitions on all clusters are as they are now. */
  async #takeSnapshot(): Promise<Check> {
    const fetchAll = async () =>
      Promise.all((await this.#listClusters()).map((broker) => this.#fetchDefinitions(broker)))
    const before = await fetchAll()
    const leftoversBefore = await this.checkLeftovers()
    return async () => [
      ...(await fetchAll()).flatMap((definitions, index) => diffDefinitions(before[index] as Definitions, definitions)),
      ...(await this.checkLeftovers()).filter((leftover) => !leftoversBefore.includes(leftover)),
    ]
  }

  async #fetchDefinitions(broker?: Broker): Promise<Definitions> {
    return fetchDefinitions(broker ?? (await this.testbed.findServingNode()), this.tested.vhost, this.tested.vhost)
  }

  #listClusters = async (): Promise<Broker[]> => [
    await this.testbed.findServingNode(),
    ...(this.peer ? [this.peer] : []),
  ]
}
