// @versions 3.13.7 4.2.5 4.3

import {once} from 'node:events'
import {readFile} from 'node:fs/promises'
import type {IncomingMessage} from 'node:http'
import {setTimeout as sleep} from 'node:timers/promises'
import {describe, expect, it, onTestFinished} from 'vitest'
import {passThrough, respondWith} from '../../helpers/intercepting_proxy.ts'
import {openAmqp10} from '../../helpers/live/amqp10_client.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {runSuggestion} from '../../helpers/live/doctor.ts'
import {collectOutcome} from '../../helpers/live/fault_proxy.ts'
import {
  declareQueue,
  entryPath,
  isCreation,
  isFromTemporaryUser,
  isGrant,
  isRemoval,
  listEntries,
  listTemporaryUsers,
  listTraces,
  noRights,
  onCallEnv,
  runEverywhere,
  runOnCall,
  segment,
  send,
  spawnOnCall,
  useOnCallAdministrator,
  vhost,
} from '../../helpers/live/on_call.ts'
import {putBehindProxy} from '../../helpers/live/proxy.ts'
import {drainQueue, fillQueue, fillQueueByExchange, rejectAll} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {createToolLink} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'
import {writeTemporaryFile} from '../../helpers/stub_broker.ts'

useOnCallAdministrator()

const toIds = (count: number) => Array.from({length: count}, (_, id) => `${id}`)
const listQueues = async () =>
  (await send('GET', `/queues/${segment}?columns=name`)).map(({name}: {name: string}) => name)
const isQueueChange = ({method, url = ''}: IncomingMessage) => method === 'DELETE' && url.startsWith('/api/queues/')
const isDelegatedChange = (request: IncomingMessage) => isQueueChange(request) && isFromTemporaryUser(request)
const deleteTemporaryUsers = async () => {
  for (const {name} of await listTemporaryUsers()) await send('DELETE', `/users/${name}`)
}

/** A broker that records the requests that a test selects. */
async function observe(isSelected: (request: IncomingMessage) => boolean) {
  const requests: string[] = []
  const on = await putBehindProxy(broker, (request, response, proxy) => {
    if (isSelected(request)) requests.push(`${request.method} ${request.url}`)
    return passThrough(request, response, proxy)
  })
  return {on, requests}
}

async function expectSuccess(args: string[], options?: Parameters<typeof runOnCall>[1]): Promise<string> {
  const outcome = await runOnCall(args, options)
  expect(outcome, args.join(' ')).toMatchObject({exitCode: 0})
  expect(await listTraces(), args.join(' ')).toEqual([])
  return outcome.stdout
}

/** Starts `trace_tail` on an exchange, which has a temporary user until it is stopped. */
async function startTrace() {
  const child = spawnOnCall(['trace_tail', '--exchange', 'amq.fanout'])
  onTestFinished(() => void child.kill('SIGKILL'))
  const closed = once(child, 'close')
  let output = ''
  child.stdout.on('data', (chunk) => {
    output += chunk
  })
  const listBindings = () => send('GET', `/exchanges/${segment}/amq.fanout/bindings/source`)
  await expect.poll(listBindings, {timeout: 20_000}).not.toEqual([])
  const stop = (signal: NodeJS.Signals) => child.kill(signal) && closed
  return {stop, output: () => output}
}

describe('an administrator without an entry', () => {
  it('declares, publishes, looks, purges and deletes', async () => {
    await expectSuccess(['declare_queue', 'jobs', '--type', 'quorum'])
    await expectSuccess(['declare_exchange', 'events'])
    await expectSuccess(['declare_binding', 'events', 'jobs', '--routing-key', 'k'])
    await expectSuccess(['publish_message', '--exchange', 'events', '--routing-key', 'k', 'hello'])
    expect(await expectSuccess(['get_messages', 'jobs'])).toContain('hello')
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(['hello'])
    await fillQueue(broker, vhost, 'q', 3)
    await expectSuccess(['purge_queue', 'q'])
    expect(await drainQueue(broker, vhost, 'q')).toEqual([])
    await expectSuccess(['delete_binding', 'events', 'jobs', '--routing-key', 'k'])
    await expectSuccess(['delete_exchange', 'events'])
    await expectSuccess(['delete_queue', '--match', '^jobs', '--yes'])
    await expectSuccess(['batch', '-'], {stdin: 'declare_queue a\ndeclare_queue b\ndelete_queue a'})
    await expectSuccess(['apply', '-', '--prune'], {stdin: JSON.stringify({queues: [{name: 'b'}, {name: 'c'}]})})
    expect(await listQueues()).toEqual(['b', 'c'])
  })

  it('does so under the other names, and with api', async () => {
    const link = createToolLink('rabbitmqadmin')
    for (const args of [
      ['declare', 'queue', 'name=a'],
      ['publish', 'routing_key=a', 'payload=x'],
      ['get', 'queue=a'],
      ['purge', 'queue', 'name=a'],
    ])
      expect(await runEverywhere(['-V', vhost, ...args], {link}), args[0]).toMatchObject({exitCode: 0})
    expect(await listTraces()).toEqual([])
    await expectSuccess(['purge_queue', 'q'], {link: createToolLink('rabbitmqctl')})
    await expectSuccess(['delete_queue', 'q'], {link: createToolLink('rabbitmqctl')})
    const raw = await runEverywhere(['api', '--method', 'DELETE', `/queues/${segment}/a`])
    expect([raw.exitCode, raw.stdout, await listQueues(), await listTraces()]).toEqual([0, '', [], []])
  })

  it('moves messages to another virtual host, and requeues dead letters', async () => {
    await createVhost(broker, 'archive')
    onTestFinished(() => send('DELETE', '/vhosts/archive'))
    await send('PUT', '/queues/archive/old', {durable: true})
    const deadLettering = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q'}
    await send('PUT', `/queues/${segment}/jobs`, {durable: true, arguments: deadLettering})
    await fillQueue(broker, vhost, 'jobs', 20)
    await rejectAll(broker, vhost, 'jobs', 20)
    await expectSuccess(['requeue_messages', 'q'])
    await expectSuccess(['move_messages', 'jobs', 'old', '--to-vhost', 'archive'])
    expect(await drainQueue(broker, 'archive', 'old')).toEqual(toIds(20))
  })

  it.runIf(isVersionAtLeast('4.2.5')).each([vhost, '/'])('moves to %s with a shovel that logs in', async (to) => {
    const socket = await openAmqp10(broker.amqpPort, 'app', vhost)
    onTestFinished(() => void socket.destroy())
    const path = `/queues/${encodeURIComponent(to)}/arrivals`
    await send('PUT', path, {durable: true})
    if (to === '/') onTestFinished(() => send('DELETE', path))
    await fillQueue(broker, vhost, 'q', 20)
    await expectSuccess(['move_messages', 'q', 'arrivals', '--to-vhost', to])
    expect(await drainQueue(broker, to, 'arrivals')).toEqual(toIds(20))
  })

  it('declares a shovel that outlives the temporary user', async () => {
    await declareQueue('out')
    await expectSuccess(['declare_shovel', 's', '--src-queue', 'q', '--dest-queue', 'out'])
    await expectSuccess(['restart_shovel', 's'])
    await send('POST', `/exchanges/${segment}/amq.default/publish`, {
      routing_key: 'q',
      properties: {},
      payload: '0',
      payload_encoding: 'string',
    })
    await expect.poll(() => drainQueue(broker, vhost, 'out'), {timeout: 20_000}).toEqual(['0'])
  })

  it('converts a queue, although its user is deleted again and again', async () => {
    // The statistics of the default exchange outlast a virtual host, and would look like publishers.
    const [name, path] = ['unused-ä', 'unused-%C3%A4']
    await createVhost(broker, name)
    onTestFinished(() => send('DELETE', `/vhosts/${path}`))
    await send('PUT', `/queues/${path}/q`, {durable: true})
    await fillQueueByExchange(broker, name, 'q', 20)
    let writeCount = 0
    const on = await putBehindProxy(broker, async (request, response, proxy) => {
      const isDelegated = request.method !== 'GET' && isFromTemporaryUser(request)
      const mayLogIn = request.url?.startsWith('/api/parameters/shovel/')
      if (isDelegated && !mayLogIn && ++writeCount % 6 === 0) await deleteTemporaryUsers()
      return passThrough(request, response, proxy)
    })
    expect(await runEverywhere(['convert_queues', '-p', name], {on})).toMatchObject({exitCode: 0})
    expect(await send('GET', `/queues/${path}?columns=name,type`)).toEqual([{name: 'q', type: 'quorum'}])
    expect([writeCount > 6, await drainQueue(broker, name, 'q'), await listTraces()]).toEqual([true, toIds(20), []])
  })

  it('goes on in a virtual host that has been created anew', async () => {
    const stdin = `purge_queue -p ${vhost} q\ndelete_vhost ${vhost}\nadd_vhost ${vhost}\ndeclare_queue -p ${vhost} new`
    const env = {RMQCTL_KEEP_CREATOR_PERMISSIONS: 'false'}
    expect(await runEverywhere(['batch', '-'], {stdin, env})).toMatchObject({exitCode: 0})
    expect([await listQueues(), await listTraces()]).toEqual([['new'], []])
  })

  it("publishes another user's user_id only with the tag impersonator", async () => {
    const publishAs = (user: string) => ['publish_message', '--routing-key', 'q', '--property', `user_id=${user}`, user]
    await expectSuccess(publishAs('oncall'))
    expect(await runOnCall(publishAs('guest'))).toMatchObject({
      exitCode: 77,
      stderr: expect.stringContaining('impersonator'),
    })
    expect(await drainQueue(broker, vhost, 'q')).toEqual(['oncall'])
    await send('PUT', '/users/oncall', {password: 's3cret', tags: 'administrator,impersonator'})
    await expectSuccess(publishAs('guest'))
    expect(await drainQueue(broker, vhost, 'q')).toEqual(['guest'])
  })

  it('migrates a virtual host in which it has an entry on neither cluster', async () => {
    const green = await startNode()
    onTestFinished(() => green.stop())
    await sendRequest(green, 'PUT', '/users/oncall', {password: 's3cret', tags: 'administrator'})
    await createVhost(green, vhost)
    await fillQueueByExchange(broker, vhost, 'q', 20)
    const toUrl = ({url}: {url: string}) => Object.assign(new URL(url), {username: 'oncall', password: 's3cret'}).href
    const migrate = (...args: string[]) => ['migrate', ...args, '--from', toUrl(broker), '--to', toUrl(green)]
    const refusal = await runOnCall(migrate('start', '--no-create-user'))
    expect(refusal).toMatchObject({exitCode: 77, stderr: expect.stringContaining('set_permissions')})
    await expectSuccess(migrate('start'))
    await expectSuccess(migrate('switch', '--all'))
    await expect
      .poll(async () => JSON.parse(await expectSuccess(migrate('status', '--json'))), {timeout: 20_000})
      .toMatchObject({queues: [{old: 0, new: 20}], blocked_transfers: []})
    await expectSuccess(migrate('finish'))
    expect(await drainQueue(green, vhost, 'q')).toEqual(toIds(20))
    expect(await sendRequest(green, 'GET', '/users/oncall/permissions')).toEqual([])
    expect(await listTemporaryUsers(green)).toEqual([])
  })

  it('creates no user for what needs none', async () => {
    const {on, requests} = await observe(isCreation)
    const definitions = JSON.stringify({queues: [{name: 'other'}]})
    for (const args of [
      ['list_queues'],
      ['describe_queue', 'q'],
      ['shovel_status'],
      ['doctor'],
      ['set_policy', 'p', '^q', '{"max-length":1}'],
      ['diff', '-', '--prune'],
      ['apply', '-', '--prune', '--dry-run'],
      ['delete_queue', 'q', '--dry-run'],
    ])
      await expectSuccess(args, {on, stdin: definitions})
    expect(await runOnCall(['purge_queue', 'q'], {on, env: {RMQCTL_DRY_RUN: '1'}})).toMatchObject({exitCode: 0})
    expect(await runEverywhere(['purge_queue', 'q', '-p', 'missing'], {on})).toMatchObject({exitCode: 65})
    expect([requests, await listQueues()]).toEqual([[], ['q']])
  })
})

it('a caller with permissions sends no request about users or permissions', async () => {
  await send('PUT', entryPath, {configure: '.*', write: '.*', read: '.*'})
  const {on, requests} = await observe(({url = ''}) => /^\/api\/(users|permissions)/.test(url))
  for (const args of [
    ['publish_message', '--routing-key', 'q', 'hello'],
    ['get_messages', 'q'],
    ['purge_queue', 'q'],
    ['delete_queue', 'q'],
  ])
    expect(await runOnCall(args, {on}), args[0]).toMatchObject({exitCode: 0})
  expect(requests).toEqual([])
})

describe('a command exits with 77, and suggests permissions that cure it,', () => {
  const behind = (isRefused: (request: IncomingMessage) => boolean, status: number) => async () => ({
    on: await putBehindProxy(broker, (request, response, proxy) =>
      (isRefused(request) ? respondWith(status) : passThrough)(request, response, proxy),
    ),
  })
  const replaceLogin = async () => ({
    on: await putBehindProxy(broker, (request, response, proxy) => {
      request.headers.authorization = `Basic ${btoa('oncall:s3cret')}`
      return passThrough(request, response, proxy)
    }),
  })
  const restrictTopic = (name: string) =>
    send('PUT', `/topic-permissions/${name}/oncall`, {exchange: 'amq.topic', write: '^$', read: '^$'})

  it.each([
    ['if temporary users are off', async () => ({env: {RMQCTL_TEMPORARY_USERS: 'false'}})],
    ['if a gateway forbids new users', behind(isCreation, 403)],
    ['if the user cannot log in', behind(isFromTemporaryUser, 401)],
    ['if a gateway replaces the login', replaceLogin],
    ['if the caller has topic permissions there', () => restrictTopic(segment).then(() => ({}))],
  ])('%s', async (_, arrange) => {
    const options = {...(await arrange()), stdin: JSON.stringify({queues: [{name: 'other'}]})}
    expect(await runOnCall(['apply', '-', '--prune'], options)).toMatchObject({exitCode: 77})
    const {exitCode, stderr} = await runOnCall(['delete_queue', 'q'], options)
    expect([exitCode, await listQueues(), await listTraces()]).toEqual([77, ['q'], []])
    await runSuggestion(broker, {command: `${/run: (rmqctl set_permissions .*)/.exec(stderr)?.[1]}`}, onCallEnv)
    expect(await runOnCall(['delete_queue', 'q'], options)).toMatchObject({exitCode: 0})
  })

  it('but not for topic permissions in another virtual host', async () => {
    await restrictTopic('%2F')
    await expectSuccess(['delete_queue', 'q'])
  })
})

describe('parallel runs of one user', () => {
  it('publish and look, twelve at once', async () => {
    const publish = (id: string) => spawnOnCall(['publish_message', '--routing-key', 'q', id])
    const children = toIds(6).flatMap((id) => [publish(id), spawnOnCall(['get_messages', 'q'])])
    const outcomes = await Promise.all(children.map((child) => collectOutcome(child)))
    expect(outcomes.filter(({exitCode}) => exitCode !== 0)).toEqual([])
    expect([(await drainQueue(broker, vhost, 'q')).sort(), await listTraces()]).toEqual([toIds(6), []])
  })

  it('leave the user of trace_tail alone, which no list, export or plan shows', async () => {
    const trace = await startTrace()
    const users = await listTemporaryUsers()
    expect(users).toEqual([{name: expect.stringMatching(/-oncall$/), tags: ['administrator', 'impersonator']}])
    const published = await runOnCall(['publish_message', '--exchange', 'amq.fanout', 'hello'])
    expect([published.exitCode, await listTraces()]).toEqual([0, users])
    const exported = writeTemporaryFile('export.json', '')
    const link = createToolLink('rabbitmqadmin')
    for (const {exitCode, stdout} of [
      await runOnCall(['list_permissions']),
      await runEverywhere(['list_permissions', '--all-vhosts']),
      await runEverywhere(['list_users']),
      await runEverywhere(['delete_user', '--match', '^rmqctl']),
      await runEverywhere(['dump']),
      await runEverywhere(['list', 'users', 'name'], {link}),
      await runEverywhere(['export_definitions', '-']),
      await runOnCall(['dump']),
      await runOnCall(['doctor']),
      await runEverywhere(['list', 'permissions'], {link}),
      await runEverywhere(['export', exported], {link}).then(async (outcome) => ({
        ...outcome,
        stdout: await readFile(exported, 'utf8'),
      })),
    ])
      expect([exitCode, stdout]).toEqual([0, expect.not.stringContaining('rmqctl-user')])
    for (const command of ['doctor', 'dump']) expect((await runOnCall([command])).stdout).not.toContain('rmqctl-trace')
    const stdin = JSON.stringify({
      queues: [{name: 'q'}],
      permissions: [{user: 'guest', configure: '.*', write: '.*', read: '.*'}],
    })
    expect(await runOnCall(['diff', '-', '--prune', '--exit-code'], {stdin})).toMatchObject({exitCode: 0})
    const pruned = await runEverywhere(['diff', '-', '--prune', '--prune-users'], {
      stdin: '{"users":[{"name":"guest"}]}',
    })
    expect([pruned.exitCode, pruned.stdout]).toEqual([0, expect.not.stringContaining('rmqctl-user')])
    await expect.poll(() => trace.output()).toContain('hello')
    await trace.stop('SIGINT')
    expect([await listQueues(), await listTraces()]).toEqual([['q'], []])
  })
})

describe('the user is deleted', () => {
  it('after a failure', async () => {
    await declareQueue('log', 'stream')
    expect(await runOnCall(['purge_queue', 'log'])).toMatchObject({exitCode: 69})
    expect(await listTraces()).toEqual([])
  })

  it('after the timeout', async () => {
    const on = await putBehindProxy(broker, (request, response, proxy) =>
      isDelegatedChange(request) ? undefined : passThrough(request, response, proxy),
    )
    expect(await runOnCall(['purge_queue', 'q', '--timeout', '3'], {on})).toMatchObject({exitCode: 75})
    expect(await listTraces()).toEqual([])
  })

  it.each([
    ['creation', isCreation],
    ['grant', isGrant],
    ['deletion', isDelegatedChange],
  ])('after Ctrl-C during the %s, and the command goes no further', async (step, isInterrupted) => {
    const proxy = await putBehindProxy(broker, async (request, response, proxy) => {
      if (isInterrupted(request)) {
        child.kill('SIGINT')
        if (step === 'deletion') return
        await sleep(500)
      } else if (isRemoval(request)) await sleep(1000)
      return passThrough(request, response, proxy)
    })
    const child = spawnOnCall(['delete_queue', 'q'], proxy)
    expect(await once(child, 'close')).toEqual([null, 'SIGINT'])
    expect([await listQueues(), await listTraces()]).toEqual([['q'], []])
  })

  it('before the command changes the password', async () => {
    const stdin = 'purge_queue q\nchange_password oncall hunter2'
    const {exitCode, stderr} = await runOnCall(['batch', '-'], {stdin})
    expect([exitCode, stderr, await listTraces()]).toEqual([0, expect.not.stringContaining('temporary'), []])
  })

  it('or the command says that it could not be', async () => {
    const on = await putBehindProxy(broker, (request, response, proxy) =>
      (isRemoval(request) ? respondWith(403) : passThrough)(request, response, proxy),
    )
    const {exitCode, stderr} = await runOnCall(['purge_queue', 'q'], {on})
    expect([exitCode, await listTemporaryUsers()]).toEqual([0, [expect.anything()]])
    await runSuggestion(broker, {command: `${/run: (rmqctl delete_user .*)/.exec(stderr)?.[1]}`}, onCallEnv)
    expect(await listTraces()).toEqual([])
  })

  it('or the command says that it may arrive after the timeout', async () => {
    const on = await putBehindProxy(broker, (request, response, proxy) =>
      isCreation(request) ? undefined : passThrough(request, response, proxy),
    )
    const stderr = expect.stringContaining('run: rmqctl delete_user')
    expect(await runOnCall(['purge_queue', 'q', '--timeout', '3'], {on})).toMatchObject({exitCode: 75, stderr})
  })

  it('by a later run after SIGKILL, and until then shown by doctor and the lists, but not exported', async () => {
    await (await startTrace()).stop('SIGKILL')
    const {findings} = JSON.parse((await runOnCall(['doctor', '--json'])).stdout)
    const leaks = findings.filter(({rule}: {rule: string}) => rule.startsWith('leftover-'))
    expect(leaks).toMatchObject([
      {rule: 'leftover-user', severity: 'warning', command: expect.stringContaining('delete_user')},
    ])
    expect((await runEverywhere(['list_users'])).stdout).toContain('rmqctl-user')
    expect((await runEverywhere(['dump'])).stdout).not.toContain('rmqctl-user')
    expect((await runEverywhere(['export_definitions', '-'])).stdout).not.toContain('rmqctl-user')
    await expectSuccess(['get_messages', 'q'])
  })

  it.each([
    ['if it is from another machine and a day old', 25, 0],
    ['unless its run on another machine may be alive', 23, 1],
  ])('%s', async (_, hours, remainingCount) => {
    const name = `rmqctl-user-${(Date.now() - hours * 3_600_000).toString(36)}-0123abcd-1_0123abcd1-alice`
    await send('PUT', `/users/${name}`, {password: 's3cret', tags: 'administrator'})
    expect(await runOnCall(['purge_queue', 'q'])).toMatchObject({exitCode: 0})
    expect(await listTemporaryUsers()).toHaveLength(remainingCount)
  })
})

describe('the entry of an earlier version', () => {
  const toEntry = (seconds: number) => {
    const configure = `(?#rmqctl-temporary-abc_${Math.round(Date.now() / 1000) + seconds}_1_0123abcd1)^$`
    return {...noRights, configure}
  }

  it.each([
    ['is removed once it has expired', () => toEntry(-5), 0],
    ['is removed if version 1.0 has left it', () => ({configure: '(?#rmqctl-temporary-1)^a$', write: '', read: ''}), 0],
    ['stays while its run may be alive', () => toEntry(60), 1],
  ])('%s', async (_, createEntry, remainingCount) => {
    await send('PUT', entryPath, createEntry())
    const {findings} = JSON.parse((await runOnCall(['doctor', '--json'])).stdout)
    expect(findings.filter(({rule}: {rule: string}) => rule === 'leftover-permissions')).toHaveLength(
      1 - remainingCount,
    )
    expect((await runOnCall(['dump'])).stdout).not.toContain('rmqctl-temporary')
    expect(await runOnCall(['purge_queue', 'q'])).toMatchObject({exitCode: 0})
    expect(await listTraces()).toHaveLength(remainingCount)
  })
})

describe('an entry that a person has set', () => {
  const personal = {configure: '^other$', write: '', read: '^$'}

  it('limits the caller', async () => {
    await send('PUT', entryPath, personal)
    expect(await runOnCall(['delete_queue', 'q'])).toMatchObject({exitCode: 77})
    expect([await listQueues(), await listTraces()]).toMatchObject([['q'], [personal]])
  })

  it('limits the rest of a batch that sets it', async () => {
    const stdin = `purge_queue q\nset_permissions oncall '^other$' '' '^$'\ndelete_queue q`
    expect(await runOnCall(['batch', '-'], {stdin})).toMatchObject({stderr: expect.stringContaining('set_permissions')})
    expect([await listQueues(), await listTraces()]).toMatchObject([['q'], [personal]])
  })

  it('is used, and stays, if it is set right after the refusal', async () => {
    const entry = {...personal, configure: '^q$'}
    const {on, requests} = await observe(isCreation)
    const delayed = await putBehindProxy(on, async (request, response, proxy) => {
      if (request.url === `/api${entryPath}`) await send('PUT', entryPath, entry)
      return passThrough(request, response, proxy)
    })
    expect(await runOnCall(['delete_queue', 'q'], {on: delayed})).toMatchObject({exitCode: 0})
    expect([requests, await listQueues(), await listTraces()]).toMatchObject([[], [], [entry]])
  })

  it.each([
    [['purge_queue', 'q'], {...personal, write: '^$', read: '^(q)$'}],
    [['delete_queue', 'q'], {...noRights, configure: '^other$|^(q)$'}],
    [['declare_binding', 'amq.direct', 'q'], {...personal, write: '^(q)$', read: '^(amq\\.direct)$'}],
    [['apply', '-', '--prune'], {...noRights, configure: '^other$|^(q)$'}],
    [['move_messages', 'q', 'other'], {configure: expect.not.stringMatching(/^\.\*$/)}],
  ])('makes %j suggest the rights that it needs', async (args, expected) => {
    await declareQueue('other')
    if (args[0] === 'move_messages') await fillQueue(broker, vhost, 'q', 3)
    await send('PUT', entryPath, personal)
    const stdin = JSON.stringify({queues: [{name: 'other'}]})
    const {exitCode, stderr} = await runOnCall(args, {stdin})
    expect([exitCode, await listEntries()]).toMatchObject([77, [personal]])
    await runSuggestion(broker, {command: `${/run: (rmqctl set_permissions .*)/.exec(stderr)?.[1]}`}, onCallEnv)
    expect(await listEntries()).toMatchObject([expected])
    expect(await runOnCall(args, {stdin})).toMatchObject({exitCode: 0})
  })
})
