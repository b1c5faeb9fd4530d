import {availableParallelism} from 'node:os'
import {defineConfig} from 'vitest/config'
import {type State, states} from './test/compatibility/states.ts'

import {findChosenInstallation} from './test/helpers/broker/locate.ts'
import {type BrokerVersion, matrixVersions} from './test/helpers/broker/versions.ts'
import {globalSetup, onBroker, reporters, withoutBroker} from './vitest.config.ts'

/** The suites, with the versions that each runs on. */
const suites: Record<string, readonly BrokerVersion[]> = {
  safety: matrixVersions,
  slow: ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  applications: ['3.13.7', '4.2.5', '4.3'],
  cluster: matrixVersions,
  integration: matrixVersions,
  parity: [...matrixVersions, '3.12.13', '4.1.3'],
  system: matrixVersions,
  scale: ['3.10.8', '3.13.7', '4.2.5', '4.3'],
}

/** The files that run on fewer versions than their suite, because their subject is the same on all or exists only on some. */
const onlyOn: Record<string, readonly BrokerVersion[]> = {
  'safety/access/creator_permissions': ['3.13.7', '4.2.5', '4.3'],
  'safety/access/hidden_links': ['3.13.7', '4.2.5', '4.3'],
  'safety/access/lockout': ['3.10.8', '4.2.5'],
  'safety/access/temporary_users': ['3.13.7', '4.2.5', '4.3'],
  'safety/access/users': ['3.10.8', '4.2.5', '4.3'],
  'safety/access/vhosts': ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  'safety/definitions/cluster_diffs': ['3.13.7', '4.2.5', '4.3'],
  'safety/definitions/dumps': ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  'safety/definitions/file_rules': ['3.13.7', '4.2.5', '4.3'],
  'safety/definitions/idle_queues': ['3.13.7', '4.2.5', '4.3'],
  'safety/definitions/indirect_losses': ['3.13.7', '4.2.5', '4.3'],
  'safety/definitions/needless_refusals': ['3.13.7', '4.2.5', '4.3'],
  'safety/definitions/null_arguments': ['3.13.7', '4.2.5', '4.3'],
  'safety/definitions/plan_properties': ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  'safety/definitions/policy_data_loss': ['3.13.7', '4.2.5', '4.3'],
  'safety/definitions/policy_ties': ['3.13.7', '4.2.5', '4.3'],
  'safety/definitions/provisioning': ['3.10.8', '4.2.5', '4.3'],
  'safety/definitions/provisioning_guide': ['4.2.5'],
  'safety/definitions/provisioning_properties.slow': ['4.2.5'],
  'safety/definitions/pruning': ['3.13.7', '4.2.5'],
  'safety/definitions/tenant_patterns': ['4.2.5', '4.3'],
  'safety/definitions/topic_bindings': ['3.10.8', '3.13.7', '4.2.5'],
  'safety/definitions/topic_permissions': ['3.13.7', '4.2.5', '4.3'],
  'safety/diagnostics/cluster.slow': ['3.10.8', '4.2.5', '4.3'],
  'safety/diagnostics/doctor': ['3.13.7', '4.2.5'],
  'safety/diagnostics/prefetch': ['3.13.7', '4.2.5', '4.3'],
  'safety/faults/degraded_cluster.slow': ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  'safety/faults/delayed_writes': ['4.2.5'],
  'safety/faults/faults.slow': ['4.2.5'],
  'safety/faults/interrupted_requests': ['4.2.5'],
  'safety/faults/lost_responses': ['4.2.5'],
  'safety/faults/rate_limits': ['3.13.7', '4.2.5'],
  'safety/messages/attempts': ['3.13.7', '4.2.5', '4.3'],
  'safety/messages/backups': ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  'safety/messages/delayed_retry': ['4.3'],
  'safety/messages/error_queues': ['3.10.8', '4.2.5'],
  'safety/messages/interrupted_requeues': ['3.13.7', '4.2.5', '4.3'],
  'safety/messages/lasting_exchanges': ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  'safety/messages/moved_messages': ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  'safety/messages/moves': ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  'safety/messages/paced_moves': ['3.13.7', '4.2.5', '4.3'],
  'safety/messages/removed_messages': ['4.2.5'],
  'safety/messages/requeues': ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  'safety/messages/temporary_shovels': ['3.13.7', '4.2.5', '4.3'],
  'safety/migrate/interrupted_migrations.slow': ['4.2.5'],
  'safety/migrate/migrate': ['3.10.8', '3.13.7', '4.0.5', '4.2.5'],
  'safety/migrate/migration_behaviour': ['3.13.7'],
  'safety/migrate/migration_tenants': ['4.2.5'],
  'safety/model/model_properties.slow': ['3.13.7', '4.2.5', '4.3'],
  'safety/model/routing_properties.slow': ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  'safety/reads/default_intervals': ['4.2.5'],
  'safety/reads/new_consumers': ['3.13.7', '4.2.5', '4.3'],
  'safety/reads/read_your_writes.slow': ['3.10.8', '3.13.7', '4.2.5', '4.3'],
  'safety/reads/started_node': ['3.13.7', '4.2.5'],
  'safety/reads/vanishing_objects.slow': ['3.13.7', '4.2.5'],
  'safety/reads/without_rates': ['3.10.8', '4.2.5'],
  'safety/replace/behaviour': ['3.13.7', '4.2.5', '4.3'],
  'safety/replace/failed_operations': ['3.13.7', '4.2.5'],
  'safety/replace/interrupted_conversions': ['4.3'],
  'safety/replace/lease.slow': ['3.10.8', '4.2.5', '4.3'],
  'safety/replace/named_conversions': ['3.13.7', '4.2.5', '4.3'],
  'safety/replace/replaced_quorum_queues': ['3.13.7', '4.2.5', '4.3'],
  'safety/replace/stale_replicas': ['3.10.8', '4.2.5', '4.3'],
  'safety/replace/stomp': ['4.3'],
  'safety/replace/untrusted_journals': ['3.10.8', '4.2.5', '4.3'],
  'safety/rolling_restart/rolling_restart.slow': ['4.2.5'],
  'safety/rolling_restart/upgrade': ['3.13.7'],
  'safety/sequences/sequences.slow': ['3.13.7', '4.2.5'],
  'safety/stored/leftovers': ['4.2.5'],
  'safety/topology/all_vhosts': ['3.13.7', '4.2.5', '4.3'],
  'safety/topology/exchanges': ['3.13.7', '4.2.5', '4.3'],
  'safety/topology/large_selections.slow': ['4.2.5'],
  'safety/topology/links': ['3.10.8', '4.2.5', '4.3'],
  'safety/topology/route_names': ['3.13.7', '4.3'],
  'safety/topology/selections': ['3.10.8', '4.2.5'],

  'cluster/access_cluster': ['3.13.7', '4.2.5'],
  'cluster/doctor': ['3.13.7'],
  'cluster/failover': ['3.10.8'],
  'cluster/fleet': ['4.3'],
  'cluster/migrate': ['4.2.5'],
  'cluster/mirrors': ['3.10.8', '3.13.7'],
  'cluster/new_replicas': ['3.13.7', '4.2.5', '4.3'],
  'cluster/paced_moves': ['3.13.7', '4.2.5'],
  'cluster/partitions': ['3.10.8', '3.13.7', '4.2.5'],
  'cluster/placement': ['3.13.7', '4.2.5'],
  'cluster/policy_ties': ['3.13.7', '4.2.5', '4.3'],
  'cluster/replicas': ['3.10.8', '4.0.5', '4.2.5', '4.3'],
  'cluster/rolling_restart/endpoints': ['4.2.5'],
  'cluster/rolling_restart/failures': ['4.2.5'],
  'cluster/rolling_restart/mnesia': ['3.13.7'],
  'cluster/rolling_restart/publishers': ['3.10.8'],
  'cluster/rolling_restart/refusals': ['4.2.5'],
  'cluster/clustering_guide': ['3.10.8', '4.0.5'],
  // These choose their versions themselves.
  'cluster/rolling_restart/upgrade_guide': ['3.13.7'],
  'cluster/upgrade/early_khepri': ['3.13.7'],
  'cluster/upgrade/flags_and_bindings': ['3.13.7'],
  'cluster/upgrade/ram_node': ['3.13.7'],
  'cluster/upgrade/single_node': ['3.13.7'],
  'cluster/upgrade/stomp': ['3.13.7'],
  'cluster/upgrade/three_nodes': ['3.13.7'],
  'cluster/upgrade/two_nodes': ['3.13.7'],
  // It needs a newer version in RMQCTL_TEST_RABBITMQ.
  'cluster/upgrade/latest': ['4.3'],

  'scale/conversion_round_trips': ['4.2.5'],
  'scale/definitions': ['3.13.7', '4.2.5'],
  'scale/migrate': ['4.2.5'],
  'scale/move_round_trips': ['4.2.5'],
  'scale/simulated': ['4.2.5'],

  'parity/encryption': [...matrixVersions, '3.12.13'],
  'parity/entrypoints': ['3.13.7', '4.2.5', '4.3'],
  'parity/flags': matrixVersions,
  'parity/names': ['3.10.8', '4.2.5', '4.3'],
  'parity/rabbitmqadmin_changes': matrixVersions,
  'parity/rabbitmqadmin_lists': matrixVersions,
  'parity/rabbitmqadmin_usage': matrixVersions,
  'parity/via': ['3.10.8', '4.2.5', '4.3'],
  // test/data/catalogue.json has the commands of these versions.
  'parity/node_commands': matrixVersions,
  'parity/usage_errors': matrixVersions,

  'system/access': ['3.10.8'],
  'system/ansible': ['3.10.8', '4.2.5'],
  'system/sudo': ['3.10.8'],
  'system/credentials': ['4.2.5'],
  'system/describe_queue': ['3.10.8', '4.2.5'],
  'system/gateway': ['4.2.5'],
  'system/harness': ['3.10.8'],
  'system/hidden_vhosts': ['3.13.7', '4.3'],
  'system/icinga': ['4.2.5'],
  'system/kubernetes': ['3.13.7', '4.2.5'],
  'system/man_pages': ['3.10.8'],
  'system/dns_timeout': ['3.10.8'],
  'system/narrow_terminal': ['3.10.8'],
  'system/nodejs_versions': ['3.10.8'],
  'system/persistent_process': ['3.10.8'],
  'system/packages': ['4.2.5'],
  'system/pager': ['3.10.8'],
  'system/pages': ['3.10.8'],
  'system/plugins': ['3.10.8', '4.0.5', '4.2.5', '4.3'],
  'system/powershell': ['4.2.5'],
  'system/progress': ['3.10.8'],
  'system/persistent_cli': ['3.10.8', '4.0.5', '4.2.5', '4.3'],
  'system/prompts': ['3.10.8'],
  'system/rabbitmqadmin_v2': ['4.3'],
  'system/reverse_proxies': ['3.10.8', '4.2.5', '4.3'],
  'system/shell': ['3.10.8'],
  'system/single_sign_on': ['3.13.7', '4.2.5', '4.3'],
  'system/ssh': ['4.2.5'],
  'system/stock_broker': ['3.13.7', '4.2.5', '4.3'],
  'system/system_ca': ['4.2.5'],
  'system/tab_completion': ['3.10.8'],
  'system/terminal_signals': ['3.10.8'],
  'system/tls_guide': ['4.2.5'],
  'system/top': ['3.10.8', '4.2.5'],
  'system/wasm_tiering': ['3.10.8'],
  'system/watch': ['3.10.8'],
  'system/windows': ['4.2.5'],
}

/** The version of `RMQCTL_TEST_RABBITMQ`, unless the matrix has it anyway. It runs what the newest of the matrix runs. */
const extraVersions = [findChosenInstallation()?.version ?? []]
  .flat()
  .filter((version) => !Object.values(suites).flat().includes(version))

const excludedOn = (version: BrokerVersion) =>
  Object.entries(onlyOn)
    .filter(([, only]) => !only.includes(extraVersions.includes(version) ? String(matrixVersions.at(-1)) : version))
    .map(([file]) => `test/${file}.test.ts`)

/** The suite `slow` has the safety tests that do not fit into .ci/run. */
const slowFiles = 'test/safety/**/*.slow.test.ts'

const project = (suite: string, version: BrokerVersion) => ({
  test: {
    ...onBroker,
    name: `${version} ${suite}`,
    include: [suite === 'slow' ? slowFiles : `test/${suite}/**/*.test.ts`],
    exclude: [...excludedOn(version), ...(suite === 'safety' ? [slowFiles] : [])],
    // Applications mostly wait for their delays.
    ...(suite === 'applications' && {maxConcurrency: 9}),
    // Stale counts are the hazard that the safety tests are about, and applications meet them in production.
    provide: {version, hasDefaultIntervals: ['safety', 'slow', 'applications'].includes(suite)},
  },
})

export const suiteProjects = Object.entries(suites).flatMap(([suite, on]) =>
  [...on, ...extraVersions].map((version) => project(suite, version)),
)

/** Each state of test/compatibility/ has a project, so that they run in parallel. */
const stateProject = (state: State) => ({
  test: {
    ...onBroker,
    name: `${state.version} ${state.name}`,
    include: [
      'test/compatibility/commands.test.ts',
      ...(state.isStock ? ['test/compatibility/protocols.test.ts'] : []),
      ...(/^3\.[689]\./.test(state.version) ? ['test/compatibility/migrate.test.ts'] : []),
    ],
    provide: {version: state.version, hasDefaultIntervals: true, state},
  },
})

/** The tests that need real processes but no broker, and are too slow for `npm test`. */
const processesProject = {test: {...withoutBroker, name: 'processes', include: ['test/processes/**/*.test.ts']}}

/** The projects of `npm run test:matrix`, such as `4.2.5 safety`. */
export default defineConfig({
  test: {
    // Each worker runs brokers of its own, and mostly waits for their statistics.
    maxWorkers: availableParallelism() + 1,
    reporters: [...reporters, './test/helpers/results_reporter.ts'],
    silent: 'passed-only',
    globalSetup,
    projects: [...suiteProjects, ...states.map(stateProject), processesProject],
  },
})
