import {describe, expect, it} from 'vitest'
import {testAction} from '../helpers/base_commands.ts'
import {management, mockOverview, notFound, specialChars} from '../helpers/management.ts'
import {mockMirrors} from '../helpers/mirroring.ts'
import {run} from '../helpers/run.ts'

const queuePath = (queue = 'invoices', vhost = 'orders') => `/api/queues/${vhost}/${queue}`
const get = (path = queuePath()) => mockMirrors(path)
const post = (path = queuePath()) => management().post(`${path}/actions`, {action: 'cancel_sync'}).reply(204)
const queue = (state: string) => ({
  type: 'classic',
  state,
  slave_nodes: ['rabbit@two'],
  synchronised_slave_nodes: [],
})
const argv = ['cancel_sync_queue', '-p', 'orders', 'invoices']
const banner = "Stopping synchronising queue 'invoices' in vhost 'orders' ...\n"

describe('cancel_sync_queue', () => {
  testAction({
    argv,
    banner: banner.trimEnd(),
    firstRequest: () => get(),
    arrange() {
      get().reply(200, queue('syncing'))
      post()
    },
  })

  it('encodes special characters in names', async () => {
    const path = queuePath(specialChars.segment, specialChars.segment)
    get(path).reply(200, queue('syncing'))
    post(path)
    expect(await run('cancel_sync_queue', '-p', specialChars.name, specialChars.name)).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
  })

  for (const [options, stdout] of Object.entries({
    '': `${banner}not_syncing\n`,
    '-q': 'not_syncing\n',
    '-s': 'not_syncing\n',
    '--formatter erlang': `${banner}not_syncing\n`,
    '--formatter table': `${banner}:not_syncing\n`,
  })) {
    it(`reports that there is nothing to cancel, with ${options || 'no option'}`, async () => {
      get().reply(200, queue('running'))
      post()
      const outcome = await run(...argv, ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('reports the same for a queue without mirrors, and sends no cancellation', async () => {
    get().reply(200, {type: 'classic', state: 'running'})
    mockOverview('3.10.8')
    expect(await run(...argv, '-q')).toEqual({exitCode: 0, stdout: 'not_syncing\n', stderr: ''})
  })

  it('prints that as JSON', async () => {
    get().reply(200, queue('running'))
    post()
    mockOverview()
    const stdout = '{"node":"rabbit@one","result":"ok","value":"not_syncing"}\n'
    expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  for (const [description, status, body, reason] of [
    ['does not exist', 404, notFound, 'not_found'],
    ['is a quorum queue', 200, {type: 'quorum', state: 'running'}, 'quorum_queue_not_supported'],
    ['is a stream', 200, {type: 'stream', state: 'running'}, 'stream_queue_not_supported'],
  ] as const) {
    it(`fails if the queue ${description}`, async () => {
      get().reply(status, body)
      mockOverview('3.10.8')
      expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr: `Error:\n${reason}\n`})
    })
  }

  it('reports that the version has no mirrors', async () => {
    get().reply(404, notFound)
    mockOverview('4.3.6')
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(69)
    expect(stderr).toMatch(/^Error: RabbitMQ 4\.3\.6 cannot mirror classic queues .*\.\n$/)
  })
})
