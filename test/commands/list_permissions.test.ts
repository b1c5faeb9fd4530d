import {describe, expect, it} from 'vitest'

import {testEmptyList, testList, testUnknownVhost} from '../helpers/base_commands.ts'
import {management, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const get = (vhost = 'orders') => management().get(`/api/vhosts/${vhost}/permissions`)
const banner = 'Listing permissions for vhost "orders" ...\n'
const argv = ['list_permissions', '-p', 'orders']
const grant = {user: 'alice', vhost: 'orders', configure: '^o\\.', write: '', read: '.*'}

describe('list_permissions', () => {
  testList({
    coversBaseClass: true,
    argv,
    banner: 'Listing permissions for vhost "orders" ...',
    firstRequest: () => get(),
    arrange: () => get().reply(200, [{...grant, user: 'guest', configure: '"'}, grant]),
    header: 'user\tconfigure\twrite\tread',
    rows: 'alice\t^o\\.\t\t.*\nguest\t"\t\t.*\n',
    json: [
      '{"user":"alice","configure":"^o\\\\.","write":"","read":".*"}',
      '{"user":"guest","configure":"\\"","write":"","read":".*"}',
    ],
    csv: '"user","configure","write","read"\n"alice","^o\\.","",".*"\n"guest","""","",".*"\n',
  })

  for (const [vhost, segment] of [
    ['/', '%2F'],
    [specialChars.name, specialChars.segment],
  ] as const) {
    it(`encodes the vhost ${vhost}`, async () => {
      get(segment).reply(200, [grant])
      expect(await run('-s', 'list_permissions', '-p', vhost)).toMatchObject({stdout: 'alice\t^o\\.\t\t.*\n'})
    })
  }

  testEmptyList({coversBaseClass: true, argv, banner: banner.trimEnd(), arrange: () => get().reply(200, [])})

  testUnknownVhost({argv, banner: banner.trimEnd(), arrangeUnknownVhost: () => get().reply(404, notFound)})

  for (const name of ['', '.', '..']) {
    const vhosts = (...names: string[]) =>
      management()
        .get('/api/vhosts')
        .query({columns: 'name', disable_stats: 'true'})
        .reply(
          200,
          names.map((name) => ({name})),
        )

    it(`lists the permissions in the vhost '${name}', which cannot be sent in a path`, async () => {
      vhosts('orders', name)
      management()
        .get('/api/permissions')
        .reply(200, [grant, {...grant, user: 'bob', vhost: name}])
      expect(await run('-s', 'list_permissions', '-p', name)).toEqual({
        exitCode: 0,
        stdout: 'bob\t^o\\.\t\t.*\n',
        stderr: '',
      })
    })

    it(`fails for an unknown vhost '${name}'`, async () => {
      vhosts('orders')
      const stderr = `Virtual host '${name}' does not exist\n`
      expect(await run('-s', 'list_permissions', '-p', name)).toEqual({exitCode: 65, stdout: '', stderr})
    })
  }
})
