import {statisticsDisabledReason} from '../../../lib/errors.js'
import {orNone, type Section, section} from '../../../output/sections.js'
import {formatAlarm} from '../checks.js'
import {formatListenerLine} from '../listeners.js'
import {formatMemoryLines} from '../memory.js'
import {formatBytes} from '../units.js'
import type {StatusValues} from './values.js'

/** The human-readable output of `status`. */
export function toStatusSections(values: StatusValues, unit: string): Section[] {
  const {config_files, log_files, db_dir, disk_free, disk_free_limit} = values.node
  const unknown = [values.overview.disable_stats ? `(unknown: ${statisticsDisabledReason})` : '(unknown)']
  return [
    section('Runtime', formatRuntime(values)),
    section('Plugins', [
      `Enabled plugin file: ${orEmpty(values.pluginsFile)}`,
      'Enabled plugins:',
      '',
      ...(values.plugins?.map(formatListItem) ?? unknown),
    ]),
    section('Data directory', [
      `Node data directory: ${orEmpty(db_dir)}`,
      `Raft data directory: ${orEmpty(values.raftDirectory)}`,
    ]),
    section('Config files', config_files?.map(formatListItem) ?? unknown),
    section('Log file(s)', log_files?.map(formatListItem) ?? unknown),
    section('Alarms', orNone(values.alarms.map(formatAlarm))),
    ...(values.hasNodeTags ? [section('Tags', orNone(formatTags(values)))] : []),
    section('Memory', formatMemory(values, unit)),
    ...(values.showsFileDescriptors ? [section('File Descriptors', formatFileDescriptors(values))] : []),
    section('Free Disk Space', [
      `Low free disk space watermark: ${formatBytes(disk_free_limit, unit)}`,
      `Free disk space: ${formatBytes(disk_free, unit)}`,
    ]),
    section('Totals', formatTotals(values)),
    section('Listeners', values.listeners ? orNone(values.listeners.map(formatListenerLine)) : unknown),
  ]
}

const orEmpty = (value: string | number | undefined) => `${value ?? ''}`
const formatListItem = (text: string) => ` * ${text}`

function formatRuntime(values: StatusValues): string[] {
  const {os_pid, run_queue, net_ticktime, proc_used, proc_total} = values.node
  const supportStatus = values.hasSupportLink
    ? 'see https://www.rabbitmq.com/release-information'
    : orEmpty(values.overview.release_series_support_status)
  return [
    `OS PID: ${orEmpty(os_pid)}`,
    'OS: ',
    `Uptime (seconds): ${orEmpty(values.uptime)}`,
    `Is under maintenance?: ${values.isUnderMaintenance ?? 'unknown'}`,
    ...Object.entries(values.product ?? {}).map(([field, value]) => `Product ${field}: ${value}`),
    `RabbitMQ version: ${values.version}`,
    `RabbitMQ release series support status: ${supportStatus}`,
    `Node name: ${values.node.name}`,
    `Erlang configuration: ${orEmpty(values.erlangVersion)}`,
    `Crypto library: ${orEmpty(values.cryptoLibrary)}`,
    `Erlang processes: ${orEmpty(proc_used)} used, ${orEmpty(proc_total)} limit`,
    `Scheduler run queue: ${orEmpty(run_queue)}`,
    `Cluster heartbeat timeout (net_ticktime): ${orEmpty(net_ticktime)}`,
  ]
}

const formatTags = ({tags = {}}: StatusValues) => Object.entries(tags).map(([name, value]) => `${name}: ${value}`)

function formatMemory({node}: StatusValues, unit: string): string[] {
  const {memory, mem_calculation_strategy: strategy, mem_limit} = node
  return [
    `Total memory used: ${formatBytes(memory?.total[strategy ?? memory.strategy], unit)}`,
    `Calculation strategy: ${orEmpty(strategy ?? memory?.strategy)}`,
    `Memory high watermark setting: , computed to: ${formatBytes(mem_limit, unit)}`,
    '',
    ...(memory ? formatMemoryLines(memory, unit) : []),
  ]
}

function formatFileDescriptors({showsSockets, fileDescriptors}: StatusValues): string[] {
  const {total_used, total_limit, sockets_used, sockets_limit} = fileDescriptors
  return [
    `Total: ${orEmpty(total_used)}, limit: ${orEmpty(total_limit)}`,
    ...(showsSockets ? [`Sockets: ${orEmpty(sockets_used)}, limit: ${orEmpty(sockets_limit)}`] : []),
  ]
}

const formatTotals = ({totals}: StatusValues) => [
  `Connection count: ${orEmpty(totals.connection_count)}`,
  `Queue count: ${orEmpty(totals.queue_count)}`,
  `Virtual host count: ${totals.virtual_host_count}`,
]
