import amqp from 'amqplib'
import {beforeAll, expect, it} from 'vitest'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

// Some endpoints respond with 500 to a user without the monitoring tag.

const [vhost, user] = ['tenant', 'tenant']
const env = {RMQCTL_USERNAME: user, RMQCTL_PASSWORD: 's3cret'}

beforeAll(async () => {
  await sendRequest(broker, 'PUT', `/users/${user}`, {password: 's3cret', tags: 'management'})
  await createVhost(broker, vhost, ['guest', user])
  await sendRequest(broker, 'PUT', `/queues/${vhost}/orders`, {durable: true})
  const connection = await amqp.connect(`amqp://${user}:s3cret@127.0.0.1:${broker.amqpPort}/${vhost}`)
  return async () => {
    await connection.close()
    for (const path of [`/vhosts/${vhost}`, `/users/${user}`]) await sendRequest(broker, 'DELETE', path)
  }
})

it.each([
  ['list_connections user', /^tenant$/m],
  ['list_channels', /Listing channels/],
  ['list_queues name consumers', /^orders\t0$/m],
  ['describe_queue orders', /messages +none/],
  ['doctor', /No problems found/],
  ['top', /orders/],
])('%s works with only the management tag', async (commandLine, output) => {
  const {exitCode, stdout, stderr} = await runRmqctl(broker, [...commandLine.split(' '), '-p', vhost], {
    ...asRmqctl,
    env,
  })
  expect(exitCode, stderr).toBe(0)
  expect(stdout).toMatch(output)
})
