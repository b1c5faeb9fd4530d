import nock from 'nock'
import {expect, it} from 'vitest'

import {HttpClient} from '../../../../src/client/http/client.ts'
import {path} from '../../../../src/client/http/path.ts'
import {brokerHeaders} from '../../../helpers/connections.ts'
import {blockNetwork} from '../../../helpers/network.ts'
import {createSettings} from '../../../helpers/settings.ts'

blockNetwork()

it('nock sees the requests of the client', async () => {
  nock('http://mq:15672').get('/api/vhosts/orders%2Feu').reply(200, {name: 'orders/eu'}, brokerHeaders)
  const client = HttpClient.connect(createSettings('http://mq:15672'))
  expect(await client.get(path`/vhosts/${'orders/eu'}`)).toEqual({name: 'orders/eu'})
  expect(nock.isDone()).toBe(true)
  await client.close()
})
