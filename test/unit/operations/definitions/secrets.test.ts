import {beforeEach, describe, expect, it} from 'vitest'
import {kindOf} from '../../../../src/operations/definitions/kinds/index.ts'
import {interpolate} from '../../../../src/operations/definitions/load/interpolation.ts'
import {describeItem} from '../../../../src/operations/definitions/load/naming.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createMessages} from '../../../helpers/fake_broker.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {notFound} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {createPolicy, toFile} from '../../../helpers/plans.ts'
import {runAs} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
})

// `runAs` fails if the output contains the secret.
const reference = `\${env:VALUE}`
const runWith = (command: string, definitions: object, ...flags: string[]) =>
  runAs('rmqctl', {VALUE: 's3cret'}, command, toFile(definitions), ...flags)

describe.each(['string', 'json', 'csv'])('a plan as %s', (formatter) => {
  const diff = async (definitions: object) => (await runWith('diff', definitions, '--formatter', formatter)).stdout

  it('shows the references in the names of a change and of its risk', async () => {
    const queue = {
      vhost: 's3cret',
      name: 's3cret',
      type: 'classic',
      durable: true,
      auto_delete: false,
      arguments: {},
      messages: 3,
    }
    broker.addVhost('s3cret')
    broker.responses.set('/queues/s3cret', [queue]).set('/queues/s3cret/s3cret', queue)
    broker.on(/^GET \/queues\/s3cret\/rmqctl/, () => [404, notFound])
    expect(await diff({queues: [{vhost: reference, name: reference, arguments: {'x-max-length': 1}}]})).toContain(
      reference,
    )
  })

  it('shows the reference in a routing key', async () => {
    broker.addQueue('q')
    expect(await diff({bindings: [{source: 'amq.direct', destination: 'q', routing_key: reference}]})).toContain(
      'amq.direct',
    )
  })

  it('omits referenced values, passwords and the credentials of URIs', async () => {
    const global_parameters = [
      {name: 'a', value: reference},
      {name: 'b', value: 'amqp://web:hunter2@mq'},
      {name: 'c', value: {password: 271828}},
    ]
    const stdout = await diff({global_parameters})
    expect(stdout).toContain('create')
    expect(stdout).not.toContain('271828')
  })

  it('omits the detail of a risk that has a referenced value', async () => {
    broker.addQueue('s3cret', createMessages(3))
    broker.addQueue('q', createMessages(3), {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 's3cret'})
    const policies = [createPolicy({'max-length': 3, overflow: 'reject-publish'}, {pattern: reference})]
    expect(await diff({policies})).toMatch(/dead.letter/)
  })
})

it.each([
  ['a referenced value', reference, 'rejected s3cret'],
  ['a referenced value as character codes', reference, `rejected [${[...Buffer.from('s3cret')]}]`],
  ['a password of the file', 'amqp://web:hunter2@mq', 'rejected hunter2'],
  ['another URI', 'plain', 'rejected amqp://web:hunter2@mq'],
])('the reason of a rejected change omits %s', async (title, value, reason) => {
  broker.on(/^PUT/, () => [400, {error: 'bad_request', reason}])
  const {stdout} = await runWith('apply', {global_parameters: [{name: 'a', value}]})
  expect(stdout).toMatch(title.endsWith('codes') ? /The reason is redacted/ : /rejected \S*(\*{4}|VALUE)/)
})

it('the reason of a rejected change omits a referenced number', async () => {
  broker.on(/^PUT/, () => [400, {error: 'bad_request', reason: 'rejected 271828'}])
  const {stdout} = await runAs(
    'rmqctl',
    {VALUE: '271828'},
    'apply',
    toFile({policies: [createPolicy({'max-length': reference})]}),
  )
  expect(stdout).toContain('rejected ****')
})

it('an object is described by its name as the file has it', () => {
  expect(describeItem({kind: kindOf('queues', {}), item: {name: 's3cret'}, redactedItem: {name: reference}})).toContain(
    reference,
  )
})

it('a skipped reference is not read', () => {
  expect(
    interpolate(
      {VALUE: 's3cret'},
      [reference],
      'desired.yaml',
      () => true,
      undefined,
      () => true,
    ).value,
  ).toEqual([reference])
})
