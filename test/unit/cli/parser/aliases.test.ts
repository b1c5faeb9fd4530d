import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, describe, expect, it} from 'vitest'

import {splitAlias} from '../../../../src/cli/parser/aliases.ts'
import {management, mockOverview} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'
import {runVia} from '../../../helpers/via.ts'

mockNetwork()

const directory = mkdtempSync(join(tmpdir(), 'aliases-'))
const file = join(directory, 'aliases')
writeFileSync(
  file,
  `lq = list_queues --dry-run -t 7
 two words  =  list_queues   --dry-run
in_vhost = list_queues --dry-run -p inside
twice = list_users --dry-run
twice = list_vhosts --dry-run
list_users = list_vhosts --dry-run
nested = lq
sa = stop_app -n rabbit@mq2
log = log_tail
lu = list_users
aw = await list_users
option_first = -q list_queues
unclosed = list_queues "a
nothing =
mk = add_user bob
trouble = check_alarms --dry-run
__proto__ = list_vhosts --dry-run
`,
)
afterAll(() => rmSync(directory, {recursive: true}))

const aliased = (...argv: string[]) => runAs('rabbitmqctl', {RABBITMQ_CLI_ALIASES_FILE: file}, ...argv)
const listing = (vhost: string, seconds = '60.0') =>
  `Timeout: ${seconds} seconds ...\nListing queues for vhost ${vhost} ...\n`

describe('the tokens of an alias', () => {
  for (const [text, argv] of [
    ['', []],
    ['  a   b ', ['a', 'b']],
    ['a \t b', ['a', 'b']],
    ['a\tb', ['a\tb']],
    ['"a b" c', ['a b', 'c']],
    [`'a "b' c`, ['a "b', 'c']],
    [String.raw`"a\"b" 'it\'s'`, ['a"b', "it's"]],
    [String.raw`g\ h \"x \'y`, ['g h', '"x', "'y"]],
    [String.raw`"a\ b" "a\'b"`, ['a\\ b', "a\\'b"]],
    [String.raw`i\j "i\\j" k\\ l`, ['i\\j', 'i\\\\j', 'k\\ l']],
    ['m"n o"p', ['mn op']],
    ['a "" b', ['a', '', 'b']],
    ['a ""', ['a']],
  ] as [string, string[]][]) {
    it(`are ${JSON.stringify(argv)} for ${text || 'nothing'}`, () => expect(splitAlias(text)).toEqual(argv))
  }

  for (const text of ['"a', "a 'b", String.raw`"a\"`]) {
    it(`cannot be parsed with an unterminated quote: ${text}`, () => expect(splitAlias(text)).toBeUndefined())
  }
})

describe('an alias', () => {
  for (const [argv, stdout] of [
    [['lq'], listing('/', '7.0')],
    [['two words'], listing('/')],
    [['lq', '-p', 'v'], listing('v', '7.0')],
    [['in_vhost', '-p', 'behind'], listing('behind')],
    [['-p', 'before', 'in_vhost'], listing('before')],
    [['-p', 'before', 'in_vhost', '--', 'name'], listing('before')],
    [['-q', 'lq'], ''],
    [['twice'], 'Listing vhosts ...\n'],
    [['list_users', '--dry-run'], 'Listing users ...\n'],
    [['__proto__'], 'Listing vhosts ...\n'],
  ] as [string[], string][]) {
    it(`is replaced by its expansion: ${argv.join(' ')}`, async () => {
      expect(await aliased(...argv)).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('runs its command on the node if needed', async () => {
    const runViaEcho = (...argv: string[]) => runVia(['--aliases-file', file, ...argv], {RMQCTL_VIA: 'echo'})
    expect(await runViaEcho('sa')).toEqual({
      exitCode: 0,
      stdout: 'rabbitmqctl stop_app --node rabbit@mq2\n',
      stderr: '',
    })
    expect((await runViaEcho('diagnostics', 'log', '-N', '5')).stdout).toBe(
      'rabbitmq-diagnostics log_tail --number 5\n',
    )
  })

  it.each(['await lu', 'aw'])('works in await, and may stand for await: %s', async (line) => {
    management()
      .get('/api/users')
      .query(true)
      .reply(200, [{name: 'guest', tags: ''}])
    const outcome = await run('--aliases-file', file, ...line.split(' '))
    expect(outcome).toMatchObject({exitCode: 0, stdout: expect.stringContaining('guest')})
  })

  it('comes from --aliases-file before the environment', async () => {
    const env = {RABBITMQ_CLI_ALIASES_FILE: join(directory, 'missing')}
    const outcome = await runAs('rabbitmqctl', env, '--aliases-file', file, 'lq')
    expect(outcome).toEqual({exitCode: 0, stdout: listing('/', '7.0'), stderr: ''})
  })

  it('expands to a command of the topic that was typed', async () => {
    mockOverview()
    const stdout = 'Asking node rabbit@one to report any local resource alarms ...\n'
    expect(await run('--aliases-file', file, 'diagnostics', 'trouble')).toEqual({exitCode: 0, stdout, stderr: ''})
    expect((await run('--aliases-file', file, 'trouble')).exitCode).toBe(64)
  })

  for (const name of ['nested', 'option_first', 'nothing', 'unknown', 'toString']) {
    it(`cannot replace a command: ${name}`, async () => {
      const {exitCode, stdout, stderr} = await aliased(name)
      expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
      expect(stderr).toContain(`Command '${name}' not found`)
    })
  }

  it('is refused if it has an unterminated quote', async () => {
    const stderr = `Error: The alias unclosed in ${file} has an unterminated quote.\n`
    expect(await aliased('unclosed')).toEqual({exitCode: 78, stdout: '', stderr})
  })

  it('is shown as it was typed, without passwords', async () => {
    const {exitCode, stderr} = await aliased('mk', 'hunter2', '--nope')
    expect(exitCode).toBe(64)
    expect(stderr).toContain('Invalid options for this command:\n****\nArguments given:\n\tmk **** ****\n')
    expect(stderr).not.toContain('hunter2')
  })

  it('is not looked up, and no file read, if a command has the name', async () => {
    const outcome = await run('--aliases-file', join(directory, 'missing'), 'list_users', '--dry-run')
    expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
  })

  for (const [description, path, code] of [
    ['is missing', join(directory, 'missing'), 'enoent'],
    ['is a directory', directory, 'eisdir'],
  ] as const) {
    it(`is unknown if its file ${description}, and the error reports it`, async () => {
      const {exitCode, stderr} = await run('--aliases-file', path, 'lq')
      expect(exitCode).toBe(64)
      expect(stderr).toContain(`Error reading aliases file ${path}: ${code}\nCommand 'lq' not found.`)
    })
  }
})
