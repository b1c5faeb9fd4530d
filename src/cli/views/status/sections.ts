import {formatNumberTerm} from '../../../lib/erlang/print.ts'
import {statisticsDisabledReason} from '../../../lib/errors.ts'
import type {MemoryWatermark} from '../../../model/memory_watermark.ts'
import {type Field, field, type Line, orNone, type Section, section} from '../../../output/sections.ts'
import {formatAlarm} from '../checks.ts'
import {formatListenerLine} from '../listeners.ts'
import {formatMemoryLines} from '../memory.ts'
import {formatBytes} from '../units.ts'
import type {StatusValues} from './values.ts'

/** The human-readable output of `status`. */
export function toStatusSections(values: StatusValues, unit: string): Section[] {
  const {config_files, log_files, db_dir, disk_free, disk_free_limit} = values.node
  const unknown = [values.overview.disable_stats ? `(unknown: ${statisticsDisabledReason})` : '(unknown)']
  return [
    section('Runtime', formatRuntime(values)),
    section('Plugins', [
      field('Enabled plugin file', values.pluginsFile),
      'Enabled plugins:',
      '',
      ...(values.plugins?.map(formatListItem) ?? unknown),
    ]),
    section('Data directory', [
      field('Node data directory', db_dir),
      field('Raft data directory', values.raftDirectory),
    ]),
    section('Config files', config_files?.map(formatListItem) ?? unknown),
    section('Log file(s)', log_files?.map(formatListItem) ?? unknown),
    section('Alarms', orNone(values.alarms.map(formatAlarm))),
    ...(values.hasNodeTags ? [section('Tags', orNone(formatTags(values)))] : []),
    section('Memory', formatMemory(values, unit)),
    ...(values.showsFileDescriptors ? [section('File Descriptors', formatFileDescriptors(values))] : []),
    section('Free Disk Space', [
      field('Low free disk space watermark', formatBytes(disk_free_limit, unit)),
      field('Free disk space', formatBytes(disk_free, unit)),
    ]),
    section('Totals', formatTotals(values)),
    section('Listeners', values.listeners ? orNone(values.listeners.map(formatListenerLine)) : unknown),
  ]
}

const formatListItem = (text: string) => ` * ${text}`

function formatRuntime(values: StatusValues): Line[] {
  const {os_pid, run_queue, net_ticktime, proc_used, proc_total} = values.node
  const supportStatus = values.hasSupportLink
    ? 'see https://www.rabbitmq.com/release-information'
    : values.overview.release_series_support_status
  return [
    field('OS PID', os_pid),
    field('OS', undefined),
    field('Uptime (seconds)', values.uptime),
    `Is under maintenance?: ${values.isUnderMaintenance ?? 'unknown'}`,
    ...Object.entries(values.product ?? {}).map(([name, value]) => field(`Product ${name}`, value)),
    field('RabbitMQ version', values.version),
    field('RabbitMQ release series support status', supportStatus),
    `Node name: ${values.node.name}`,
    field('Erlang configuration', values.erlangVersion),
    field('Crypto library', values.cryptoLibrary),
    `Erlang processes: ${proc_used ?? 'unknown'} used, ${proc_total ?? 'unknown'} limit`,
    field('Scheduler run queue', run_queue),
    field('Cluster heartbeat timeout (net_ticktime)', net_ticktime),
  ]
}

const formatTags = ({tags = {}}: StatusValues) => Object.entries(tags).map(([name, value]) => `${name}: ${value}`)

const formatWatermark = (watermark: MemoryWatermark, unit: string) =>
  'relative' in watermark
    ? `${formatNumberTerm(watermark.relative)} of available memory`
    : formatBytes(watermark.absolute, unit)

function formatMemory({node, watermark}: StatusValues, unit: string): Line[] {
  const {memory, mem_calculation_strategy: strategy, mem_limit} = node
  return [
    field('Total memory used', formatBytes(memory?.total[strategy ?? memory.strategy], unit)),
    field('Calculation strategy', strategy ?? memory?.strategy),
    [
      ['Memory high watermark setting', watermark && formatWatermark(watermark, unit)],
      ['computed to', formatBytes(mem_limit, unit)],
    ],
    '',
    ...(memory ? formatMemoryLines(memory, unit) : []),
  ]
}

const formatUsage = (label: string, used: Field[1], limit: Field[1]): Line => [
  [label, used],
  ['limit', limit],
]

function formatFileDescriptors({showsSockets, fileDescriptors}: StatusValues): Line[] {
  const {total_used, total_limit, sockets_used, sockets_limit} = fileDescriptors
  return [
    formatUsage('Total', total_used, total_limit),
    ...(showsSockets ? [formatUsage('Sockets', sockets_used, sockets_limit)] : []),
  ]
}

const formatTotals = ({totals}: StatusValues) => [
  field('Connection count', totals.connection_count),
  field('Queue count', totals.queue_count),
  `Virtual host count: ${totals.virtual_host_count}`,
]
