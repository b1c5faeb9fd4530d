// @versions 3.10.8 4.0.5 4.2.5 4.3

import {join} from 'node:path'

import {afterAll, describe, expect, it, vi} from 'vitest'
import {PersistentCliPool} from '../helpers/broker/persistent_cli.ts'
import {findProcesses} from '../helpers/broker/processes.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {normalizeStderr} from '../helpers/live/tools.ts'

const cliPool = new PersistentCliPool()
afterAll(() => cliPool.close())

/** All persistent processes load their code from one directory, which is in their command lines. */
const processes = () => findProcesses(join(broker.directory, 'persistent-cli'))

const rabbitmqctl: Record<string, string[]> = {
  'a usage error': ['list_users', 'too', 'much'],
  'an unknown column': ['list_queues', 'nosuch'],
  'an unknown command': ['list_user'],
  help: ['help', 'list_users'],
  'a table': ['list_vhosts', 'name', 'tracing'],
  JSON: ['list_users', '--formatter', 'json'],
  'an Erlang term': ['list_permissions', '--formatter', 'erlang'],
  'a broker error': ['delete_vhost', 'res nosuch'],
  'an error as JSON': ['delete_user', 'res nobody', '--formatter', 'json'],
  'a name that is not ASCII': ['list_user_permissions', 'ä/b "c" ключ🐰', '-q'],
  'text that is not ASCII': ['eval', 'io:format("~ts~n", [[228, 1082, 26085, 128048]]), <<"ä"/utf8>>.'],
  'an empty word': ['list_queues', '-p', ''],
  'an unknown node': ['-n', 'nosuch@localhost', 'list_users'],
}

const cases = [
  ...Object.entries(rabbitmqctl).map(([description, args]) => ({description, tool: 'rabbitmqctl', args})),
  {description: 'another tool', tool: 'rabbitmq-diagnostics', args: ['-q', 'ping']},
  {description: 'a check that fails', tool: 'rabbitmq-diagnostics', args: ['check_port_listener', '1']},
  {description: 'a third tool', tool: 'rabbitmq-queues', args: ['quorum_status', 'res nosuch']},
]

describe.runIf(broker.tools.isLocal)('a persistent CLI process', () => {
  for (const {description, tool, args} of cases) {
    it(`behaves as a new process does: ${description}`, async () => {
      const [persistent, started] = [await cliPool.run(broker, tool, args), await broker.tool(tool, args)]
      expect({...persistent, stderr: steady(persistent.stderr)}).toEqual({...started, stderr: steady(started.stderr)})
      expect(persistent.stdout + persistent.stderr).not.toBe('')
    })
  }

  it('runs one command line after the other', async () => {
    const names = ['res a', 'res b', 'res c']
    const line = (name: string) => ['list_user_permissions', name]
    const outcomes = await Promise.all(names.map((name) => cliPool.run(broker, 'rabbitmqctl', line(name))))
    for (const [i, name] of names.entries()) expect(outcomes[i]?.stderr).toContain(`"${name}"`)
  })

  it('leaves nothing behind', async () => {
    const before = processes()
    const others = new PersistentCliPool()
    expect(processes()).toEqual(before)
    await others.run(broker, 'rabbitmqctl', ['help'])
    expect(processes().length).toBeGreaterThan(before.length)
    await others.close()
    await vi.waitFor(() => expect(processes()).toEqual(before), {timeout: 20_000})
  })
})

/** A tool has a different number in its node name each time. */
const steady = (stderr: string) => normalizeStderr(stderr).replace(/rabbitmqcli-\d+-/g, 'rabbitmqcli-')
