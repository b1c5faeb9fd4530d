import {describe, expect, it} from 'vitest'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {FakeBroker} from '../../helpers/fake_broker.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run, runAs} from '../../helpers/run.ts'

mockNetwork()

const write = (definitions: object) => writeDefinitionsFile(JSON.stringify(definitions))
const link = (component: string, value: unknown) => ({parameters: [{component, name: 'link', value}]})
const shovel = (fields: object) =>
  link('shovel', {'src-uri': 'amqp://', 'src-queue': 'a', 'dest-uri': 'amqp://', 'dest-queue': 'b', ...fields})
const refusal = (text: string) => ({exitCode: 65, stderr: expect.stringContaining(text)})

describe.each(['validate', 'diff', 'apply'])('%s --vhost', (command) => {
  it.each([
    {users: [{name: 'tenant', tags: ['administrator']}]},
    {permissions: [{user: 'tenant', vhost: 'victim', configure: '', write: '', read: '.*'}]},
    {global_parameters: [{name: 'a', value: 1}]},
    {vhosts: [{name: 'victim'}]},
    {rabbitmq_version: '4.2.5', queues: [{name: 'a', vhost: 'victim'}]},
    {rmqctl: {absent: {queues: [{name: 'a', vhost: 'victim'}]}}},
  ])('refuses %j', async (definitions) => {
    new FakeBroker()
    expect(await run(command, '-p', '/', write(definitions))).toMatchObject(refusal('does not belong to vhost "/"'))
  })
})

describe.each(['validate', 'diff', 'apply', 'import_definitions'])('%s --vhost', (command) => {
  it.each([
    shovel({'src-uri': 'amqp:///victim'}),
    shovel({'dest-uri': ['amqp://', 'amqp://a:s3cret@/victim']}),
    shovel({'src-uri': 'amqp://mq/victim', 'src-protocol': 'local'}),
    shovel({'src-uri': 'amqp://mq/victim', 'src-protocol': [...Buffer.from('local')]}),
    shovel({'src-uri': 'amqp:///victim#/'}),
    link('federation-upstream', {uri: 'amqp:///victim'}),
    link('federation-upstream-set', [{upstream: 'a', uri: 'amqp:///victim'}]),
  ])('refuses the link %j', async (definitions) => {
    new FakeBroker()
    expect(await run(command, '-p', '/', write(definitions))).toMatchObject(refusal('--vhost does not allow parameter'))
  })
})

describe('an export of another virtual host', () => {
  const exported = {
    rabbit_version: '4.2.5',
    vhosts: [{name: 'old', description: 'x'}],
    queues: [{name: 'q', vhost: 'old'}],
  }
  const withLink = (component: string, value: object) =>
    write({...exported, parameters: [{vhost: 'old', component, name: 'link', value}]})

  it('is compared with, and prunes, only the virtual host of --vhost', async () => {
    new FakeBroker().addQueue('other')
    const {stdout} = await run('diff', '--prune', '--prune-vhosts', '--formatter', 'json', '-p', '/', write(exported))
    expect(JSON.parse(stdout).changes).toMatchObject([
      {action: 'delete', vhost: '/', name: 'other'},
      {action: 'create', vhost: '/', name: 'q'},
    ])
  })

  it.each([
    ['with users', [{...exported, users: [{name: 'u', tags: []}]}]],
    ['with a second virtual host', [{...exported, vhosts: [{name: 'old'}, {name: 'c'}]}]],
    ['next to another file', [exported, {queues: [{name: 'r'}]}]],
    ['without a version', [{...exported, rabbit_version: undefined}]],
  ])('is refused %s', async (_, files) => {
    expect(await run('validate', '-p', '/', ...files.map(write))).toMatchObject(refusal('does not belong to vhost "/"'))
  })

  it.each(['apply', 'import_definitions'])('is refused by %s if a link may use the old one', async (command) => {
    const runWith = (component: string, value: object) => run(command, '-p', '/', withLink(component, value))
    for (const uri of ['amqp:///old', 'amqp://a:s3cret@localhost/old'])
      expect(await runWith('shovel', {'src-uri': uri})).toMatchObject(refusal('would still use vhost "old"'))
    expect(await runWith('federation-upstream', {uri: 'amqp:///old'})).toMatchObject(refusal('leads to another'))
  })

  it.each([
    ['shovel', {'src-uri': 'amqp://east/a', 'dest-uri': 'amqp:///new'}],
    ['federation-upstream', {uri: 'amqp://east/old'}],
  ])('may have the %s %j', async (component, value) => {
    expect(await run('validate', '-p', 'new', withLink(component, value))).toMatchObject({exitCode: 0})
  })
})

it('takes a shovel URI without a path for the default virtual host', async () => {
  expect(await run('validate', '-p', 'mine', write(shovel({})))).toMatchObject(refusal('leads to another virtual host'))
})

it('rabbitmqadmin imports no shovel from another virtual host into that of --vhost', async () => {
  const broker = new FakeBroker()
  const outcome = await runAs('rabbitmqadmin', {}, '-V', '/', 'import', write(shovel({'src-uri': 'amqp:///victim'})))
  expect(outcome).toMatchObject({exitCode: 1, stderr: expect.stringContaining('leads to another virtual host')})
  expect(broker.writes).toEqual([])
})

it('checks a shovel after its overrides', async () => {
  const [base, override] = [write(shovel({'src-uri': 'amqp://mq/a'})), write(link('shovel', {'src-protocol': 'local'}))]
  expect(await run('validate', '-p', '/', base, '--override', override)).toMatchObject(refusal('its src-uri leads'))
})

it('does not take an escaped reference for an unresolved one', async () => {
  new FakeBroker()
  const file = write(shovel({'src-uri': 'amqp:///victim?$${'}))
  expect(await run('apply', '-p', '/', file)).toMatchObject(refusal('its src-uri leads'))
})

it.each([
  shovel({'src-uri': 'amqp:///mine', 'dest-uri': 'amqps://a:s3cret@mq/other'}),
  shovel({'src-uri': 'amqp:///mine', 'dest-uri': '${env:UNSET}'}),
  link('federation-upstream', {uri: 'amqp://'}),
  {vhosts: [{name: 'mine'}], queues: [{name: 'a', vhost: 'mine'}]},
])('--vhost allows %j', async (definitions) => {
  expect(await run('validate', '-p', 'mine', write(definitions))).toMatchObject({exitCode: 0})
})

it('prunes no global parameter with --vhost', async () => {
  const broker = new FakeBroker()
  broker.globalParameters.set('a', 1)
  const file = write({global_parameters: []})
  expect(await run('diff', '--prune', '--exit-code', file)).toMatchObject({exitCode: 2})
  expect(await run('diff', '--prune', '--exit-code', '-p', '/', file)).toMatchObject({exitCode: 0})
})

it.each(['amqp:///victim?@mq/mine', 'amqp:///victim#@mq/mine', 'amqp://a:s3cret@other/?@mq/mine'])(
  'does not apply %s, whose host a plan would redact',
  async (uri) => {
    new FakeBroker()
    const {exitCode, stdout} = await run('apply', write(shovel({'src-uri': uri})))
    expect({exitCode, stdout}).toEqual({exitCode: 2, stdout: expect.stringContaining('the src-uri is ambiguous')})
  },
)
