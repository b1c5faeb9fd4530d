import {expect, it} from 'vitest'

import * as users from '../../../../src/client/api/users/index.ts'
import {management} from '../../../helpers/management.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'

mockNetwork()

const items = [{name: 'app-1'}, {name: 'my-app-2'}]

it.each([
  ['a page', {items, page_count: 1}],
  ['all users', items],
])('users are found by their prefix in one request, if the broker responds with %s', async (_, body) => {
  const api = management().get('/api/users').query(true).reply(200, body)
  expect(await users.listNamesByPrefix(connectToMock(), 'app-')).toEqual(['app-1'])
  api.done()
})
