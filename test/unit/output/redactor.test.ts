import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'

import {TermMap} from '../../../src/lib/erlang/term.ts'
import {Redactor} from '../../../src/output/redactor.ts'
import {createTestContext} from '../../helpers/context.ts'
import {runShared} from '../../helpers/process.ts'
import {startStubBroker, writeTemporaryFile} from '../../helpers/stub_broker.ts'

let secrets: Redactor
beforeEach(() => {
  secrets = new Redactor()
})

describe('a registered secret', () => {
  for (const [notation, shown] of Object.entries({
    'as it is': 'a"b\'c d',
    'in JSON': 'a\\"b\'c d',
    'in JSON within JSON': 'a\\\\\\"b\'c d',
    'in a URL': "a%22b'c%20d",
    'in a word for a shell': "a\"b'\\''c d",
  }))
    it(`is replaced ${notation}`, () => {
      secrets.add('a"b\'c d', '${env:X}')
      expect(secrets.text(`<${shown}> ${shown}`)).toBe('<${env:X}> ${env:X}')
    })

  it('is replaced as a whole, if another one is a part of it', () => {
    secrets.add('orders', 'ORDERS')
    secrets.add('orders-eu', 'BOTH')
    expect(secrets.text('orders-eu orders-us xorders')).toBe('BOTH ORDERS-us xORDERS')
  })

  it('has at least four characters', () => {
    secrets.add('abc')
    expect(secrets.text('abc')).toBe('abc')
  })

  it('is also found if it is wrapped, or written as character codes', () => {
    secrets.add('abcdefgh!')
    expect(secrets.isQuotedIn('<<"abcd"\n  "efgh!">>')).toBe(true)
    expect(secrets.isQuotedIn('<<97,98,99,100,\n 101,102,103,104,33>>')).toBe(true)
    expect(secrets.isQuotedIn('abcdefg')).toBe(false)
  })

  it.each([
    ['an error', 'errorVerbatim', 'stderr'],
    ['a note', 'notify', 'stderr'],
    ['a banner', 'log', 'stdout'],
    ['a result', 'print', 'stdout'],
  ] as const)('is redacted in %s', (_, method, stream) => {
    const written = vi.spyOn(process[stream], 'write').mockReturnValue(true)
    onTestFinished(() => written.mockRestore())
    const {io} = createTestContext()
    io.redactor.add('hunter2')
    io[method]('the broker refused "hunter2"')
    expect(
      written.mock.calls
        .map(([text]) => text)
        .join('')
        .trimEnd(),
    ).toBe('the broker refused "****"')
  })

  it('is forgotten when another command line begins', () => {
    createTestContext().io.redactor.add('abcd')
    expect(createTestContext().io.redactor.text('abcd')).toBe('abcd')
  })
})

describe('the secrets of a definitions file', () => {
  const withPassword = () => writeTemporaryFile('users.yaml', "users: [{name: app, password: '${env:PW}', tags: []}]")
  const empty = {'GET /users': [], 'GET /user-limits': []}

  it.each([[[]], [['--formatter', 'json']]])('do not alter the export of a later line of a batch %j', async (extra) => {
    const queues = [{name: 'billing.invoices', vhost: '/', arguments: {}}]
    const {env} = await startStubBroker({'GET /definitions': {queues}, 'GET /vhosts': []})
    const stdin = `validate ${withPassword()}\nexport_definitions -`
    const args = ['batch', '-', '--parallel', '1', ...extra]
    const {exitCode, stdout} = await runShared(args, {env: {...env, PW: 'billing'}, stdin})
    expect({exitCode, stdout}).toEqual({exitCode: 0, stdout: expect.stringContaining('billing.invoices')})
  })

  it.each(['change', 'create', 'user', 'action'])('do not alter keys and keywords: %s', async (PW) => {
    const {env} = await startStubBroker(empty)
    const diff = async (...args: string[]) =>
      (await runShared(['diff', withPassword(), '--formatter', ...args], {env: {...env, PW}})).stdout
    const plan = {changes: [{action: 'create', kind: 'user', name: 'app'}]}
    expect(JSON.parse(await diff('json'))).toMatchObject(plan)
    expect(JSON.parse(await diff('json', '--profile', 'eu', '--profile', 'us'))).toMatchObject([
      {result: plan},
      {result: plan},
    ])
    expect(await diff('csv')).toMatch(/^"?action"?,.*\n"?create"?,"?user/s)
  })

  it.each([
    'diff FILE',
    'diff FILE --formatter json',
    'diff FILE --formatter csv',
    'diff FILE --formatter json --profile eu --profile us',
    'apply FILE --dry-run --trace-http',
    'batch -',
    'batch - --formatter json',
    'batch - --trace-http',
  ])('are redacted by %s', async (line) => {
    const {env} = await startStubBroker(empty)
    const file = writeTemporaryFile('users.yaml', "users: [{name: 'app-${env:PW}', password: bunny, tags: []}]")
    const args = line.replace('FILE', file).split(' ')
    const {stdout, stderr} = await runShared(args, {env: {...env, PW: 's3cret'}, stdin: `apply ${file}`})
    expect(stdout).toContain('app-${env:PW}')
    expect(stdout + stderr).not.toContain('s3cret')
  })
})

it('redacts an argument that has the name of a keyword field', () => {
  const redactor = new Redactor()
  redactor.add('create')
  const toChange = (argument: string) =>
    new TermMap([
      ['action', 'create'],
      ['arguments', new TermMap([['action', argument]])],
    ])
  expect(redactor.term(toChange('create'))).toEqual(toChange('****'))
})
