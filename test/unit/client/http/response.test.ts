import {describe, expect, it} from 'vitest'
import type {HttpClient} from '../../../../src/client/http/client.ts'
import {HttpError, LoginRefused} from '../../../../src/lib/errors.ts'
import {expectToolError, type StubResponse, useConnections} from '../../../helpers/connections.ts'

const {seen, client} = useConnections()

describe('a broker error', () => {
  const cases: Array<[number, unknown, string, string, RegExp]> = [
    [
      400,
      {error: 'bad_request', reason: 'tags_not_present'},
      'dataError',
      'tags_not_present',
      /returned 400 for GET \/api\/x: tags_not_present\.$/,
    ],
    [
      400,
      {error: 'bad_request', reason: 'Validation failed\n\n&lt;&lt;"a&amp;lt;b"&gt;&gt; is bad\n'},
      'dataError',
      'Validation failed\n\n<<"a&lt;b">> is bad\n',
      /: Validation failed <<"a&lt;b">> is bad\.$/,
    ],
    [
      400,
      {error: 'bad_request', reason: ['invalid_regexp', [195, 169, 40], [[109, 105, 115, 115], 3]]},
      'dataError',
      'invalid_regexp: "é(", "miss", 3',
      /invalid_regexp: "é\(", "miss", 3\.$/,
    ],
    [400, {error: 'bad_request', reason: [[195, 169, 33]]}, 'dataError', '"é!"', /"é!"/],
    [
      404,
      {error: 'Object Not Found', reason: 'Not Found'},
      'dataError',
      'Not Found',
      /returned 404 for GET \/api\/x: Not Found\.$/,
    ],
    [409, {error: 'conflict'}, 'dataError', 'conflict', /409/],
    [
      401,
      {error: 'not_authorised', reason: 'Not management user'},
      'noPermission',
      'Not management user',
      /no tag .*management, policymaker, monitoring or administrator with set_user_tags/,
    ],
    [
      401,
      {error: 'not_authorised', reason: 'Not administrator user'},
      'noPermission',
      'Not administrator user',
      /does not let the user "guest" GET \/api\/x \(401\): that requires the administrator tag\.$/,
    ],
    [403, {error: 'forbidden', reason: 'no'}, 'noPermission', 'no', /does not let the user/],
    [408, {error: 'timeout'}, 'temporary', 'timeout', /408/],
    [429, {error: 'slow down'}, 'temporary', 'slow down', /429/],
    [
      500,
      {error: 'internal', reason: 'boom \u001b[31m\u202e'},
      'unavailable',
      'boom \u001b[31m\u202e',
      /500 for GET \/api\/x: boom \[31m\.$/,
    ],
    [
      503,
      {status: 'failed', reason: 'No active listener', ports: [5672]},
      'unavailable',
      'No active listener',
      /No active listener/,
    ],
    [504, {error: 'gateway'}, 'temporary', 'gateway', /504/],
  ]
  for (const [status, body, exit, reason, message] of cases) {
    it(`is printed, ${status} ${JSON.stringify(body)}`, async () => {
      const error = await expectToolError((await client({status, body: JSON.stringify(body)})).get('/x'))
      expect(error).toBeInstanceOf(HttpError)
      expect(error).toMatchObject({status, exit, reason})
      expect(error.message).toMatch(message)
      expect(error.message).toMatch(/^http:\/\/127\.0\.0\.1:\d+ /)
    })
  }

  it.each(['Login failed', 'Not_Authorized'])('is a refused login for 401 %s', async (reason) => {
    const body = JSON.stringify({error: 'not_authorized', reason})
    const error = await expectToolError((await client({status: 401, body})).get('/x'))
    expect(error).toBeInstanceOf(LoginRefused)
    expect(error.exit).toBe('noPermission')
    expect(error.message).toMatch(
      /^http:\/\/127\.0\.0\.1:\d+ refused the user "guest" or its password \(401\): set another user with --username/,
    )
  })

  it('keeps the other fields of its body', async () => {
    const body = JSON.stringify({status: 'failed', reason: [[65]], ports: [5672, 15672]})
    const error = await expectToolError((await client({status: 503, body})).get('/x'))
    expect((error as HttpError).body).toEqual({status: 'failed', reason: ['A'], ports: [5672, 15672]})
  })

  for (const [status, exit, message] of [
    [405, 'dataError', /returned 405 for PUT \/api\/x: this RabbitMQ version/],
    [500, 'unavailable', /returned 500 for PUT \/api\/x: see its log/],
    [401, 'noPermission', /refused the user/],
  ] as const) {
    it(`may lack a body, ${status}`, async () => {
      const error = await expectToolError((await client({status, headers: {}, body: ''})).put('/x', {}))
      expect(error).toBeInstanceOf(HttpError)
      expect(error).toMatchObject({status, exit, reason: ''})
      expect(error.message).toMatch(message)
    })
  }
})

describe('a server that is not the management API', () => {
  const html = {'content-type': 'text/html'}
  const page = '<html>hello</html>'
  const cases: Array<[string, StubResponse, (client: HttpClient) => Promise<unknown>, RegExp]> = [
    ['a page', {headers: html, body: page}, (client) => client.get('/overview'), /not a management API/],
    [
      'an HTML response to a PUT',
      {headers: html, body: page},
      (client) => client.put('/x', {}),
      /not a management API/,
    ],
    [
      'an HTML response to a DELETE',
      {headers: html, body: page},
      (client) => client.delete('/x'),
      /not a management API/,
    ],
    [
      'text',
      {headers: {'content-type': 'text/plain'}, body: 'hello'},
      (client) => client.get('/overview'),
      /not a management API/,
    ],
    ['nothing', {status: 204, headers: {}, body: ''}, (client) => client.get('/overview'), /not a management API/],
    [
      'invalid JSON',
      {body: '{"s3cret": '},
      (client) => client.get('/overview'),
      /responded to GET \/api\/overview with invalid JSON\.$/,
    ],
    [
      '404 with a page',
      {status: 404, headers: html, body: page},
      (client) => client.delete('/x'),
      /404 for DELETE .* path prefix/,
    ],
    [
      '404 to a collection',
      {status: 404, body: '{"error": "Object Not Found", "reason": "Not Found"}'},
      (client) => client.get('/vhosts', {columns: 'name'}),
      /path prefix/,
    ],
    ['404 with other JSON', {status: 404, body: '{"message": "no"}'}, (client) => client.get('/x'), /path prefix/],
    [
      '404 to the overview',
      {status: 404, body: '{"error": "Object Not Found", "reason": "Not Found"}'},
      (client) => client.get('/overview'),
      /path prefix/,
    ],
    [
      'a port that requires TLS',
      {status: 400, headers: html, body: 'Client sent an HTTP request to an HTTPS server.'},
      (client) => client.get('/x'),
      /try https/,
    ],
  ]
  for (const [name, reply, request, message] of cases) {
    it(`is reported: ${name}`, async () => {
      const error = await expectToolError(request(await client(reply)))
      expect(error).not.toBeInstanceOf(HttpError)
      expect(error.exit).toBe('unavailable')
      expect(error.message).toMatch(message)
      expect(error.message).not.toContain('s3cret')
    })
  }

  it('is reported if it redirects, and the redirect is not followed', async () => {
    const headers = {location: 'https://alice:s3cret@elsewhere:8443/x?token=s3cret'}
    for (const status of [301, 302, 307, 308]) {
      const error = await expectToolError((await client({status, headers})).get('/overview'))
      expect(error).toMatchObject({exit: 'unavailable'})
      expect(error.message).toMatch(/redirected GET \/api\/overview to https:\/\/elsewhere:8443 \(/)
      expect(error.message).not.toMatch(/s3cret|alice/)
    }
    expect(seen).toHaveLength(4)
  })
})
