import {expect, it, onTestFinished, vi} from 'vitest'

import {createContext} from '../../../src/output/context.ts'
import {Io} from '../../../src/output/io.ts'
import type {Activity} from '../../../src/output/progress.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {FakeBroker} from '../../helpers/fake_broker.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {runAs} from '../../helpers/run.ts'

mockNetwork()

const waiting: Activity = {kind: 'wait', describe: () => 'Waiting for the broker.'}

/** Runs concurrent activities for some seconds, and returns what is written to stderr until a minute later. */
async function log(activities: Activity[], seconds: number, options: Parameters<typeof createContext>[0] = {}) {
  useFakeClock()
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => write.mockRestore())
  const {io} = createContext(options)
  const tasks = activities.map((activity) => io.withProgress(activity, async () => {}))
  // The tasks cannot end before the next `await`.
  vi.advanceTimersByTime(seconds * 1000)
  await Promise.all(tasks)
  vi.advanceTimersByTime(60_000)
  return write.mock.calls.map(([text]) => text)
}

it('logs a long wait after 5 seconds and then every 30, once for concurrent waits', async () => {
  expect(await log([waiting, waiting], 70)).toEqual(
    [5, 35, 65].map((seconds) => `Waiting for the broker (${seconds} s)\n`),
  )
})

it('logs a new reason without that delay', async () => {
  const reasons = ['first', 'first', '', 'second']
  expect(await log([{kind: 'wait', describe: () => reasons.shift() ?? ''}], 20)).toEqual([
    'first (5 s)\n',
    'second (20 s)\n',
  ])
})

it.each<[string, Activity, number, object]>([
  ['a short wait', waiting, 4, {}],
  ['work', {...waiting, kind: 'work'}, 70, {}],
  ['a wait in compatibility mode', waiting, 70, {isCompatibilityMode: true}],
  ['a wait in quiet mode', waiting, 70, {isQuiet: true}],
])('does not log %s', async (_, activity, seconds, options) => {
  expect(await log([activity], seconds, options)).toEqual([])
})

// `run` removes these lines from its result.
it.each([
  ['rmqctl', [], ['Waiting: 1 of 2 nodes running (5 s)\n']],
  ['rmqctl', ['-q'], []],
  ['rabbitmqctl', [], []],
])('logs the wait of %s %j as %j', async (program, args, lines) => {
  useFakeClock()
  new FakeBroker().on(/^GET \/nodes/, () => [200, [{name: 'rabbit@one', running: true}]])
  const notify = vi.spyOn(Io.prototype, 'notify')
  onTestFinished(() => notify.mockRestore())
  expect(await runAs(program, {}, 'await_online_nodes', '2', '-t', '8', ...args)).toMatchObject({exitCode: 70})
  expect(notify.mock.calls.flat().filter((text) => text.startsWith('Waiting'))).toEqual(lines)
})
