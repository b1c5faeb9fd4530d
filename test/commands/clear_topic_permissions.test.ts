import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockOverview, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const remove = (rest = '') => management().delete(`/api/topic-permissions/orders/alice${rest}`)
const banner = 'Clearing topic permissions for user "alice" in vhost "orders" ...\n'
const argv = ['clear_topic_permissions', '-p', 'orders', 'alice']

describe('clear_topic_permissions', () => {
  testAction({argv, banner: banner.trimEnd(), firstRequest: () => remove(), arrange: () => remove().reply(204)})

  const user = (status: number) => management().get('/api/users/alice').reply(status, notFound)
  const vhost = (status: number) =>
    management().get('/api/vhosts/orders').query({disable_stats: 'true'}).reply(status, notFound)

  it('clears the permissions on one exchange', async () => {
    remove(`/${specialChars.segment}`).reply(204)
    expect(await run(...argv, specialChars.name)).toEqual({
      exitCode: 0,
      stdout: `Clearing topic permissions on "${specialChars.name}" for user "alice" in vhost "orders" ...\n`,
      stderr: '',
    })
  })

  const grant = (exchange: string) => ({user: 'alice', vhost: 'orders', exchange, write: '', read: ''})
  const grants = (...exchanges: string[]) =>
    management()
      .get('/api/topic-permissions')
      .reply(200, [{...grant(''), user: 'bob'}, ...exchanges.map(grant)])

  it('does not clear the permissions on all exchanges for the default exchange', async () => {
    grants('amq.topic', '')
    const {exitCode, stderr} = await run(...argv, '')
    expect(exitCode).toBe(65)
    expect(stderr).toContain('Error: "" cannot be addressed over the management API')
  })

  it('succeeds if there are no permissions on the default exchange', async () => {
    grants('amq.topic')
    mockOverview('4.0.5')
    expect(await run('-q', ...argv, '')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  it('names an unknown user on 3.10.8, also for the default exchange', async () => {
    grants()
    mockOverview('3.10.8')
    user(404)
    expect(await run('-q', ...argv, '')).toMatchObject({exitCode: 67, stderr: 'Error:\nUser alice does not exist\n'})
  })

  for (const exchange of ['.', '..']) {
    it(`does not clear the permissions on all exchanges for the exchange '${exchange}'`, async () => {
      const {exitCode, stderr} = await run(...argv, exchange)
      expect(exitCode).toBe(65)
      expect(stderr).toContain(`Error: "${exchange}" cannot be addressed over the management API`)
    })
  }

  describe('when there is nothing to clear', () => {
    it('succeeds from 4.0 on, as rabbitmqctl does', async () => {
      remove().reply(404, notFound)
      mockOverview('4.0.5')
      expect(await run(...argv)).toEqual({exitCode: 0, stdout: banner, stderr: ''})
    })

    it('succeeds on 3.10.8 if user and vhost exist', async () => {
      remove('/amq.topic').reply(404, notFound)
      mockOverview('3.10.8')
      user(200)
      vhost(200)
      expect(await run('-q', ...argv, 'amq.topic')).toEqual({exitCode: 0, stdout: '', stderr: ''})
    })

    it('names an unknown user on 3.10.8', async () => {
      remove().reply(404, notFound)
      mockOverview('3.10.8')
      user(404)
      const stderr = 'Error:\nUser alice does not exist\n'
      expect(await run(...argv)).toEqual({exitCode: 67, stdout: banner, stderr})
    })

    it('names an unknown vhost on 3.10.8', async () => {
      remove().reply(404, notFound)
      mockOverview('3.10.8')
      user(200)
      vhost(404)
      mockWhoami(['administrator'])
      const stderr = 'Error:\nVirtual host orders does not exist\n'
      expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
    })
  })
})
