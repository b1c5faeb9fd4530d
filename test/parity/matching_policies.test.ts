import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'
import {callApi} from '../helpers/broker/api.ts'
import {waitForBroker} from '../helpers/live/clients.ts'
import {canPrintListsAsCsv, compareRows, type ParityCase} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const isOld = inject('version') === '3.10.8'

const tool = 'rabbitmq-diagnostics'
const vhost = 'mat ä/b'
const v = encodeURIComponent(vhost)
const queue = 'queue "1" ä'

const put = async (path: string, body: object) =>
  expect((await callApi(broker, 'PUT', path, body)).status).toBeLessThan(300)

const policy = (name: string, pattern: string, target: string, definition: object, priority = 0) =>
  put(`/policies/${v}/${encodeURIComponent(name)}`, {pattern, definition, priority, 'apply-to': target})

/** Bypasses the statistics, which may still have the previous policy. Before 4.2, only a listing can. */
async function fetchEffectivePolicy(name: string): Promise<string | undefined> {
  const {body} = await callApi(broker, 'GET', `/queues/${v}?disable_stats=true&columns=name,policy`)
  return body.find((each: {name: string}) => each.name === name)?.policy
}

const types = ['classic', 'quorum', 'stream']

beforeAll(async () => {
  await put(`/vhosts/${v}`, {})
  await put(`/permissions/${v}/guest`, {configure: '.*', write: '.*', read: '.*'})
  for (const type of types)
    await put(`/queues/${v}/${encodeURIComponent(`${type} ${queue}`)}`, {
      durable: true,
      arguments: {'x-queue-type': type},
    })
  await put(`/exchanges/${v}/ex%20%C3%A4`, {type: 'topic'})
  await policy('all ä', '1" .{2}$', 'all', {'max-length-bytes': 1000}, 1)
  await policy('queues', '^(classic|stream) ', 'queues', {'max-length-bytes': 5}, -1)
  await policy('age', '.*', 'queues', {'max-age': '1D', 'queue-leader-locator': 'balanced'}, 3)
  await policy('limit', 'queue', 'queues', {'delivery-limit': 3}, 4)
  await policy('single', 'queue', 'all', {'dead-letter-exchange': 'x', expires: 1_000_000}, 5)
  await policy('exchange', '^ex\\s', 'exchanges', {'alternate-exchange': 'ä'}, 6)
  await policy('both', '^e', 'all', {'max-age': '1D', expires: 1_000_000}, 7)
  if (!isOld) {
    await policy('classic', '.*', 'classic_queues', {'max-length': 7}, 8)
    await policy('quorum', '.*', 'quorum_queues', {'max-length': 7}, 9)
    await policy('stream', '.*', 'streams', {'max-age': '2D'}, 10)
  }
  await waitForBroker('have its queues', async () => {
    const {body} = await callApi(broker, 'GET', `/queues/${v}`)
    return body.every(({state}: {state?: string}) => state === 'running')
  })
})
afterAll(() => callApi(broker, 'DELETE', `/vhosts/${v}`))

const list = (...args: string[]) => ['list_policies_that_match', '-p', vhost, ...args]
/** The default, pretty_table, is omitted, because rmqctl draws it with other lines. */
const formatters = ['table', 'json', 'csv', 'erlang']

/** With these formatters rabbitmqctl prints definitions in a form of its own, or crashes. */
const odd = [...(isVersionAtLeast('4.3') ? [] : ['json']), ...(canPrintListsAsCsv ? [] : ['csv'])]

describe.skipIf(isOld)('side by side: list_policies_that_match', () => {
  compareRows(
    broker,
    formatters.flatMap((formatter): ParityCase[] => {
      const exchangeArgs = ['--object-type', 'exchange', '--formatter', formatter]
      const matched = [
        ...types.map((type) => list(`${type} ${queue}`, '--formatter', formatter)),
        list('ex ä', '-q', ...exchangeArgs),
        list('e not there', ...exchangeArgs),
      ]
      const unmatched = [
        list('none', '-s', ...exchangeArgs),
        list('not there', '--formatter', formatter),
        ['list_policies_that_match', '-p', 'mat none', 'q', '--formatter', formatter],
        ['list_policies_that_match', '-p', 'mat none', 'e', ...exchangeArgs],
      ]
      return [
        ...(odd.includes(formatter) ? [] : matched).map((args) => ({tool, args})),
        ...unmatched.map((args) => ({tool, args})),
      ]
    }),
  )
  compareRows(broker, [
    {tool, args: list('q', '--dry-run')},
    {tool, args: list()},
    {tool, args: list('q', 'more')},
  ])

  // The policy of a stream comes with its statistics, every few seconds.
  it.each(types)('prints the effective policy first, for a queue of type %s', async (type) => {
    const name = `${type} ${queue}`
    await waitForBroker('apply the policy', async () => (await fetchEffectivePolicy(name)) === type)
    const {stdout} = await runRmqctl(broker, list(name, '-s', '--formatter', 'table'), {link: createToolLink(tool)})
    expect(stdout.split('\t')[1]).toBe(type)
  })
})

describe('list_policies_that_match', () => {
  it('orders policies of equal priority as the broker does', async () => {
    for (const name of ['tie b', 'tie a', 'tie c']) await policy(name, 'queue', 'all', {'max-length-bytes': 1}, 20)
    const name = `quorum ${queue}`
    const {stdout} = await runRmqctl(broker, list(name, '-s', '--formatter', 'table'), {link: createToolLink(tool)})
    const names = stdout.split('\n').map((line) => line.split('\t')[1])
    expect(names[0]).toBe(await fetchEffectivePolicy(name))
    expect(names.slice(0, 3).sort()).toEqual(['tie a', 'tie b', 'tie c'])
    for (const tie of ['a', 'b', 'c']) await callApi(broker, 'DELETE', `/policies/${v}/tie%20${tie}`)
  })
})
