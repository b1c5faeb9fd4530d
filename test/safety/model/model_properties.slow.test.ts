// @versions 3.13.7 4.2.5 4.3

import {randomUUID} from 'node:crypto'
import * as fc from 'fast-check'
import {afterAll, describe, expect, it} from 'vitest'
import {HttpClient} from '../../../src/client/http/client.ts'
import {isExempt} from '../../../src/model/risks/exemptions.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {createSettings} from '../../helpers/settings.ts'
import {examples} from './examples.ts'
import {startProbe} from './probe.ts'
import {isCertain, isDelayed, type Outcome, runScenario} from './run.ts'
import {type Scenario, scenario, shortTtlMs} from './scenarios.ts'
import {Testbed} from './testbed.ts'

const seed = Number(process.env.RMQCTL_TEST_SEED ?? 7)
const numRuns = Number(process.env.RMQCTL_TEST_RUNS ?? 30)
const selectedCases = process.env.RMQCTL_TEST_CASES?.split(',').map(Number)
/** A case mostly waits for statistics. */
const concurrency = 40

const node = await startNode({config: ['log.file.level = error']})
afterAll(() => node.stop())
const probePort = await startProbe(node)

/** The suffixes of the pairs of empty virtual hosts. */
const idlePairs: string[] = []

async function createPair(): Promise<string> {
  const pair = randomUUID()
  for (const role of ['subject', 'control']) await sendRequest(node, 'PUT', `/vhosts/${role}-${pair}`, {})
  return pair
}

async function runCase(setup: Scenario): Promise<Outcome> {
  const pair = idlePairs.pop() ?? (await createPair())
  const pauseMs = JSON.stringify(setup).includes(`message-ttl":${shortTtlMs}`) ? shortTtlMs : 0
  const subject = new Testbed(node, probePort, `subject-${pair}`, pauseMs)
  const control = new Testbed(node, probePort, `control-${pair}`, pauseMs)
  // A busy broker may close an idle connection just as it is reused, which rmqctl's default setting covers.
  const client = HttpClient.connect(createSettings(node.url, {password: node.password, retries: 2}))
  try {
    const outcome = await runScenario(setup, client, subject, control)
    await Promise.all([subject.clear(), control.clear()])
    idlePairs.push(pair)
    return outcome
  } finally {
    await Promise.allSettled([client.close(), subject.close(), control.close()])
  }
}

/** Returns the rows of the report that a case counts towards, or throws if the broker contradicts the model. */
function judge({operation: {type}}: Scenario, outcome: Outcome): string[] {
  const {risks, lost, lostCopies} = outcome
  if (risks.every(isDelayed) && lost.length > 0) throw new Error(`missed loss: ${JSON.stringify(outcome)}`)
  if (risks.length === 0) return ['no risk']
  if (risks.some(isCertain)) {
    if (lostCopies.length === 0) throw new Error(`false certainty: ${JSON.stringify(outcome)}`)
    return ['certain loss']
  }
  if (lost.length > 0) return ['possible loss, lost']
  const operation = type === 'arrival' ? 'move' : type === 'replace queue' ? 'replace' : 'update'
  const refused = risks.filter((risk) => !isExempt(operation, risk))
  if (refused.length === 0) return ['nothing lost, exempt']
  if (refused.every(isDelayed)) return ['nothing lost, delayed']
  const causes = new Set(refused.filter((risk) => !isDelayed(risk)).map(({cause}) => `needless refusal: ${cause}`))
  return ['needless refusal', ...causes]
}

describe.concurrent('the risk model', () => {
  it.each(Object.entries(examples))('predicts the loss if %s', async (_, setup) => {
    expect(judge(setup, await runCase(setup))).toBeOneOf([['certain loss'], ['possible loss, lost']])
  })

  it('misses no loss, and is right about every certain loss', {timeout: 300_000 + numRuns * 3000}, async () => {
    const cases = (await fc.sample(fc.noBias(scenario), {seed, numRuns})).entries()
    const counts: Record<string, number> = {}
    const failures: string[] = []
    async function work() {
      for (const [index, setup] of cases) {
        if (selectedCases?.includes(index) === false) continue
        try {
          for (const row of judge(setup, await runCase(setup))) counts[row] = (counts[row] ?? 0) + 1
        } catch (error) {
          const replay = `RMQCTL_TEST_SEED=${seed} RMQCTL_TEST_RUNS=${numRuns} RMQCTL_TEST_CASES=${index}`
          failures.push(replay)
          console.error(`${replay} ${error}\n${JSON.stringify(setup)}`)
        }
      }
    }
    await Promise.all(Array.from({length: concurrency}, work))
    console.log(`RabbitMQ ${node.version}, seed ${seed}:`, Object.fromEntries(Object.entries(counts).sort()))

    expect(failures).toEqual([])
    if (selectedCases) return
    // A model that always sees a possible loss would never be contradicted.
    expect(counts['no risk']).toBeGreaterThanOrEqual(numRuns / 4)
    expect(counts['certain loss']).toBeGreaterThanOrEqual(numRuns / 15)
  })
})
