import {homedir} from 'node:os'
import {join} from 'node:path'

import {parse, TomlError} from 'smol-toml'
import {ConfigError} from '../../lib/errors.js'
import {readTextFile} from '../../output/input.js'
import {isTable, type TomlTable} from '../toml.js'
import type {ConvertedProfile, ProfileLocation} from './conversion.js'
import {type IniDocument, IniError, parseIni, readSection} from './ini.js'
import {convertV1Profile} from './v1.js'
import {convertV2Profile} from './v2.js'

/** The profiles in rabbitmqadmin's config file. */
export interface RabbitmqadminConfig {
  file: string
  names: readonly string[]
  /** @throws ConfigError (78) if the profile is invalid */
  convertProfile(name: string): ConvertedProfile
}

/** Returns the path of the config file, which rabbitmqadmin v1 and v2 share. It need not exist. */
export const locateRabbitmqadminConfig = (env: NodeJS.ProcessEnv): string =>
  join(env.HOME || homedir(), '.rabbitmqadmin.conf')

/**
 * Reads rabbitmqadmin's config file, which is INI for v1 and TOML for v2. Returns `undefined` if it does not exist.
 *
 * @throws ConfigError (78) if the file is unreadable or in neither format. The message does not quote the file's
 *   content.
 */
export async function readRabbitmqadminConfig(env: NodeJS.ProcessEnv): Promise<RabbitmqadminConfig | undefined> {
  const file = locateRabbitmqadminConfig(env)
  let text: string
  try {
    text = await readTextFile(file)
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined
    throw new ConfigError(`The file ${file} cannot be read (${code}).`)
  }
  const toml = parseAsToml(text)
  if (toml instanceof Map) {
    const convertProfile = (profile: string) => convertV2Profile(toml.get(profile) ?? {}, {profile, file})
    return {file, names: [...toml.keys()], convertProfile}
  }
  try {
    const ini = parseIni(text)
    const names = [...ini.keys()].filter((name) => name !== 'DEFAULT')
    return {file, names, convertProfile: (profile) => convertIniProfile(ini, {profile, file}, toml)}
  } catch (error) {
    if (!(error instanceof IniError)) throw error
    const tomlClause = toml === undefined ? '' : ` nor the TOML of rabbitmqadmin 2 (line ${toml})`
    throw new ConfigError(`${file} is neither the INI of rabbitmqadmin 1 (line ${error.line})${tomlClause}.`)
  }
}

const v1OnlyKeys = /^(ssl.*|declare_vhost|request_timeout)$/

/**
 * Returns the tables of a TOML document, or the line number of its syntax error. Some files without strings are valid
 * in both formats; for those, returns `undefined` if they contain keys specific to v1.
 */
function parseAsToml(text: string): Map<string, TomlTable> | number | undefined {
  try {
    const tables = Object.entries<unknown>(parse(text))
    const pairs = tables.flatMap(([, table]) => (isTable(table) ? Object.entries(table) : []))
    const isV1 = pairs.some(([key]) => v1OnlyKeys.test(key)) && !pairs.some(([, value]) => typeof value === 'string')
    return isV1 ? undefined : new Map(tables.filter((pair): pair is [string, TomlTable] => isTable(pair[1])))
  } catch (error) {
    if (error instanceof TomlError) return error.line
    throw error
  }
}

function convertIniProfile(ini: IniDocument, {profile, file}: ProfileLocation, tomlErrorLine: number | undefined) {
  let section: ReadonlyMap<string, string>
  try {
    section = readSection(ini, profile)
  } catch (error) {
    if (!(error instanceof IniError)) throw error
    throw new ConfigError(
      `The profile ${JSON.stringify(profile)} in ${file} has a % that rabbitmqadmin 1 cannot read: write %% instead.`,
    )
  }
  // In INI, quotes are part of the value, so a quoted hostname means that the file was intended as TOML.
  if (/^["']/.test(section.get('hostname') ?? '')) {
    throw new ConfigError(`${file} is not valid TOML${tomlErrorLine === undefined ? '' : ` at line ${tomlErrorLine}`}.`)
  }
  return convertV1Profile(section, {profile, file})
}
