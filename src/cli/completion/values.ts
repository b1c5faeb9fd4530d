import {readdir} from 'node:fs/promises'
import type {NameKind} from '../../client/api/names.js'
import {settingKeys} from '../../config/layers.js'
import {readProfiles} from '../../config/profiles.js'
import {operatorPolicyKeys, policySettings} from '../../operations/definitions/kinds/known_settings.js'
import {knownSeries} from '../../operations/diagnostics/upgrade/versions.js'
import type {Context} from '../../output/context.js'
import {formatterNames} from '../../output/formatters/index.js'
import type {CommandClass} from '../parser/command_class.js'
import {fetchNames} from './live_names.js'

/** A token that can be inserted at the cursor. */
export interface CompletionCandidate {
  value: string
  summary?: string | undefined
}

/** The completions at the cursor. */
export interface Completions {
  candidates: readonly CompletionCandidate[]
  /** Whether the shell may complete file names. */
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
  /** The value placeholder in the help of a flag, such as `file`, or the name of an argument. */
  placeholder: string
  isArgument: boolean
  prefix: string
}

/** The kind of broker object to complete, by argument name, flag name or placeholder. */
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
}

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

/** Exceptions to `kindByName`, by command and argument. */
const kindOverrides: Record<string, NameKind> = {'move_messages source': 'queues'}

/** Commands whose argument is a new name, which cannot be completed. */
const creatingCommands = new Set(['add_user', 'add_vhost', 'declare_exchange', 'declare_queue'])

const queueTypes = ['classic', 'quorum', 'stream']

/** Fixed values, by argument or flag name, optionally preceded by the command. */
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

/** Finds the completions for the value of an argument or a flag. */
export async function completeValue(query: ValueQuery): Promise<Completions> {
  const {id, Class, name, placeholder, isArgument} = query
  if (name === 'formatter' && Class?.supportsNagios) return toCompletions([...formatterNames, 'nagios'])
  if (isArgument && 'isJson' in (Class?.args[name] ?? {})) return completeJsonFile(query.prefix)
  const definition = isArgument ? Class?.args[name] : Class?.flags?.[name]
  if (definition && 'options' in definition && definition.options) return toCompletions(definition.options)
  const values = staticValues[`${id} ${name}`] ?? staticValues[name]
  if (values) return toCompletions(values)
  const policyKeys = policyKeysByCommand[id]
  if (policyKeys && name === 'unset') return toCompletions(policyKeys)
  if (policyKeys && name === 'key=value') return completePolicyPair(policyKeys, query.prefix)
  const columns = Object.keys(Class?.columns ?? {})
  if (name === 'column' || placeholder === 'column') return toCompletions(columns)
  if (placeholder === 'condition' || placeholder === 'column=number')
    return {...toCompletions(columns.map((column) => `${column}=`)), isPartial: true}
  if (name === 'profile') return toCompletions([...(await readProfiles(query.flags, query.context)).tables.keys()])
  if (name === 'setting') return {...toCompletions(settingKeys.map((key) => `${key}=`)), isPartial: true}
  if (/^(file|file_path|directory|pidfile)$/.test(placeholder)) return {candidates: [], allowsFiles: true}
  const kind =
    isArgument && name === 'name'
      ? nameKindByCommand[id]
      : (kindOverrides[`${id} ${name}`] ?? kindByName[name] ?? kindByName[placeholder])
  if (!kind || (isArgument && creatingCommands.has(id))) return {candidates: []}
  return toCompletions(await fetchNames(kind, query))
}

/** Completes a key, or its value if the key has a fixed set of them. */
function completePolicyPair(keys: readonly string[], prefix: string): Completions {
  const key = keys.find((each) => prefix.startsWith(`${each}=`))
  if (key === undefined) return {...toCompletions(keys.map((each) => `${each}=`)), isPartial: true}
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
