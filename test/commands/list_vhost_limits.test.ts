import {describe, expect, it} from 'vitest'

import {testList, testUnknownVhost} from '../helpers/base_commands.ts'
import {testLimitsList} from '../helpers/limits.ts'
import {management, mockOverview, mockWhoami, notFound} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const get = (vhost = 'orders') => management().get(`/api/vhost-limits/${vhost}`)
const all = () => management().get('/api/vhost-limits')
const argv = ['list_vhost_limits', '-p', 'orders']
const banner = 'Listing limits for vhost "orders" ...'
const limits = '{"max-connections":10,"max-queues":5}'
const both = {vhost: 'orders', value: {'max-queues': 5, 'max-connections': 10}}

describe('list_vhost_limits', () => {
  testLimitsList({argv: ['list_vhost_limits', '-p'], name: 'orders', banner, get, response: [both], limits})

  it('prints limits quoted as CSV', async () => {
    get().reply(200, [both])
    const stdout = '"{""max-connections"":10,""max-queues"":5}"\n'
    expect(await run(...argv, '--formatter', 'csv')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('prints limits with the node as JSON', async () => {
    get().reply(200, [both])
    mockOverview()
    const stdout = `${JSON.stringify({node: 'rabbit@one', result: 'ok', value: limits})}\n`
    expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('keeps numbers exactly as the broker sends them', async () => {
    const value = '{"max-queues":123456789012345678901234567890}'
    get().reply(200, `[{"vhost":"orders","value":${value}}]`, {'content-type': 'application/json'})
    expect(await run('-q', ...argv)).toEqual({exitCode: 0, stdout: `${value}\n`, stderr: ''})
  })

  for (const none of [[], [{vhost: 'orders', value: []}], [{vhost: 'orders', value: {}}]]) {
    for (const [options, stdout] of Object.entries({'': `${banner}\n\n`, '-s': '\n', '--formatter json': '[]\n'})) {
      it(`prints nothing for ${JSON.stringify(none)} with ${options || 'no option'}`, async () => {
        get().reply(200, none)
        const outcome = await run(...argv, ...options.split(' ').filter(Boolean))
        expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
      })
    }
  }

  it('lists a vhost that cannot be sent in a path', async () => {
    all().reply(200, [both, {vhost: '..', value: {'max-queues': 1}}])
    expect(await run('-q', 'list_vhost_limits', '-p', '..')).toEqual({
      exitCode: 0,
      stdout: '{"max-queues":1}\n',
      stderr: '',
    })
  })

  testUnknownVhost({argv, banner, arrangeUnknownVhost: () => get().reply(404, notFound)})
})

describe('list_vhost_limits --global', () => {
  testList({
    argv: ['list_vhost_limits', '--global'],
    banner: 'Listing limits for all vhosts ...',
    firstRequest: all,
    arrange: () => all().reply(200, [both, {vhost: '/', value: []}]),
    header: 'vhost\tlimits',
    rows: `/\t{}\norders\t${limits}\n`,
    json: ['{"vhost":"/","limits":"{}"}', JSON.stringify({vhost: 'orders', limits})],
    csv: '"vhost","limits"\n"/","{}"\n"orders","{""max-connections"":10,""max-queues"":5}"\n',
  })

  it('reports that an empty list may be filtered for a user with limited permissions', async () => {
    all().reply(200, [])
    mockWhoami(['management'])
    const stderr = "Note: the list is limited to objects visible to user 'guest': check as a monitoring user.\n"
    expect(await run('-q', 'list_vhost_limits', '--global')).toEqual({exitCode: 0, stdout: '\n', stderr})
  })
})
