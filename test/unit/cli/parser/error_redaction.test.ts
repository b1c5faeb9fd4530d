import {describe, expect, it} from 'vitest'
import {mockNetwork} from '../../../helpers/network.ts'
import {runAs} from '../../../helpers/run.ts'

mockNetwork()

const uri = 'amqp://web:s3cret@mq'

// `runAs` fails if the output contains the secret.
describe.each(['rmqctl', 'rabbitmqctl'])('%s does not repeat a secret', (program) => {
  it.each([
    ['as a command', [uri]],
    ['as a formatter', ['list_queues', '--formatter', uri]],
    ['as a number', ['list_queues', '--timeout', '{"password":"s3cret"}']],
    ['as a name next to a selection', ['delete_queue', '--match', '^a', '{"password":"s3cret"}']],
    ['as the command of await', ['await', '{"password":"s3cret"}']],
  ])('%s', async (_, argv) => {
    expect(await runAs(program, {}, ...argv)).toMatchObject({exitCode: 64})
  })
})
