/** The arguments and flags that `config add` and `config edit` share. */

import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {parseProfileChanges, parseSettingKey} from '../../config/assignments.js'
import {checkProfile} from '../../config/check.js'
import type {ProfileChanges} from '../../config/file/edits.js'
import {type ConnectionFlags, secretKeys} from '../../config/layers.js'
import type {Profiles} from '../../config/profiles.js'
import {isTable} from '../../config/toml.js'
import {UsageError} from '../../lib/errors.js'
import type {Context} from '../../output/context.js'
import type {Printer} from '../../output/printer.js'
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

/**
 * Adds the secret that `--prompt` names to the changes, and validates the profile with them applied. It prints warnings,
 * for example about a file that does not exist on this machine.
 *
 * @throws UsageError for a changed value that is malformed
 */
export async function completeSettings(
  {context, printer}: {context: Context; printer: Printer},
  parsed: ProfileChanges,
  {prompt, 'dry-run': isDryRun}: SettingFlags & {'dry-run': boolean},
  profile: string,
  {file, tables}: Profiles,
): Promise<ProfileChanges> {
  const changes = new Map(parsed)
  if (prompt !== undefined && !isDryRun) {
    const secret = await readPassword(context, `Enter ${prompt} for profile ${JSON.stringify(profile)}: `, true)
    if (!secret) throw new UsageError(`standard input has no ${prompt}.`)
    changes.set(prompt, secret)
  }
  const current = tables.get(profile)
  const merged = Object.entries({...(isTable(current) && current), ...Object.fromEntries(changes)})
  const table = Object.fromEntries(merged.filter(([, value]) => value !== undefined))
  const findings = await checkProfile(context, table, profile, file)
  const malformed = findings.find(({setting = '', isMalformed}) => isMalformed && changes.has(setting))
  if (malformed) throw new UsageError(malformed.message)
  if (!printer.isQuiet && !isDryRun)
    for (const {status, message} of findings) if (status !== 'ok') context.io.warn(`Warning: ${message}`)
  return changes
}
