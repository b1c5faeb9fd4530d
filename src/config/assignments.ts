import {resolve} from 'node:path'
import {ToolError, UsageError} from '../lib/errors.js'
import {findClosestMatch} from '../lib/suggestion.js'
import type {ProfileChanges, ProfileValue} from './file/edits.js'
import type {ConnectionFlags} from './layers.js'
import {createFlagLayer, isSettingKey, parseSettingArgs, pathKeys, type SettingKey, settingKeys} from './layers.js'

/**
 * Parses the changes to a profile from a command line.
 *
 * @param args assignments such as `username=alice`. A repeated key forms a list.
 * @param flags connection flags such as `--username alice`
 * @param unsetKeys the keys to remove
 * @throws UsageError (64) if an argument is not a valid assignment, or a setting is specified twice
 */
export function parseProfileChanges(
  args: readonly string[],
  flags: ConnectionFlags,
  unsetKeys: readonly string[] = [],
): ProfileChanges {
  const valuesByKey = new Map<SettingKey, string[]>()
  for (const arg of args) {
    const [, key = '', text = ''] = /^([^=]*)=(.*)$/s.exec(arg) ?? []
    if (/^https?:/.test(arg)) throw new UsageError(`write url=${arg}`)
    if (!arg.includes('=')) throw new UsageError('write each setting as key=value, or as an option.')
    valuesByKey.set(parseSettingKey(key), [...(valuesByKey.get(parseSettingKey(key)) ?? []), text])
  }
  const changes = new Map<string, ProfileValue | undefined>()
  const addChange = (key: SettingKey, value: ProfileValue | undefined) => {
    if (changes.has(key)) throw new UsageError(`${key} is specified twice.`)
    changes.set(key, value)
  }
  for (const [key, rawValues] of valuesByKey) addChange(key, parseAssignment(key, rawValues))
  const {values} = createFlagLayer(flags)
  for (const key of settingKeys) {
    const value = values[key]
    if (value !== undefined) addChange(key, toProfileValue(key, value))
  }
  for (const key of unsetKeys) addChange(parseSettingKey(key), undefined)
  return changes
}

/** @throws UsageError (64) if the key is unknown */
export function parseSettingKey(key: string): SettingKey {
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

/**
 * Makes paths absolute, because they are relative to the working directory in a flag, but to the config file in a
 * profile.
 */
function toProfileValue(key: SettingKey, value: ProfileValue): ProfileValue {
  if (pathKeys.has(key)) return resolve(`${value}`)
  return Array.isArray(value) && value.length === 1 ? value[0] : value
}
