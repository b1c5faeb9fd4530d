import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
})

async function runAsUser(tag: string, version: string, line: string) {
  const broker = new FakeBroker(version)
  broker.on(/^GET \/whoami/, () => [200, {name: 'ann', tags: [tag]}])
  broker.addExchange('amq.default', 'direct')
  broker.addQueue('jobs', [], {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'})
  broker.addQueue('failed', createMessages(2, {'x-last-death-queue': 'jobs'}))
  return {...(await run('-q', ...line.split(' '))), writes: broker.writes}
}

const declare = 'declare_shovel retry --src-queue failed --dest-queue jobs'
const refusal = {exitCode: 77, stderr: expect.stringContaining("'ann' needs the administrator tag to"), writes: []}

describe.each(['move_messages failed jobs', 'requeue_messages failed --yes', declare])('%s', (line) => {
  it.each([
    ['4.3.8', ''],
    ['4.4.1', ' --dry-run'],
  ])('refuses a policymaker on %s%s before any change', async (version, option) => {
    expect(await runAsUser('policymaker', version, line + option)).toMatchObject(refusal)
  })

  it.each([
    ['policymaker', '4.3.7'],
    ['policymaker', '4.4.0'],
    ['administrator', '4.4.2'],
  ])('accepts the tag %s on %s', async (tag, version) => {
    expect(await runAsUser(tag, version, line)).toMatchObject({exitCode: 0})
  })
})

it('names the tag that suffices to a user without the policymaker tag', async () => {
  expect(await runAsUser('management', '4.4.2', 'move_messages failed jobs')).toMatchObject(refusal)
})

it.each([
  ['amqp://ann@/%2F', 77],
  ['amqp://ann:@/%2F', 77],
  ['amqp://ann:s3cret@/%2F', 0],
  ['amqp://mq.example/%2F', 0],
])('ends the declaration of a policymaker with the URI %s with %i', async (uri, exitCode) => {
  const line = `${declare} --src-uri ${uri} --dest-uri ${uri}`
  expect(await runAsUser('policymaker', '4.4.2', line)).toMatchObject({exitCode})
})

describe.each([
  'queues: [{name: failed, type: quorum}]',
  'parameters: [{component: shovel, name: s, value: {src-uri: "amqp://", src-queue: failed, dest-uri: "amqp://", dest-queue: jobs}}]',
])('apply with %s', (definitions) => {
  const applyOn = (version: string) =>
    runAsUser(
      'policymaker',
      version,
      `apply --replace --allow-data-loss --ignore-clients ${writeDefinitionsFile(definitions)}`,
    )

  it('refuses a policymaker on 4.4.1', async () => {
    expect(await applyOn('4.4.1')).toMatchObject(refusal)
  })

  it('accepts one on 4.4.0', async () => {
    expect(await applyOn('4.4.0')).toMatchObject({exitCode: 0})
  })
})
