// @versions 3.10.8 3.13.7 4.2.5 4.3

import amqp from 'amqplib'
import {afterAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const rmqctl = (...args: string[]) => runRmqctl(broker, args, asRmqctl)
const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const addPolicy = (vhost: string) =>
  send('PUT', `/policies/${vhost}/limit`, {pattern: 'a', definition: {'max-length': 1}})

const dump = async (...args: string[]) => writeDefinitionsFile((await rmqctl('dump', ...args)).stdout)

const listChanges = async (...args: string[]) =>
  JSON.parse((await rmqctl('diff', '--prune', '--formatter', 'json', ...args)).stdout).changes

async function addUser(tags: string) {
  await send('PUT', '/users/dumper', {password: 's3cret', tags})
  onTestFinished(() => send('DELETE', '/users/dumper'))
  return (...args: string[]) =>
    runRmqctl(broker, args, {...asRmqctl, env: {RMQCTL_USERNAME: 'dumper', RMQCTL_PASSWORD: 's3cret'}})
}

beforeEach(() => createVhost(broker, 'dumped'))
afterAll(() => send('DELETE', '/vhosts/dumped'))

describe('diff --prune of a dump', () => {
  it.each([[[]], [['-p', 'dumped']]])('finds the first policy, only in the dumped virtual hosts: %j', async (args) => {
    const file = await dump(...args)
    await createVhost(broker, 'later')
    onTestFinished(() => send('DELETE', '/vhosts/later'))
    for (const vhost of ['dumped', 'later']) await addPolicy(vhost)
    const expected = [{action: 'delete', kind: 'policy', vhost: 'dumped'}]
    const wideningArgs = args.length > 0 ? ['--prune-users', '--prune-vhosts'] : []
    expect(await listChanges(file, ...wideningArgs)).toMatchObject(expected)
    expect(await rmqctl('diff', '--prune', '--exit-code', file)).toMatchObject({exitCode: 2})
  })

  it('finds the first tag of a user', async () => {
    await addUser('')
    const file = await dump()
    await send('PUT', '/users/dumper', {password: 's3cret', tags: 'administrator'})
    expect(await listChanges(file)).toMatchObject([{action: 'update', name: 'dumper'}])
  })

  it('keeps what the dump omits', async () => {
    await send('PUT', '/exchanges/dumped/events', {type: 'fanout'})
    await send('PUT', '/exchanges/dumped/plugin', {type: 'fanout', arguments: {'x-internal-purpose': 'federation'}})
    const connection = await amqp.connect(`${broker.amqpUrl}/dumped`)
    onTestFinished(() => connection.close())
    const channel = await connection.createChannel()
    for (const [name, options] of Object.entries({
      '': {},
      a: {exclusive: true},
      b: {autoDelete: true},
      c: {expires: 1e6},
    }))
      await channel.bindQueue((await channel.assertQueue(name, options)).queue, 'events', '')
    expect(await listChanges(await dump('-p', 'dumped'))).toEqual([])
  })
})

it('applying a dump keeps the password of a user whose tags differ', async () => {
  const runAsUser = await addUser('management')
  const file = await dump()
  await send('PUT', '/users/dumper', {password: 's3cret', tags: ''})
  expect(await rmqctl('apply', '--prune', file)).toMatchObject({
    stdout: expect.stringContaining('1 changed'),
    stderr: '',
  })
  expect(await runAsUser('list_vhosts')).toMatchObject({exitCode: 0})
})

it.each(['import_definitions', 'apply'])('%s copies an export of one virtual host into a new one', async (command) => {
  await addPolicy('dumped')
  await send('PUT', '/queues/dumped/jobs', {durable: true})
  const file = writeDefinitionsFile((await rmqctl('export_definitions', '-p', 'dumped', '-')).stdout)
  onTestFinished(() => send('DELETE', '/vhosts/copied'))
  expect(await rmqctl(command, '-p', 'copied', file)).toMatchObject({exitCode: 0})
  for (const vhost of ['copied', 'dumped']) expect(await listChanges('-p', vhost, file)).toEqual([])
  expect(await send('GET', '/policies/copied')).toMatchObject([{name: 'limit'}])
})

it.each(['management', 'policymaker', 'monitoring', 'monitoring,policymaker', 'administrator'])(
  'a dump with the %s tag is complete, lacks only the permissions, or is refused',
  async (tag) => {
    const runAsUser = await addUser(tag)
    await addPolicy('dumped')
    await send('PUT', '/queues/dumped/jobs', {durable: true})
    await send('POST', '/bindings/dumped/e/amq.direct/q/jobs', {})
    await send('PUT', '/vhost-limits/dumped/max-queues', {value: 9})
    await send('PUT', '/parameters/federation-upstream/dumped/east', {value: {uri: 'amqp://east'}})
    for (const hasPermissions of [false, true]) {
      if (hasPermissions) await send('PUT', '/permissions/dumped/dumper', {configure: '', write: '', read: ''})
      for (const args of [['dump'], ['dump', '-p', 'dumped']]) {
        const outcome = await runAsUser(...args)
        const {stdout} = await rmqctl(...args)
        if (tag === 'administrator') expect(outcome.stdout).toBe(stdout)
        else if (tag.includes('policymaker') && hasPermissions && args.length > 1)
          expect(outcome.stdout).toBe(stdout.replace(/^permissions:.*(?=^parameters:)/ms, ''))
        else expect(outcome).toMatchObject({exitCode: 77, stdout: ''})
      }
    }
  },
)

describe('a tenant of one virtual host', () => {
  const ends = {'src-uri': 'amqp:///dumped', 'src-queue': 'jobs', 'dest-uri': 'amqp:///dumped', 'dest-queue': 'done'}
  const limit = {pattern: '.*', definition: {'max-length': 10_000}}
  const toUrl = (userInfo: string) => broker.url.replace('//', `//${userInfo}@`)
  const [tenantUrl, adminUrl] = [() => toUrl('dumper:s3cret'), () => toUrl('guest:guest')]

  async function addTenant(tag: string) {
    const runAsUser = await addUser(tag)
    await send('PUT', '/permissions/dumped/dumper', {configure: '.*', write: '.*', read: '.*'})
    await send('PUT', '/topic-permissions/dumped/dumper', {exchange: 'amq.topic', write: '.*', read: '.*'})
    await send('PUT', '/operator-policies/dumped/plan', limit)
    await send('PUT', '/vhost-limits/dumped/max-queues', {value: 9})
    await addPolicy('dumped')
    await send('PUT', '/exchanges/dumped/events', {type: 'topic'})
    for (const name of ['jobs', 'done']) await send('PUT', `/queues/dumped/${name}`, {durable: true})
    await send('POST', '/bindings/dumped/e/events/q/jobs', {})
    await send('PUT', '/parameters/shovel/dumped/forward', {value: ends})
    return runAsUser
  }

  it('gets a dump in which neither it nor an administrator finds a change', async () => {
    const runAsUser = await addTenant('policymaker')
    const {exitCode, stdout, stderr} = await runAsUser('dump', '-p', 'dumped')
    expect(exitCode, stderr).toBe(0)
    expect(stderr).toContain('permissions and topic_permissions were omitted')
    const file = writeDefinitionsFile(stdout)
    const unchanged = {exitCode: 0, stdout: expect.stringMatching(/nothing to change; 8 unchanged/)}
    for (const runAs of [runAsUser, rmqctl])
      for (const command of ['diff', 'apply']) expect(await runAs(command, '--prune', file)).toMatchObject(unchanged)

    await send('DELETE', '/exchanges/dumped/events')
    await send('DELETE', '/policies/dumped/limit')
    expect(await runAsUser('apply', '--prune', file)).toMatchObject({exitCode: 0})
    expect((await runAsUser('dump', '-p', 'dumped')).stdout).toBe(stdout)
  })

  it('compares clusters without the types that either user cannot read', async () => {
    await addTenant('policymaker')
    for (const [from, to] of [
      [tenantUrl(), tenantUrl()],
      [tenantUrl(), adminUrl()],
      [adminUrl(), tenantUrl()],
    ] as const)
      expect(await rmqctl('diff', '--from', from, '--to', to, '-p', 'dumped', '--exit-code')).toMatchObject({
        exitCode: 0,
        stdout: expect.stringContaining('9 unchanged'),
        stderr: expect.stringContaining('users, permissions, topic_permissions and global_parameters are not compared'),
      })
  })

  it.each([
    ['policymaker', 'dump', 'select one with --vhost'],
    ['policymaker', 'dump -p /', "no permissions in virtual host '/'"],
    ['policymaker', 'export_definitions -p dumped -', 'administrator'],
    ['policymaker', 'diff', 'select one with --vhost'],
    ['policymaker', 'diff -p /', "no permissions in virtual host '/'"],
    ['policymaker', 'diff -p dumped --only queues,users', 'needs the administrator tag to read the users'],
    ['management', 'dump -p dumped', 'needs the policymaker tag'],
    ['management', 'diff -p dumped', 'needs the policymaker tag'],
  ])('with the %s tag is refused by %s', async (tag, line, reason) => {
    const runAsUser = await addTenant(tag)
    const clusters = line.startsWith('diff') ? ['--from', tenantUrl()] : []
    const outcome = await runAsUser(...line.split(' '), ...clusters)
    expect(outcome).toMatchObject({exitCode: 77, stdout: '', stderr: expect.stringContaining(reason)})
  })

  it('compares the topology with the management tag', async () => {
    const runAsUser = await addTenant('management')
    const outcome = await runAsUser(
      'diff',
      '--from',
      tenantUrl(),
      '-p',
      'dumped',
      '--only',
      'exchanges,queues,bindings',
    )
    expect(outcome).toMatchObject({exitCode: 0, stdout: expect.stringContaining('4 unchanged'), stderr: ''})
  })
})

it('apply sets the policy keys of RabbitMQ 4.3, or refuses them in the plan', async () => {
  const keys = '{delayed-retry-type: all, delayed-retry-min: 1, delayed-retry-max: 2, consumer-disconnected-timeout: 0}'
  const file = writeDefinitionsFile(`policies: [{vhost: dumped, name: retry, pattern: a, definition: ${keys}}]`)
  for (const command of ['diff', 'apply'])
    expect(await rmqctl(command, file)).toMatchObject({exitCode: isVersionAtLeast('4.3') ? 0 : 2})
})

it.runIf(isVersionAtLeast('4.3'))('a shovel with src-delete-after-duration is neither dumped nor pruned', async () => {
  await send('PUT', '/queues/dumped/jobs', {durable: true})
  const ends = {
    'src-uri': 'amqp:///dumped',
    'src-queue': 'jobs',
    'dest-uri': 'amqp:///dumped',
    'dest-exchange': 'amq.fanout',
  }
  await send('PUT', '/parameters/shovel/dumped/once', {value: {...ends, 'src-delete-after-duration': 3600}})
  const {stdout} = await rmqctl('dump', '-p', 'dumped')
  expect(stdout).toContain('parameters: []')
  expect(await listChanges(writeDefinitionsFile(stdout))).toEqual([])
})
