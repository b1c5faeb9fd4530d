import {type Term, TermMap, Tuple, termMap} from '../../../lib/erlang/term.js'
import {fromJson} from '../../../output/columns.js'
import {toListenerMap} from '../listeners.js'
import {toMemoryMap} from '../memory.js'
import type {StatusValues} from './values.js'

/** For JSON and YAML, with the keys of 3.10.8 and of later versions. */
export function toStatusObject(values: StatusValues): Term {
  const {
    os_pid,
    config_files = [],
    log_files = [],
    db_dir,
    run_queue,
    net_ticktime,
    proc_total,
    proc_used,
  } = values.node
  const {mem_limit, mem_calculation_strategy, disk_free, disk_free_limit, memory} = values.node
  const {name = '', version = ''} = values.product ?? {}
  return termMap({
    active_plugins: values.plugins,
    alarms: values.alarms.map((alarm) => termMap({...alarm, type: 'resource_limit'})),
    config_files,
    crypto_lib_version: fromJson(values.cryptoLibrary),
    data_directory: fromJson(db_dir),
    disk_free: fromJson(disk_free),
    disk_free_limit: fromJson(disk_free_limit),
    enabled_plugin_file: fromJson(values.paths.plugins),
    erlang_version: fromJson(values.erlangVersion),
    file_descriptors: toMap(Object.entries(values.fileDescriptors)),
    is_under_maintenance: fromJson(values.isUnderMaintenance),
    listeners: values.listeners.map(toListenerMap),
    log_files,
    memory: memory ? toMemoryMap(memory) : null,
    net_ticktime: fromJson(net_ticktime),
    os: null,
    pid: os_pid === undefined ? null : Number(os_pid),
    processes: toMap([
      ['limit', proc_total],
      ['used', proc_used],
    ]),
    product_name: name,
    product_version: version,
    rabbitmq_version: values.version,
    raft_data_directory: fromJson(values.paths.raft),
    release_series_support_status: fromJson(values.overview.release_series_support_status),
    run_queue: fromJson(run_queue),
    ...(values.hasTags && {tags: Object.entries(values.tags ?? {}).map((tag) => new Tuple(tag))}),
    totals: toMap(values.totals),
    uptime: fromJson(values.uptime),
    vm_memory_calculation_strategy: fromJson(mem_calculation_strategy),
    vm_memory_high_watermark_limit: fromJson(mem_limit),
    vm_memory_high_watermark_setting: null,
  })
}

const toMap = (entries: [string, number | undefined][]) =>
  new TermMap(entries.map(([name, value]) => [name, fromJson(value)]))
