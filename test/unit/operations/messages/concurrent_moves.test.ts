import {beforeEach, describe, expect, it, vi} from 'vitest'
import {generateMoveName} from '../../../../src/operations/temporary.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const deadLetters = (count: number) =>
  createMessages(count, {'x-last-death-queue': 'jobs', 'x-last-death-reason': 'rejected'})
const firstWrite = /^PUT \/exchanges\/rmqctl-move/
const shovelListing = /^GET \/parameters\/shovel$/

function startOtherMove(source = 'failed'): string {
  const name = generateMoveName({vhost: '/', name: source})
  broker.addExchange(name, 'fanout')
  return name
}

function renewClaim(move: string, step: number): void {
  broker.addExchange(`${move}-step-${step}`, 'fanout')
  broker.exchanges.delete(`${move}-step-${step - 1}`)
}

let broker: FakeBroker
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker()
  broker.addQueue('jobs', [], {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'})
  broker.addQueue('failed', deadLetters(3))
})

describe.each([
  'move_messages failed jobs',
  'move_messages failed jobs --header x-last-death-queue=jobs',
  'requeue_messages failed',
])('%s', (command) => {
  const move = () => run('-q', ...command.split(' '))

  it('gives way to a move that starts at the same time, and then counts again', async () => {
    broker.once(firstWrite, () => {
      const other = startOtherMove()
      broker.once(shovelListing, () => {
        broker.exchanges.delete(other)
        broker.addQueue('failed', deadLetters(1))
      })
    })
    expect(await move()).toMatchObject({exitCode: 0, stdout: expect.stringMatching(/^1 message /)})
    expect([broker.getPayloads('jobs'), broker.leftovers]).toEqual([['m1'], []])
  })

  it('does not take a source for empty while another move has staged its messages', async () => {
    broker.addQueue('failed')
    broker.once(shovelListing, () => {
      broker.once(/^GET \/queues\/failed/, () => {
        const other = startOtherMove()
        broker.once(shovelListing, () => {
          broker.exchanges.delete(other)
          broker.addQueue('failed', deadLetters(1))
        })
      })
    })
    expect(await move()).toMatchObject({exitCode: 0, stdout: expect.stringMatching(/^1 message /)})
  })

  it('prints each warning once, although it has started again', async () => {
    broker.on(/^GET \/whoami/, () => [200, {name: 'guest', tags: ['policymaker']}])
    broker.once(firstWrite, () => {
      const other = startOtherMove()
      broker.once(shovelListing, () => void broker.exchanges.delete(other))
    })
    expect((await move()).stderr.match(/as Celery does/g)).toHaveLength(1)
  })

  it('reports the exact number if another move has ended since it counted', async () => {
    broker.on(firstWrite, () => {
      const isSampleNext = command.startsWith('requeue') && !broker.writes.includes('POST /queues/failed/get')
      if (!isSampleNext && broker.startedShovels.length === 0) broker.addQueue('failed', deadLetters(1))
    })
    expect(await move()).toMatchObject({exitCode: 0, stdout: expect.stringMatching(/^1 message /)})
  })

  it('does not give way to a move out of another queue', async () => {
    broker.on(firstWrite, () => void startOtherMove('jobs'))
    expect(await move()).toMatchObject({exitCode: 0, stdout: expect.stringMatching(/^3 messages /)})
  })
})

describe.each(['classic', 'quorum'])('the sample of a %s queue', (type) => {
  const peek = /^POST \/queues\/failed\/get/
  const listClaims = () => [...broker.exchanges.keys()].filter((name) => name.startsWith('rmqctl-move-'))
  beforeEach(() => void broker.addQueue('failed', deadLetters(3), {'x-queue-type': type}))

  it('is taken only after a move that has started since the count', async () => {
    let other = ''
    broker.once(shovelListing, () => {
      broker.once(/^GET \/queues\/failed/, () => {
        other = startOtherMove()
        broker.once(shovelListing, () => void broker.exchanges.delete(other))
      })
    })
    const claims: string[] = []
    broker.on(peek, () => void claims.push(...listClaims()))
    expect(await run('requeue_messages', 'failed')).toMatchObject({exitCode: 0})
    expect([claims.length > 0, claims.includes(other)]).toEqual([true, false])
    expect(broker.leftovers).toEqual([])
  })

  it('is taken again if another move has started after it', async () => {
    broker.once(/^DELETE \/exchanges/, () => {
      const other = startOtherMove()
      broker.once(shovelListing, () => {
        broker.exchanges.delete(other)
        broker.addQueue('failed', deadLetters(1), {'x-queue-type': type})
      })
    })
    expect((await run('-q', 'requeue_messages', 'failed')).stdout).toMatch(/^1 message requeued/)
    expect([broker.writes.filter((request) => peek.test(request)).length, broker.leftovers]).toEqual([2, []])
  })

  it('leaves no claim if it fails', async () => {
    broker.on(peek, () => [401, {error: 'not_authorised', reason: 'Access refused.'}])
    expect(await run('requeue_messages', 'failed')).toMatchObject({exitCode: 77})
    expect(broker.leftovers).toEqual([])
  })

  it('leaves no claim if --timeout expires meanwhile', async () => {
    broker.once(peek, () => void vi.advanceTimersByTime(3500))
    expect(await run('requeue_messages', 'failed', '--timeout', '3')).toMatchObject({exitCode: 75})
    expect(listClaims()).toEqual([])
  })
})

describe('a move that waits for others', () => {
  it('starts as soon as they have cleaned up', async () => {
    const other = startOtherMove()
    let polls = 0
    broker.on(shovelListing, () => {
      if (++polls === 3) broker.exchanges.delete(other)
    })
    expect(await run('move_messages', 'failed', 'jobs')).toMatchObject({exitCode: 0})
    expect(polls).toBeLessThan(6)
  })

  it('deletes nothing of a move that has only just started', async () => {
    let other = startOtherMove()
    let polls = 0
    broker.on(shovelListing, () => {
      if (++polls % 10 !== 0) return
      broker.exchanges.delete(other)
      if (polls < 50) other = startOtherMove()
    })
    expect(await run('move_messages', 'failed', 'jobs')).toMatchObject({exitCode: 0})
    expect(broker.writes[0]).toMatch(firstWrite)
  })

  it.each<[string, (move: string, step: number) => unknown]>([
    ['declares objects', (move, step) => broker.addExchange(`${move}-${step}`, 'fanout')],
    ['renews its claim', renewClaim],
  ])('deletes nothing of a slow move that %s, although it sees no shovel', async (_, proceed) => {
    const other = startOtherMove()
    let polls = 0
    broker.on(shovelListing, () => {
      if (++polls % 15 === 0 && polls <= 60) proceed(other, polls / 15)
      if (polls !== 70) return
      for (const name of broker.leftovers) broker.exchanges.delete(name) || broker.deleteQueue(name)
    })
    expect(await run('move_messages', 'failed', 'jobs')).toMatchObject({exitCode: 0})
    expect(broker.writes[0]).toMatch(firstWrite)
    expect(polls).toBeGreaterThanOrEqual(70)
  })

  it.each([
    [20, firstWrite],
    [30, /^DELETE \/exchanges/],
  ])('takes a silent move for killed by the polls, however slow they are: %i', async (silentPolls, request) => {
    const other = startOtherMove()
    let polls = 0
    broker.on(shovelListing, () => {
      vi.advanceTimersByTime(900)
      if (++polls === silentPolls) broker.exchanges.delete(other)
    })
    expect(await run('move_messages', 'failed', 'jobs')).toMatchObject({exitCode: 0})
    expect(broker.writes[0]).toMatch(request)
  })

  it.each([
    [true, []],
    [false, ['staged']],
  ])('leaves a rollback its staged messages only if it renews its claim: %s', async (isAlive, recovered) => {
    const other = generateMoveName({vhost: '/', name: 'failed'})
    const staging = broker.addQueue(`${other}-staging-0`, [{payload: 'staged'}])
    let polls = 0
    broker.on(shovelListing, () => {
      if (++polls % 8 === 0 && polls < 80 && isAlive) renewClaim(other, polls / 8)
      if (polls !== (isAlive ? 80 : 40)) return
      broker.deleteQueue(staging.name)
      broker.exchanges.delete(`${other}-step-9`)
    })
    expect(await run('move_messages', 'failed', 'jobs')).toMatchObject({exitCode: 0})
    expect(broker.getPayloads('jobs')).toEqual(['m1', 'm2', 'm3', ...recovered])
  })

  it.each(['quorum', 'classic'])('takes over a claim on a %s queue that is not renewed', async (type) => {
    broker.addQueue('failed', deadLetters(3), {'x-queue-type': type})
    const other = startOtherMove()
    expect(await run('move_messages', 'failed', 'jobs')).toMatchObject({exitCode: 0})
    const waiting = broker.requests.slice(0, broker.requests.indexOf(`DELETE /exchanges/${other}`))
    expect(waiting.filter((request) => shovelListing.test(request))).toHaveLength(26)
  })

  it('names them when its timeout expires', async () => {
    startOtherMove()
    expect(await run('move_messages', 'failed', 'jobs', '--timeout', '2')).toMatchObject({
      exitCode: 75,
      stderr: expect.stringContaining("--timeout expired while waiting for an earlier move out of 'failed'"),
    })
  })

  it('exits with 75 if they keep starting', async () => {
    broker.on(firstWrite, () => {
      const other = startOtherMove()
      broker.once(/^DELETE \/exchanges/, () => void broker.exchanges.delete(other))
    })
    expect(await run('move_messages', 'failed', 'jobs')).toMatchObject({exitCode: 75})
    expect([broker.startedShovels, broker.leftovers]).toEqual([[], []])
  })
})

describe('a requeue beside another consumer', () => {
  it('counts a remaining message once', async () => {
    const {messages} = broker.addQueue('failed', createMessages(1500))
    broker.once(firstWrite, () => void messages.splice(1000))
    expect((await run('-q', 'requeue_messages', 'failed')).stdout).toBe("1000 messages remained in 'failed'\n")
  })
})

describe('a move that another overtakes while it checks its destination', () => {
  it.each([
    [1, 2, ['m1']],
    [2, 0, ['m1', 'm2']],
  ])('respects the room that is left under a limit of %i', async (limit, exitCode, payloads) => {
    const source = broker.addQueue('failed', deadLetters(3))
    const destination = broker.addQueue('short', [], {'x-max-length': limit})
    broker.once(firstWrite, () => void destination.messages.push(...source.messages.splice(0, 1)))
    expect(await run('move_messages', 'failed', 'short', '--count', '1')).toMatchObject({exitCode})
    expect([broker.getPayloads('short'), broker.leftovers]).toEqual([payloads, []])
  })
})

describe('the claim of a move', () => {
  const renewal = /^PUT \/exchanges\/.*-step-\d+$/

  it('costs a short move no renewal, and needs no room under max-queues', async () => {
    expect(await run('move_messages', 'failed', 'jobs')).toMatchObject({exitCode: 0})
    expect(broker.writes.filter((request) => renewal.test(request) || request.startsWith('PUT /queues'))).toEqual([])
  })

  it('is renewed during a rollback', async () => {
    broker.once(/^PUT \/parameters/, () => {
      broker.deleteQueue('jobs')
      broker.on(/^(PUT|DELETE) \/(parameters|policies)/, () => void vi.advanceTimersByTime(2000))
    })
    expect(await run('requeue_messages', 'failed')).toMatchObject({exitCode: 3})
    const rollback = broker.writes.slice(broker.writes.indexOf('PUT /exchanges/failed.rmqctl'))
    expect(rollback).toContainEqual(expect.stringMatching(renewal))
    expect([broker.getPayloads('failed'), broker.leftovers]).toEqual([['m1', 'm2', 'm3'], []])
  })
})

describe('staged messages', () => {
  it('are left to the move that has taken over from a suspended requeue', async () => {
    broker.once(/^GET \/parameters\/shovel\/rmqctl/, () => broker.exchanges.clear())
    expect(await run('requeue_messages', 'failed')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('another move seems to be returning the staged messages'),
    })
    expect(broker.startedShovels).toHaveLength(1)
  })

  it('are not returned by a shovel with the name that their suspended requeue uses', async () => {
    const name = startOtherMove()
    broker.addQueue(`${name}-staging-0`, deadLetters(1))
    expect((await run('requeue_messages', 'failed')).stdout).toContain('4 messages requeued')
    expect(broker.writes).not.toContain(`PUT /parameters/shovel/${name}`)
  })

  it('are returned by only one of two moves that start at the same time', async () => {
    const staging = broker.addQueue(`${startOtherMove()}-staging-0`, deadLetters(1))
    broker.once(firstWrite, () => {
      const other = startOtherMove()
      broker.once(shovelListing, () => {
        broker.exchanges.delete(other)
        broker.deleteQueue(staging.name)
      })
    })
    expect(await run('-q', 'move_messages', 'failed', 'jobs')).toMatchObject({
      exitCode: 0,
      stdout: '3 messages moved\n',
    })
  })
})
