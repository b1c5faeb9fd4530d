// @versions 3.13.7
// It runs once, and chooses the versions of its brokers itself.

import {execFile} from 'node:child_process'
import {symlinkSync, writeFileSync} from 'node:fs'
import {delimiter, join} from 'node:path'

import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {type Broker, type Cluster, startCluster} from '../../helpers/broker/index.ts'
import {matchesVersion} from '../../helpers/broker/versions.ts'
import {NodeControl} from '../../helpers/live/node_control.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {Workload} from '../../helpers/live/workload.ts'
import {parseCodeBlocks, readSection} from '../../helpers/pages.ts'
import {program} from '../../helpers/paths.ts'

const [upgradeScript = '', exports = '', ...steps] = parseCodeBlocks(
  readSection('docs/guides/clusters.md', 'Upgrade a cluster'),
)
  .filter(({language}) => language === 'bash')
  .map(({text}) => text)

const vhost = 'orders'
const user = {username: 'shop', password: 's3cret'}
const backlogSize = 5000

/** `manual` has no consumer, so any restart with an unsynchronised mirror loses its backlog. */
const queues = {
  mirrored: {type: 'classic', isDirect: false},
  'mirrored-direct': {type: 'classic', isDirect: true},
  manual: {type: 'classic', isDirect: false},
  quorum: {type: 'quorum', isDirect: false},
  'quorum-direct': {type: 'quorum', isDirect: true},
  stream: {type: 'stream', isDirect: false},
}

const policies = {
  '^mirrored': {'ha-mode': 'exactly', 'ha-params': 2, 'ha-sync-mode': 'automatic'},
  '^manual': {'ha-mode': 'all', 'ha-sync-mode': 'manual', 'ha-promote-on-shutdown': 'always'},
}

// The tests are the steps of one upgrade, so each needs those before it.
describe('the commands of the upgrade guide, on three nodes under load', {timeout: 1_200_000}, () => {
  let cluster: Cluster
  let control: NodeControl
  let mq1: Broker
  const workloads = new Map<string, Workload>()

  beforeAll(async () => {
    cluster = await startCluster({size: 3, version: '3.12.13', hasDefaultIntervals: true, hasHostNames: true})
    control = await NodeControl.start(cluster)
    mq1 = cluster.nodes[0]
    symlinkSync(program, join(control.bin, 'rmqctl'))
    writeFileSync(join(control.bin, 'upgrade-node'), upgradeScript, {mode: 0o755})
    writeFileSync(join(control.bin, '.mq-password'), 'hunter2', {mode: 0o600})
    await sendRequest(mq1, 'PUT', '/users/alice', {password: 'hunter2', tags: 'administrator'})
    await sendRequest(mq1, 'PUT', `/users/${user.username}`, {password: user.password, tags: ''})
    await sendRequest(mq1, 'PUT', '/permissions/%2F/alice', {configure: '.*', write: '.*', read: '.*'})
    await createVhost(mq1, vhost, ['guest', 'alice', user.username])
    await sendRequest(mq1, 'PUT', `/exchanges/${vhost}/events`, {type: 'direct', durable: true})
    for (const [index, [queue, {type, isDirect}]] of Object.entries(queues).entries()) {
      const nodes = [...cluster.nodes.slice(index % 3), ...cluster.nodes.slice(0, index % 3)] as Cluster['nodes']
      const definition = {durable: true, arguments: type === 'classic' ? {} : {'x-queue-type': type}}
      await sendRequest(nodes[0], 'PUT', `/queues/${vhost}/${queue}`, definition)
      await sendRequest(nodes[0], 'POST', `/bindings/${vhost}/e/events/q/${queue}`, {routing_key: queue})
      const route = isDirect ? {} : {route: {exchange: 'events', routingKey: queue}}
      workloads.set(queue, new Workload({nodes, vhost, queue, user, isStream: type === 'stream', ...route}))
    }
    // The mirrors that are added afterwards lack these messages.
    await workloads.get('manual')?.fill(backlogSize)
    for (const [pattern, definition] of Object.entries(policies))
      await sendRequest(mq1, 'PUT', `/policies/${vhost}/ha-${pattern.slice(1)}`, {pattern, definition})
    for (const [queue, workload] of workloads) await (queue === 'manual' ? workload.startPublisher() : workload.start())
  })

  afterAll(async () => {
    await Promise.all([...workloads.values()].map((workload) => workload.stop()))
    await control?.close()
    await cluster?.stop()
  })

  /** Runs a block of the page in a shell. Only the URLs are replaced. */
  async function runStep(lines = ''): Promise<void> {
    const script = (exports + lines).replaceAll(/http:\/\/mq(\d):15672/g, (_, n) => cluster.nodes[n - 1]?.url ?? '')
    const options = {cwd: control.bin, env: {PATH: `${control.bin}${delimiter}${process.env.PATH}`, HOME: control.bin}}
    await control.reset()
    const {error, output} = await new Promise<{error: Error | null; output: string}>((resolve) =>
      execFile('bash', ['-e', '-c', `exec 2>&1\n${script}`], options, (error, output) => resolve({error, output})),
    )
    expect(error, output).toBeNull()
    await expectConfirms()
  }

  async function expectConfirms(): Promise<void> {
    for (const [queue, {confirmed}] of workloads) {
      const count = confirmed.size
      await expect.poll(() => confirmed.size, {message: queue}).toBeGreaterThan(count)
    }
  }

  async function expectUpgradedTo(version: string): Promise<void> {
    const actions = ['drain', 'stop', 'install', 'start']
    expect(control.calls).toEqual(cluster.nodes.flatMap(({node}) => actions.map((action) => ({action, node}))))
    for (const node of cluster.nodes) {
      const {rabbitmq_version: running} = await sendRequest(node, 'GET', '/overview')
      expect(running).toSatisfy(() => matchesVersion(version, running))
    }
    const flags: {state: string; stability: string}[] = await sendRequest(mq1, 'GET', '/feature-flags')
    expect(flags.filter(({state, stability}) => state !== 'enabled' && stability !== 'experimental')).toEqual([])
  }

  it('has four steps', () => expect(steps).toHaveLength(4))

  it('upgrades 3.12.13 to 3.13.7', async () => {
    await runStep(steps[0])
    await expectUpgradedTo('3.13.7')
  })

  it('converts the mirrored queues', async () => {
    await runStep(steps[1])
    const converted: {name: string; type: string}[] = await sendRequest(mq1, 'GET', `/queues/${vhost}`)
    expect(Object.fromEntries(converted.map(({name, type}) => [name, type]))).toEqual(
      Object.fromEntries(Object.keys(queues).map((name) => [name, name === 'stream' ? 'stream' : 'quorum'])),
    )
  })

  it('upgrades 3.13.7 to 4.2.5', async () => {
    await runStep(steps[2])
    await expectUpgradedTo('4.2.5')
  })

  it('upgrades 4.2.5 to 4.3', async () => {
    await runStep(steps[3])
    await expectUpgradedTo('4.3')
  })

  it('has lost no confirmed message, and left nothing behind', async () => {
    const reports = await Promise.all([...workloads.values()].map((workload) => workload.finish()))
    expect(reports.flatMap(({missing}) => missing)).toEqual([])
    expect(JSON.stringify(await sendRequest(mq1, 'GET', '/definitions'))).not.toContain('"name":"rmqctl-')
  })
})
