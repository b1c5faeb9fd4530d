import {once} from 'node:events'
import {readFile} from 'node:fs/promises'
import type {IncomingMessage} from 'node:http'
import {setTimeout as sleep} from 'node:timers/promises'
import {describe, expect, it, onTestFinished} from 'vitest'
import {defineTemporary} from '../../../src/client/api/permissions/marker.js'
import {callApi} from '../../helpers/broker/api.js'
import {passThrough, respondWith} from '../../helpers/intercepting_proxy.js'
import {openAmqp10} from '../../helpers/live/amqp10_client.js'
import {startNode} from '../../helpers/live/dedicated_brokers.js'
import {runSuggestion} from '../../helpers/live/doctor.js'
import {collectOutcome} from '../../helpers/live/fault_proxy.js'
import {
  declareQueue,
  entryPath,
  listEntries,
  noRights,
  onCallEnv,
  runEverywhere,
  runOnCall,
  segment,
  send,
  spawnOnCall,
  useOnCallAdministrator,
  vhost,
} from '../../helpers/live/on_call.js'
import {putBehindProxy} from '../../helpers/live/proxy.js'
import {drainQueue, fillQueue, fillQueueByExchange, rejectAll} from '../../helpers/live/queue_messages.js'
import {createVhost, sendRequest} from '../../helpers/live/requests.js'
import {broker} from '../../helpers/live/shared_broker.js'
import {createToolLink} from '../../helpers/live/tools.js'
import {isVersionAtLeast} from '../../helpers/live/version.js'
import {writeTemporaryFile} from '../../helpers/stub_broker.js'

useOnCallAdministrator()

const toIds = (count: number) => Array.from({length: count}, (_, id) => `${id}`)
const listQueues = async () =>
  (await send('GET', `/queues/${segment}?columns=name`)).map(({name}: {name: string}) => name)
const isQueueChange = ({method, url = ''}: IncomingMessage) => method === 'DELETE' && url.startsWith('/api/queues/')
const isEntryRequest = (method: string) => (request: IncomingMessage) =>
  request.method === method && request.url === `/api${entryPath}`
const [isGrant, isRemoval] = [isEntryRequest('PUT'), isEntryRequest('DELETE')]

/** Selects the attempt of a queue change that follows the grant. */
function afterGrant() {
  let count = 0
  return (request: IncomingMessage) => isQueueChange(request) && ++count === 2
}

async function expectSuccess(args: string[], options?: Parameters<typeof runOnCall>[1]): Promise<string> {
  const outcome = await runOnCall(args, options)
  expect(outcome, args.join(' ')).toMatchObject({exitCode: 0})
  expect(await listEntries(), args.join(' ')).toEqual([])
  return outcome.stdout
}

/** Starts `trace_tail` on an exchange, which holds an entry until it is stopped. */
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
    expect(await listEntries()).toEqual([])
    await expectSuccess(['purge_queue', 'q'], {link: createToolLink('rabbitmqctl')})
    await expectSuccess(['delete_queue', 'q'], {link: createToolLink('rabbitmqctl')})
    const raw = await runEverywhere(['api', '--method', 'DELETE', `/queues/${segment}/a`])
    expect([raw.exitCode, raw.stdout, await listQueues(), await listEntries()]).toEqual([0, '', [], []])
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

  it.runIf(isVersionAtLeast('4.2.5'))('owns the entry while a shovel logs in as that user', async () => {
    const socket = await openAmqp10(broker.amqpPort, 'app', vhost)
    onTestFinished(() => void socket.destroy())
    await declareQueue('other')
    await fillQueue(broker, vhost, 'q', 20)
    const trace = await startTrace()
    let keepsEntry = false
    const on = await putBehindProxy(broker, async (request, response, proxy) => {
      if (request.method === 'PUT' && request.url?.startsWith('/api/parameters/shovel/')) {
        await trace.stop('SIGINT')
        keepsEntry = (await listEntries()).length === 1
      }
      return passThrough(request, response, proxy)
    })
    await expectSuccess(['move_messages', 'q', 'other'], {on})
    expect([keepsEntry, await drainQueue(broker, vhost, 'other')]).toEqual([true, toIds(20)])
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
  })

  it('sets none for what needs none', async () => {
    let grantCount = 0
    const on = await putBehindProxy(broker, (request, response, proxy) => {
      if (isGrant(request)) grantCount++
      return passThrough(request, response, proxy)
    })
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
    expect([grantCount, await listQueues()]).toEqual([0, ['q']])
  })
})

describe('parallel runs of one user', () => {
  it('succeed, twelve at once', async () => {
    const publish = (id: string) => collectOutcome(spawnOnCall(['publish_message', '--routing-key', 'q', id]))
    const outcomes = await Promise.all(toIds(12).map(publish))
    expect(outcomes.filter(({exitCode}) => exitCode !== 0)).toEqual([])
    expect([(await drainQueue(broker, vhost, 'q')).sort(), await listEntries()]).toEqual([toIds(12).sort(), []])
  })

  it('leave the entry of trace_tail alone, which no list or export shows', async () => {
    const trace = await startTrace()
    const entries = await listEntries()
    const published = await runOnCall(['publish_message', '--exchange', 'amq.fanout', 'hello'])
    expect([published.exitCode, await listEntries()]).toEqual([0, entries])
    const exported = writeTemporaryFile('export.json', '')
    const link = createToolLink('rabbitmqadmin')
    for (const {exitCode, stdout} of [
      await runOnCall(['list_permissions']),
      await runEverywhere(['list_permissions', '--all-vhosts']),
      await runEverywhere(['list_user_permissions', 'oncall']),
      await runEverywhere(['export_definitions', '-']),
      await runOnCall(['dump']),
      await runOnCall(['doctor']),
      await runEverywhere(['list', 'permissions'], {link}),
      await runEverywhere(['export', exported], {link}).then(async (outcome) => ({
        ...outcome,
        stdout: await readFile(exported, 'utf8'),
      })),
    ])
      expect([exitCode, stdout]).toEqual([0, expect.not.stringContaining('temporary')])
    for (const command of ['doctor', 'dump']) expect((await runOnCall([command])).stdout).not.toContain('rmqctl-trace')
    const stdin = JSON.stringify({
      queues: [{name: 'q'}],
      permissions: [{user: 'guest', configure: '.*', write: '.*', read: '.*'}],
    })
    expect(await runOnCall(['diff', '-', '--prune', '--exit-code'], {stdin})).toMatchObject({exitCode: 0})
    await expect.poll(() => trace.output()).toContain('hello')
    await trace.stop('SIGINT')
    expect([await listQueues(), await listEntries()]).toEqual([['q'], []])
  })

  it('convert a queue although its entry is removed again and again', async () => {
    // The statistics of the default exchange outlast a virtual host, and would look like publishers.
    const [name, path] = ['unused-ä', 'unused-%C3%A4']
    await createVhost(broker, name)
    onTestFinished(() => send('DELETE', `/vhosts/${path}`))
    await send('PUT', `/queues/${path}/q`, {durable: true})
    await fillQueueByExchange(broker, name, 'q', 20)
    let writeCount = 0
    const on = await putBehindProxy(broker, async (request, response, proxy) => {
      const isWrite = request.method !== 'GET' && !request.url?.startsWith('/api/permissions/')
      if (isWrite && ++writeCount % 4 === 0) await callApi(broker, 'DELETE', `/permissions/${path}/oncall`)
      return passThrough(request, response, proxy)
    })
    expect(await runEverywhere(['convert_queues', '-p', name], {on})).toMatchObject({exitCode: 0})
    expect(await send('GET', `/queues/${path}?columns=name,type`)).toEqual([{name: 'q', type: 'quorum'}])
    expect([await drainQueue(broker, name, 'q'), await listEntries()]).toEqual([toIds(20), []])
  })

  it('look and publish although another has an entry without rights', async () => {
    for (const args of [
      ['publish_message', '--routing-key', 'q', 'hello'],
      ['get_messages', 'q'],
    ]) {
      await send('PUT', entryPath, defineTemporary('other', 'none', Date.now()))
      await expectSuccess(args)
    }
    expect(await drainQueue(broker, vhost, 'q')).toEqual(['hello'])
  })

  it('succeed if another removes its entry while the broker reads it', async () => {
    let readCount = 0
    const on = await putBehindProxy(broker, (request, response, proxy) => {
      if (!isEntryRequest('GET')(request) || ++readCount > 1) return passThrough(request, response, proxy)
      return response.writeHead(200, {'content-type': 'application/json'}).end('"none"')
    })
    await expectSuccess(['delete_queue', 'q'], {on})
    expect(await listQueues()).toEqual([])
  })
})

describe('the entry is removed', () => {
  it('after a failure', async () => {
    await declareQueue('log', 'stream')
    expect(await runOnCall(['purge_queue', 'log'])).toMatchObject({exitCode: 69})
    expect(await listEntries()).toEqual([])
  })

  it('after the timeout', async () => {
    const isStuck = afterGrant()
    const on = await putBehindProxy(broker, (request, response, proxy) =>
      isStuck(request) ? undefined : passThrough(request, response, proxy),
    )
    expect(await runOnCall(['purge_queue', 'q', '--timeout', '3'], {on})).toMatchObject({exitCode: 75})
    expect(await listEntries()).toEqual([])
  })

  it.each(['grant', 'deletion'])('after Ctrl-C during the %s, and the command goes no further', async (step) => {
    const isInterrupted = step === 'grant' ? isGrant : afterGrant()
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
    expect([await listQueues(), await listEntries()]).toEqual([['q'], []])
  })

  it('before the command changes the password', async () => {
    const stdin = 'purge_queue q\nchange_password oncall hunter2'
    const {exitCode, stderr} = await runOnCall(['batch', '-'], {stdin})
    expect([exitCode, stderr, await listEntries()]).toEqual([0, expect.not.stringContaining('temporary'), []])
  })

  it('or the command says that it could not be', async () => {
    const on = await putBehindProxy(broker, (request, response, proxy) =>
      (isRemoval(request) ? respondWith(403) : passThrough)(request, response, proxy),
    )
    const stderr = expect.stringContaining(`run: rmqctl clear_permissions -p '${vhost}' oncall\n`)
    expect(await runOnCall(['purge_queue', 'q'], {on})).toMatchObject({exitCode: 0, stderr})
  })

  it('or the command says that it may arrive after the timeout', async () => {
    const on = await putBehindProxy(broker, (request, response, proxy) =>
      isGrant(request) ? undefined : passThrough(request, response, proxy),
    )
    const stderr = expect.stringContaining('run: rmqctl clear_permissions')
    expect(await runOnCall(['purge_queue', 'q', '--timeout', '3'], {on})).toMatchObject({exitCode: 75, stderr})
  })

  it('by a later run after SIGKILL, and until then shown by doctor and the lists, but not exported', async () => {
    await (await startTrace()).stop('SIGKILL')
    const {findings} = JSON.parse((await runOnCall(['doctor', '--json'])).stdout)
    expect(findings).toContainEqual(expect.objectContaining({rule: 'leftover-permissions', severity: 'warning'}))
    expect((await runOnCall(['list_permissions'])).stdout).toContain('rmqctl-temporary')
    expect((await runOnCall(['dump'])).stdout).not.toContain('rmqctl-temporary')
    expect((await runEverywhere(['export_definitions', '-'])).stdout).not.toContain('rmqctl-temporary')
    await expectSuccess(['get_messages', 'q'])
  })

  const onOtherMachine = (seconds: number) => {
    const configure = `(?#rmqctl-temporary-abc_${Math.round(Date.now() / 1000) + seconds}_1_0123abcd1).*`
    return {configure, write: '.*', read: '.*'}
  }

  it.each([
    ['whose lease has expired', () => onOtherMachine(-5), ['purge_queue', 'q'], 0],
    ['by a rerun that has nothing left to do', () => onOtherMachine(-5), ['convert_queues', '--match', '^other'], 0],
    [
      'that version 1.0 has left',
      () => ({configure: '', write: '', read: '(?#rmqctl-temporary-1)^q$'}),
      ['purge_queue', 'q'],
      0,
    ],
    [
      'that version 1.0 has left for another queue',
      () => ({configure: '(?#rmqctl-temporary-1)^a$', write: '', read: ''}),
      ['purge_queue', 'q'],
      0,
    ],
    ['unless its run on another machine may be alive', () => onOtherMachine(60), ['purge_queue', 'q'], 1],
  ])('%s', async (_, toEntry, args, remainingCount) => {
    await send('PUT', entryPath, toEntry())
    expect(await runOnCall(args)).toMatchObject({exitCode: 0})
    expect(await listEntries()).toHaveLength(remainingCount)
  })
})

describe('an entry that a person has set', () => {
  const personal = {configure: '^other$', write: '', read: '^$'}

  it.each([
    ['before the command', () => () => true],
    ['just before the grant', () => isGrant],
    ['while the command acts', afterGrant],
  ])('stays if it is set %s', async (_, createTest) => {
    const isDue = createTest()
    let isSet = false
    const on = await putBehindProxy(broker, async (request, response, proxy) => {
      if (!isSet && isDue(request)) {
        isSet = true
        await send('PUT', entryPath, personal)
      }
      return passThrough(request, response, proxy)
    })
    expect(await runOnCall(['delete_queue', 'q'], {on})).toMatchObject({exitCode: 77})
    expect([await listQueues(), await listEntries()]).toMatchObject([['q'], [personal]])
  })

  it.each([
    ['batch', `purge_queue q\nset_permissions oncall '^other$' '' '^$'`],
    ['apply', JSON.stringify({permissions: [{user: 'oncall', ...personal}]})],
  ])('replaces the temporary one if %s sets it', async (command, stdin) => {
    const trace = await startTrace()
    expect(await runOnCall([command, '-'], {stdin})).toMatchObject({exitCode: 0})
    await trace.stop('SIGINT')
    expect(await listEntries()).toMatchObject([personal])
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
