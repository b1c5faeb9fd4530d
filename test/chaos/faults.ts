import type {ChildProcess} from 'node:child_process'
import {setTimeout as sleep} from 'node:timers/promises'
import type {Broker} from '../helpers/broker/index.ts'
import {findRunningPid} from '../helpers/live/node_control.ts'
import {runCtl} from '../helpers/live/nodes.ts'
import {isolate} from './network.ts'
import type {FaultName, FaultPlan} from './plan.ts'
import type {Testbed} from './testbed.ts'

export interface Target {
  testbed: Testbed
  node: Broker
  variant: FaultPlan['variant']
  /** The process and the request in flight, for a fault during the operation. */
  rmqctl?: {child: ChildProcess; dropResponse?: () => void}
}

/** Causes a fault, and returns the function that ends it. It throws if it cannot, as for a node that is restarting. */
type Fault = (target: Target) => Promise<() => unknown>

function signalNode(node: Broker, signal: NodeJS.Signals): number {
  const pid = findRunningPid(node)
  if (!pid) throw new Error(`${node.node} is not running`)
  process.kill(pid, signal)
  return pid
}

/** A restart ends the fault too, and `rolling_restart` may get there first. */
function unlessRestarted(node: Broker, undo: () => Promise<unknown>): () => unknown {
  const pid = findRunningPid(node)
  const isSameProcess = () => findRunningPid(node) === pid
  return () => isSameProcess() && undo().catch((error) => isSameProcess() && Promise.reject(error))
}

/** The broker has handled most requests after this time. */
const handlingTimeMs = 100

export const faults: Record<FaultName, Fault> = {
  async stop_node({testbed, node, variant}) {
    if (variant === 0) {
      await runCtl(node, 'stop_app')
      return unlessRestarted(node, () => runCtl(node, 'start_app'))
    }
    if (!findRunningPid(node)) throw new Error(`${node.node} is not running`)
    await testbed.control.perform(node, 'stop')
    return () => testbed.control.perform(node, 'start')
  },

  async kill_node({testbed, node, variant}) {
    await sleep(variant * handlingTimeMs)
    signalNode(node, 'SIGKILL')
    while (findRunningPid(node)) await sleep(20)
    return () => testbed.control.perform(node, 'start')
  },

  async freeze_node({node}) {
    const pid = signalNode(node, 'SIGSTOP')
    return () => process.kill(pid, 'SIGCONT')
  },

  async drain_node({testbed, node}) {
    await testbed.control.perform(node, 'drain')
    return unlessRestarted(node, () => testbed.control.perform(node, 'revive'))
  },

  async partition({testbed: {nodes}, node}) {
    return isolate(
      nodes.indexOf(node),
      nodes.map(({tools}) => Number(tools.env.RABBITMQ_DIST_PORT)),
    )
  },

  async alarm({node, variant}) {
    const [command, tooStrict, normal] =
      variant === 0 ? ['set_vm_memory_high_watermark', '0.0001', '0.4'] : ['set_disk_free_limit', '900000GB', '1MB']
    await runCtl(node, command, tooStrict)
    return unlessRestarted(node, () => runCtl(node, command, normal))
  },

  async drop_response({rmqctl}) {
    if (!rmqctl?.dropResponse) throw new Error('rmqctl has sent no request')
    rmqctl.dropResponse()
    return () => {}
  },

  async kill_rmqctl({rmqctl, variant}) {
    await sleep(variant * handlingTimeMs)
    rmqctl?.child.kill('SIGKILL')
    return () => {}
  },
}

/** Whether a fault makes its node unreachable without closing its connections. */
export const isolatesNode = ({name}: FaultPlan) => name === 'freeze_node' || name === 'partition'

/** Whether a fault outlasts `net_ticktime`, so that the other nodes declare its node down. That takes up to 75 seconds. */
export const outlastsNetTick = (fault: FaultPlan) => fault.isLong && isolatesNode(fault)

/** Waits for as long as a fault lasts. Most end early when rmqctl has exited. */
export async function awaitDuration(fault: FaultPlan, exited: Promise<unknown>): Promise<void> {
  if (outlastsNetTick(fault)) await sleep(80_000)
  else await Promise.race([exited, sleep(fault.isLong ? 30_000 : 10_000, undefined, {ref: false})])
}
