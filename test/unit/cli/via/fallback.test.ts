import {beforeEach, describe, expect, it, vi} from 'vitest'
import {Connection} from '../../../../src/cli/connection/connection.ts'
import {NodeTool} from '../../../../src/cli/via/node_tool.ts'
import {MissingFromApi} from '../../../../src/lib/errors.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {useConfigFile} from '../../../helpers/config_file.ts'
import {createTestContext} from '../../../helpers/context.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {origin} from '../../../helpers/management.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {toFile} from '../../../helpers/plans.ts'
import {run, runAs, withStreams} from '../../../helpers/run.ts'
import {createSettings} from '../../../helpers/settings.ts'
import {writeTemporaryFile} from '../../../helpers/stub_broker.ts'

mockNetwork()
const config = useConfigFile()

let broker: FakeDirectory
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
})

const via = '/no/such/program'
const usesTool = async (...argv: string[]) =>
  (await run(...argv, '--via', via)).stderr.includes('there is no such program')

describe("the node's tool", () => {
  it.each([
    [503, true],
    [401, false],
    [429, false],
  ])('takes over if the API responds with %i: %s', async (status, isUsed) => {
    broker.on(/./, () => [status])
    expect(await usesTool('delete_vhost', 'old')).toBe(isUsed)
  })

  it('does not import the file of the same name on the node', async () => {
    broker.on(/./, () => [503])
    expect(await usesTool('import_definitions', toFile({}))).toBe(false)
    expect(broker.requests).not.toEqual([])
  })

  it('does not take over a line of a batch', async () => {
    broker.on(/./, () => [503])
    expect(await usesTool('batch', writeTemporaryFile('batch', 'delete_vhost old'))).toBe(false)
    expect(broker.writes).toEqual(['DELETE /vhosts/old'])
  })

  it('does not take over for one of several profiles', async () => {
    config.write(['a', 'b'].map((name) => `[${name}]\nurl = "${origin}"\nvia = "${via}"\n`).join(''))
    const argv = ['list_unresponsive_queues', '--config', config.file, '--profile', 'a']
    expect((await run(...argv)).stderr).toContain('no such program')
    expect(await run(...argv, '--profile', 'b')).toMatchObject({exitCode: 0})
    expect(await run(...argv, '--profile', 'b', '--via-always')).toMatchObject({exitCode: 78})
  })

  it('does not repeat a command that has sent a write', async () => {
    const tool = new NodeTool({context: createTestContext()}, {} as ConstructorParameters<typeof NodeTool>[1])
    const plan = vi.spyOn(tool, 'plan').mockRejectedValue(new Error('The tool was used.'))
    tool.fallbackFor = Object.assign(new Connection(createSettings(origin)), {client: connectToMock()})
    await tool.fallbackFor.client.put('/users/web', {})
    await expect(tool.takeOverAfter(new MissingFromApi('a field is missing'))).rejects.toThrow(MissingFromApi)
    expect(plan).not.toHaveBeenCalled()
  })

  it('does not get a password on stdin that it would trim', async () => {
    expect(await run('change_password', 'web', ' s3cret', '--via', via, '--via-always')).toMatchObject({exitCode: 64})
  })

  it('gets the virtual host of the environment', async () => {
    const {stdout} = await runAs(
      'rmqctl',
      {RMQCTL_VHOST: 'staging'},
      'purge_queue',
      'q',
      '--via',
      via,
      '--via-always',
      '--dry-run',
    )
    expect(stdout).toContain('--vhost staging')
  })
})

it('a command that only rmqctl has uses the API, even with --via-always', async () => {
  broker.addExchange('old', 'direct')
  expect(await usesTool('delete_exchange', 'old', '--via-always')).toBe(false)
  expect(broker.writes).toEqual(['DELETE /exchanges/old'])
})

describe('a script that the broker denies access', () => {
  const deny = (requests: RegExp, reason: string) => broker.on(requests, () => [401, {error: 'not_authorised', reason}])
  const runScript = (line: string, env = {}) => runAs('rabbitmqctl', {RMQCTL_VIA: via, ...env}, ...line.split(' '))
  const takeOver = {stdout: '', stderr: expect.stringMatching(/^Note: .*CLI tool is used.\n.*no such program/)}

  it.each(['list_users', 'add_user web', 'authenticate_user web s3cret', 'await_startup'])(
    'runs %s with the tool if the login is refused',
    async (line) => {
      deny(/./, 'Login failed')
      expect(await runScript(line)).toMatchObject(takeOver)
    },
  )

  it.each(['purge_queue q', 'delete_queue q'])('runs %s with the tool if a permission is missing', async (line) => {
    broker.addQueue('q')
    deny(/^DELETE/, 'Access refused.')
    expect(await runScript(line)).toMatchObject(takeOver)
  })

  it.each(['Not management user', 'Not administrator user', 'Not monitor user', 'Blocked by the gateway'])(
    'fails for the reason "%s"',
    async (reason) => {
      deny(/./, reason)
      expect(await runScript('delete_vhost old')).toMatchObject({exitCode: 77})
    },
  )

  it.each([
    ['policymaker', takeOver],
    ['management', {exitCode: 77}],
  ])('tells a missing permission from a missing tag for a user with the %s tag', async (tag, outcome) => {
    broker.responses.set('/whoami', {name: 'guest', tags: [tag]})
    deny(/policies/, 'User not authorised to access object')
    expect(await runScript('set_policy limit .* {"max-length":1}')).toMatchObject(outcome)
  })

  it.each([
    ['user "guest" may not connect to vhost "shop"', takeOver],
    ['Must specify src-uri', {stderr: 'Error:\nMust specify src-uri\n'}],
  ])('tells a missing permission from an invalid shovel: %s', async (reason, outcome) => {
    broker.on(/^PUT/, () => [400, {error: 'bad_request', reason}])
    expect(await runScript('set_parameter shovel s {}')).toMatchObject(outcome)
  })

  it('restarts a hidden shovel with the tool', async () => {
    broker.setParameters({component: 'shovel', name: 's', value: {}})
    broker.on(/^DELETE/, () => [404, {error: 'Object Not Found', reason: 'Not Found'}])
    broker.on(/\/permissions\//, () => [403, {}])
    expect(await runScript('restart_shovel s')).toMatchObject(takeOver)
  })

  it('fails under the name rmqctl', async () => {
    deny(/./, 'Login failed')
    expect(await run('list_users', '--via', via)).toMatchObject({exitCode: 77})
  })

  it('fails if the URL comes from a profile, and via from the environment', async () => {
    deny(/./, 'Login failed')
    config.write(`[default]\nurl = "${origin}"\n`)
    const env = {RMQCTL_URL: undefined, RMQCTL_CONFIG: config.file}
    expect(await runScript('list_users', env)).toMatchObject({exitCode: 77})
    expect(await runScript(`list_users --via ${via}`, env)).toMatchObject(takeOver)
  })

  it('fails once the command has consumed its input', async () => {
    deny(/^POST/, 'Access refused.')
    const {runAs} = withStreams({stdin: '{}'})
    expect(await runAs('rabbitmqctl', {RMQCTL_VIA: via}, 'import_definitions')).toMatchObject({exitCode: 77})
  })

  it('keeps the lockout protection', async () => {
    expect(await runScript('delete_user guest')).toMatchObject({exitCode: 2})
  })
})
