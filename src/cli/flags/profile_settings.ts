/** The arguments and flags that `config add` and `config edit` share. */

import {resolve} from 'node:path'
import * as Args from '@oclif/core/args'
import {type ConfigFinding, checkProfile} from '../../config/check.ts'
import type {ProfileChanges, ProfileValue} from '../../config/file/edits.ts'
import {
  type ConnectionFlags,
  createFlagLayer,
  isSettingKey,
  parseSettingArgs,
  pathKeys,
  type SettingKey,
  secretKeys,
  settingKeys,
} from '../../config/layers.ts'
import type {Profiles} from '../../config/profiles.ts'
import {isTable, type TomlTable} from '../../config/toml.ts'
import {amqpUriError} from '../../config/urls.ts'
import {ConfigError, ignoreError, ToolError, UsageError} from '../../lib/errors.ts'
import {findClosestMatch} from '../../lib/suggestion.ts'
import {toClause} from '../../lib/text.ts'
import type {Context} from '../../output/context.ts'
import type {Printer} from '../../output/printer.ts'
import {readSecrets} from '../../output/prompt.ts'
import {repeatable} from '../parser/flags.ts'
import {secret} from '../parser/redact_argv.ts'

export const settingArgs = {
  profile: Args.string({required: true, description: 'Name of the profile'}),
  setting: secret(
    Args.string({
      multiple: true,
      description: `Setting as key=value; repeat a key to set a list. 'rmqctl help configuration' explains the keys: ${settingKeys.join(', ')}`,
    }),
    'value',
  ),
}

export const settingFlags = {
  prompt: repeatable({
    helpValue: '<key>',
    summary: 'Read a secret such as password or token from standard input, or prompt for it; can be repeated',
  }),
}

type SettingFlags = ConnectionFlags & {prompt?: string[] | undefined}

/** Parses assignments such as `username=alice`. @throws UsageError for an unknown or duplicate setting */
export function parseSettings(
  assignments: readonly string[] = [],
  flags: SettingFlags,
  unsetKeys: readonly string[] = [],
): ProfileChanges {
  const {prompt: secrets = []} = flags
  const changes = parseProfileChanges(assignments, flags, unsetKeys)
  for (const [index, key] of secrets.entries()) {
    if (!secretKeys.includes(parseSettingKey(key)))
      throw new UsageError(`--prompt must be one of ${secretKeys.join(', ')}.`)
    if (changes.has(key) || secrets.indexOf(key) < index) throw new UsageError(`${key} is specified twice.`)
  }
  if (changes.size === 0 && secrets.length === 0) throw UsageError.notEnoughArguments()
  return changes
}

/**
 * Adds the Kubernetes settings and the secrets of --prompt to `parsed`, validates the profile, and prints warnings. A
 * dry run prints no warnings, and uses placeholders instead of asking for the secrets.
 *
 * @throws UsageError for a changed value that is malformed, or a profile that would contradict itself
 */
export async function completeSettings(
  {context, printer}: {context: Context; printer: Printer},
  parsed: ProfileChanges,
  {prompt, 'dry-run': isDryRun}: SettingFlags & {'dry-run': boolean},
  profile: string,
  profiles: Profiles,
): Promise<ProfileChanges> {
  const changes = new Map([...parsed, ...(await pinKubernetesCluster(context, parsed, getSaved(profiles, profile)))])
  if (prompt !== undefined) {
    // With these placeholders, a contradiction is reported before the user types a secret, and in a dry run.
    for (const key of prompt) changes.set(key, key === 'http_header' ? 'Name: secret' : 'secret')
    await checkChangedProfile(context, changes, profile, profiles)
    if (!isDryRun) for (const [key, value] of await promptForSettings(context, prompt, profile)) changes.set(key, value)
  }
  const findings = await checkChangedProfile(context, changes, profile, profiles)
  if (printer.isQuiet || isDryRun) return changes
  for (const {message} of findings.filter(({status}) => status !== 'ok')) context.io.warn(`Warning: ${message}`)
  return changes
}

async function promptForSettings(context: Context, keys: readonly string[], profile: string): Promise<ProfileChanges> {
  const prompts = keys.map((key) => `Enter ${key} for profile ${JSON.stringify(profile)}: `)
  const secrets = await readSecrets(context, prompts, true)
  if (!secrets?.every(Boolean)) throw new UsageError(`standard input has no ${keys.join(' or no ')}.`)
  return new Map(keys.map((key, index) => [key, secrets[index]]))
}

/**
 * Ties a profile to one Kubernetes cluster, so that a later `kubectl config use-context` or `KUBECONFIG` cannot
 * redirect it. A saved `kube_cluster` is replaced only if `kube_context` changes.
 */
async function pinKubernetesCluster(
  context: Context,
  changes: ProfileChanges,
  saved: TomlTable,
): Promise<ProfileChanges> {
  const pins = new Map<string, string | undefined>()
  const changedKeys = ['kubernetes', 'kube_context'].filter((key) => changes.has(key))
  if (changedKeys.length === 0) return pins
  if (changedKeys.some((key) => changes.get(key) === undefined)) return unpinKubernetesCluster(changes, saved)
  const {readClusterIdentity, readCurrentContext} = await import('../../config/tunnels/kubernetes.ts')
  const givenName = changes.get('kube_context') ?? saved.kube_context
  const name =
    givenName ||
    context.env.RMQCTL_KUBE_CONTEXT ||
    (await readCurrentContext(context, 'kubernetes').catch(ignoreError(ConfigError)))
  if (typeof name !== 'string') return pins
  if (givenName === undefined) pins.set('kube_context', name)
  if (changes.has('kube_cluster') || (saved.kube_cluster && name === saved.kube_context)) return pins
  const identity = await readClusterIdentity(context, name, 'kubernetes').catch(ignoreError(ConfigError))
  return identity === undefined ? pins : pins.set('kube_cluster', identity)
}

function unpinKubernetesCluster(changes: ProfileChanges, saved: TomlTable): ProfileChanges {
  const keys = ['kube_context', 'kube_cluster'].filter((key) => key in saved && !changes.has(key))
  return new Map(keys.map((key) => [key, undefined]))
}

function getSaved({tables}: Profiles, profile: string): TomlTable {
  const table = tables.get(profile)
  return isTable(table) ? table : {}
}

/** Validates the profile as it would be after `changes`, and returns the findings that do not prevent saving it. */
async function checkChangedProfile(
  context: Context,
  changes: ProfileChanges,
  profile: string,
  profiles: Profiles,
): Promise<ConfigFinding[]> {
  const merged = Object.entries({...getSaved(profiles, profile), ...Object.fromEntries(changes)})
  const table = Object.fromEntries(merged.filter(([, value]) => value !== undefined))
  const findings = await checkProfile(context, table, profile, profiles.file)
  const malformed = findings.find(({setting = '', isMalformed}) => isMalformed && changes.has(setting))
  if (malformed) throw new UsageError(malformed.message)
  const contradiction = findings.find(({isContradiction}) => isContradiction)
  if (!contradiction) return findings
  const hasSavedSettings = Object.keys(table).some((key) => key !== 'url' && !changes.has(key))
  const advice = hasSavedSettings ? ' To remove a saved setting, add --unset KEY.' : ''
  throw new UsageError(`the profile is not saved: ${toClause(contradiction.message)}.${advice}`)
}

function parseProfileChanges(
  args: readonly string[],
  flags: ConnectionFlags,
  unsetKeys: readonly string[] = [],
): ProfileChanges {
  const valuesByKey = new Map<SettingKey, string[]>()
  for (const arg of args) {
    const [, key = '', text = ''] = /^([^=]*)=(.*)$/s.exec(arg) ?? []
    if (/^amqps?:/.test(arg)) throw amqpUriError(arg, 'the argument', (message) => new UsageError(message))
    if (/^https?:/.test(arg)) throw new UsageError(`write url=${arg}`)
    if (!arg.includes('=')) throw new UsageError('write each setting as key=value, or as an option.')
    valuesByKey.set(parseSettingKey(key), [...(valuesByKey.get(parseSettingKey(key)) ?? []), text])
  }
  const changes = new Map<string, ProfileValue | undefined>()
  const addChange = (key: SettingKey, value: ProfileValue | undefined) => {
    if (changes.has(key)) throw new UsageError(`${key} is specified twice.`)
    changes.set(key, value)
  }
  for (const [key, rawValues] of valuesByKey) addChange(key, toProfileValue(key, parseAssignment(key, rawValues)))
  const {values} = createFlagLayer(flags)
  for (const key of settingKeys) {
    const value = values[key]
    if (value !== undefined) addChange(key, toProfileValue(key, value))
  }
  for (const key of unsetKeys) addChange(parseSettingKey(key), undefined)
  return changes
}

function parseSettingKey(key: string): SettingKey {
  if (isSettingKey(key)) return key
  const closestKey = findClosestMatch(key, settingKeys)
  const advice = closestKey ? `did you mean ${closestKey}?` : `use one of ${settingKeys.join(', ')}.`
  throw new UsageError(`unknown setting '${key}': ${advice}`)
}

function parseAssignment(key: SettingKey, rawValues: readonly string[]): ProfileValue {
  try {
    return parseSettingArgs(key, rawValues) as ProfileValue
  } catch (error) {
    throw error instanceof ToolError ? new UsageError(error.message) : error
  }
}

/** Paths become absolute, because in a profile they are relative to the config file, not the working directory. */
function toProfileValue(key: SettingKey, value: ProfileValue): ProfileValue {
  if (pathKeys.has(key)) return resolve(`${value}`)
  return Array.isArray(value) && value.length === 1 ? value[0] : value
}
