import {atom, atomPairs, atoms, type Term, Tuple, termMap} from '../../../lib/erlang/term.ts'
import type {MemoryWatermark} from '../../../model/memory_watermark.ts'
import {toCharlist} from '../../../output/cell.ts'
import {fromJson} from '../../../output/columns.ts'
import {toListenerMap} from '../listeners.ts'
import {toMemoryMap, toMemoryProplist} from '../memory.ts'
import {toAlarmMap, toAlarmTuple, toListenerTuple, toProplist} from '../report_terms.ts'
import type {StatusValues} from './values.ts'

/** The status for JSON and YAML, with rabbitmqctl's keys. Only the top-level key `tags` depends on the version. */
export function toStatusObject(values: StatusValues, isPlain: boolean): Term {
  const {os_pid, config_files = null, log_files = null, db_dir, run_queue, net_ticktime, proc_total} = values.node
  const {proc_used, mem_limit, mem_calculation_strategy, disk_free, disk_free_limit, memory} = values.node
  const {name = null, version = null} = values.product ?? {}
  return termMap({
    active_plugins: values.plugins ?? null,
    alarms: values.alarms.map(toAlarmMap),
    config_files,
    crypto_lib_version: fromJson(values.cryptoLibrary),
    data_directory: fromJson(db_dir),
    disk_free: fromJson(disk_free),
    disk_free_limit: fromJson(disk_free_limit),
    enabled_plugin_file: fromJson(values.pluginsFile),
    erlang_version: fromJson(values.erlangVersion),
    file_descriptors: fromJson(values.fileDescriptors),
    is_under_maintenance: fromJson(values.isUnderMaintenance),
    listeners: values.listeners?.map(toListenerMap) ?? null,
    log_files,
    memory: memory ? toMemoryMap(memory) : null,
    net_ticktime: fromJson(net_ticktime),
    os: null,
    pid: os_pid === undefined ? null : Number(os_pid),
    processes: fromJson({limit: proc_total, used: proc_used}),
    product_name: name,
    product_version: version,
    rabbitmq_version: values.version || null,
    raft_data_directory: fromJson(values.raftDirectory),
    release_series_support_status: fromJson(values.overview.release_series_support_status),
    run_queue: fromJson(run_queue),
    ...(values.hasNodeTags && {tags: isPlain ? fromJson(values.tags) : toTagTuples(values)}),
    totals: fromJson(values.totals),
    uptime: fromJson(values.uptime),
    vm_memory_calculation_strategy: fromJson(mem_calculation_strategy),
    vm_memory_high_watermark_limit: fromJson(mem_limit),
    vm_memory_high_watermark_setting: values.watermark ? termMap(values.watermark) : null,
  })
}

/** Converts the status of a node for the `erlang` formatter. Most values that the API does not report are omitted. */
export function toStatusTerm(values: StatusValues): Term {
  const {os_pid, applications = [], memory, mem_limit, mem_calculation_strategy, proc_total, proc_used} = values.node
  const {disk_free, disk_free_limit, run_queue, net_ticktime, config_files, log_files, db_dir} = values.node
  return toProplist({
    pid: os_pid === undefined ? undefined : Number(os_pid),
    running_applications: applications.map(
      ({name, description = '', version}) => new Tuple([atom(name), toCharlist(description), toCharlist(version)]),
    ),
    rabbitmq_version: toCharlist(values.version),
    erlang_version: toOptionalCharlist(values.erlangVersion && `${values.erlangVersion}\n`),
    release_series_support_status: values.hasSupportLink ? undefined : values.overview.release_series_support_status,
    memory: memory && toMemoryProplist(memory),
    alarms: values.alarms.map(toAlarmTuple),
    tags: values.hasNodeTags ? toTagTuples(values) : undefined,
    is_under_maintenance: values.isUnderMaintenance,
    listeners: values.listeners?.map(toListenerTuple),
    vm_memory_calculation_strategy: mem_calculation_strategy && atom(mem_calculation_strategy),
    vm_memory_high_watermark: values.watermark && toWatermarkTerm(values.watermark),
    vm_memory_limit: mem_limit,
    disk_free_limit,
    disk_free,
    file_descriptors: values.showsFileDescriptors ? toProplist(values.fileDescriptors) : undefined,
    processes: toProplist({limit: fromJson(proc_total), used: fromJson(proc_used)}),
    run_queue,
    uptime: values.uptime,
    kernel: net_ticktime === undefined ? undefined : new Tuple([atom('net_ticktime'), net_ticktime]),
    active_plugins: values.plugins && atoms(values.plugins),
    enabled_plugin_file: toOptionalCharlist(values.pluginsFile),
    config_files: config_files?.map(toCharlist),
    log_files: log_files?.map(toCharlist),
    data_directory: toOptionalCharlist(db_dir),
    raft_data_directory: toOptionalCharlist(values.raftDirectory),
    totals: atomPairs(Object.entries(values.totals).map(([name, count]) => [name, fromJson(count)])),
    product_base_name: toCharlist('RabbitMQ'),
    product_base_version: toCharlist(values.version),
  })
}

const toOptionalCharlist = (value: string | undefined) => (value === undefined ? undefined : toCharlist(value))

const toTagTuples = ({tags}: StatusValues) => Object.entries(tags ?? {}).map((tag) => new Tuple(tag))

const toWatermarkTerm = (watermark: MemoryWatermark): Term =>
  'relative' in watermark ? watermark.relative : new Tuple([atom('absolute'), watermark.absolute])
