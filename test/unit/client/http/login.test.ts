import {setImmediate} from 'node:timers/promises'

import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'

import {HttpClient} from '../../../../src/client/http/client.ts'
import {Login} from '../../../../src/client/http/login.ts'
import {resolveSettings} from '../../../../src/config/resolve.ts'
import {ConfigError, ignoreStatus, LoginRefused} from '../../../../src/lib/errors.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {brokerHeaders} from '../../../helpers/connections.ts'
import {createTestContext} from '../../../helpers/context.ts'
import {Servers} from '../../../helpers/servers.ts'

beforeEach(() => void useFakeClock())

/** Starts a broker that responds with 401 while `findRefusal` returns a reason. */
async function connect(login = new Login(async () => ({username: 'alice', password: 's3cret'}))) {
  const servers = new Servers()
  const broker = {refusedCount: 0, findRefusal: (_authorization: string): string | false => false}
  const port = await servers.http(({headers}, response) => {
    const reason = broker.findRefusal(headers.authorization ?? '')
    if (reason) broker.refusedCount++
    response.writeHead(reason ? 401 : 200, brokerHeaders).end(JSON.stringify({reason}))
  })
  const target = {url: new URL(`http://127.0.0.1:${port}`), login, tls: {rejectUnauthorized: true}}
  const client = HttpClient.connect({targets: [target], retries: 2})
  onTestFinished(() => client.close().then(() => servers.close()))
  return {broker, client, get: () => client.get('/overview')}
}

describe('a password', () => {
  it.each(['Login failed', 'Not_Authorized'])(
    'that worked is tried once more after "%s", and never again',
    async (reason) => {
      const {broker, client, get} = await connect()
      await get()
      broker.findRefusal = () => reason
      await expect(get().catch(ignoreStatus(401))).rejects.toThrow(LoginRefused)
      await expect(client.withTimeout(1).put('/vhosts/x', {})).rejects.toMatchObject({exitCode: 77})
      expect(broker.refusedCount).toBe(2)
    },
  )

  it.each([
    [2, 1000],
    [60, 3000],
  ])('that worked is tried again within a timeout of %d seconds', async (timeout, waitMs) => {
    const {broker, client, get} = await connect()
    await get()
    broker.findRefusal = () => 'Not_Authorized'
    const start = Date.now()
    await expect(client.withTimeout(timeout).get('/overview')).rejects.toThrow(LoginRefused)
    expect([Date.now() - start, broker.refusedCount]).toEqual([waitMs, 2])
  })

  it('that never worked is sent once', async () => {
    const {broker, get} = await connect()
    broker.findRefusal = () => 'Not_Authorized'
    await expect(get().catch(get)).rejects.toThrow(LoginRefused)
    expect(broker.refusedCount).toBe(1)
  })

  it.each([
    ['never worked', false, 3],
    ['changed during a pause', true, 4],
  ])('that %s is not sent by all concurrent requests', async (_, hasWorked, count) => {
    const {broker, get} = await connect()
    if (hasWorked) await get()
    vi.advanceTimersByTime(500)
    broker.findRefusal = () => 'Not_Authorized'
    await Promise.all(Array.from({length: 20}, () => expect(get()).rejects.toThrow(LoginRefused)))
    expect(broker.refusedCount).toBe(count)
  })

  it('is not held back for long by requests that get no response', async () => {
    const login = new Login(async () => ({username: 'alice', password: 's3cret'}))
    const {get} = await connect(login)
    const hang = () => new Promise<never>(() => {})
    for (let count = 0; count < 3; count++) void login.send(hang, hang)
    const response = get()
    await setImmediate()
    vi.advanceTimersByTime(1000)
    await expect(response).resolves.toEqual({reason: false})
  })

  it('stays in use if a restarting node refuses it briefly', async () => {
    const {broker, get} = await connect()
    await get()
    const bootedAt = Date.now() + 2000
    broker.findRefusal = () => Date.now() < bootedAt && 'Not_Authorized'
    await get()
    expect(broker.refusedCount).toBe(1)
  })

  it('stays in use after a missing permission, and after the failed login of another user', async () => {
    const {broker, client, get} = await connect()
    broker.findRefusal = () => 'Not monitor user'
    await expect(get()).rejects.toMatchObject({status: 401})
    broker.findRefusal = () => 'Not_Authorized'
    await expect(client.withCredentials({username: 'bob', password: ''}).get('/whoami')).rejects.toMatchObject({
      status: 401,
    })
    broker.findRefusal = () => false
    await get()
  })

  it('shares its authentication state between all URLs that use it', async () => {
    const url = ['http://one', 'http://two', 'http://bob:hunter2@three']
    const {targets} = await resolveSettings({url, password: 's3cret'}, createTestContext({HOME: '/nonexistent'}))
    const [one, two, three] = targets.map(({login}) => login)
    expect([one === two, one === three]).toEqual([true, false])
  })
})

describe('a renewable token', () => {
  /** The tokens end with their serial number. @param lifetime in seconds; without it, they have no `exp` */
  async function connectWithTokens(lifetime?: number) {
    let serial = 0
    const fetchToken = vi.fn(async () => {
      const claims = JSON.stringify({exp: lifetime && Date.now() / 1000 + lifetime})
      return {token: `s3cret.${Buffer.from(claims).toString('base64url')}.${++serial}`, source: 'token_command'}
    })
    return {fetchToken, ...(await connect(new Login(fetchToken, true)))}
  }

  it.each([
    [300, 239, 1],
    [300, 241, 2],
    [10, 4, 1],
    [10, 6, 2],
    [-100, 10, 1],
    [undefined, 9999, 1],
  ])('that is valid for %s seconds has after %i seconds been fetched %i times', async (lifetime, seconds, count) => {
    const {fetchToken, get} = await connectWithTokens(lifetime)
    await get()
    vi.advanceTimersByTime(seconds * 1000)
    await Promise.all([get(), get()])
    expect(fetchToken).toHaveBeenCalledTimes(count)
  })

  it('is renewed once for concurrent requests that are refused', async () => {
    const {broker, client, fetchToken, get} = await connectWithTokens()
    await get()
    broker.findRefusal = (authorization) => authorization.endsWith('.1') && 'Not_Authorized'
    await Promise.all([get(), get(), client.post('/definitions', {})])
    expect(fetchToken).toHaveBeenCalledTimes(2)
  })

  it('is not renewed again if the new one is refused too', async () => {
    const {broker, fetchToken, get} = await connectWithTokens()
    broker.findRefusal = () => 'Not_Authorized'
    await expect(get().catch(get)).rejects.toThrow(LoginRefused)
    expect(fetchToken).toHaveBeenCalledTimes(2)
  })

  it('is discarded if it is refused and cannot be renewed for a minute without a break', async () => {
    const {broker, fetchToken, get} = await connectWithTokens()
    await get()
    const failure = new ConfigError('The command failed.')
    fetchToken.mockRejectedValue(failure)
    for (let outage = 0; outage < 2; outage++) {
      broker.findRefusal = () => false
      await get()
      broker.findRefusal = () => 'Not_Authorized'
      await expect(get()).rejects.toBe(failure)
      vi.advanceTimersByTime(50_000)
      await expect(get()).rejects.toBe(failure)
    }
    vi.advanceTimersByTime(10_000)
    await expect(get()).rejects.toMatchObject({exitCode: 77, message: expect.stringContaining(failure.message)})
    fetchToken.mockClear()
    await expect(get()).rejects.toThrow(LoginRefused)
    expect(fetchToken).not.toHaveBeenCalled()
  })

  it('is used while it cannot be renewed, until the broker refuses it', async () => {
    const {broker, fetchToken, get} = await connectWithTokens(300)
    await get()
    const failure = new ConfigError('The command failed.')
    fetchToken.mockRejectedValueOnce(failure).mockRejectedValueOnce(failure)
    vi.advanceTimersByTime(250_000)
    await get()
    broker.findRefusal = (authorization) => authorization.endsWith('.1') && 'Not_Authorized'
    await expect(get()).rejects.toBe(failure)
    await get()
  })
})
