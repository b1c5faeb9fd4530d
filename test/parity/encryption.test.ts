// @versions main 3.12.13

import {execFile} from 'node:child_process'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {promisify, stripVTControlCharacters} from 'node:util'

import {afterAll, describe, expect, inject, it} from 'vitest'

import {parseTerm} from '../../src/lib/erlang/parse.ts'
import type {Atom} from '../../src/lib/erlang/term.ts'
import type {CommandOutcome} from '../helpers/broker/index.ts'
import {compareOutcomes, type ParityCase} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {
  createToolLink,
  normalizeKeyOrder,
  normalizeStderr,
  recordDifference,
  runRabbitmqctl,
  runRmqctl,
} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'
import {mainBundle} from '../helpers/paths.ts'

const version = inject('version')
const isOld = version === '3.10.8'
/** 4.0 added commands for rabbitmq.conf, and changed the banners and errors of the others. */
const hasConfValues = isVersionAtLeast('4.0')

/** Runs many command lines in one process of rmqctl, with all algorithms that OpenSSL calls legacy. */
async function runWithLegacyProvider(lines: string[][]): Promise<string[]> {
  const script = `const {main} = await import(${JSON.stringify(mainBundle)})
    for (const line of JSON.parse(process.argv[1])) process.stdout.write('\\0' + (await main(line, {program: 'rabbitmqctl'})) + '\\0')`
  const args = ['--openssl-legacy-provider', '--input-type=module', '-e', script, JSON.stringify(lines)]
  const {stdout} = await promisify(execFile)(process.execPath, args)
  const parts = stdout.split('\0')
  return lines.map((_, index) => `${parts[2 * index]}${parts[2 * index + 1]}`)
}

const namesIn = (list: string) => (parseTerm(list) as Atom[]).map(({name}) => name)

async function listedByBoth(command: string) {
  const [output] = (await runWithLegacyProvider([['-q', command]])) as [string]
  const all = namesIn((await runRabbitmqctl(broker, ['-q', command])).stdout)
  const supported = namesIn(output.replace(/0$/, ''))
  return {all, supported}
}

/** Expects that each tool can decrypt what the other has encrypted. */
async function expectExchange(cases: ReadonlyArray<readonly [value: string, options: string[]]>) {
  const rabbitmqctlValues: string[] = []
  for (const [value, options] of cases) {
    const {stdout} = await runRabbitmqctl(broker, ['-q', 'encode', value, 'pä hunter2', ...options])
    rabbitmqctlValues.push(stdout.trim())
  }
  const expected = cases.map(([value, options]) => `${[value, ...options].join(' ')}`)
  const decoding = cases.map(([, options], index) => [
    '-q',
    'decode',
    rabbitmqctlValues[index] ?? '',
    'pä hunter2',
    ...options,
  ])
  const encoding = cases.map(([value, options]) => ['-q', 'encode', value, 'pä hunter2', ...options])
  const outcomes = await runWithLegacyProvider([...decoding, ...encoding])
  const decoded = outcomes.slice(0, cases.length)
  expect(cases.map(([, options], index) => [decoded[index]?.replace(/\n0$/, ''), ...options].join(' '))).toEqual(
    expected,
  )
  const back: string[] = []
  for (const [index, [, options]] of cases.entries()) {
    const encrypted = outcomes[cases.length + index]?.replace(/\n0$/, '') ?? ''
    const {stdout} = await runRabbitmqctl(broker, ['-q', 'decode', encrypted, 'pä hunter2', ...options])
    back.push([stdout.trim(), ...options].join(' '))
  }
  expect(back).toEqual(expected)
}

describe('each tool decrypts what the other has encrypted', {timeout: 300_000}, () => {
  it('for each cipher that both list', async () => {
    const {all, supported} = await listedByBoth('list_ciphers')
    const both = all.filter((name) => supported.includes(name))
    expect(both, 'every algorithm of rabbitmqctl').toEqual(all)
    await expectExchange(both.map((cipher) => ['<<"bunny">>', ['--cipher', cipher]]))
  })

  it('for each hash that both list, except those without a fixed length', async () => {
    const {all, supported} = await listedByBoth('list_hashes')
    const both = all.filter((name) => supported.includes(name))
    expect(both, 'every algorithm of rabbitmqctl').toEqual(all)
    const usable = both.filter((name) => !name.startsWith('shake'))
    const options = (hash: string) => ['--hash', hash, '--cipher', 'aes_256_cbc', '--iterations', '3']
    await expectExchange(usable.map((hash) => ['<<"bunny">>', options(hash)]))
  })

  it('for terms of every kind', async () => {
    const terms = [
      ...['foo', "'A b'", '"text"', '<<>>', '<<"bytes">>', '<<"ä">>', '<<0,255>>', '[]', '{}', '#{}'],
      ...['0', '255', '-1', '123456', '-98765432109876543210', '1.5', '1.0e-7', 'true', '[1,2,300]'],
      '[{a,[{b,<<"c">>}]},{d,#{e => "f"}}]',
    ]
    await expectExchange(terms.map((term) => [term, ['--iterations', '1000']]))
  })

  it.runIf(hasConfValues)('for values of rabbitmq.conf', async () => {
    const {stdout: rabbitmqctlOutcome} = await runRabbitmqctl(broker, ['-q', 'encrypt_conf_value', '"bunny"', 'pw'])
    expect(rabbitmqctlOutcome).toMatch(/^encrypted:[\w+/=]+\n$/)
    for (const value of [rabbitmqctlOutcome.trim(), JSON.stringify(rabbitmqctlOutcome.trim())])
      expect(await runRmqctl(broker, ['-q', 'decrypt_conf_value', value, 'pw'])).toMatchObject({stdout: '"bunny"\n'})
    const {stdout: supported} = await runRmqctl(broker, ['-q', 'encrypt_conf_value', '"bunny"', 'pw'])
    const back = await runRabbitmqctl(broker, ['-q', 'decrypt_conf_value', JSON.stringify(supported.trim()), 'pw'])
    expect(back).toMatchObject({stdout: '"bunny"\n', exitCode: 0})
  })
})

describe('lists', () => {
  // The list of ciphers is complete from 4.x on, that of hashes from a later version on.
  const hasSame = {list_ciphers: isVersionAtLeast('4.0'), list_hashes: isVersionAtLeast('4.3')}
  for (const [command, isSame] of Object.entries(hasSame).filter(([command]) => !isOld || command === 'list_hashes')) {
    it(`${command} prints the names of the newest version`, async () => {
      const [output] = (await runWithLegacyProvider([[command]])) as [string]
      // The order is different in an Erlang runtime that has run other commands.
      const rabbitmqctlOutcome = await runRabbitmqctl(broker, [command], {stdin: ''})
      if (isSame) return expect(output).toBe(`${rabbitmqctlOutcome.stdout}0`)
      recordDifference('ciphers and hashes follow the latest version')
      const [banner, ...list] = rabbitmqctlOutcome.stdout.split('\n')
      expect(output.startsWith(`${banner}\n`)).toBe(true)
      const all = namesIn(list.join('\n'))
      const supported = namesIn(output.replace(/^.*\n/, '').replace(/0$/, ''))
      expect(supported.filter((name) => all.includes(name))).toEqual(all)
      expect(supported).not.toEqual(all)
    })
  }
})

const base64 = 'w6MeeAv4Iyv8L0bNL6Vr2JmJQB6Bk4ngxMIZS+6rOODgWGebM93OBNjB80/DHw+1'
const withoutNode = (text: string) => text.replace(/"node":"[^"]*"/, '"node":""')
const quiet = (args: string[]): ParityCase => ({args: ['-q', ...args]})

/** Values that cannot be processed. The versions from 4.x on also print a stack trace. */
const failing = {
  encode: [
    ['Foo', 'pw'],
    ['', 'pw'],
    ['{a,', 'pw'],
    ['Foo', 'pw', '--formatter', 'json'],
  ],
  decode: [
    [`<<"${base64}">>`, 'wrong'],
    [`<<"${base64.slice(1)}">>`, 'pw'],
    [`{encrypted, <<"${base64}">>}`, 'pw', '--cipher', 'aes_256_cbc', '--hash', 'sha512', '--iterations', '10'],
    ['{encrypted, <<"not base 64 !!!">>}', 'pw'],
    ['{plaintext, <<"x">>}', 'pw'],
    [` <<"${base64}">> . `, 'pw'],
    ['foo', 'pw'],
    ['foo', 'pw', '--formatter', 'json'],
  ],
}

const named = Object.entries(failing).map(
  ([command, lines]) => [command, lines.map((each) => ['-q', command, ...each])] as const,
)

/** The tools differ only on stdout for every command that fails, so one test covers all. */
function describeTraces() {
  const printsTraces = !isVersionAtLeast('4.3.7')
  for (const [command, each] of named) {
    it(`${command} prints no stack trace for a value that it cannot process`, async () => {
      if (printsTraces) recordDifference('rabbitmqctl prints a stack trace on stdout')
      for (const args of each) {
        const [rmqctlOutcome, rabbitmqctlOutcome] = [await runRmqctl(broker, args), await runRabbitmqctl(broker, args)]
        expect(rabbitmqctlOutcome.stdout, args.join(' ')).toMatch(
          printsTraces ? /\{RabbitMQCtl, :maybe_run_command, 3,/ : /^$/,
        )
        expect(rmqctlOutcome, args.join(' ')).toEqual({
          ...rabbitmqctlOutcome,
          stdout: '',
          stderr: normalizeStderr(rabbitmqctlOutcome.stderr),
        })
      }
    })
  }
}

/** Invalid options, or one argument too many, after a value and a passphrase. */
const badOptions = [
  ['--cipher', 'nope'],
  ['--hash', 'nope'],
  ['--cipher', 'nope', '--hash', 'nope', '--iterations', '0'],
  ['--iterations', '0'],
  ['--iterations', '-1'],
  ['--iterations', 'x'],
]

/** The tools differ only in how they echo an invalid command line with a secret, so one test covers all. */
function describeMasks() {
  for (const command of ['encode', 'decode']) {
    it(`${command} prints neither value nor passphrase in errors`, async () => {
      recordDifference('rmqctl omits secrets from errors')
      for (const args of [
        [command, 'foo', 'pw', 'c'],
        ...badOptions.map((extra) => [command, 'foo', 'pw', ...extra]),
      ]) {
        const [rmqctlOutcome, rabbitmqctlOutcome] = [await runRmqctl(broker, args), await runRabbitmqctl(broker, args)]
        const given = `Arguments given:\n\t${args.join(' ')}\n`
        expect(normalizeStderr(rabbitmqctlOutcome.stderr)).toContain(given)
        const shown = given.replace(/(?<=\s)(foo|pw|c)(?=\s)/g, '****')
        expect(rmqctlOutcome, args.join(' ')).toEqual({
          ...rabbitmqctlOutcome,
          stderr: normalizeStderr(rabbitmqctlOutcome.stderr).replace(given, shown),
        })
      }
    })
  }
}

describe('encode and decode', () => {
  compareOutcomes(broker, [
    quiet(['decode', `{encrypted, <<"${base64}">>}`, 'pw']),
    quiet(['decode', `{encrypted,"${base64}"}`, 'pw']),
    quiet(['decode', `<<"${base64.slice(0, 20)}\n ${base64.slice(20)}">>`, 'pw']),
    {args: ['-q', 'decode', `<<"${base64}">>`, 'pw', '--formatter', 'json'], normalize: withoutNode},
    ...['string', 'table', 'erlang'].map((format) => quiet(['decode', `<<"${base64}">>`, 'pw', '--formatter', format])),
    quiet(['decode', `<<"${base64}">>`, 'pw', '--cipher', 'aes_128_cbc', '--hash', 'sha256', '--iterations', '1']),
    quiet(['decode', `<<"${base64}">>`, '--', 'pw']),
    {args: ['decode', `<<"${base64}">>`, 'pw', '-s']},
    {
      args: ['decode', `<<"${base64}">>`, 'pw'],
      differs: {
        reason: 'banners follow newer versions',
        on: ['3.10.8', '3.12.13', '3.13.7'],
        stdout: 'Decrypting an advanced.config (Erlang term) value...\n<<"guest">>\n',
      },
    },
    ...(hasConfValues ? [] : named.flatMap(([, lines]) => lines.map((args): ParityCase => ({args})))),
    {args: ['decode']},
    {args: ['decode', '--iterations', '0']},
    // Without other arguments there are no secrets to echo, and stdin is not read before the options are checked.
    ...[...badOptions, ['--cipher'], ['--iterations', '1.5'], ['--cipher', '', '--hash', '']].map((options) => ({
      args: ['encode', ...options],
    })),
    {args: ['encode', '--iterations', '0'], stdin: 'foo\npw\n'},
    {args: ['list_ciphers', 'x']},
    {args: ['list_hashes', 'x']},
  ])
  // rabbitmqctl 3.12.13 never reads stdin if the first argument is an option.
  if (version !== '3.12.13')
    compareOutcomes(broker, [
      {args: ['-q', 'decode', `<<"${base64}">>`], stdin: 'pw\n'},
      {args: ['-q', 'decode', `{encrypted, <<"${base64}">>}`], stdin: '  pw \t\nmore\n'},
      ...[['encode', 'foo'], ['encode']].flatMap((args): ParityCase[] => [
        {args: ['-q', ...args], stdin: ''},
        ...(hasConfValues ? [{args, stdin: ''}] : []),
      ]),
      {args: ['-q', 'encode'], stdin: 'foo\npw\n', normalize: (text) => text.replace(/<<"[\w+/=]{64}">>/, '<<...>>')},
    ])
  if (hasConfValues) describeTraces()
  describeMasks()
})

describe.runIf(hasConfValues)('values of rabbitmq.conf', () => {
  const value = (text: string) => text.replace(/[\w+/=]{64}/, '...')
  compareOutcomes(broker, [
    {args: ['encrypt_conf_value', '"bunny"', 'pw'], normalize: value},
    {
      args: ['encrypt_conf_value', '"bunny"', 'pw', '--formatter', 'json'],
      normalize: (text) => value(withoutNode(text)),
    },
    {args: ['encrypt_conf_value', '"bunny"', 'pw', '--formatter', 'erlang'], normalize: value},
    {args: ['decrypt_conf_value', `"encrypted:${base64}"`, 'pw']},
    {args: ['decrypt_conf_value', `"encrypted:${base64}"`, 'pw', '--formatter', 'string']},
    {args: ['decrypt_conf_value']},
    {args: ['decrypt_conf_value', '--cipher', 'nope']},
    ...badOptions.map((options) => ({args: ['encrypt_conf_value', ...options]})),
  ])
})

describe('erlang_cookie_sources', () => {
  const home = mkdtempSync(join(tmpdir(), 'rmqctl-cookie-'))
  writeFileSync(join(home, '.erlang.cookie'), 'ABCDEFGHIJKLMNOPQRST', {mode: 0o400})
  afterAll(() => rmSync(home, {recursive: true}))
  const env = {HOME: home, USER: 'alice'}

  async function fromBoth(format: string[]) {
    const args = ['erlang_cookie_sources', ...format]
    const rabbitmqctlOutcome = await runRabbitmqctl(broker, args, {tool: 'rabbitmq-diagnostics', env})
    const supported = await runRmqctl(broker, args, {link: createToolLink('rabbitmq-diagnostics'), env})
    if (!isVersionAtLeast('4.4') && !format.includes('json')) {
      recordDifference('the last heading follows 4.4')
      const plain = stripVTControlCharacters(rabbitmqctlOutcome.stdout)
      expect(plain).toContain('Env variable  (Deprecated)\n')
      rabbitmqctlOutcome.stdout = plain.replace('  (Deprecated)', '')
    }
    return [supported, rabbitmqctlOutcome].map((outcome) => ({
      ...outcome,
      stdout: normalizeKeyOrder(outcome.stdout),
    })) as [CommandOutcome, CommandOutcome]
  }

  const [texts, json] = [
    [[], ['-q'], ['-s']],
    ['--formatter', 'json'],
  ]
  for (const format of isOld ? [json] : [...texts, json]) {
    it(['erlang_cookie_sources', ...format].join(' '), async () => {
      const [supported, rabbitmqctlOutcome] = await fromBoth(format)
      expect(supported).toEqual(rabbitmqctlOutcome)
    })
  }

  it.runIf(isOld)('prints headings as 4.x does', async () => {
    recordDifference('headings follow 4.x')
    for (const format of texts) {
      const [supported, rabbitmqctlOutcome] = await fromBoth(format)
      const plain = stripVTControlCharacters(rabbitmqctlOutcome.stdout).replace(
        /^(Cookie File|Cookie CLI Switch|Env .*)\n\n/gm,
        '$1\n',
      )
      expect(plain).not.toBe(rabbitmqctlOutcome.stdout)
      expect(supported).toEqual({...rabbitmqctlOutcome, stdout: plain})
    }
  })
})
