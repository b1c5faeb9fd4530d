import {describe, expect, it} from 'vitest'

import {testNodeInfo} from '../../helpers/base_commands.ts'
import {mockListeners, mockOverview} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['diagnostics', 'listeners']
const client = {interface: '127.0.0.1', node: 'rabbit@one', port: 15672, protocol: 'http', purpose: 'HTTP API'}
const clustering = {
  interface: '[::]',
  node: 'rabbit@one',
  port: 25672,
  protocol: 'clustering',
  purpose: 'inter-node and CLI tool communication',
}
const amqp = {interface: '[::]', node: 'rabbit@one', port: 5672, protocol: 'amqp', purpose: 'AMQP 0-9-1 and AMQP 1.0'}

describe('listeners', () => {
  testNodeInfo({
    argv,
    banner: 'Asking node rabbit@one to report its protocol listeners ...',
    arrange: mockListeners,
    message: [
      'Interface: 127.0.0.1, port: 15672, protocol: http, purpose: HTTP API',
      'Interface: [::], port: 25672, protocol: clustering, purpose: inter-node and CLI tool communication',
      'Interface: [::], port: 5672, protocol: amqp, purpose: AMQP 0-9-1 and AMQP 1.0',
    ].join('\n'),
    json: {listeners: [client, clustering, amqp], node: 'rabbit@one', result: 'ok'},
  })

  const outputs = {
    csv: [
      '"node","protocol","interface","port","purpose"',
      '"rabbit@one","http","127.0.0.1","15672","HTTP API"',
      '"rabbit@one","clustering","[::]","25672","inter-node and CLI tool communication"',
      '"rabbit@one","amqp","[::]","5672","AMQP 0-9-1 and AMQP 1.0"\n',
    ].join('\n'),
    erlang: expect.stringMatching(/^\[\[\{node,rabbit@one\},\n +\{protocol,http\},\n +\{interface,<<"127/),
  }
  for (const [formatter, stdout] of Object.entries(outputs)) {
    it(`prints rows as ${formatter}`, async () => {
      mockOverview()
      mockListeners()
      expect(await run(...argv, '-q', '--formatter', formatter)).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('reports that there are no listeners', async () => {
    mockOverview()
    mockListeners([])
    const stdout = 'Node rabbit@one reported no enabled listeners.\n'
    expect(await run(...argv, '-q')).toEqual({exitCode: 0, stdout, stderr: ''})
  })
})
