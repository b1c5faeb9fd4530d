import {beforeEach, describe, expect, it} from 'vitest'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()
let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
})

const env = {STAGE: 'blue', KIND: 'operator_policy', LENGTH: '987654', SET_PASSWORD: 'hunter2'}
const secrets = `
queues: [{name: jobs}]
users: [{name: app, password: '\${env:APP_PASSWORD}'}, {name: web, password_hash: '\${file:hash}'}]
global_parameters: [{name: key, value: '\${env:KEY}'}]
policies: [{name: p, pattern: a, definition: {max-length: '\${env:MAX}'}}]
parameters:
  - {component: federation-upstream, name: east, value: {uri: 'amqp://u:\${env:EAST_PASSWORD}@east'}}
  - {component: vhost-limits, name: limits, value: {max-queues: '\${env:QUEUES}'}}`

describe.each(['diff', 'apply'])('%s --only', (command) => {
  const select = (only: string, text: string, ...args: string[]) =>
    runAs('rmqctl', env, command, '--only', only, ...args, writeDefinitionsFile(text))

  it('needs no reference of an excluded object', async () => {
    const outcome = await select('queues', secrets)
    expect(outcome).toMatchObject({exitCode: 0, stdout: expect.stringContaining('jobs'), stderr: ''})
  })

  it.each([
    ['users/^app$', 'APP_PASSWORD'],
    ['users/^web$', 'the file hash'],
    ['parameters', 'EAST_PASSWORD'],
    ['global_parameters', 'KEY'],
    ['policies', 'MAX'],
    ['vhost_limits/^/$', 'QUEUES'],
  ])('%s needs only %s', async (only, reference) => {
    const {exitCode, stderr} = await select(only, secrets)
    expect({exitCode, problems: stderr.match(/desired\.yaml.*/g)}).toEqual({
      exitCode: 65,
      problems: [expect.stringContaining(reference)],
    })
  })

  it('does not read the password of an excluded user, which would be refused', async () => {
    const text = "{queues: [{name: jobs}], users: [{name: app, password: '${env:SET_PASSWORD}'}]}"
    expect(await select('queues', text, '--allow-env', 'REGION')).toMatchObject({exitCode: 0})
    expect(await select('users', text, '--allow-env', 'REGION')).toMatchObject({exitCode: 65})
  })

  it.each([
    ['users/^app-blue$', "users: [{name: 'app-${env:STAGE}', password: '${env:MISSING}'}]"],
    ['operator_policies', "parameters: [{component: '${env:KIND}', name: a, value: {pattern: '${env:MISSING}'}}]"],
    ['queues', "users: [{name: '${env:MISSING}'}]"],
    ['queues', "bindings: [{source: e, destination: a, arguments: {tenant: '${env:MISSING}'}}]"],
  ])('%s needs the references that select or identify objects: %s', async (only, text) => {
    expect(await select(only, text)).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining('MISSING is not set'),
    })
  })

  it.each([
    ["users: [{name: app, password: '${APP_PASSWORD}'}]", 'for a reference'],
    ["users: [{name: app, password: '${env:A}', tags: 1}]", 'tags must be'],
    ["users: ['${env:A}', [a, '${env:A}']]", 'not set'],
  ])('still validates an excluded object: %s', async (text, problem) => {
    expect(await select('queues', text)).toMatchObject({exitCode: 65, stderr: expect.stringContaining(problem)})
  })

  it('still redacts the live value of an excluded queue in a risk', async () => {
    broker.addQueue('jobs', createMessages(3), {'x-max-length': 987654})
    const text = `
queues: [{name: jobs, arguments: {x-max-length: '\${env:LENGTH}'}}]
policies: [{name: p, pattern: jobs, definition: {max-length: 1}}]`
    const {stdout} = await select('policies', text)
    expect(stdout).toContain('Risk of message loss')
    expect(stdout).not.toContain('987654')
  })
})

it('apply --abort needs no secrets', async () => {
  expect(await run('apply', '--abort', writeDefinitionsFile(secrets))).toMatchObject({exitCode: 0})
})
