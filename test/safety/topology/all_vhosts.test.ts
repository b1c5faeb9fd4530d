import {afterAll, beforeEach, expect, it} from 'vitest'
import {callApi} from '../../helpers/broker/api.js'
import {fillQueue} from '../../helpers/live/queue_messages.js'
import {createVhost, sendRequest} from '../../helpers/live/requests.js'
import {broker} from '../../helpers/live/shared_broker.js'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.js'

const vhosts = ['east', 'west']
const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const run = (...argv: string[]) => runRmqctl(broker, [...argv, '--all-vhosts', '--match', '^swept'], asRmqctl)
const declare = (vhost: string, name: string, type = 'classic') =>
  send('PUT', `/queues/${vhost}/${name}`, {durable: true, arguments: {'x-queue-type': type}})

/** Lists the queues of both virtual hosts as `vhost/name`, with a field. */
async function list(field: 'type' | 'messages'): Promise<string[]> {
  const query = 'disable_stats=true&enable_queue_totals=true'
  const listed = await Promise.all(vhosts.map((vhost) => send('GET', `/queues/${vhost}?${query}`)))
  return listed
    .flat()
    .map((queue) => `${queue.vhost}/${queue.name} ${queue[field]}`)
    .sort()
}

beforeEach(async () => {
  for (const vhost of vhosts) await createVhost(broker, vhost)
})
afterAll(() => Promise.all(vhosts.map((vhost) => callApi(broker, 'DELETE', `/vhosts/${vhost}`))))

it('previews with the virtual host, and purges only with --yes and only what matches', async () => {
  for (const vhost of vhosts)
    for (const name of ['swept', 'kept']) {
      await declare(vhost, name)
      await fillQueue(broker, vhost, name, 2)
    }
  expect(await run('purge_queue')).toEqual({
    exitCode: 2,
    stdout: `Looking for queues in all virtual hosts ...
2 queues match:
vhost  name   messages
east   swept         2
west   swept         2
`,
    stderr: '2 of them hold 4 messages. Nothing was purged. Add --yes to purge them.\n',
  })
  await run('purge_queue', '--where', 'vhost=west', '--yes')
  expect(await list('messages')).toEqual(['east/kept 2', 'east/swept 2', 'west/kept 2', 'west/swept 0'])
  expect((await run('purge_queue', '--yes')).stdout).toContain('2 queues were purged.')
  expect(await list('messages')).toEqual(['east/kept 2', 'east/swept 0', 'west/kept 2', 'west/swept 0'])
})

it('deletes an empty queue, and keeps its namesake that has just been filled', async () => {
  for (const type of ['classic', 'quorum']) for (const vhost of vhosts) await declare(vhost, `swept-${type}`, type)
  await fillQueue(broker, 'east', 'swept-classic', 1)
  await fillQueue(broker, 'west', 'swept-quorum', 1)
  const {exitCode, stdout} = await run('delete_queue', '--where', 'messages=0', '--yes', '--formatter', 'json')
  expect([exitCode, JSON.parse(stdout).filter(({result}: {result: string}) => result === 'done')]).toMatchObject([
    0,
    [
      {vhost: 'east', name: 'swept-quorum'},
      {vhost: 'west', name: 'swept-classic'},
    ],
  ])
  expect(await list('type')).toEqual(['east/swept-classic classic', 'west/swept-quorum quorum'])
})

it('names the virtual host of a queue that is refused or fails', async () => {
  await declare('east', 'swept')
  await declare('west', 'swept', 'stream')
  expect(await run('delete_queue', '--where', 'messages=0', '--yes')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining("'swept' in vhost 'west' may hold more messages"),
  })
  expect(await run('purge_queue', '--yes')).toMatchObject({
    exitCode: 3,
    stdout: expect.stringContaining(
      '1 queue was purged.\nNot purged (a stream cannot be purged):\n  swept in vhost west\n',
    ),
  })
})
