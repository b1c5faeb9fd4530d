import {describe, expect, it} from 'vitest'

import {testAction, testSelection} from '../helpers/base_commands.ts'
import {hiddenVhostError, management, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const remove = (vhost = 'orders') => management().delete(`/api/vhosts/${vhost}`)
const banner = 'Deleting vhost "orders" ...\n'

describe('delete_vhost', () => {
  testAction({
    argv: ['delete_vhost', 'orders'],
    banner: 'Deleting vhost "orders" ...',
    firstRequest: () => remove(),
    arrange: () => remove().reply(204),
  })

  for (const [name, segment] of [
    ['/', '%2F'],
    [specialChars.name, specialChars.segment],
  ] as const) {
    it(`encodes special characters in the name ${name}`, async () => {
      remove(segment).reply(204)
      expect(await run('delete_vhost', name)).toMatchObject({exitCode: 0, stderr: ''})
    })
  }

  for (const [tags, options] of [
    [['administrator'], []],
    ['management, administrator', []],
    [['administrator'], ['--formatter', 'json']],
  ] as const) {
    it(`exits with 65 when the vhost does not exist (user tags: ${JSON.stringify(tags)}), with ${options.join(' ') || 'no option'}`, async () => {
      remove().reply(404, notFound)
      mockWhoami(tags)
      const {exitCode, stderr} = await run('delete_vhost', 'orders', ...options)
      expect({exitCode, stderr}).toEqual({exitCode: 65, stderr: "Virtual host 'orders' does not exist\n"})
    })
  }

  it('looks for an unknown vhost in the full list, for a user with the monitoring tag', async () => {
    remove().reply(404, notFound)
    mockWhoami(['monitoring', 'policymaker'])
    management()
      .get('/api/vhosts')
      .query({columns: 'name', disable_stats: 'true'})
      .reply(200, [{name: 'invoices'}])
    const {exitCode, stderr} = await run('delete_vhost', 'orders')
    expect({exitCode, stderr}).toEqual({exitCode: 65, stderr: "Virtual host 'orders' does not exist\n"})
  })

  for (const tags of [['management'], [], 'management,policymaker', '']) {
    it(`exits with 77 when the user cannot see the vhost (user tags: ${JSON.stringify(tags)})`, async () => {
      remove().reply(404, notFound)
      mockWhoami(tags)
      expect(await run('delete_vhost', 'orders')).toEqual({exitCode: 77, stdout: banner, stderr: hiddenVhostError})
    })
  }

  it('prints the reason if the vhost is protected from deletion', async () => {
    const reason =
      'Cannot delete this virtual host: it is protected from deletion. To lift the protection, inspect and update its metadata'
    remove().reply(412, {error: 'precondition_failed', reason})
    const outcome = await run('delete_vhost', 'orders')
    expect(outcome).toEqual({exitCode: 65, stdout: banner, stderr: `Error:\n${reason}\n`})
  })

  testSelection({
    argv: ['delete_vhost'],
    pluralNoun: 'virtual hosts',
    pastParticiple: 'deleted',
    list: (names) => {
      const vhosts = names.map((name) => ({name, description: 'any'}))
      management().get('/api/vhosts').query({columns: 'name,description', disable_stats: 'true'}).reply(200, vhosts)
      management()
        .get('/api/queues')
        .query(true)
        .optionally()
        .reply(200, [{name: 'q', vhost: 'tmp 2', messages: 7}])
    },
    remove,
  })

  it('shows the contents of the matching virtual hosts', async () => {
    const all = [{name: '/'}, {name: 'a'}, {name: 'b'}]
    management().get('/api/vhosts').query(true).reply(200, all)
    const queues = ['/', 'a', 'b'].map((vhost) => ({name: 'q', vhost, type: 'classic', messages: 600}))
    management().get('/api/queues').query(true).reply(200, queues)
    const {stderr} = await run('delete_vhost', '--match', '.*')
    expect(stderr).toBe('Affected queues: 2, with 1,200 messages. Nothing was deleted. Add --yes to delete them.\n')
  })
})
