import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockOverview, mockWhoami, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const getVhost = (vhost = 'orders') =>
  management().get(`/api/vhosts/${vhost}`).query({columns: 'metadata,description,tags', disable_stats: 'true'})
const put = (body: object, vhost = 'orders') => management().put(`/api/vhosts/${vhost}`, body as never)

/** Mocks the write, and the read that confirms it. */
function mockUpdate(body: object, vhost = 'orders'): void {
  put(body, vhost).reply(204)
  getVhost(vhost).reply(200, {metadata: body})
}

const protection = '/api/vhosts/orders/deletion/protection'
const kept = {description: 'kept', tags: ['old'], default_queue_type: 'quorum'}
const mockVhost = () => getVhost().reply(200, {metadata: kept})
const argv = ['update_vhost_metadata', 'orders', '--description', 'new']
const banner = 'Updating metadata of vhost "orders" ...\n'
const done = {exitCode: 0, stdout: banner, stderr: ''}

describe('update_vhost_metadata', () => {
  testAction({
    argv,
    banner: banner.trimEnd(),
    firstRequest: () => getVhost(),
    arrange: () => {
      mockVhost()
      mockUpdate({...kept, description: 'new'})
    },
  })

  for (const [options, change] of [
    [['-d', ''], {description: ''}],
    [['--tags', 'a, b ,,c d'], {tags: ['a', 'b', 'c d']}],
    [['--tags', ''], {tags: []}],
    [['--description=d', '--tags=t'], {description: 'd', tags: ['t']}],
  ] as const) {
    it(`changes the given settings and preserves the rest: ${options.join(' ')}`, async () => {
      mockVhost()
      mockUpdate({...kept, ...change})
      expect(await run('update_vhost_metadata', 'orders', ...options)).toEqual(done)
    })
  }

  it('encodes special characters in the name', async () => {
    getVhost(specialChars.segment).reply(200, {metadata: kept})
    mockUpdate({...kept, description: 'new'}, specialChars.segment)
    expect(await run('update_vhost_metadata', specialChars.name, '-d', 'new')).toMatchObject({exitCode: 0, stderr: ''})
  })

  for (const version of ['3.11.17', '3.12.0', '4.0.5-rc.1', '10.0.0']) {
    it(`changes the default queue type on ${version}`, async () => {
      mockVhost()
      mockOverview(version)
      mockUpdate({...kept, default_queue_type: 'stream'})
      expect(await run('update_vhost_metadata', 'orders', '--default-queue-type', 'stream')).toEqual(done)
    })
  }

  for (const version of ['3.8.22', '3.10.8', '3.11.9']) {
    it(`changes nothing if ${version} would ignore the default queue type`, async () => {
      mockOverview(version)
      const stderr = `Error: RabbitMQ ${version} does not have support for changing the default queue type, added in 3.11.17.\n`
      const outcome = await run(...argv, '--default-queue-type', 'stream')
      expect(outcome).toEqual({exitCode: 69, stdout: banner, stderr})
    })
  }

  for (const [option, method] of [
    ['--protected-from-deletion', 'post'],
    ['--protected-from-deletion=true', 'post'],
    ['--protected-from-deletion=false', 'delete'],
    ['--no-protected-from-deletion', 'delete'],
  ] as const) {
    it(`changes only the protection with ${option}`, async () => {
      management()[method](protection).reply(204)
      expect(await run('update_vhost_metadata', 'orders', option)).toEqual(done)
    })

    it(`changes the protection first with ${option}, then the rest`, async () => {
      management()[method](protection).reply(204)
      mockVhost()
      mockUpdate({...kept, description: 'new'})
      expect(await run(...argv, option)).toEqual(done)
    })

    it(`changes nothing if the version has no protection, with ${option}`, async () => {
      mockOverview('4.0.5')
      const stderr = 'Error: RabbitMQ 4.0.5 does not have deletion protection of virtual hosts, added in 4.0.6.\n'
      expect(await run(...argv, option)).toEqual({exitCode: 69, stdout: banner, stderr})
    })
  }

  for (const [option, method, state] of [
    ['--protected-from-deletion', 'post', 'protected'],
    ['--no-protected-from-deletion', 'delete', 'no longer protected'],
  ] as const) {
    it(`reports that the rest failed after ${option}, and exits with 3`, async () => {
      management()[method](protection).reply(204)
      mockVhost()
      put({...kept, description: 'new'}).reply(500, {error: 'error', reason: 'No'})
      expect(await run(...argv, option)).toEqual({
        exitCode: 3,
        stdout: banner,
        stderr: `Error: virtual host 'orders' is ${state} from deletion, but the rest was not changed: http://localhost:15672 returned 500 for PUT /api/vhosts/orders: No.\n`,
      })
    })
  }

  it('fails for an unknown vhost and does not create it', async () => {
    getVhost().reply(404, notFound)
    mockWhoami(['administrator'])
    const stderr = "Virtual host 'orders' does not exist\n"
    expect(await run(...argv)).toEqual({exitCode: 65, stdout: banner, stderr})
  })

  it('requires at least one change', async () => {
    const {exitCode, stdout, stderr} = await run('update_vhost_metadata', 'orders')
    expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
    expect(stderr).toMatch(/^Error: not enough arguments\.\n/)
  })

  it('refuses an unknown default queue type before any request', async () => {
    const {exitCode, stdout, stderr} = await run(...argv, '--default-queue-type', 'bogus')
    expect({exitCode, stdout}).toEqual({exitCode: 65, stdout: ''})
    expect(stderr).toMatch(
      /^Error: Bad argument: Default queue type must be one of: quorum, stream, classic\. Provided: bogus\n/,
    )
  })
})
