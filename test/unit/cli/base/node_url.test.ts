import nock from 'nock'
import {describe, expect, it} from 'vitest'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const urls = ['--url', 'http://mq:15672', '--url', 'http://two:15672']
const api = (host: string) => nock(`http://${host}:15672/api`).defaultReplyHeaders({vary: 'origin'})
const mockOverview = (host: string) =>
  api(host).persist().get('/overview').query({columns: 'node,rabbitmq_version', disable_stats: 'true'})
const mockServingNode = (host: string, node: string) => mockOverview(host).reply(200, {node, rabbitmq_version: '4.2.5'})
const refused = Object.assign(new Error('connect ECONNREFUSED'), {code: 'ECONNREFUSED'})

describe('-n with several URLs', () => {
  it('runs a check that only the serving node can do on the URL of that node', async () => {
    mockServingNode('mq', 'rabbit@one')
    mockServingNode('two', 'rabbit@two')
    api('two').get('/health/checks/metadata-store/initialized').reply(200, {status: 'ok'})
    const args = ['diagnostics', 'check_if_metadata_store_is_initialized']
    expect(await run(...urls, '-n', 'rabbit@two', ...args)).toMatchObject({exitCode: 0})
  })

  it('skips a URL that does not respond', async () => {
    mockOverview('mq').replyWithError(refused)
    mockServingNode('two', 'rabbit@two')
    api('two').put('/cluster-name').reply(204)
    expect(await run(...urls, '-n', 'rabbit@two', 'set_cluster_name', 'prod')).toMatchObject({exitCode: 0})
  })

  it('does not report the result of another node if the chosen one stops responding', async () => {
    mockServingNode('mq', 'rabbit@one')
    api('mq').get('/health/checks/metadata-store/initialized').replyWithError(refused)
    api('two').get('/health/checks/metadata-store/initialized').optionally().reply(200, {status: 'ok'})
    const args = ['diagnostics', 'check_if_metadata_store_is_initialized']
    expect(await run(...urls, '-n', 'rabbit@one', ...args)).toMatchObject({exitCode: 69})
  })

  it('uses the first URL for a node that has none', async () => {
    mockServingNode('mq', 'rabbit@one')
    mockServingNode('two', 'rabbit@two')
    api('mq')
      .get('/nodes')
      .query(true)
      .reply(200, [{name: 'rabbit@three', running: true}])
    api('mq').put('/cluster-name').reply(204)
    expect(await run(...urls, '-n', 'rabbit@three', 'set_cluster_name', 'prod')).toMatchObject({exitCode: 0})
  })
})
