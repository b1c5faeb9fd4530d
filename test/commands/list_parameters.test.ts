import {describe, expect, it} from 'vitest'

import {testList, testUnknownVhost} from '../helpers/base_commands.ts'
import {management, mockExistingVhost, notFound} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const get = () => management().get('/api/parameters')
const vhost = () => management().get('/api/policies/orders')
const argv = ['list_parameters', '-p', 'orders']
const banner = 'Listing runtime parameters for vhost "orders" ...'
const limits = {vhost: 'orders', component: 'vhost-limits', name: 'limits', value: {'max-queues': 9}}
const upstreams = [
  {vhost: 'orders', component: 'federation-upstream', name: 'us', value: {uri: 'amqp://', expires: 1}},
  {vhost: 'orders', component: 'federation-upstream', name: 'eu "ä"', value: []},
]

describe('list_parameters', () => {
  testList({
    argv,
    banner,
    firstRequest: get,
    arrange: () => get().reply(200, [limits, {...limits, vhost: 'other'}, ...upstreams]),
    header: 'component\tname\tvalue',
    rows: [
      'federation-upstream\teu "ä"\t[]\n',
      'federation-upstream\tus\t{"uri":"amqp://","expires":1}\n',
      'vhost-limits\tlimits\t{"max-queues":9}\n',
    ].join(''),
    json: [
      '{"component":"federation-upstream","name":"eu \\"ä\\"","value":"[]"}',
      '{"component":"federation-upstream","name":"us","value":"{\\"uri\\":\\"amqp://\\",\\"expires\\":1}"}',
      '{"component":"vhost-limits","name":"limits","value":"{\\"max-queues\\":9}"}',
    ],
    csv: [
      '"component","name","value"\n',
      '"federation-upstream","eu ""ä""","[]"\n',
      '"federation-upstream","us","{""uri"":""amqp://"",""expires"":1}"\n',
      '"vhost-limits","limits","{""max-queues"":9}"\n',
    ].join(''),
  })

  it('prints one empty result for a vhost without parameters', async () => {
    get().reply(200, [{...limits, vhost: 'other'}])
    vhost().reply(200, [])
    mockExistingVhost()
    expect(await run('diagnostics', ...argv)).toEqual({exitCode: 0, stdout: `${banner}\n\n`, stderr: ''})
  })

  it('skips a parameter of another vhost that makes the response too large', async () => {
    const tooLarge = Object.assign(new Error('too large'), {code: 'UND_ERR_RES_EXCEEDED_MAX_SIZE'})
    get().replyWithError(tooLarge)
    get()
      .query({columns: 'vhost,component,name'})
      .reply(200, [{vhost: 'other', component: 'shovel', name: 'large'}, limits])
    management().get('/api/parameters/shovel/other/large').replyWithError(tooLarge)
    management().get('/api/parameters/vhost-limits/orders/limits').reply(200, limits)
    expect(await run('-s', ...argv)).toEqual({
      exitCode: 0,
      stdout: 'vhost-limits\tlimits\t{"max-queues":9}\n',
      stderr: '',
    })
  })

  testUnknownVhost({
    argv,
    banner,
    arrangeUnknownVhost: () => {
      get().reply(200, [])
      vhost().reply(404, notFound)
    },
  })

  it('keeps numbers exactly as the broker sends them', async () => {
    const value = '{"a":1.0,"b":9007199254740993}'
    const text = `[{"vhost":"orders","component":"c","name":"n","value":${value}}]`
    get().reply(200, text, {'content-type': 'application/json'})
    expect(await run('-s', ...argv)).toMatchObject({stdout: `c\tn\t${value}\n`})
  })
})
