import {beforeEach, describe, expect, it} from 'vitest'
import {declareLink} from '../../src/operations/links/declare.ts'
import {shovel} from '../../src/operations/links/shovel.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {FakeBroker} from '../helpers/fake_broker.ts'
import {connectToMock} from '../helpers/mock_client.ts'
import {runAs} from '../helpers/run.ts'

const local = 'amqp:///%2F'
const remote = 'amqps://app:s3cret@eu.example/orders'
const value = {'src-uri': local, 'src-queue': 'a', 'dest-uri': local, 'dest-queue': 'b'}

let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
  for (const name of ['a', 'b']) broker.addQueue(name)
  broker.addQueue('short', [], {'x-max-length': 5})
  for (const name of ['events', 'empty']) broker.addExchange(name, 'topic')
  broker.addExchange('inner', 'fanout', {internal: true})
  broker.bind('events', 'b', 'paid.#')
  broker.on(/^PUT \/parameters\/shovel\/mover$/, (body) => {
    broker.shovels.set('mover', body.value as typeof value)
    return [201]
  })
})

const options = {replace: false, 'allow-data-loss': false, 'dry-run': false}
const rmqctl = (line: string) => runAs('rmqctl', {EU: remote}, ...line.split(' '))
const declare = (line: string) => rmqctl(`declare_shovel mover ${line}`)

describe('declare_shovel', () => {
  it('creates a shovel that waits for confirms', async () => {
    expect(await declare('--src-queue a --dest-queue b --dest-uri ${env:EU} --src-prefetch-count 5')).toEqual({
      exitCode: 0,
      stdout: "Declaring shovel 'mover' in vhost '/' ...\nThe shovel was created\n",
      stderr: '',
    })
    expect(broker.shovels.get('mover')).toEqual({
      ...value,
      'dest-uri': remote,
      'src-prefetch-count': 5,
      'ack-mode': 'on-confirm',
    })
  })

  it('does not restart an equivalent shovel', async () => {
    broker.shovels.set('mover', {...value, 'src-uri': [local], 'src-protocol': 'amqp091', 'prefetch-count': 5})
    expect((await declare('-q --src-queue a --dest-queue b --src-prefetch-count 5')).stdout).toBe(
      'The shovel already exists\n',
    )
    expect(broker.writes).toEqual([])
  })

  it('overwrites other settings only with --replace', async () => {
    broker.shovels.set('mover', {...value, 'dest-uri': remote, 'ack-mode': 'no-ack'})
    expect(await declare('--src-queue a --dest-queue b')).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining('ack-mode is "no-ack" and not "on-confirm", dest-uri differs.'),
    })
    expect(broker.writes).toEqual([])
    expect((await declare('-q --src-queue a --dest-queue b --replace')).stdout).toBe('The shovel was replaced\n')
  })

  it('does not overwrite a shovel that is created while its request is held up', async () => {
    useFakeClock()
    broker = new FakeBroker()
    for (const name of ['a', 'b']) broker.addQueue(name)
    broker.holdUp(/^PUT /, () => broker.shovels.set('mover', {...value, 'dest-queue': 'other'}))
    expect(await declare('--src-queue a --dest-queue b --retries 1')).toMatchObject({exitCode: 65})
    expect(broker.shovels.get('mover')).toMatchObject({'dest-queue': 'other'})
  })

  it('creates no shovel to a queue that is down', async () => {
    broker.addQueue('b').overrides = {state: 'down'}
    expect(await declare('--src-queue a --dest-queue b')).toMatchObject({exitCode: 69})
    expect(broker.writes).toEqual([])
  })

  it('shows no password from a setting that differs', async () => {
    broker.shovels.set('mover', {...value, 'dest-publish-properties': {reply_to: 'amqp://app:hunter2@mq'}})
    await expect(declareLink(connectToMock(), shovel, {vhost: '/', name: 'mover', value}, options)).rejects.toThrow(
      /reply_to.*\*\*\*/,
    )
  })

  it.each(['hunt%65r2', 'hunter2'])('hides the password %s in the reason of a rejection', async (password) => {
    broker.on(/^PUT /, () => [400, {error: 'bad_request', reason: `cannot use ${password} here`}])
    const link = {vhost: '/', name: 'other', value: {...value, 'dest-uri': 'amqp://app:hunt%65r2@mq'}}
    await expect(declareLink(connectToMock(), shovel, link, options)).rejects.toThrow('cannot use **** here')
  })

  it('does not delete the temporary queue of a shovel from an exchange', async () => {
    broker.shovels.set('mover', {'src-uri': local, 'src-exchange': 'events', 'dest-uri': remote})
    expect(await declare('--src-queue a --dest-queue b --replace')).toMatchObject({exitCode: 2})
  })

  it.each([
    ['--src-queue a', 64, 'exactly one of --dest-address, --dest-exchange, --dest-queue is required'],
    ['--src-queue a --src-exchange events --dest-queue b', 64, '--src-queue cannot be combined with --src-exchange'],
    ['--src-queue a --dest-queue b --dest-exchange-key k', 64, '--dest-exchange-key requires --dest-exchange'],
    ['--src-queue a --dest-address b', 64, '--dest-address requires --dest-uri'],
    ['--src-queue a --dest-exchange=', 64, 'instead of the default exchange'],
    ['--src-queue a --dest-queue b --ack-mode never', 64, '--ack-mode must be one of'],
    ['--src-queue x --dest-queue b', 65, "there is no queue 'x'"],
    ['--src-queue a --dest-exchange x', 65, "there is no exchange 'x'"],
    ['--src-queue a --dest-exchange inner', 65, 'is internal'],
    ['--src-queue a --dest-queue a', 65, 'would loop'],
    [`--src-uri ${remote} --src-queue x --dest-uri ${remote} --dest-queue x`, 65, 'would loop'],
    ['--src-queue b --dest-exchange events --allow-data-loss', 65, 'would loop'],
    ['--src-exchange events --dest-queue b', 65, 'needs --src-exchange-key'],
    ['--source-queue a --destination-queue b', 64, 'did you mean --dest-queue?'],
    ['--src-exchange events --src-exchange-key paid.* --dest-exchange events', 65, 'would loop'],
    ['--src-queue a --dest-exchange empty', 2, 'would drop all messages'],
    ['--src-queue a --dest-exchange events', 2, 'may drop some messages'],
    ['--src-queue a --dest-queue short', 2, 'keeps at most 5 messages'],
  ])('refuses %s with %i, also in a dry run', async (line, exitCode, message) => {
    for (const args of [line, `${line} --dry-run`])
      expect(await declare(args)).toMatchObject({exitCode, stderr: expect.stringContaining(message)})
    expect(broker.writes).toEqual([])
  })

  it.each([
    '--src-queue a --dest-exchange events --dest-exchange-key paid',
    '--src-exchange empty --src-exchange-key paid.* --dest-exchange events',
    '--src-exchange events --src-exchange-key new --dest-exchange events --dest-exchange-key paid',
    '--src-queue a --dest-exchange empty --allow-data-loss',
    `--src-queue a --dest-uri ${remote} --dest-queue a`,
  ])('accepts %s', async (line) => {
    expect(await declare(line)).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('finds a loop through another shovel, but not through the one that it replaces', async () => {
    broker.shovels.set('mover', value)
    expect((await rmqctl('declare_shovel back --src-queue b --dest-queue a')).stderr).toContain(
      "shovel 'mover' leads back",
    )
    expect(await declare('--src-queue b --dest-queue a --replace')).toMatchObject({exitCode: 0})
  })

  it.each([
    ['declare_shovel mover --dry-run --trace-http', 'would be created'],
    ['declare_shovel mover surplus', 'too many arguments'],
    ['declare_shovel mover --dest-uri app:s3cret@eu.example', 'must be an AMQP URI'],
    [`declare_shovel mover --dest-url ${remote}`, '--dest-url'],
  ])('shows no password for %s', async (line, expected) => {
    const uris = `--dest-uri ${remote} --dest-uri \${env:EU} --dest-uri=amqps://us.example?password=s3cret`
    const {stdout, stderr} = await rmqctl(`${line} --src-queue a --dest-queue b ${uris}`)
    expect(stdout + stderr).toContain(expected)
    expect(stdout + stderr).not.toContain('s3cret')
    expect(broker.writes).toEqual([])
  })
})
