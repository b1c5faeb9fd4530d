import {describe, expect, it} from 'vitest'

import {testBrokerCommand} from '../helpers/base_commands.ts'
import {management, mockOverview, notFound, origin} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const banner = 'Application environment of node rabbit@one ...'
const get = () => management().get('/api/config/effective')
/** RabbitMQ responds to this request in Latin-1. */
const mockResponse = (text: string) => get().reply(200, Buffer.from(text, 'latin1'), {'content-type': 'text/plain'})
const text = `[{amqp_client,[]},
 {kernel,[{logger,[{handler,default,#{config => #{type => standard_io}}}]},
          {net_ticktime,60}]},
 {rabbit,[{default_vhost,<<"/Ã¤">>},
          {plugins_dir,"/usr/é"},
          {tcp_listeners,[{"127.0.0.1",5672}]},
          {vm_memory_high_watermark,0.6}]}]
`

describe('environment', () => {
  testBrokerCommand({
    argv: ['--url', origin, '-n', 'rabbit@one', 'environment'],
    banner,
    firstRequest: () =>
      management().get('/api/overview').query({columns: 'node,rabbitmq_version', disable_stats: 'true'}),
  })

  for (const [options, stdout] of Object.entries({
    '': `${banner}\n${text}`,
    '-q': text,
    '-s': text,
    '--formatter erlang': `${banner}\n${text}`,
    '--formatter json':
      '{"amqp_client":[],"kernel":{"logger":[["handler","default",{"config":{"type":"standard_io"}}]],"net_ticktime":60},"rabbit":{"default_vhost":"/ä","plugins_dir":"/usr/é","tcp_listeners":[["127.0.0.1",5672]],"vm_memory_high_watermark":0.6}}\n',
    '-q --formatter string': `[amqp_client: [], kernel: [logger: [{:handler, :default, %{config: %{type: :standard_io}}}], net_ticktime: 60], rabbit: [default_vhost: "/ä", plugins_dir: [47, 117, 115, 114, 47, 233], tcp_listeners: [{'127.0.0.1', 5672}], vm_memory_high_watermark: 0.6]]\n`,
  })) {
    it(`prints the node's environment with ${options || 'no option'}`, async () => {
      mockOverview()
      mockResponse(text)
      const outcome = await run('environment', ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('fails if the version lacks it', async () => {
    mockOverview('3.10.8')
    get().reply(404, notFound)
    const outcome = await run('diagnostics', 'environment')
    const stderr =
      "Error: RabbitMQ 3.10.8 does not have a node's application environment in its API, added in 3.10.13.\n"
    expect(outcome).toEqual({exitCode: 69, stdout: `${banner}\n`, stderr})
  })

  it('fails for a node other than the serving node', async () => {
    mockOverview()
    management()
      .get('/api/nodes')
      .query({columns: 'name,running', disable_stats: 'true'})
      .reply(200, [{name: 'rabbit@two', running: true}])
    const {exitCode, stderr} = await run('--url', origin, '-n', 'rabbit@two', 'environment')
    expect(exitCode).toBe(69)
    expect(stderr).toContain('reports the application environment only for the serving node (rabbit@one)')
  })

  it('exits with 77 for a user who is not an administrator', async () => {
    mockOverview()
    get().reply(401, {error: 'not_authorised', reason: 'Not administrator user'})
    const {exitCode, stderr} = await run('environment')
    expect(exitCode).toBe(77)
    expect(stderr).toContain('requires the administrator tag')
  })

  it('refuses a response that is not an environment', async () => {
    mockOverview()
    get().reply(200, {})
    expect((await run('environment')).exitCode).toBe(69)
  })
})
