import {expect, it} from 'vitest'
import {dryRunMessage} from './base_commands.ts'

import {management, mockOverview, mockWhoami, notFound, origin, specialChars} from './management.ts'
import {run} from './run.ts'

const getVhost = (vhost = 'orders') =>
  management().get(`/api/vhosts/${vhost}`).query({columns: 'metadata,description,tags', disable_stats: 'true'})
const put = (body: object, vhost = 'orders') => management().put(`/api/vhosts/${vhost}`, body as never)
const existingMetadata = {description: 'kept', tags: ['old'], default_queue_type: 'quorum'}

/**
 * Tests `trace_on` or `trace_off`.
 *
 * @param banner the banner for the virtual host `orders`, without the trailing newline
 * @param resultPrefix the result that the command prints, without the name of the virtual host
 */
export function testTracing(name: string, tracing: boolean, banner: string, resultPrefix: string) {
  const argv = [name, '-p', 'orders']
  const line = `${resultPrefix} orders`

  for (const [flags, stdout] of Object.entries({
    '': `${banner}\n${line}\n`,
    '-q': `${line}\n`,
    '-s': `${line}\n`,
    '-q surplus arguments': `${line}\n`,
    '--formatter table': `${banner}\n${line}\n`,
    '--formatter erlang': `${banner}\n<<"${line}">>\n`,
    '--formatter json': `${JSON.stringify({node: 'rabbit@one', result: 'ok', value: line})}\n`,
  })) {
    it(`preserves all existing settings, and prints the result with ${flags || 'no option'}`, async () => {
      mockOverview()
      getVhost().reply(200, {metadata: existingMetadata})
      put({...existingMetadata, tracing}).reply(204)
      const outcome = await run(...argv, ...flags.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('encodes special characters in the vhost', async () => {
    mockOverview()
    getVhost(specialChars.segment).reply(200, {metadata: existingMetadata})
    put({...existingMetadata, tracing}, specialChars.segment).reply(204)
    const stdout = `${resultPrefix} ${specialChars.name}\n`
    expect(await run('-q', name, '-p', specialChars.name)).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('does not create an unknown vhost', async () => {
    mockOverview()
    getVhost().reply(404, notFound)
    mockWhoami(['administrator'])
    const stderr = "Virtual host 'orders' does not exist\n"
    expect(await run(...argv)).toEqual({exitCode: 65, stdout: `${banner}\n`, stderr})
  })

  it('exits with 77 when the user cannot see the vhost', async () => {
    mockOverview()
    getVhost().reply(404, notFound)
    mockWhoami(['management'])
    expect(await run(...argv)).toMatchObject({exitCode: 77})
  })

  it('refuses a vhost with a tag that the API would change', async () => {
    mockOverview()
    getVhost().reply(200, {metadata: {...existingMetadata, tags: ['a', ' b']}})
    const stderr = "Error: the management API would trim the tag ' b': use another tag.\n"
    expect(await run(...argv)).toEqual({exitCode: 65, stdout: `${banner}\n`, stderr})
  })

  it('refuses -n with a node other than the serving node', async () => {
    mockOverview()
    management()
      .get('/api/nodes')
      .query({columns: 'name,running', disable_stats: 'true'})
      .reply(200, [{name: 'rabbit@two', running: true}])
    expect(await run(...argv, '--url', origin, '-n', 'rabbit@two')).toEqual({
      exitCode: 69,
      stdout: `${banner}\n`,
      stderr:
        'Error: the management API switches tracing only for the serving node (rabbit@one): use the URL of rabbit@two.\n',
    })
  })

  it('prints its banner and checks only the node in a dry run', async () => {
    mockOverview()
    const outcome = await run(...argv, '--url', origin, '-n', 'rabbit@one', '--dry-run')
    expect(outcome).toEqual({exitCode: 0, stdout: `${banner}\n`, stderr: dryRunMessage})
  })

  for (const status of [401, 403]) {
    it(`exits with 77 when the broker returns ${status}`, async () => {
      mockOverview()
      getVhost().reply(status, {error: 'not_authorised', reason: 'Access refused'})
      expect(await run(...argv)).toMatchObject({exitCode: 77})
    })
  }
}
