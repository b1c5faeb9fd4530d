// @versions 3.13.7 4.2.5 4.3

import {afterAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'
import {fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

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

describe.each([
  ['delete_exchange', 'exchanges', {type: 'topic'}],
  ['clear_policy', 'policies', {pattern: '^none$', definition: {'max-length': 1}}],
])('%s', (command, resource, body) => {
  const all = ['east/kept', 'east/swept', 'west/kept', 'west/swept']
  const listLeft = async () => {
    const responses = await Promise.all(all.map((path) => callApi(broker, 'GET', `/${resource}/${path}`)))
    return all.filter((_, index) => responses[index]?.status === 200)
  }
  async function runAsTenant(tags: string, ...argv: string[]) {
    await send('PUT', '/users/sweeper', {password: 's3cret', tags})
    await send('PUT', '/permissions/east/sweeper', {configure: '.*', write: '.*', read: '.*'})
    onTestFinished(async () => void (await callApi(broker, 'DELETE', '/users/sweeper')))
    const env = {RMQCTL_USERNAME: 'sweeper', RMQCTL_PASSWORD: 's3cret'}
    return runRmqctl(broker, [command, '--all-vhosts', '--match', '^swept', '--yes', ...argv], {...asRmqctl, env})
  }
  beforeEach(async () => {
    for (const path of all) await send('PUT', `/${resource}/${path}`, body)
  })

  it('previews with the virtual host, and deletes only with --yes and only what matches', async () => {
    const stdout = expect.stringMatching(/^vhost +name .*\neast +swept .*\nwest +swept /m)
    expect(await run(command)).toMatchObject({exitCode: 2, stdout})
    expect(await run(command, '--yes', '--dry-run')).toMatchObject({exitCode: 0, stdout})
    expect(await listLeft()).toEqual(all)
    expect(await run(command, '--yes')).toMatchObject({exitCode: 0})
    expect(await listLeft()).toEqual(['east/kept', 'west/kept'])
  })

  it('refuses while the user cannot look into a virtual host, unless it is left out', async () => {
    expect(await runAsTenant('monitoring,policymaker')).toMatchObject({exitCode: 77})
    expect(await listLeft()).toEqual(all)
    expect(await runAsTenant('monitoring,policymaker', '--where', 'vhost=east')).toMatchObject({exitCode: 0})
    expect(await listLeft()).toEqual(['east/kept', 'west/kept', 'west/swept'])
  })

  it('covers a virtual host in which an administrator has no permissions', async () => {
    expect(await runAsTenant('administrator')).toMatchObject({exitCode: 0})
    expect(await listLeft()).toEqual(['east/kept', 'west/kept'])
  })
})

it('delete_exchange keeps the topic permissions of each virtual host, or deletes nothing', async () => {
  const grant = {vhost: 'west', user: 'guest', exchange: 'swept', write: '^own', read: ''}
  for (const vhost of vhosts) await send('PUT', `/exchanges/${vhost}/swept`, {type: 'topic'})
  await send('PUT', '/topic-permissions/west/guest', grant)
  const {exitCode} = await run('delete_exchange', '--yes')
  const {status} = await callApi(broker, 'GET', '/exchanges/east/swept')
  expect([exitCode, status]).toEqual(isVersionAtLeast('4.3') ? [2, 200] : [0, 404])
  expect(await send('GET', '/vhosts/west/topic-permissions')).toEqual([grant])
})
