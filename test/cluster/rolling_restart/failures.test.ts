// @versions 4.2.5

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, afterEach, beforeAll, describe, expect, inject, it, onTestFinished, vi} from 'vitest'

import type {Broker} from '../../helpers/broker/index.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {RestartFixture, restartPollOptions} from '../../helpers/live/restart_fixture.ts'

// The tests are attempts at one rolling restart, so each needs those before it.
describe('a rolling restart that fails repeatedly', {timeout: 900_000}, () => {
  let fixture: RestartFixture
  let mq1: Broker
  let mq2: Broker
  let mq3: Broker

  beforeAll(async () => {
    fixture = await RestartFixture.start(inject('version'))
    ;[mq1, mq2, mq3] = fixture.nodes
    await fixture.startLoad('classic', 'quorum', 'stream')
  })
  afterEach(() => fixture.control.reset())
  afterAll(() => fixture?.close())

  const isDrained = async (node: Broker, observer: Broker): Promise<boolean> =>
    (await sendRequest(observer, 'GET', `/nodes/${node.node}`)).being_drained

  async function expectFailure(
    reason: RegExp,
    statuses: string[],
    ...[args, options]: Parameters<RestartFixture['run']>
  ) {
    const outcome = await fixture.runJson(args, {hasVia: true, ...options})
    expect(outcome, outcome.stderr).toMatchObject({exitCode: 3, report: {status: 'failed'}, statuses})
    expect(outcome.stderr).toMatch(reason)
  }

  it('does not run the command if the drain fails', async () => {
    fixture.failCommand(mq1, 'drain')
    await expectFailure(/rabbitmq-upgrade drain.* exited with 1/, ['failed', 'pending', 'pending'])
    expect(fixture.listCalls()).toEqual(['drain mq1'])
  })

  it('revives the node if the command restarts nothing', async () => {
    fixture.control.override(mq1, 'restart', () => {})
    await expectFailure(/has not restarted.* was revived/, ['failed', 'pending', 'pending'])
    expect(fixture.listCalls()).toEqual(['drain mq1', 'restart mq1', 'revive mq1'])
    expect(await isDrained(mq1, mq2)).toBe(false)
  })

  it('stops if the node does not return within --timeout', async () => {
    fixture.control.override(mq1, 'restart', () => fixture.control.perform(mq1, 'stop'))
    await expectFailure(/timed out .* is down: read its log/, ['failed', 'pending', 'pending'], ['--timeout', '60'])
    expect(fixture.listCalls().filter((call) => !call.endsWith('mq1'))).toEqual([])
  })

  it('resumes with that node down, refuses a second run meanwhile, and is killed after the next drain', async () => {
    fixture.control.override(mq2, 'drain', async (proceed) => {
      await proceed()
      await run.exited
    })
    const run = fixture.spawn([], {hasVia: true})
    onTestFinished(() => void run.kill())
    await vi.waitFor(
      () => expect(fixture.listCalls(), run.output).toEqual(['restart mq1', 'drain mq2']),
      restartPollOptions,
    )
    await expect.poll(() => isDrained(mq2, mq1)).toBe(true)
    await fixture.expectRefusal(/in progress/)
    run.kill()
    await run.exited
    expect(await isDrained(mq2, mq1)).toBe(true)
  })

  it('resumes with that node drained, and is killed while the next one is down', async () => {
    fixture.control.override(mq3, 'restart', async () => {
      await fixture.control.perform(mq3, 'stop')
      run.kill()
    })
    const run = fixture.spawn([], {hasVia: true})
    expect(await run.exited, run.output).toBeNull()
    expect(fixture.listCalls().filter((call) => call !== 'drain mq2')).toEqual([
      'restart mq2',
      'drain mq3',
      'restart mq3',
    ])
  })

  it("resumes with that node down, and outlasts the profile's timeout", async () => {
    const directory = mkdtempSync(join(tmpdir(), 'profile-'))
    onTestFinished(() => rmSync(directory, {recursive: true}))
    const config = join(directory, 'config.toml')
    writeFileSync(config, '[default]\ntimeout = 8\n', {mode: 0o600})
    const {exitCode, statuses, stderr} = await fixture.runJson(['--config', config], {hasVia: true})
    expect({exitCode, statuses}, stderr).toEqual({exitCode: 0, statuses: ['skipped', 'skipped', 'restarted']})
    expect(fixture.listCalls()).toEqual(['restart mq3'])
    expect(await fixture.listJournals()).toEqual([])
  })

  it('stops if the node returns with a version other than that of --upgrade-to', async () => {
    await expectFailure(
      /runs RabbitMQ 4.2.5 instead of 4.3/,
      ['failed', 'pending', 'pending'],
      ['--upgrade-to', '4.3'],
      {hasVia: false},
    )
    expect(fixture.listCalls()).toEqual(['restart mq1'])
  })

  it('waits for a node that goes down unexpectedly, reports it, and restarts no further node', async () => {
    fixture.control.override(mq1, 'restart', async (proceed) => {
      await proceed()
      await fixture.cluster.restart()
      await fixture.control.perform(mq3, 'stop')
    })
    const run = fixture.spawn()
    onTestFinished(() => void run.kill())
    await expect.poll(() => run.output, restartPollOptions).toMatch(new RegExp(`[Ww]aiting.*${mq3.node}`))
    expect(fixture.listCalls()).toEqual(['restart mq1'])
    fixture.failCommand(mq2)
    await fixture.control.perform(mq3, 'start')
    expect(await run.exited, run.output).toBe(3)
    expect(fixture.listCalls()).toEqual(['restart mq1', 'restart mq2'])
  })

  it('has lost no confirmed message', () => fixture.expectNoLoss())
})
