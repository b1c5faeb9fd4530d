// Which operations need --allow-data-loss for which queue settings. A cell changes only on purpose.
import {expect, it} from 'vitest'
import {useFakeClock} from '../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {createMessages, FakeBroker} from '../../helpers/fake_broker.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run, withStreams} from '../../helpers/run.ts'

mockNetwork()

type Settings = Record<string, unknown>

const dayMs = 86_400_000
const deadLetterTo = (queue: string) => ({'dead-letter-exchange': '', 'dead-letter-routing-key': queue})
const rejecting = {overflow: 'reject-publish'}
const toArguments = (settings: Settings) =>
  Object.fromEntries(Object.entries(settings).map(([key, value]) => [`x-${key}`, value]))
const toPolicy = (definition: Settings) => ({
  vhost: '/',
  name: 'p',
  pattern: '^q$',
  'apply-to': 'queues',
  priority: 0,
  definition,
})
const toFile = (content: object) => writeDefinitionsFile(JSON.stringify(content))

/** The queue `q` has three messages. It gets one more while it has the settings, or it gets or loses the settings. */
const operations: Record<string, (settings: Settings) => [present: Settings, ...argv: string[]]> = {
  move: (settings) => [settings, 'move_messages', 'source', 'q'],
  restore: (settings) => [settings, 'publish_message', '--from', toFile({queue: 'q', routing_key: 'q', payload: 'm1'})],
  shovel: (settings) => [settings, 'declare_shovel', 's', '--src-queue', 'source', '--dest-queue', 'q', '--dry-run'],
  convert: (settings) => [settings, 'convert_queues', 'q', '--dry-run'],
  set: (settings) => [{}, 'diff', toFile({policies: [toPolicy(settings)]})],
  replace: (settings) => [{}, 'diff', toFile({queues: [{name: 'q', arguments: toArguments(settings)}]})],
  clear: (settings) => [settings, 'diff', toFile({rmqctl: {absent: {policies: [{name: 'p'}]}}})],
  'drop-head': (settings) => [settings, 'update_policy', 'p', 'overflow=drop-head', '--dry-run'],
}

/** The settings, the operations that are refused, and whether the queue has a consumer or is a quorum queue. */
const decisions: [settings: Settings, refused: string, variant?: 'consumed' | 'quorum'][] = [
  [{'max-length': 100}, 'shovel'],
  [{'max-length': 100}, 'shovel', 'quorum'],
  [{'max-length': 3}, 'move restore shovel set replace'],
  [{'max-length': 2}, 'move restore shovel set replace'],
  [{'max-length': 2}, 'move restore shovel set replace', 'quorum'],
  [{'max-length': 100, ...rejecting}, ''],
  [{'max-length': 3, ...rejecting}, 'drop-head'],
  [{'max-length': 3, ...rejecting}, 'drop-head', 'quorum'],
  [{'max-length': 2, ...rejecting}, 'set drop-head'],
  [{'max-length': 100, overflow: 'reject-publish-dlx', ...deadLetterTo('dead')}, 'shovel convert clear'],
  [{'max-length': 2, ...deadLetterTo('dead')}, 'set replace clear'],
  [{'max-length': 2, ...rejecting, ...deadLetterTo('dead')}, 'set clear'],
  [{'max-length': 2, ...deadLetterTo('limited')}, 'shovel set replace clear'],
  [{'max-length': 2, ...deadLetterTo('full')}, 'move restore shovel set replace clear'],
  [{'message-ttl': 1000, ...deadLetterTo('limited')}, 'shovel replace clear'],
  [{'message-ttl': 1000, ...deadLetterTo('full')}, 'move restore shovel set replace clear'],
  [{'max-length-bytes': 1000}, 'shovel'],
  [{'max-length-bytes': 6}, 'move restore shovel set replace'],
  [{'max-length-bytes': 6, ...rejecting}, 'drop-head'],
  [{'message-ttl': 1000}, 'move restore shovel replace'],
  [{'message-ttl': 1000}, 'replace', 'consumed'],
  [{'message-ttl': dayMs / 24 - 1}, 'move restore shovel replace'],
  [{'message-ttl': dayMs / 24}, 'move shovel replace'],
  [{'message-ttl': 6 * dayMs}, 'move shovel replace'],
  [{'message-ttl': dayMs, ...deadLetterTo('full')}, 'move restore shovel set replace clear'],
  [{'message-ttl': dayMs, 'max-length': 3}, 'move restore shovel set replace'],
  [{'message-ttl': 1000, ...deadLetterTo('daily')}, 'move shovel replace clear'],
  [{'max-length': 3, ...deadLetterTo('daily')}, 'move restore shovel set replace clear'],
  [{'message-ttl': 28 * dayMs}, 'replace'],
  [{'message-ttl': 1000, ...deadLetterTo('dead')}, 'clear'],
  [{'message-ttl': 1000, ...deadLetterTo('archive')}, 'clear'],
  [{'message-ttl': 1000, ...deadLetterTo('missing')}, 'move restore shovel replace clear'],
  [{'message-ttl': 1000, ...deadLetterTo('q')}, 'move restore shovel convert replace clear'],
  [{expires: 60_000}, 'move restore shovel convert set replace'],
  [{expires: 60_000, ...deadLetterTo('dead')}, 'move restore shovel convert set replace clear'],
  [{expires: 28 * dayMs}, 'set replace'],
  [{'delivery-limit': 5}, 'set', 'quorum'],
  [{'delivery-limit': 5, ...deadLetterTo('limited')}, 'clear', 'quorum'],
  [{'delivery-limit': 5, ...deadLetterTo('missing')}, 'set clear', 'quorum'],
  [{'dead-letter-strategy': 'at-least-once', ...rejecting, ...deadLetterTo('dead')}, 'clear drop-head', 'quorum'],
]

it.for([
  ['classic', 'on-confirm', 0],
  ['classic', 'on-publish', 2],
  ['quorum', 'on-confirm', 2],
] as const)(
  'a shovel from a %s queue with %s to a queue that may reject messages exits with %i',
  async ([type, mode, exitCode]) => {
    const broker = new FakeBroker()
    broker.addQueue('source', [], {'x-queue-type': type, ...(type === 'quorum' && {'x-delivery-limit': 20})})
    broker.addQueue('q', [], toArguments({'max-length': 2, ...rejecting}))
    const ends = ['--src-queue', 'source', '--dest-queue', 'q']
    expect(await run('declare_shovel', 's', ...ends, '--ack-mode', mode, '--dry-run')).toMatchObject({exitCode})
  },
)

it.for(decisions)('with %j, refuses "%s" (%s)', async ([settings, expected, variant]) => {
  useFakeClock({minSleepMs: 1000})
  const broker = new FakeBroker()
  broker.addQueue('dead')
  broker.addQueue('limited', [], {'x-max-length': 10})
  broker.addQueue('full', createMessages(2), {'x-max-length': 2})
  broker.addQueue('archive', [], {'x-expires': 28 * dayMs})
  broker.addQueue('daily', [], {'x-message-ttl': dayMs})
  if (variant === 'consumed') broker.consumedQueues.add('q')
  const refused: string[] = []
  for (const [name, operation] of Object.entries(operations)) {
    const [present, ...argv] = operation(settings)
    broker.addQueue('source', createMessages(1))
    broker.addQueue('q', createMessages(3), variant === 'quorum' ? {'x-queue-type': 'quorum'} : {})
    broker.policies.clear()
    if (present === settings) broker.policies.set('p', toPolicy(settings))
    const {exitCode, stdout, stderr} = await run(...argv)
    if (`${stdout}${stderr}`.includes('--allow-data-loss')) refused.push(name)
    // A move ends with 3 if the queue rejects the message.
    else expect([0, 3], `${name}: ${stderr}`).toContain(exitCode)
  }
  expect(refused.join(' ')).toBe(expected)
})

it('warns once of a TTL of a day for a restore from a file, and refuses a pipe, which keeps no copy', async () => {
  const broker = new FakeBroker()
  broker.addQueue('q', [], {'x-message-ttl': dayMs})
  const backup = ['m1', 'm2'].map((payload) => JSON.stringify({queue: 'q', routing_key: 'q', payload})).join('\n')
  expect(await withStreams({stdin: backup}).run('publish_message', '--from', '-')).toMatchObject({exitCode: 2})
  expect(broker.writes).toEqual([])
  expect(await run('publish_message', '--from', writeDefinitionsFile(backup))).toMatchObject({
    exitCode: 0,
    stderr: "Warning: 'q' has no consumer and deletes messages after 1 day: keep the file until they are consumed.\n",
  })
  expect(broker.getPayloads('q')).toEqual(['m1', 'm2'])
})
