import {beforeEach, describe, expect, it} from 'vitest'
import {clock} from '../../../../src/lib/clock.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const running = ['rabbitmq_management', 'rabbitmq_management_agent']
/** The node's statistics, which it refreshes every five seconds. The last sample stays. */
let samples: Array<{enabled: string[]; running: string[]}>

beforeEach(() => {
  useFakeClock()
  samples = [{enabled: ['rabbitmq_management'], running}]
  const startMs = clock.now()
  const broker = new FakeBroker()
  broker.on(/^GET \/config/, () => [401, {error: 'not_authorised', reason: 'Not administrator user'}])
  broker.on(/^GET \/nodes\/./, () => {
    const index = Math.floor((clock.now() - startMs) / 5000)
    const sample = samples[index] ?? samples.at(-1)
    const applications = sample?.running.map((name) => ({name, version: '4.3.6'}))
    return [
      200,
      {name: 'rabbit@one', running: true, uptime: 1e6 + index * 5000, enabled_plugins: sample?.enabled, applications},
    ]
  })
})

const runPlugins = (line: string) => run('plugins', ...line.split(' '))
const refusal = {exitCode: 69, stdout: '', stderr: expect.stringMatching(/must run rabbitmq-plugins on the node.*\n$/)}

describe('a change of plugins without --via', () => {
  it.each([
    ['enable rabbitmq_management', 'Plugin configuration unchanged.'],
    ['enable rabbitmq_management_agent', 'Plugin configuration unchanged.'],
    ['disable rabbitmq_shovel', 'Plugin configuration unchanged.'],
    ['set rabbitmq_management', 'nothing to do.'],
  ])('succeeds for %s, which changes nothing', async (line, result) => {
    expect(await runPlugins(line)).toEqual({
      exitCode: 0,
      stdout: expect.stringContaining(`...\n${result}\n`),
      stderr: '',
    })
  })

  it.each([
    'enable rabbitmq_management rabbitmq_shovel',
    'enable --all',
    'disable rabbitmq_management_agent',
    'disable --all',
    'set rabbitmq_management_agent',
    'set rabbitmq_management rabbitmq_shovel',
    'set',
  ])('fails for %s', async (line) => {
    expect(await runPlugins(line)).toEqual(refusal)
  })

  it.each(['enable rabbitmq_top', 'disable rabbitmq_top', 'set rabbitmq_management rabbitmq_top'])(
    'fails for %s if that plugin is enabled, but not running',
    async (line) => {
      samples = [{enabled: ['rabbitmq_management', 'rabbitmq_top'], running}]
      expect(await runPlugins(line)).toEqual(refusal)
    },
  )

  it('tells a dependency from a plugin that was disabled offline', async () => {
    const enabled = ['rabbitmq_shovel_management']
    samples = [{enabled, running: [...running, ...enabled, 'rabbitmq_shovel', 'rabbitmq_top']}]
    expect(await runPlugins('enable rabbitmq_shovel rabbitmq_management')).toMatchObject({exitCode: 0})
    expect(await runPlugins('enable rabbitmq_top')).toEqual(refusal)
  })

  it('fails to enable a plugin that has just been disabled', async () => {
    samples.unshift({enabled: ['rabbitmq_management', 'rabbitmq_top'], running: [...running, 'rabbitmq_top']})
    expect(await runPlugins('enable rabbitmq_top')).toEqual(refusal)
  })
})

it('runs the tool with --via, even if there is nothing to change', async () => {
  const {stdout} = await runPlugins('enable rabbitmq_management --via sudo --dry-run')
  expect(stdout).toContain('sudo rabbitmq-plugins enable rabbitmq_management')
})
