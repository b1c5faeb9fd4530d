import {describe, expect, it} from 'vitest'
import {management, mockOverview} from '../../helpers/management.ts'
import {useSettledStatistics} from '../../helpers/network.ts'
import {run} from '../../helpers/run.ts'

const libraries = ['cowboy', 'rabbitmq_amqp_client', 'rabbitmq_stream_common']
const names = ['rabbit', ...libraries, 'rabbitmq_management_agent', 'rabbitmq_shovel']
const applications = names.map((name) => ({name, version: '4.3.6', description: `What ${name} is`}))
const plugins = {running: true, enabled_plugins: ['rabbitmq_shovel', 'delayed'], applications}

function arrange() {
  mockOverview()
  const columns = 'running,uptime,enabled_plugins,applications'
  management().get('/api/nodes/rabbit%40one').query({columns}).reply(200, plugins)
}

const argv = ['plugins', 'list']
const banner = 'Listing plugins with pattern ".*" ...\n'
const legend = ` Configured: E = explicitly enabled; e = implicitly enabled
 | Status: * = running on rabbit@one
 |/
`
const rows = `[E ] delayed                   ${''}
[e*] rabbitmq_management_agent 4.3.6
[E*] rabbitmq_shovel           4.3.6
`
const member = (name: string, enabled: string, version: string) =>
  `{"enabled":"${enabled}","name":"${name}","running":${version !== ''},"running_version":"${version}","version":"${version}"}`

useSettledStatistics()

describe('plugins list', () => {
  const outputs = {
    '-e': banner + legend + rows,
    '-eq': rows,
    '-E -s': '[E ] delayed         \n[E*] rabbitmq_shovel 4.3.6\n',
    '-e -m': `${banner}delayed\nrabbitmq_management_agent\nrabbitmq_shovel\n`,
    '-e -m -q ^rabbitmq_': 'rabbitmq_management_agent\nrabbitmq_shovel\n',
    '-e -q nothing': '',
    '-e --formatter json': `{"format":"normal","plugins":[${member('delayed', 'enabled', '')},${member('rabbitmq_management_agent', 'implicit', '4.3.6')},${member('rabbitmq_shovel', 'enabled', '4.3.6')}],"status":"running"}\n`,
    '-E -m --formatter json shovel': '{"format":"minimal","plugins":[{"name":"rabbitmq_shovel"}],"status":"running"}\n',
  }
  for (const [options, stdout] of Object.entries(outputs)) {
    it(`prints enabled plugins with ${options}`, async () => {
      arrange()
      expect(await run(...argv, ...options.split(' '))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('reports that it lists only enabled plugins', async () => {
    arrange()
    const {exitCode, stdout, stderr} = await run(...argv)
    expect({exitCode, stdout}).toEqual({exitCode: 0, stdout: banner + legend + rows})
    expect(stderr).toBe('Warning: the management API does not list disabled plugins; only enabled ones are shown.\n')
  })

  it('prints descriptions, and empty dependencies', async () => {
    arrange()
    expect(await run(...argv, '-q', '-v', '-E', 'shovel')).toEqual({
      exitCode: 0,
      stdout:
        '[E*] rabbitmq_shovel\n     Version:     \t4.3.6\n     Dependencies:\t\n     Description: \tWhat rabbitmq_shovel is\n',
      stderr: 'Warning: the management API does not list the dependencies of plugins; they are left empty.\n',
    })
  })

  it('refuses a malformed pattern', async () => {
    mockOverview()
    const {exitCode, stdout, stderr} = await run(...argv, '(')
    expect({exitCode, stdout}).toEqual({exitCode: 65, stdout: 'Listing plugins with pattern "(" ...\n'})
    expect(stderr).toMatch(/^Error: the pattern "\(" cannot be used: .*\.\n$/)
  })

  it('refuses --verbose together with --minimal', async () => {
    const {exitCode, stderr} = await run(...argv, '-v', '-m')
    expect(exitCode).toBe(65)
    expect(stderr).toContain('Error: Bad argument: Cannot set both verbose and minimal\n')
  })
})
