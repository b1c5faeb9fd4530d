import {afterAll, describe, it, vi} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import {applySuggestion, runDoctor, runSuggestion, waitForFinding} from '../../helpers/live/doctor.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const send = (method: string, path: string, body?: object) => sendRequest(broker, method, path, body)
const pollOptions = {timeout: 60_000, interval: 500}
const created: string[] = []
afterAll(async () => {
  for (const path of created) await callApi(broker, 'DELETE', path)
})

async function addVhost(name: string) {
  await createVhost(broker, name)
  created.push(`/vhosts/${name}`)
  return name
}

const waitUntilRunning = (vhost: string) =>
  vi.waitUntil(async () => (await send('GET', `/shovels/${vhost}`))[0]?.state === 'running', pollOptions)

async function startShovel(vhost: string, value: object) {
  const uri = `amqp:///${vhost}`
  await send('PUT', `/parameters/shovel/${vhost}/link`, {
    value: {'src-uri': uri, 'dest-uri': uri, 'reconnect-delay': 1, ...value},
  })
  await waitUntilRunning(vhost)
}

const setPolicy = (vhost: string, name: string, pattern: string, definition: object) =>
  send('PUT', `/policies/${vhost}/${name}`, {pattern, definition})

/** The broker is shared, so only the findings about a virtual host count. */
const diagnose = async (vhost: string) =>
  (await runDoctor(broker, vhost)).findings.filter(({objects}) => objects.length > 0)

const finding = (rule: string, severity: string, name: string) => ({rule, severity, objects: [{name}]})

describe.concurrent('doctor', () => {
  it('finds a running shovel that loses 15 of 15 messages to a deleted exchange', async ({expect}) => {
    const vhost = await addVhost('missing-exchange')
    await send('PUT', `/exchanges/${vhost}/audit`, {type: 'fanout'})
    await startShovel(vhost, {'src-queue': 'in', 'dest-exchange': 'audit', 'ack-mode': 'no-ack'})
    expect(await diagnose(vhost)).toEqual([])
    await send('DELETE', `/exchanges/${vhost}/audit`)
    const message = expect.stringContaining('destination exchange "audit" does not exist')
    expect(await diagnose(vhost)).toMatchObject([{...finding('broken-shovel', 'error', 'link'), message}])
    await fillQueue(broker, vhost, 'in', 15)
    await vi.waitUntil(async () => {
      const {messages, message_stats: stats} = await send('GET', `/queues/${vhost}/in`)
      return messages === 0 && stats?.publish === 15
    }, pollOptions)
    await waitUntilRunning(vhost)
    expect(await drainQueue(broker, vhost, 'in')).toEqual([])
    expect(await diagnose(vhost)).toMatchObject([{rule: 'broken-shovel', message}])
  })

  it('finds a deleted destination queue once, and its command restores it', async ({expect}) => {
    const vhost = await addVhost('missing-queue')
    await startShovel(vhost, {'src-queue': 'in', 'dest-queue': 'out'})
    await send('DELETE', `/queues/${vhost}/out`)
    await fillQueue(broker, vhost, 'in', 15)
    await vi.waitUntil(
      async () => (await send('GET', `/vhosts/${vhost}`)).message_stats?.drop_unroutable === 15,
      pollOptions,
    )
    expect(await diagnose(vhost)).toMatchObject([finding('broken-shovel', 'error', 'link')])
    await applySuggestion(broker, 'broken-shovel', vhost)
    await waitUntilRunning(vhost)
    await fillQueue(broker, vhost, 'in', 1)
    await vi.waitUntil(async () => (await drainQueue(broker, vhost, 'out')).length === 1, pollOptions)
  })

  it('finds a deleted source exchange, also with only the monitoring tag', async ({expect}) => {
    const vhost = await addVhost('missing-source')
    await send('PUT', '/users/missing-monitor', {password: 's3cret', tags: 'monitoring'})
    created.push('/users/missing-monitor')
    await send('PUT', `/permissions/${vhost}/missing-monitor`, {configure: '', write: '', read: ''})
    await send('PUT', `/exchanges/${vhost}/events`, {type: 'fanout'})
    await startShovel(vhost, {
      'src-exchange': 'events',
      'dest-uri': `amqp:///${await addVhost('missing-hidden')}`,
      'dest-queue': 'out',
    })
    const diagnoseAsMonitor = () =>
      runDoctor(broker, vhost, {RMQCTL_USERNAME: 'missing-monitor', RMQCTL_PASSWORD: 's3cret'})
    expect(await diagnoseAsMonitor()).toMatchObject({
      exitCode: 0,
      hidden: expect.arrayContaining(['the sources and destinations of some shovels']),
    })
    await send('DELETE', `/exchanges/${vhost}/events`)
    const expected = [{rule: 'broken-shovel', message: expect.stringContaining('source exchange "events"')}]
    expect(await diagnose(vhost)).toMatchObject(expected)
    expect((await diagnoseAsMonitor()).findings).toMatchObject(expected)
  })

  it('knows this cluster by its host and port', async ({expect}) => {
    const vhost = await addVhost('missing-by-host')
    await startShovel(vhost, {'src-queue': 'in', 'dest-uri': `${broker.amqpUrl}/${vhost}`, 'dest-queue': 'out'})
    expect(await diagnose(vhost)).toEqual([])
    await send('DELETE', `/queues/${vhost}/out`)
    expect(await diagnose(vhost)).toMatchObject([finding('broken-shovel', 'error', 'link')])
  })

  it('names the deleted virtual host of a shovel that is down', async ({expect}) => {
    const [vhost, other] = [await addVhost('missing-vhost'), await addVhost('missing-other')]
    await startShovel(vhost, {'src-queue': 'in', 'dest-uri': `amqp:///${other}`, 'dest-queue': 'out'})
    expect(await diagnose(vhost)).toEqual([])
    await send('DELETE', `/vhosts/${other}`)
    await waitForFinding(broker, 'shovel-down', vhost)
    expect(await diagnose(vhost)).toMatchObject([{message: expect.stringContaining(`vhost "${other}" does not exist`)}])
  })

  it.runIf(isVersionAtLeast('4.0'))('names a missing source queue only if it is predeclared', async ({expect}) => {
    const vhost = await addVhost('missing-predeclared')
    const ends = {'src-uri': `amqp:///${vhost}`, 'dest-uri': 'amqp://127.0.0.1:1', 'dest-queue': 'out'}
    await send('PUT', `/parameters/shovel/${vhost}/a`, {value: {...ends, 'src-queue': 'a', 'src-predeclared': true}})
    await send('PUT', `/parameters/shovel/${vhost}/b`, {value: {...ends, 'src-queue': 'b'}})
    const findings = await diagnose(vhost)
    expect(findings.map(({rule}) => rule)).toEqual(['shovel-down', 'shovel-down'])
    expect(findings.filter(({message}) => message.includes('does not exist'))).toMatchObject([{objects: [{name: 'a'}]}])
  })

  it('finds what policies and upstream sets name in vain, until it is created', async ({expect}) => {
    const [vhost, origin] = [await addVhost('missing-names'), await addVhost('missing-origin')]
    for (const each of [vhost, origin]) await send('PUT', `/exchanges/${each}/prices`, {type: 'fanout'})
    await send('PUT', `/queues/${vhost}/work`, {durable: true})
    await send('PUT', `/parameters/federation-upstream-set/${vhost}/offices`, {value: [{upstream: 'paris'}]})
    await setPolicy(vhost, 'used-set', '^prices$', {'federation-upstream-set': 'offices'})
    await setPolicy(vhost, 'upstream', '^none$', {'federation-upstream': 'paris'})
    await setPolicy(vhost, 'set', '^none$', {'federation-upstream-set': 'depots'})
    await setPolicy(vhost, 'all', '^none$', {'federation-upstream-set': 'all'})
    await setPolicy(vhost, 'alternate', '^none$', {'alternate-exchange': 'rest'})
    await setPolicy(vhost, 'unused-dlx', '^none$', {'dead-letter-exchange': 'rest'})
    await setPolicy(vhost, 'used-dlx', '^work$', {'dead-letter-exchange': 'dead'})
    const findings = await diagnose(vhost)
    expect(findings.map(({rule, severity, objects}) => `${rule} ${severity} ${objects[0]?.name}`).sort()).toEqual([
      'missing-target warning alternate',
      'missing-target warning unused-dlx',
      'missing-upstream error offices',
      'missing-upstream warning set',
      'missing-upstream warning upstream',
      'unroutable-dead-letters warning dead',
    ])
    for (const each of findings) await runSuggestion(broker, each)

    await send('PUT', `/parameters/federation-upstream/${vhost}/paris`, {value: {uri: `amqp:///${origin}`}})
    await send('PUT', `/parameters/federation-upstream-set/${vhost}/depots`, {value: [{upstream: 'paris'}]})
    await send('PUT', `/exchanges/${vhost}/rest`, {type: 'fanout'})
    await send('DELETE', `/policies/${vhost}/used-dlx`)
    expect(await diagnose(vhost)).toEqual([])
  })

  it('finds tracing only once nothing is bound to the firehose, and its command turns it off', async ({expect}) => {
    const vhost = await addVhost('missing-tracer')
    await send('PUT', `/queues/${vhost}/log`, {durable: true})
    await send('POST', `/bindings/${vhost}/e/amq.rabbitmq.trace/q/log`, {routing_key: '#'})
    await send('PUT', `/vhosts/${vhost}`, {tracing: true})
    expect(await diagnose(vhost)).toEqual([])
    await send('DELETE', `/queues/${vhost}/log`)
    expect(await diagnose(vhost)).toMatchObject([finding('idle-tracing', 'warning', vhost)])
    await applySuggestion(broker, 'idle-tracing', vhost)
  })
})
