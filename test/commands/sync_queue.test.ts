import {describe, expect, it, vi} from 'vitest'
import {testAction} from '../helpers/base_commands.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {management, mockOverview, notFound, specialChars} from '../helpers/management.ts'
import {mockMirrors} from '../helpers/mirroring.ts'
import {run} from '../helpers/run.ts'

const queuePath = (queue = 'invoices', vhost = 'orders') => `/api/queues/${vhost}/${queue}`
const get = (path = queuePath()) => mockMirrors(path)
const post = (path = queuePath()) => management().post(`${path}/actions`, {action: 'sync'})
const queue = (state: string, synchronised: string[], slaves = ['rabbit@two', 'rabbit@three']) => ({
  type: 'classic',
  state,
  slave_nodes: slaves,
  synchronised_slave_nodes: synchronised,
})
const argv = ['sync_queue', '-p', 'orders', 'invoices']
const banner = "Synchronising queue 'invoices' in vhost 'orders' ...\n"

describe('sync_queue', () => {
  testAction({
    argv,
    banner: banner.trimEnd(),
    firstRequest: () => get(),
    arrange() {
      get().reply(200, queue('running', []))
      post().reply(204)
      get().reply(200, queue('running', ['rabbit@three', 'rabbit@two']))
    },
  })

  it('waits until all mirrors are synchronised', async () => {
    useFakeClock()
    get().reply(200, queue('running', ['rabbit@two']))
    post().reply(204)
    get().reply(200, queue('running', ['rabbit@two']))
    get().reply(200, queue('syncing', ['rabbit@two']))
    get().reply(200, queue('running', ['rabbit@two', 'rabbit@three']))
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: banner, stderr: ''})
  })

  it('ignores a stale state from before the synchronisation', async () => {
    useFakeClock()
    get().reply(200, queue('running', []))
    post().reply(204)
    get().reply(200, queue('syncing', []))
    get().reply(200, queue('running', []))
    get().reply(200, queue('running', ['rabbit@two', 'rabbit@three']))
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: banner, stderr: ''})
  })

  it('keeps waiting while 3.13.7 reports progress for a running queue', async () => {
    useFakeClock()
    get().reply(200, queue('running', []))
    post().reply(204)
    for (const count of [100, 200, 300])
      get().reply(200, () => {
        vi.advanceTimersByTime(9_000)
        return {...queue('running', []), sync_messages: count}
      })
    get().reply(200, queue('running', ['rabbit@two', 'rabbit@three']))
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: banner, stderr: ''})
  })

  it('does not wait if no mirror runs', async () => {
    get().reply(200, queue('running', [], []))
    post().reply(204)
    get().reply(200, queue('running', [], []))
    expect(await run(...argv)).toMatchObject({exitCode: 0, stderr: ''})
  })

  for (const state of ['running', 'syncing']) {
    it(`fails if the synchronisation stops for a queue that was ${state}`, async () => {
      useFakeClock()
      const later = (state: string) => () => {
        vi.advanceTimersByTime(9_000)
        return queue(state, [])
      }
      get().reply(200, queue('running', []))
      post().reply(204)
      get().reply(200, later(state))
      get().reply(200, later('running'))
      if (state === 'syncing') get().reply(200, later('running'))
      const stderr = "Error: the broker stopped before the mirrors of queue 'invoices' were synchronised: try again.\n"
      expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
    })
  }

  it('encodes special characters in names', async () => {
    const path = queuePath(specialChars.segment, specialChars.segment)
    get(path).reply(200, queue('running', []))
    post(path).reply(204)
    get(path).reply(200, queue('running', ['rabbit@two', 'rabbit@three']))
    expect(await run('sync_queue', '-p', specialChars.name, specialChars.name)).toMatchObject({exitCode: 0, stderr: ''})
  })

  for (const [description, status, body, reason] of [
    ['does not exist', 404, notFound, 'not_found'],
    ['is not mirrored', 200, {type: 'classic', state: 'running'}, 'not_mirrored'],
    ['is a quorum queue', 200, {type: 'quorum', state: 'running'}, 'quorum_queue_not_supported'],
    ['is a stream', 200, {type: 'stream', state: 'running'}, 'stream_queue_not_supported'],
  ] as const) {
    it(`fails without synchronising if the queue ${description}, also as JSON`, async () => {
      for (const [options, stdout] of [
        [[], banner],
        [['--formatter', 'json'], ''],
      ] as const) {
        get().reply(status, body)
        mockOverview('3.10.8')
        const outcome = await run(...argv, ...options)
        expect(outcome).toEqual({exitCode: 69, stdout, stderr: `Error:\n${reason}\n`})
      }
    })
  }

  for (const [status, body] of [
    [404, notFound],
    [200, {type: 'classic', state: 'running'}],
    [200, {type: 'quorum', state: 'running'}],
  ] as const) {
    it(`reports that the version has no mirrors, for ${JSON.stringify(body)}`, async () => {
      get().reply(status, body)
      mockOverview('4.0.5')
      const stderr =
        'Error: RabbitMQ 4.0.5 cannot mirror classic queues (3.13 was the last version with mirroring): use quorum queues instead.\n'
      expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
    })
  }

  it('exits with 77 if only an administrator may do it', async () => {
    get().reply(200, queue('running', []))
    post().reply(401, {error: 'not_authorised', reason: 'Not administrator user'})
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(77)
    expect(stderr).toContain('requires the administrator tag')
  })
})
