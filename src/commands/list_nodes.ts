import {columnArgs, ListCommand} from '../cli/base/list.ts'
import * as nodeSummaries from '../client/api/nodes/summaries.ts'
import {type Columns, displayAs, fields, fromAtoms, fromJson, mayBeUnknown, reshapedFields} from '../output/columns.ts'

type Node = nodeSummaries.NodeSummary

// An empty cell would look like a node without alarms.
const columns = {
  ...reshapedFields<Node>((value) => fromJson(value ?? 'unknown'))('name', 'version', 'state', 'maintenance'),
  ...reshapedFields<Node>((value) => fromAtoms(value ?? 'unknown'))('alarms'),
  ...displayAs('duration', fields<Node>()('uptime')),
} satisfies Columns<Node>

export default class ListNodes extends ListCommand<typeof ListNodes, Node> {
  static override isExtension = true
  static override summary = 'List the nodes of the cluster with their version, state and alarms'
  static override description =
    'List the nodes of the cluster with their version, state, maintenance mode, resource alarms and uptime in seconds. Unavailable values are shown as unknown, except uptime, which is left empty'
  static override usage = 'list_nodes [--no-table-headers] [<column> ...]'
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --where state=down name',
  ]
  static override section = 'Cluster'
  static override guides = ['clustering']
  static override access = 'the monitoring tag'
  static override args = columnArgs
  static override columns = mayBeUnknown<string, Node>(columns, ({requiredFields: [field]}) => ({
    requiredFields: [],
    explain(node) {
      if (node[field as keyof Node] !== undefined) return undefined
      return node.state === 'down' ? 'is down' : 'does not report it'
    },
  }))

  protected readonly listing = {subject: 'nodes'}

  protected override items() {
    return nodeSummaries.list(this.client)
  }
}
