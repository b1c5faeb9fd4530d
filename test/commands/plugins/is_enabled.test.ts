import {describe, expect, it} from 'vitest'
import {useFakeClock} from '../../helpers/clock.ts'
import {management, mockOverview} from '../../helpers/management.ts'
import {useSettledStatistics} from '../../helpers/network.ts'
import {run} from '../../helpers/run.ts'

const getNode = (node = 'rabbit%40one') =>
  management().get(`/api/nodes/${node}`).query({columns: 'running,uptime,enabled_plugins,applications'})
const applications = ['rabbit', 'kernel', 'cowboy', 'rabbitmq_shovel', 'rabbitmq_management_agent'].map((name) => ({
  name,
  version: '4.3.6',
  description: name,
}))
const plugins = {running: true, enabled_plugins: ['rabbitmq_shovel', 'rabbitmq_top'], applications}
const list = 'Enabled plugins and dependencies: cowboy, rabbitmq_management_agent, rabbitmq_shovel'
const args = (...names: string[]) => ['plugins', 'is_enabled', ...names]

useSettledStatistics()

describe('plugins is_enabled', () => {
  for (const [options, stdout] of Object.entries({
    '': 'Asking node rabbit@one if plugin rabbitmq_shovel is enabled...\nPlugin rabbitmq_shovel is enabled on node rabbit@one\n',
    '-s --online': 'Plugin rabbitmq_shovel is enabled on node rabbit@one\n',
    '--formatter json': '{"message":"Plugin rabbitmq_shovel is enabled on node rabbit@one","result":"ok"}\n',
  })) {
    it(`reports that a plugin is enabled, with ${options || 'no option'}`, async () => {
      mockOverview()
      getNode().reply(200, plugins)
      const argv = [...args('rabbitmq_shovel'), ...options.split(' ').filter(Boolean)]
      expect(await run(...argv)).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('counts the dependencies of a plugin as enabled', async () => {
    mockOverview()
    getNode().reply(200, plugins)
    const stdout = 'Plugins cowboy, rabbitmq_management_agent are enabled on node rabbit@one\n'
    expect(await run(...args('-q', 'cowboy', 'rabbitmq_management_agent'))).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  for (const name of ['kernel', 'rabbit', 'nope', 'rabbitmq_top']) {
    it(`reports that ${name} is not enabled: not a plugin, not installed or not running`, async () => {
      mockOverview()
      getNode().reply(200, plugins)
      const stderr = `Error:\nPlugin ${name} is not enabled on node rabbit@one. ${list}\n`
      expect(await run(...args('-q', name, 'rabbitmq_shovel'))).toEqual({exitCode: 69, stdout: '', stderr})
    })
  }

  for (const [version, expectedText] of [
    ['4.0.5', ', cowlib, '],
    ['4.1.0', ', '],
  ] as const) {
    it(`counts cowlib as a plugin up to 4.0: ${version}`, async () => {
      mockOverview(version)
      const cowlib = {name: 'cowlib', version: '2.13.0', description: 'cowlib'}
      getNode().reply(200, {...plugins, applications: [...applications, cowlib]})
      const {exitCode, stderr} = await run(...args('-q', 'nope'))
      expect(exitCode).toBe(69)
      expect(stderr).toContain(`Enabled plugins and dependencies: cowboy${expectedText}rabbitmq_management_agent`)
    })
  }

  it('prints the result for several plugins as JSON, in lower case as rabbitmq-plugins does', async () => {
    mockOverview()
    getNode().reply(200, plugins)
    const stderr = `{"message":"Plugins x, ä y are not enabled on node rabbit@one. ${list}","result":"error"}\n`
    expect(await run(...args('X', 'Ä y', '--formatter', 'json'))).toEqual({exitCode: 69, stdout: '', stderr})
  })

  it('queries the node given by -n', async () => {
    mockOverview()
    const nodes = [{name: 'rabbit@two', running: true}]
    management().get('/api/nodes').query({columns: 'name,running', disable_stats: 'true'}).reply(200, nodes)
    getNode('rabbit%40two').reply(200, plugins)
    const argv = args('-q', 'cowboy', '--url', 'http://localhost:15672', '-n', 'rabbit@two')
    expect(await run(...argv)).toMatchObject({exitCode: 0, stdout: 'Plugin cowboy is enabled on node rabbit@two\n'})
  })

  it('waits for the statistics of a node that has just started', async () => {
    useFakeClock()
    mockOverview()
    getNode().reply(200, {running: true})
    getNode().reply(200, {...plugins, applications: applications.slice(0, 2)})
    getNode().reply(200, plugins)
    expect(await run(...args('-q', 'cowboy'))).toMatchObject({exitCode: 0})
  })

  it('fails if the node does not list its plugins', async () => {
    mockOverview()
    getNode().reply(200, {running: false})
    const stderr = 'Error: node rabbit@one does not report its plugins: check that it is running.\n'
    expect(await run(...args('-q', 'cowboy'))).toEqual({exitCode: 69, stdout: '', stderr})
  })

  it('refuses --offline', async () => {
    const stderr = 'Error: the management API cannot read the enabled plugins file: omit --offline.\n'
    expect(await run(...args('cowboy', '--offline'))).toEqual({exitCode: 69, stdout: '', stderr})
  })

  for (const [options, message] of [
    [['--online', '--offline'], 'Cannot set both online and offline'],
    [['--no-online'], 'Cannot set online and offline to false'],
  ] as const) {
    it(`refuses ${options.join(' ')}`, async () => {
      const {exitCode, stderr} = await run(...args('cowboy', ...options))
      expect(exitCode).toBe(65)
      expect(stderr).toContain(`Error: Bad argument: ${message}\n`)
    })
  }

  it('exits with 77 for a user without the monitoring tag', async () => {
    mockOverview()
    getNode().reply(401, {error: 'not_authorised', reason: 'Not monitor user'})
    expect(await run(...args('-q', 'cowboy'))).toMatchObject({exitCode: 77, stdout: ''})
  })
})
