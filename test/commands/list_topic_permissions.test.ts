import {describe, expect, it} from 'vitest'

import {testEmptyList, testList, testUnknownVhost} from '../helpers/base_commands.ts'
import {management, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const get = (vhost = 'orders') => management().get(`/api/vhosts/${vhost}/topic-permissions`)
const argv = ['list_topic_permissions', '-p', 'orders']
const banner = 'Listing topic permissions for vhost "orders" ...\n'
const grant = {user: 'alice', vhost: 'orders', exchange: 'amq.topic', write: '^w', read: ''}

describe('list_topic_permissions', () => {
  testList({
    argv,
    banner: banner.trimEnd(),
    firstRequest: () => get(),
    arrange: () => get().reply(200, [grant, {...grant, exchange: 'a "b"'}]),
    header: 'user\texchange\twrite\tread',
    rows: 'alice\ta "b"\t^w\t\nalice\tamq.topic\t^w\t\n',
    json: [
      '{"user":"alice","exchange":"a \\"b\\"","write":"^w","read":""}',
      '{"user":"alice","exchange":"amq.topic","write":"^w","read":""}',
    ],
    csv: '"user","exchange","write","read"\n"alice","a ""b""","^w",""\n"alice","amq.topic","^w",""\n',
  })

  it('encodes special characters in the vhost', async () => {
    get(specialChars.segment).reply(200, [grant])
    expect(await run('-s', 'list_topic_permissions', '-p', specialChars.name)).toMatchObject({
      stdout: 'alice\tamq.topic\t^w\t\n',
    })
  })

  it('is also a command of rabbitmq-diagnostics', async () => {
    get().reply(200, [grant])
    expect(await run('diagnostics', ...argv)).toMatchObject({exitCode: 0, stderr: ''})
  })

  testEmptyList({argv, banner: banner.trimEnd(), arrange: () => get().reply(200, [])})
  testUnknownVhost({argv, banner: banner.trimEnd(), arrangeUnknownVhost: () => get().reply(404, notFound)})

  it('lists a vhost that cannot be sent in a path', async () => {
    management()
      .get('/api/vhosts')
      .query({columns: 'name', disable_stats: 'true'})
      .reply(200, [{name: '..'}])
    management()
      .get('/api/topic-permissions')
      .reply(200, [grant, {...grant, vhost: '..', user: 'bob'}])
    expect(await run('-s', 'list_topic_permissions', '-p', '..')).toEqual({
      exitCode: 0,
      stdout: 'bob\tamq.topic\t^w\t\n',
      stderr: '',
    })
  })
})
