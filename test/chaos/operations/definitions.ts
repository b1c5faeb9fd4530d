import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import type {Round} from '../round.ts'
import {bind, type Definitions, defineQueue} from '../topology.ts'
import {atWrite} from '../trigger.ts'

/** Writes a definitions file for the tested virtual host, and returns its path. */
function writeDefinitions(
  {directory, tested: {vhost}}: Round,
  name: string,
  definitions: Partial<Definitions>,
): string {
  const path = join(directory, name)
  writeFileSync(path, JSON.stringify({rmqctl: {vhost}, ...definitions}, null, 2))
  return path
}

const checkResult = (round: Round, expected: Partial<Definitions>) => async () => [
  ...(await round.checkDefinitions(expected)),
  ...(await round.checkLeftovers()),
]

export async function convertQueues(round: Round): Promise<void> {
  const initial = round.defineTopology()
  await round.deploy(initial)
  await round.startClients()
  // A conversion may add policies for the new queues.
  const {policies: _, ...kept} = initial
  const classicCount = initial.queues.filter(({type}) => type === 'classic').length
  await round.runUnderFault({
    args: await round.withUrls('convert_queues', '--vhost', round.tested.vhost, '--disconnect'),
    isTrigger: atWrite(round.plan.fault, 12 + 20 * classicCount),
    checkDone: checkResult(round, {...kept, queues: initial.queues.map((queue) => ({...queue, type: 'quorum'}))}),
  })
}

/** Replaces two queues and an exchange, and changes a binding, the permissions and a limit of the blocked user. */
export async function applyReplace(round: Round): Promise<void> {
  const initial = round.defineTopology()
  await round.deploy(initial)
  await round.startClients()
  const user = round.tested.vhost
  const planned: Definitions = {
    ...initial,
    queues: round.plan.queues.map((queue, index) => defineQueue(queue, index < 2 ? {'x-max-length': 1_000_000} : {})),
    exchanges: initial.exchanges.map(({name, type}) => ({name, type: name === 'audit' ? 'direct' : type})),
    bindings: [...initial.bindings, bind('events', 'q1', 'added')],
    permissions: initial.permissions.map((grant) => (grant.user === user ? {...grant, configure: '^q1$'} : grant)),
    users: [{name: user, limits: {'max-connections': 150, 'max-channels': 200}}],
  }
  const file = writeDefinitions(round, 'planned.json', planned)
  await round.runUnderFault({
    args: await round.withUrls('apply', file, '--replace', '--disconnect'),
    isTrigger: atWrite(round.plan.fault, 70),
    checkDone: checkResult(round, planned),
  })
}

/** Prunes unused objects. It also tries to prune the queue with the backlog, which rmqctl must refuse. */
export async function applyPrune(round: Round): Promise<void> {
  const planned = round.defineTopology()
  const unused = ['unused1', 'unused2'].map((name) => defineQueue({name, type: 'classic'}))
  await round.deploy({
    ...planned,
    queues: [...planned.queues, ...unused],
    exchanges: [...planned.exchanges, {name: 'unused', type: 'fanout'}],
    bindings: [...planned.bindings, bind('events', 'q1', 'unused'), bind('unused', 'q2'), bind('audit', 'unused1')],
    policies: [
      ...planned.policies,
      {name: 'unused', pattern: '^unused', 'apply-to': 'queues', definition: {'max-length': 5}},
    ],
  })
  await round.startClients()
  const forbidden = writeDefinitions(round, 'forbidden.json', {queues: planned.queues.slice(1)})
  await round.runUnderFault({
    args: await round.withUrls('apply', writeDefinitions(round, 'planned.json', planned), '--prune'),
    isTrigger: atWrite(round.plan.fault, 5),
    checkDone: checkResult(round, planned),
    forbiddenArgs: await round.withUrls('apply', forbidden, '--prune', '--only', 'queues/^q1$'),
  })
}
