import {describe, expect, it} from 'vitest'

import {testHealthCheck} from '../../helpers/base_commands.ts'
import {management, mockOverview, mockWhoami} from '../../helpers/management.ts'
import {mirroringOnlyPolicy, mirroringPolicy, nonMirroringPolicy, partialAccessError} from '../../helpers/mirroring.ts'
import {run} from '../../helpers/run.ts'

const get = (policies: object[], operators: object[]) => {
  mockWhoami(['administrator'])
  management().get('/api/policies').reply(200, policies)
  management().get('/api/operator-policies').reply(200, operators)
}
const name = 'check_if_cluster_has_classic_queue_mirroring_policy'

describe(name, () => {
  it('fails for a user who sees only some virtual hosts', async () => {
    mockOverview()
    management().get('/api/policies').reply(200, [])
    mockWhoami(['monitoring'])
    const outcome = await run('-q', 'diagnostics', name)
    expect(outcome).toEqual({exitCode: 77, stdout: '', stderr: partialAccessError})
  })

  for (const tool of ['diagnostics', 'queues'])
    describe(tool, () => {
      testHealthCheck({
        argv: [tool, name],
        banner: 'Checking if cluster has any classic queue mirroring policy ...',
        passes: {
          arrange: () => get([nonMirroringPolicy], []),
          message: 'Cluster reported no policies that enable classic queue mirroring',
        },
        fails: {
          arrange: () => get([nonMirroringPolicy, mirroringPolicy], [mirroringOnlyPolicy]),
          message: 'Policy ha enables classic queue mirroring\nOperator policy all "1" enables classic queue mirroring',
          json: {
            result: 'error',
            policies: [mirroringPolicy],
            operator_policies: [mirroringOnlyPolicy],
            message: 'Cluster reported policies enabling classic queue mirroring',
          },
        },
      })
    })
})
