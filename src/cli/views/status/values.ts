import {totalmem} from 'node:os'
import {listApplications} from '../../../client/api/nodes/environment.ts'
import {toAlarms} from '../../../client/api/nodes/index.ts'
import type {NodeDetails, NodeStatus} from '../../../client/api/nodes/status.ts'
import {compareBytes} from '../../../lib/byte_order.ts'
import {getProplistValue, parseTerm, termToString} from '../../../lib/erlang/parse.ts'
import type {Term} from '../../../lib/erlang/term.ts'
import {statisticsDisabledReason} from '../../../lib/errors.ts'
import {supports} from '../../../model/capabilities.ts'
import {isCoreApplication} from '../../../model/erlang_applications.ts'
import {findCurrentWatermark} from '../../../model/memory_watermark.ts'
import {sortListeners} from '../listeners.ts'

/** RabbitMQ subtracts this from the system's limit: if that is 20000, `rabbitmqctl status` prints 19903. */
const reservedFileDescriptors = 97

export type StatusValues = ReturnType<typeof toStatusValues>

/** Derives the values that all output formats of `status` share. */
export function toStatusValues({node, overview, environment, connections, vhosts}: NodeStatus) {
  const {product_name, product_version, rabbitmq_version} = overview
  const applications = node.applications ?? []
  // The overview has some fields only for the serving node.
  const ownOverview = overview.node === node.name ? overview : undefined
  const version = ownOverview ? rabbitmq_version : (applications.find(({name}) => name === 'rabbit')?.version ?? '')
  const isDistribution = product_name !== 'RabbitMQ' || product_version !== rabbitmq_version
  const showsSockets = supports(rabbitmq_version, 'cliSockets')
  const settings = environment === undefined ? [] : parseTerm(environment)
  const raftDirectory = termToString(getProplistValue(settings, 'ra', 'data_dir'))
  const applicationNames = listApplications(environment) ?? node.applications?.map(({name}) => name)
  return {
    node,
    overview,
    version,
    hasNodeTags: supports(rabbitmq_version, 'cliNodeTags'),
    hasSupportLink: supports(rabbitmq_version, 'cliSupportLink'),
    showsSockets,
    erlangVersion: ownOverview?.erlang_full_version,
    cryptoLibrary: ownOverview?.crypto_lib_version,
    tags: ownOverview?.node_tags,
    /** The product name and version of a rebranded build, such as Tanzu RabbitMQ; `undefined` for plain RabbitMQ. */
    product: isDistribution ? {name: product_name, version: product_version} : undefined,
    pluginsFile: termToString(getProplistValue(settings, 'rabbit', 'enabled_plugins_file')),
    watermark: findWatermark(settings, node),
    raftDirectory: raftDirectory && `${raftDirectory}/${node.name}`,
    uptime: node.uptime === undefined ? undefined : Math.trunc(node.uptime / 1000),
    /**
     * Before 3.11.19 and 3.12.1 the API does not report this. It is then known only for the serving node, because
     * maintenance mode would have closed its HTTP listener.
     */
    isUnderMaintenance: node.being_drained ?? (ownOverview ? false : undefined),
    plugins: applicationNames?.filter((name) => !isCoreApplication(name, version)).sort(compareBytes),
    alarms: toAlarms(node),
    listeners:
      overview.listeners && sortListeners(overview.listeners.filter((listener) => listener.node === node.name)),
    totals: {virtual_host_count: vhosts, connection_count: connections, queue_count: overview.object_totals?.queues},
    fileDescriptors: getFileDescriptors(node, showsSockets),
    /** Whether the output includes file descriptors, as that of `rabbitmqctl status` does up to 4.2. */
    showsFileDescriptors: supports(rabbitmq_version, 'cliFileDescriptors'),
  }
}

function findWatermark(settings: Term, {mem_limit: limit}: NodeDetails) {
  const watermark = getProplistValue(settings, 'rabbit', 'vm_memory_high_watermark')
  const totalOverride = getProplistValue(settings, 'rabbit', 'total_memory_available_override_value')
  return typeof limit === 'number' ? findCurrentWatermark({watermark, totalOverride}, limit, totalmem()) : undefined
}

/** `total_used` stays unknown: the API reports the operating system's count, but rabbitmqctl RabbitMQ's own. */
function getFileDescriptors({fd_total, sockets_total, sockets_used}: NodeDetails, showsSockets: boolean) {
  const limit = fd_total === undefined ? undefined : fd_total - reservedFileDescriptors
  const matchesSocketLimit = limit !== undefined && Math.trunc(limit * 0.9) - 2 === sockets_total
  const total_limit = matchesSocketLimit || !showsSockets ? limit : undefined
  return {sockets_limit: sockets_total, sockets_used, total_limit, total_used: undefined}
}

/** Whether the API omits the node's statistics or its maintenance status, either of which may hide a problem. */
export const isHealthUnknown = ({node, isUnderMaintenance}: StatusValues): boolean =>
  node.uptime === undefined || isUnderMaintenance === undefined

/** Lists the values that the API does not report, as phrases for a warning. */
export function listUnreported(values: StatusValues): string[] {
  const {fd_used, fd_total, uptime} = values.node
  const openFiles = `its open file count (operating system count: ${fd_used ?? ''} of ${fd_total ?? ''})`
  const statistics = values.overview.disable_stats
    ? `its statistics, plugins and listeners (${statisticsDisabledReason})`
    : 'its statistics (check that rabbitmq_management_agent runs on the node)'
  const valuesByDescription = Object.entries({
    [statistics]: uptime,
    'the operating system': undefined,
    'its Erlang configuration': values.erlangVersion,
    'its crypto library': values.cryptoLibrary,
    'whether it is under maintenance': values.isUnderMaintenance,
    'its tags': values.hasNodeTags ? values.tags : [],
    'its enabled plugins file': values.pluginsFile,
    'its Raft data directory': values.raftDirectory,
    'the configured memory high watermark': values.watermark,
    [openFiles]: values.showsFileDescriptors ? undefined : 0,
  })
  return valuesByDescription.flatMap(([description, value]) => (value === undefined ? [description] : []))
}
