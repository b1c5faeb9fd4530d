import {describe, expect, it} from 'vitest'

import {testBrokerCommand} from '../../helpers/base_commands.ts'
import {management, mockOverview, notFound, specialChars} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const get = (type = 'all', stream = 's', vhost = '%2F') =>
  management().get(`/api/stream/${vhost}/${stream}/tracking`).query({type})
const argv = ['streams', 'list_stream_tracking', 's']
const banner = 'Listing tracking information for stream s ...\n'
const both = {writers: {b: 3, ä: 1}, offsets: {a: 7}}

describe('list_stream_tracking', () => {
  testBrokerCommand({argv, banner: banner.trimEnd(), firstRequest: get})

  for (const [options, stdout] of Object.entries({
    '--formatter table': `${banner}type\tname\ttracking_value\nwriter\tb\t3\nwriter\tä\t1\noffset\ta\t7\n`,
    '-s --formatter json':
      '[\n{"type":"writer","name":"b","tracking_value":3}\n,{"type":"writer","name":"ä","tracking_value":1}\n,{"type":"offset","name":"a","tracking_value":7}\n]\n',
    '-q --formatter erlang':
      '[[{type,writer},{name,<<"b">>},{tracking_value,3}],\n [{type,writer},{name,<<"Ã¤">>},{tracking_value,1}],\n [{type,offset},{name,<<"a">>},{tracking_value,7}]]\n',
  })) {
    it(`prints the tracking data with ${options}`, async () => {
      get().reply(200, both)
      expect(await run(...argv, ...options.split(' '))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('prints an empty array with --json if nothing is tracked', async () => {
    get().reply(200, {offsets: {}, writers: {}})
    expect(JSON.parse((await run(...argv, '--json')).stdout)).toEqual([])
  })

  for (const [type, response, stdout] of [
    ['offset', {offsets: {a: 7}}, 'offset\ta\t7\n'],
    ['writer', {writers: {b: 3}}, 'writer\tb\t3\n'],
    ['all', {offsets: {}, writers: {}}, ''],
  ] as const) {
    it(`requests ${type}`, async () => {
      get(type, specialChars.segment, specialChars.segment).reply(200, response)
      const names = ['-p', specialChars.name, specialChars.name]
      const options = [`--${type}`, '-s', '--formatter', 'table']
      expect(await run('streams', 'list_stream_tracking', ...names, ...options)).toEqual({
        exitCode: 0,
        stdout,
        stderr: '',
      })
    })
  }

  it('prints nothing for a stream without tracking data, also as JSON', async () => {
    get().reply(200, {offsets: {}, writers: {}})
    expect(await run(...argv, '--formatter', 'json')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  for (const [status, queue, text] of [
    [404, undefined, 'The stream does not exist.'],
    [503, 'classic', 'The stream does not exist.'],
    [503, 'stream', 'The stream is not available.'],
  ] as const) {
    it(`reports that ${text} when the broker returns ${status} for a queue of type ${queue}`, async () => {
      get().reply(status, notFound)
      const interceptor = management().get('/api/queues/%2F/s').query({columns: 'type'})
      if (queue) interceptor.reply(200, {type: queue})
      else interceptor.reply(404, notFound)
      expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr: `Error:\n${text}\n`})
    })
  }

  for (const status of [400, 404]) {
    it(`reports that the version lacks this when it returns ${status}`, async () => {
      get().reply(status, notFound)
      mockOverview('3.10.8')
      const {exitCode, stderr} = await run(...argv)
      expect(exitCode).toBe(69)
      expect(stderr).toBe('Error: RabbitMQ 3.10.8 does not have stream offset listings, added in 3.13.\n')
    })
  }

  it('names the settings that disable statistics', async () => {
    get().reply(400, {error: 'bad_request', reason: 'Stats in management UI are disabled on this node'})
    const stderr = expect.stringContaining('does not report stream offsets, because statistics are disabled by')
    expect(await run(...argv)).toMatchObject({exitCode: 69, stderr})
  })

  it('prints other errors of the broker', async () => {
    get().reply(400, {error: 'bad_request', reason: 'invalid type'})
    mockOverview()
    expect(await run(...argv)).toMatchObject({exitCode: 65})
  })

  it('accepts only one option', async () => {
    const {exitCode, stderr} = await run(...argv, '--all', '--writer')
    expect(exitCode).toBe(64)
    expect(stderr).toContain('Specify only one of --all, --offset, --writer.')
  })
})
