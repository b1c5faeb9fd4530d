import {statSync} from 'node:fs'
import {join} from 'node:path'
import {
  type IniDocument,
  IniError,
  readSection as interpolateSection,
  parseIni,
} from '../../config/rabbitmqadmin/ini.js'
import {readTextFileSync} from '../../output/input.js'
import {Failure, Refusal} from './failures.js'
import {type Key, options, type Values} from './options.js'

export interface Configuration {
  /** The configuration file, if there is one. */
  file: string | undefined
  /** The section that was looked for. */
  node: string
  /** What the section says. */
  fromFile: Values
  /** The same, with the options of the command line in front. */
  values: Values
}

/** Reads the section that the command line asks for. The options of the command line win over it. */
export function configure(typed: Values, env: NodeJS.ProcessEnv): Configuration {
  const {node = 'default'} = typed
  const file = typed.config ?? findDefaultFile(env)
  if (typed.config !== undefined && !isFile(typed.config))
    throw new Refusal(`Could not read config file '${typed.config}'`)
  const fromFile = file === undefined ? {} : readSection(file, node)
  return {file, node, fromFile, values: {...fromFile, ...typed}}
}

function findDefaultFile({USERPROFILE, HOME}: NodeJS.ProcessEnv): string | undefined {
  const home = USERPROFILE || HOME
  const file = home && join(home, '.rabbitmqadmin.conf')
  return file && isFile(file) ? file : undefined
}

const isFile = (path: string) => statSync(path, {throwIfNoEntry: false})?.isFile() === true

const isKnown = (key: string): key is Key => key === 'declare_vhost' || (key !== 'help' && Object.hasOwn(options, key))

function readSection(file: string, node: string): Values {
  const ini = readIni(file)
  if (!ini.has(node) && node !== 'DEFAULT') {
    if (node === 'default') return {}
    throw new Refusal(`Could not read section '${node}' in config file '${file}':\n   No section: '${node}'`)
  }
  const section = interpolate(ini, node, file)
  const unknown = [...section.keys()].find((key) => !isKnown(key))
  if (unknown !== undefined)
    throw new Failure(`There is no setting '${unknown}', which section '${node}' of ${file} has.`)
  if (/^["']/.test(section.get('hostname') ?? ''))
    throw new Failure(`${file} is written for version 2 of rabbitmqadmin: version 1 needs values without quotes.`)
  return Object.fromEntries(section)
}

function readIni(file: string): IniDocument {
  try {
    return parseIni(readTextFileSync(file))
  } catch (error) {
    if (error instanceof IniError) throw new Failure(`Line ${error.line} of ${file} cannot be read.`)
    throw new Failure(`The file ${file} cannot be read (${(error as NodeJS.ErrnoException).code}).`)
  }
}

function interpolate(ini: IniDocument, node: string, file: string): ReadonlyMap<string, string> {
  try {
    return interpolateSection(ini, node)
  } catch (error) {
    if (!(error instanceof IniError)) throw error
    throw new Failure(`Section '${node}' of ${file} has a single %: write %% for one.`)
  }
}

/** Whether a switch is on. As in Python, every text but `False` is true. */
export const isOn = (value: string | undefined): boolean => value !== undefined && value !== '' && value !== 'False'
