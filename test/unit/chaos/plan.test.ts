import {describe, expect, it} from 'vitest'
import {formatRepeatCommand, parseOptions} from '../../chaos/options.js'
import {faultNames, operationNames, planRound} from '../../chaos/plan.js'
import {atWrite} from '../../chaos/trigger.js'

const planRounds = (seed: number, count: number) =>
  Array.from({length: count}, (_, index) => planRound(seed, index + 1))

describe('the plan of a chaos round', () => {
  it('depends only on the seed and the number of the round', () => {
    expect(planRounds(7, 20)[19]).toEqual(planRound(7, 20))
    expect(planRound(8, 20).queues).not.toEqual(planRound(7, 20).queues)
  })

  it.each([1, 2, 3])('covers every operation and every fault in eight rounds of seed %i', (seed) => {
    const plans = planRounds(seed, 8)
    expect(new Set(plans.map(({operation}) => operation))).toEqual(new Set(operationNames))
    expect(new Set(plans.map(({fault}) => fault.name))).toEqual(new Set(faultNames))
  })

  it('pairs every operation with every fault in the long run', () => {
    const pairs = new Set(planRounds(1, 500).map(({operation, fault}) => `${operation} ${fault.name}`))
    expect(pairs.size).toBe(operationNames.length * faultNames.length)
  })

  it('always has messages to lose, and a fault that rmqctl can encounter', () => {
    for (const {operation, queues, fault, endpoints} of planRounds(1, 300)) {
      expect(queues[0].backlog).toBeGreaterThan(0)
      expect(queues[0].hasConsumer).toBe(false)
      if (operation === 'convert_queues') expect(queues[0].type).not.toBe('quorum')
      if (fault.timing === 'during') continue
      expect(['drop_response', 'kill_rmqctl']).not.toContain(fault.name)
      expect(endpoints).not.toEqual([fault.node])
    }
  })

  it.each([[[]], [['--broker', '3.13.7', '--operations', 'migrate,apply_prune', '--faults', 'alarm']]])(
    'is repeated by the printed command (%j)',
    (args) => {
      const options = parseOptions(args)
      const repeated = parseOptions(formatRepeatCommand(options, 5).split(' ').slice(4))
      expect(repeated).toEqual({...options, first: 5, rounds: 1})
    },
  )

  it.each(['--seed=x', '--rounds=0', '--faults=flood', '--operations='])('rejects %s', (arg) => {
    expect(() => parseOptions([arg])).toThrow(/takes/)
  })

  it('selects one write, and counts neither reads nor lease renewals', () => {
    const requests = ['PUT /api/a', 'GET /api/b', 'PUT /api/queues/v/rmqctl-replacing-1', 'POST /api/c', 'PUT /api/d']
    expect(requests.filter(atWrite({position: 0.5}, 3))).toEqual(['POST /api/c'])
  })
})
