import {describe, expect, it} from 'vitest'
import {hasStatistics} from '../../../../src/client/api/statistics.ts'
import {HttpClient} from '../../../../src/client/http/client.ts'
import {
  management,
  mockOverview,
  mockRefusedChannelLookup,
  mockWhoami,
  notFound,
  origin,
  statisticsProbe,
} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {createSettings} from '../../../helpers/settings.ts'

mockNetwork()

/** A request without a mock fails the test, so each test also shows which requests are not sent. */
function check(tag: string): Promise<boolean> {
  mockWhoami([tag])
  const client = HttpClient.connect(createSettings(origin))
  return hasStatistics(client).finally(() => client.close())
}

const mockSetting = (isDisabled: boolean) =>
  management().get('/api/overview').query({columns: 'disable_stats'}).reply(200, {disable_stats: isDisabled})

describe('hasStatistics', () => {
  it('looks up one channel before RabbitMQ 4.3', async () => {
    mockOverview('4.2.5', 2)
    management().get('/api/channels/none').reply(404, notFound)
    mockRefusedChannelLookup()
    expect([await check('monitoring'), await check('monitoring')]).toEqual([true, false])
  })

  it('does not request the overview with statistics if a node of RabbitMQ 4.3 reports any', async () => {
    mockOverview('4.3.6')
    statisticsProbe().reply(200, [{name: 'rabbit@stopped'}, {name: 'rabbit@one', uptime: 0}])
    expect(await check('monitoring')).toBe(true)
  })

  it.each([true, false])('reads the setting if no node reports statistics; disabled: %s', async (isDisabled) => {
    mockOverview('4.3.6')
    statisticsProbe().reply(200, [{name: 'rabbit@one'}])
    mockSetting(isDisabled)
    expect(await check('monitoring')).toBe(!isDisabled)
  })

  it.each([true, false])('reads the setting without the monitoring tag; disabled: %s', async (isDisabled) => {
    mockSetting(isDisabled)
    expect(await check('management')).toBe(!isDisabled)
  })
})
