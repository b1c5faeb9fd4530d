import {mkdtempSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, describe} from 'vitest'

import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue, rejectAll, whileUnacknowledged} from '../../helpers/live/queue_messages.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForMessages} from '../../helpers/live/statistics.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const directory = mkdtempSync(join(tmpdir(), 'searches-'))
afterAll(() => rmSync(directory, {recursive: true}))

const ids = (count: number) => Array.from({length: count}, (_, id) => `${id}`)

describe.concurrent('get_messages --where', () => {
  it.for([
    ['classic', 200],
    ['quorum', isVersionAtLeast('3.11') ? 30 : 9],
  ] as const)('searches a %s queue and keeps its order', async ([type, searched], {isolatedVhost, expect}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('jobs', '--type', type)
    await fillQueue(broker, vhost, 'jobs', 200)
    const search = (id: number) => rmqctl('get_messages', '--raw', `--where=payload=${id}`, 'jobs')
    const found = await search(7)
    expect(found).toMatchObject({exitCode: 0, stdout: '7\n'})
    expect(found.stderr).toContain(`Searched ${searched} of 200 messages in 'jobs': 1 match.`)
    const missing = await search(200)
    expect(missing).toMatchObject({exitCode: searched < 200 ? 3 : 0, stdout: ''})
    expect(missing.stderr.includes('--remove --count all --output-file')).toBe(searched < 200)
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(ids(200))
  })

  it('does not take the messages that a consumer holds for searched', async ({isolatedVhost, expect}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('jobs', '--type', 'classic')
    await fillQueue(broker, vhost, 'jobs', 3)
    const outcome = await whileUnacknowledged(broker, vhost, 'jobs', () =>
      rmqctl('get_messages', '--where=payload=0', 'jobs'),
    )
    expect(outcome.exitCode).toBe(3)
    expect(outcome.stderr).toMatch(/Searched [02] of 3 messages/)
  })

  it('selects and groups dead letters', async ({isolatedVhost: {vhost, rmqctl, declare}, expect}) => {
    await declare('failed', '--type', 'classic')
    for (const [name, count] of [
      ['mail', 3],
      ['sms', 2],
    ] as const) {
      await declare(name, '--argument=x-dead-letter-exchange=', '--argument=x-dead-letter-routing-key=failed')
      await fillQueue(broker, vhost, name, count, {headers: {task: `send.${name}`, eta: null}})
      await rejectAll(broker, vhost, name, count)
    }
    await waitForMessages(broker, vhost, 'failed', 5)
    const summarize = async (...conditions: string[]) => {
      const flags = ['--summary', '--by=headers.task', '--json', ...conditions.map((each) => `--where=${each}`)]
      const {groups} = JSON.parse((await rmqctl('get_messages', ...flags, 'failed')).stdout)
      return groups.map((group: Record<string, string>) => `${group.messages} ${group['headers.task']}`)
    }
    expect(await summarize()).toEqual(['3 send.mail', '2 send.sms'])
    expect(await summarize('origin=sms', 'reason=rejected', 'died_at<1h')).toEqual(['2 send.sms'])
    expect(await summarize('routing_key=mail')).toEqual(['3 send.mail'])
    expect(await summarize('died_at>1h')).toEqual([])
  })
})

describe.concurrent('publish_message --where', () => {
  it('drops one message of a long quorum queue, and replays it elsewhere', async ({isolatedVhost, expect}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    const file = join(directory, 'jobs.jsonl')
    await declare('jobs', '--type', 'quorum')
    await declare('poison')
    await fillQueue(broker, vhost, 'jobs', 60)
    await fillQueue(broker, vhost, 'jobs', 1, {messageId: 'bad'})
    expect((await rmqctl('get_messages', '--remove', '--count=all', '--output-file', file, 'jobs')).exitCode).toBe(0)
    const saved = readFileSync(file, 'utf8')
    const publish = (...flags: string[]) =>
      rmqctl('publish_message', '--from', file, '--where=message_id=bad', ...flags)
    expect((await publish('--skip-matches', '--rate=100')).stdout).toBe('60 messages published, 1 line skipped\n')
    expect((await publish('--to-queue=poison')).stdout).toBe('1 message published, 60 lines skipped\n')
    expect([await drainQueue(broker, vhost, 'jobs'), await drainQueue(broker, vhost, 'poison')]).toEqual([
      ids(60),
      ['0'],
    ])
    expect(readFileSync(file, 'utf8')).toBe(saved)
  })
})
