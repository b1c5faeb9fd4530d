import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {parse} from '@oclif/core/parser'
import {describe, expect, it} from 'vitest'
import {parseTokens, tokenize} from '../../../../src/cli/parser/tokenize.ts'
import {toParserInput, withAbsentBooleans} from '../../../../src/cli/parser/values.ts'
import {management, notFound} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const switches = {
  quiet: Flags.boolean({char: 'q'}),
  silent: Flags.boolean({char: 's'}),
  headers: Flags.boolean({allowNo: true, default: true}),
  vhost: Flags.string({char: 'p'}),
  'data-dir': Flags.string({aliases: ['mnesia-dir']}),
  timeout: Flags.integer({char: 't', min: 0}),
  url: Flags.string({multiple: true}),
  help: Flags.boolean(),
}

type Options = Record<string, boolean | string[]>

/** The results of Elixir's OptionParser in strict mode. */
const table: Array<[typed: string[], options: Options, args?: string[], invalid?: Array<[string, string]>]> = [
  [[], {}],
  [['a', 'b'], {}, ['a', 'b']],
  [['', ' '], {}, ['', ' ']],

  // Values
  [['--vhost', 'v'], {vhost: ['v']}],
  [['--vhost=v'], {vhost: ['v']}],
  [['-p', 'v'], {vhost: ['v']}],
  [['-p=v'], {vhost: ['v']}],
  [['--vhost='], {vhost: ['']}],
  [['--vhost', ''], {vhost: ['']}],
  [['-p='], {vhost: ['']}],
  [['--vhost=a=b'], {vhost: ['a=b']}],
  [['--vhost=--quiet'], {vhost: ['--quiet']}],
  [['--vhost=-'], {vhost: ['-']}],
  [['--vhost', '-'], {vhost: ['-']}],
  [['--vhost', '-5'], {vhost: ['-5']}],
  [['--vhost', '- x'], {vhost: ['- x']}],
  [['--vhost', 'v', 'a'], {vhost: ['v']}, ['a']],
  [['a', '-p', 'v', 'b'], {vhost: ['v']}, ['a', 'b']],
  [['--mnesia-dir', 'd'], {'data-dir': ['d']}],
  [['--vhost'], {}, [], [['--vhost', '']]],
  [['-p'], {}, [], [['-p', '']]],
  [['--vhost', '--quiet'], {quiet: true}, [], [['--vhost', '']]],
  [['--vhost', '--', 'a'], {}, ['a'], [['--vhost', '']]],
  [['--no-vhost'], {}, [], [['--no-vhost', '']]],

  // JavaScript counts these letters as two
  [['-💥'], {}, [], [['-💥', '']]],
  [['-💥', 'a', 'b'], {}, ['b'], [['-💥', '']]],
  [['-q💥'], {quiet: true}, [], [['-💥', '']]],
  [['-💥5'], {}, [], [['-💥', '']]],

  // Numbers
  [['-t', '5'], {timeout: ['5']}],
  [['-t5'], {timeout: ['5']}],
  [['-t', 'abc'], {}, [], [['-t', 'abc']]],
  [['--timeout=5s'], {}, [], [['--timeout', '5s']]],
  [['--timeout', '1.5'], {}, [], [['--timeout', '1.5']]],
  [['--timeout='], {}, [], [['--timeout', '']]],

  // Switches
  [['--quiet'], {quiet: true}],
  [['-q'], {quiet: true}],
  [['-q', 'a'], {quiet: true}, ['a']],
  [['--quiet=true'], {quiet: true}],
  [['--quiet=false'], {quiet: false}],
  [['-q=false'], {quiet: false}],
  [['--no-quiet'], {quiet: false}],
  [['--no-headers'], {headers: false}],
  [['--quiet=abc'], {}, [], [['--quiet', 'abc']]],
  [['--quiet='], {}, [], [['--quiet', '']]],
  [['--no-quiet=true'], {}, [], [['--no-quiet', 'true']]],
  [['-?'], {help: true}],

  // Several short options in one token
  [['-qs'], {quiet: true, silent: true}],
  [['-qt5'], {quiet: true, timeout: ['5']}],
  [['-qp', 'v'], {quiet: true, vhost: ['v']}],
  [['-qp=v'], {quiet: true, vhost: ['v']}],
  [['-qt=5'], {quiet: true, timeout: ['5']}],
  [['-sq=false'], {silent: true, quiet: false}],
  [
    ['-pcrit'],
    {},
    [],
    [
      ['-p', ''],
      ['-c', ''],
      ['-r', ''],
      ['-i', ''],
      ['-t', ''],
    ],
  ],

  // Unknown options: a short one takes the next token, a long one does not
  [['--bogus'], {}, [], [['--bogus', '']]],
  [['--bogus=1'], {}, [], [['--bogus', '']]],
  [['--bogus', 'a'], {}, ['a'], [['--bogus', '']]],
  [['--Quiet'], {}, [], [['--Quiet', '']]],
  [['--data_dir', 'd'], {}, ['d'], [['--data_dir', '']]],
  [['--no-bogus'], {}, [], [['--no-bogus', '']]],
  [['-x', 'a', 'b'], {}, ['b'], [['-x', '']]],
  [['-x=1', 'a'], {}, ['a'], [['-x', '']]],
  [['-x', '-q'], {quiet: true}, [], [['-x', '']]],

  // Arguments that look like options
  [['-', '-5', '-5.5', '- x'], {}, ['-', '-5', '-5.5', '- x']],

  // The end of the options
  [['--', '-q', '--vhost', 'v'], {}, ['-q', '--vhost', 'v']],
  [['a', '--', '--', 'b'], {}, ['a', '--', 'b']],
  [['-q', '--'], {quiet: true}],

  // Repeated options
  [['-p', 'a', '--vhost=b'], {vhost: ['b']}],
  [['-q', '--no-quiet'], {quiet: false}],
  [['--url', 'a', '--url=b'], {url: ['a', 'b']}],
]

describe('parseTokens', () => {
  for (const [typed, options, args = [], invalid = []] of table) {
    it(`reads ${JSON.stringify(typed)}`, async () => {
      const parsed = await parseTokens(tokenize(typed), switches)
      expect(Object.fromEntries(parsed.options)).toEqual(options)
      expect(parsed.args).toEqual(args)
      expect(parsed.argIndexes.map((index) => typed[index])).toEqual(args)
      expect(parsed.invalid.map(({spelling, value}) => [spelling, value])).toEqual(invalid)
      for (const {spelling, index} of parsed.invalid) expect(typed[index]).toContain(spelling.slice(1))
    })
  }
})

describe('the values of a command line', () => {
  for (const [typed, flags, args = []] of [
    [['a', '-qs', '-p=v', 'b'], {quiet: true, silent: true, vhost: 'v'}, ['a', 'b']],
    [['--no-quiet', '--no-headers'], {headers: false}],
    [['--url=a', '--url=b'], {url: ['a', 'b']}],
    [['-t', '5', '--vhost', '-5'], {timeout: 5, vhost: '-5'}],
    [['--vhost=--quiet', '--url=-a'], {vhost: '--quiet', url: ['-a']}],
    [['--', '-q'], {}, ['-q']],
  ] as const) {
    it(`are read from ${JSON.stringify(typed)}`, async () => {
      const Class = {args: {word: Args.string({multiple: true})}, flags: switches}
      const {argv, ...input} = toParserInput(await parseTokens(tokenize(typed), switches), Class)
      const parsed = await parse(argv, input)
      const values = {args: parsed.args, flags: withAbsentBooleans(parsed.flags, switches)}
      const absent = {quiet: false, silent: false, help: false, headers: true}
      expect(values).toMatchObject({flags: {...absent, ...flags}, args: args.length > 0 ? {word: args} : {}})
    })
  }
})

describe('a command line', () => {
  const queues = (vhost: string) =>
    management()
      .get(`/api/queues/${vhost}`)
      .query({
        columns: 'name,messages,type,state,members,online',
        disable_stats: 'true',
        enable_queue_totals: 'true',
        sort: '',
      })
      .reply(200, [{name: 'q', messages: 1}])
  const banner = (vhost: string) => `Timeout: 60.0 seconds ...\nListing queues for vhost ${vhost} ...\n`
  const rows = 'name\tmessages\nq\t1\n'

  for (const [typed, vhost, stdout] of [
    [['--vhost', 'orders', 'list_queues'], 'orders', banner('orders') + rows],
    [['-q', '--vhost=orders', 'list_queues', 'name,messages'], 'orders', rows],
    [['-p', 'orders', 'list_queues', 'name,', 'messages', '-q'], 'orders', rows],
    [['list_queues', '-p', 'x', '-p', 'orders', '-qs'], 'orders', 'q\t1\n'],
    [['list_queues', '--quiet=false', '--no-silent', '--no-table-headers'], '%2F', `${banner('/')}q\t1\n`],
    [['list_queues', '--vhost=--quiet'], '--quiet', banner('--quiet') + rows],
    [['list_queues', '-p', '-5', '-q', '--', 'name', 'messages'], '-5', rows],
  ] as const) {
    it(`may be written as ${typed.join(' ')}`, async () => {
      queues(vhost)
      expect(await run(...typed)).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  for (const typed of [
    ['-d', 'text', 'add_vhost', 'v'],
    ['-d=text', 'add_vhost', 'v'],
    ['add_vhost', '--description', 'text', 'v'],
    ['add_vhost', 'v', '--description=text'],
  ]) {
    it(`creates the vhost v with the description text, written as ${typed.join(' ')}`, async () => {
      management().get('/api/vhosts/v').query({disable_stats: 'true'}).reply(404, notFound)
      management()
        .post('/api/definitions', /"name":"v","description":"text"/)
        .reply(204)
      management().get('/api/vhosts/v').query({disable_stats: 'true'}).reply(200, {name: 'v'})
      expect(await run(...typed)).toEqual({exitCode: 0, stdout: 'Adding vhost "v" ...\n', stderr: ''})
    })
  }

  it("treats the value of a command's option as the command if it comes first", async () => {
    const {exitCode, stderr} = await run('--description', 'text', 'add_vhost', 'v')
    expect(exitCode).toBe(64)
    expect(stderr).toMatch(/^Write --description after the command\./)
  })

  it('may have arguments that look like options after --', async () => {
    management().put('/api/permissions/%2F/-q', {configure: '--', write: '-5', read: ''}).reply(201)
    const outcome = await run('set_permissions', '--', '-q', '--', '-5', '')
    expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('that is invalid causes an error that lists all unknown tokens in order', async () => {
    const {exitCode, stdout, stderr} = await run('list_queues', '-t', 'abc', '--bogus=1', '-qx', 'v', '--vhost')
    expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
    expect(stderr).toMatch(
      /^Error: invalid value for -t: abc \(expected an integer\); unknown option --bogus; unknown option -x; --vhost needs a value\nUsage: rmqctl list_queues /,
    )
  })
})
