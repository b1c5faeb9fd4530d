import {describe, expect, it} from 'vitest'
import {management, mockOverview, mockWhoami} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const command = 'check_if_new_quorum_queue_replicas_have_finished_initial_sync'

function mockQueues(tag: string) {
  mockOverview()
  management()
    .get('/api/nodes')
    .query(true)
    .optionally()
    .reply(200, [{name: 'rabbit@one', running: true}])
  const queues = ['one', 'two'].map((name) => ({vhost: '/', name, type: 'quorum', members: [`rabbit@${name}`]}))
  management().get('/api/queues').query(true).reply(200, queues)
  mockWhoami([tag])
}

describe(command, () => {
  it.each([
    ['voter', 0, 'reported no queues'],
    ['non_voter', 0, 'reported no queues'],
    ['promotable', 69, "queue 'one' in vhost '/' hasn't finished synchronization with rabbit@one."],
    ['', 69, "does not report whether queue 'one'"],
  ])('with the membership %j, exits with %d', async (membership, code, text) => {
    mockQueues('administrator')
    management()
      .get('/api/queues/quorum/%2F/one/status')
      .reply(200, [
        {'Node Name': 'rabbit@three', Membership: 'promotable'},
        {'Node Name': 'rabbit@one', Membership: membership},
      ])
    const {exitCode, stdout, stderr} = await run('diagnostics', command)
    expect(stdout + stderr).toContain(text)
    expect(exitCode).toBe(code)
  })

  it('does not pass for a user who may not see all queues', async () => {
    mockQueues('monitoring')
    expect(await run('diagnostics', command)).toMatchObject({exitCode: 77})
  })
})
