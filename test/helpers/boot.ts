import {expect, it} from 'vitest'

import {testNodeInfo} from './base_commands.ts'
import {mockListenerCheck, mockListeners, mockNodes, mockOverview, origin} from './management.ts'
import {run} from './run.ts'

interface BootStateSpec {
  command: string
  banner: string
  /** The result and the message for a node that has booted, is booting, or is stopped. */
  states: Record<'booted' | 'booting' | 'stopped', (node: string) => [result: boolean, message: string]>
}

/** Tests a command that reports the boot state of a node. */
export function testBootState({command, banner, states}: BootStateSpec) {
  const argv = ['diagnostics', command]
  const toJson = ([result, message]: [boolean, string]) => ({message, result})
  const bootedJson = toJson(states.booted('rabbit@one'))

  testNodeInfo({
    argv,
    banner,
    arrange: () => [mockListenerCheck('protocol', ['clustering']), mockNodes({'rabbit@one': true})],
    message: bootedJson.message,
    json: bootedJson,
  })

  it('reports a node as booting if it does not listen for the cluster yet', async () => {
    mockOverview()
    mockListenerCheck('protocol', ['http'])
    mockNodes({'rabbit@one': true})
    const stdout = `${JSON.stringify(toJson(states.booting('rabbit@one')))}\n`
    expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('reports another node that is stopped', async () => {
    mockNodes({'rabbit@two': false}, 'name')
    mockListeners()
    mockNodes({'rabbit@two': false})
    const stdout = `${states.stopped('rabbit@two')[1]}\n`
    expect(await run(...argv, '-q', '--url', origin, '-n', 'rabbit@two')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('refuses a node outside of the cluster', async () => {
    mockOverview()
    mockNodes({'rabbit@one': true}, 'name')
    expect(await run(...argv, '-q', '--url', origin, '-n', 'rabbit@two')).toMatchObject({exitCode: 69, stdout: ''})
  })
}
