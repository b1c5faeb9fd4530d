import {describe, expect, it} from 'vitest'

import {run, runAs} from '../helpers/run.ts'

describe('list_hashes', () => {
  it('lists what Node.js supports, as Erlang terms, without a request', async () => {
    const {exitCode, stdout, stderr} = await run('list_hashes')
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
    expect(stdout.startsWith('Listing supported hash algorithms ...\n[blake2s,blake2b,')).toBe(true)
    expect(stdout).toMatch(/\bsha512_256\b/)
    expect(stdout).not.toMatch(/\bmd4\b/)
  })

  it('is also a command of rabbitmq-diagnostics', async () => {
    expect(await runAs('rabbitmq-diagnostics', {}, '-q', 'list_hashes')).toEqual(await run('-q', 'list_hashes'))
  })

  it('prints JSON as rabbitmqctl does', async () => {
    const {stdout} = await run('-n', 'rabbit@one', 'list_hashes', '--formatter', 'json')
    expect(stdout.startsWith('{"node":"rabbit@one","result":"ok","value":["blake2s","blake2b",')).toBe(true)
  })

  it('refuses arguments', async () => {
    expect(await run('list_hashes', 'x')).toMatchObject({exitCode: 64, stdout: ''})
  })
})
