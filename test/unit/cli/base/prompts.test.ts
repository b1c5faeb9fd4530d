import {describe, expect, it} from 'vitest'

import {runProcess} from '../../../helpers/process.ts'
import {startStubBroker, writeTemporaryFile} from '../../../helpers/stub_broker.ts'

// The prompts at a terminal are tested in test/system/prompts.test.ts.
describe('in a pipe', () => {
  it.skipIf(process.platform === 'win32')(
    'runs the password command of a profile without inheriting stdin',
    async () => {
      const {url, requests} = await startStubBroker()
      const keys = [`url = "${url}"`, 'username = "alice"', `password_command = "sh -c 'cat; echo s3cret'"`]
      const config = writeTemporaryFile('config.toml', ['[default]', ...keys].join('\n'))
      const outcome = await runProcess(['list_vhosts', '-s', '--config', config], {stdin: 'a list of somebody else'})
      expect(outcome).toMatchObject({exitCode: 0, stdout: '/\n'})
      expect(requests.map(({authorization}) => authorization)).toEqual([`Basic ${btoa('alice:s3cret')}`])
    },
  )

  it('neither prompts nor warns', async () => {
    for (const [args, exitCode, text] of [
      [['--username', 'alice'], 78, /^Error: There is no password for the user "alice"/],
      [['--url', 'http://nope.invalid'], 69, /^Error: The host/],
    ] as const) {
      expect(await runProcess(['list_vhosts', '-s', ...args])).toMatchObject({
        exitCode,
        stderr: expect.stringMatching(text),
      })
    }
  })
})
