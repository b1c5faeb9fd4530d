import {Script} from 'node:vm'
import {describe, expect, it, onTestFinished, vi} from 'vitest'
import {matchBinding} from '../../../src/model/binding_match.ts'
import {
  compileBytePattern,
  compileBytePatterns,
  compileFilterPattern,
  isValidBytePattern,
} from '../../../src/model/byte_pattern.ts'
import {resolveEffectivePolicy} from '../../../src/model/effective_policy.ts'
import type {NamedPolicy} from '../../../src/model/policy.ts'
import type {Queue} from '../../../src/model/queue.ts'
import {findChangeRisks} from '../../../src/model/risks/changes.ts'
import {Routing} from '../../../src/model/routing.ts'
import {VhostState} from '../../../src/model/vhost_state.ts'

const name = `${'a'.repeat(50)}-b`
const times = <T>(length: number, create: (index: number) => T) => Array.from({length}, (_, index) => create(index))

describe('a pattern', {timeout: 60_000}, () => {
  it.each([
    ['nested loops', '^(a+)+$'],
    ['overlapping alternatives', '^(a|a)*$'],
    ['a loop behind a comment', '^(a+)(?#x)+$'],
    ['a loop in a lookahead', '^(?=(a+)+$)'],
    ['consecutive loops', `${'a*'.repeat(12)}c`],
    ['empty alternatives, which stall the compiler', `${'(|)'.repeat(40)}bcde`],
    ['optional characters, which stall the compiler', `${'a?'.repeat(2000)}bcde`],
  ])('is unknown with %s, unlike its neighbours', (_, pattern) => {
    expect(() => compileBytePattern(pattern)(name)).toThrow('is too complex to evaluate')
    expect([0, 1, 2].map(compileBytePatterns(['^a', pattern, '^b'])(name))).toEqual([true, undefined, false])
  })

  it('leaves time for its neighbours if the process gets a tenth of a processor', () => {
    const cpuUsage = vi.spyOn(process, 'threadCpuUsage').mockReturnValue({user: 10_000, system: 0})
    onTestFinished(() => cpuUsage.mockRestore())
    expect([0, 1, 2].map(compileBytePatterns(['^a', '^(a+)+$', '^b'])(name))).toEqual([true, undefined, false])
  })

  it.each([20, 50])('shares its time limit with 1,000 others, for 10,000 names of %i letters', (length) => {
    const match = compileBytePatterns(times(1000, (index) => `^(a+)+(${index})?$`))
    expect(times(10_000, (index) => match(`${'a'.repeat(length)}-${index}`)(999)).at(-1)).toBeUndefined()
  })

  it('has one time limit for the ASCII and the Latin-1 match of a name', () => {
    const cpuUsage = vi.spyOn(process, 'threadCpuUsage').mockReturnValue({user: 600_000, system: 0})
    onTestFinished(() => cpuUsage.mockRestore())
    const match = compileBytePatterns(['^b'])
    expect([match('büro')(0), match('bär')(0)]).toEqual([true, undefined])
  })

  it('is evaluated for 10,000 names if it is harmless', () => {
    const patterns = ['^(?!amq\\.).*', '^((?!dlq).)*$', '^\\w+(\\.\\w+)*$', times(500, (i) => `^t${i}\\..*`).join('|')]
    const match = compileBytePatterns(patterns)
    expect(times(10_000, (index) => [0, 1, 2, 3].every(match(`t7.orders.${index}`)))).not.toContain(false)
  })

  it('is evaluated if it is harmless, however long the thread of its timeout takes to start', () => {
    let microseconds = 0
    const {runInContext} = Script.prototype
    const cpuUsage = vi
      .spyOn(process, 'threadCpuUsage')
      .mockImplementation((since) => ({user: microseconds - (since?.user ?? 0), system: 0}))
    const run = vi.spyOn(Script.prototype, 'runInContext').mockImplementation(function (this: Script, ...args) {
      microseconds += 15_000
      return runInContext.apply(this, args)
    })
    onTestFinished(() => cpuUsage.mockRestore())
    onTestFinished(() => run.mockRestore())

    const match = compileBytePatterns(['^\\w+(\\.\\w+)*$'])
    expect(times(100, (index) => match(`orders.${index}`)(0))).toEqual(times(100, () => true))
    expect(microseconds).toBeGreaterThan(1_100_000)
  })

  it.each(['orders.eu.paid', 'orders.eu.ä'])('with repeated word boundaries is evaluated for %s', (queue) => {
    expect(compileBytePattern(String.raw`^(\b\w+\b\.){2,5}`)(queue)).toBe(true)
  })

  it('takes only ASCII letters for letters in a filter such as --match', () => {
    expect(['ärzte', 'büro'].filter(compileFilterPattern('^\\w'))).toEqual(['büro'])
  })

  it('is invalid with a million open brackets', () => {
    expect(isValidBytePattern('['.repeat(1_000_000))).toBe(false)
  })
})

describe('a policy whose pattern cannot be evaluated', () => {
  const target = {queue: name, type: 'classic'}
  const version = '4.2.5'
  const toRules = (...patterns: string[]) => {
    const common = {vhost: '/', 'apply-to': 'all', definition: {'max-length': 0}}
    const policies = patterns.map((pattern, priority) => ({...common, name: `p${priority}`, pattern, priority}))
    return {policies: policies as NamedPolicy[], operatorPolicies: [], version}
  }

  it('makes the effective policy unknown, unless another one takes precedence', () => {
    expect(() => resolveEffectivePolicy(target, toRules('^a', '^b++'))).toThrow('policy "p1" in vhost "/"')
    expect(resolveEffectivePolicy(target, toRules('^b++', '^a')).policy?.name).toBe('p1')
  })

  it('may lose messages if only its pattern changes', () => {
    const queue = {vhost: '/', name, type: 'classic', state: 'running', arguments: {}, messages: 5} as unknown as Queue
    const before = new VhostState({
      vhost: '/',
      rules: toRules('^b++'),
      queues: new Map([[name, queue]]),
      hasAllQueues: true,
    })
    const after = before.withChanges({rules: toRules('^a++')})
    expect(findChangeRisks(before, after, name)).toMatchObject([{cause: 'max-length', when: 'now', backlog: 5}])
  })
})

describe('topic keys', () => {
  it('may have more words than the stack has frames', () => {
    expect(matchBinding('topic', {routing_key: `${'#.'.repeat(20_000)}b`, arguments: {}}, {routingKey: 'a'})).toBe(
      'never',
    )
  })

  it('possibly match once the long ones have exhausted their budget', () => {
    const binding = {vhost: '/', source: 'x', destination_type: 'queue' as const, arguments: {}}
    const routing = new Routing({
      exchanges: [{name: 'x', type: 'topic', arguments: {}}],
      bindings: times(200, (index) => ({...binding, destination: `q${index}`, routing_key: `${'#.'.repeat(127)}b`})),
      policies: [],
    })
    expect(routing.reachesQueue('x', {routingKey: `${'a.'.repeat(127)}a`})).toBe('possibly')
  })
})
