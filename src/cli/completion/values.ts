import type {NameKind} from '../../client/api/names.js'
import {settingKeys} from '../../config/layers.js'
import {readProfiles} from '../../config/profiles.js'
import {findExplicitConfig} from '../../config/sources.js'
import {knownSeries} from '../../operations/diagnostics/upgrade/versions.js'
import type {Context} from '../../output/context.js'
import {formatterNames} from '../../output/formatters/index.js'
import type {CommandClass} from '../parser/load.js'
import {liveNames} from './live_names.js'
import type {Offer} from './offer.js'

/** The command, and what its options say so far. */
export interface Place {
  id: string
  Class: CommandClass | undefined
  flags: Record<string, unknown>
  context: Context
}

/** The value of an argument or an option that is to be completed. */
interface Wanted extends Place {
  name: string
  /** The text in the place of the value in the help of an option, such as `file`; of an argument its name. */
  kind: string
  isArgument: boolean
  start: string
}

/** Objects on the broker, by the names of arguments and of the values of options. */
const live: Record<string, NameKind> = {
  destination: 'queues',
  exchange: 'exchanges',
  feature_flag: 'feature-flags',
  node: 'nodes',
  queue: 'queues',
  queue_name: 'queues',
  source: 'exchanges',
  stream: 'streams',
  username: 'users',
  vhost: 'vhosts',
}

/** Objects that an argument `name` means. */
const namedBy: Record<string, NameKind> = {
  clear_global_parameter: 'global-parameters',
  clear_operator_policy: 'operator-policies',
  clear_policy: 'policies',
  close_connection: 'connections',
  delete_shovel: 'shovels',
  'diagnostics:list_policies_that_match': 'queues',
  restart_shovel: 'shovels',
  set_global_parameter: 'global-parameters',
  set_operator_policy: 'operator-policies',
  set_policy: 'policies',
  'streams:set_stream_retention_policy': 'streams',
}

/** These commands use a word of `live` for something else. */
const differently: Record<string, NameKind> = {'move_messages source': 'queues'}

/** These commands take a name that is new. */
const creating = new Set(['add_user', 'add_vhost', 'declare_exchange', 'declare_queue'])

const queueTypes = ['classic', 'quorum', 'stream']

/** Values that are always the same, by the names of arguments and options. */
const fixed: Record<string, readonly string[]> = {
  'apply-to': ['all', 'classic_queues', 'exchanges', 'queues', 'quorum_queues', 'streams'],
  component_name: ['federation-upstream', 'federation-upstream-set', 'shovel'],
  'default-queue-type': queueTypes,
  'endpoint-order': ['given', 'random', 'round-robin'],
  formatter: formatterNames,
  log_level: ['critical', 'debug', 'error', 'info', 'none', 'warning'],
  membership: ['promotable', 'voter'],
  'object-type': ['exchange', 'queue'],
  strategy: ['all', 'even'],
  'check_upgrade release': knownSeries,
  'declare_exchange type': ['direct', 'fanout', 'headers', 'topic'],
  'declare_queue type': queueTypes,
  'set_user_tags tag': ['administrator', 'impersonator', 'management', 'monitoring', 'policymaker'],
}

const offer = (names: readonly string[]): Offer => ({candidates: names.map((value) => ({value}))})

/** Finds the values of an argument or an option. */
export async function valuesAt(wanted: Wanted): Promise<Offer> {
  const {id, Class, name, kind, isArgument} = wanted
  const known = fixed[`${id} ${name}`] ?? fixed[name]
  if (known) return offer(known)
  const columns = Object.keys(Class?.columns ?? {})
  if (name === 'column' || kind === 'column') return offer(columns)
  if (kind === 'condition' || kind === 'column=number')
    return {...offer(columns.map((column) => `${column}=`)), isOpen: true}
  if (name === 'profile') return offer(await listProfiles(wanted))
  if (name === 'setting') return {...offer(settingKeys.map((key) => `${key}=`)), isOpen: true}
  if (/^(file|file_path|directory|pidfile)$/.test(kind)) return {candidates: [], isFile: true}
  const objects =
    isArgument && name === 'name' ? namedBy[id] : (differently[`${id} ${name}`] ?? live[name] ?? live[kind])
  if (!objects || (isArgument && creating.has(id))) return {candidates: []}
  return offer(await liveNames(objects, wanted))
}

async function listProfiles({flags, context}: Place): Promise<string[]> {
  const profiles = await readProfiles(findExplicitConfig(flags, context.env), context)
  return [...new Set([...profiles.tables.keys(), ...((await profiles.loadRabbitmqadminConfig())?.names ?? [])])]
}
