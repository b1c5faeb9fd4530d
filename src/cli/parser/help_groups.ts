/** The pages `rmqctl help GROUP`, with the headings of the full list that each covers. `other` has the remaining ones. */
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

/** What `rmqctl help` accepts besides commands and topics. */
export const helpPages = [...commandGroups.map(([name]) => name), 'commands', 'options']
