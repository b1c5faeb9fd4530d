import {expect} from 'vitest'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {broker} from '../../helpers/live/shared_broker.ts'

it('a max-length for a quorum queue that has just been filled waits only without ample room', async ({
  isolatedVhost: {vhost, rmqctl, declare},
}) => {
  await declare('q', '--type', 'quorum')
  await fillQueue(broker, vhost, 'q', 200)
  const apply = (limit: number, ...argv: string[]) => {
    const policies = [{name: 'limit', pattern: '^q$', 'apply-to': 'queues', definition: {'max-length': limit}}]
    return rmqctl('apply', writeDefinitionsFile(JSON.stringify({policies})), ...argv)
  }
  // A command that has to wait refuses a shorter timeout at once.
  expect(await apply(100_000, '--timeout', '5')).toMatchObject({exitCode: 0})
  expect(await apply(100)).toMatchObject({exitCode: 2})
  expect(await drainQueue(broker, vhost, 'q')).toHaveLength(200)
})
