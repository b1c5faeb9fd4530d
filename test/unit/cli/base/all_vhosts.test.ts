import {describe, expect, it} from 'vitest'
import {management, mockWhoami} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const get = (path: string) => management().get(`/api${path}`).query(true)
const toExchanges = (vhost: string, count: number) =>
  Array.from({length: count}, (_, index) => ({vhost, name: `e${index}`, type: 'direct'}))
/** Together they are too long to be held until the end. */
const exchanges = {b: toExchanges('b', 10_000), a: toExchanges('a', 10_000), c: []}

function mockCluster(objectCount: number) {
  mockWhoami(['administrator'])
  get('/vhosts').reply(
    200,
    Object.keys(exchanges).map((name) => ({name})),
  )
  management()
    .get('/api/overview')
    .query({columns: 'object_totals', disable_stats: 'true'})
    .reply(200, {object_totals: {queues: 0, exchanges: objectCount}})
}

function mockEachVhost() {
  for (const [vhost, items] of Object.entries(exchanges)) get(`/exchanges/${vhost}`).reply(200, items)
}

/** What undici reports beyond `maxResponseSize`. */
const tooLarge = Object.assign(new Error('Response content exceeded max size'), {code: 'UND_ERR_RES_EXCEEDED_MAX_SIZE'})

describe('--all-vhosts', () => {
  it.each(['table', 'csv', 'json', 'json_stream'])('prints the same %s if it is read by virtual host', async (name) => {
    const argv = ['list_exchanges', '--all-vhosts', '--formatter', name]
    mockCluster(1)
    get('/exchanges').reply(200, Object.values(exchanges).flat())
    // With a limit, all rows are printed at once.
    const expected = await run(...argv, '--limit', '20000')
    expect(expected.stdout.match(/direct/g)).toHaveLength(20_000)
    mockCluster(20_001)
    mockEachVhost()
    expect(await run(...argv)).toEqual(expected)
  })

  it('reads by virtual host if the cluster-wide response is too large', async () => {
    mockCluster(1)
    get('/exchanges').replyWithError(tooLarge)
    mockEachVhost()
    expect(await run('list_exchanges', '--all-vhosts', '-s', '--limit', '1')).toMatchObject({stdout: 'a\te0\tdirect\n'})
  })
})

it.each([
  [
    ['list_exchanges', '-p', 'a'],
    '/exchanges/a',
    ": request fewer columns, or use the node's CLI tool with --via and --via-always.",
  ],
  [['list_exchanges', '-p', 'a', '--limit', '1'], '/exchanges/a', ': request fewer columns.'],
  [['list_policies', '-p', 'a', '--limit', '1'], '/policies/a', '.'],
])('%j gives only the advice that it can follow if a response is too large', async (argv, path, advice) => {
  get(path).replyWithError(tooLarge)
  const {exitCode, stderr} = await run(...argv)
  expect([exitCode, stderr.split(/more than 100 MB in response to GET [^:\s]*[^:.\s]/)[1]]).toEqual([69, `${advice}\n`])
})
