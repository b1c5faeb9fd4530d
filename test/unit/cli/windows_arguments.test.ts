import {dirname, join} from 'node:path'
import {describe, expect, it} from 'vitest'

import {fillTemplate} from '../../../src/config/via_template.ts'
import {shellJoin} from '../../../src/lib/shell_quote.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {simulateWindows} from '../../helpers/platform.ts'
import {run, runAs} from '../../helpers/run.ts'
import {writeTemporaryFile} from '../../helpers/stub_broker.ts'

mockNetwork()
simulateWindows()

describe('single quotes that cmd has not removed', () => {
  it.each([
    "set_permissions app '.*' '.*' '.*'",
    "add_user app 'my s3cret'",
    "add_user app ''",
    "add_vhost a --description='b'",
  ])('are refused: %s', async (line) => {
    const stderr = expect.stringContaining('argument 3 is in single quotes')
    expect(await run(...line.split(' '))).toEqual({exitCode: 64, stdout: '', stderr})
  })

  it.each(["-- 'a'", "it's", "'a"])('are not assumed in %s', async (line) => {
    expect(await run('add_vhost', '--dry-run', ...line.split(' '))).toMatchObject({exitCode: 0})
  })

  it('only cause a warning in compatibility mode', async () => {
    const {stdout, stderr} = await runAs('rabbitmqctl', {}, 'set_global_parameter', "'a'", '{')
    expect(stdout).toContain(`"'a'"`)
    expect(stderr).toMatch(/^Warning: argument 2 is in single quotes/)
  })
})

describe('a printed command line', () => {
  it.each([
    ['rabbit@mq', 'rabbit@mq'],
    ['@a,b', '"@a,b"'],
    ['^(a\\.b|c)$', '"^(a\\.b|c)$"'],
    ['{"a":"b&c"}', '"{""a"":""b&c""}"'],
    ["$(it's)", "'$(it''s)'"],
    ['%PATH%', "'%PATH%'"],
    ['$(calc)&calc', '"<cannot be quoted>"'],
  ])('has %s as %s', (arg, quoted) => expect(shellJoin([arg])).toBe(quoted))

  it('has double quotes in the help', async () => {
    expect((await run('help', 'set_permissions')).stdout).toContain('".*"')
  })
})

it('quotes {command} for the POSIX shell of the node', () => {
  expect(fillTemplate(['ssh', '{command}'], {node: '', host: ''}, ['a b'])).toEqual(['ssh', "'a b'"])
})

it('expands wildcards in the names of definitions files', async () => {
  const directory = dirname(writeTemporaryFile('Shop.YAML', 'vhosts: [{name: shop}]'))
  expect(await run('validate', join(directory, '*.yaml'))).toMatchObject({exitCode: 0})
  expect(await run('validate', join(directory, '*.json'))).toMatchObject({exitCode: 65})
})
