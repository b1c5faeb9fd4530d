import {describe, expect, it, vi} from 'vitest'
import {HttpClient} from '../../../../src/client/http/client.ts'
import {listAmqp10Vhosts} from '../../../../src/operations/state/amqp10.ts'
import {
  management,
  mockDisabledStatistics,
  mockOverview,
  mockWhoami,
  origin,
  statisticsProbe,
} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {createSettings} from '../../../helpers/settings.ts'

mockNetwork()

describe('listAmqp10Vhosts', () => {
  const unknown = [expect.stringContaining('does not show whether there are AMQP 1.0 clients')]
  async function listWarnings(status: number, connections: object) {
    mockOverview()
    management().get('/api/connections').query(true).reply(status, connections)
    const client = HttpClient.connect(createSettings(origin))
    const warn = vi.spyOn(client, 'warn')
    expect(await listAmqp10Vhosts(client).finally(() => client.close())).toEqual([])
    return warn.mock.calls.flat()
  }

  it('does not take a failed listing for one without such clients', async () => {
    mockWhoami(['administrator'])
    expect(await listWarnings(500, {})).toEqual(unknown)
  })

  it('does not take connections without statistics for AMQP 0-9-1 clients', async () => {
    mockWhoami(['administrator'])
    mockDisabledStatistics()
    expect(await listWarnings(200, [{vhost: '/'}])).toEqual(unknown)
  })

  it('ignores a connection that is too new to have statistics', async () => {
    mockWhoami(['administrator'])
    statisticsProbe().reply(200, [{name: 'rabbit@one', uptime: 60_000}])
    expect(await listWarnings(200, [{vhost: '/'}])).toEqual([])
  })
})
