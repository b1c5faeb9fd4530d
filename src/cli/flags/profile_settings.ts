/** The settings that `config add` and `config edit` take. */

import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {parseProfileChanges, parseSettingKey} from '../../config/assignments.js'
import {checkProfile} from '../../config/check.js'
import type {ProfileChanges} from '../../config/file/edits.js'
import {listSecretKeys} from '../../config/layers.js'
import type {ConnectionFlags} from '../../config/options.js'
import {UsageError} from '../../lib/errors.js'
import type {Context} from '../../output/context.js'
import {readPassword} from '../../output/prompt.js'
import {secret} from '../parser/masking.js'

export const settingArgs = {
  profile: Args.string({required: true, description: 'Name of the profile'}),
  setting: secret(
    Args.string({
      multiple: true,
      description: 'Setting as key=value, with the keys of the file; repeat one to make a list',
    }),
    'value',
  ),
}

export const settingFlags = {
  ask: Flags.string({
    helpValue: '<key>',
    summary: 'Read password, token or key_passphrase from standard input, or prompt for it',
  }),
}

type SettingFlags = ConnectionFlags & {ask?: string | undefined}

/**
 * @param words such as `username=alice`
 * @param unset keys to remove
 * @throws UsageError for a setting that is unknown, or given twice
 */
export function readSettings(
  words: readonly string[] = [],
  flags: SettingFlags,
  unset: readonly string[] = [],
): ProfileChanges {
  const {ask} = flags
  const changes = parseProfileChanges(words, flags, unset)
  if (ask !== undefined && !listSecretKeys().includes(parseSettingKey(ask)))
    throw new UsageError(`--ask reads one of ${listSecretKeys().join(', ')}.`)
  if (ask !== undefined && changes.has(ask)) throw new UsageError(`${ask} is given twice.`)
  if (changes.size === 0 && ask === undefined) throw UsageError.notEnoughArguments()
  return changes
}

/** Adds the secret that --ask names, from standard input or a terminal. */
export async function addSecret(
  context: Context,
  changes: ProfileChanges,
  key: string,
  profile: string,
): Promise<ProfileChanges> {
  const secret = await readPassword(context, `${key} of the profile ${JSON.stringify(profile)}: `, true)
  if (!secret) throw new UsageError(`standard input has no ${key}.`)
  return new Map([...changes, [key, secret]])
}

/**
 * Checks a profile as it will be after the changes.
 * @returns warnings, such as about a file that this machine does not have
 * @throws UsageError for a changed value that can never be used
 */
export async function checkSettings(
  context: Context,
  changes: ProfileChanges,
  current: Readonly<Record<string, unknown>>,
  profile: string,
  file: string,
): Promise<string[]> {
  const merged = Object.entries({...current, ...Object.fromEntries(changes)})
  const table = Object.fromEntries(merged.filter(([, value]) => value !== undefined))
  const findings = await checkProfile(context, table, profile, file)
  const broken = findings.find(({setting = '', isMalformed}) => isMalformed && changes.has(setting))
  if (broken) throw new UsageError(broken.message)
  return findings.flatMap(({verdict, message}) => (verdict === 'ok' ? [] : [message]))
}
