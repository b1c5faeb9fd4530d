import {join} from 'node:path'
import {beforeAll, describe, expect, inject, it} from 'vitest'
import {readCommands} from '../../scripts/manifest.ts'
import {path as encodePath} from '../../src/client/http/path.ts'
import {shellSplit} from '../../src/lib/shell_split.ts'
import {callApi} from '../helpers/broker/api.ts'
import type {CommandOutcome} from '../helpers/broker/index.ts'
import {meetsMinVersion} from '../helpers/broker/versions.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {asRmqctl, createToolLink, runRmqctl} from '../helpers/live/tools.ts'
import {type Case, type CaseContext, cases, hasDownNode} from './cases.ts'
import {drainVhost, type Fixture, messageIds, sharedVhost, startFixture} from './fixture.ts'
import {type Command, listApiCommands, prepareCase, useScratchVhost} from './prepare.ts'
import {targetVersion} from './states.ts'

const state = inject('state')
const scratchVhost = state.isStock ? '/' : undefined
const manifest = {commands: readCommands()}

let fixture: Fixture
beforeAll(async () => {
  fixture = await startFixture(state)
  return () => fixture.stop()
})

const commands = await listApiCommands()

/** The messages of an internal error, or of a response that nobody has explained. */
const unexplained =
  /returned [45]\d\d|the response from .* is invalid|unexpected JSON|not a management API|reverse proxy|no_such_user|Cannot read|\bNaN\b|\[object |^ +at /m

/** Returns a pattern for each cause for which this state may refuse a case. */
function listCauses({
  since,
  before,
  isLocal,
  plugin,
  needs = [],
}: Pick<Case, 'since' | 'before' | 'isLocal' | 'plugin' | 'needs'>): RegExp[] {
  const servingVersion = fixture.broker.version
  const oldestVersion = isLocal ? servingVersion : fixture.cluster.nodes[0].version
  const {incident, statisticsSetting} = state
  const causes = [
    since &&
      !meetsMinVersion(since, oldestVersion) &&
      `RabbitMQ ${oldestVersion} does not have .* added in \\d|[Bb]efore (RabbitMQ )?${since}`,
    before && meetsMinVersion(before, servingVersion) && `RabbitMQ ${servingVersion} (cannot|does not)`,
    plugin && state.isStock && `rabbitmq_${plugin}`,
    needs.includes('statistics') && statisticsSetting,
    needs.includes('one version') &&
      incident === 'upgraded' &&
      `different versions \\(${state.version}, ${targetVersion}\\)`,
    needs.includes('all nodes') &&
      hasDownNode(state) &&
      `is \\w+ on node ${fixture.last.node}|node ${fixture.last.node} is down`,
  ]
  return causes.flatMap((cause) => (cause ? [new RegExp(cause)] : []))
}

/**
 * Checks that a run is free of internal errors, and that it is a refusal for a true cause if there is one.
 *
 * @returns whether it was refused
 */
function expectExplained({exitCode, stdout, stderr}: CommandOutcome, causes: RegExp[]): boolean {
  expect(stderr).not.toMatch(unexplained)
  expect(stdout).not.toMatch(/\bNaN\b|\[object |(: |\t|^)undefined\b(?!,|\})/m)
  // rabbitmqctl has no exit code for a missing permission, so that of the API is accepted for any command.
  if (state.user === 'monitoring' && (exitCode === 77 || stderr.includes('The report is incomplete'))) {
    expect(stderr).toMatch(/watcher/)
    return true
  }
  if (causes.length === 0) return false
  expect(
    causes.some((cause) => cause.test(stderr)),
    `${exitCode} ${stdout}${stderr}\nnames none of ${causes}`,
  ).toBe(true)
  expect([2, 3, 69], stderr).toContain(exitCode)
  return true
}

async function runCase(command: Command, testCase: Case): Promise<void> {
  const {broker, env, last} = fixture
  const {writes} = command
  const vhost = writes ? await useScratchVhost(broker, scratchVhost) : sharedVhost
  const context: CaseContext = {broker, vhost, state, lastNode: last.node}
  const {exitCode = 0, shows = /^/, leaves, messages = {source: messageIds}} = testCase
  const causes = listCauses(testCase)
  const isSupported = listCauses({...testCase, needs: []}).length === 0
  const {argv, fill} = await prepareCase(fixture, command, isSupported ? testCase : {...testCase, setUp: []}, context)
  const definitionsBefore = writes && (await sendRequest(broker, 'GET', '/definitions'))

  const run = (...options: string[]) => runRmqctl(broker, [...argv, ...options], {...asRmqctl, env})
  const dryRun = writes && command.isExtension && (await run('--dry-run'))
  if (dryRun)
    expect(await sendRequest(broker, 'GET', '/definitions'), 'a dry run changes nothing').toEqual(definitionsBefore)
  // Some commands without a --vhost of their own are narrowed by the global one.
  if (state.isStock && !writes && !command.flags.vhost) expect((await run('-p', vhost)).stderr).not.toMatch(unexplained)

  const outcome = await run()

  // Only the response to a write tells whether the user may make it.
  if (dryRun && outcome.exitCode !== 77) expect(dryRun.exitCode, dryRun.stderr + outcome.stderr).toBe(outcome.exitCode)
  if (expectExplained(outcome, causes)) {
    if (!writes) return
    expect(await sendRequest(broker, 'GET', '/definitions'), 'a refusal changes nothing').toEqual(definitionsBefore)
    return expect(Object.values(await drainVhost(broker, vhost))).toEqual([messageIds])
  }
  const output = outcome.stdout + outcome.stderr
  expect(outcome.exitCode, output).toBe(typeof exitCode === 'number' ? exitCode : exitCode(context))
  expect(output).toMatch(shows instanceof RegExp ? shows : shows(context))
  if (leaves) {
    const {status, body} = await callApi(broker, 'GET', fill(leaves[0]))
    expect({body: status === 404 ? null : body}).toMatchObject({body: leaves[1]})
  }
  if (writes) expect(await drainVhost(broker, vhost)).toEqual(messages)
}

/** Without a case, nothing is known about the result of a command with arguments, except that it must be explained. */
async function runExample({examples: [example = '']}: Command): Promise<void> {
  const outcome = await runRmqctl(fixture.broker, shellSplit(example)?.slice(1) ?? [], {...asRmqctl, env: fixture.env})
  expectExplained(outcome, [])
  expect(outcome.exitCode, outcome.stderr).not.toBe(70)
}

const migrationSteps = {plan: [], start: [], status: [], switch: ['--all'], finish: []}

describe('a command', () => {
  for (const command of commands) {
    const {id, args} = command
    if (id.startsWith('migrate:') && id.slice('migrate:'.length) in migrationSteps) continue
    const commandCases = cases[id] ?? (Object.values(args).some(({required}) => required) ? undefined : {})
    if (!commandCases) it(`${id}, as in its first example`, () => runExample(command))
    for (const testCase of [commandCases ?? []].flat().filter(({when}) => when?.(state) ?? true))
      it(`${id} ${testCase.args ?? ''}`, () => runCase(command, testCase))
  }
})

it.runIf(hasDownNode(state))('rabbitmqadmin lists the queue of a node that is down, without a count', async () => {
  const args = ['-U', fixture.broker.url, '-V', sharedVhost, '-f', 'tsv', 'list', 'queues', 'name', 'messages']
  const {stdout} = await runRmqctl(fixture.broker, args, {link: createToolLink('rabbitmqadmin')})
  expect(stdout).toMatch(/^stranded\t$/m)
})

it(`migrate moves every message to ${targetVersion}, where the users can log in`, async () => {
  const target = await fixture.startTarget()
  const vhost = await useScratchVhost(fixture.broker, scratchVhost)
  const causes = listCauses({needs: ['statistics', 'one version']})
  const clusters = ['--config', join(fixture.directory, 'config.toml'), '--from', 'old', '--to', 'new', '-p', vhost]
  const run = (step: string, args: string[]) => runRmqctl(target, ['migrate', step, ...clusters, ...args], asRmqctl)
  for (const [step, args] of Object.entries(migrationSteps)) {
    if (step === 'finish')
      await expect.poll(async () => (await run('status', ['--formatter', 'json'])).stdout).not.toMatch(/"old":[^0]/)
    const exportBoth = () =>
      Promise.all([fixture.broker, target].map((each) => sendRequest(each, 'GET', '/definitions')))
    const definitionsBefore = await exportBoth()
    const dryRun = await run(step, [...args, '--dry-run'])
    expect(await exportBoth(), `a dry run of ${step} changes nothing`).toEqual(definitionsBefore)
    const outcome = await run(step, args)
    expect(dryRun.exitCode, `${step}: ${dryRun.stderr}`).toBe(outcome.exitCode)
    if (expectExplained(outcome, causes)) {
      expect((await callApi(target, 'GET', encodePath`/vhosts/${vhost}`)).status).toBe(404)
      return expect(await drainVhost(fixture.broker, vhost)).toEqual({source: messageIds})
    }
    expect(outcome.exitCode, `${step}: ${outcome.stdout}${outcome.stderr}`).toBe(0)
  }
  expect(await drainVhost(fixture.broker, vhost)).toEqual({})
  expect(await drainVhost(target, vhost)).toEqual({source: messageIds})
  expect((await callApi({...target, username: vhost, password: 's3cret'}, 'GET', '/whoami')).status).toBe(200)
})

it('has cases only for commands that exist', () => {
  expect(Object.keys(cases).filter((id) => !(id in manifest.commands))).toEqual([])
})

it.skipIf(state.isStock)('has lost no message of the queues that the commands only read', async () => {
  const contents = await fixture.recoverAndDrain()
  expect(contents).toEqual(contents.map(() => messageIds))
})
