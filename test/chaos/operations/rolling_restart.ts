import {findRunningPid} from '../../helpers/live/node_control.ts'
import type {Round} from '../round.ts'

/** A fault strikes at one of this many requests after the start of the run, or after the start of a restart. */
const requestsPerNode = 60

/** Restarts all nodes, with or without draining them. */
export async function rollingRestart(round: Round): Promise<void> {
  const {testbed, plan} = round
  const {control, nodes} = testbed
  const definitions = round.defineTopology()
  await round.deploy(definitions)
  await round.startClients()

  const initialPids = nodes.map(findRunningPid)
  const listRemaining = () => nodes.filter((node, index) => findRunningPid(node) === initialPids[index])
  const countRestarts = () => control.calls.filter(({action}) => action === 'restart').length
  // rmqctl polls while it waits, so the total number of its requests depends on timing.
  const position = Math.floor(plan.fault.position * nodes.length * requestsPerNode)
  let remaining = position % requestsPerNode
  const viaArgs = plan.variant % 2 === 0 ? [] : ['--via', control.viaTemplate]

  await round.runUnderFault({
    args: await round.withUrls(
      'rolling_restart',
      '--exec',
      control.restartTemplate,
      ...viaArgs,
      '--timeout',
      '150',
      '--yes',
    ),
    isTrigger: () => countRestarts() >= Math.floor(position / requestsPerNode) && remaining-- === 0,
    checkDone: async () => [
      ...listRemaining().map(({node}) => `${node} was not restarted`),
      ...(await testbed.listDrainedNodes()).map((node) => `${node} is drained`),
      ...(await round.checkDefinitions(definitions)),
      ...(await round.checkLeftovers()),
    ],
    checkUnchanged: async () => control.calls.map(({action, node}) => `${action} of ${node}`),
    startsOver: true,
  })
}
