/** The arguments and flags that `config add` and `config edit` share. */

import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {parseProfileChanges, parseSettingKey} from '../../config/assignments.js'
import {checkProfile} from '../../config/check.js'
import type {ProfileChanges} from '../../config/file/edits.js'
import type {ConnectionFlags} from '../../config/layers.js'
import {secretKeys} from '../../config/layers.js'
import {UsageError} from '../../lib/errors.js'
import type {Context} from '../../output/context.js'
import {readPassword} from '../../output/prompt.js'
import {secret} from '../parser/redact_argv.js'

export const settingArgs = {
  profile: Args.string({required: true, description: 'Name of the profile'}),
  setting: secret(
    Args.string({
      multiple: true,
      description: 'Configuration file setting as key=value; repeat a key to set a list',
    }),
    'value',
  ),
}

export const settingFlags = {
  prompt: Flags.string({
    helpValue: '<key>',
    summary: 'Read password, token or key_passphrase from standard input, or prompt for it',
  }),
}

type SettingFlags = ConnectionFlags & {prompt?: string | undefined}

/**
 * @param assignments such as `username=alice`
 * @param unsetKeys keys to remove
 * @throws UsageError for an unknown or duplicate setting
 */
export function parseSettings(
  assignments: readonly string[] = [],
  flags: SettingFlags,
  unsetKeys: readonly string[] = [],
): ProfileChanges {
  const {prompt} = flags
  const changes = parseProfileChanges(assignments, flags, unsetKeys)
  if (prompt !== undefined && !secretKeys.includes(parseSettingKey(prompt)))
    throw new UsageError(`--prompt must be one of ${secretKeys.join(', ')}.`)
  if (prompt !== undefined && changes.has(prompt)) throw new UsageError(`${prompt} is specified twice.`)
  if (changes.size === 0 && prompt === undefined) throw UsageError.notEnoughArguments()
  return changes
}

/** Reads the secret that `--prompt` names from standard input or a terminal, and adds it to the changes. */
export async function promptAndAddSecret(
  context: Context,
  changes: ProfileChanges,
  key: string,
  profile: string,
): Promise<ProfileChanges> {
  const secret = await readPassword(context, `Enter ${key} for profile ${JSON.stringify(profile)}: `, true)
  if (!secret) throw new UsageError(`standard input has no ${key}.`)
  return new Map([...changes, [key, secret]])
}

/**
 * Validates a profile with the changes applied.
 *
 * @returns warnings, for example about a file that does not exist on this machine
 * @throws UsageError for a changed value that is malformed
 */
export async function validateSettings(
  context: Context,
  changes: ProfileChanges,
  current: Readonly<Record<string, unknown>>,
  profile: string,
  file: string,
): Promise<string[]> {
  const merged = Object.entries({...current, ...Object.fromEntries(changes)})
  const table = Object.fromEntries(merged.filter(([, value]) => value !== undefined))
  const findings = await checkProfile(context, table, profile, file)
  const malformed = findings.find(({setting = '', isMalformed}) => isMalformed && changes.has(setting))
  if (malformed) throw new UsageError(malformed.message)
  return findings.flatMap(({status, message}) => (status === 'ok' ? [] : [message]))
}
