import {describe, expect, it} from 'vitest'
import {parse as parseYaml} from 'yaml'
import {stringifiedColumn} from '../../../../src/cli/views/stringified.ts'
import {toRow} from '../../../../src/output/columns.ts'
import {formatRows} from '../../../../src/output/formatters/json.ts'
import {Redactor} from '../../../../src/output/redactor.ts'
import {useConfigFile} from '../../../helpers/config_file.ts'
import {FakeBroker} from '../../../helpers/fake_broker.ts'
import {management, origin} from '../../../helpers/management.ts'
import {mockNetwork, useSettledStatistics} from '../../../helpers/network.ts'
import {run, runAs, withStreams} from '../../../helpers/run.ts'
import {pipeOptions} from '../../output/terms.ts'

mockNetwork()
useSettledStatistics()
const config = useConfigFile()

const table = {'x-max-length': 5, list: [1, 'a', {key: true}], empty: {}}
const policy = {vhost: '/', name: 'p', pattern: '', 'apply-to': 'all', definition: {'max-length': 5}, priority: 0}
const limits = {'max-connections': 5}
const connection = {name: 'c', type: 'network', protocol: 'AMQP 0-9-1', peer_host: '127.0.0.1', host: '::1'}

function serve(path: string, ...items: object[]) {
  new FakeBroker().on(new RegExp(`^GET /${path}(/[^/]+)?$`), () => [200, items])
}

const parseOutput = async (...argv: string[]) => JSON.parse((await run(...argv)).stdout)

describe.each<[string, (text: string) => ReturnType<typeof JSON.parse>]>([
  ['--json', JSON.parse],
  ['-o=yaml', parseYaml],
])('%s', (option, parse) => {
  it.each([
    ['list_exchanges arguments policy', 'exchanges', {name: 'x', arguments: table}, {arguments: table, policy: null}],
    ['list_bindings arguments', 'bindings', {source: 'x', destination: 'q', arguments: {}}, {arguments: {}}],
    ['list_policies', 'policies', policy, policy],
    ['list_operator_policies', 'operator-policies', policy, policy],
    ['clear_policy --match p --dry-run', 'policies', policy, {definition: policy.definition}],
    ['list_parameters', 'parameters', {vhost: '/', component: 'c', name: 'n', value: table}, {value: table}],
    ['list_global_parameters', 'global-parameters', {name: 'n', value: [null, '']}, {value: [null, '']}],
    ['list_vhost_limits --global', 'vhost-limits', {vhost: '/', value: limits}, {limits}],
    ['list_user_limits --global', 'user-limits', {user: 'u', value: limits}, {limits}],
    [
      'list_vhosts default_queue_type',
      'vhosts',
      {name: '/', default_queue_type: 'undefined'},
      {default_queue_type: null},
    ],
    ['list_nodes', 'nodes', {name: 'rabbit@two', running: false}, {version: null, maintenance: null}],
    [
      'list_connections peer_host host protocol client_properties',
      'connections',
      {...connection, client_properties: table},
      {peer_host: '127.0.0.1', host: '::1', protocol: 'AMQP 0-9-1', client_properties: table},
    ],
    [
      'list_stomp_connections peer_addr',
      'connections',
      {...connection, protocol: 'STOMP 1.2'},
      {peer_addr: '127.0.0.1'},
    ],
    [
      'list_channels connection_details.peer_port',
      'channels',
      {name: 'c', connection_details: {name: 'c', peer_port: 'undefined'}},
      {'connection_details.peer_port': null},
    ],
  ])('prints plain values for %s', async (command, path, item, expected) => {
    serve(path, item)
    const [row] = parse((await run(...command.split(' '), option)).stdout)
    expect(row).toEqual(expect.objectContaining(expected))
  })

  it.each([
    ['list_vhost_limits', 'vhost-limits', [{vhost: '/', value: limits}], limits],
    ['list_vhost_limits', 'vhost-limits', [], {}],
    ['list_user_limits', 'user-limits', [{user: 'guest', value: limits}], limits],
  ])('prints the result of %s as an object', async (command, path, items, value) => {
    serve(path, ...items)
    expect(parse((await run(command, option)).stdout).value).toEqual(value)
  })

  it('keeps the digits of large integers', async () => {
    const body = '[{"name":"n","value":{"big":12345678901234567890}}]'
    management().get('/api/global-parameters').reply(200, body, {'content-type': 'application/json'})
    expect((await run('list_global_parameters', option)).stdout).toMatch(/big"?: ?12345678901234567890\b/)
  })
})

it('redacts a secret in a plain value at any depth, and under any key', () => {
  const redactor = new Redactor()
  redactor.add('s3cret')
  const value = {'src-uri': ['amqp://app:s3cret@mq'], status: 's3cret', s3cret: 1}
  const rows = redactor.rows([toRow({limits: stringifiedColumn('limits')}, ['limits'], {limits: value}, true)])
  expect(JSON.parse(formatRows(rows, {...pipeOptions, isPlain: true}))).toEqual([
    {limits: {'src-uri': ['amqp://app:****@mq'], status: '****', '****': 1}},
  ])
})

describe('the shape of JSON', () => {
  const plain = [{arguments: {a: 1}, policy: null}]
  const erlang = [{arguments: [['a', 'long', 1]], policy: ''}]
  const list = ['list_exchanges', 'arguments', 'policy']
  const serveExchange = () => serve('exchanges', {name: 'x', arguments: {a: 1}})

  it.each([
    ['-o json', plain],
    ['--formatter json --json', plain],
    ['--formatter yaml', plain],
    ['--formatter json', erlang],
    ['--json --formatter json', erlang],
    ['-o json_stream', erlang[0]],
  ])('follows %s', async (options, expected) => {
    serveExchange()
    expect(parseYaml((await run(...list, ...options.split(' '))).stdout)).toEqual(expected)
  })

  it.each(['json', 'yaml'])('is that of rabbitmqctl in compatibility mode, with --formatter %s', async (formatter) => {
    serveExchange()
    expect(parseYaml((await runAs('rabbitmqctl', {}, ...list, '--formatter', formatter)).stdout)).toEqual(erlang)
  })

  it('is chosen by each line of a batch', async () => {
    serveExchange()
    const stdin = `${list.join(' ')} --json\n${list.join(' ')} --formatter json\n`
    const {stdout} = await withStreams({stdin}).run('batch', '-', '--json')
    expect(JSON.parse(stdout).map((line: {stdout: string}) => JSON.parse(line.stdout))).toEqual([plain, erlang])
  })

  it('is plain for several profiles', async () => {
    serveExchange()
    config.write(`[a]\nurl = "${origin}"\n[b]\nurl = "${origin}"\n`)
    const rows = await parseOutput('--config', config.file, '--profile', '*', ...list, '--json')
    expect(rows).toEqual(['a', 'b'].map((profile) => ({profile, ...plain[0]})))
  })

  it("is plain even if the node's CLI tool has a better column", async () => {
    serve('connections', connection)
    const argv = ['list_connections', 'pid', 'peer_host', '--via', 'false']
    expect(await parseOutput(...argv, '--json')).toEqual([{pid: 'c', peer_host: '127.0.0.1'}])
    expect(await run(...argv, '--formatter', 'json')).toMatchObject({exitCode: 1, stdout: ''})
  })

  it('does not affect --where and --sort', async () => {
    const policies = [7, 10, 5].map((length) => ({...policy, name: `p${length}`, definition: {'max-length': length}}))
    serve('policies', ...policies, {...policy, definition: {expires: 1}})
    const rows = await parseOutput(
      'list_policies',
      '--where',
      'definition~"max-length":',
      '--sort',
      'definition',
      '--json',
    )
    expect(rows).toEqual([policies[1], policies[2], policies[0]])
  })
})
