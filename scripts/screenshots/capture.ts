import {appendFileSync, mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'

import {callApi} from '../../test/helpers/broker/api.ts'
import type {Broker} from '../../test/helpers/broker/index.ts'
import {createSimulatedHosts} from '../../test/helpers/broker/simulated_hosts.ts'
import {Terminal} from '../../test/helpers/terminal.ts'
import {renderSvg} from './svg.ts'
import {startTraffic} from './traffic.ts'

const imageDirectory = join(import.meta.dirname, '../../docs/images')

const screenshots = [
  {
    name: 'list_queues',
    title: 'rmqctl list_queues on a terminal: the longest queues of a cluster',
    commandLine: 'list_queues --all-vhosts --sort messages --reverse vhost name type messages consumers memory state',
    size: {columns: 112, rows: 24},
    donePattern: /\n\$$/,
  },
  {
    name: 'top',
    title: 'rmqctl top: totals, rates, nodes and the longest queues, with their messages in the last five minutes',
    commandLine: 'top',
    size: {columns: 112, rows: 19},
    donePattern: /q quit/,
  },
]

/** Test brokers retain one minute of samples, but `top` shows five. */
const retentionConfig = ['global', 'basic', 'detailed'].map(
  (kind) => `management.sample_retention_policies.${kind}.hour = 5`,
)

/** Starts the nodes, which discover each other through their configuration. */
async function startCluster(nodes: Broker[]) {
  const members = nodes.map(({node}, index) => `cluster_formation.classic_config.nodes.${index + 1} = ${node}`)
  const config = ['cluster_formation.peer_discovery_backend = classic_config', ...members, ...retentionConfig]
  for (const {directory, node} of nodes) {
    const hostDirectory = join(directory, node.replace(/.*@/, ''))
    appendFileSync(join(hostDirectory, 'rabbitmq.conf'), `${config.join('\n')}\n`)
    writeFileSync(join(hostDirectory, 'start'), '')
  }
  const seesAllNodes = async (broker: Broker) => {
    const {body} = await callApi(broker, 'GET', '/nodes').catch(() => ({body: []}))
    return Array.isArray(body) && body.filter(({running}) => running).length === nodes.length
  }
  for (const broker of nodes) while (!(await seesAllNodes(broker))) await sleep(500)
}

/** Types a command into a shell and renders the screen as an SVG file. */
async function captureScreen(
  {name, title, commandLine, size, donePattern}: (typeof screenshots)[number],
  env: Record<string, string>,
) {
  const terminal = await Terminal.open(['bash', '--norc', '--noprofile'], {env, ...size})
  try {
    await terminal.waitFor(/\$/)
    await terminal.type(`rmqctl ${commandLine}`)
    await terminal.press('Enter')
    await terminal.waitFor(donePattern)
    const screen = await terminal.screen('-e')
    // The shell's next prompt is not part of the screenshot.
    writeFileSync(join(imageDirectory, `${name}.svg`), renderSvg(screen.replace(/\n.*\$$/, ''), title))
    console.log(`docs/images/${name}.svg`)
  } finally {
    await terminal.close()
  }
}

export async function takeScreenshots() {
  const {nodes, bin, workDirectory, stop} = await createSimulatedHosts('4.3', 3)
  mkdirSync(imageDirectory, {recursive: true})
  try {
    console.log('Starting a cluster of three nodes …')
    await startCluster(nodes)
    const [firstNode] = nodes as [Broker]
    await callApi(firstNode, 'PUT', '/cluster-name', {name: 'production'})
    console.log('Sending messages for five minutes …')
    await startTraffic(nodes, 310)
    const env = {PATH: `${bin}:${process.env.PATH}`, HOME: workDirectory, PS1: '$ ', RMQCTL_URL: firstNode.url}
    for (const screenshot of screenshots) await captureScreen(screenshot, env)
  } finally {
    await stop()
  }
  process.exit()
}
