// @versions 3.10.8 4.0.5 4.2.5 4.3

import {describe, expect, inject, it} from 'vitest'

import {startBroker} from '../helpers/broker/index.ts'
import {compareOutcomes, type ParityCase} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink, runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'

const tool = 'rabbitmq-plugins'
const json = ['--formatter', 'json']
const run = (...args: string[]) => runRmqctl(broker, args, {link: createToolLink(tool)})

const cases = (all: Omit<ParityCase, 'tool'>[]): ParityCase[] => all.map((each) => ({tool, ...each}))

describe('side by side: plugins', () => {
  compareOutcomes(
    broker,
    cases([
      {args: ['list', '-e']},
      {args: ['list', '-e', '-q']},
      {args: ['list', '--enabled', '-s']},
      {args: ['list', '-E', '^rabbitmq_shovel']},
      {args: ['list', '-m', '-E']},
      {args: ['list', '-em', 'management$']},
      {args: ['list', '-e', 'ä/b "c"']},
      {args: ['list', '-E', 'nothing', '-m']},
      {args: ['list', '-e', 'nothing', '-q']},
      {args: ['list', '-e', 'x', '--dry-run']},
      {args: ['list', '-v', '-m']},
      {args: ['list', 'a', 'b']},
      {
        args: ['list', '-E', '-v', 'shovel$', '-q'],
        differs: {
          reason: 'the API does not expose plugin dependencies',
          stdout:
            /^\[E\*\] rabbitmq_shovel\n {5}Version: {5}\t\d+\.\d+\.\d+\n {5}Dependencies:\t\n {5}Description: \tData Shovel for RabbitMQ\n$/,
        },
      },
      {args: ['is_enabled', 'rabbitmq_shovel']},
      {args: ['is_enabled', 'rabbitmq_shovel', 'rabbitmq_web_dispatch', 'cowboy']},
      {args: ['is_enabled', 'rabbitmq_shovel', '-q']},
      {args: ['is_enabled', 'rabbitmq_shovel', '-s', '--online']},
      {args: ['is_enabled', 'rabbitmq_shovel', ...json]},
      {args: ['is_enabled', 'rabbitmq_shovel', '--formatter', 'erlang']},
      {args: ['is_enabled', 'rabbitmq_mqtt']},
      {args: ['is_enabled', 'rabbitmq_shovel', 'nope', 'ä/b "C"']},
      {args: ['is_enabled', 'nope', '-s']},
      {args: ['is_enabled', 'nope', ...json]},
      {args: ['is_enabled', 'kernel', 'rabbit']},
      {args: ['is_enabled', 'x', '--dry-run']},
      {args: ['is_enabled', 'x', '--online', '--offline']},
      {args: ['is_enabled', 'x', '--no-online']},
      {args: ['is_enabled']},
      {args: ['is_enabled', 'rabbitmq_shovel', '-n', broker.node]},
    ]),
  )

  it('list --formatter json prints the fields of rabbitmq-plugins', async () => {
    for (const options of [['-e'], ['-E', '-m'], ['-e', '-v', 'shovel']]) {
      const args = ['list', ...options, ...json]
      const [actual, expected] = [await run(...args), await runRabbitmqctl(broker, args, {tool})]
      expect(actual.exitCode).toBe(expected.exitCode)
      expect(steady(actual.stdout)).toEqual(steady(expected.stdout))
    }
  })

  /** Removes dependencies, which the API lacks, and turns rabbitmq-plugins's lists of numbers into text. */
  function steady(stdout: string) {
    const {plugins, ...rest} = JSON.parse(stdout) as {plugins: Record<string, unknown>[]}
    const text = (value: unknown) => (Array.isArray(value) ? String.fromCharCode(...value) : value)
    const members = (plugin: Record<string, unknown>) =>
      Object.entries(plugin).map(([key, value]) => [key, key === 'dependencies' ? '' : text(value)])
    return {...rest, plugins: plugins.map((plugin) => Object.fromEntries(members(plugin)))}
  }

  it('list prints the enabled plugins from the list of rabbitmq-plugins', async () => {
    const args = ['list', '-q']
    const [actual, expected] = [await run(...args), await runRabbitmqctl(broker, args, {tool})]
    const enabled = expected.stdout.split('\n').filter((line) => !line.startsWith('[  ]'))
    const unpadded = (lines: string[]) => lines.map((line) => line.replace(/ +/g, ' '))
    expect(unpadded(actual.stdout.split('\n'))).toEqual(unpadded(enabled))
  })

  it('is_enabled --offline is refused', async () => {
    const {exitCode, stdout, stderr} = await run('is_enabled', 'rabbitmq_shovel', '--offline')
    expect({exitCode, stdout}).toEqual({exitCode: 69, stdout: ''})
    expect(stderr).toMatch(/^Error: the management API cannot read the enabled plugins file/)
  })

  // This test needs its own broker, because enabling a plugin changes the order of the listeners.
  it('list and is_enabled notice when a plugin is enabled or disabled', async () => {
    const dedicatedBroker = await startBroker({version: inject('version')})
    const runOnDedicated = (...args: string[]) => runRmqctl(dedicatedBroker, args, {link: createToolLink(tool)})
    const argv = ['is_enabled', '-s', 'rabbitmq_top']
    try {
      expect((await runOnDedicated(...argv)).exitCode).toBe(69)
      await dedicatedBroker.tool(tool, ['enable', 'rabbitmq_top'])
      await expect.poll(async () => (await runOnDedicated(...argv)).exitCode, {timeout: 60_000}).toBe(0)
      const {stdout} = await runOnDedicated('list', '-q', '-E', 'top')
      expect(stdout).toMatch(/^\[E\*\] rabbitmq_top \d/)
      await dedicatedBroker.tool(tool, ['disable', 'rabbitmq_top'])
      await expect.poll(async () => (await runOnDedicated(...argv)).exitCode, {timeout: 60_000}).toBe(69)
    } finally {
      await dedicatedBroker.stop()
    }
  })
})
