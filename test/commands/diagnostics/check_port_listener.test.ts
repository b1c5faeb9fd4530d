import {describe, expect, it} from 'vitest'

import {testHealthCheck} from '../../helpers/base_commands.ts'
import {
  management,
  mockListenerCheck,
  mockListeners,
  mockNodes,
  mockOverview,
  mockWhoami,
  origin,
} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['diagnostics', 'check_port_listener']
const found = 'A listener for port 5672 is running on node rabbit@one.'

describe('check_port_listener', () => {
  testHealthCheck({
    argv: [...argv, '5672'],
    banner: "Asking node rabbit@one if there's an active listener on port 5672 ...",
    passes: {
      arrange: () => mockListenerCheck('port', [5672]),
      message: found,
      silentOutput: found,
      json: {node: 'rabbit@one', port: '5672', result: 'ok'},
    },
    fails: {
      // Only JSON has the listeners.
      arrange: () => [
        mockListenerCheck('port', [15672]),
        management()
          .get('/api/overview')
          .query(true)
          .optionally()
          .reply(200, {listeners: [{node: 'rabbit@one', protocol: 'http', ip_address: '::', port: 15672}]}),
      ],
      message:
        'No listener for port 5672 is active on node rabbit@one. Found listeners that use the following ports: 15672',
      silentOutput:
        'No listener for port 5672 is active on node rabbit@one. Found listeners that use the following ports: 15672',
      json: {
        listeners: [{interface: '[::]', node: 'rabbit@one', port: 15672, protocol: 'http', purpose: 'HTTP API'}],
        missing: '5672',
        ports: [15672],
        result: 'error',
      },
    },
  })

  it('sorts the ports by number', async () => {
    mockOverview()
    mockListenerCheck('port', [25672, 5672, 15672])
    const {stderr} = await run(...argv, '1', '-q')
    expect(stderr).toMatch(/ports: 5672, 15672, 25672\n$/)
  })

  it('checks the node given by -n', async () => {
    mockOverview()
    mockNodes({'rabbit@two': true})
    mockListeners()
    expect(await run(...argv, '1883', '--url', origin, '-n', 'rabbit@two')).toMatchObject({exitCode: 0})
  })

  for (const port of ['abc', '0', '-1', '']) {
    it(`refuses the port ${JSON.stringify(port)}`, async () => {
      const {exitCode, stderr} = await run(...argv, port)
      expect(exitCode).toBe(65)
      expect(stderr).toMatch(/^Error: Bad argument: Argument must be a positive integer\n/)
    })
  }

  for (const [tags, exitCode, stderr] of [
    [
      'management',
      77,
      "Error: the management API hides the listeners from user 'guest': give the user the monitoring tag.\n",
    ],
    [
      'administrator',
      69,
      'Error: the management API does not report listeners, because statistics are disabled by management_agent.disable_metrics_collector or management.disable_stats.\n',
    ],
  ] as const) {
    it(`explains why a user with the tag ${tags} cannot see the listeners of another node`, async () => {
      mockOverview()
      mockListeners('hidden')
      mockWhoami([tags])
      mockNodes({'rabbit@two': true})
      expect(await run(...argv, '5672', '-q', '--url', origin, '-n', 'rabbit@two')).toEqual({
        exitCode,
        stdout: '',
        stderr,
      })
    })
  }

  it.each([
    ['5672', 0, {result: 'ok'}],
    ['1883', 69, {missing: '1883', ports: [15672, 5672]}],
  ])('checks %s on the serving node without statistics', async (port, exitCode, object) => {
    mockOverview()
    mockListenerCheck('port', [15672, 5672])
    if (exitCode !== 0) {
      mockListeners('hidden')
      mockWhoami(['monitoring'])
    }
    const outcome = await run(...argv, port, '--formatter', 'json')
    expect(outcome.exitCode).toBe(exitCode)
    expect(JSON.parse(outcome.stdout + outcome.stderr)).toMatchObject(object)
  })
})
