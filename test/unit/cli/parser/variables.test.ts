import {dirname} from 'node:path'

import {describe, expect, it} from 'vitest'

import {connectionFlags, generalFlags, yesFlag} from '../../../../src/cli/parser/flags.ts'
import {flagsWithoutVariable} from '../../../../src/cli/parser/variables.ts'
import {settingKeys} from '../../../../src/config/layers.ts'
import {pages} from '../../../helpers/pages.ts'
import {runProcess, runShared} from '../../../helpers/process.ts'
import {startStubBroker, writeTemporaryFile} from '../../../helpers/stub_broker.ts'
import {writeRecorder} from '../../../helpers/via.ts'

/** Runs a command line against a stub broker. */
async function run(
  line: string,
  variables: NodeJS.ProcessEnv,
  stdin = '',
  start: typeof runShared | typeof runProcess = runShared,
) {
  const {env, writes, requests} = await startStubBroker({
    'GET /users': [{name: 'app', tags: []}],
    'GET /queues/%2F/q': {name: 'q'},
  })
  const outcome = await start(line.split(' '), {env: {...env, ...variables}, stdin})
  return {...outcome, requests, writes: writes().map(({route}) => route)}
}

const dry = {RMQCTL_DRY_RUN: '1'}
const admin = '--script-name rabbitmqadmin'

describe('RMQCTL_DRY_RUN', () => {
  it.each([
    ['purge_queue q', 0],
    ['purge_queue q --no-dry-run', 0],
    ['--script-name rabbitmqctl purge_queue q', 0],
    ['delete_user --match app --yes', 0],
    ['--profile eu --profile us --yes purge_queue q', 0],
    ['batch -', 0],
    [`${admin} -V / purge queue name=q`, 1],
  ])('prevents the change of %s', async (line, exitCode) => {
    expect((await run(line, {RMQCTL_DRY_RUN: 'false'}, 'purge_queue q')).writes).not.toEqual([])
    expect(await run(line, dry, 'purge_queue q')).toMatchObject({exitCode, writes: []})
  })

  it('explains why nothing happens, except in compatibility mode', async () => {
    expect((await run('delete_queue q', dry)).stderr).toBe(
      'Note: this is a dry run, because RMQCTL_DRY_RUN is set.\nDry run: nothing was changed.\n',
    )
    expect((await run('--script-name rabbitmqctl delete_queue q', dry)).stderr).toBe('')
  })

  it.skipIf(process.platform === 'win32').each(['reset', 'delete_queue q --via-always'])(
    "reaches the node's CLI tool in compatibility mode, and otherwise does not run it: %s",
    async (line) => {
      const RMQCTL_VIA = writeRecorder(dirname(writeTemporaryFile('empty', '')))
      const {stdout} = await run(`--script-name rabbitmqctl ${line}`, {...dry, RMQCTL_VIA}, '', runProcess)
      expect(JSON.parse(stdout).argv).toContain('--dry-run')
      const preview = await run(`${line} --no-dry-run`, {...dry, RMQCTL_VIA}, '', runProcess)
      expect(preview.stdout).toBe(`${RMQCTL_VIA} rabbitmqctl ${line.replace(' --via-always', '')}\n`)
    },
  )

  it('lets lists, checks and help run', async () => {
    expect((await run('list_vhosts -s', dry)).stdout).toBe('/\n')
    expect((await run(`${admin} list vhosts name`, dry)).stdout).toContain('| / ')
    expect((await run('diagnostics check_alarms --url http://127.0.0.1:1', dry)).exitCode).toBe(69)
    expect((await run('help options', dry)).stdout).toContain('--dry-run')
  })

  it('skips a change that prints a list', async () => {
    expect(await run('queues shrink rabbit@two', dry)).toMatchObject({
      writes: [],
      stderr: expect.stringMatching(/^Note: this is a dry run/),
    })
  })

  it.each([
    ['purge_queue q', 78],
    ['--script-name rabbitmqctl purge_queue q', 78],
    [`${admin} purge queue name=q`, 1],
  ])('is an error if its value is invalid: %s', async (line, exitCode) => {
    const stderr = expect.stringContaining('RMQCTL_DRY_RUN must be 1 or true, or 0 or false.')
    expect(await run(line, {RMQCTL_DRY_RUN: 'maybe'})).toMatchObject({exitCode, stderr, requests: []})
  })
})

describe('the variable of each global option', () => {
  const options = Object.keys({...generalFlags, ...connectionFlags, ...yesFlag})
  const absent: readonly string[] = flagsWithoutVariable
  const others: Record<string, string> = {node: 'RABBITMQ_NODENAME', 'aliases-file': 'RABBITMQ_CLI_ALIASES_FILE'}
  const variableOf = (option: string) => others[option] ?? `RMQCTL_${option.toUpperCase().replaceAll('-', '_')}`

  /** A value that makes a difference to `config show`, where `1` does not. */
  const values: Record<string, string> = {
    url: 'https://other',
    'endpoint-order': 'random',
    node: 'rabbit@one',
    proxy: 'http://proxy:3128',
    config: '/nonexistent',
  }
  const lines: Record<string, string> = {'dry-run': 'stop_app --via echo', 'aliases-file': 'backlog'}

  it.each(options.filter((option) => !absent.includes(option)))('works: --%s', async (option) => {
    const args = (lines[option] ?? 'config show').split(' ')
    const value = values[option] ?? '1'
    const base = {
      RMQCTL_URL: 'https://mq',
      ...(option === 'key' && {RMQCTL_CERT: 'cert.pem'}),
      ...(option.startsWith('kube-') && {RMQCTL_KUBERNETES: 'prod/mq'}),
    }
    const start = args.includes('--via') ? runProcess : runShared
    const without = await start(args, {env: base})
    const withVariable = await start(args, {env: {...base, [variableOf(option)]: value}})
    expect(withVariable.stdout + withVariable.stderr).not.toBe(without.stdout + without.stderr)
    expect(withVariable.stderr).not.toContain('is ignored')
    expect(pages['docs/reference/configuration.md']).toContain(`\`${variableOf(option)}\``)
  })

  it.each(absent)('is documented as absent, and not silently ignored: --%s', async (option) => {
    const row = pages['docs/reference/configuration.md']
      ?.split('\n')
      .find((line) => line.split('|')[1]?.includes(`\`--${option}\``))
    expect(row?.split('|')[2]?.trim()).toMatch(/^(none)?$/)
    expect(settingKeys).not.toContain(option.replaceAll('-', '_'))
    expect((await runShared(['config', 'path'], {env: {[variableOf(option)]: '1'}})).stderr).toContain(
      variableOf(option),
    )
  })

  it('help options names those that are absent', async () => {
    const {stdout} = await runShared(['help', 'options'])
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain(
      `Command line only: ${absent.map((name) => `--${name}`).join(', ')},`,
    )
  })

  it('RMQCTL_VHOST applies with several profiles', async () => {
    const {requests} = await run('--profile eu --profile us --yes purge_queue q', {RMQCTL_VHOST: 'staging'})
    const routes = requests.map(({route}) => route).join()
    expect(routes).toContain('/queues/staging/q')
    expect(routes).not.toContain('/queues/%2F')
  })
})

describe('consent', () => {
  it('does not come from a variable', async () => {
    const outcome = await run('--profile eu --profile us purge_queue q', {RMQCTL_YES: '1', RMQCTL_ALLOW_DATA_LOSS: '1'})
    expect(outcome).toMatchObject({exitCode: 2, writes: []})
    expect(outcome.stderr).toContain('RMQCTL_ALLOW_DATA_LOSS is ignored')
  })

  it.each(['yes', 'allow_data_loss', 'dry_run'])('does not come from a profile: %s', async (key) => {
    const RMQCTL_CONFIG = writeTemporaryFile('config.toml', `[default]\n${key} = true\n`)
    expect(await run('purge_queue --match q', {RMQCTL_CONFIG})).toMatchObject({exitCode: 78, writes: []})
  })

  it.each(['purge_queue --match q --yes', 'convert_queues --allow-data-loss'])(
    'does not come from an alias: %s',
    async (line) => {
      const RABBITMQ_CLI_ALIASES_FILE = writeTemporaryFile('aliases', `tidy = ${line}\n`)
      const stderr = expect.stringContaining('must be on the command line')
      expect(await run('tidy', {RABBITMQ_CLI_ALIASES_FILE})).toMatchObject({exitCode: 78, stderr, requests: []})
    },
  )
})
