import {describe, expect, it} from 'vitest'

import {management} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run, runAs} from '../../helpers/run.ts'
import {assertNoSecrets, findSecret, scanOutcome} from '../../helpers/secret_scan.ts'

mockNetwork()

const base64 = (text: string) => Buffer.from(text).toString('base64')
const everyByte = (text: string) =>
  [...Buffer.from(text)].map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join('')

describe('a secret of the tests', () => {
  for (const secret of ['s3cret', 'S3cret', 'hunter2', 'hunter2-ä']) {
    it(`is found unencoded: ${secret}`, () => {
      expect(findSecret(`the password ${secret}!`)).toBe('as it is')
    })

    for (const text of [everyByte(secret), everyByte(secret).toUpperCase(), secret.replace(/[3u]/, everyByte)]) {
      it(`is found percent-encoded: ${text}`, () => {
        expect(findSecret(`http://u:${text}@h`)).toBe('percent-encoded')
      })
    }

    it(`is found in Base64 at any offset: ${secret}`, () => {
      for (const before of ['', 'a', 'ab', 'abc', 'alice:', 'guest ä:', '\xff'])
        for (const after of ['', '.', 'é', '\0\0\0']) {
          const text = base64(`${before}${secret}${after}`)
          expect(findSecret(`Basic ${text}`), text).toBe('in Base64')
          expect(findSecret(encodeURIComponent(text)), text).toBe('in Base64')
        }
    })
  }

  it('is not found in other text', () => {
    for (const text of ['', 'secret', 'bunny', '100 %s3', base64('alice:bunny'), everyByte('guest')])
      expect(findSecret(text)).toBeUndefined()
  })

  it('causes an error that reports where it was, but not what', () => {
    const found = () => assertNoSecrets({stdout: 'a\n', stderr: 'b\nalice:s3cret\n'})
    expect(found).toThrow(/^line 2 of stderr contains a secret of the tests, as it is$/)
    expect(found).not.toThrow(/alice/)
  })

  it('is found in the output of a run', async () => {
    await expect(run('delete_vhost', 's3cret', '--dry-run')).rejects.toThrow('line 1 of stdout contains a secret')
    management()
      .get('/api/vhosts')
      .query(true)
      .reply(200, [{name: base64('hunter2')}])
    await expect(run('list_vhosts', '-q')).rejects.toThrow('line 2 of stdout contains a secret of the tests, in Base64')
  })

  it('is found in a trace that the test does not see', async () => {
    management().get('/api/users/s3cret').reply(404)
    await expect(run('set_user_tags', 's3cret', '-q')).rejects.toThrow('line 1 of stderr contains a secret')
  })
})

describe('the trace', () => {
  const mockResponse = () =>
    management()
      .get('/api/vhosts')
      .query(true)
      .reply(200, [{name: '/'}])
  const trace = /^GET http:\/\/localhost:15672\/api\/vhosts\S+ 200 \d+ ms\n$/

  it('is shown only to a test that requests it', async () => {
    mockResponse()
    expect((await run('list_vhosts', '--trace-http')).stderr).toMatch(trace)
    mockResponse()
    expect((await runAs('rmqctl', {RMQCTL_TRACE_HTTP: '1'}, 'list_vhosts')).stderr).toMatch(trace)
    mockResponse()
    expect((await run('list_vhosts')).stderr).toBe('')
  })

  it('is removed from the other output', () => {
    const line = 'GET http://127.0.0.1:1/api/overview ECONNREFUSED 3 ms\n'
    const outcome = {stdout: line, stderr: `Warning: a\n${line}${line}Error: b\n`}
    expect(scanOutcome(outcome, ['list_users'], {})).toEqual({stdout: line, stderr: 'Warning: a\nError: b\n'})
  })

  it('is counted for the test', ({task}) => {
    const before = task.meta.searched ?? 0
    scanOutcome({stdout: '', stderr: ''}, [], {})
    scanOutcome({stdout: '', stderr: ''}, [], {RMQCTL_TRACE_HTTP: ''})
    expect(task.meta.searched).toBe(before + 1)
  })
})
