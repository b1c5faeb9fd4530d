import {describe, expect, it} from 'vitest'

import {testHealthCheck, testMissingCheck, testOtherNode} from '../helpers/base_commands.ts'
import {management, mockOverview} from '../helpers/management.ts'
import {runAs} from '../helpers/run.ts'

const argv = ['has_reached_target_cluster_size']
const get = () => management().get('/api/health/checks/reached-target-cluster-size')
const message = 'Target cluster size on node rabbit@one has not been reached: 1 of 3 nodes are online'

describe('has_reached_target_cluster_size', () => {
  testHealthCheck({
    argv,
    banner: 'Checking if target cluster size has been reached on node rabbit@one ...',
    passes: {
      arrange: () => get().reply(200, {status: 'ok'}),
      message: 'Target cluster size has been reached on node rabbit@one',
    },
    fails: {
      arrange: () =>
        get().reply(503, {status: 'failed', reason: 'target cluster size not reached', online: 1, target: 3}),
      message: `Error:\n${message}`,
      json: {message, online: 1, result: 'error', target: 3},
    },
  })
  testOtherNode(argv, 'the target cluster size')
  testMissingCheck(argv, get, 'a health check for the cluster size', '4.2.4')

  for (const tool of ['rabbitmq-diagnostics', 'rabbitmq-upgrade']) {
    it(`is also a command of ${tool}`, async () => {
      mockOverview()
      get().reply(200, {status: 'ok'})
      expect(await runAs(tool, {}, ...argv, '-s')).toEqual({exitCode: 0, stdout: '', stderr: ''})
    })
  }
})
