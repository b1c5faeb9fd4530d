import {describe, expect, it} from 'vitest'
import {escapeLineForTerminal} from '../../src/output/terminal.ts'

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

const metadata = {description: 'kept', tags: ['old'], default_queue_type: 'quorum', protected_from_deletion: true}
const argv = ['set_vhost_tags', 'orders', 'a', 'b,c']
const banner = 'Setting tags for virtual host "orders" to [a, b,c] ...\n'

describe('set_vhost_tags', () => {
  testAction({
    argv,
    banner: banner.trimEnd(),
    firstRequest: () => getVhost(),
    arrange: () => {
      getVhost().reply(200, {metadata})
      mockUpdate({description: 'kept', tags: ['a', 'b,c'], default_queue_type: 'quorum'})
    },
  })

  for (const [current, body] of [
    [{metadata: {description: 'kept', tags: []}, description: 'kept', tags: []}, {description: 'kept'}],
    [{metadata: {...metadata, default_queue_type: 'undefined'}}, {description: 'kept'}],
    [{metadata: {}, description: 'undefined', tags: ['x']}, {description: ''}],
    [{description: 'kept', tags: 'x,y'}, {description: 'kept'}],
  ] as const) {
    it(`preserves the existing settings: ${JSON.stringify(current)}`, async () => {
      getVhost().reply(200, current)
      mockUpdate({...body, tags: ['a', 'b,c']})
      expect(await run(...argv)).toEqual({exitCode: 0, stdout: banner, stderr: ''})
    })
  }

  it.each(['3.7.28', '3.8.19'])('sends nothing to %s, which would ignore the tags', async (version) => {
    mockOverview(version)
    const stderr = `Error: RabbitMQ ${version} does not have editable virtual host descriptions and tags, added in 3.8.22.\n`
    expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
  })

  it('clears the tags if none are given', async () => {
    getVhost(specialChars.segment).reply(200, {metadata})
    mockUpdate({description: 'kept', tags: [], default_queue_type: 'quorum'}, specialChars.segment)
    const stdout = `Setting tags for virtual host "${specialChars.name}" to [] ...\n`
    expect(await run('set_vhost_tags', specialChars.name)).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('refuses a tag that 3.10.8 would corrupt', async () => {
    mockOverview('3.10.8')
    const stderr = "Error: the management API of this version would corrupt the tag 'ä': use another tag.\n"
    expect(await run('-q', 'set_vhost_tags', 'orders', 'ä')).toEqual({exitCode: 65, stdout: '', stderr})
  })

  it('sends such a tag to 4.x', async () => {
    getVhost().reply(200, {metadata})
    mockOverview('4.0.5')
    mockUpdate({description: 'kept', tags: ['ä'], default_queue_type: 'quorum'})
    expect(await run('-q', 'set_vhost_tags', 'orders', 'ä')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  for (const tag of [' a', 'a\t', '\u0085a', '']) {
    const isHeld = tag !== ''
    it(`${isHeld ? 'refuses' : 'sends'} the tag ${JSON.stringify(tag)}`, async () => {
      if (!isHeld) getVhost().reply(200, {metadata})
      if (/[^\0-\x7f]/.test(tag)) mockOverview()
      if (!isHeld) mockUpdate({description: 'kept', tags: [tag], default_queue_type: 'quorum'})
      const {exitCode, stderr} = await run('set_vhost_tags', 'orders', tag)
      expect(exitCode).toBe(isHeld ? 65 : 0)
      expect(stderr).toBe(
        isHeld
          ? `Error: the management API would trim the tag '${escapeLineForTerminal(tag)}': use another tag.\n`
          : '',
      )
    })
  }

  it('fails for an unknown vhost and does not create it', async () => {
    getVhost().reply(404, notFound)
    mockWhoami(['administrator'])
    const stderr = 'Error:\nVirtual host "orders" does not exist\n'
    expect(await run(...argv)).toEqual({exitCode: 65, stdout: banner, stderr})
  })

  it('prints the error as JSON, with the same exit code', async () => {
    getVhost().reply(404, notFound)
    mockWhoami(['administrator'])
    mockOverview()
    const message = 'Virtual host "orders" does not exists'
    const stderr = `${JSON.stringify({message, node: 'rabbit@one', result: 'error'})}\n`
    expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 65, stdout: '', stderr})
  })

  it('does not recreate a vhost that was deleted meanwhile', async () => {
    getVhost().reply(200, {metadata})
    put({description: 'kept', tags: ['a', 'b,c'], default_queue_type: 'quorum'})
      .matchHeader('if-match', '*')
      .reply(412)
    mockWhoami(['administrator'])
    expect(await run(...argv)).toEqual({
      exitCode: 65,
      stdout: banner,
      stderr: 'Error:\nVirtual host "orders" does not exist\n',
    })
  })
})
