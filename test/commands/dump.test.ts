import {readFileSync} from 'node:fs'
import {beforeEach, describe, expect, it} from 'vitest'
import {parse} from 'yaml'
import {accessRefused, FakeBroker} from '../helpers/fake_broker.ts'
import {FakeDirectory} from '../helpers/fake_directory.ts'
import {toFile} from '../helpers/plans.ts'
import {run, runAs} from '../helpers/run.ts'

const app = {name: 'app', password_hash: 'A'.repeat(48), hashing_algorithm: 'rabbit_password_hashing_sha256', tags: []}

let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
})

describe('dump', () => {
  it('takes one file', async () => {
    expect(await run('dump', 'a.yaml', 'b.yaml')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('prints the definitions without built-in objects', async () => {
    broker.addExchange('amq.topic', 'topic')
    broker.addExchange('events', 'topic')
    broker.addQueue('orders', [], {'x-max-length': 10})
    broker.bind('events', 'orders', 'paid')
    const {exitCode, stdout, stderr} = await run('dump', '--formatter', 'json')
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
    expect(JSON.parse(stdout)).toMatchObject({
      exchanges: [{name: 'events', type: 'topic'}],
      queues: [{name: 'orders', arguments: {'x-max-length': 10}}],
      bindings: [{source: 'events', destination: 'orders', routing_key: 'paid'}],
    })
    expect(broker.writes).toEqual([])
  })

  it.each(
    ['durable', 'auto_delete', 'internal'].flatMap((flag) => ['false', 'true', null, 1].map((value) => [flag, value])),
  )('passes diff if an import has left %s at %j, which the broker takes for false', async (flag, value) => {
    broker.addExchange('events', 'topic', {[String(flag)]: value})
    const {exchanges} = JSON.parse((await run('dump', '-p', '/', '--json')).stdout)
    expect(exchanges).toEqual([{name: 'events', type: 'topic', ...(flag === 'durable' && {durable: false})}])
    expect(await run('diff', '--exit-code', toFile({exchanges}))).toMatchObject({exitCode: 0})
  })

  it('writes the priority 1.0 and the metadata of a virtual host in the types that a file must have', async () => {
    const directory = new FakeDirectory()
    directory.vhosts[0] = {name: '/', description: 5, metadata: {description: 5, protected_from_deletion: 'false'}}
    directory.policies.set('p', {
      vhost: '/',
      name: 'p',
      pattern: 'a',
      definition: {expires: 1},
      priority: JSON.rawJSON('1.0'),
    })
    const {stdout} = await run('dump')
    expect(stdout).toContain('priority: 1,')
    expect(parse(stdout).vhosts).toEqual([{name: '/', description: '5', tags: []}])
  })

  it('passes diff with the empty name of an imported policy, which another file may not have', async () => {
    broker.policies.set('', {vhost: '/', name: '', pattern: 'a', definition: {'max-length': 1}, priority: 0})
    const dumped = JSON.parse((await run('dump', '-p', '/', '--json')).stdout)
    expect(dumped.policies).toMatchObject([{name: ''}])
    expect(await run('diff', '--exit-code', toFile(dumped))).toMatchObject({exitCode: 0})
    expect(await run('diff', toFile({policies: dumped.policies}))).toMatchObject({exitCode: 65})
  })

  it('writes a long list as one YAML sequence', async () => {
    const names = Array.from({length: 2001}, (_, index) => `q${1000 + index}`)
    for (const name of names) broker.addQueue(name)
    const {queues} = parse((await run('dump', '-p', '/')).stdout)
    expect(queues.map(({name}: {name: string}) => name)).toEqual(names)
  })

  it.each(['src-delete-after', 'delete-after', 'src-delete-after-duration'])(
    'omits a shovel with %s, without a note',
    async (key) => {
      broker.shovels.set('once', {[key]: 60})
      expect(await run('dump')).toMatchObject({
        stdout: expect.not.stringContaining('once'),
        stderr: '',
      })
    },
  )

  it('names the variables that stand for the secrets of parameters', async () => {
    broker.shovels.set('relay', {'src-uri': 'amqp://app:s3cret@old', 'src-queue': 'a', 'dest-uri': 'amqp://'})
    const {stdout, stderr} = await run('dump')
    const [variable] = stdout.match(/DEFINITIONS_RELAY_SRC_URI_PASSWORD_\w+/) ?? []
    expect(stderr).toBe(`Note: parameters contain secrets. Before diff or apply, set them in ${variable}.\n`)
  })

  it.each(['yaml', 'json'])('omits passwords, so that diff finds no change in its %s', async (extension) => {
    broker.on(/^GET \/users$/, () => [200, [app]])
    broker.on(/^GET \/users\/app$/, () => [200, app])
    const file = `${toFile({})}.${extension}`
    expect(await run('dump', file)).toMatchObject({exitCode: 0, stderr: ''})
    expect(parse(readFileSync(file, 'utf8')).users).toEqual([{name: 'app', tags: [], limits: {}}])
    expect(await run('diff', '--prune', '--exit-code', file)).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('shows in a YAML comment how to add a password, if it dumps users', async () => {
    const [, example = ''] = /^# (.*password: .*)$/m.exec((await run('dump')).stdout) ?? []
    expect(parse(example)).toMatchObject([{password: '${env:DEFINITIONS_BILLING_PASSWORD}'}])
    expect((await run('dump', '-p', '/')).stdout).not.toContain('#')
  })

  it('does not cover a virtual host that is created while it runs', async () => {
    const responses = [[{name: '/'}]]
    broker.on(/^GET \/vhosts$/, () => [200, responses.pop() ?? [{name: '/'}, {name: 'new'}]])
    expect(JSON.parse((await run('dump', '--formatter', 'json')).stdout).vhosts).toMatchObject([{name: '/'}])
  })

  it('exits with 77 and prints nothing if the broker refuses access', async () => {
    broker.on(/^GET \/vhosts/, () => accessRefused)
    expect(await run('dump')).toMatchObject({exitCode: 77, stdout: ''})
  })
})

it('dump replaces a file only with --force, and not under RMQCTL_DRY_RUN', async () => {
  new FakeDirectory().addQueue('orders')
  const file = toFile({})
  expect(await run('dump', file)).toMatchObject({exitCode: 65})
  await runAs('rmqctl', {RMQCTL_DRY_RUN: '1'}, 'dump', file, '--force')
  expect(readFileSync(file, 'utf8')).toBe('{}')
  await run('dump', file, '--force')
  expect(readFileSync(file, 'utf8')).toContain('orders')
})

it('dump writes no empty list, which --prune would enforce, for what the user cannot read', async () => {
  new FakeDirectory().responses.set('/whoami', {name: 'guest', tags: ['policymaker']}).set('/exchanges', [{name: ''}])
  const {stdout} = await run('dump', '-p', '/')
  expect(stdout).toContain('queues: []')
  expect(stdout).not.toContain('permissions')
})
