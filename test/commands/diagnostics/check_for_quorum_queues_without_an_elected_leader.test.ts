import {describe, expect, it} from 'vitest'

import {stringifySorted, testMissingCheck} from '../../helpers/base_commands.ts'
import {management, mockOverview, specialChars} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const args = ['diagnostics', 'check_for_quorum_queues_without_an_elected_leader']
const get = (rest = 'vhost/%2F/pattern/%5Ea.*') =>
  management().get(`/api/health/checks/quorum-queues-without-elected-leaders/${rest}`)
const queues = [{readable_name: "queue 'a' in vhost '/'", name: 'a', virtual_host: '/', type: 'rabbit_quorum_queue'}]
const failed = {status: 'failed', reason: 'Detected quorum queues without an elected leader', queues}
const banner = "Checking leader replicas of quorum queues matching '^a.*' in vhost / ...\n"
const all = 'Node rabbit@one reported all quorum queue as having responsive leader replicas'
const none = "queue 'a' in vhost '/' does not have an elected leader replica or the replica was unresponsive\n"
const message = 'Node rabbit@one reported quorum queues with a missing (not elected) or unresponsive leader replica'

describe('check_for_quorum_queues_without_an_elected_leader', () => {
  const outputs = {
    '': [banner, `${all}\n`, none],
    '-q': ['', '', ''],
    '-s': ['', '', ''],
    '--formatter=json': [
      '',
      `{"message":"${all}","result":"ok"}\n`,
      `${stringifySorted({message, queues, result: 'error'})}\n`,
    ],
  } as const
  for (const [option, [shown, passed, failure]] of Object.entries(outputs)) {
    const argv = [...args, '^a.*', ...(option ? [option] : [])]
    it(`passes with ${option || 'no option'}`, async () => {
      mockOverview()
      get().reply(200, {status: 'ok'})
      expect(await run(...argv)).toEqual({exitCode: 0, stdout: shown + passed, stderr: ''})
    })

    it(`fails with ${option || 'no option'}`, async () => {
      mockOverview()
      get().reply(503, failed)
      expect(await run(...argv)).toEqual({exitCode: 69, stdout: shown, stderr: failure})
    })
  }

  it('checks all virtual hosts', async () => {
    mockOverview()
    get('all-vhosts/pattern/.*').reply(200, {status: 'ok'})
    const {exitCode, stdout} = await run(...args, '.*', '--across-all-vhosts')
    expect(exitCode).toBe(0)
    expect(stdout).toBe(`Checking leader replicas of quorum queues matching '.*' in all vhosts ...\n${all}\n`)
  })

  it('accepts any name and any pattern', async () => {
    for (const [pattern, segment] of [
      [specialChars.name, specialChars.segment],
      ['', '(%3F%3A)'],
      ['.', '(%3F%3A.)'],
      ['..', '(%3F%3A..)'],
    ] as const) {
      mockOverview()
      get(`vhost/${specialChars.segment}/pattern/${segment}`).reply(200, {status: 'ok'})
      expect(await run(...args, '-q', '-p', specialChars.name, pattern)).toEqual({exitCode: 0, stdout: '', stderr: ''})
    }
  })

  it('refuses an empty virtual host name before any request', async () => {
    mockOverview()
    expect(await run(...args, '-p', '', 'a')).toMatchObject({exitCode: 65})
  })

  it('reports that the version lacks the check if it returns 400', async () => {
    mockOverview('3.10.8')
    get().reply(400)
    expect(await run(...args, '-q', '^a.*')).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: 'Error: RabbitMQ 3.10.8 does not have a health check for queue leaders, added in 4.1.0.\n',
    })
  })

  testMissingCheck([...args, '^a.*'], get, 'a health check for queue leaders', '4.1.0')
})
