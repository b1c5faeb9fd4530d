import {describe, expect, it, onTestFinished} from 'vitest'
import {openConnection} from '../../../../src/cli/rabbitmqadmin/connection.ts'
import {createTestContext} from '../../../helpers/context.ts'
import {FakeBroker} from '../../../helpers/fake_broker.ts'
import {origin} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {runAs} from '../../../helpers/run.ts'

mockNetwork()

describe('rabbitmqadmin', () => {
  const variables = {HOME: '/nonexistent', RMQCTL_URL: 'http://green:15672'}

  async function open(values: Record<string, string>, fileValues = {}, environment: NodeJS.ProcessEnv = variables) {
    const {client} = await openConnection(
      {file: undefined, node: 'default', values, fileValues},
      createTestContext(environment),
    )
    onTestFinished(client.close)
    return client
  }

  it('uses RMQCTL_URL only if its own settings name no broker and no login', async () => {
    const login = {username: 'guest'}
    const clients = [await open({}), await open({hostname: 'blue'}), await open(login, login)]
    expect(clients.map(({url}) => url)).toEqual([variables.RMQCTL_URL, 'http://blue:15672', origin])
  })

  it("sends its own broker none of rmqctl's headers, and verifies the host name", async () => {
    const {account} = await open({hostname: 'blue', ssl: 'True'}, {}, {RMQCTL_HTTP_HEADER: 'x-key: s3cret'})
    expect(account).not.toHaveProperty('headers')
    expect(account).toHaveProperty('tls.rejectUnauthorized', true)
    expect(account).not.toHaveProperty('tls.checkServerIdentity')
  })

  it.each([
    ['declare', 'queue', 'name=q', 'arguments={"password":"s3cret"'],
    ['list', 'amqp://web:s3cret@mq'],
  ])('redacts a secret in the error of %s', async (...argv) => {
    expect((await runAs('rabbitmqadmin', {}, ...argv)).stderr).toContain('****')
  })

  it('deletes nothing under RMQCTL_DRY_RUN', async () => {
    const broker = new FakeBroker()
    expect((await runAs('rabbitmqadmin', {RMQCTL_DRY_RUN: '1'}, 'delete', 'queue', 'name=q')).stderr).toContain(
      'was not run',
    )
    expect(broker.writes).toEqual([])
  })
})
