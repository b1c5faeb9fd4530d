import nock from 'nock'
import {describe, expect, it} from 'vitest'

import {clusters, link, migrate} from '../../helpers/migration.js'

describe('migrate switch', () => {
  it('turns the shovel of a queue round in one request', async () => {
    const shovels = [{vhost: '/', name: 'rmqctl-migrate-a', state: 'running', node: 'n'}]
    clusters({blue: {}, green: {'/api/parameters': [link('a', 'old'), link('b', 'old')], '/api/shovels': shovels}})
    const {value} = link('a', 'new')
    const turned = {vhost: '/', component: 'shovel', name: 'rmqctl-migrate-a', value: {...value, 'reconnect-delay': 2}}
    const request = nock('http://green:15672')
      .post('/api/definitions', {parameters: [turned]})
      .reply(204, '', {vary: 'origin'})
    const {exitCode, stdout} = await migrate('switch', 'a')
    expect({exitCode, stdout}).toEqual({
      exitCode: 0,
      stdout: "Switching queues ...\nThe consumers of 'a' can be on the new cluster now.\n",
    })
    request.done()
  })

  it('switches nothing while the other cluster would drop messages', async () => {
    const queue = {
      vhost: '/',
      name: 'a',
      type: 'classic',
      arguments: {},
      messages: 3000,
      message_bytes: 3000,
      consumers: 0,
    }
    const narrow = {
      vhost: '/',
      name: 'o',
      pattern: '.*',
      'apply-to': 'queues',
      priority: 0,
      definition: {'max-length': 100},
    }
    clusters({
      blue: {'/api/queues/%2F': [queue]},
      green: {
        '/api/parameters': [link('a', 'old')],
        '/api/queues/%2F': [{...queue, messages: 0, message_bytes: 0}],
        '/api/operator-policies/%2F': [narrow],
      },
    })
    expect(await migrate('switch', 'a')).toMatchObject({
      exitCode: 2,
      stderr:
        "Error: nothing was switched: 'a' keeps at most 100 messages and would drop 2900 of 3000. Raise its limit first.\n",
    })
  })

  it('takes all messages again after --gently', async () => {
    const shovels = [{vhost: '/', name: 'rmqctl-migrate-a', state: 'running', node: 'n'}]
    const {value, ...shovel} = link('a', 'new')
    const gentle = {...shovel, value: {...value, 'src-consumer-args': {'x-priority': -5}}}
    clusters({blue: {}, green: {'/api/parameters': [gentle], '/api/shovels': shovels}})
    const request = nock('http://green:15672')
      .post('/api/definitions', {parameters: [{...shovel, value: {...value, 'reconnect-delay': 2}}]})
      .reply(204, '', {vary: 'origin'})
    expect(await migrate('switch', 'a')).toMatchObject({exitCode: 0})
    request.done()
  })

  it.each([
    ['does not run', []],
    ['still runs in the other direction', [{dest_uri: 'amqp://blue:5672/%2F'}]],
  ])('starts a shovel anew that %s, since the last switch was killed', async (_, states) => {
    const running = {vhost: '/', name: 'rmqctl-migrate-a', state: 'running', node: 'n'}
    const requests = nock('http://green:15672')
      .defaultReplyHeaders({vary: 'origin'})
      .get('/api/shovels')
      .reply(
        200,
        states.map((state) => ({...running, ...state})),
      )
      .post('/api/definitions')
      .reply(204)
    clusters({blue: {}, green: {'/api/parameters': [link('a', 'new')], '/api/shovels': [running]}})
    expect(await migrate('switch', 'a')).toMatchObject({exitCode: 0})
    requests.done()
  })

  it.each([
    [[], 64, 'name queues, or use either --match or --all'],
    [['a', '--all'], 64, 'name queues, or use either --match or --all'],
    [['--all', '--back', '--gently'], 64, '--back and --gently exclude each other'],
    [['--match', '^'], 64, "--match '^' matches every name"],
    [['--all', '-p', 'typo'], 65, "no queue in vhost 'typo' is connected"],
    [['nosuch'], 65, "'nosuch' in vhost '/' is not connected: run migrate start."],
  ])('refuses %j', async (words, exitCode, reason) => {
    clusters({blue: {}, green: {'/api/parameters': [link('a', 'old')]}})
    expect(await migrate('switch', ...words)).toMatchObject({exitCode, stderr: expect.stringContaining(reason)})
  })
})
