import {afterEach, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {runRmqctl} from '../helpers/live/tools.ts'

const vhost = 'line feeds'
const inVhost = `/vhosts/${encodeURIComponent(vhost)}`
afterEach(() => callApi(broker, 'DELETE', inVhost))

describe('a queue whose name has a newline', () => {
  it('is not mistaken for the queue of the same name without it', async () => {
    await callApi(broker, 'PUT', inVhost, {})
    const queues = ['a\nb', 'ab'].map((name) => ({vhost, name, durable: true, auto_delete: false, arguments: {}}))
    const permissions = [{vhost, user: broker.username, configure: '.*', write: '.*', read: '.*'}]
    await callApi(broker, 'POST', '/definitions', {permissions, queues})
    const names = async () => {
      const {body} = await callApi(broker, 'GET', `/queues/${encodeURIComponent(vhost)}?columns=name`)
      return body.map(({name}: {name: string}) => name).sort()
    }
    expect(await names()).toEqual(['a\nb', 'ab'])
    for (const command of ['delete_queue', 'purge_queue'])
      expect(await runRmqctl(broker, [command, '-q', '-p', vhost, 'a\nb'])).toMatchObject({exitCode: 65, stdout: ''})
    expect(await names()).toEqual(['a\nb', 'ab'])

    // This is the request that the API would have got.
    await callApi(broker, 'DELETE', `/queues/${encodeURIComponent(vhost)}/a%0Ab`)
    expect(await names()).toEqual(['a\nb'])
  })
})
