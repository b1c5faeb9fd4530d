import {chmodSync} from 'node:fs'
import {setTimeout} from 'node:timers/promises'

import {describe, expect, it} from 'vitest'

import {acceptToken, mockDiscovery, toTokenResponse, useSingleSignOn} from '../helpers/issuer.ts'

const {env, run, logIn, listFiles, makeTokenDue} = useSingleSignOn()
const mockRevocation = () => mockDiscovery().post('/revoke', ({token}) => token === 's3cret-refresh-first')

describe('logout', () => {
  it('removes the tokens, and revokes the refresh token', async () => {
    await logIn()
    mockRevocation().reply(200)
    expect(await run('logout')).toEqual({exitCode: 0, stdout: 'Logged out.\n', stderr: ''})
    expect(listFiles()).toEqual([])
    expect(await run('logout')).toEqual({exitCode: 0, stdout: expect.stringContaining('no stored login'), stderr: ''})
  })

  it('removes the tokens and warns if the issuer is down', async () => {
    await logIn()
    mockRevocation().reply(503)
    expect(await run('logout')).toMatchObject({exitCode: 0, stderr: expect.stringContaining('was not revoked')})
    expect(listFiles()).toEqual([])
  })

  it('waits for a renewal in flight, and revokes its token', async () => {
    await logIn()
    makeTokenDue()
    let logout: ReturnType<typeof run> | undefined
    mockDiscovery()
      .post('/token')
      .reply(200, async () => {
        mockDiscovery()
          .post('/revoke', ({token}) => token === 's3cret-refresh-second')
          .reply(200)
        logout = run('logout')
        // A logout that does not wait has finished by then.
        await Promise.race([logout, setTimeout(1000)])
        return toTokenResponse('second')
      })
    acceptToken('second')
      .get('/api/users')
      .query(true)
      .reply(200, [{name: 'a', tags: []}])
    await run('list_users')
    expect(await logout).toMatchObject({exitCode: 0, stderr: ''})
    expect(listFiles()).toEqual([])
  })

  it.skipIf(process.platform === 'win32')('is part of config remove only if that succeeds', async () => {
    await logIn()
    chmodSync(env.RMQCTL_CONFIG, 0o666)
    expect(await run('config', 'remove', 'default')).toMatchObject({exitCode: 78})
    expect(listFiles()).toHaveLength(1)
    chmodSync(env.RMQCTL_CONFIG, 0o600)
    mockRevocation().reply(200)
    expect(await run('config', 'remove', 'default')).toMatchObject({exitCode: 0, stderr: ''})
    expect(listFiles()).toEqual([])
  })

  it('keeps them in a dry run', async () => {
    await logIn()
    expect(await run('logout', '--dry-run')).toMatchObject({exitCode: 0})
    expect(listFiles()).toHaveLength(1)
  })
})
