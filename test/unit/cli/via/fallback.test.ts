import {beforeEach, describe, expect, it, vi} from 'vitest'
import {Connection} from '../../../../src/cli/connection/connection.js'
import {NodeTool} from '../../../../src/cli/via/node_tool.js'
import {MissingFromApi} from '../../../../src/lib/errors.js'
import {useFakeClock} from '../../../helpers/clock.js'
import {createTestContext} from '../../../helpers/context.js'
import {FakeDirectory} from '../../../helpers/fake_directory.js'
import {origin} from '../../../helpers/management.js'
import {connectToMock} from '../../../helpers/mock_client.js'
import {mockNetwork} from '../../../helpers/network.js'
import {toFile} from '../../../helpers/plans.js'
import {run, runAs} from '../../../helpers/run.js'
import {createSettings} from '../../../helpers/settings.js'
import {writeTemporaryFile} from '../../../helpers/stub_broker.js'

mockNetwork()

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
  })

  it('does not take over a line of a batch', async () => {
    broker.on(/./, () => [503])
    expect(await usesTool('batch', writeTemporaryFile('batch', 'delete_vhost old'))).toBe(false)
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
