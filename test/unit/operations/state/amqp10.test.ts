import {describe, expect, it} from 'vitest'
import {HttpClient} from '../../../../src/client/http/client.js'
import {listAmqp10Notes} from '../../../../src/operations/state/amqp10.js'
import {
  management,
  mockDisabledStatistics,
  mockOverview,
  mockWhoami,
  origin,
  statisticsProbe,
} from '../../../helpers/management.js'
import {mockNetwork} from '../../../helpers/network.js'
import {createSettings} from '../../../helpers/settings.js'

mockNetwork()

describe('listAmqp10Notes', () => {
  const unknown = [expect.stringContaining('does not show whether the cluster has AMQP 1.0 clients')]
  function listNotes(status: number, connections: object) {
    mockOverview()
    management().get('/api/connections').query(true).reply(status, connections)
    const client = HttpClient.connect(createSettings(origin))
    return listAmqp10Notes(client).finally(() => client.close())
  }

  it('does not take a failed listing for one without such clients', async () => {
    expect(await listNotes(500, {})).toEqual(unknown)
  })

  it('does not take connections without statistics for AMQP 0-9-1 clients', async () => {
    mockWhoami(['administrator'])
    mockDisabledStatistics()
    expect(await listNotes(200, [{vhost: '/'}])).toEqual(unknown)
  })

  it('ignores a connection that is too new to have statistics', async () => {
    mockWhoami(['administrator'])
    statisticsProbe().reply(200, [{name: 'rabbit@one', uptime: 60_000}])
    expect(await listNotes(200, [{vhost: '/'}])).toEqual([])
  })
})
