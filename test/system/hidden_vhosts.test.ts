// @versions 3.13.7 4.3

import {beforeAll, expect, it, onTestFinished} from 'vitest'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const env = {RMQCTL_USERNAME: 'monitor', RMQCTL_PASSWORD: 's3cret'}
const run = (...args: string[]) => runRmqctl(broker, args, {...asRmqctl, env})

beforeAll(async () => {
  await send('PUT', '/users/monitor', {password: 's3cret', tags: 'monitoring,policymaker'})
  await createVhost(broker, 'hidden')
  await createVhost(broker, 'visible', ['guest', 'monitor'])
  for (const vhost of ['hidden', 'visible']) {
    await send('PUT', `/queues/${vhost}/q`, {durable: true})
    await send('PUT', `/vhost-limits/${vhost}/max-queues`, {value: 9})
    for (const kind of ['policies', 'operator-policies'])
      await send('PUT', `/${kind}/${vhost}/p`, {pattern: 'q', definition: {'max-length': 5}})
  }
  return async () => {
    for (const path of ['/vhosts/hidden', '/vhosts/visible', '/users/monitor']) await send('DELETE', path)
  }
})

it.each(['queues', 'exchanges', 'bindings', 'consumers', 'policies', 'operator_policies', 'parameters'])(
  'list_%s --all-vhosts prints the visible rows, and exits with 3',
  async (noun) => {
    const {exitCode, stdout, stderr} = await run(`list_${noun}`, '--all-vhosts', '--silent')
    expect({exitCode, stderr}).toEqual({exitCode: 3, stderr: expect.stringMatching(/^Error: .*'hidden'.*'monitor'/)})
    expect(stdout).toMatch(noun === 'consumers' ? /^$/ : /^(visible\t.*\n)+$/)
  },
)

it('the error does not depend on the name of the first hidden virtual host', async () => {
  await send('POST', '/definitions', {vhosts: [{name: '..'}]})
  onTestFinished(async () => void (await broker.rabbitmqctl('delete_vhost', '..')))
  expect((await run('list_exchanges', '--all-vhosts')).stderr).toMatch(/^Error: .*'hidden'/)
})

it('list_vhost_limits --all-vhosts prints what --global does', async () => {
  expect(await run('list_vhost_limits', '-q', '--all-vhosts')).toEqual(await run('list_vhost_limits', '-q', '--global'))
})

it.each(['list_queues', 'list_policies', 'describe_queue q', 'purge_queue q', 'delete_queue q', 'declare_queue q'])(
  '%s suggests --vhost to a user without access to the default virtual host',
  async (line) => {
    const {exitCode, stderr} = await run(...line.split(' '))
    expect({exitCode, stderr}).toEqual({
      exitCode: 77,
      stderr: expect.stringContaining("'/'. Select yours with --vhost"),
    })
  },
)

it('--all-vhosts still fails without the required tag', async () => {
  expect(await run('list_permissions', '--all-vhosts')).toMatchObject({exitCode: 77})
})

it.each([
  ['doctor'],
  ['check_queue', 'q'],
  ['describe_queue', 'q'],
  ['describe_exchange', 'amq.direct'],
  ['diagnostics', 'list_policies_that_match', 'q'],
])('%s fails for a hidden virtual host', async (...args) => {
  expect(await run(...args, '-p', 'hidden')).toMatchObject({exitCode: 77})
})

it.each([['doctor'], ['check_queue', 'q']])('%s is UNKNOWN for a hidden virtual host', async (...args) => {
  expect(await run(...args, '-p', 'hidden', '--formatter', 'nagios')).toMatchObject({
    exitCode: 3,
    stdout: expect.stringMatching(/^RABBITMQ UNKNOWN .*hidden/),
  })
})
