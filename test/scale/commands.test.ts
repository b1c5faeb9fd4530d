import {beforeAll, describe, expect, inject, it} from 'vitest'
import {type Case, cases} from '../compatibility/cases.ts'
import {type Fixture, sharedVhost, startFixture} from '../compatibility/fixture.ts'
import {type Command, listApiCommands, prepareCase, useScratchVhost} from '../compatibility/prepare.ts'
import {meetsMinVersion} from '../helpers/broker/versions.ts'
import {type Cost, measureCost} from '../helpers/counting_proxy.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {scaleCases} from './cases.ts'
import {exceptions, type Growth} from './growth.ts'
import {addNeighbours, addTenants} from './unrelated.ts'

const state = {name: 'healthy', version: inject('version')}
const commands = await listApiCommands()

/** Three brokers with the same objects. The second also has other tenants, and the third has more in each virtual host. */
let fixtures: Record<Growth, Fixture>
beforeAll(async () => {
  const [nothing, cluster, vhost] = await Promise.all([startFixture(state), startFixture(state), startFixture(state)])
  fixtures = {nothing, cluster, vhost}
  const closeTenants = await addTenants(cluster.broker)
  await addNeighbours(vhost.broker, sharedVhost)
  return async () => {
    await closeTenants()
    await Promise.all(Object.values(fixtures).map((fixture) => fixture.stop()))
  }
})

async function measure(fixture: Fixture, command: Command, testCase: Case): Promise<Cost> {
  const {broker, env} = fixture
  const vhost = command.writes ? await useScratchVhost(broker) : sharedVhost
  if (command.writes && fixture === fixtures.vhost) await addNeighbours(broker, vhost)
  const context = {broker, vhost, state, lastNode: broker.node}
  const {argv} = await prepareCase(fixture, command, testCase, context)
  const {result, ...cost} = await measureCost(broker.url, (url) =>
    runRmqctl({...broker, url}, argv, {...asRmqctl, env}),
  )
  const {exitCode = 0} = testCase
  expect(result.exitCode, result.stderr).toBe(typeof exitCode === 'number' ? exitCode : exitCode(context))
  return cost
}

/** The requests whose response may be small although the broker goes through all objects of a kind. */
const scans: Record<Exclude<Growth, 'nothing'>, RegExp> = {
  cluster: /^GET \/api\/(queues(\?|$)|overview(?!.*disable_stats=true))|^POST \/api\/definitions/,
  vhost: /^GET \/api\/queues\/[^/?]+(\?|$)/,
}

/** Before 3.13.1, only a listing that is filtered by its name has the counts of a queue, or shows that it is down. */
const isSingleQueueListing = (line: string, version: string) =>
  !meetsMinVersion('3.13.1', version) && /^GET \/api\/queues\/[^/?]+\?.*&name=\^[^&]+\$&/.test(line)

/** Statistics and timing cause differences up to these. The unrelated objects cause several times as much. */
const noise = {requests: 6, bytes: 1500}

/** The limit for the responses to a command that is about a small virtual host. */
const maxSmallBytes = 60_000

/** Counts a request that is repeated while a command waits only once. */
function withoutPolling({requests}: Cost) {
  const sizes = new Map(requests.toSorted((a, b) => a.bytes - b.bytes).map(({line, bytes}) => [line, bytes]))
  return {requests: sizes.size, bytes: [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0)}
}

function findGrowth(costs: Record<Growth, Cost>, version: string): Growth {
  const baseline = withoutPolling(costs.nothing)
  const hasGrown = (growth: keyof typeof scans) => {
    const {requests, bytes} = withoutPolling(costs[growth])
    const isScan = costs[growth].requests.some(
      ({line}) => scans[growth].test(line) && !isSingleQueueListing(line, version),
    )
    return isScan || requests > baseline.requests + noise.requests || bytes > baseline.bytes + noise.bytes
  }
  return (['cluster', 'vhost'] as const).find(hasGrown) ?? 'nothing'
}

/** Lists the requests that scan, or that name or return unrelated objects. */
function describeSuspects(costs: Record<Growth, Cost>): string {
  const normalize = (line: string) => line.replace(/case\d+/g, 'case')
  const baseline = new Map(costs.nothing.requests.map(({line, bytes}) => [normalize(line), bytes]))
  const suspects = [...costs.cluster.requests, ...costs.vhost.requests].filter(
    ({line, bytes}) =>
      Object.values(scans).some((scan) => scan.test(line)) || bytes > (baseline.get(normalize(line)) ?? 0) + 500,
  )
  return [...new Set(suspects.map(({line}) => normalize(line).slice(0, 200)))].slice(0, 12).join('\n')
}

const isInRange = ({since, before}: Pick<Case, 'since' | 'before'>, version: string) =>
  (!since || meetsMinVersion(since, version)) && !(before && meetsMinVersion(before, version))

const toTitle = ({id}: Command, {args = '', label}: Case) => [id, args, label && `(${label})`].filter(Boolean).join(' ')

/** The steps of a migration have two clusters, and a test of their own. `batch` only runs other commands. */
const isExempt = (id: string) => id.startsWith('migrate:') || id === 'batch'

const listCases = ({id, args}: Command): Case[] =>
  isExempt(id)
    ? []
    : [cases[id] ?? (Object.values(args).some(({required}) => required) ? [] : {}), scaleCases[id] ?? []].flat()

describe('the cost of a command grows only as growth.ts says', () => {
  for (const command of commands)
    for (const testCase of listCases(command).filter(({when}) => when?.(state) ?? true))
      it(toTitle(command, testCase), async ({skip}) => {
        const {version} = fixtures.nothing.broker
        skip(!isInRange(testCase, version), 'this version refuses the case')
        const [nothing, cluster, vhost] = await Promise.all([
          measure(fixtures.nothing, command, testCase),
          measure(fixtures.cluster, command, testCase),
          measure(fixtures.vhost, command, testCase),
        ])
        const costs = {nothing, cluster, vhost}
        const names = [toTitle(command, testCase), command.id]
        const exception = exceptions.find(
          (each) => isInRange(each, version) && names.some((name) => each.commands.includes(name)),
        )
        expect(findGrowth(costs, version), describeSuspects(costs)).toBe(exception?.growth ?? 'nothing')
        if (exception?.growth !== 'cluster') expect(withoutPolling(cluster).bytes).toBeLessThan(maxSmallBytes)
      })
})

it('has a case for every command', () => {
  expect(commands.map(({id}) => id)).toContain('list_queues')
  const untested = commands.filter((command) => !isExempt(command.id) && listCases(command).length === 0)
  expect(untested.map(({id}) => id)).toEqual([])
})

it('has exceptions only for cases that exist', () => {
  const titles = commands.flatMap((command) => [
    command.id,
    ...listCases(command).map((each) => toTitle(command, each)),
  ])
  expect(exceptions.flatMap((each) => each.commands).filter((name) => !titles.includes(name))).toEqual([])
})
