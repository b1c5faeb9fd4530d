import {describe, expect, it} from 'vitest'

import {testHealthCheck} from '../../helpers/base_commands.ts'
import {mockListenerCheck, mockListeners, mockNodes, mockOverview, origin} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['diagnostics', 'check_running']
const yes = 'RabbitMQ on node rabbit@one is fully booted and running'
const no = 'RabbitMQ on node rabbit@one is not running or has not fully booted yet (check with is_booting)'

describe('check_running', () => {
  testHealthCheck({
    argv,
    banner: 'Checking if RabbitMQ is running on node rabbit@one ...',
    passes: {
      arrange: () => [mockListenerCheck('protocol', ['clustering/ssl']), mockNodes({'rabbit@one': true})],
      message: yes,
      silentOutput: yes,
      json: {message: yes},
    },
    fails: {
      arrange: () => [mockListenerCheck('protocol', []), mockNodes({'rabbit@one': true})],
      message: `Error:\n${no}`,
      silentOutput: `Error:\n${no}`,
      json: {message: no},
    },
  })

  it('fails if another node is stopped', async () => {
    mockNodes({'rabbit@two': false}, 'name')
    mockListeners()
    mockNodes({'rabbit@two': false})
    expect(await run(...argv, '-q', '--url', origin, '-n', 'rabbit@two')).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: `Error:\n${no.replace('one', 'two')}\n`,
    })
  })

  it('fails for a node outside of the cluster', async () => {
    mockOverview()
    mockNodes({'rabbit@one': true}, 'name')
    expect(await run(...argv, '-q', '--url', origin, '-n', 'rabbit@two')).toMatchObject({exitCode: 69, stdout: ''})
  })
})
