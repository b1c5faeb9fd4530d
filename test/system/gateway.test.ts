// @versions 4.2.5

import {afterAll, beforeAll, beforeEach, describe, expect, it} from 'vitest'
import type {StartedBroker} from '../helpers/broker/index.ts'
import {InterceptingProxy, passThrough, respondWith} from '../helpers/intercepting_proxy.ts'
import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {Workstation} from '../helpers/live/routes.ts'
import {ReverseProxies} from '../helpers/reverse_proxies.ts'

const proxies = new ReverseProxies()
const header = 'X-Api-Key: s3cret'
let broker: StartedBroker
let url: string
let user: Workstation

beforeAll(async () => {
  broker = await startNode()
  url = await proxies.startTraefik(broker.url, {requiredHeader: {name: 'X-Api-Key', value: 's3cret'}})
})
afterAll(() => Promise.all([broker?.stop(), proxies.close()]))
beforeEach(() => {
  user = new Workstation(broker)
})

describe('--http-header behind Traefik', () => {
  it('runs the main job, which fails without it', async () => {
    expect(await user.run(['--url', url, 'list_users'])).toMatchObject({exitCode: 69})
    await user.runMainJob(['--url', url, '--http-header', 'X-Other: 1', '--http-header', header])
  })

  it('comes from a variable under the name rabbitmqctl', async () => {
    await user.runMainJob([], {isLinked: true, env: {RMQCTL_URL: url, RMQCTL_HTTP_HEADER: `X-Other: 1\n${header}\n`}})
  })

  it('comes from a profile, for its URL only', async () => {
    user.writeProfiles({default: {url, http_header: header}})
    expect(await user.run(['doctor', '--verbose'])).toMatchObject({exitCode: 0})
    expect(await user.run(['--url', url, 'list_users'])).toMatchObject({exitCode: 69})
  })
})

describe('behind a gateway that answers writes with "Login failed"', () => {
  const refuse = respondWith(
    401,
    {'content-type': 'application/json'},
    '{"error":"not_authorised","reason":"Login failed"}',
  )

  it.for([
    'add_vhost new',
    'add_user new s3cret',
    'declare_queue new',
    'set_policy new ^new$ {"max-length":1}',
    'set_permissions guest .* .* .*',
  ])('%s exits with 77 after one repetition at most', async (line, {onTestFinished}) => {
    const gateway = new InterceptingProxy(broker.url)
    onTestFinished(gateway.close)
    let writeCount = 0
    const gatewayUrl = await gateway.http((request, ...rest) => {
      if (request.method === 'GET') return passThrough(request, ...rest)
      writeCount++
      return refuse(request, ...rest)
    })
    expect(await user.run(['--url', gatewayUrl, ...line.split(' ')])).toMatchObject({exitCode: 77})
    expect(writeCount).toBeLessThanOrEqual(2)
  })
})
