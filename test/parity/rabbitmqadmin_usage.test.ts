// @versions main

import {spawnSync} from 'node:child_process'
import {mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'

import {describe, expect, it} from 'vitest'
import {broker} from '../helpers/live/shared_broker.ts'
import {
  compareOutcomes,
  type RabbitmqadminCase,
  runRabbitmqadmin,
  runRmqctlAsRabbitmqadmin,
  workDirectory,
} from './rabbitmqadmin_script.ts'

const {managementPort: port} = broker

const home = join(workDirectory, 'home')
mkdirSync(home, {recursive: true})
const configuration = (name: string, text: string) => {
  const path = join(home, name)
  writeFileSync(path, text)
  return path
}
configuration(
  '.rabbitmqadmin.conf',
  `[default]
hostname = 127.0.0.1
format = kvp
[quiet]
hostname: 127.0.0.1
verbose = False
format = tsv
depth = 2
[refused]
username = nobody
password = 50%%
[timed]
request_timeout = 5
[unknown]
colour = red
[broken]
password = 50%
`,
)
const v2 = configuration('version2.conf', '[default]\nhostname = "127.0.0.1"\n')
const invalid = configuration('invalid.conf', 'no section\n')
const uri = `http://guest:guest@127.0.0.1:${port}`
const homeOptions = {env: {HOME: home}}
const list = ['list', 'users', 'name']

const commandLines = [
  [],
  ['nonsense'],
  ['list'],
  ['list', 'nonsense'],
  ['show'],
  ['show', 'queues'],
  ['declare'],
  ['declare', 'nonsense'],
  ['declare', 'queue'],
  ['declare', 'queue', 'name'],
  ['declare', 'queue', 'name='],
  ['declare', 'queue', 'name=a', 'colour=red'],
  ['declare', 'queue', 'name=a', 'vhost=b'],
  ['declare', 'queue', 'name=a', 'arguments={'],
  ['declare', 'exchange', 'name=a'],
  ['declare', 'user', 'name=a', 'tags='],
  ['declare', 'binding', 'source=', 'destination=b'],
  ['declare', 'binding', 'source=amq.topic', 'destination=b', 'destination_type=x'],
  ['delete'],
  ['delete', 'nonsense'],
  ['delete', 'binding', 'source=a', 'destination=b'],
  ['delete', 'vhost', 'name='],
  ['close', 'queue', 'name=a'],
  ['purge', 'exchange', 'name=a'],
  ['publish', 'payload=a'],
  ['publish', 'routing_key=a', 'exchange=', 'payload=b'],
  ['publish', 'routing_key=a', 'payload=b', 'properties='],
  ['get'],
  ['get', 'queue=a', 'requeue=true'],
  ['export'],
  ['export', 'a', 'b'],
  ['export', '/nonexistent/file'],
  ['import'],
  ['import', '/nonexistent/file'],
  ['help', 'nonsense'],
  ['help', 'config', 'subcommands'],
  ['-x'],
  ['-qx', ...list],
  ['--nonsense', ...list],
  ['--nonsense=1', ...list],
  ['--ss', ...list],
  ['--quiet=1', ...list],
  ['--host'],
  ['-t', 'soon', ...list],
  ['--request-timeout=1.5', ...list],
  ['-f'],
  ['-f', 'nonsense', ...list],
  ['-d', 'deep', 'list', 'exchanges'],
  ['--config', '/nonexistent', ...list],
  ['-N', 'nonsense', ...list],
  ['-p', 'wrong', ...list],
  ['-u', 'nobody', ...list],
  ['-u', '', ...list],
  ['--user', 'guest', '--pass=guest', ...list],
  ['-q', ...list, '-ftsv'],
  [...list, '--', '-ftsv'],
  ['--', ...list],
  ['-H', 'nowhere', '-H', 'localhost', ...list],
  ['-H', '127.0.0.1', '-t', '5', ...list],
  ['--path-prefix', '', ...list],
  ['-U', uri, ...list],
  ['-U', `http://127.0.0.1:${port}`, '-u', 'nobody', ...list],
  ['--base-uri', `${uri}/`, '-H', 'nowhere', '-P', '1', ...list],
]

const files: RabbitmqadminCase[] = [
  {args: list, ...homeOptions},
  {args: ['-f', 'table', ...list], ...homeOptions},
  {args: ['-N', 'quiet', ...list], ...homeOptions},
  {args: ['--node=quiet', 'list', 'permissions'], ...homeOptions},
  {args: ['-N', 'refused', ...list], ...homeOptions},
  {args: ['-N', 'refused', '-u', 'guest', '-p', 'guest', ...list], ...homeOptions},
  {args: ['-N', 'nonsense', ...list], ...homeOptions},
  {args: ['-N', 'unknown', ...list], ...homeOptions},
  {args: ['-N', 'broken', ...list], ...homeOptions},
  {args: ['-c', invalid, ...list]},
  {args: ['-c', join(home, '.rabbitmqadmin.conf'), '-N', 'quiet', ...list]},
  {
    args: ['-N', 'timed', ...list],
    ...homeOptions,
    differs: {
      reason: 'rabbitmqadmin cannot read request_timeout from its configuration file',
      exitCode: 0,
      stdout: /^\| guest +\|$/m,
      stderr: /^$/,
    },
  },
  {
    args: ['-c', v2, ...list],
    differs: {
      reason: 'rabbitmqadmin treats quotes as part of the host name',
      stderr: /is written for version 2 of rabbitmqadmin/,
    },
  },
]

describe('rabbitmqadmin input', () => {
  compareOutcomes(broker, [...commandLines.map((args) => ({args})), ...files])
})

/** Runs the bash completion of a script for the last argument. */
function complete(script: string, argv: string[]) {
  const file = join(workDirectory, 'completion')
  writeFileSync(file, script)
  const line = `source "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _rabbitmqadmin; printf '%s\\n' "\${COMPREPLY[@]}"`
  const {stdout} = spawnSync('bash', ['-c', line, file, 'rabbitmqadmin', ...argv], {encoding: 'utf8'})
  return stdout.split('\n').filter(Boolean)
}

describe('rabbitmqadmin help', () => {
  it('--bash-completion', async () => {
    const line = {args: ['--bash-completion']}
    const [actual, expected] = [await runRmqctlAsRabbitmqadmin(broker, line), await runRabbitmqadmin(broker, line)]
    expect(actual).toMatchObject({exitCode: expected.exitCode, stderr: ''})
    for (const argv of [
      ['list', 'ex'],
      ['declare', 'po'],
      ['delete', ''],
      ['purge', ''],
      ['help', ''],
      ['-f', 'p'],
      ['pu'],
    ]) {
      const found = complete(expected.stdout, argv)
      expect(found, argv.join(' ')).not.toEqual([])
      expect(complete(actual.stdout, argv), argv.join(' ')).toEqual(
        expect.arrayContaining(found.filter((arg) => !arg.startsWith('-'))),
      )
    }
  })

  it('help subcommands', async () => {
    const line = {args: ['help', 'subcommands']}
    const [actual, expected] = [await runRmqctlAsRabbitmqadmin(broker, line), await runRabbitmqadmin(broker, line)]
    const commandsIn = (text: string) => text.split('\n').filter((each) => /^ +\w.*(=\.\.\.|[\]>])$/.test(each))
    const expectedResult = commandsIn(expected.stdout).map((each) =>
      each.replace('[tracing=...]', '[tracing=... default_queue_type=...]'),
    )
    expect(expectedResult.length).toBeGreaterThan(30)
    expect(commandsIn(actual.stdout)).toEqual(expectedResult.map((each) => `  ${each.trim()}`))
    expect(actual.exitCode).toBe(expected.exitCode)
  })

  it.each([['--help'], ['-h'], ['help']])('%s', async (arg) => {
    const [actual, expected] = [
      await runRmqctlAsRabbitmqadmin(broker, {args: [arg]}),
      await runRabbitmqadmin(broker, {args: [arg]}),
    ]
    const optionsIn = (text: string) => text.match(/^--[a-z-]+/gm)?.sort()
    expect(optionsIn(actual.stdout)).toEqual(optionsIn(expected.stdout))
    expect(actual.exitCode).toBe(expected.exitCode)
  })
})
