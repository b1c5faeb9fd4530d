import {parseAddress} from '../../../lib/erlang/address.js'
import {atom, atomPairs, atoms, type Term, Tuple} from '../../../lib/erlang/term.js'
import {fromJson} from '../../../output/columns.js'
import {toMemoryProplist} from '../memory.js'
import type {StatusValues} from './values.js'

/** For the `erlang` formatter. Values that the API does not report are omitted. */
export function toStatusTerm(values: StatusValues): Term {
  const {os_pid, applications = [], memory, mem_limit, mem_calculation_strategy} = values.node
  const {disk_free, disk_free_limit, run_queue, net_ticktime, config_files, log_files, db_dir} = values.node
  const {proc_total, proc_used} = values.node
  const entries: [string, Term | undefined][] = [
    ['pid', os_pid === undefined ? undefined : Number(os_pid)],
    [
      'running_applications',
      applications.map(
        ({name, description = '', version}) => new Tuple([atom(name), toCharlist(description), toCharlist(version)]),
      ),
    ],
    ['rabbitmq_version', toCharlist(values.version)],
    ['erlang_version', toOptionalCharlist(values.erlangVersion && `${values.erlangVersion}\n`)],
    ['release_series_support_status', values.overview.release_series_support_status],
    ['memory', memory && toMemoryProplist(memory)],
    ['alarms', values.alarms.map(({node, resource}) => new Tuple(['resource_limit', resource, node].map(atom)))],
    ['tags', values.hasTags ? Object.entries(values.tags ?? {}).map((tag) => new Tuple(tag)) : undefined],
    ['is_under_maintenance', values.isUnderMaintenance],
    [
      'listeners',
      values.listeners.map(
        ({node, protocol, ip_address, port}) =>
          new Tuple([atom('listener'), atom(node), atom(protocol), [], parseAddress(ip_address), port, []]),
      ),
    ],
    ['vm_memory_calculation_strategy', mem_calculation_strategy && atom(mem_calculation_strategy)],
    ['vm_memory_limit', mem_limit],
    ['disk_free_limit', disk_free_limit],
    ['disk_free', disk_free],
    [
      'file_descriptors',
      values.showsFileDescriptors ? toDefinedPairs(Object.entries(values.fileDescriptors)) : undefined,
    ],
    [
      'processes',
      atomPairs([
        ['limit', fromJson(proc_total)],
        ['used', fromJson(proc_used)],
      ]),
    ],
    ['run_queue', run_queue],
    ['uptime', values.uptime],
    ['kernel', net_ticktime === undefined ? undefined : new Tuple([atom('net_ticktime'), net_ticktime])],
    ['active_plugins', atoms(values.plugins)],
    ['enabled_plugin_file', toOptionalCharlist(values.paths.plugins)],
    ['config_files', config_files?.map(toCharlist)],
    ['log_files', log_files?.map(toCharlist)],
    ['data_directory', toOptionalCharlist(db_dir)],
    ['raft_data_directory', toOptionalCharlist(values.paths.raft)],
    ['totals', atomPairs(values.totals.map(([name, count]) => [name, fromJson(count)]))],
    ['product_base_name', toCharlist('RabbitMQ')],
    ['product_base_version', toCharlist(values.version)],
  ]
  return toDefinedPairs(entries)
}

const toCharlist = (value: string): Term => Array.from(value, (character) => character.codePointAt(0) ?? 0)
const toOptionalCharlist = (value: string | undefined) => (value === undefined ? undefined : toCharlist(value))

const toDefinedPairs = (entries: [string, Term | undefined][]) =>
  atomPairs(entries.flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])))
