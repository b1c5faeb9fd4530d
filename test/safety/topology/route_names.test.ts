// @versions 3.13.7 4.3

import {beforeAll, describe, expect, it, onTestFinished} from 'vitest'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, createToolLink, runRmqctl} from '../../helpers/live/tools.ts'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const runAdmin = (...args: string[]) => runRmqctl(broker, args, {link: createToolLink('rabbitmqadmin')})

describe.each(['without-permissions', 'bulk-delete'])('the user name %s', (name) => {
  const stderr = expect.stringContaining(`"${name}" cannot be addressed over the management API`)

  it.each([['add_user', 's3cret'], ['change_password', 's3cret'], ['set_user_tags'], ['delete_user']])(
    'is refused by %s',
    async (command, ...args) => {
      expect(await runRmqctl(broker, [command, name, ...args])).toMatchObject({exitCode: 65, stderr})
    },
  )

  it('is refused by rabbitmqadmin', async () => {
    expect(await runAdmin('delete', 'user', `name=${name}`)).toMatchObject({exitCode: 1, stderr})
  })

  it('is refused by apply before any change', async () => {
    const stdin = JSON.stringify({users: [name, 'other'].map((name) => ({name, password: 's3cret'}))})
    expect(await runRmqctl(broker, ['apply', '-'], {...asRmqctl, stdin})).toMatchObject({exitCode: 2, stderr})
  })
})

describe('the virtual host "detailed"', () => {
  beforeAll(async () => {
    for (const vhost of ['detailed', 'other']) {
      await createVhost(broker, vhost)
      await send('PUT', `/queues/${vhost}/in-${vhost}`, {durable: true})
    }
    return async () => {
      for (const vhost of ['detailed', 'other']) await send('DELETE', `/vhosts/${vhost}`)
    }
  })

  it.each([
    ['list_queues', () => runRmqctl(broker, ['list_queues', '-p', 'detailed'])],
    ['dump', () => runRmqctl(broker, ['dump', '-p', 'detailed'], asRmqctl)],
    ['rabbitmqadmin', () => runAdmin('-V', 'detailed', 'list', 'queues')],
  ])('has only its own queues in %s', async (_, run) => {
    expect((await run()).stdout.match(/in-\w+/g)).toEqual(['in-detailed'])
  })
})

it.each(['connections', 'publishers', 'super-streams'])('list_stream_tracking works in the vhost %s', async (vhost) => {
  await createVhost(broker, vhost)
  onTestFinished(() => send('DELETE', `/vhosts/${vhost}`))
  await send('PUT', `/queues/${vhost}/s`, {durable: true, arguments: {'x-queue-type': 'stream'}})
  const args = ['streams', 'list_stream_tracking', '-p', vhost, 's']
  expect(await runRmqctl(broker, args, asRmqctl)).toMatchObject({exitCode: 0})
})
