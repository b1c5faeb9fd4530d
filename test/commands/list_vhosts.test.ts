import {describe, expect, it} from 'vitest'

import {testList} from '../helpers/base_commands.ts'
import {management, mockOverview, mockWhoami} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const get = (columns = 'name') => management().get('/api/vhosts').query({columns, disable_stats: 'true'})

describe('list_vhosts', () => {
  testList({
    argv: ['list_vhosts'],
    banner: 'Listing vhosts ...',
    firstRequest: () => get(),
    arrange: () => get().reply(200, [{name: 'orders'}, {name: '/'}, {name: ''}, {name: 'a "b"'}]),
    header: 'name',
    rows: '\n/\na "b"\norders\n',
    json: ['{"name":""}', '{"name":"/"}', '{"name":"a \\"b\\""}', '{"name":"orders"}'],
    csv: '"name"\n""\n"/"\n"a ""b"""\n"orders"\n',
  })

  const vhost = {
    name: 'orders',
    description: 'Order intake',
    tags: ['eu', 'prod'],
    default_queue_type: 'quorum',
    tracing: false,
    protected_from_deletion: false,
    cluster_state: {'rabbit@one': 'running'},
    metadata: {description: 'Order intake'},
  }
  for (const [column, cell, json] of [
    ['name', 'orders', '"orders"'],
    ['description', 'Order intake', '"Order intake"'],
    ['tags', '[eu, prod]', '["eu","prod"]'],
    ['default_queue_type', 'quorum', '"quorum"'],
    ['tracing', 'false', 'false'],
    ['protected_from_deletion', 'false', 'false'],
    ['cluster_state', '[{rabbit@one, running}]', '{"rabbit@one":"running"}'],
  ] as const) {
    it(`prints the column ${column}, and requests only it and the name`, async () => {
      const requested = column === 'name' ? 'name' : `name,${column}`
      get(requested).reply(200, [vhost])
      expect(await run('-q', 'list_vhosts', column)).toMatchObject({exitCode: 0, stdout: `${column}\n${cell}\n`})
      get(requested).reply(200, [vhost])
      const {stdout} = await run('list_vhosts', column, '--formatter', 'json')
      expect(stdout).toBe(`[\n{"${column}":${json}}\n]\n`)
    })
  }

  it('does not pass off the tracing of the serving node as that of another', async () => {
    mockOverview()
    management()
      .get('/api/nodes')
      .query(true)
      .reply(200, [{name: 'other@localhost', running: true}])
    const outcome = await run('list_vhosts', '-n', 'other@localhost', 'name', 'tracing')
    expect(outcome).toMatchObject({exitCode: 69, stderr: expect.stringContaining('use the URL of other@localhost')})
  })

  it('omits unset columns, also in the header', async () => {
    get('name,description,default_queue_type,tracing').reply(200, [{name: 'orders', tracing: true}])
    const {stdout} = await run('-q', 'list_vhosts', 'description', 'name', 'default_queue_type', 'tracing')
    expect(stdout).toBe('name\ttracing\norders\ttrue\n')
  })

  it('prints the default queue type of 3.10 as rabbitmqctl does', async () => {
    get('name,default_queue_type').reply(200, [{name: 'orders', default_queue_type: 'undefined'}])
    expect(await run('-s', 'list_vhosts', 'default_queue_type')).toMatchObject({stdout: 'undefined\n'})
  })

  for (const [tags, shown] of [
    [['administrator'], ''],
    [['monitoring'], ''],
    [['management'], "Note: the list is limited to objects visible to user 'guest': check as a monitoring user.\n"],
    ['', "Note: the list is limited to objects visible to user 'guest': check as a monitoring user.\n"],
  ] as const) {
    it(`${shown ? 'warns' : 'does not warn'} that an empty list may be filtered for the tags ${JSON.stringify(tags)}`, async () => {
      get().reply(200, [])
      mockWhoami(tags)
      expect(await run('-s', 'list_vhosts')).toMatchObject({exitCode: 0, stderr: shown})
    })
  }
})
