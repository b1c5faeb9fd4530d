import type {Command} from './manifest.ts'

/** The pages of `rmqctl help GROUP`, each with a pattern for the headings that it shows. */
export const commandGroups: [name: string, summary: string, headings: RegExp][] = [
  ['topology', 'Queues, exchanges and bindings', /^(Queues|Exchanges)/],
  ['messages', 'Messages, shovels and federation', /^(Messages|Shovel|Federation)/],
  ['definitions', 'Export, compare and apply definitions', /^Definitions/],
  ['monitoring', 'Clients, status and health checks', /^Monitoring/],
  ['users', 'Users, permissions and virtual hosts', /^(Users|Access Control|Virtual hosts)/],
  ['policies', 'Policies and runtime parameters', /^(Policies|Parameters)/],
  ['cluster', 'Nodes, restarts and feature flags', /^(Cluster|Nodes|Replication|Upgrade|Feature flags)/],
  ['other', 'Login, batches, API requests, other protocols and more', /^/],
]

/** The pages of `rmqctl help` that list commands or options. */
export const helpPages = [...commandGroups.map(([name]) => name), 'commands', 'options']

const viaOnlyGroup = "Require --via, which runs the node's CLI tools"

/** These headings come first. The others follow by name, then `lastGroups`. */
const firstGroups = [
  ...['Queues', 'Messages', 'Exchanges and bindings', 'Definitions', 'Monitoring, observability and health checks'],
  ...['Users', 'Access Control', 'Virtual hosts', 'Policies', 'Parameters', 'Cluster', 'Nodes', 'Replication'],
  ...['Operations', 'Feature flags', 'Configuration and Environment', 'Help'],
]
const lastGroups = ['Other', 'Topics', viaOnlyGroup, 'Deprecated']

/** The headings of commands that rmqctl's help lists elsewhere than rabbitmqctl's. */
const groupOverrides: Record<string, string> = {
  list_queues: 'Queues',
  list_exchanges: 'Exchanges and bindings',
  list_bindings: 'Exchanges and bindings',
}

type Listed = Pick<Command, 'name' | 'entry'>

/** Returns the heading for a command's subject, such as `Queues`, even if the command needs --via. */
export const sectionOf = ({name, entry}: Listed): string => groupOverrides[name] ?? entry.section

/** The heading under which the help and the manual list a command. */
export const groupOf = (command: Listed): string =>
  command.entry.viaReason && command.entry.section !== 'Deprecated' ? viaOnlyGroup : sectionOf(command)

const rank = (heading: string): number =>
  firstGroups.includes(heading) ? firstGroups.indexOf(heading) : firstGroups.length + 1 + lastGroups.indexOf(heading)

/** Orders headings, with rarely needed ones last. */
export const compareHeadings = (a: string, b: string): number => rank(a) - rank(b) || (a < b ? -1 : 1)
