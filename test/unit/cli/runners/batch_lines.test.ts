import {readFileSync} from 'node:fs'
import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import {Connection} from '../../../../src/cli/connection/connection.ts'
import {createCommand, parseNested} from '../../../../src/cli/oclif/scope.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createTestContext} from '../../../helpers/context.ts'
import {createMessages} from '../../../helpers/fake_broker.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {origin} from '../../../helpers/management.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {fakeServers} from '../../../helpers/nock_bridge.ts'
import {createRecordedContext} from '../../../helpers/recorded_context.ts'
import {run, runAs} from '../../../helpers/run.ts'
import {createSettings} from '../../../helpers/settings.ts'
import {sourceConfig} from '../../../helpers/sources.ts'
import {writeTemporaryFile} from '../../../helpers/stub_broker.ts'

mockNetwork()

let broker: FakeDirectory
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
})

const toBatch = (...lines: string[]) => ['batch', writeTemporaryFile('batch', lines.join('\n'))]

it('a line that deletes the login waits for the line that creates its successor', async () => {
  broker.addUser('ops')
  broker.on(/^PUT \/users\/ops/, async () => {
    // Any request of a line that runs in parallel is served meanwhile.
    await run('list_users')
    broker.addUser('ops', ['administrator'])
    return [204] as [number]
  })
  expect(await run(...toBatch('set_user_tags ops administrator', 'delete_user guest'), '--keep-going')).toMatchObject({
    exitCode: 0,
  })
})

it('--keep-going starts no line after the login was refused', async () => {
  broker.on(/./, () => [401, {error: 'not_authorized', reason: 'Login failed'}])
  const {stdout} = await run(...toBatch('delete_vhost first', 'delete_vhost second'), '--keep-going', '--parallel', '1')
  expect(stdout).toContain('first')
  expect(stdout).not.toContain('second')
})

describe.skipIf(process.platform === 'win32')('after an interruption', () => {
  /** Simulates Ctrl-C during a request, without ending the test's process. */
  function interruptDuring(request: RegExp) {
    const kill = vi.spyOn(process, 'kill').mockReturnValue(true)
    onTestFinished(() => kill.mockRestore())
    broker.once(request, () => void process.listeners('SIGINT').at(-1)?.('SIGINT'))
  }

  it('no line starts', async () => {
    interruptDuring(/^DELETE/)
    broker.accept(/^DELETE/)
    await run(...toBatch('delete_vhost first', 'delete_vhost second'), '--parallel', '1', '--keep-going')
    expect(broker.writes).toEqual(['DELETE /vhosts/first'])
  })

  it('a line that is still preparing changes nothing', async () => {
    broker.addQueue('orders', createMessages(1))
    broker.addQueue('archive')
    interruptDuring(/^GET/)
    const {stderr} = await run(...toBatch('move_messages orders archive'))
    expect(stderr).toContain('interrupted: line 1')
    expect(broker.writes).toEqual([])
  })
})

it('a line edits the configuration file of its batch', async () => {
  const [named, other] = [writeTemporaryFile('named.toml', '[eu]\n'), writeTemporaryFile('other.toml', '[eu]\n')]
  await runAs('rmqctl', {RMQCTL_CONFIG: other}, ...toBatch('config remove eu'), '--config', named)
  expect([named, other].map((file) => readFileSync(file, 'utf8').trim())).toEqual(['', '[eu]'])
})

describe('a nested command', () => {
  it('that names a broker does not use that of its parent', async () => {
    const {context} = createRecordedContext({env: {HOME: '/nonexistent'}})
    const parent = Object.assign(new Connection(createSettings(origin)), {client: connectToMock()})
    const other = vi.fn((): [number] => [204])
    fakeServers.set('http://two:15672', other)
    broker.accept(/^DELETE/)
    const invocation = await parseNested(context, sourceConfig, 'delete_vhost', ['old', '--url', 'http://two:15672'])
    await createCommand({invocation, context, parent}).start()
    expect(other).toHaveBeenCalled()
    expect(broker.writes).toEqual([])
  })

  it('is refused as soon as it is parsed if a name with a space has lost its quotes', async () => {
    await expect(parseNested(createTestContext(), sourceConfig, 'delete_vhost', ['orders', 'old'])).rejects.toThrow(
      'too many arguments',
    )
  })
})

it('a line selects its objects after the lines before it, also with --keep-going', async () => {
  broker.addUser('web', ['old'])
  broker.on(/^PUT \/users\/web/, async () => {
    await run('list_users')
    broker.addUser('web', ['kept'])
    return [204] as [number]
  })
  await run(...toBatch('set_user_tags web kept', 'delete_user --where tags=old --yes'), '--keep-going')
  expect(broker.writes).toEqual(['PUT /users/web'])
})
