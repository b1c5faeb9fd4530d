import {describe, expect, it} from 'vitest'

import {management, mockOverview} from '../helpers/management.ts'
import {run, withStreams} from '../helpers/run.ts'

const argv = ['authenticate_user', 'alice', 's3cret']
const banner = 'Authenticating user "alice" ...\n'
const loggedIn = (user = 'alice', pass = 's3cret') => management().get('/api/whoami').basicAuth({user, pass})

describe('authenticate_user', () => {
  for (const [options, stdout] of Object.entries({
    '': `${banner}Success\n`,
    '-q': 'Success\n',
    '-s': 'Success\n',
    '--formatter json': '{"message":"Success"}\n',
    '--formatter erlang': `${banner}<<"Success">>\n`,
  })) {
    it(`logs in as the given user, with ${options || 'no option'}`, async () => {
      loggedIn().reply(200, {name: 'alice', tags: ['management']})
      const outcome = await run(...argv, ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('sends no request in a dry run', async () => {
    expect(await run(...argv, '--dry-run')).toEqual({exitCode: 0, stdout: banner, stderr: ''})
  })

  it('sends unusual names and passwords unchanged', async () => {
    loggedIn('ä/b "c"', 'p:ä"').reply(200, {name: 'ä/b "c"', tags: []})
    expect(await run('authenticate_user', 'ä/b "c"', 'p:ä"')).toMatchObject({exitCode: 0, stderr: ''})
  })

  for (const reason of ['Not management user', 'User can only log in via localhost']) {
    it(`succeeds if the login is refused for a reason other than the password: ${reason}`, async () => {
      loggedIn().reply(401, {error: 'not_authorised', reason})
      expect(await run(...argv)).toEqual({exitCode: 0, stdout: `${banner}Success\n`, stderr: ''})
    })
  }

  for (const reason of ['Login failed', 'Not_Authorized']) {
    it(`prints the same error with every formatter when the broker returns ${reason}`, async () => {
      const stderr = `Error:\nError: failed to authenticate user "alice"\nuser 'alice' - invalid credentials\n`
      for (const [options, stdout] of [
        [[], banner],
        [['--formatter', 'json'], ''],
      ] as const) {
        loggedIn().reply(401, {error: 'not_authorized', reason})
        expect(await run(...argv, ...options)).toEqual({exitCode: 65, stdout, stderr})
      }
    })
  }

  describe('under management.disable_basic_auth', () => {
    const refuse = () =>
      loggedIn().reply(401, {error: 'not_authorised', reason: 'HTTP access denied: basic auth disabled'})
    const via = ['--via', '/no/such/program']
    const stderr = expect.stringMatching(/^Error: the management API cannot check a password, .* --via-always\.\n$/)

    it('does not call the password invalid', async () => {
      refuse()
      expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
    })

    it('falls back to --via', async () => {
      mockOverview('4.2.5')
      refuse()
      expect((await run(...argv, ...via)).stderr).toContain('there is no such program')
    })

    it('does not fall back once it has read the password from standard input', async () => {
      mockOverview('4.2.5')
      refuse()
      const outcome = await withStreams({stdin: 's3cret\n'}).run('authenticate_user', 'alice', ...via)
      expect(outcome).toMatchObject({exitCode: 69, stderr})
    })
  })

  it('reports that a blank password is prohibited', async () => {
    loggedIn('alice', '').reply(401, {reason: 'Not_Authorized'})
    const {exitCode, stderr} = await run('authenticate_user', 'alice', '')
    expect(exitCode).toBe(65)
    expect(stderr).toMatch(
      /^Error:\nError: failed to authenticate user "alice"\nuser 'alice' attempted to log in with a blank password, which is prohibited by .* non-blank\.\n$/,
    )
  })

  for (const [status, exitCode] of [
    [403, 77],
    [429, 75],
    [500, 69],
  ] as const) {
    it(`does not report a wrong password when the broker returns ${status}`, async () => {
      loggedIn().reply(status, {error: 'error', reason: 'No'})
      const outcome = await run(...argv)
      expect(outcome).toMatchObject({exitCode, stdout: banner})
      expect(outcome.stderr).toMatch(/^Error: .*GET \/api\/whoami.*: No\.\n$/)
    })
  }

  it('reports that a name with a colon cannot log in over HTTP', async () => {
    const stderr = 'Error: HTTP authentication does not support user names that contain a colon.\n'
    expect(await run('authenticate_user', 'a:b', 'c')).toMatchObject({exitCode: 78, stderr})
  })
})
