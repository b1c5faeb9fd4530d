// @versions 3.13.7 4.2.5

import {expect, it} from 'vitest'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

it('commands that need statistics report them for a node that has just started', async () => {
  const node = await startNode()
  try {
    const run = (...args: string[]) => runRmqctl(node, ['-q', ...args], asRmqctl)
    const [status, clusterStatus, logLocation, doctor] = await Promise.all([
      run('status'),
      run('cluster_status'),
      run('diagnostics', 'log_location'),
      run('doctor'),
    ])
    expect(status.stdout).toMatch(/^Uptime \(seconds\): \d+$.* \* rabbitmq_management$.*computed to: \d/ms)
    expect(clusterStatus.stdout).toMatch(/available CPU cores: \d/)
    expect(logLocation).toMatchObject({exitCode: 0, stderr: ''})
    expect(doctor).toMatchObject({exitCode: 0, stdout: expect.not.stringContaining('statistics')})
  } finally {
    await node.stop()
  }
})
