import {describe, expect, it} from 'vitest'
import {formatRepeatCommand, parseOptions} from '../../chaos/options.ts'
import {faultNames, listFaults, operationNames, planRound, type Scale} from '../../chaos/plan.ts'
import {atWrite, soonAfter} from '../../chaos/trigger.ts'

const planRounds = (seed: number, count: number, scale: Partial<Scale> = {}) =>
  Array.from({length: count}, (_, index) => planRound(seed, index + 1, scale))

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

  it('places queues, faults and URLs on all five nodes', () => {
    const plans = planRounds(1, 100, {nodeCount: 5})
    const nodes = new Set([0, 1, 2, 3, 4])
    expect(new Set(plans.map(({fault}) => fault.node))).toEqual(nodes)
    expect(new Set(plans.map(({queues}) => queues[0].node))).toEqual(nodes)
    expect(new Set(plans.map(({endpoints}) => endpoints[0]))).toEqual(nodes)
  })

  it('plans the second fault on another node, while rmqctl is still running', () => {
    const pairs = planRounds(1, 500, {faultCount: 2}).map(listFaults)
    for (const [first, second] of pairs) {
      expect(second).toMatchObject({timing: 'during'})
      expect(second?.node).not.toBe(first?.node)
      expect(first?.name).not.toBe('kill_rmqctl')
    }
    const unorderedPairs = (faultNames.length * (faultNames.length + 1)) / 2
    expect(new Set(pairs.map((pair) => pair.map(({name}) => name).join())).size).toBe(unorderedPairs - 1)
  })

  it.each([
    [[]],
    [['--broker', '3.13.7', '--operations', 'migrate,apply_prune', '--faults', 'alarm']],
    [['--nodes', '5', '--two-faults', '--rate', '500']],
  ])('is repeated by the printed command (%j)', (args) => {
    const options = parseOptions(args)
    const repeated = parseOptions(formatRepeatCommand(options, 5).split(' ').slice(4))
    expect(repeated).toEqual({...options, first: 5, rounds: 1})
  })

  it.each(['--seed=x', '--rounds=0', '--faults=flood', '--operations=', '--nodes=2', '--rate=fast'])(
    'rejects %s',
    (arg) => {
      expect(() => parseOptions([arg])).toThrow(/takes/)
    },
  )

  it('selects one write, and counts neither reads nor lease renewals', () => {
    const requests = ['PUT /api/a', 'GET /api/b', 'PUT /api/queues/v/rmqctl-replacing-1', 'POST /api/c', 'PUT /api/d']
    expect(requests.filter(atWrite({position: 0.5}, 3))).toEqual(['POST /api/c'])
  })

  it('selects a read for the second fault if rmqctl no longer writes', () => {
    const reads = Array.from({length: 20}, (_, index) => `GET /api/${index + 1}`)
    expect(reads.filter(soonAfter({position: 0}))).toEqual(['GET /api/10'])
    expect(['GET /api/a', 'PUT /api/b'].filter(soonAfter({position: 0}))).toEqual(['PUT /api/b'])
  })
})
