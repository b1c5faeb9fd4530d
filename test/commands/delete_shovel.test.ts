import {describe, expect, it} from 'vitest'

import {testBrokerCommand} from '../helpers/base_commands.ts'
import {management, mockOverview, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const path = (name = 's', vhost = 'orders') => `/api/parameters/shovel/${vhost}/${name}`
const get = (...args: string[]) => management().get(path(...args))
const remove = (...args: string[]) => management().delete(path(...args))
const banner = 'Deleting shovel s in vhost orders\n'
const argv = ['delete_shovel', '-p', 'orders', 's']

describe('delete_shovel', () => {
  testBrokerCommand({argv, banner: banner.trimEnd(), firstRequest: () => get()})

  for (const [options, stdout] of Object.entries({
    '': banner,
    '-q': '',
    '--formatter json': '',
    '--formatter csv': '',
  })) {
    it(`prints ${stdout ? 'its banner' : 'nothing'} with ${options || 'no option'}`, async () => {
      get().reply(200, {})
      remove().reply(204)
      expect(await run(...argv, ...options.split(' ').filter(Boolean))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  for (const [name, segment] of [
    [specialChars.name, specialChars.segment],
    ['restart', 'restart'],
    ['a/restart', 'a%2Frestart'],
  ] as const) {
    it(`deletes the shovel ${name}, and restarts none`, async () => {
      get(segment, specialChars.segment).reply(200, {})
      remove(segment, specialChars.segment).reply(204)
      expect(await run('-q', 'delete_shovel', '-p', specialChars.name, name)).toMatchObject({exitCode: 0, stderr: ''})
    })
  }

  for (const [version, stderr] of [
    [
      '3.10.8',
      "Error:\nShovel with the given name was not found on the target node 'rabbit@one' and / or virtual host 'orders'\n",
    ],
    [
      '4.3.6',
      "Error:\nShovel with the given name was not found on the target node 'rabbit@one' and/or virtual host 'orders'. It may be failing to connect and report its state, will delete its runtime parameter...\n",
    ],
  ] as const) {
    for (const options of [[], ['--formatter', 'json']]) {
      it(`fails for an unknown shovel as ${version} does, with ${options.join(' ') || 'no option'}`, async () => {
        get().reply(404, notFound)
        mockOverview(version)
        expect(await run(...argv, ...options)).toMatchObject({exitCode: 69, stderr})
      })
    }
  }

  it.each([
    [undefined, `'orders'.", :none}`],
    [{virtual_host: 'a', kind: 'queue', name: 'q'}, `its owner entity instead: queue 'q' in vhost 'a'", :none}`],
  ])('refuses a protected shovel with the owner %j', async (owner, ending) => {
    get().reply(200, {value: {internal: true, internal_owner: owner}})
    const {exitCode, stderr} = await run(...argv, '--if-exists')
    expect(exitCode).toBe(69)
    expect(stderr).toContain(`Error:\n{:amqp_error, :resource_locked, ~c"Cannot delete protected shovel 's' in`)
    expect(stderr).toContain(ending)
  })

  it.each([
    [false, []],
    [true, ['--force']],
    [true, ['--force', '--if-exists']],
  ])('deletes a shovel whose internal is %s with %j', async (internal, options) => {
    get().reply(200, {value: {internal}})
    remove().reply(204)
    expect(await run('-q', ...argv, ...options)).toEqual({
      exitCode: 0,
      stdout: '',
      stderr: '',
    })
  })
})
