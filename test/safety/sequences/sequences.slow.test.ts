// @versions 3.13.7 4.2.5

import * as fc from 'fast-check'
import {expect, it} from 'vitest'

import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {BrokerPair} from './broker_pair.ts'
import {reset, steps} from './steps.ts'

const minStepCount = Number(process.env.RMQCTL_TEST_STEPS ?? 60)
const firstSeed = Number(process.env.RMQCTL_TEST_SEED ?? Date.now() % 1e6)

it('random sequences of commands and AMQP actions have the results of rabbitmqctl', {
  timeout: 600_000 + minStepCount * 5000,
}, async ({onTestFinished}) => {
  const start = async () => {
    const node = await startNode()
    onTestFinished(node.stop)
    return node
  }
  const brokerPair = new BrokerPair(await start(), await start())
  const property = fc.property(fc.commands(steps, {maxCommands: 150, size: 'max'}), (sequence) =>
    fc.asyncModelRun(async () => ({model: await reset(brokerPair), real: brokerPair}), sequence),
  )
  // A stale read does not recur reliably, so a failure is not shrunk.
  for (let seed = firstSeed; brokerPair.counts.steps < minStepCount; seed++) {
    await fc.assert(property, {seed, numRuns: 1, plugins: [fc.unbiased()], endOnFailure: true})
    console.log(
      `Seeds ${firstSeed} to ${seed}: ${brokerPair.counts.steps} steps, ${brokerPair.counts.waits} with wait_for_statistics`,
    )
  }
  expect(brokerPair.counts.waits).toBeLessThan(brokerPair.counts.steps / 2)
})
