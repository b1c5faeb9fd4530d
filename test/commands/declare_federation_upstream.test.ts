import {beforeEach, describe, expect, it} from 'vitest'
import {writeDefinitionsFile} from '../helpers/definitions_file.ts'
import {accessRefused, FakeBroker} from '../helpers/fake_broker.ts'
import {runAs} from '../helpers/run.ts'

const uri = 'amqps://app:s3cret@eu.example/orders'

let broker: FakeBroker
let stored: object | undefined
let rejection: string | undefined
beforeEach(() => {
  broker = new FakeBroker()
  stored = rejection = undefined
  // A policymaker cannot see whether the plugin is enabled.
  broker.on(/^GET \/nodes/, () => accessRefused)
  broker.on(/^GET \/parameters\/federation-upstream\/eu$/, () => stored && [200, {value: stored}])
  broker.on(
    /^GET \/parameters(\/federation-upstream)?$/,
    () => stored && [200, [{vhost: '/', component: 'federation-upstream', name: 'eu', value: stored}]],
  )
  broker.on(/^PUT \/parameters\/federation-upstream\/eu$/, ({value}) => {
    if (rejection) return [400, {error: 'bad_request', reason: rejection}]
    stored = value as object
    return [201]
  })
})

const declare = (...args: string[]) =>
  runAs('rmqctl', {PW: 's3cret/@'}, '-q', 'declare_federation_upstream', 'eu', ...args)

describe('declare_federation_upstream', () => {
  it('creates an upstream once', async () => {
    const args = ['--uri', uri, '--max-hops', '2', '--message-ttl', '0', '--trust-user-id']
    expect(await declare(...args)).toEqual({exitCode: 0, stdout: 'The federation upstream was created\n', stderr: ''})
    expect(await declare(...args)).toMatchObject({exitCode: 0, stdout: 'The federation upstream already exists\n'})
    expect(stored).toEqual({uri, 'max-hops': 2, 'message-ttl': 0, 'trust-user-id': true, 'ack-mode': 'on-confirm'})
    expect(broker.writes).toHaveLength(1)
  })

  it('reads URIs from a file, and a password from a variable', async () => {
    const file = writeDefinitionsFile(`${uri}\r\n\r\namqp://[::1]:5672\r\n`)
    await declare('--uri', `\${file:${file}}`, '--uri', 'amqp://app:${env:PW}@us.example')
    expect(stored).toMatchObject({uri: [uri, 'amqp://[::1]:5672', 'amqp://app:s3cret%2F%40@us.example']})
  })

  it.each([
    [[], 64, '--uri is required'],
    [['--uri', uri, '--queue-type', 'stream'], 64, '--queue-type must be one of classic, quorum'],
    [['--uri', '${env:NONE}'], 65, '--uri: the variable NONE is not set.'],
    [['--uri', '${file:none}'], 65, '--uri: the file none cannot be read (ENOENT).'],
    [['--uri', 'amqp://app:s3cret/x@eu.example'], 65, '--uri must be an AMQP URI'],
    [['--uri', 'amqp://app:s3cret:x@eu.example'], 65, '--uri must be an AMQP URI'],
    [['--uri', 'amqp://app:s3cret%zz@eu.example'], 65, '--uri must be an AMQP URI'],
    [['--uri', '@uri.txt'], 65, "write '${file:PATH}'"],
    [['--uri', ''], 65, '--uri must be an AMQP URI'],
  ])('refuses %j before any request', async (args, exitCode, message) => {
    expect(await declare(...args)).toMatchObject({exitCode, stderr: expect.stringContaining(message)})
    expect(broker.requests).toEqual([])
  })

  it.each([
    [`"${uri}" not a valid URI: {bad,["app","s3cret"]}`, '["app","****"]'],
    [`not a valid URI: [${[...Buffer.from(uri)]}]`, 'it contains a secret'],
    ['component federation-upstream not found', 'rabbitmq-plugins enable rabbitmq_federation'],
  ])('explains the rejection %s', async (reason, message) => {
    rejection = reason
    expect(await declare('--uri', uri)).toMatchObject({exitCode: 69, stderr: expect.stringContaining(message)})
  })

  it.each([
    ['no exchange', {'federation-upstream': 'us'}, 'default', 0],
    ['an exchange', {'federation-upstream': 'eu'}, 'default', 2],
    ['an exchange, through a set,', {'federation-upstream-set': 'all'}, 'default', 2],
    ['an exchange, without cleanup,', {'federation-upstream': 'eu'}, 'never', 0],
  ])('with --replace, if %s uses it (%j, %s), exits with %i', async (_, definition, mode, exitCode) => {
    stored = {uri: 'amqp://old.example', 'resource-cleanup-mode': mode}
    broker.policies.set('p', {vhost: '/', name: 'p', pattern: '', 'apply-to': 'all', priority: 0, definition})
    broker.addQueue('jobs')
    broker.addExchange('events', 'topic', {policy: 'p'})
    expect(await declare('--uri', uri, '--replace')).toMatchObject({exitCode})
  })
})
