import nock from 'nock'
import {describe, expect, it} from 'vitest'
import {writeDefinitionsFile} from '../helpers/definitions_file.ts'
import {run, runAs, withStreams} from '../helpers/run.ts'

/** Responds to every request. @returns the option that selects the host, and its requests with their bodies */
function serve(status = 200, body = '{}', headers = {}, host = 'mq') {
  const requests: string[] = []
  const api = nock(`http://${host}:15672`).persist()
  api.on('request', ({method, url}, _, sent) => {
    requests.push([method, url.replace(/^.*?:15672/, ''), sent].filter(Boolean).join(' '))
  })
  const allHeaders = {'content-type': 'application/json', vary: 'origin', ...headers}
  for (const method of ['GET', 'PUT', 'POST', 'DELETE'])
    api.intercept(/.*/, method).optionally().reply(status, body, allHeaders)
  return {url: `--url=http://${host}:15672`, requests}
}

it.each([
  [['-XDELETE', '/vhosts/a'], 'DELETE'],
  [['/vhosts/a', '-Xpost'], 'POST'],
  [['--method', 'put', '/vhosts/a'], 'PUT'],
])('api %j sends a %s', async (argv, method) => {
  const {url, requests} = serve()
  expect(await run('api', url, ...argv)).toMatchObject({exitCode: 0, stderr: ''})
  expect(requests).toEqual([`${method} /api/vhosts/a`])
})

describe('the path of api', () => {
  it.each([
    ['overview', '/api/overview'],
    ['/overview', '/api/overview'],
    ['/api/overview/', '/api/overview'],
    ['api/queues/%2f?columns=name,a.b&name=^ü %25?', '/api/queues/%2F?columns=name,a.b&name=^%C3%BC%20%25?'],
    ['queues/a b/ü;%252F', '/api/queues/a%20b/%C3%BC%3B%252F'],
    ['queues/api/a..b?x=/../', '/api/queues/api/a..b?x=/../'],
    ['users/without-permissions', '/api/users/without-permissions'],
  ])('%s is requested as %s', async (path, expected) => {
    const {url, requests} = serve()
    expect(await run('api', url, path)).toEqual({exitCode: 0, stdout: '{}', stderr: ''})
    expect(requests).toEqual([`GET ${expected}`])
  })

  it.each([
    'http://alice:s3cret@other/api/overview',
    'HTTPS:other',
    '//other/api/overview',
    '..',
    '/api/../cli',
    'a/%2e%2E/%2e./cli',
    '..%2Fcli',
    '..%5Ccli',
    '%252e%252e/cli',
    './users/guest',
    '\\\\other',
    'overview#x',
    'overview?a=\r\nHost: other',
    'queues//a',
    'queues/100%',
    '/api/',
    '',
  ])('%j is refused', async (path) => {
    const {url, requests} = serve()
    expect(await run('api', url, path)).toMatchObject({exitCode: 64, stdout: ''})
    expect(requests).toEqual([])
  })
})

describe('api', () => {
  it.each([
    [['--input', '-'], '--input requires --method'],
    [['--input', '-', '--method', 'GET'], '--input requires --method'],
    [['--input', '', '--method', 'PUT'], '--input requires a file name'],
    [['--method', 'PATCH'], '--method must be GET, PUT, POST or DELETE'],
    [['--vhost', 'orders'], '--vhost does not apply'],
    [['--formatter', 'yaml'], '--formatter does not apply'],
    [['--profile', 'prod-*', '--method', 'DELETE'], 'one cluster at a time'],
  ])('rejects %j', async (flags, message) => {
    expect(await run('api', 'overview', ...flags)).toMatchObject({
      exitCode: 64,
      stderr: expect.stringContaining(message),
    })
  })

  it('prints the body unchanged to a pipe, and escapes it on a terminal', async () => {
    const body = ' {"uri": "amqp://a:bunny@b", "n": 9007199254740993}\u001b[1m\u001b]0;ü\u0007'
    const {url} = serve(200, body, {'content-type': 'text/plain'})
    expect((await run('api', url, '--password', 'bunny', 'x')).stdout).toBe(body)
    const {stdout} = await withStreams({stdout: {isTTY: true}}).run('api', url, 'x')
    expect(stdout).toMatch(/993\}\\u\{1b\}\[1m\\u\{1b\}\]0;ü\\u\{7\}\n$/)
  })

  it.each([
    [400, 65],
    [403, 77],
    [404, 65],
    [500, 69],
    [503, 69],
  ])('prints the body of a %i, and exits with %i', async (status, exitCode) => {
    const body = '{"error":"e","reason":"because"}'
    const {url} = serve(status, body)
    const stderr = expect.stringMatching(new RegExp(`^Error: .*${status}.*because\\.\n$`))
    expect(await run('api', url, 'x')).toEqual({exitCode, stdout: body, stderr})
  })

  it('does not follow a redirect', async () => {
    const {url, requests} = serve(302, '', {location: '/login'})
    expect(await run('api', url, 'x')).toMatchObject({exitCode: 69, stderr: expect.stringContaining('not followed')})
    expect(requests).toEqual(['GET /api/x'])
  })

  it('fails over, and prints only the last response', async () => {
    const [gateway, broker] = [serve(502, 'Bad Gateway', {}, 'two'), serve()]
    expect(await run('api', gateway.url, broker.url, 'x')).toMatchObject({exitCode: 0, stdout: '{}'})
  })

  it('sends a file or standard input unchanged', async () => {
    const body = '{\n  "n": 9007199254740993, "f": 1.0, "s": "ü"\n}\n'
    const {url, requests} = serve(204, '')
    for (const input of ['-', writeDefinitionsFile(body)])
      expect((await withStreams({stdin: body}).run('api', url, 'x', '-X', 'PUT', '--input', input)).exitCode).toBe(0)
    expect(requests).toEqual([`PUT /api/x ${body}`, `PUT /api/x ${body}`])
  })

  it.each(['', '{"password": "s3cret",}'])('does not send the body %j', async (stdin) => {
    const {url, requests} = serve()
    expect((await withStreams({stdin}).run('api', url, 'x', '-X', 'PUT', '--input', '-')).exitCode).toBe(65)
    expect(requests).toEqual([])
  })

  it('cannot read standard input in a batch', async () => {
    const {url} = serve()
    const outcome = await withStreams({stdin: 'api x -X PUT --input -'}).run('batch', url, '-')
    expect(outcome).toMatchObject({exitCode: 64, stderr: expect.stringContaining('cannot read standard input')})
  })

  it.each([
    [{}, ['--dry-run']],
    [{RMQCTL_DRY_RUN: '1'}, []],
    [{RMQCTL_DRY_RUN: '1'}, ['--method', 'GET']],
    [{RMQCTL_DRY_RUN: '1'}, ['-Xget']],
  ])('only describes a write with %j %j', async (env, flags) => {
    const {url, requests} = serve()
    const argv = ['api', url, 'users/a?password=s3cret', ...flags, '-X', 'PUT', '--input', '-']
    expect(await withStreams({stdin: '{"password":"hunter2"}'}).runAs('rmqctl', env, ...argv)).toEqual({
      exitCode: 0,
      stdout: expect.stringMatching(
        /^Would send PUT http:\S+\/api\/users\/a\?password=\*+ with a body of 22 bytes\.\n$/,
      ),
      stderr: expect.stringContaining('Dry run: nothing was changed.'),
    })
    expect(requests).toEqual([])
  })

  it('sends a GET despite RMQCTL_DRY_RUN', async () => {
    const {url} = serve()
    expect(await runAs('rmqctl', {RMQCTL_DRY_RUN: '1'}, 'api', url, 'x')).toEqual({
      exitCode: 0,
      stdout: '{}',
      stderr: '',
    })
  })

  it.each(['PUT', 'POST', 'DELETE'])('does not repeat a %s whose response is lost', async (method) => {
    const {url, requests} = serve(502, 'Bad Gateway')
    expect(await run('api', url, 'queues/a/b/contents', '-X', method, '--retries', '2')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining("may have taken effect. Check the broker's state"),
    })
    expect(requests).toEqual([`${method} /api/queues/a/b/contents`])
  })
})
