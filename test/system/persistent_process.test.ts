// @versions 3.10.8

import {describe, expect, it} from 'vitest'

import type {CommandOutcome} from '../helpers/broker/index.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink, runRmqctl, runRmqctlInNewProcess} from '../helpers/live/tools.ts'

const lines: Record<string, string[]> = {
  'a usage error': ['list_users', 'too', 'much'],
  'an unknown column': ['list_queues', 'nosuch'],
  'an unknown command': ['list_user'],
  'another tool': ['diagnostics', 'check_port_listener', '1'],
  'a table': ['list_vhosts', 'name', 'tracing'],
  JSON: ['list_users', '--formatter', 'json'],
  'an Erlang term': ['list_permissions', '--formatter', 'erlang'],
  'a broker error': ['delete_vhost', 'res nosuch'],
  'a name that is not ASCII': ['list_user_permissions', 'ä/b "c" ключ🐰', '-q'],
  'an empty word': ['list_queues', '-p', ''],
  'an unknown node': ['-n', 'nosuch@localhost', 'list_users'],
  YAML: ['list_vhosts', '--formatter', 'yaml'],
  'an HTTP trace': ['--trace-http', 'list_users'],
  'a warning': ['list_queues', 'name', 'exclusive_consumer_pid'],
  'a password that is never entered': ['add_user', 'res new'],
  'definitions that never arrive': ['import_definitions'],
  'definitions that are exported': ['export_definitions', '-'],
  'a connection refused': ['--url', 'http://127.0.0.1:1', 'list_users'],
  'a wrong password': ['--username', 'guest', '--password', 'hunter2', 'list_users'],
  'an unknown profile': ['--profile', 'nosuch', 'list_users'],
  'no arguments': [],
}

describe('rmqctl as a persistent process', () => {
  const all = [
    ...Object.entries(lines).map(([description, args]) => ({description, args, tool: 'rabbitmqctl'})),
    ...['rabbitmq-diagnostics', 'rabbitmq-plugins', 'rmqctl'].flatMap((tool) => [
      {description: 'no arguments', args: [], tool},
      {description: 'help', args: ['help'], tool},
      {description: 'its own', args: ['list'], tool},
    ]),
  ]
  for (const {description, args, tool} of all) {
    it(`behaves as a new process does: ${description}, as ${tool}`, async () => {
      const link = createToolLink(tool)
      const [persistent, started] = [
        await runRmqctl(broker, args, {link}),
        await runRmqctlInNewProcess(broker, args, {link}),
      ]
      expect(withoutMoves(persistent)).toEqual(withoutMoves(started))
      expect(persistent.stdout + persistent.stderr).not.toBe('')
    })
  }

  it('uses only the environment of each call', async () => {
    const env = {RMQCTL_USERNAME: 'res nobody', RMQCTL_PASSWORD: 'hunter2'}
    expect(await runRmqctl(broker, ['list_users'], {env})).toMatchObject({exitCode: 77})
    expect(await runRmqctl(broker, ['list_users'])).toMatchObject({exitCode: 0})
  })

  it('runs several command lines at once', async () => {
    const ends: string[] = []
    const ended = (name: string) => () => ends.push(name)
    const waits = runRmqctl(broker, ['await_online_nodes', '2', '-t', '8']).finally(ended('wait'))
    expect(await runRmqctl(broker, ['list_users']).finally(ended('list'))).toMatchObject({exitCode: 0})
    expect(await waits).toMatchObject({exitCode: 70})
    expect(ends).toEqual(['list', 'wait'])
  })
})

/** Removes times and numbers that change between two calls. */
const withoutMoves = ({stdout, stderr, exitCode}: CommandOutcome) =>
  [stdout, stderr, `${exitCode}`].map((text) =>
    text.replace(/\d+(\.\d+)?/g, 'N').replace(/[a-zA-Z0-9+/]{20,}=*/g, 'hash'),
  )
