// @versions 3.10.8

import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'
import {sendRequest} from '../../helpers/live/requests.ts'
import {RestartFixture, restartPollOptions} from '../../helpers/live/restart_fixture.ts'

describe('rolling_restart before 3.13', {timeout: 900_000}, () => {
  let fixture: RestartFixture
  beforeAll(async () => {
    fixture = await RestartFixture.start(inject('version'))
  })
  afterAll(() => fixture?.close())

  it('refuses a non-replicated queue only if it has publishers', async () => {
    const [mq1] = fixture.nodes
    await fixture.declareQueue(mq1, 'idle', 'classic')
    await fixture.startLoad('quorum')
    await fixture.awaitAccepted()

    await fixture.startLoad('classic')
    const countPublishes = async () =>
      (await sendRequest(mq1, 'GET', '/queues/%2F/classic')).message_stats?.publish ?? 0
    await expect.poll(countPublishes, restartPollOptions).toBeGreaterThan(0)
    await fixture.expectRefusal(/'classic'.*confirm and drop.*stop its publishers/s)
    await fixture.awaitAccepted(['--allow-data-loss'])
  })
})
