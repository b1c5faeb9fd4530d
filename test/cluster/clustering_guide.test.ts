// @versions 3.10.8 4.0.5

import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {setTimeout as sleep} from 'node:timers/promises'

import amqp from 'amqplib'
import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import type {Broker, CommandOutcome} from '../helpers/broker/index.ts'
import {createSimulatedHosts, type SimulatedHosts} from '../helpers/broker/simulated_hosts.ts'
import {toOutputPattern} from '../helpers/live/guide_runner.ts'
import {readGuideLines} from './guide.ts'
import {ClusterModel, type ClusterView} from './model.ts'

const version = inject('version')
const limitMs = 120_000

let all: SimulatedHosts
let model: ClusterModel
let env: NodeJS.ProcessEnv
beforeAll(async () => {
  all = await createSimulatedHosts(version, 3)
  model = new ClusterModel(all.nodes.map(({node}) => node))
  env = {PATH: `${all.bin}:${process.env.PATH}`, XDG_CONFIG_HOME: '/nonexistent'}
})
afterAll(() => all?.stop())

/** Replaces the names in the guide by those on this machine. */
const translated = (line: string) =>
  line
    .replaceAll(/rabbit@mq(\d)/g, 'rabbit$1@mq$1')
    .replaceAll(/http:\/\/mq(\d):15672/g, (_, i) => all.nodes[Number(i) - 1]?.url ?? '')

async function shell(line: string): Promise<CommandOutcome> {
  const child = spawn('sh', ['-c', line], {env, cwd: all.workDirectory, stdio: ['ignore', 'pipe', 'pipe']})
  const outcome = {stdout: '', stderr: ''}
  child.stdout.setEncoding('utf8').on('data', (text) => {
    outcome.stdout += text
  })
  child.stderr.setEncoding('utf8').on('data', (text) => {
    outcome.stderr += text
  })
  const [exitCode] = await once(child, 'close')
  return {...outcome, exitCode}
}

/** Repeats a check that may take a while to pass, and reports its last failure. */
async function eventually(check: () => Promise<void>): Promise<void> {
  const deadline = Date.now() + limitMs
  for (;;) {
    try {
      return await check()
    } catch (error) {
      if (Date.now() > deadline) throw error
      await sleep(500)
    }
  }
}

const broker = (name: string) => all.nodes.find(({node}) => node === name) as Broker

/** Reads the cluster from rabbitmqctl's `cluster_status`. */
async function fetchClusterView(node: string): Promise<ClusterView> {
  const {stdout, stderr} = await broker(node).rabbitmqctl('cluster_status', '--formatter', 'json')
  if (!stdout.startsWith('{')) throw new Error(stderr)
  const {disk_nodes, ram_nodes, running_nodes} = JSON.parse(stdout)
  return {disc: disk_nodes.toSorted(), ram: ram_nodes.toSorted(), running: running_nodes.toSorted()}
}

async function publish(queue: string, options: object) {
  const connection = await amqp.connect(all.nodes[0]?.amqpUrl ?? '')
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue(queue, options)
  for (let i = 0; i < 1000; i++) channel.sendToQueue(queue, Buffer.alloc(100), {persistent: true})
  await channel.waitForConfirms()
  await connection.close()
}

const quorum = {arguments: {'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 1}}

/** Applications do this after a line of the guide, the first time that it comes. */
const meanwhile: Record<string, () => Promise<void>> = {
  'rmqctl set_policy ha-all ".*" \'{"ha-mode":"all","ha-sync-mode":"manual"}\'': () => publish('invoices', {}),
  ...(version.startsWith('4') && {'rmqctl set_cluster_name orders': () => publish('invoices', quorum)}),
}

const names = (...numbers: number[]) => numbers.map((i) => `rabbit${i}@mq${i}`).join(', ')

/** What a line prints. If a line comes several times, there is one pattern for each. */
const prints: Record<string, RegExp[]> = {
  'rmqctl list_queues name slave_nodes synchronised_slave_nodes': [
    new RegExp(`^invoices\t\\[.*rabbit.*, .*\\]\t\\[${names(3)}\\]$`, 'm'),
    new RegExp(`^invoices\t\\[.*\\]\t\\[(${names(2, 3)}|${names(3, 2)})\\]$`, 'm'),
  ],
  'rmqctl -n rabbit@mq1 rotate_logs': [/^$/],
  'rmqctl -n rabbit@mq1 environment': [/mnesia/],
  'rmqctl -n rabbit@mq1 plugins enable rabbitmq_top': [/rabbitmq_top[\s\S]*(started|set)/],
  'rmqctl queues quorum_status invoices': [new RegExp(names(3))],
  'rmqctl -n rabbit@mq1 cluster_status': [/rabbit2@mq2, status: (?!not )\w+/],
}

describe(`the guide for ${version}`, () => {
  const lines = readGuideLines(version)
  const met = new Map<string, number>()

  it('has command lines', () => expect(lines.length).toBeGreaterThan(30))

  for (const {text, exitCode, output} of lines) {
    it(text, {timeout: 2 * limitMs}, async () => {
      const [, name, value] = /^export (\w+)='?([^']*)'?$/.exec(translated(text)) ?? []
      if (name) {
        env[name] = value
        return
      }
      const line = translated(text)
      const times = met.get(text) ?? 0
      met.set(text, times + 1)
      const expected = output ? toOutputPattern(translated(output)) : prints[text]?.[times]
      const run = async () => {
        const outcome = await shell(line)
        expect(outcome, outcome.stderr).toMatchObject({
          exitCode,
          ...(expected && {stdout: expect.stringMatching(expected)}),
        })
      }
      // Commands that only read can be repeated, because statistics are some seconds old.
      await (/list_queues|list_nodes|cluster_status|quorum_status/.test(line) ? eventually(run) : run())
      model.apply(line)
      const view = model.getExpectedView()
      if (view) await eventually(async () => expect(await fetchClusterView(view[0])).toEqual(view[1]))
      if (times === 0) await meanwhile[text]?.()
    })
  }
})
