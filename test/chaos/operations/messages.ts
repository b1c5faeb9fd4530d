import amqp from 'amqplib'
import type {Round, Step} from '../round.ts'
import type {Definitions} from '../topology.ts'
import {atWrite} from '../trigger.ts'
import {waitFor} from '../wait.ts'

/**
 * Returns the checks of a move. They consume the destinations, because only that shows which messages are there.
 *
 * @param expected the IDs that must arrive, by destination
 */
function checkMove(round: Round, definitions: Definitions, expected: Map<string, string[]>) {
  const {tested} = round
  const total = [...expected.values()].flat().length
  const countArrived = () =>
    [...expected].flatMap(([queue, ids]) => ids.filter((id) => tested.hasReceived(queue, id))).length
  const checkArrived = async (count: number) => {
    tested.startConsumers([...expected.keys()])
    await tested.awaitDeliveries(() => countArrived() >= count, countArrived)
    return countArrived() === count ? [] : [`${countArrived()} of ${total} messages have arrived`]
  }
  return {
    checkDone: async () => [
      ...(await checkArrived(total)),
      ...(await round.checkDefinitions(definitions)),
      ...(await round.checkLeftovers()),
    ],
    checkUnchanged: () => checkArrived(0),
  } satisfies Partial<Step>
}

/** Moves the messages of `q1` to `q2`. */
export async function moveMessages(round: Round): Promise<void> {
  const {tested, plan} = round
  const definitions = round.defineTopology()
  await round.deploy(definitions)
  await round.startClients()
  tested.moves = {q1: 'q2'}
  await round.runUnderFault({
    args: await round.withUrls('move_messages', '--vhost', tested.vhost, 'q1', 'q2'),
    isTrigger: atWrite(plan.fault, 4),
    ...checkMove(round, definitions, new Map([['q2', tested.backlogOf('q1')]])),
  })
}

/** Sends back the backlogs of all other queues, which were dead-lettered to `q2`. The messages of `q2` itself stay. */
export async function requeueMessages(round: Round): Promise<void> {
  const {tested, plan} = round
  const definitions = round.defineTopology()
  const origins = definitions.queues.filter(({name}) => name !== 'q2')
  for (const queue of origins) queue.arguments = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q2'}
  await round.deploy(definitions)
  await deadLetterBacklogs(round)
  await round.startClients()
  tested.moves = Object.fromEntries(origins.map(({name}) => [name, 'q2']))
  await round.runUnderFault({
    args: await round.withUrls(
      'requeue_messages',
      '--vhost',
      tested.vhost,
      'q2',
      '--header',
      'x-first-death-reason=rejected',
      // The origins have several binding keys.
      '--yes',
    ),
    nothingLeft: "no message in 'q2' matches --header",
    // The first writes only declare the temporary exchanges.
    isTrigger: atWrite({position: Math.sqrt(plan.fault.position)}, 24 + 8 * origins.length),
    ...checkMove(round, definitions, new Map(origins.map(({name}) => [name, tested.backlogOf(name)]))),
  })
}

async function deadLetterBacklogs({tested, testbed, plan}: Round): Promise<void> {
  const [node] = testbed.nodes
  const connection = await amqp.connect(`${node.amqpUrl}/${tested.vhost}`)
  const channel = await connection.createChannel()
  await channel.prefetch(200)
  for (const {name} of plan.queues.filter(({name}) => name !== 'q2'))
    await channel.consume(name, (message) => message && channel.reject(message, false))
  const total = plan.queues.flatMap(({name}) => tested.backlogOf(name)).length
  await waitFor('the dead letters', async () => {
    const {messageCount} = await channel.checkQueue('q2')
    return messageCount >= total ? [] : [`${messageCount} of ${total}`]
  }).finally(() => connection.close())
}
