import * as overview from '../../client/api/overview.ts'
import {type LeaderCounts, rebalance} from '../../client/api/queues/leaders.ts'
import {atom, type Row, TermMap} from '../../lib/erlang/term.ts'
import {supports} from '../../model/capabilities.ts'
import type {CommandNode} from '../connection/command_node.ts'
import type {ConnectedCommand} from '../connection/connected_command.ts'

const headings: Record<string, string> = {
  quorum: 'Number of quorum queues',
  classic: 'Number of replicated classic queues',
  stream: 'Number of streams',
}

/** Rebalances the leaders of a queue type, or of `all`, and prints how many each node has afterwards. */
export async function rebalanceAndPrint({client, printer, node}: ConnectedCommand & {node: CommandNode}, type: string) {
  if (!printer.isObjectFormat) return printer.printSummary(toLeaderRows(await rebalance(client, type)))
  const {rabbitmq_version: version} = await overview.get(client)
  const rows = toLeaderRows(await rebalance(client, type))
  // Before 4.3, rabbitmqctl prints each row as a list of pairs.
  const hasObjects = printer.isPlain || supports(version, 'cliLeaderObjects')
  await printer.printValue(await node.wrapResult(hasObjects ? rows.map((row) => new TermMap(row)) : rows))
}

function toLeaderRows(leaderCounts: readonly LeaderCounts[]): Row[] {
  const types = Object.keys(leaderCounts[0]?.counts ?? {}).filter(
    (type) => type !== 'stream' || leaderCounts.some(({counts}) => counts[type]),
  )
  return leaderCounts.map(({node, counts}) => [
    ['Node name', atom(node)],
    ...types.map((type) => [headings[type] ?? type, counts[type] ?? 0] as const),
  ])
}
