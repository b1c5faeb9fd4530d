import {existsSync} from 'node:fs'

import {expect, vi} from 'vitest'
import type {Broker} from '../broker/index.ts'
import {sendRequest} from './requests.ts'

/** How a node goes down: `rabbitmqctl stop_app`, `rabbitmqctl shutdown`, or a crash. */
export const outages = ['stop_app', 'shutdown', 'kill -9'] as const

export type Outage = (typeof outages)[number]

/** Polling options for conditions that a busy cluster reaches eventually. */
export const clusterPollOptions = {timeout: 120_000, interval: 250}

/**
 * Runs rabbitmqctl on a node and returns its stdout. The command must succeed. Each call starts an Erlang runtime, which
 * takes two processor seconds; `evalErlang` reuses one.
 */
export async function runCtl(node: Broker, ...args: string[]): Promise<string> {
  const {exitCode, stdout, stderr} = await node.rabbitmqctl(...args)
  if (exitCode !== 0) throw new Error(`rabbitmqctl ${args.join(' ')}: ${exitCode} ${stderr}`)
  return stdout
}

/** Returns the OS process ID of a node. */
export const findPid = async (node: Broker): Promise<number> =>
  Number(await runCtl(node, 'eval', 'list_to_integer(os:getpid()).'))

/** Kills a node with SIGKILL, and waits until its process is gone. */
export async function killNode(node: Broker): Promise<void> {
  const pid = await findPid(node)
  process.kill(pid, 'SIGKILL')
  await vi.waitUntil(() => !existsSync(`/proc/${pid}`), clusterPollOptions)
}

/** Takes a node down, and waits until `observer`, another node of its cluster, has noticed. */
export async function takeDown(node: Broker, outage: Outage, observer: Broker): Promise<void> {
  if (outage === 'kill -9') await killNode(node)
  else await runCtl(node, outage)
  await waitForNode(observer, {name: node.node, running: false})
}

/** Waits until `observer` lists another node of its cluster in this state. */
export async function waitForNode(observer: Broker, state: {name: string; running: boolean}): Promise<void> {
  const listNodes = () => sendRequest(observer, 'GET', '/nodes?columns=name,running&disable_stats=true')
  // Unlike expect.poll, this works in hooks too.
  await vi.waitFor(async () => expect(await listNodes()).toContainEqual(state), clusterPollOptions)
}

/** Cures a node whose shovel supervisor has crashed, as the error of rmqctl advises. */
export async function restartShovelPlugins(node: Broker): Promise<void> {
  for (const action of ['disable', 'enable'])
    await node.tool('rabbitmq-plugins', [action, 'rabbitmq_shovel', 'rabbitmq_shovel_management'])
}
