import {beforeEach, expect, it} from 'vitest'
import {isNotFoundConclusive} from '../../../../src/client/api/queues/single.ts'
import {FakeBroker} from '../../../helpers/fake_broker.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'

mockNetwork()

let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
  broker.on(/amq\.default/, () => [404, {error: 'Object Not Found', reason: 'Not Found'}])
})

const logInAs = (tag: string) => broker.on(/^GET \/whoami/, () => [200, {name: 'app', tags: [tag]}])

it('believes the 404 of a queue without checking the access of an administrator', async () => {
  logInAs('administrator')
  expect(await isNotFoundConclusive(connectToMock(), '/')).toBe(true)
  expect(broker.requests.join()).not.toContain('amq.default')
})

it('rejects the 404 of a queue if its virtual host may be hidden from the user', async () => {
  logInAs('policymaker')
  await expect(isNotFoundConclusive(connectToMock(), '/')).rejects.toThrow("user 'app' has no access")
})
