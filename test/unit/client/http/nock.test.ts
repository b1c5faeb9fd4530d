import nock from 'nock'
import {expect, it} from 'vitest'

import {HttpClient} from '../../../../src/client/http/client.js'
import {path} from '../../../../src/client/http/path.js'
import {brokerHeaders} from '../../../helpers/connections.js'
import {blockNetwork} from '../../../helpers/network.js'
import {createSettings} from '../../../helpers/settings.js'

blockNetwork()

it('nock sees the requests of the client', async () => {
  nock('http://mq:15672').get('/api/vhosts/orders%2Feu').reply(200, {name: 'orders/eu'}, brokerHeaders)
  const client = HttpClient.connect(createSettings('http://mq:15672'))
  expect(await client.get(path`/vhosts/${'orders/eu'}`)).toEqual({name: 'orders/eu'})
  expect(nock.isDone()).toBe(true)
  await client.close()
})
