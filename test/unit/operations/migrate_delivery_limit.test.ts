import {expect, it} from 'vitest'
import {disableDefaultDeliveryLimit} from '../../../src/operations/migrate/delivery_limit.ts'
import {FakeBroker} from '../../helpers/fake_broker.ts'
import {connectToMock} from '../../helpers/mock_client.ts'
import {mockNetwork} from '../../helpers/network.ts'

mockNetwork()

it.each([
  [true, 'If its declaration was interrupted, delete it'],
  [false, 'Try again when all nodes are running.'],
])('suggests deleting a queue without replicas only if its node is running: %s', async (running, advice) => {
  const broker = new FakeBroker()
  broker.addQueue('jobs', [], {'x-queue-type': 'quorum'}).overrides = {state: 'down', members: ['two'], online: []}
  const nodes = [
    {name: 'one', running: true},
    {name: 'two', running},
  ]
  broker.on(/^GET \/nodes/, () => [200, nodes])
  await expect(disableDefaultDeliveryLimit(connectToMock(), ['/'])).rejects.toThrow(`no running replica. ${advice}`)
  expect(broker.writes).toEqual([])
})
