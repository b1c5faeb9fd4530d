// @versions 3.10.8 3.13.7 4.2.5 4.3

import {describe} from 'vitest'

import {supports} from '../../../src/model/capabilities.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {it as isolatedIt} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue, fillQueueByExchange} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'

const it = isolatedIt.extend<{logIn: (grant?: object) => Promise<string>; listLasting: () => Promise<string[]>}>({
  /** Adds a policymaker, who cannot read permissions, and returns the option to log in. */
  logIn: async ({isolatedVhost: {segment}, task}, use) => {
    const username = `mover-${task.id}`
    await sendRequest(broker, 'PUT', `/users/${username}`, {password: 's3cret', tags: 'policymaker'})
    await use(async (grant) => {
      const patterns = {configure: '.*', write: '.*', read: '.*', ...grant}
      await sendRequest(broker, 'PUT', `/permissions/${segment}/${username}`, patterns)
      return `--url=${Object.assign(new URL(broker.url), {username, password: 's3cret'}).href}`
    })
    await sendRequest(broker, 'DELETE', `/users/${username}`)
  },
  listLasting: ({isolatedVhost: {namesOf}}, use) =>
    use(async () => (await namesOf('exchanges')).filter((name) => name.endsWith('.rmqctl')).sort()),
})

describe.concurrent('the exchange QUEUE.rmqctl', () => {
  it.for(['administrator', ...(supports(broker.version, 'restrictedLocalUris') ? [] : ['policymaker'])])(
    'is created only where a move of the %s delivers messages',
    async (tag, {isolatedVhost: {vhost, rmqctl, declare}, logIn, listLasting, expect}) => {
      const login = tag === 'policymaker' ? [await logIn()] : []
      const full = ['--argument', 'x-max-length=0', '--argument', 'x-overflow=reject-publish']
      await Promise.all([declare('from'), declare('to'), declare('full', ...full)])
      const move = async (...args: string[]) => (await rmqctl('move_messages', ...login, 'from', ...args)).exitCode
      expect(await move('to')).toBe(0)
      await fillQueue(broker, vhost, 'from', 3, {headers: {cause: 'bug'}})
      expect([await move('full'), await move('to', '--header', 'cause=other')]).toEqual([3, 0])
      expect(await listLasting()).toEqual([])
      expect([await move('to', '--header', 'cause=bug'), await listLasting()]).toEqual([0, ['to.rmqctl']])
      // A peek does not cover so many, so they are all sorted, and return.
      await fillQueue(broker, vhost, 'from', 1001)
      expect(await move('full', '--header', 'cause=bug')).toBe(3)
      expect(await listLasting()).toEqual(['from.rmqctl', 'to.rmqctl'])
    },
  )

  it.for(['configure', 'read'])(
    'stops a staged move before it begins if the %s permission excludes it',
    async (access, {isolatedVhost: {vhost, rmqctl, declare}, logIn, listLasting, expect}) => {
      await Promise.all([declare('from'), declare('to')])
      await fillQueue(broker, vhost, 'from', 2, {headers: {cause: 'bug'}})
      const login = await logIn({[access]: '^(?!from\\.rmqctl)'})
      const outcome = await rmqctl('move_messages', login, '--header', 'cause=bug', 'from', 'to')
      expect(outcome).toMatchObject({exitCode: 77})
      expect([await listLasting(), await drainQueue(broker, vhost, 'from')]).toEqual([[], ['0', '1']])
    },
  )

  it('is created neither for an empty file nor for an empty converted queue', async ({
    isolatedVhost: {vhost, rmqctl, declare},
    listLasting,
    expect,
  }) => {
    await Promise.all([declare('empty'), declare('filled')])
    await rmqctl('declare_binding', 'amq.fanout', 'empty')
    await rmqctl('publish_message', '--from', writeDefinitionsFile(''), '--to-queue', 'empty')
    await fillQueueByExchange(broker, vhost, 'filled', 1)
    const outcome = await rmqctl('convert_queues')
    expect([outcome.exitCode, outcome.stderr.includes('.rmqctl')]).toEqual([0, false])
    expect(await listLasting()).toEqual(['filled.rmqctl'])
  })
})
