import {readFileSync} from 'node:fs'

import * as fc from 'fast-check'
import {expect, it} from 'vitest'

import {globalFlags as flags} from '../../../../src/cli/parser/flags.ts'
import type {ManifestEntry} from '../../../../src/cli/parser/manifest_entry.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {notFound} from '../../../helpers/management.ts'
import {arbitraryName} from '../../../helpers/names.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {defaultServer} from '../../../helpers/nock_bridge.ts'
import {runAs} from '../../../helpers/run.ts'
import {manifest} from '../../../helpers/sources.ts'

mockNetwork()

const globals = Object.fromEntries(Object.entries(flags).map(([name, {char, type}]) => [name, {name, char, type}]))
const read = (file: string) => readFileSync(new URL(`../../../../${file}`, import.meta.url), 'utf8')

/** These commands write files, look up hosts, wait, or read other command lines. */
const excluded =
  /^(batch|doctor|dump|export_definitions|config:(add|edit|remove)|await_.*|.*:(resolve_hostname|check_port_connectivity|await_.*))$/
const entries = Object.values(manifest.commands).filter(({id}) => !excluded.test(id))

/** These options start a program, choose a socket or a file, or end the command early. */
const excludedOptions = [
  'via',
  'via-always',
  'proxy',
  'url',
  'config',
  'aliases-file',
  'profile',
  'script-name',
  'undo-file',
  'help',
]

/** An argument cannot contain NUL. */
const hostile = arbitraryName.map((name) => name.replaceAll('\0', ''))
const known = fc.oneof(
  fc.constantFrom(
    '',
    '-',
    '--',
    '0',
    '1',
    '-1',
    '1.5',
    '99999999999999999999',
    'd1',
    '1MiB',
    'true',
    'none',
    'all',
    'some',
  ),
  fc.constantFrom(
    'name',
    'guest',
    '/',
    'rabbit@one',
    'rabbitmq-queues',
    'classic',
    'shovel',
    'max-connections',
    'sha256',
  ),
  fc.constantFrom('{}', '[]', '{"a":1}', 'null', '[', '.*', 'nosuch.pem', 'json', 'me', 'even'),
)
const arg = fc.oneof({weight: 2, arbitrary: known}, {weight: 1, arbitrary: hostile})
/** Commands that read directories would read the whole disk. */
const file = arg.filter((name) => !/^\/+$/.test(name))

/** Valid values for some options, so that the command gets past its first check. */
const validValues: Record<string, fc.Arbitrary<string>> = {
  formatter: fc.constantFrom('table', 'pretty_table', 'json', 'json_stream', 'csv', 'erlang', 'string', 'yaml'),
  timeout: fc.constantFrom('0', '1', '60'),
  file,
}

type Option = Pick<ManifestEntry['flags'][string], 'name' | 'char' | 'type'>

const fit = ({name, char, type}: Option) =>
  fc
    .tuple(fc.boolean(), validValues[name] ?? arg)
    .map(([isShort, value]) => [isShort && char ? `-${char}` : `--${name}`, ...(type === 'boolean' ? [] : [value])])

const invalid = ({name, type}: Option) =>
  fc.constantFrom(
    [`--${name}=x`],
    [`--no-${name}`],
    [`--${name}`],
    type === 'boolean' ? [`--${name}`, 'x'] : [`-${name}`],
  )

const anyOf = (options: Option[]) => {
  const option = fc.constantFrom(...options)
  return fc.oneof({weight: 15, arbitrary: option.chain(fit)}, {weight: 1, arbitrary: option.chain(invalid)})
}

/** Makes a command line with options and arguments that may be valid. */
function lineOf({id, aliases, args, flags}: ManifestEntry) {
  const options = Object.values({...globals, ...flags} as Record<string, Option>)
  const chosen = anyOf(options.filter(({name}) => !excludedOptions.includes(name)))
  const count = Object.keys(args).length
  const counts = fc.oneof({weight: 9, arbitrary: fc.constant(count)}, {weight: 1, arbitrary: fc.nat({max: count + 1})})
  return fc
    .tuple(
      fc.constantFrom(id, ...aliases),
      fc.array(chosen, {maxLength: 2}),
      counts.chain((length) => fc.array('file' in args ? file : arg, {minLength: length, maxLength: length})),
      fc.array(chosen, {maxLength: 1}),
    )
    .map(([name, before, argv, after]) => [...before.flat(), ...name.split(':'), ...argv, ...after.flat()])
}

const line = fc.oneof(
  {weight: 9, arbitrary: fc.constantFrom(...entries).chain(lineOf)},
  {weight: 1, arbitrary: fc.array(arg, {maxLength: 4})},
)

const responses = [[404, notFound], [200, []], [200, {}], [204], [401, {error: 'not_authorized'}]] as const
const response = fc.constantFrom(...responses)

const documented = [...read('docs/reference/command-line.md').matchAll(/^\| (\d+) \|/gm)].map(([, code]) =>
  Number(code),
)

it('no command line causes a stack trace, an internal error or an undocumented exit code', async () => {
  useFakeClock()
  const assertCleanExit = async (argv: string[], given: (typeof responses)[number]) => {
    defaultServer.respond = () => [...given]
    const {exitCode, stdout, stderr} = await runAs('rmqctl', {RMQCTL_TIMEOUT: '1'}, ...argv)
    expect(documented).toContain(exitCode)
    expect(stderr).not.toMatch(/this is a bug in|^ +at .*:\d+:\d+/m)
    expect(stdout).not.toMatch(/^ +at .*:\d+:\d+/m)
    if (exitCode !== 0) expect(stderr).not.toBe('')
  }
  await fc.assert(fc.property(line, response, assertCleanExit), {seed: 1, numRuns: 500, endOnFailure: true})
}, 120_000)
