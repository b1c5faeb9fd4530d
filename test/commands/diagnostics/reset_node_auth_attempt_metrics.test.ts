import {describe, expect, it} from 'vitest'

import {management, mockNodes, mockOverview, notFound, origin} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['diagnostics', 'reset_node_auth_attempt_metrics']
const remove = (node = 'one') => management().delete(`/api/auth/attempts/rabbit%40${node}`)

describe('reset_node_auth_attempt_metrics', () => {
  const outputs = {
    '': 'Reset auth attempt metrics on node rabbit@one ...\n',
    '-q': '',
    '-s': '',
    '--formatter=json': '{"node":"rabbit@one","result":"ok"}\n',
  }
  for (const [option, stdout] of Object.entries(outputs)) {
    it(`resets the metrics with ${option || 'no option'}`, async () => {
      mockOverview()
      remove().reply(204)
      expect(await run(...argv, ...(option ? [option] : []))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('changes nothing in a dry run', async () => {
    mockOverview()
    expect(await run(...argv, '--dry-run')).toMatchObject({exitCode: 0, stdout: outputs['']})
  })

  it('resets the metrics of another node', async () => {
    mockOverview()
    mockNodes({'rabbit@two': true})
    remove('two').reply(204)
    expect(await run(...argv, '-q', '--url', origin, '-n', 'rabbit@two')).toMatchObject({exitCode: 0, stdout: ''})
  })

  it('fails for a node that is not running', async () => {
    mockOverview()
    mockNodes({'rabbit@two': false})
    expect(await run(...argv, '-q', '--url', origin, '-n', 'rabbit@two')).toMatchObject({exitCode: 69})
  })

  it('exits with 77 if the user lacks the permission', async () => {
    mockOverview()
    remove().reply(401, {error: 'not_authorised', reason: 'User not authorised'})
    expect(await run(...argv, '-q')).toMatchObject({exitCode: 77})
  })

  it('reports that the version does not count login attempts', async () => {
    mockOverview('3.8.9')
    remove().reply(404, notFound)
    const stderr = 'Error: RabbitMQ 3.8.9 does not have authentication attempt counters, added in 3.8.10.\n'
    expect(await run(...argv, '-q')).toEqual({exitCode: 69, stdout: '', stderr})
  })
})
