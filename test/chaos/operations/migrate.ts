import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import type {Broker} from '../../helpers/broker/index.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import type {Round, Step} from '../round.ts'
import type {Definitions} from '../topology.ts'
import {atWrite} from '../trigger.ts'
import {waitFor} from '../wait.ts'

/** A quorum queue reports its counts every five seconds, and the statistics take as long again. */
const statisticsDelayMs = 11_000

/**
 * Migrates the virtual host from the cluster to a single node, or the other way. The fault strikes in one of the three
 * commands. Clients publish on both clusters until the switch, and whatever stays on the old cluster counts as lost.
 */
export async function migrate(round: Round): Promise<void> {
  const {tested, testbed, plan} = round
  const peer = await testbed.startPeer()
  round.peer = peer
  const isLeaving = plan.variant < 3
  const [oldNodes, newNodes] = isLeaving ? [testbed.nodes, [peer]] : [[peer], testbed.nodes]
  const [old, target] = [oldNodes[0], newNodes[0]] as [Broker, Broker]
  const definitions = round.defineTopology()
  await round.deploy(definitions, oldNodes)
  await round.startClients()

  const clusterArgs = ['--from', isLeaving ? 'cluster' : 'peer', '--to', isLeaving ? 'peer' : 'cluster']
  const commonArgs = ['--config', await writeProfiles(round, peer), ...clusterArgs, '--vhost', tested.vhost]
  const run = async (index: number, args: string[], writeCount: number, checkDone: Step['checkDone']) => {
    const isTrigger = atWrite(plan.fault, writeCount)
    const step = {args: ['migrate', ...args, ...commonArgs], isTrigger, checkDone}
    const {exitCode} = await (index === plan.variant % 3 ? round.runUnderFault(step) : round.run(step))
    if (exitCode !== 0) throw new Error(`migrate ${args[0]} has failed`)
  }
  const checkEmpty = async (broker: Broker) => {
    const path = `/queues/${tested.vhost}?disable_stats=true&enable_queue_totals=true`
    const queues: {name: string; messages?: number}[] = await sendRequest(broker, 'GET', path)
    // Messages keep arriving, so a few are always on their way.
    const inFlight = Math.max(100, 2 * plan.publishRate)
    return queues.filter(({messages = Infinity}) => messages > inFlight).map(({name}) => `${name} keeps its messages`)
  }

  await run(0, ['start'], 18, () => checkCopied(round, definitions, target))
  await tested.startPublishers(newNodes)
  await run(1, ['switch', '--all'], 3, () => checkEmpty(old))
  await tested.moveTo(newNodes)
  // Counts from before the last publish may be 0 by chance, and `finish` rightly refuses a later one that is not.
  await sleep(statisticsDelayMs)
  await awaitUnused(old, tested.vhost)
  await run(2, ['finish'], 4 + 2 * plan.queues.length, async () => [
    ...(await round.checkDefinitions(definitions, target)),
    ...(await round.checkDefinitions(definitions, old)),
    ...(await round.checkLeftovers()),
  ])
}

/** Until `finish`, the new cluster also has the objects of the migration. */
async function checkCopied(round: Round, definitions: Definitions, target: Broker) {
  return (await round.checkDefinitions(definitions, target)).filter(
    (line) => !/^unexpected: .*rmqctl-migrate/.test(line),
  )
}

/** Waits as an operator would before `finish`. */
const awaitUnused = (old: Broker, vhost: string) =>
  waitFor('the old cluster to be empty and unused', async () => {
    const queues: {name: string; messages?: number}[] = await sendRequest(old, 'GET', `/queues/${vhost}`)
    const connections: {user: string}[] = await sendRequest(old, 'GET', `/vhosts/${vhost}/connections`)
    return [
      ...queues.filter(({messages}) => messages !== 0).map(({name, messages}) => `${name} has ${messages} messages`),
      ...connections.filter(({user}) => user === vhost).map(() => 'a client is connected'),
    ]
  })

/** Writes a configuration file with the profiles `cluster` and `peer`, and returns its path. */
async function writeProfiles(round: Round, peer: Broker): Promise<string> {
  const formatProfile = (name: string, urls: string[]) => `[${name}]\nurl = ${JSON.stringify(urls)}\n`
  const profiles = [formatProfile('cluster', await round.listUrls()), formatProfile('peer', [await round.urlOf(peer)])]
  const path = join(round.directory, 'config.toml')
  writeFileSync(path, profiles.join('\n'), {mode: 0o600})
  return path
}
