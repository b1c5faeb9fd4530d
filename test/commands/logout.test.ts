import {describe, expect, it} from 'vitest'

import {mockDiscovery, useSingleSignOn} from '../helpers/issuer.js'

const {run, logIn, listFiles} = useSingleSignOn()
const mockRevocation = () => mockDiscovery().post('/revoke', ({token}) => token === 's3cret-refresh-first')

describe('logout', () => {
  it('removes the tokens, and revokes the refresh token', async () => {
    await logIn()
    mockRevocation().reply(200)
    expect(await run('logout')).toEqual({exitCode: 0, stdout: 'Logged out.\n', stderr: ''})
    expect(listFiles()).toEqual([])
    expect(await run('logout')).toEqual({exitCode: 0, stdout: 'There is no stored login.\n', stderr: ''})
  })

  it('removes the tokens and warns if the issuer is down', async () => {
    await logIn()
    mockRevocation().reply(503)
    expect(await run('logout')).toMatchObject({exitCode: 0, stderr: expect.stringContaining('was not revoked')})
    expect(listFiles()).toEqual([])
  })

  it('keeps them in a dry run', async () => {
    await logIn()
    expect(await run('logout', '--dry-run')).toMatchObject({exitCode: 0})
    expect(listFiles()).toHaveLength(1)
  })
})
