import {afterEach, describe, expect, it} from 'vitest'

import {api} from '../helpers/broker/api.js'
import {broker} from '../helpers/live/shared_broker.js'
import {ours} from '../helpers/live/tools.js'

const vhost = 'line feeds'
const inVhost = `/vhosts/${encodeURIComponent(vhost)}`
afterEach(() => api(broker, 'DELETE', inVhost))

describe('a queue whose name has a line feed', () => {
  it('is not mistaken for the queue of the same name without it', async () => {
    await api(broker, 'PUT', inVhost, {})
    const queues = ['a\nb', 'ab'].map((name) => ({vhost, name, durable: true, auto_delete: false, arguments: {}}))
    const permissions = [{vhost, user: broker.username, configure: '.*', write: '.*', read: '.*'}]
    await api(broker, 'POST', '/definitions', {permissions, queues})
    const names = async () => {
      const {body} = await api(broker, 'GET', `/queues/${encodeURIComponent(vhost)}?columns=name`)
      return body.map(({name}: {name: string}) => name).sort()
    }
    expect(await names()).toEqual(['a\nb', 'ab'])
    for (const command of ['delete_queue', 'purge_queue'])
      expect(await ours(broker, [command, '-q', '-p', vhost, 'a\nb'])).toMatchObject({exitCode: 65, stdout: ''})
    expect(await names()).toEqual(['a\nb', 'ab'])

    // This is the request that the API would have got.
    await api(broker, 'DELETE', `/queues/${encodeURIComponent(vhost)}/a%0Ab`)
    expect(await names()).toEqual(['a\nb'])
  })
})
