import {expect, it} from 'vitest'

import {testList} from './base_commands.ts'
import {management, mockWhoami} from './management.ts'
import {run} from './run.ts'

/** A policy that mirrors classic queues, and also has another setting. */
export const mirroringPolicy = {
  vhost: 'orders',
  name: 'ha',
  pattern: '^q',
  'apply-to': 'queues',
  definition: {'ha-mode': 'exactly', 'ha-params': 2, 'max-length': 5},
  priority: 1,
}

/** A policy in another virtual host that has only mirroring settings. */
export const mirroringOnlyPolicy = {...mirroringPolicy, vhost: 'a/ä', name: 'all "1"', definition: {'ha-mode': 'all'}}

export const nonMirroringPolicy = {...mirroringPolicy, name: 'limit', definition: {'max-length': 5}}

/** The error for a user who sees only some virtual hosts. */
export const partialAccessError =
  "Error: user 'guest' can see only the policies in the virtual hosts that it can access: give the user the administrator tag.\n"

/** Tests a command that lists policies that mirror classic queues. `kind` is their resource name in the API. */
export function testMirroringList(name: string, kind: 'policies' | 'operator-policies', banner: string) {
  const get = () => management().get(`/api/${kind}`)

  testList({
    argv: ['diagnostics', name],
    banner,
    firstRequest: get,
    arrange: () => {
      get().reply(200, [mirroringPolicy, nonMirroringPolicy, mirroringOnlyPolicy])
      mockWhoami(['administrator'])
    },
    header: 'vhost\tname\tpattern\tapply-to\tdefinition\tpriority',
    rows: [
      'a/ä\tall "1"\t^q\tqueues\t[{<<"ha-mode">>, all}]\t1\n',
      'orders\tha\t^q\tqueues\t[{<<"ha-mode">>, exactly}, {<<"ha-params">>, 2}, {<<"max-length">>, 5}]\t1\n',
    ].join(''),
    json: [
      '{"vhost":"a/ä","name":"all \\"1\\"","pattern":"^q","apply-to":"queues","definition":{"ha-mode":"all"},"priority":1}',
      '{"vhost":"orders","name":"ha","pattern":"^q","apply-to":"queues","definition":{"ha-mode":"exactly","ha-params":2,"max-length":5},"priority":1}',
    ],
    csv: [
      '"vhost","name","pattern","apply-to","definition","priority"\n',
      '"a/ä","all ""1""","^q","queues","[{<<""ha-mode"">>, all}]","1"\n',
      '"orders","ha","^q","queues","[{<<""ha-mode"">>, exactly}, {<<""ha-params"">>, 2}, {<<""max-length"">>, 5}]","1"\n',
    ].join(''),
  })

  it('exits with 77 for a user who sees only some policies', async () => {
    get().reply(200, [mirroringPolicy])
    mockWhoami(['monitoring', 'policymaker'])
    const {exitCode, stdout, stderr} = await run('-q', 'diagnostics', name)
    expect({exitCode, stdout}).toEqual({exitCode: 77, stdout: ''})
    expect(stderr).toBe(partialAccessError)
  })

  it('prints one empty result if no policy mirrors, also as rabbitmq-queues', async () => {
    get().reply(200, [nonMirroringPolicy])
    mockWhoami(['administrator'])
    expect(await run('queues', name)).toEqual({exitCode: 0, stdout: `${banner}\n\n`, stderr: ''})
  })
}

/** Mocks the request for the mirrors of a queue. The parallel request for its statistics adds nothing. */
export function mockMirrors(path: string) {
  const mirrors = management()
    .get(path)
    .query({columns: 'type,slave_nodes,synchronised_slave_nodes', disable_stats: 'true'})
  management().get(path).query({columns: 'type,state,sync_messages'}).optionally().reply(200, {type: 'classic'})
  return mirrors
}
