import {describe, expect, it} from 'vitest'

import {testNodeInfo, testOtherNode} from '../../helpers/base_commands.ts'
import {management} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['diagnostics', 'erlang_version']
const banner = 'Asking node rabbit@one for its Erlang/OTP version...'
const full = 'Erlang/OTP 25 [erts-13.1.5] [source] [64-bit]'
const arrange = () =>
  management()
    .get('/api/overview')
    .query({columns: 'erlang_version,erlang_full_version', disable_stats: 'true'})
    .reply(200, {erlang_version: '25.2.3', erlang_full_version: full})

describe('erlang_version', () => {
  testNodeInfo({coversBaseClass: true, argv, banner, arrange, message: 'Erlang/OTP 25.2.3'})
  testNodeInfo({argv: [...argv, '--details'], banner, arrange, message: full})
  testOtherNode(argv, 'the version of Erlang/OTP')

  it('fails with --offline', async () => {
    expect(await run(...argv, '--offline')).toEqual({
      exitCode: 69,
      stdout: 'CLI Erlang/OTP version ...\n',
      stderr: 'Error: rmqctl does not run on Erlang, so it has no local Erlang version: omit --offline.\n',
    })
  })
})
