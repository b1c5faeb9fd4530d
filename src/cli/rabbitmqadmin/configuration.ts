import {statSync} from 'node:fs'
import {join} from 'node:path'
import {IniError, parseIni, readSection} from '../../config/rabbitmqadmin/ini.ts'
import {readTextFileSync} from '../../output/input.ts'
import {AdminCommandError, AdminUsageError, throwFileError} from './errors.ts'
import {type AdminSettingKey, type AdminSettingValues, adminFlags} from './flags.ts'

export interface AdminConfiguration {
  file: string | undefined
  /** The section of rabbitmqadmin's configuration file that --node selects. It is not the name of a RabbitMQ node. */
  node: string
  /** The settings in that section, before flags override them. */
  fileValues: AdminSettingValues
  /** The effective values: flags take precedence over the file. */
  values: AdminSettingValues
}

/** Reads the section that `--node` selects from the configuration file, and merges the flags over it. */
export function loadConfiguration(flagValues: AdminSettingValues, env: NodeJS.ProcessEnv): AdminConfiguration {
  const {node = 'default'} = flagValues
  const file = flagValues.config ?? findDefaultFile(env)
  if (flagValues.config !== undefined && !isFile(flagValues.config))
    throw new AdminUsageError(`Could not read config file '${flagValues.config}'`)
  const fileValues = file === undefined ? {} : loadSection(file, node)
  return {file, node, fileValues, values: {...fileValues, ...flagValues}}
}

function findDefaultFile({USERPROFILE, HOME}: NodeJS.ProcessEnv): string | undefined {
  const home = USERPROFILE || HOME
  const file = home && join(home, '.rabbitmqadmin.conf')
  return file && isFile(file) ? file : undefined
}

const isFile = (path: string) => statSync(path, {throwIfNoEntry: false})?.isFile() === true

const isKnownKey = (key: string): key is AdminSettingKey =>
  key === 'declare_vhost' || (key !== 'help' && Object.hasOwn(adminFlags, key))

function loadSection(file: string, node: string): AdminSettingValues {
  const section = readIniSection(file, node)
  if (!section) {
    if (node === 'default') return {}
    throw new AdminUsageError(`Could not read section '${node}' in config file '${file}':\n   No section: '${node}'`)
  }
  const unknownKey = [...section.keys()].find((key) => !isKnownKey(key))
  if (unknownKey !== undefined)
    throw new AdminCommandError(`Unknown setting '${unknownKey}' in section '${node}' of ${file}.`)
  if (/^["']/.test(section.get('hostname') ?? ''))
    throw new AdminCommandError(
      `${file} is written for version 2 of rabbitmqadmin: version 1 needs values without quotes.`,
    )
  return Object.fromEntries(section)
}

function readIniSection(file: string, node: string): ReadonlyMap<string, string> | undefined {
  try {
    const ini = parseIni(readTextFileSync(file))
    return ini.has(node) || node === 'DEFAULT' ? readSection(ini, node) : undefined
  } catch (error) {
    if (!(error instanceof IniError)) return throwFileError(file, 'read')(error as Error)
    if (error.line > 0) throw new AdminCommandError(`Line ${error.line} of ${file} cannot be read.`)
    throw new AdminCommandError(`Section '${node}' of ${file} has a single %: write %% for one.`)
  }
}

/** Whether a boolean setting is on. As in the Python script, every non-empty string except `False` is true. */
export const isEnabled = (value: string | undefined): boolean =>
  value !== undefined && value !== '' && value !== 'False'
