import {describe, expect, it} from 'vitest'
import {management, mockNodes, mockOverview, origin} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['plugins', 'directories', '-q']

function mockSettings(settings: string) {
  mockOverview()
  management()
    .get('/api/config/effective')
    .reply(200, Buffer.from(`[{rabbit,[${settings}]}]`, 'latin1'), {'content-type': 'text/plain'})
}

describe('plugins directories', () => {
  it('prints the paths of the effective configuration', async () => {
    mockSettings('{enabled_plugins_file,"/c"},{plugins_dir,"/a:/ä"},{plugins_expand_dir,"/b"}')
    const stdout = 'Plugin archives directory: /a:/ä\nPlugin expansion directory: /b\nEnabled plugins file: /c\n'
    expect(await run(...argv)).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('fails if a path is unknown', async () => {
    mockSettings('{plugins_dir,"/a"}')
    expect(await run(...argv)).toMatchObject({exitCode: 69, stderr: expect.stringContaining('plugins_expand_dir')})
  })

  it('does not print the paths of the serving node for another node', async () => {
    mockOverview()
    mockNodes({'rabbit@two': true})
    const outcome = await run(...argv, '--url', origin, '-n', 'rabbit@two')
    expect(outcome).toMatchObject({exitCode: 69, stderr: expect.stringContaining('only for the serving node')})
  })

  it('rejects --offline without --via', async () => {
    expect(await run(...argv, '--offline')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('omit --offline'),
    })
  })
})
