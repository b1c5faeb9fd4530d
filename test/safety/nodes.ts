import {existsSync} from 'node:fs'

import {expect, vi} from 'vitest'
import type {Broker} from '../helpers/broker/index.js'
import {sendTo} from '../helpers/live/send.js'

/** How a node goes down: `rabbitmqctl stop_app`, `rabbitmqctl shutdown`, or a crash. */
export const outages = ['stop_app', 'shutdown', 'kill -9'] as const

export type Outage = (typeof outages)[number]

/** Options of `expect.poll` for what a busy cluster does eventually. */
export const eventually = {timeout: 120_000, interval: 250}

/** Runs rabbitmqctl on a node. It has to succeed. */
export async function ctl(node: Broker, ...args: string[]): Promise<string> {
  const {exitCode, stdout, stderr} = await node.rabbitmqctl(...args)
  if (exitCode !== 0) expect.fail(`rabbitmqctl ${args.join(' ')}: ${exitCode} ${stderr}`)
  return stdout
}

/** Finds the process id of a node. */
export const findPid = async (node: Broker): Promise<number> =>
  Number(await ctl(node, 'eval', 'list_to_integer(os:getpid()).'))

/** Takes a node down, and waits until `observer`, another node of its cluster, has noticed. */
export async function takeDown(node: Broker, outage: Outage, observer: Broker): Promise<void> {
  if (outage === 'kill -9') {
    const pid = await findPid(node)
    process.kill(pid, 'SIGKILL')
    await vi.waitUntil(() => !existsSync(`/proc/${pid}`), eventually)
  } else await ctl(node, outage)
  const nodes = () => sendTo(observer, 'GET', '/nodes?columns=name,running&disable_stats=true')
  // Unlike expect.poll, this works in hooks too.
  await vi.waitFor(async () => expect(await nodes()).toContainEqual({name: node.node, running: false}), eventually)
}
