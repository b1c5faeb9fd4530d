import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockWhoami} from '../helpers/management.ts'
import {mirroringOnlyPolicy, mirroringPolicy, nonMirroringPolicy} from '../helpers/mirroring.ts'
import {run} from '../helpers/run.ts'

const list = () => management().get('/api/policies')
const argv = ['remove_classic_queue_mirroring_from_policies']

describe(argv[0] as string, () => {
  testAction({
    argv,
    banner: 'Will remove keys that enable classic queue mirroring from all regular and operator policies',
    firstRequest: list,
    arrange: () => {
      list().reply(200, [nonMirroringPolicy])
      mockWhoami(['administrator'])
      management().get('/api/operator-policies').reply(200, [])
    },
  })

  it('keeps other settings, and deletes policies that have none', async () => {
    list().reply(200, [mirroringPolicy, nonMirroringPolicy])
    mockWhoami(['administrator'])
    const kept = {pattern: '^q', 'apply-to': 'queues', definition: {'max-length': 5}, priority: 1}
    management().put('/api/policies/orders/ha', kept).reply(204)
    management().get('/api/operator-policies').reply(200, [mirroringOnlyPolicy])
    management().delete('/api/operator-policies/a%2F%C3%A4/all%20%221%22').reply(204)
    expect(await run('-q', ...argv)).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })
})
