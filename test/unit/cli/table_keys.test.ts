import {describe, expect, it} from 'vitest'
import {amqpConnectionColumns} from '../../../src/cli/views/connections.ts'
import {findColumn, readCell} from '../../../src/output/columns.ts'
import {management} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run, runAs, withStreams} from '../../helpers/run.ts'

mockNetwork()

const mockList = (path: string, items: object[]) =>
  management().persist().get(`/api/${path}`).query(true).reply(200, items)

describe('the key of a table', () => {
  const properties = {product: 'pika', capabilities: {'basic.nack': true}, a: {x: 1}, 'a.b': {c: 2}, 'a.x': 3}

  it.each([
    ['product', 'pika'],
    ['capabilities.basic.nack', true],
    ['a.b.c', 2],
    ['a.x', 3],
    ['version', null],
    ['product.length', null],
    ['constructor', null],
  ])('%s is %s', (key, value) => {
    const column = findColumn(amqpConnectionColumns, `client_properties.${key}`)
    expect(column?.requiredFields).toEqual(['client_properties'])
    expect(readCell(column, {client_properties: properties})).toBe(value)
  })

  it.each(['name.first', 'arguments.', 'argument.x-max-length', 'constructor.name'])(
    '%s is no column',
    async (name) => {
      for (const argv of [[name], ['--sort', name], ['--where', `${name}=1`]])
        expect(await run('list_queues', ...argv)).toMatchObject({
          exitCode: 64,
          stderr: expect.stringContaining(`Info key(s) ${name} are not supported`),
        })
    },
  )
})

describe('a condition whose value has another type than its column', () => {
  const list = (condition: string) => {
    management().get('/api/vhosts/orders').query(true).optionally().reply(200, {name: 'orders'})
    mockList('queues/orders', [
      {name: 'a', durable: true, messages: 1, arguments: {'x-max-length': 900}},
      {name: 'b', durable: false, messages: 0, arguments: {'x-max-length': 'few'}},
    ])
    return run('list_queues', '-s', '-p', 'orders', 'name', '--where', condition)
  }

  it.each([
    ['messages=abc', 'messages is a number'],
    ['messages!=abc', 'messages is a number'],
    ['durable=yes', 'durable is true or false'],
  ])('such as %s gets a note', async (condition, type) => {
    const stderr = `Note: ${type}, so ${condition} selects nothing.\n`
    expect(await list(condition)).toEqual({exitCode: 0, stdout: '', stderr})
  })

  it.each([
    ['messages=2', ''],
    ['name=7', ''],
    ['durable=true', 'a\n'],
    ['arguments.x-max-length=few', 'b\n'],
    ['arguments.x-expires=few', ''],
  ])('is not assumed for %s', async (condition, stdout) => {
    expect(await list(condition)).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('is not assumed if another virtual host of a large cluster has a match', async () => {
    mockList('vhosts', [{name: 'one'}, {name: 'two'}])
    management()
      .get('/api/whoami')
      .reply(200, {name: 'guest', tags: ['administrator']})
    management()
      .persist()
      .get('/api/overview')
      .query(true)
      .reply(200, {object_totals: {queues: 1e6}})
    mockList('queues/one', [{name: 'a', arguments: {'x-max-length': 900}}])
    mockList('queues/two', [{name: 'b', arguments: {'x-max-length': 'few'}}])
    const argv = ['list_queues', '-s', '--all-vhosts', 'name', '--where', 'arguments.x-max-length=few']
    expect(await run(...argv)).toEqual({exitCode: 0, stdout: 'b\n', stderr: ''})
  })
})

describe('a list of queues with a key', () => {
  const list = (...argv: string[]) => {
    mockList('queues/orders', [
      {name: 'long', arguments: {'x-max-length': 10_000, 'team: owner': {name: 'ops'}}},
      {name: 'none', arguments: []},
      {name: 'odd', arguments: {'x-max-length': '1 k'}},
      {name: 'short', arguments: {'x-max-length': 900}},
    ])
    return run('list_queues', '-s', '-p', 'orders', 'name', ...argv)
  }

  it('sorts numbers by value, before text', async () => {
    const {stdout} = await list('arguments.x-max-length', '--sort', 'arguments.x-max-length')
    expect(stdout).toBe('short\t900\nlong\t10000\nodd\t1 k\nnone\t\n')
  })

  it.each([
    ['arguments.x-max-length > 1000', 'long\n'],
    ['arguments.x-max-length~^$', 'none\n'],
    ['arguments.team: owner.name=ops', 'long\n'],
  ])('selects by %s', async (condition, stdout) => {
    expect(await list('--where', condition)).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('prints the values with their types in JSON', async () => {
    const {stdout} = await list('arguments.x-max-length', 'arguments.team: owner', '--limit', '2', '--json')
    expect(JSON.parse(stdout)).toEqual([
      {name: 'long', 'arguments.x-max-length': 10_000, 'arguments.team: owner': {name: 'ops'}},
      {name: 'none', 'arguments.x-max-length': null, 'arguments.team: owner': null},
    ])
  })
})

it.each([
  ['list_policies', 'policies/%2F', 'definition'],
  ['list_operator_policies', 'operator-policies/%2F', 'definition'],
  ['list_parameters', 'parameters', 'value'],
  ['list_global_parameters', 'global-parameters', 'value'],
])('%s takes columns, except in compatibility mode', async (command, path, field) => {
  mockList(path, [
    {vhost: '/', component: 'c', name: 'a', pattern: '', 'apply-to': 'all', priority: 0, [field]: {limit: 5}},
  ])
  expect(await run(command, '-s', 'name', `${field}.limit`)).toMatchObject({exitCode: 0, stdout: 'a\t5\n'})
  expect(await runAs('rabbitmqctl', {}, command, 'name')).toMatchObject({
    exitCode: 64,
    stderr: expect.stringContaining('too many arguments'),
  })
})

it('keeps the cell of a key that a virtual host lacks', async () => {
  mockList('vhosts', [
    {name: 'a', metadata: {}},
    {name: 'b', metadata: {description: 'shop'}},
  ])
  expect((await run('list_vhosts', '-s', 'metadata.description', 'name')).stdout).toBe('\ta\nshop\tb\n')
})

it('formats a key on a terminal like any other number', async () => {
  mockList('queues/%2F', [{name: 'long', arguments: {'x-max-length': 10_000}}])
  const {stdout} = await withStreams({stdout: {isTTY: true, columns: 80}}).run('list_queues', 'arguments.x-max-length')
  expect(stdout).toContain('10,000')
})
