import {describe, expect, it} from 'vitest'

import {testHealthCheck} from '../helpers/base_commands.ts'
import {management, mockOverview, notFound} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const get = () => management().get('/api/deprecated-features/used')

describe('check_if_any_deprecated_features_are_used', () => {
  testHealthCheck({
    argv: ['check_if_any_deprecated_features_are_used'],
    banner: 'Checking if any deprecated features are used ...',
    passes: {arrange: () => get().reply(200, []), message: 'Cluster reported no deprecated features in use'},
    fails: {
      arrange: () => get().reply(200, [{name: 'transient_nonexcl_queues'}, {name: 'global_qos'}]),
      message: 'global_qos\ntransient_nonexcl_queues',
      json: {
        result: 'error',
        deprecated_features: ['global_qos', 'transient_nonexcl_queues'],
        message: 'Cluster reported deprecated features in use',
      },
    },
  })

  it('fails if the version is too old to check this', async () => {
    mockOverview('3.10.8')
    get().reply(404, notFound)
    const outcome = await run('diagnostics', 'check_if_any_deprecated_features_are_used', '-q')
    const stderr = 'Error: RabbitMQ 3.10.8 does not have a list of deprecated features, added in 3.13.\n'
    expect(outcome).toEqual({exitCode: 69, stdout: '', stderr})
  })
})
