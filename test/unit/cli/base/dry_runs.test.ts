import {existsSync} from 'node:fs'
import {describe, expect, it} from 'vitest'
import {dryRunMessage} from '../../../helpers/base_commands.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, withStreams} from '../../../helpers/run.ts'

mockNetwork()

function arrange(line: string) {
  useFakeClock()
  const broker = new FakeBroker()
  broker.addQueue('source', createMessages(3))
  broker.addQueue('target')
  broker.addQueue('short', [], {'x-max-length': 1})
  broker.addQueue('replicated', [], {'x-queue-type': 'quorum'})
  broker.addQueue('log', [], {'x-queue-type': 'stream'})
  const definitions = writeDefinitionsFile('queues: [{name: new}]')
  const files = {
    DEFINITIONS: definitions,
    UNCHANGED: writeDefinitionsFile('queues: [{name: target}]'),
    OTHER_PLAN: writeDefinitionsFile('{"format": 1, "changes": []}'),
    MALFORMED_PLAN: writeDefinitionsFile('{"format": 1, "changes": [null]}'),
    NEW_FILE: `${definitions}.new`,
  }
  return {broker, files, argv: line.split(' ').map((word) => files[word as keyof typeof files] ?? word)}
}

describe('a dry run', () => {
  it.each([
    ['apply DEFINITIONS --expect nosuch.json', 65],
    ['apply UNCHANGED --expect nosuch.json', 65],
    ['apply DEFINITIONS --expect MALFORMED_PLAN', 65],
    ['apply DEFINITIONS --expect OTHER_PLAN', 2],
    ['apply DEFINITIONS --undo-file OTHER_PLAN', 65],
    ['apply DEFINITIONS --undo-file nosuch/undo.yaml', 65],
    ['apply DEFINITIONS --prune', 2],
    ['delete_queue --where messages=0 --yes', 2],
    ['move_messages nosuch target', 65],
    ['move_messages source source', 64],
    ['move_messages source short', 2],
    ['requeue_messages nosuch', 65],
    ['get_messages nosuch --remove', 65],
    ['publish_message --from nosuch.jsonl', 65],
    ['import_definitions DEFINITIONS', 65],
    ['set_policy limit ^a {', 69],
    ['import_definitions', 65],
    ['apply DEFINITIONS --undo-file nosuch/', 65],
    ['dump nosuch/dump.yaml', 65],
  ])('fails like the real run: %s', async (line, exitCode) => {
    const {broker, argv} = arrange(line)
    const dry = await run(...argv, '--dry-run')
    expect(broker.writes).toEqual([])
    expect([dry, await run(...argv)]).toMatchObject([{exitCode}, {exitCode}])
  })

  it.each([
    'apply DEFINITIONS --undo-file NEW_FILE',
    'apply DEFINITIONS --prune --allow-data-loss',
    'delete_queue --where messages=0 --where type=classic',
    'move_messages source target',
    'get_messages source --remove --output-file NEW_FILE',
    'publish_message --routing-key target hello',
    'declare_queue new',
    'api queues/%2F/source --method DELETE',
  ])('succeeds without a change: %s', async (line) => {
    const {broker, files, argv} = arrange(line)
    expect(await run(...argv, '--dry-run')).toMatchObject({exitCode: 0, stderr: dryRunMessage})
    expect({writes: broker.writes, hasFile: existsSync(files.NEW_FILE)}).toEqual({writes: [], hasFile: false})
  })

  it('creates no output file, even for a moment', async () => {
    const {broker, files, argv} = arrange('get_messages source --output-file NEW_FILE --dry-run')
    const observations = new Set<boolean>()
    broker.on(/^GET/, () => void observations.add(existsSync(files.NEW_FILE)))
    await run(...argv)
    expect([...observations]).toEqual([false])
  })

  it('of export_definitions refuses a directory', async () => {
    expect(await run('export_definitions', '.', '--dry-run')).toMatchObject({exitCode: 65})
  })

  it('of a bulk removal says how many messages it would lose', async () => {
    const {argv} = arrange('delete_queue --match ^source --dry-run')
    expect(await run(...argv)).toMatchObject({exitCode: 0, stderr: expect.stringContaining('holds 3 messages')})
  })

  it('applies only to its own line of a batch', async () => {
    const {broker, argv} = arrange('batch -')
    await withStreams({stdin: 'declare_queue dry --dry-run\ndeclare_queue real'}).run(...argv)
    expect(broker.writes).toEqual(['PUT /queues/real'])
  })
})
