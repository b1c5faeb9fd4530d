import type nock from 'nock'
import {expect, it, vi} from 'vitest'

import {
  hiddenVhostError,
  management,
  mockExistingVhost,
  mockNodes,
  mockOverview,
  mockWhoami,
  notFound,
  origin,
} from './management.ts'
import {run, runAs} from './run.ts'

interface CommandSpec {
  /** A command line that succeeds. */
  argv: string[]
  /** Without the trailing newline. */
  banner: string
  /** Intercepts the command's first request. */
  firstRequest: () => nock.Interceptor
  /** Mocks the requests of a dry run. Default: none. */
  arrangeDryRun?: () => void
}

interface OutputCoverage {
  /** Also tests `-q`, `-s`, the other formatters and 403. The base class implements them, so one of its commands sets this. */
  coversBaseClass?: boolean
}

/** Selects the expected outputs to test, by their options. Every command tests text, JSON, CSV and `commandFlags`. */
function selectOutputs<T>(outputs: Record<string, T>, {coversBaseClass}: OutputCoverage, commandFlags: string[] = []) {
  const alwaysTested = ['', '--formatter json', '--formatter csv', ...commandFlags]
  return Object.entries(outputs).filter(([flags]) => coversBaseClass || alwaysTested.includes(flags))
}

export const dryRunMessage = 'Dry run: nothing was changed.\n'

/** Tests the behaviour shared by all commands that use a broker. @param dryRunStderr by default, the message is optional */
export function testBrokerCommand(spec: CommandSpec & OutputCoverage, dryRunStderr?: string) {
  const {argv, banner, firstRequest, arrangeDryRun, coversBaseClass} = spec
  it(`prints its banner and ${arrangeDryRun ? 'changes' : 'requests'} nothing in a dry run`, async () => {
    arrangeDryRun?.()
    const stderr = dryRunStderr ?? expect.toBeOneOf(['', dryRunMessage])
    expect(await run(...argv, '--dry-run')).toEqual({exitCode: 0, stdout: `${banner}\n`, stderr})
  })

  for (const status of coversBaseClass ? [401, 403] : [401]) {
    it(`exits with 77 when the broker returns ${status}`, async () => {
      firstRequest().reply(status, {error: 'not_authorised', reason: 'Access refused'})
      const {exitCode, stderr} = await run(...argv)
      expect(exitCode).toBe(77)
      expect(stderr).toMatch(/^Error: .* does not let the user "guest" .*: Access refused\./)
      expect(stderr.split(': Access refused.')[1]).toBe('\n')
    })
  }
}

/**
 * Tests a command that modifies state and prints only its banner.
 *
 * @param spec `arrange` mocks all requests of a successful run, including the version request if `requestsVersion` is
 *   set
 */
export function testAction(spec: CommandSpec & OutputCoverage & {arrange: () => void; requestsVersion?: boolean}) {
  const {argv, banner, arrange, requestsVersion} = spec
  testBrokerCommand(spec, dryRunMessage)

  const outputs = {
    '': `${banner}\n`,
    '--formatter erlang': `${banner}\n`,
    '-q': '',
    '-s': '',
    '--formatter csv': '',
    '--formatter json_stream': '',
  }
  for (const [flags, stdout] of selectOutputs(outputs, spec)) {
    it(`prints ${stdout ? 'its banner' : 'nothing'} with ${flags || 'no option'}`, async () => {
      arrange()
      expect(await run(...argv, ...flags.split(' ').filter(Boolean))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('prints the node and the result as JSON', async () => {
    arrange()
    if (!requestsVersion) mockOverview()
    const stdout = '{"node":"rabbit@one","result":"ok"}\n'
    expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 0, stdout, stderr: ''})
  })
}

/** Tests a list command. `arrange` mocks the response; `header`, `rows`, `json` and `csv` are the expected output. */
export function testList(
  spec: CommandSpec & OutputCoverage & {arrange: () => void; header: string; rows: string; json: string[]; csv: string},
) {
  const {argv, banner, arrange, header, rows, json, csv} = spec
  testBrokerCommand(spec)

  const outputs = {
    '': `${banner}\n${header}\n${rows}`,
    '-q': `${header}\n${rows}`,
    '-s': rows,
    '-qs': rows,
    '--no-table-headers': `${banner}\n${rows}`,
    '--formatter table': `${banner}\n${header}\n${rows}`,
    '--formatter json': `[\n${json.join('\n,')}\n]\n`,
    '--formatter json_stream': `${json.join('\n\n')}\n\n`,
    '--formatter csv': csv,
    '-s --formatter csv': csv,
  }
  for (const [flags, stdout] of selectOutputs(outputs, spec)) {
    it(`prints its rows with ${flags || 'no option'}`, async () => {
      arrange()
      expect(await run(...argv, ...flags.split(' ').filter(Boolean))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  // A command that needs the version mocks it in `arrange`, and nock prefers that mock.
  it('sends no needless request for the version', async () => {
    arrange()
    const onRequest = vi.fn(() => ({node: 'rabbit@one', rabbitmq_version: '4.3.6'}))
    management()
      .get(/^\/api\/(overview|nodes)$/)
      .query(({columns}) => /rabbitmq_version|applications\.version/.test(String(columns)))
      .optionally()
      .reply(200, onRequest)
    expect(await run(...argv)).toMatchObject({exitCode: 0})
    expect(onRequest).not.toHaveBeenCalled()
  })
}

/** Tests a list command with an empty result, which `arrange` mocks. */
export function testEmptyList(spec: Pick<CommandSpec, 'argv' | 'banner'> & OutputCoverage & {arrange: () => void}) {
  const {argv, banner, arrange} = spec
  const outputs = {
    '': `${banner}\n\n`,
    '-s': '\n',
    '--formatter json': '[]\n',
    '--formatter csv': '\r\n\r\n\n',
    '--formatter json_stream': '[]\n',
    '--formatter erlang': `${banner}\n[]\n`,
  }
  for (const [flags, stdout] of selectOutputs(outputs, spec)) {
    it(`prints one empty result for no rows, with ${flags || 'no option'}`, async () => {
      arrange()
      if (argv.includes('orders')) mockExistingVhost()
      else mockWhoami(['administrator'])
      const outcome = await run(...argv, ...flags.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }
}

/** Tests a list command for the virtual host `orders`, which `arrangeUnknownVhost` mocks as nonexistent. */
export function testUnknownVhost({
  argv,
  banner,
  arrangeUnknownVhost,
}: Pick<CommandSpec, 'argv' | 'banner'> & {arrangeUnknownVhost: () => void}) {
  for (const flags of [[], ['--formatter', 'json']]) {
    it(`fails for an unknown vhost with ${flags.join(' ') || 'no option'}`, async () => {
      arrangeUnknownVhost()
      mockWhoami(['administrator'])
      const {exitCode, stderr} = await run(...argv, ...flags)
      expect({exitCode, stderr}).toEqual({exitCode: 65, stderr: "Virtual host 'orders' does not exist\n"})
    })
  }

  it('exits with 77 when the user cannot see the vhost', async () => {
    arrangeUnknownVhost()
    mockWhoami(['management'])
    expect(await run(...argv)).toEqual({exitCode: 77, stdout: `${banner}\n`, stderr: hiddenVhostError})
  })
}

interface Scenario {
  /** Mocks the command's requests, except for the overview. */
  arrange: () => void
  message: string
  /** The JSON output, if it has more fields than `result`. */
  json?: object
  /** The output with `-s`. */
  silentOutput?: string
}

/** Tests a command that prints a single value about a node. */
export function testNodeInfo(spec: {argv: string[]; banner: string} & OutputCoverage & Scenario) {
  const {argv, banner, arrange, message, json = {result: 'ok', value: message}} = spec
  const outputs = {
    '': `${banner}\n${message}\n`,
    '-q': `${message}\n`,
    '-s': `${message}\n`,
    '--formatter json': `${stringifySorted(json)}\n`,
  }
  for (const [flags, stdout] of selectOutputs(outputs, spec)) {
    it(`prints the result with ${flags || 'no option'}`, async () => {
      mockOverview()
      arrange()
      expect(await run(...argv, ...flags.split(' ').filter(Boolean))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }
}

interface HealthCheckSpec extends OutputCoverage {
  argv: string[]
  banner: string
  /** Default: the latest. */
  version?: string
  passes: Scenario
  fails: Scenario
}

export function testHealthCheck(spec: HealthCheckSpec) {
  const {argv, banner, version, passes, fails} = spec
  const outputs = {
    '': [`${banner}\n`, `${passes.message}\n`, `${fails.message}\n`],
    '-q': ['', `${passes.message}\n`, `${fails.message}\n`],
    '-s': ['', toLine(passes.silentOutput), toLine(fails.silentOutput)],
    '--formatter json': [
      '',
      `${stringifySorted(passes.json ?? {result: 'ok'})}\n`,
      `${stringifySorted(fails.json ?? {result: 'error'})}\n`,
    ],
  }
  // Each check decides what it prints with -s.
  for (const [flags, [bannerOutput = '', passOutput = '', failOutput]] of selectOutputs(outputs, spec, ['-s'])) {
    const fullArgv = [...argv, ...flags.split(' ').filter(Boolean)]
    it(`exits with 0 if the check passes, with ${flags || 'no option'}`, async () => {
      mockOverview(version)
      passes.arrange()
      expect(await run(...fullArgv)).toEqual({exitCode: 0, stdout: bannerOutput + passOutput, stderr: ''})
    })

    it(`exits with 69 if the check fails, and prints the reason on stderr, with ${flags || 'no option'}`, async () => {
      mockOverview(version)
      fails.arrange()
      expect(await run(...fullArgv)).toEqual({exitCode: 69, stdout: bannerOutput, stderr: failOutput})
    })
  }
}

const toLine = (text = '') => (text === '' ? '' : `${text}\n`)

/** Serializes JSON with sorted keys, as rabbitmqctl 3.10.8 does. */
export const stringifySorted = (value: unknown): string =>
  JSON.stringify(value, (_, field) =>
    field && typeof field === 'object' && !Array.isArray(field)
      ? Object.fromEntries(Object.entries(field).sort(([a], [b]) => (a < b ? -1 : 1)))
      : field,
  )

/** Tests that a command rejects `-n` with another node, because the API reports `subject` only for the serving node. */
export function testOtherNode(argv: string[], subject: string, version?: string) {
  it('refuses -n with a node other than the serving node', async () => {
    mockOverview(version)
    mockNodes({'rabbit@one': true, 'rabbit@two': true})
    const {exitCode, stderr} = await run(...argv, '-q', '--url', origin, '-n', 'rabbit@two')
    expect({exitCode, stderr}).toEqual({
      exitCode: 69,
      stderr: `Error: the management API reports ${subject} only for the serving node (rabbit@one): use the URL of rabbit@two.\n`,
    })
  })
}

/** Tests a health check that older versions lack. `get` intercepts its request. */
export function testMissingCheck(argv: string[], get: () => nock.Interceptor, feature: string, minVersion: string) {
  it('reports that the version lacks the check', async () => {
    mockOverview('3.8.9')
    get().reply(404, notFound)
    expect(await run(...argv, '-q')).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: `Error: RabbitMQ 3.8.9 does not have ${feature}, added in ${minVersion}.\n`,
    })
  })

  it('fails if the broker cannot run the check', async () => {
    mockOverview()
    get().reply(500, {error: 'internal', reason: 'timeout'})
    expect(await run(...argv, '-s')).toMatchObject({exitCode: 69, stdout: ''})
  })
}

/**
 * Tests a command that accepts `--match` and `--where` instead of a name.
 *
 * `argv` has no name. `list` mocks the request that lists objects with the given names. `remove` intercepts the request
 * that removes an object, given its name as an encoded path segment.
 */
export function testSelection({
  argv,
  pluralNoun,
  pastParticiple,
  list,
  remove,
  isExtension = false,
}: {
  argv: string[]
  pluralNoun: string
  pastParticiple: string
  list: (names: string[]) => void
  remove: (segment: string) => nock.Interceptor
  /** Whether none of RabbitMQ's CLI tools has the command. */
  isExtension?: boolean
}) {
  const names = ['tmp 2', 'keep', 'tmp ä/b', 'amq.tmp', 'rmqctl-move-tmp', '']
  const matchArgv = [...argv, '--match', 'tmp']

  it('lists what --match selects, and changes nothing without --yes', async () => {
    list(names)
    const {exitCode, stdout, stderr} = await run(...matchArgv)
    expect({exitCode, stderr}).toEqual({exitCode: 2, stderr: expect.stringMatching(/Nothing was .* Add --yes to /)})
    expect(stdout).toContain(`2 ${pluralNoun} match:\n`)
    expect(stdout).toMatch(/^tmp 2 .*\ntmp ä\/b /m)
    expect(stdout).not.toContain('keep')
    expect(stdout).toContain('Excluded: 2 protected')
  })

  it('prints the same as JSON', async () => {
    list(names)
    const {exitCode, stdout} = await run(...matchArgv, '--formatter', 'json')
    expect(exitCode).toBe(2)
    expect(JSON.parse(stdout).map((row: object) => Object.values(row)[0])).toEqual(['tmp 2', 'tmp ä/b'])
  })

  it('changes what --match selects with --yes, and reports what failed', async () => {
    list(names)
    remove('tmp%202').reply(204)
    remove('tmp%20%C3%A4%2Fb').reply(409, {error: 'conflict', reason: 'no majority'})
    const {exitCode, stdout, stderr} = await run('-q', ...matchArgv, '--yes')
    expect(stdout).toMatch(
      new RegExp(
        `^1 .* ${pastParticiple}\\.\nNot ${pastParticiple} \\(no majority\\):\n  tmp ä/b\nExcluded: 2 protected .*\n$`,
      ),
    )
    const message = `Error: 1 of 2 ${pluralNoun} could not be ${pastParticiple}: no majority.\n`
    expect({exitCode, stderr}).toEqual({exitCode: 3, stderr: message})
  })

  it('reports that nothing matches', async () => {
    list(names)
    expect(await run(...argv, '-q', '--match', '^none', '--yes')).toEqual({
      exitCode: 0,
      stdout: `No ${pluralNoun} match.\n`,
      stderr: '',
    })
  })

  it('refuses the patterns that result from an unset variable', async () => {
    for (const pattern of ['', '^', '^.*'])
      expect(await run(...argv, '--match', pattern, '--yes')).toMatchObject({
        exitCode: 64,
        stderr: expect.stringContaining(`--match '${pattern}' matches every name`),
      })
  })

  if (isExtension) return
  it('has no such options in compatibility mode', async () => {
    for (const flag of [['--match', 'tmp'], ['--where', 'name=tmp'], ['--yes']]) {
      const {exitCode, stderr} = await runAs('rabbitmqctl', {}, ...argv, 'x', ...flag)
      expect({exitCode, stderr}).toEqual({exitCode: 64, stderr: expect.stringContaining(`\n${flag[0]} : `)})
    }
  })
}
