import {readFileSync, writeFileSync} from 'node:fs'
import nock from 'nock'
import {describe, expect, it} from 'vitest'
import {useConfigFile} from '../../../helpers/config_file.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {FakeBroker} from '../../../helpers/fake_broker.ts'
import {management, notFound} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {toFile} from '../../../helpers/plans.ts'
import {withStreams} from '../../../helpers/run.ts'

mockNetwork()

/** What rmqctl prints only on a terminal, and only under its own name. */

const terminal = {isTTY: true}
const {run, runAs} = withStreams({stdout: terminal, stderr: terminal})

const config = useConfigFile()
const deletion = () => management().delete('/api/vhosts/orders').reply(204)
const remoteDeletion = () => nock('http://mq:15672').delete('/api/vhosts/orders').reply(204, '', {vary: 'origin'})

describe('a change', () => {
  it('names the broker, without credentials', async () => {
    remoteDeletion()
    const {stdout} = await run('--url', 'http://bob:s3cret@mq:15672', 'delete_vhost', 'orders')
    expect(stdout).toBe('Deleting vhost "orders" on http://mq:15672 ...\n')
  })

  it('does not name a loopback broker', async () => {
    deletion()
    expect((await run('delete_vhost', 'orders')).stdout).toBe('Deleting vhost "orders" ...\n')
  })

  it('names a loopback broker behind a tunnel', async () => {
    const {stdout} = await run('--ssh', 'mq1', '--url', 'http://localhost:15672', 'delete_vhost', 'orders', '--dry-run')
    expect(stdout).toBe('Deleting vhost "orders" on http://localhost:15672 through ssh mq1 ...\n')
  })

  it('wraps its banner at word boundaries', async () => {
    const {run} = withStreams({stdout: {isTTY: true, columns: 40}})
    remoteDeletion()
    const {stdout} = await run('--url', 'http://mq:15672', 'delete_vhost', 'orders')
    expect(stdout).toBe('Deleting vhost "orders" on\nhttp://mq:15672 ...\n')
  })

  it('wraps its usage at word boundaries if the command line is invalid', async () => {
    const {run} = withStreams({stderr: {isTTY: true, columns: 50}})
    const {stderr} = await run('list_queues', '--where', 'x')
    expect(stderr).toContain('\nUsage: rmqctl list_queues ')
    expect(stderr.split('\n').filter((line) => line.length > 50)).toEqual([])
  })

  it('names the profile that the URL comes from', async () => {
    writeFileSync(config.file, '[prod]\nurl = "http://localhost:15672"\n', {mode: 0o600})
    deletion()
    const {stdout} = await runAs('rmqctl', {RMQCTL_CONFIG: config.file}, '--profile', 'prod', 'delete_vhost', 'orders')
    expect(stdout).toBe('Deleting vhost "orders" on prod (http://localhost:15672) ...\n')
  })

  it('has the banner of rabbitmqctl in a pipe, and in compatibility mode', async () => {
    deletion()
    expect((await runAs('rabbitmqctl', {}, 'delete_vhost', 'orders')).stdout).toBe('Deleting vhost "orders" ...\n')
    const {run} = withStreams({stderr: terminal})
    deletion()
    expect((await run('delete_vhost', 'orders')).stdout).toBe('Deleting vhost "orders" ...\n')
  })
})

it('add_user names the tool that was called', async () => {
  for (const tool of ['rmqctl', 'rabbitmqctl']) {
    management().get('/api/users/alice').reply(404, notFound)
    management().put('/api/users/alice').reply(201)
    const {stdout} = await runAs(tool, {}, 'add_user', 'alice', 's3cret')
    expect(stdout).toContain(` See '${tool} help set_permissions' to learn more.\n`)
  }
})

it('suggests a similar virtual host, but not in compatibility mode', async () => {
  const deletedAs = async (tool: string) => {
    management().delete('/api/vhosts/dmeo').reply(404, notFound)
    management().get('/api/whoami').reply(200, {name: 'guest', tags: 'administrator'})
    return (await runAs(tool, {}, 'delete_vhost', 'dmeo')).stderr
  }
  expect(await deletedAs('rabbitmqctl')).toBe("Virtual host 'dmeo' does not exist\n")
  management()
    .get('/api/vhosts')
    .query({columns: 'name', disable_stats: 'true'})
    .reply(200, [{name: '/'}, {name: 'demo'}])
  expect(await deletedAs('rmqctl')).toBe("Virtual host 'dmeo' does not exist\nDid you mean 'demo'?\n")
})

it('diff mentions --prune only if a check with --exit-code passes without seeing all objects', async () => {
  const broker = new FakeBroker()
  const names = Array.from({length: 21}, (_, index) => `q${index}`)
  for (const name of names) broker.addQueue(name)
  const noteFor = async (count: number, options = ['--exit-code']) => {
    const queues = names.slice(0, count).map((name) => ({name}))
    return (await run('diff', ...options, writeDefinitionsFile(JSON.stringify({queues})))).stderr
  }
  const note = 'Note: add --prune to show objects that exist only on the broker.\n'
  const other = broker.addQueue('other')
  expect(await noteFor(21)).toBe(note)
  expect(await noteFor(21, [])).toBe('')
  other.overrides = {auto_delete: true}
  expect(await noteFor(21)).toBe('')
  // For a small file, the other queues are not read.
  expect(await noteFor(1)).toBe(note)
})

it('names the command that checks a connection, with its options', async () => {
  writeFileSync(config.file, '[prod]\nurl = "http://localhost:15672"\n', {mode: 0o600})
  const refusedAs = async (tool: string) => {
    const error = Object.assign(new Error('refused'), {code: 'ECONNREFUSED'})
    management().get('/api/users').query(true).replyWithError(error)
    return (await runAs(tool, {RMQCTL_CONFIG: config.file}, '--profile', 'prod', 'list_users')).stderr
  }
  const advice = '\nTo diagnose connection problems, run: rmqctl --profile prod doctor\n'
  expect(await refusedAs('rmqctl')).toContain(advice)
  expect(await refusedAs('rabbitmqctl')).not.toContain('doctor')
})

it('prints the advice for a refused connection as lines after it has read a definitions file', async () => {
  const error = Object.assign(new Error('refused'), {code: 'ECONNREFUSED'})
  management().persist().get(/api/).replyWithError(error)
  const {stderr} = await runAs('rmqctl', {}, 'diff', '-p', '/', toFile({queues: [{name: 'q'}]}))
  expect(stderr).toContain('\nTo diagnose connection problems, run: rmqctl doctor\n')
  expect(stderr).toContain('variables instead, run: export RMQCTL_URL')
})

describe('a failed connection', () => {
  const fail = async (code: string, argv: string[] = [], stderr = terminal) => {
    writeFileSync(config.file, '[prod]\nurl = "http://localhost:15672"\n[lab]\nssh = "lab"\n', {mode: 0o600})
    const error = Object.assign(new Error(code), {code, syscall: 'connect'})
    management().get('/api/users').query(true).replyWithError(error)
    const {runAs} = withStreams({stderr})
    return (await runAs('rmqctl', {RMQCTL_CONFIG: config.file}, 'list_users', ...argv)).stderr
  }

  it.each(['ECONNREFUSED', 'EHOSTUNREACH'])('with %s lists the saved profiles', async (code) => {
    expect(await fail(code)).toContain('Saved profiles: prod and lab. Select one with --profile')
  })

  it('points to the saved profiles in a log, instead of advising to set a URL', async () => {
    const stderr = await fail('ECONNREFUSED', [], {...terminal, isTTY: false})
    expect(stderr).toContain('To use a saved profile, add --profile NAME.')
    expect(stderr).not.toMatch(/RMQCTL_URL|prod/)
  })

  it('does not list them if an option names the broker, or in a log', async () => {
    const named = await fail('ECONNREFUSED', ['--profile', 'prod'])
    const logged = await fail('ECONNREFUSED', [], {...terminal, isTTY: false})
    for (const stderr of [named, logged]) {
      expect(stderr).toMatch(/refused/i)
      expect(stderr).not.toContain('Saved')
    }
  })
})

describe('config add', () => {
  const add = (...argv: string[]) => {
    writeFileSync(config.file, '', {mode: 0o600})
    const env = {RMQCTL_CONFIG: config.file, RMQCTL_USERNAME: 'other'}
    const settings = ['url=http://localhost:15672', 'username=alice', 'password=s3cret']
    return withStreams({stdout: terminal}).runAs('rmqctl', env, 'config', 'add', 'prod', ...settings, ...argv)
  }

  it('tests the profile with its own credentials', async () => {
    const user = {name: 'alice', tags: ['monitoring']}
    management().get('/api/whoami').basicAuth({user: 'alice', pass: 's3cret'}).reply(200, user)
    expect((await add()).stdout).toContain('Connected to prod (http://localhost:15672) as "alice" (monitoring).')
  })

  it('keeps a profile whose test fails', async () => {
    management().get('/api/whoami').reply(401, {error: 'not_authorized', reason: 'Not_Authorized'})
    expect(await add()).toMatchObject({
      exitCode: 0,
      stderr: expect.stringMatching(/saved, but its test failed: .*refused/),
    })
    expect(readFileSync(config.file, 'utf8')).toContain('[prod]')
  })

  it.each(['--quiet', '--dry-run'])('does not test it with %s', async (option) => {
    expect(await add(option)).toMatchObject({exitCode: 0})
  })
})

describe('RMQCTL_URL together with RMQCTL_PROFILE', () => {
  const warning =
    'Warning: RMQCTL_URL takes precedence over the URL of RMQCTL_PROFILE. Unset one of them, or use --profile.\n'
  const list = async (program: string, argv: string[] = [], stderr = terminal) => {
    writeFileSync(config.file, '[prod]\nurl = "http://localhost:15672"\n[bare]\nvhost = "x"\n', {mode: 0o600})
    management()
      .get('/api/users')
      .query(true)
      .reply(200, [{name: 'guest', tags: []}])
    const env = {RMQCTL_CONFIG: config.file, RMQCTL_PROFILE: 'prod', RMQCTL_URL: 'http://localhost:15672'}
    const {runAs} = withStreams({stdout: terminal, stderr})
    return (await runAs(program, env, '-q', 'list_users', ...argv)).stderr
  }

  it('causes a warning', async () => {
    expect(await list('rmqctl')).toBe(warning)
  })

  it('causes none if an option decides, in a pipe, and in compatibility mode', async () => {
    expect(await list('rmqctl', ['--profile', 'prod'])).toBe('')
    expect(await list('rmqctl', ['--url', 'http://localhost:15672'])).toBe('')
    expect(await list('rabbitmqctl')).toBe('')
    expect(await list('rmqctl', [], {isTTY: false})).toBe('')
  })
})

describe('get_messages', () => {
  it('reports that a queue has no messages', async () => {
    const api = management()
    const queue = {type: 'classic', arguments: {}, messages: 0, messages_ready: 0, messages_unacknowledged: 0}
    api.get('/api/queues/orders/invoices').query(true).twice().reply(200, queue)
    api.post('/api/queues/orders/invoices/get').reply(200, [])
    expect(await run('get_messages', '-p', 'orders', 'invoices')).toEqual({
      exitCode: 0,
      stderr: '',
      stdout: "No messages are ready in 'invoices'.\n",
    })
  })
})
