import amqp from 'amqplib'
import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import type {CommandOutcome} from '../helpers/broker/index.ts'
import {waitForBroker} from '../helpers/live/clients.ts'
import {compareChanges, compareOn, compareOutcomes, type ParityCase} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {normalizeStderr, recordDifference, runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'

const isOld = inject('version').startsWith('3.')
const json = ['--formatter', 'json']

describe('side by side: the name of the cluster', () => {
  const nameOf = async () => (await callApi(broker, 'GET', '/cluster-name')).body.name as string
  let former = ''
  beforeAll(async () => {
    former = await nameOf()
  })
  afterAll(() => callApi(broker, 'PUT', '/cluster-name', {name: former}))
  const prepare = async () => void (await callApi(broker, 'PUT', '/cluster-name', {name: 'before'}))

  compareChanges(
    broker,
    {prepare, state: nameOf},
    [
      ['set_cluster_name', 'production-eu'],
      ['set_cluster_name', 'ä/b "c" #1?&%2F'],
      ['set_cluster_name', 'tab\t日本 🐰'],
      ['set_cluster_name', ''],
      ['set_cluster_name', ' lead '],
      ['set_cluster_name', '..'],
      ['set_cluster_name', '--', '-dash'],
      ['set_cluster_name', 'x', '-q'],
      ['-s', 'set_cluster_name', 'x'],
      ['set_cluster_name', 'x', ...json],
      ['set_cluster_name', 'x', '--formatter', 'erlang'],
      ['set_cluster_name', 'x', '--dry-run'],
      ['set_cluster_name'],
      ['set_cluster_name', 'a', 'b'],
    ].map((args) => ({args})),
  )
})

describe('side by side: ping', () => {
  compareOutcomes(
    broker,
    [
      ['ping'],
      ['ping', '-q'],
      ['ping', '-s'],
      ['ping', '-t', '7'],
      ['ping', '--dry-run'],
      ['ping', ...json],
      ['ping', '--formatter', 'erlang'],
      ['ping', '--formatter', 'table'],
      ['-n', broker.node, 'ping'],
      ['-n', 'nosuch@localhost', 'ping'],
      ['-n', 'nosuch@localhost', 'ping', '-q', '-t', '5'],
      ['-n', 'nosuch@localhost', 'ping', ...json],
      ['ping', 'extra'],
    ]
      .map((args): ParityCase => ({args}))
      .concat({
        args: ['-n', 'nosuch', 'ping'],
        differs: {
          reason: 'with a URL, the local host name is not appended to a node name',
          exitCode: 69,
          stdout: /^Will ping nosuch\. /,
          stderr: /^Error:\nFailed to connect and authenticate to nosuch in /,
        },
      }),
  )
  compareOutcomes(broker, [{tool: 'rabbitmq-diagnostics', args: ['ping']}])

  it('fails as rabbitmqctl does if nothing responds, and adds the reason', async () => {
    const actual = await runRmqctl(broker, ['ping', '-q'], {env: {RMQCTL_URL: 'http://127.0.0.1:1'}})
    expect(actual).toMatchObject({exitCode: 69, stdout: ''})
    expect(actual.stderr).toMatch(
      /^Error:\nFailed to connect and authenticate to http:\/\/127.0.0.1:1 in 60000 ms\n.*refused/,
    )
  })
})

describe('side by side: cluster_status', () => {
  /** Sets or clears both alarms at once. Changing the limits instead would take several checks. */
  const alarms = (description: 'set' | 'clear') => {
    const calls = ['disk', 'memory'].map((resource) => {
      const alarm = `{resource_limit,${resource},node()}`
      return `rabbit_alarm:${description}_alarm(${description === 'set' ? `{${alarm},[]}` : alarm})`
    })
    return broker.rabbitmqctl('eval', `${calls.join(',')}.`)
  }

  compareOutcomes(
    broker,
    [
      ['cluster_status'],
      ['cluster_status', '-q'],
      ['cluster_status', '-s'],
      ['cluster_status', '--formatter', 'table'],
      ['cluster_status', '--formatter', 'string'],
      ['cluster_status', ...json],
      ['cluster_status', '--dry-run'],
      ['cluster_status', '-t', '9', '-n', broker.node],
      ['cluster_status', 'extra'],
    ].map((args) => ({args, normalize: normalizeStderr, hasStringLists: true})),
  )

  it('prints the same Erlang terms, except for host names and options of the listeners', async () => {
    recordDifference('the API omits listener host names and some listener options')
    const args = ['-q', 'cluster_status', '--formatter', 'erlang']
    const [expected, actual] = await Promise.all([runRabbitmqctl(broker, args), runRmqctl(broker, args)])
    const parts = ({stdout}: CommandOutcome) =>
      stdout.replace(/\{listeners,[\s\S]*(?= \{versions,)/, '').replace(/\{versions,[\s\S]*\}\}\]\},/, '')
    expect(parts(actual)).toBe(parts(expected))
  })

  it('prints alarms', async () => {
    await alarms('set')
    await waitForBroker('raise its alarms', async () => {
      const {body} = await callApi(broker, 'GET', '/nodes')
      return body[0].disk_free_alarm && body[0].mem_alarm
    })
    try {
      const sorted = (text: string) => normalizeStderr(text).split('\n').sort().join('\n')
      const {stdout} = await compareOn(broker, {args: ['cluster_status'], normalize: sorted})
      expect(stdout).toContain(
        `\n\nFree disk space alarm on node ${broker.node}\nMemory alarm on node ${broker.node}\n\n`,
      )
    } finally {
      await alarms('clear')
      await expect
        .poll(async () => (await callApi(broker, 'GET', '/nodes')).body)
        .toMatchObject([{disk_free_alarm: false, mem_alarm: false}])
    }
  })

  it('fails as rabbitmqctl does for a node that does not exist', async () => {
    const args = ['-n', 'nosuch@localhost', 'cluster_status']
    const [expected, actual] = await Promise.all([runRabbitmqctl(broker, args), runRmqctl(broker, args)])
    const start = "Error: unable to perform an operation on node 'nosuch@localhost'"
    for (const {exitCode, stdout, stderr} of [expected, actual]) {
      expect({exitCode, stdout}).toEqual({exitCode: 69, stdout: ''})
      expect(stderr.startsWith(start)).toBe(true)
    }
  })

  it('needs the monitoring tag, unlike ping', async () => {
    for (const tags of ['monitoring', 'management']) {
      await callApi(broker, 'PUT', '/users/run_lesser', {password: 's3cret', tags})
      const env = {RMQCTL_USERNAME: 'run_lesser', RMQCTL_PASSWORD: 's3cret'}
      const {exitCode} = await runRmqctl(broker, ['cluster_status'], {env})
      expect(exitCode).toBe(tags === 'monitoring' ? 0 : 77)
      expect(await runRmqctl(broker, ['ping', '-q'], {env})).toMatchObject({exitCode: 0, stdout: 'Ping succeeded\n'})
    }
    await callApi(broker, 'DELETE', '/users/run_lesser')
  })
})

describe('side by side: queues that cannot be synchronised', () => {
  const vhost = 'run_v/ä'
  const path = `/vhosts/${encodeURIComponent(vhost)}`

  beforeAll(async () => {
    await callApi(broker, 'PUT', path, {})
    const grant = {configure: '.*', write: '.*', read: '.*'}
    await callApi(broker, 'PUT', `/permissions/${encodeURIComponent(vhost)}/guest`, grant)
    if (isOld) {
      const policy = {pattern: '^mirrored', definition: {'ha-mode': 'all', 'ha-sync-mode': 'manual'}}
      await callApi(broker, 'PUT', `/policies/${encodeURIComponent(vhost)}/ha`, policy)
    }
    const connection = await amqp.connect(`${broker.amqpUrl}/${encodeURIComponent(vhost)}`)
    const channel = await connection.createChannel()
    for (const type of ['classic', 'quorum', 'stream']) {
      await channel.assertQueue(type, {arguments: {'x-queue-type': type}})
    }
    await channel.assertQueue('mirrored "ä"')
    await connection.close()
    if (isOld) {
      await waitForBroker('show the mirrors of a new queue, once it has its statistics', async () => {
        const {body} = await callApi(broker, 'GET', `/queues/${encodeURIComponent(vhost)}/mirrored%20%22%C3%A4%22`)
        return body.slave_nodes !== undefined
      })
    }
  })
  afterAll(() => callApi(broker, 'DELETE', path))

  const commandLines = [
    ['sync_queue', '-p', vhost, 'nosuch'],
    ['sync_queue', '-p', 'nosuch', 'classic'],
    ['sync_queue', '-p', vhost, 'classic'],
    ['sync_queue', '-p', vhost, 'quorum', ...json],
    ['sync_queue', '-p', vhost, 'mirrored "ä"'],
    ['sync_queue', '-p', vhost, 'mirrored "ä"', ...json],
    ['sync_queue', '-q', '-p', vhost, 'quorum'],
    ['sync_queue', '-p', vhost, 'x', '--dry-run'],
    ['sync_queue'],
    ['cancel_sync_queue', '-p', vhost, 'nosuch'],
    ['cancel_sync_queue', '-p', vhost, 'classic'],
    ['cancel_sync_queue', '-p', vhost, 'classic', ...json],
    ['cancel_sync_queue', '-p', vhost, 'quorum'],
    ['cancel_sync_queue', '-p', vhost, 'mirrored "ä"'],
    ['cancel_sync_queue', '-s', '-p', vhost, 'mirrored "ä"', '--formatter', 'erlang'],
    ['cancel_sync_queue', 'a', 'b'],
  ]
  if (isOld)
    compareOutcomes(
      broker,
      commandLines.map((args) => ({args})),
    )

  for (const command of ['sync_queue', 'cancel_sync_queue']) {
    it.runIf(isOld)(`${command} reports that a stream has no mirrors`, async () => {
      const {exitCode, stderr} = await runRmqctl(broker, ['-q', command, '-p', vhost, 'stream'])
      expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: 'Error:\nstream_queue_not_supported\n'})
    })

    it.runIf(!isOld)(`${command} reports that the version has no mirrors`, async () => {
      for (const queue of ['classic', 'quorum', 'nosuch']) {
        const {exitCode, stderr} = await runRmqctl(broker, [command, '-p', vhost, queue])
        expect(exitCode).toBe(69)
        expect(stderr).toBe(
          `Error: RabbitMQ ${broker.version} cannot mirror classic queues (3.13 was the last version with mirroring): use quorum queues instead.\n`,
        )
      }
    })
  }
})
