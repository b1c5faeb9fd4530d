import {describe, expect, it} from 'vitest'

import {testAction} from '../../helpers/base_commands.ts'
import {management, mockOverview, mockQueueLookup, notFound, specialChars} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const remove = (queue = 'orders/invoices') =>
  management().delete(`/api/queues/quorum/${queue}/replicas/delete`, {node: 'rabbit@two'})
const argv = ['queues', 'delete_member', '-p', 'orders', 'invoices', 'rabbit@two']

describe('queues delete_member', () => {
  testAction({
    argv,
    banner: 'Removing a replica of queue invoices on node rabbit@two...',
    firstRequest: () => remove(),
    arrange: () => void remove().reply(202),
  })

  it('accepts any queue in any virtual host', async () => {
    remove(`${specialChars.segment}/${specialChars.segment}`).reply(202)
    const argv = ['queues', 'delete_member', '-q', '-p', specialChars.name, specialChars.name, 'rabbit@two']
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  it('reports that the last replica stays, as rabbitmq-queues does', async () => {
    remove().reply(503, {error: 'service_unavailable', reason: 'last_node'})
    expect(await run(...argv, '-q')).toEqual({exitCode: 69, stdout: '', stderr: 'Error:\nlast_node\n'})
  })

  for (const [version, type, reason, text] of [
    ['4.0.5', 'classic', 'classic_queue_not_supported', 'Cannot add members to a classic queue'],
    ['4.2.9', 'classic', 'classic_queue_not_supported', 'Cannot delete members from a classic queue'],
    ['4.2.9', 'stream', 'not_quorum_queue', 'not_quorum_queue'],
    ['4.3.0', 'classic', 'classic_queue_not_supported', '{:unsupported, :rabbit_classic_queue}'],
    ['4.3.0', 'stream', 'not_quorum_queue', '{:unsupported, :rabbit_stream_queue}'],
  ] as const) {
    it(`prints the error of ${version} for a queue of type ${type}`, async () => {
      mockOverview(version)
      remove().reply(503, {error: 'service_unavailable', reason})
      if (version === '4.3.0') mockQueueLookup('orders/invoices', {type})
      expect(await run(...argv, '-q')).toEqual({exitCode: 69, stdout: '', stderr: `Error:\n${text}\n`})
    })
  }

  describe('if the API refuses a node outside of the cluster', () => {
    const refuseNode = () => remove().reply(400, {error: 'bad_request', reason: 'Node is not a cluster member'})

    it('succeeds if there is no replica on it', async () => {
      refuseNode()
      mockQueueLookup('orders/invoices', {type: 'quorum', members: ['rabbit@one']})
      expect(await run(...argv, '-q')).toEqual({exitCode: 0, stdout: '', stderr: ''})
    })

    it('reports that there is a replica on it', async () => {
      refuseNode()
      mockQueueLookup('orders/invoices', {type: 'quorum', members: ['rabbit@one', 'rabbit@two']})
      const {exitCode, stderr} = await run(...argv, '-q')
      expect(exitCode).toBe(65)
      expect(stderr).toMatch(/Node is not a cluster member/)
    })

    it('reports that the queue is a classic queue', async () => {
      refuseNode()
      mockQueueLookup('orders/invoices', {type: 'classic'})
      mockOverview('4.2.5')
      const stderr = 'Error:\nCannot delete members from a classic queue\n'
      expect(await run(...argv, '-q')).toEqual({exitCode: 69, stdout: '', stderr})
    })

    it('reports that the queue has another type', async () => {
      refuseNode()
      mockQueueLookup('orders/invoices', {type: 'stream', members: ['rabbit@two']})
      mockOverview()
      mockQueueLookup('orders/invoices', {type: 'stream'})
      const stderr = 'Error:\n{:unsupported, :rabbit_stream_queue}\n'
      expect(await run(...argv, '-q')).toEqual({exitCode: 69, stdout: '', stderr})
    })
  })

  it('reports that the queue does not exist', async () => {
    remove().reply(404, notFound)
    const stderr = "queue 'invoices' was not found in virtual host 'orders'\n"
    expect(await run(...argv, '-q')).toEqual({exitCode: 65, stdout: '', stderr})
  })

  it('reports that the version cannot change replicas over HTTP', async () => {
    remove().reply(405)
    mockOverview('3.10.8')
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(69)
    expect(stderr).toMatch(/^Error: RabbitMQ 3\.10\.8 does not have replica management over HTTP/)
  })

  it('reports that the administrator has disabled such changes', async () => {
    remove().reply(405, {error: 'method_not_allowed', reason: 'Broker settings disallow it.'})
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(69)
    expect(stderr).toMatch(/^Error: the broker configuration forbids changes to replicas /)
  })
})
