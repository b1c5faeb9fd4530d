import {dirname} from 'node:path'
import {describe, expect, it} from 'vitest'

import {management, mockOverview} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run, runAs} from '../../helpers/run.ts'
import {manifest} from '../../helpers/sources.ts'
import {writeTemporaryFile} from '../../helpers/stub_broker.ts'

mockNetwork()

const toArgument = (content: string | Buffer) => `@${writeTemporaryFile('value.json', content)}`
const upstream = {uri: 'amqp://app:s3cret@mq'}
const setGlobal = ['set_global_parameter', 'p']

/** The arguments whose description mentions JSON, and that are not the name of a file. */
const jsonArguments = Object.values(manifest.commands).flatMap(({id, args}) =>
  Object.values(args)
    .filter(({name, description = '', multiple}) => description.includes('JSON') && !multiple && !/^file/.test(name))
    .map(({name, description}) => ({id, name, description, names: Object.keys(args)})),
)

it('finds the arguments that are JSON', () => expect(jsonArguments.length).toBeGreaterThanOrEqual(6))

describe.each(jsonArguments)('<$name> of $id', ({id, name, description, names}) => {
  const runWith = (value: string) =>
    run(...id.split(':'), '--dry-run', ...names.map((each) => (each === name ? value : 'x')))

  it('is read from a file, as documented in its help', async () => {
    expect(description).toContain('@FILE')
    const stderr = 'Error: The file missing.json does not exist.\n'
    expect(await runWith('@missing.json')).toEqual({exitCode: 65, stdout: '', stderr})
  })

  it('is refused if a key has two values, at any depth', async () => {
    const stderr = expect.stringMatching(/1:15: the key "b" is duplicated\.\n$/)
    expect(await runWith('{"a":[{"b":9,"b":1}]}')).toMatchObject({exitCode: 69, stderr})
    expect(await runWith(toArgument('{"a":[{"b":9,"b":1}]}'))).toMatchObject({exitCode: 65, stderr})
    expect(await runWith('{"b":1,"b":1,"a":{"b":9}}')).toMatchObject({exitCode: 0})
  })

  it('is not printed if it comes from a file', async () => {
    const {exitCode, stdout, stderr} = await runWith(toArgument('{"confidential":1}'))
    expect(exitCode).toBe(0)
    expect(stdout + stderr).not.toContain('confidential')
  })
})

describe('a key with two values', () => {
  const json = '{"max-length":1000,"max-length":1}'

  it.each([
    ['4.2.5', 1000],
    ['3.10.8', 1],
  ])('is read as by rabbitmqctl %s in compatibility mode', async (version, length) => {
    for (const argument of [json, toArgument(json)]) {
      mockOverview(version)
      const api = management()
        .put('/api/global-parameters/p', {value: {'max-length': length}})
        .reply(204)
      expect(await runAs('rabbitmqctl', {}, ...setGlobal, argument)).toMatchObject({exitCode: 0})
      api.done()
    }
  })

  it('is refused in a name=value pair, and in the body of a request', async () => {
    const stderr = expect.stringContaining('the key "max-length" is duplicated')
    expect(await run('declare_queue', 'q', '--argument', `a=${json}`)).toMatchObject({exitCode: 64, stderr})
    const input = toArgument(json).slice(1)
    expect(await run('api', 'policies/a/b', '-X', 'PUT', '--input', input)).toMatchObject({exitCode: 65, stderr})
  })
})

describe('@FILE', () => {
  it('may be UTF-16 with CRLF', async () => {
    const api = management()
      .put('/api/global-parameters/p', ({value}) => value.a === 'ä\n')
      .reply(204)
    const argument = toArgument(Buffer.from('\ufeff{\r\n "a": "ä\\n"\r\n}\r\n', 'utf16le'))
    expect(await run(...setGlobal, argument)).toMatchObject({exitCode: 0})
    api.done()
  })

  it.each([
    ['\n', 'is empty'],
    ['{"password":s3cret}', 'is not valid JSON'],
    ['\0', 'not text'],
  ])('is refused with the content %j', async (content, problem) => {
    const outcome = await run(...setGlobal, toArgument(content))
    expect(outcome).toEqual({exitCode: 65, stdout: '', stderr: expect.stringContaining(problem)})
  })

  it('is not expanded in other arguments', async () => {
    const api = management().put('/api/global-parameters/%40p').reply(204)
    expect(await run('set_global_parameter', '@p', '1')).toMatchObject({exitCode: 0})
    api.done()
  })

  it.each(['@missing.json', '@-'])('stops a batch before its first line if it is %s', async (argument) => {
    const batch = writeTemporaryFile('batch', `add_vhost a\nset_global_parameter p ${argument}\n`)
    const stderr = expect.stringContaining('nothing was run: line 2')
    expect(await run('batch', batch)).toMatchObject({exitCode: 64, stderr})
  })

  it('is shown without its secrets by a dry run of --via', async () => {
    const via = ['--via', 'env', '--via-always', '--via-secrets-in-argv']
    const outcome = await run('--dry-run', ...via, ...setGlobal, toArgument(JSON.stringify(upstream)))
    expect(outcome).toMatchObject({exitCode: 0, stdout: expect.stringContaining('@mq')})
  })

  it("is passed to the node's tool as JSON, unless it has a secret", async () => {
    const via = [...setGlobal, '--via', 'env', '--via-always']
    const {stdout} = await run('--dry-run', ...via, toArgument('[1,\n  2]\n'))
    expect(stdout).toMatch(/set_global_parameter --quiet p .\[1, 2\]/)
    const stderr = expect.stringContaining('contains a secret')
    expect(await run(...via, toArgument(JSON.stringify(upstream)))).toMatchObject({exitCode: 64, stderr})
  })

  it('is completed', async () => {
    const argument = toArgument('1')
    expect((await run('__complete', ...setGlobal, argument.slice(0, -6))).stdout).toBe(`${argument}\n:4\n`)
    expect((await run('__complete', ...setGlobal, dirname(argument))).stdout).toBe(`${dirname(argument)}/\n:6\n`)
  })

  it('is advised for JSON that has lost its quotes', async () => {
    expect((await run(...setGlobal, '{a:b}')).stderr).toMatch(/the shell may have removed.*"@FILE"/)
  })
})
