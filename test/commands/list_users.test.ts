import {describe, expect, it} from 'vitest'

import {testList} from '../helpers/base_commands.ts'
import {management, mockOverview, mockWhoami} from '../helpers/management.ts'
import {run, runAs} from '../helpers/run.ts'

const get = () => management().get('/api/users').query({columns: 'name,tags'})
const users = [
  {name: 'é', tags: []},
  {name: 'guest', tags: ['administrator']},
  {name: 'alice "a"', tags: ['monitoring', 'c d']},
]

describe('list_users', () => {
  testList({
    argv: ['list_users'],
    banner: 'Listing users ...',
    firstRequest: get,
    arrange: () => get().reply(200, users),
    header: 'user\ttags',
    rows: 'alice "a"\t[monitoring, c d]\nguest\t[administrator]\né\t[]\n',
    json: [
      '{"user":"alice \\"a\\"","tags":["monitoring","c d"]}',
      '{"user":"guest","tags":["administrator"]}',
      '{"user":"é","tags":[]}',
    ],
    csv: '"user","tags"\n"alice ""a""","[monitoring, c d]"\n"guest","[administrator]"\n"é","[]"\n',
  })

  it('prints the comma-separated tags of 3.8 as a list', async () => {
    get().reply(200, [
      {name: 'alice', tags: 'monitoring,policymaker'},
      {name: 'bob', tags: ''},
    ])
    expect(await run('-s', 'list_users')).toMatchObject({stdout: 'alice\t[monitoring, policymaker]\nbob\t[]\n'})
  })

  it.each([
    ['4.3.6', '[administrator]'],
    ['4.4.0', '[<<"administrator">>]'],
  ])('prints the tags of %s as the Erlang term %s', async (version, term) => {
    mockOverview(version)
    get().reply(200, [{name: 'guest', tags: ['administrator']}])
    expect((await run('list_users', '--formatter', 'erlang')).stdout).toContain(`{tags,${term}}`)
  })

  it('reports that an empty list may be filtered for a user with limited permissions', async () => {
    get().reply(200, [])
    mockWhoami(['management'])
    const stderr = "Note: the list is limited to objects visible to user 'guest': check as a monitoring user.\n"
    expect(await run('list_users', '-q')).toEqual({exitCode: 0, stdout: '\n', stderr})
  })
})

describe('list_users --formatter csv', () => {
  it.each([
    ['rmqctl', `"'=1+1"`],
    ['rabbitmqctl', '"=1+1"'],
  ])('under the name %s prints a formula as %s', async (program, cell) => {
    management()
      .get('/api/users')
      .query(true)
      .reply(200, [{name: '=1+1', tags: []}])
    const {stdout} = await runAs(program, {}, 'list_users', '--formatter', 'csv')
    expect(stdout).toBe(`"user","tags"\n${cell},"[]"\n`)
  })
})
