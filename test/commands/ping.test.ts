import {beforeEach, describe, expect, it} from 'vitest'

import {testBrokerCommand} from '../helpers/base_commands.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {management, mockOverview, origin} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const banner = (node = 'rabbit@one', ms = 60_000) =>
  `Will ping ${node}. This only checks if the OS process is running and registered with epmd. Timeout: ${ms} ms.`
const get = () => management().get('/api/overview').query({columns: 'node,rabbitmq_version', disable_stats: 'true'})
const nodes = (...nodes: object[]) =>
  management().get('/api/nodes').query({columns: 'name,running', disable_stats: 'true'}).reply(200, nodes)
const pingArgv = (node: string) => ['--url', origin, '-n', node, 'ping']
const failed = (node: string, ms = 60_000) => `Error:\nFailed to connect and authenticate to ${node} in ${ms} ms\n`

beforeEach(() => void useFakeClock())

describe('ping', () => {
  testBrokerCommand({argv: pingArgv('rabbit@one'), banner: banner(), firstRequest: get})

  for (const [options, stdout] of Object.entries({
    '': `${banner()}\nPing succeeded\n`,
    '-t 5': `${banner('rabbit@one', 5000)}\nPing succeeded\n`,
    '-q': 'Ping succeeded\n',
    '-s': 'Ping succeeded\n',
    '--formatter json': '{"message":"Ping succeeded"}\n',
    '--formatter table': `${banner()}\nPing succeeded\n`,
    '--formatter erlang': `${banner()}\n<<"Ping succeeded">>\n`,
    '--dry-run': `${banner()}\n`,
  })) {
    it(`requests the serving node once, with ${options || 'no option'}`, async () => {
      mockOverview()
      const outcome = await run('diagnostics', 'ping', ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('succeeds if the node given by -n is the serving node', async () => {
    mockOverview()
    expect(await run(...pingArgv('rabbit@one'), '-q')).toEqual({exitCode: 0, stdout: 'Ping succeeded\n', stderr: ''})
  })

  const cluster = [
    {name: 'rabbit@one', running: true},
    {name: 'rabbit@two', running: true},
    {name: 'rabbit@three', running: false},
  ]

  it('succeeds for another node of the cluster that runs', async () => {
    mockOverview()
    nodes(...cluster)
    const stdout = `${banner('rabbit@two')}\nPing succeeded\n`
    expect(await run(...pingArgv('rabbit@two'))).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  for (const [description, node] of [
    ['that is stopped', 'rabbit@three'],
    ['of another cluster', 'rabbit@elsewhere'],
  ] as const) {
    it(`fails for a node ${description}, also as JSON`, async () => {
      for (const [options, stdout] of [
        [[], `${banner(node, 3000)}\n`],
        [['-q'], ''],
        [['--formatter', 'json'], ''],
      ] as const) {
        mockOverview()
        nodes(...cluster)
        const outcome = await run(...pingArgv(node), '-t', '3', ...options)
        expect(outcome).toEqual({exitCode: 69, stdout, stderr: failed(node, 3000)})
      }
    })
  }

  for (const status of [500, 503]) {
    it(`fails when the broker returns ${status}, and prints the reason`, async () => {
      get().reply(status, {error: 'internal', reason: 'no luck'})
      const {exitCode, stderr} = await run(...pingArgv('rabbit@one'))
      expect(exitCode).toBe(69)
      expect(stderr).toBe(`${failed('rabbit@one')}${origin} returned ${status} for GET /api/overview: no luck.\n`)
    })
  }

  it('fails if nothing responds, and prints the URL if no node is named', async () => {
    get().replyWithError(Object.assign(new Error('connect ECONNREFUSED'), {code: 'ECONNREFUSED'}))
    const {exitCode, stdout, stderr} = await run('ping')
    expect({exitCode, stdout}).toEqual({exitCode: 69, stdout: ''})
    expect(stderr).toMatch(
      /^Error:\nFailed to connect and authenticate to http:\/\/localhost:15672 in 60000 ms\nhttp:.*refused/,
    )
  })

  it('exits with 69 if the timeout is 0, as rabbitmqctl does', async () => {
    const {exitCode, stderr} = await run(...pingArgv('rabbit@one'), '-t', '0')
    expect(exitCode).toBe(69)
    expect(stderr).toContain(failed('rabbit@one', 0))
  })
})
