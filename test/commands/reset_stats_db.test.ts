import {describe, expect, it} from 'vitest'

import {testBrokerCommand} from '../helpers/base_commands.ts'
import {management, mockOverview, origin} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const all = () => management().delete('/api/reset')
const one = (node = 'rabbit%40one') => management().delete(`/api/reset/${node}`)

describe('reset_stats_db', () => {
  testBrokerCommand({
    argv: ['reset_stats_db', '--all'],
    banner: 'Resetting statistics database in all nodes',
    firstRequest: all,
  })

  for (const [options, stdout] of Object.entries({
    '': 'Resetting statistics database on node rabbit@one\n',
    '-q': '',
    '-q surplus arguments': '',
    '--formatter json': '',
  })) {
    it(`resets the statistics of the serving node, with ${options || 'no option'}`, async () => {
      mockOverview()
      one().reply(204)
      const outcome = await run('reset_stats_db', ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('resets the statistics of another running node', async () => {
    mockOverview()
    management()
      .get('/api/nodes')
      .query({columns: 'name,running', disable_stats: 'true'})
      .reply(200, [{name: 'rabbit@two', running: true}])
    one('rabbit%40two').reply(204)
    const outcome = await run('reset_stats_db', '--url', origin, '-n', 'rabbit@two')
    expect(outcome).toMatchObject({exitCode: 0, stdout: 'Resetting statistics database on node rabbit@two\n'})
  })

  it('fails for a node that is not running', async () => {
    mockOverview()
    management().get('/api/nodes').query({columns: 'name,running', disable_stats: 'true'}).reply(200, [])
    expect(await run('reset_stats_db', '--url', origin, '-n', 'rabbit@two')).toMatchObject({exitCode: 69, stdout: ''})
  })

  it('resets the statistics of all nodes', async () => {
    all().reply(204)
    expect(await run('-q', 'reset_stats_db', '--all')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })
})
