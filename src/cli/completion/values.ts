import {readdir} from 'node:fs/promises'
import type {NameKind} from '../../client/api/names.ts'
import {settingKeys} from '../../config/layers.ts'
import {readProfiles} from '../../config/profiles.ts'
import {operatorPolicyKeys, policySettings} from '../../operations/definitions/kinds/known_settings.ts'
import {knownSeries} from '../../operations/diagnostics/upgrade/versions.ts'
import type {Context} from '../../output/context.ts'
import {formatterNames} from '../../output/formatters/index.ts'
import type {CommandClass} from '../parser/command_class.ts'
import {fetchNames} from './live_names.ts'

export interface CompletionCandidate {
  value: string
  summary?: string | undefined
}

export interface Completions {
  candidates: readonly CompletionCandidate[]
  allowsFiles?: boolean
  /** Whether the candidates are incomplete tokens, so that no space is appended. */
  isPartial?: boolean
}

/** The command being completed, and the flags parsed so far. */
export interface CompletionScope {
  id: string
  Class: CommandClass | undefined
  flags: Record<string, unknown>
  context: Context
}

/** The argument or flag whose value is being completed. */
interface ValueQuery extends CompletionScope {
  name: string
  isArgument: boolean
  prefix: string
}

/** The kind of broker object to complete, by the name of the argument or the flag. */
const kindByName: Record<string, NameKind> = {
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
  'dest-exchange': 'exchanges',
  'dest-queue': 'queues',
  'preferred-leader-node': 'nodes',
  'src-exchange': 'exchanges',
  'src-queue': 'queues',
  'to-queue': 'queues',
  'to-vhost': 'vhosts',
}

/** The arguments and flags that take a path, besides those that end with `file`, as `NAME` or `COMMAND NAME`. */
const pathNames = new Set([
  'allow-dir',
  'cacert',
  'cert',
  'config',
  'directory',
  'file_path',
  'input',
  'key',
  'override',
  'publish_message from',
])

/** The names of the arguments and flags whose value is a condition on a column, such as `messages=0`. */
const conditionNames = new Set(['condition', 'max', 'min', 'warn-max', 'warn-min', 'where'])

/** The kind of broker object that the argument `name` refers to, by command. */
const nameKindByCommand: Record<string, NameKind> = {
  clear_global_parameter: 'global-parameters',
  clear_operator_policy: 'operator-policies',
  clear_policy: 'policies',
  close_connection: 'connections',
  declare_federation_upstream: 'upstreams',
  declare_shovel: 'shovels',
  delete_shovel: 'shovels',
  'diagnostics:list_policies_that_match': 'queues',
  restart_shovel: 'shovels',
  set_global_parameter: 'global-parameters',
  set_operator_policy: 'operator-policies',
  set_policy: 'policies',
  'streams:set_stream_retention_policy': 'streams',
  update_operator_policy: 'operator-policies',
  update_policy: 'policies',
}

const kindOverrides: Record<string, NameKind> = {'move_messages source': 'queues', 'list_user_limits user': 'users'}

/** Commands whose argument is a new name, which cannot be completed. */
const creatingCommands = new Set(['add_user', 'add_vhost', 'declare_exchange', 'declare_queue'])

const queueTypes = ['classic', 'quorum', 'stream']

/** The fixed completions of an argument or flag, keyed by its name or, for one command only, by `COMMAND NAME`. */
const staticValues: Record<string, readonly string[]> = {
  'apply-to': ['all', 'classic_queues', 'exchanges', 'queues', 'quorum_queues', 'streams'],
  component_name: ['federation-upstream', 'federation-upstream-set', 'shovel'],
  'default-queue-type': queueTypes,
  'endpoint-order': ['given', 'random', 'round-robin'],
  formatter: formatterNames,
  log_level: ['critical', 'debug', 'error', 'info', 'none', 'warning'],
  membership: ['promotable', 'voter'],
  'object-type': ['exchange', 'queue'],
  strategy: ['all', 'even'],
  'api method': ['GET', 'PUT', 'POST', 'DELETE'],
  'check_upgrade version': knownSeries,
  'declare_exchange type': ['direct', 'fanout', 'headers', 'topic'],
  'declare_queue type': queueTypes,
  'set_user_tags tag': ['administrator', 'impersonator', 'management', 'monitoring', 'policymaker'],
}

const policyKeysByCommand: Record<string, readonly string[]> = {
  update_operator_policy: operatorPolicyKeys,
  update_policy: Object.keys(policySettings),
}

const toCompletions = (names: readonly string[]): Completions => ({candidates: names.map((value) => ({value}))})

export async function completeValue(query: ValueQuery): Promise<Completions> {
  const {Class, name, isArgument} = query
  if (isArgument && 'isJson' in (Class?.args[name] ?? {})) return completeJsonFile(query.prefix)
  if (name === 'profile') return toCompletions([...(await readProfiles(query.flags, query.context)).tables.keys()])
  const values = listFixedValues(query)
  if (values) return toCompletions(values)
  const pairs = completePair(query)
  if (pairs) return pairs
  if (takesPath(query)) return {candidates: [], allowsFiles: true}
  const kind = findObjectKind(query)
  return toCompletions(kind ? await fetchNames(kind, query) : [])
}

/** Lists the possible values, if they depend neither on the broker nor on this machine. */
function listFixedValues({id, Class, name, isArgument}: ValueQuery): readonly string[] | undefined {
  if (name === 'formatter' && Class?.supportsNagios) return [...formatterNames, 'nagios']
  const definition = isArgument ? Class?.args[name] : Class?.flags?.[name]
  if (definition && 'options' in definition && definition.options) return definition.options
  if (name === 'column' || name === 'sort') return Object.keys(Class?.columns ?? {})
  if (name === 'unset') return policyKeysByCommand[id]
  return staticValues[`${id} ${name}`] ?? staticValues[name]
}

function completePair({id, Class, name, prefix}: ValueQuery): Completions | undefined {
  const policyKeys = policyKeysByCommand[id]
  if (policyKeys && name === 'key=value') return completePolicyPair(policyKeys, prefix)
  if (conditionNames.has(name)) return toKeyCompletions(Object.keys(Class?.columns ?? {}))
  return name === 'setting' ? toKeyCompletions(settingKeys) : undefined
}

const toKeyCompletions = (keys: readonly string[]): Completions => ({
  ...toCompletions(keys.map((key) => `${key}=`)),
  isPartial: true,
})

const takesPath = ({id, name}: ValueQuery) =>
  name.endsWith('file') || pathNames.has(name) || pathNames.has(`${id} ${name}`)

function findObjectKind({id, name, isArgument}: ValueQuery): NameKind | undefined {
  if (isArgument && creatingCommands.has(id)) return undefined
  if (isArgument && name === 'name') return nameKindByCommand[id]
  return kindOverrides[`${id} ${name}`] ?? kindByName[name]
}

function completePolicyPair(keys: readonly string[], prefix: string): Completions {
  const key = keys.find((each) => prefix.startsWith(`${each}=`))
  if (key === undefined) return toKeyCompletions(keys)
  const schema = policySettings[key as keyof typeof policySettings]
  return toCompletions('enum' in schema ? schema.enum.map((value) => `${key}=${value}`) : [])
}

/** Completes `@FILE`, which shells do not recognize as a path. */
async function completeJsonFile(prefix: string): Promise<Completions> {
  if (!prefix.startsWith('@')) return {candidates: []}
  const directory = prefix.slice(1).replace(/[^/\\]*$/, '')
  const entries = await readdir(directory || '.', {withFileTypes: true}).catch(() => [])
  const values = entries
    .map((entry) => `@${directory}${entry.name}${entry.isDirectory() ? '/' : ''}`)
    .filter((value) => value.startsWith(prefix))
  return {...toCompletions(values), isPartial: values.some((value) => value.endsWith('/'))}
}
