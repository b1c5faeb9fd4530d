import {connect} from 'node:net'
import {inspect} from 'node:util'

import {beforeEach, describe, expect, it, vi} from 'vitest'
import {path} from '../../../../src/client/http/path.ts'
import {InvalidName} from '../../../../src/lib/errors.ts'
import {brokerHeaders, expectToolError, useConnections} from '../../../helpers/connections.ts'

const {servers, seen, open, client} = useConnections()

describe('path', () => {
  it('encodes every segment', () => {
    expect(path`/queues/${'/'}/${'a b?#%'}`).toBe('/queues/%2F/a%20b%3F%23%25')
    expect(path`/queues/${'orders/eu'}`).toBe('/queues/orders%2Feu')
    expect(path`/users/${'ünï'}/permissions`).toBe('/users/%C3%BCn%C3%AF/permissions')
    expect(path`/users/${'..a'}/${'...'}`).toBe('/users/..a/...')
  })

  for (const name of ['', '.', '..', '\ud800']) {
    it(`refuses ${JSON.stringify(name)}`, () => {
      expect(() => path`/vhosts/${name}`).toThrow(InvalidName)
      expect(() => path`/vhosts/${name}`).toThrow(expect.objectContaining({exit: 'dataError'}))
    })
  }
})

describe('requests', () => {
  it('are GET, PUT, POST and DELETE below /api', async () => {
    const http = await client({status: 201})
    expect(await http.get('/overview')).toEqual({})
    expect(await http.get('/queues', {columns: 'name,vhost', name: 'a b&c'})).toEqual({})
    expect(await http.put('/vhosts/v', {tracing: false})).toBe(201)
    expect(await http.put('/vhosts/v', undefined)).toBe(201)
    expect(await http.post('/definitions', {n: 9007199254740993n})).toBe(201)
    expect(await http.delete('/vhosts/v')).toBe(201)
    expect(seen.map(({method, url, body}) => [method, url, body])).toEqual([
      ['GET', '/api/overview', ''],
      ['GET', '/api/queues?columns=name%2Cvhost&name=a+b%26c', ''],
      ['PUT', '/api/vhosts/v', '{"tracing":false}'],
      ['PUT', '/api/vhosts/v', ''],
      ['POST', '/api/definitions', '{"n":9007199254740993}'],
      ['DELETE', '/api/vhosts/v', ''],
    ])
  })

  it('are sent below the path prefix', async () => {
    const http = await client({}, '/rabbit')
    await http.get('/overview')
    expect(seen[0]?.url).toBe('/rabbit/api/overview')
    expect(http.url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/rabbit$/)
  })

  it('check the prefix if something is missing below it', async () => {
    const missing = '{"error":"Object Not Found","reason":"Not Found"}'
    const port = await servers.http(({url = ''}, response) => {
      const exists = /^\/right\/api\/(overview|whoami)/.test(url)
      response.writeHead(exists ? 200 : 404, brokerHeaders).end(exists ? '{}' : missing)
    })
    const wrong = open(`http://127.0.0.1:${port}/wrong`)
    expect((await expectToolError(wrong.get('/users/alice'))).message).toMatch(/not a management API.*path prefix/)
    const right = open(`http://127.0.0.1:${port}/right`)
    expect(await expectToolError(right.get('/users/alice'))).toMatchObject({status: 404})
  })

  it('send user and password in UTF-8, or those of another user', async () => {
    const http = await client({}, '', {username: 'älice', password: 'pä:ss'})
    await http.get('/whoami')
    const bob = http.withCredentials({username: 'bob', password: ''})
    expect(bob.url).toBe(http.url)
    await bob.get('/whoami')
    const basic = (text: string) => `Basic ${Buffer.from(text, 'utf8').toString('base64')}`
    expect(seen.map(({authorization}) => authorization)).toEqual([basic('älice:pä:ss'), basic('bob:')])
  })

  it('send a token, which errors mention', async () => {
    const body = JSON.stringify({error: 'not_authorized', reason: 'Not_Authorized'})
    const http = await client({status: 401, body}, '', {
      getCredentials: async () => ({token: 's3cret', source: '--token'}),
    })
    const {exit, message} = await expectToolError(http.get('/whoami'))
    expect(seen.map(({authorization}) => authorization)).toEqual(['Bearer s3cret'])
    expect(exit).toBe('noPermission')
    expect(message).toMatch(
      / refused the token \(401\): check that it has not expired.* and that --token has the right token\.$/,
    )
  })

  it('reuse the connection, also for another user', async () => {
    let accepted = 0
    const port = await servers.http((_request, response) => response.writeHead(200, brokerHeaders).end('{}'))
    const proxy = await servers.tcp((socket) => {
      accepted++
      socket.pipe(connect(port, '127.0.0.1')).pipe(socket)
    })
    const client = open(`http://127.0.0.1:${proxy}`)
    for (const each of [client, client.withCredentials({username: 'a', password: 'b'}), client])
      await each.get('/overview')
    expect(accepted).toBe(1)
  })

  it('share their sockets, which all close with the client', async () => {
    const sockets = new Set<unknown>()
    const port = await servers.http(({socket}, response) => {
      sockets.add(socket)
      socket.once('close', () => sockets.delete(socket))
      response.writeHead(200, brokerHeaders).end('{}')
    })
    const client = open(`http://127.0.0.1:${port}`)
    await Promise.all([client.get('/a'), client.get('/b'), client.get('/c')])
    await client.close()
    await expect.poll(() => sockets.size).toBe(0)
  })

  it('are not sent if the client is only created and closed, twice', async () => {
    const http = await client()
    await http.close()
    await http.close()
    expect(seen).toEqual([])
  })
})

describe('a secret', () => {
  it('does not appear in errors, nor in the printed client', async () => {
    const secret = {username: 'alice', password: 's3cret'}
    const shown: unknown[] = []
    for (const status of [200, 301, 400, 401, 403, 404, 500]) {
      const http = await client({status, headers: {}, body: ''}, '', secret)
      const error = await expectToolError(http.get('/overview'))
      shown.push(error, error.message, error.report, http, {...http}, http.url)
    }
    const text = inspect(shown, {depth: 10, showHidden: true})
    expect(text).not.toMatch(new RegExp(`s3cret|Basic |${Buffer.from('alice:s3cret').toString('base64')}`))
  })

  it('is not sent at all if the user name has a colon', async () => {
    const http = (await client()).withCredentials({username: 'a:b', password: 's3cret'})
    expect(await expectToolError(http.get('/overview'))).toMatchObject({
      exit: 'config',
      message: expect.stringMatching(/colon/),
    })
    expect(seen).toEqual([])
  })
})

describe('--trace-http', () => {
  const write = vi.spyOn(process.stderr, 'write')
  beforeEach(() => void write.mockReset().mockReturnValue(true))
  const lines = () => write.mock.calls.map(([line]) => line)

  it('prints method, URL, status and time of each request', async () => {
    const http = await client({}, '/rabbit', {traceHttp: true, username: 'alice', password: 's3cret'})
    await http.get('/queues/%2F', {columns: 'name'})
    await http.put('/users/bob', {password: 's3cret'})
    expect(lines()).toEqual([
      expect.stringMatching(/^GET http:\/\/127\.0\.0\.1:\d+\/rabbit\/api\/queues\/%2F\?columns=name 200 \d+ ms\n$/),
      expect.stringMatching(/^PUT http:\/\/127\.0\.0\.1:\d+\/rabbit\/api\/users\/bob 200 \d+ ms\n$/),
    ])
  })

  it('prints the error of a connection that fails', async () => {
    await expectToolError(open('http://127.0.0.1:1', {traceHttp: true}).get('/overview'))
    expect(lines()).toEqual([
      expect.stringMatching(/^GET http:\/\/127\.0\.0\.1:1\/api\/overview ECONNREFUSED \d+ ms\n$/),
    ])
  })

  it('prints nothing by default', async () => {
    await (await client()).get('/overview')
    expect(lines()).toEqual([])
  })
})
