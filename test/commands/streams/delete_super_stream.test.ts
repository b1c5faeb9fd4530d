import {describe, expect, it} from 'vitest'

import {management, mockOverview, notFound, specialChars} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['streams', 'delete_super_stream', '-p', specialChars.name, 'ss']
const exchange = `/api/exchanges/${specialChars.segment}/ss`
const queue = (name: string) => `/api/queues/${specialChars.segment}/${name}`
const find = () => management().get(exchange).query({columns: 'arguments'})

function mockStreams(...queues: string[]) {
  find().reply(200, {arguments: {'x-super-stream': true}})
  management()
    .get(`${exchange}/bindings/source`)
    .reply(200, [
      ...queues.map((destination) => ({destination, destination_type: 'queue'})),
      {destination: 'x', destination_type: 'exchange'},
    ])
}
const typed = (name: string, type: string) => management().get(queue(name)).query({columns: 'type'}).reply(200, {type})

describe('delete_super_stream', () => {
  for (const [version, stdout] of [
    ['3.10.8', 'Deleting a super stream (experimental feature)...\nSuper stream ss has been deleted\n'],
    ['4.3.6', 'Deleting a super stream...\nSuper stream ss has been deleted\n'],
  ] as const) {
    it(`deletes exchange and streams on ${version}, and no other queue`, async () => {
      mockOverview(version)
      mockStreams('ss-0', 'ss-0', 'classic', 'ss-1')
      management().delete(exchange).reply(204)
      for (const name of ['ss-0', 'ss-1']) {
        typed(name, 'stream')
        management().delete(queue(name)).reply(204)
      }
      typed('classic', 'classic')
      expect(await run(...argv)).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  for (const [description, response] of [
    ['nothing', undefined],
    ['another exchange', {arguments: {}}],
  ] as const) {
    it(`does not delete ${description}`, async () => {
      mockOverview()
      if (response) find().reply(200, response)
      else find().reply(404, notFound)
      expect(await run('-q', ...argv)).toEqual({exitCode: 70, stdout: '', stderr: 'Error:\nstream_not_found\n'})
    })
  }

  it('names what is left', async () => {
    mockOverview()
    mockStreams('ss-0', 'gone', 'ss-1')
    management().delete(exchange).reply(204)
    typed('ss-0', 'stream')
    management().delete(queue('ss-0')).reply(500, {error: 'x', reason: 'no'})
    management().get(queue('gone')).query({columns: 'type'}).reply(404, notFound)
    typed('ss-1', 'stream')
    management().delete(queue('ss-1')).reply(204)
    const {exitCode, stderr} = await run('-q', ...argv)
    expect(exitCode).toBe(3)
    expect(stderr).toMatch(
      /^Error: the exchange of the super stream was deleted, but these streams were not: 'ss-0' \(/,
    )
  })
})
