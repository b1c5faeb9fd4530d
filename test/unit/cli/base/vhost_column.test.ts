import {beforeEach, describe, expect, it} from 'vitest'
import {formatterNames} from '../../../../src/output/formatters/index.ts'
import {management, notFound} from '../../../helpers/management.ts'
import {mockNetwork, omittedQueues, useSettledStatistics} from '../../../helpers/network.ts'
import {run, withStreams} from '../../../helpers/run.ts'
import {manifest} from '../../../helpers/sources.ts'

mockNetwork()
useSettledStatistics()

const vhost = 'tenant7'

/** Has the fields of every type of object. */
const createItem = (protocol: string) => ({
  vhost,
  name: protocol,
  node: 'rabbit@one',
  user: 'guest',
  type: 'classic',
  state: 'running',
  protocol,
  messages: 1,
  consumers: 1,
  exclusive: false,
  auto_delete: false,
  arguments: {},
  client_properties: {},
  source: 'a',
  destination: 'a',
  destination_type: 'queue',
  component: 'shovel',
  value: {'max-queues': 1},
  pattern: '.',
  'apply-to': 'all',
  priority: 0,
  definition: {'ha-mode': 'all'},
  queue: {name: protocol, vhost},
  channel_details: {name: 'a'},
  connection_details: {name: 'a'},
})
const protocols = ['AMQP 0-9-1', 'AMQP 1-0', 'MQTT 3.1.1', 'Web MQTT 3.1.1', 'STOMP 1.2', 'stream']

beforeEach(() => {
  const responses: Record<string, object> = {
    '/api/overview': {node: 'rabbit@one', rabbitmq_version: '4.2.5', object_totals: {queues: 1, exchanges: 1}},
    '/api/whoami': {name: 'guest', tags: ['administrator']},
    '/api/vhosts': [{name: vhost}],
    '/api/nodes': [{name: 'rabbit@one', running: true}],
    '/api/connections': protocols.map((protocol) => ({...createItem(protocol), type: 'network'})),
  }
  management().persist().get('/api/channels/none').optionally().reply(404, notFound)
  management()
    .persist()
    .get(/./)
    .optionally()
    .reply(200, ({url}: Request) => responses[new URL(url).pathname] ?? [createItem('stream')])
})

const lists = Object.values(manifest.commands).filter(({id, flags}) => /list_/.test(id) && flags['all-vhosts'])
const hasVhosts = ({flags, columns}: (typeof lists)[number]) => 'vhost' in flags || columns?.includes('vhost')
const toArgv = (id: string) => [...id.split(':'), ...(/user_.*permissions/.test(id) ? ['guest'] : []), '-q', '-A']

describe('--all-vhosts', () => {
  it.each(lists.filter(hasVhosts).map(({id}) => id))('makes %s show the virtual host in every format', async (id) => {
    if (id === 'list_unresponsive_queues') omittedQueues.push({vhost, name: 'stuck', type: 'quorum', state: 'minority'})
    for (const name of formatterNames) {
      const {stdout, stderr} = await run(...toArgv(id), '--formatter', name)
      expect(stdout, `${name}: ${stderr}`).toContain(vhost)
    }
    const {stdout} = await withStreams({stdout: {isTTY: true, columns: 80}}).run(...toArgv(id))
    expect(stdout).toContain(vhost)
  })

  it.each(lists.filter((list) => !hasVhosts(list)).map(({id}) => id))('is rejected by %s', async (id) => {
    const stderr = expect.stringContaining('--all-vhosts does not apply')
    expect(await run(...toArgv(id))).toEqual({exitCode: 64, stdout: '', stderr})
  })
})
