import {beforeEach, describe, expect, it} from 'vitest'
import * as messages from '../../../../src/client/api/messages/index.ts'
import * as queues from '../../../../src/client/api/queues/index.ts'
import {listUnavailable} from '../../../../src/client/api/queues/unavailable.ts'
import type {HttpClient} from '../../../../src/client/http/client.ts'
import {QueueUnavailable} from '../../../../src/model/queue_counts.ts'
import {loadVhost} from '../../../../src/operations/state/load.ts'
import {assertDeadLettersArrive} from '../../../../src/operations/state/risks.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {notFound} from '../../../helpers/management.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork, omittedQueues} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
let client: HttpClient
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
  client = connectToMock()
})

const ref = {vhost: '/', name: 'q'}
const quorum = {'x-queue-type': 'quorum'}
const members = ['rabbit@one', 'rabbit@two', 'rabbit@three']

describe('a queue whose node is down before 3.13', () => {
  function stopNode() {
    broker.degrade()
    broker.addQueue('q').overrides = {state: 'down'}
    broker.on(/ \/queues\/q\b/, () => [404, notFound])
    omittedQueues.push({...ref, type: 'classic', state: 'down'})
  }

  beforeEach(() => {
    broker = new FakeDirectory('3.12.14')
    broker.addExchange('x', 'direct')
  })

  it.each([['dump'], ['export_definitions', '-'], ['purge_queue', 'q'], ['delete_binding', 'x', 'q', '--if-exists']])(
    'stops %s',
    async (...argv) => {
      stopNode()
      expect(await run(...argv)).toMatchObject({exitCode: 69, stderr: expect.stringContaining('is down')})
      expect(broker.writes).toEqual([])
    },
  )

  it.each([
    ['q', '--if-exists'],
    ['--match', '^q', '--yes'],
  ])('does not count as deleted: %s', async (...args) => {
    broker.addQueue('q')
    broker.once(/^DELETE/, stopNode)
    expect(await run('delete_queue', ...args)).toMatchObject({exitCode: 69})
  })

  it('does not count as missing when its messages are read', async () => {
    stopNode()
    await expect(messages.get(client, ref, {count: 1, ackMode: 'keep'})).rejects.toThrow(QueueUnavailable)
  })
})

it('a drained node does not count toward the quorum of a queue', async () => {
  broker.addQueue('q', [], quorum).overrides = {members, online: members.slice(0, 2)}
  expect(await listUnavailable(client, '/', ['q'])).toEqual([])
  broker.degrade({running: true, being_drained: true})
  expect(await listUnavailable(client, '/', ['q'])).toMatchObject([ref])
})

it('the state of a virtual host shows that a dead-letter queue has lost quorum', async () => {
  broker.addQueue('source', [], {'x-max-length': 1, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q'})
  broker.addQueue('q', [], quorum).overrides = {members, online: members.slice(0, 2)}
  broker.degrade({running: true, being_drained: true})
  expect((await loadVhost(client, '/', {queues: ['source']})).findQueue('q')).toMatchObject({online: ['rabbit@one']})
})

it('a queue that reports no count is looked up in the listing', async () => {
  broker.addQueue('q').overrides = {state: 'down'}
  broker.responses.set('/queues/q', {...ref, type: 'classic'})
  expect(await listUnavailable(client, '/', ['q'])).toMatchObject([ref])
})

it('an unresponsive queue is not deleted on the word of a listing', async () => {
  broker.addQueue('q')
  broker.responses.set('/queues/q', {...ref, type: 'classic', state: 'unresponsive'})
  await expect(queues.remove(client, '/', 'q', ['if-empty'])).rejects.toThrow(QueueUnavailable)
})

it('dead letters that keep their routing key need the queue of that name', async () => {
  broker.addQueue('q', [], {'x-dead-letter-exchange': ''})
  broker.addQueue('dead').overrides = {state: 'down'}
  await expect(assertDeadLettersArrive(client, ref)).resolves.toBeUndefined()
  broker.bind('x', 'q', 'dead')
  await expect(assertDeadLettersArrive(client, ref)).rejects.toThrow('would be dropped')
})
