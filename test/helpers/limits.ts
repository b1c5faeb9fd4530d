import type nock from 'nock'
import {expect, it} from 'vitest'

import {testBrokerCommand} from './base_commands.ts'
import {specialChars} from './management.ts'
import {run} from './run.ts'

/** A command that lists the limits of one user or virtual host, whose name follows `argv`. */
interface LimitsListSpec {
  argv: string[]
  name: string
  /** Without the trailing newline. */
  banner: string
  /** Intercepts the request, given the name as an encoded path segment. */
  get: (segment?: string) => nock.Interceptor
  /** The API response, and its limits as they are printed. */
  response: object[]
  limits: string
}

export function testLimitsList({argv: commandArgv, name, banner, get, response, limits}: LimitsListSpec) {
  const argv = [...commandArgv, name]
  testBrokerCommand({argv, banner, firstRequest: () => get()})

  for (const [flags, stdout] of Object.entries({
    '': `${banner}\n${limits}\n`,
    '-q': `${limits}\n`,
    '-s': `${limits}\n`,
    '--formatter table': `${banner}\n${limits}\n`,
    '--formatter erlang': `${banner}\n<<"${limits.replaceAll('"', '\\"')}">>\n`,
  })) {
    it(`prints the limits sorted by name, with ${flags || 'no option'}`, async () => {
      get().reply(200, response)
      const outcome = await run(...argv, ...flags.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('encodes special characters in the name', async () => {
    get(specialChars.segment).reply(200, response)
    expect(await run('-q', ...commandArgv, specialChars.name)).toMatchObject({stdout: `${limits}\n`})
  })

  it('is also a command of rabbitmq-diagnostics', async () => {
    get().reply(200, response)
    expect(await run('diagnostics', ...argv)).toMatchObject({exitCode: 0, stderr: ''})
  })
}
