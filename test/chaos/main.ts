import {mkdirSync, mkdtempSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {countLost, describeLoss, findLosses} from './check.ts'
import {setUpNamespace} from './network.ts'
import {operations} from './operations/index.ts'
import {formatRepeatCommand, parseOptions} from './options.ts'
import {listFaults, planRound} from './plan.ts'
import {formatResult, formatSummary, type MessageCounts, type RoundResult} from './report.ts'
import {Round} from './round.ts'
import {Testbed} from './testbed.ts'

async function play(round: Round): Promise<RoundResult> {
  const {plan, testbed} = round
  const startedAt = Date.now()
  let counts: MessageCounts | undefined
  round.log(JSON.stringify(plan))
  try {
    await testbed.control.reset()
    await operations[plan.operation](round)
    counts = await countMessages(round)
  } catch (error) {
    round.problems.push(`the round could not be completed: ${error}`)
  }
  await round.close()
  return {
    broker: testbed.version,
    round: plan.round,
    nodeCount: plan.nodeCount,
    publishRate: plan.publishRate,
    measuredRate: round.tested.measuredRate,
    operation: plan.operation,
    faults: listFaults(plan).map(({name}) => name),
    ...round.report,
    ...(counts && {counts}),
    problems: round.problems,
    seconds: Math.round((Date.now() - startedAt) / 1000),
  }
}

/** Consumes both virtual hosts, and adds each loss that RabbitMQ does not explain to the problems of the round. */
async function countMessages(round: Round): Promise<MessageCounts> {
  const [tested, control] = await Promise.all([round.tested.finish(), round.control.finish()])
  // A restart touches the control queues too, so they explain nothing.
  const losses =
    round.plan.operation === 'rolling_restart'
      ? [tested, control].flatMap((it) => findLosses(it))
      : findLosses(tested, control)
  round.problems.push(...losses.map(describeLoss))
  if (tested.unreachable > 0)
    round.problems.push(`${tested.unreachable} messages are on the broker, but the application cannot consume them`)
  const lost = losses.flatMap(({ids}) => ids).length
  return {
    confirmed: tested.confirmed,
    lost,
    lostByBroker: countLost(tested) + countLost(control) - lost,
    unreachable: tested.unreachable,
    duplicated: tested.duplicated,
  }
}

/** @returns whether the brokers are fit for the next round */
async function cleanUp(round: Round): Promise<boolean> {
  const {tested, control, testbed, peer} = round
  for (const application of [tested, control]) await application.remove(testbed.nodes[0])
  if (peer) await tested.remove(peer)
  return [...(await round.checkLeftovers()), ...(await testbed.listDrainedNodes())].length === 0
}

const options = parseOptions(process.argv.slice(2))
setUpNamespace()
const reportDirectory = mkdtempSync(join(tmpdir(), 'chaos-'))
console.log(`RabbitMQ ${options.version}, seed ${options.seed}. Transcripts are in ${reportDirectory}`)

const results: RoundResult[] = []
let testbed: Testbed | undefined
for (let number = options.first; number < options.first + options.rounds; number++) {
  const directory = join(reportDirectory, `round-${number}`)
  mkdirSync(directory)
  testbed ??= await Testbed.start(options.version, options.nodeCount)
  const round = new Round(planRound(options.seed, number, options), testbed, directory)
  const result = await play(round)
  results.push(result)
  console.log(formatResult(result))
  if (result.problems.length > 0) console.log(`  Repeat it with: ${formatRepeatCommand(options, number)}`)
  if (result.problems.length > 0) testbed.copyLogs(directory)
  if (result.counts && (await cleanUp(round).catch(() => false))) continue
  await testbed.stop()
  testbed = undefined
}
await testbed?.stop()
console.log(`\n${formatSummary(results)}`)
process.exit(results.every(({problems}) => problems.length === 0) ? 0 : 1)
