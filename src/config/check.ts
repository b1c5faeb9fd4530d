import {access, constants, stat} from 'node:fs/promises'
import {delimiter, join} from 'node:path'
import {isLoopback} from '../client/http/options.js'
import {ToolError} from '../lib/errors.js'
import {doubtOf} from '../lib/file_owners.js'
import type {Context} from '../output/context.js'
import {expectToken, Logins, type UrlSource} from './credentials.js'
import {arrange} from './endpoint_order.js'
import {findSetting, type Key, keys, type Layer, profileLayer, programs, secretKeys} from './layers.js'
import {fullName} from './node_name.js'
import {currentKey, type Profiles} from './profiles.js'
import {findProxy} from './proxies.js'
import {resolveProgram, splitCommand} from './secret_commands.js'
import {loadTls} from './tls.js'
import {isTable} from './toml.js'
import {parseUrl} from './urls.js'
import {parseTemplate} from './via_template.js'

/** The result of a check. Without a profile, it is about the whole file. */
export interface Finding {
  profile?: string
  setting?: string
  verdict: 'ok' | 'warning' | 'failed'
  /** A sentence. Empty if the verdict is `ok`. */
  message: string
  /** Whether the value would be wrong on every machine. */
  isMalformed?: boolean
}

/** Checks a config file without asking a broker and without running the commands in it. */
export async function checkProfiles(context: Context, profiles: Profiles): Promise<Finding[]> {
  const {file, tables} = profiles
  const all: Finding[] = [...(await checkFile(profiles))]
  for (const [name, table] of tables) {
    if (isTable(table)) all.push(...(await checkProfile(context, table, name, file)))
    else all.push({profile: name, verdict: 'failed', message: `${file} must hold only tables, one for each profile.`})
  }
  return [...all, ...(await checkChoice(profiles)), ...(await checkOthers(context, profiles))]
}

/** Finds out whether the profile of `config use` has gone. */
async function checkChoice(profiles: Profiles): Promise<Finding[]> {
  const {current: profile, tables} = profiles
  if (profile === undefined || tables.has(profile)) return []
  if ((await profiles.others())?.names.includes(profile)) return []
  return [
    {profile, setting: currentKey, verdict: 'failed', message: 'There is no such profile: choose one with config use.'},
  ]
}

/** Checks the profiles of rabbitmqadmin, except for names that our own file has too. */
async function checkOthers(context: Context, profiles: Profiles): Promise<Finding[]> {
  const others = await profiles.others()
  const found: Finding[] = []
  for (const profile of others?.names.filter((name) => !profiles.tables.has(name)) ?? []) {
    const read = await attempt(() => others?.profile(profile))
    const {layer, warnings = []} = typeof read === 'object' ? read : {}
    const problem = typeof read === 'string' ? read : await attempt(() => (layer ? checkTogether(layer, context) : ''))
    if (problem !== '') found.push({profile, verdict: 'failed', message: problem})
    else found.push(...warnings.map((message): Finding => ({profile, verdict: 'warning', message})))
    if (problem === '' && warnings.length === 0) found.push({profile, verdict: 'ok', message: ''})
  }
  return found
}

/** Returns a finding for each key of a profile, and another one if the keys do not fit together. */
export async function checkProfile(
  context: Context,
  table: Readonly<Record<string, unknown>>,
  profile: string,
  file: string,
): Promise<Finding[]> {
  const found: Finding[] = []
  for (const [key, value] of Object.entries(table)) {
    const about = {profile, setting: key}
    const layer = await attempt(() => profileLayer({[key]: value}, profile, file))
    const problem = typeof layer === 'string' ? layer : await attempt(() => checks[key as Key]?.(layer, context) ?? '')
    const isMalformed = typeof layer === 'string' || (problem !== '' && valueChecks.has(key))
    const worry = typeof layer === 'string' || problem !== '' ? undefined : doubts[key as Key]?.(layer)
    if (problem !== '') found.push({...about, verdict: 'failed', message: problem, isMalformed})
    else if (worry) found.push({...about, verdict: 'warning', message: worry})
    else found.push({...about, verdict: 'ok', message: ''})
  }
  if (found.some(({verdict}) => verdict === 'failed')) return found
  const layer = profileLayer(table, profile, file)
  const together = await attempt(() => checkTogether(layer, context))
  if (together !== '') found.push({profile, verdict: 'failed', message: together})
  else if (layer.values.url === undefined && credentials.some((key) => layer.values[key] !== undefined)) {
    const message = 'Without a url, its credentials are only for http://localhost:15672.'
    found.push({profile, verdict: 'warning', message})
  }
  return found
}

const credentials: readonly Key[] = ['password', 'password_file', 'password_command', 'token', 'token_command', 'cert']
/** The keys whose checks do not depend on the machine. */
const valueChecks: ReadonlySet<string> = new Set<Key>(['url', 'endpoint_order', 'username', 'token', 'proxy', 'node'])

type Check = (layer: Layer, context: Context) => string | Promise<string>

/** Return a problem, or an empty text. They may also throw a ToolError. */
const checks: {[K in Key]?: Check} = {
  url: (layer) => {
    for (const url of layer.values.url ?? []) parseUrl(url, layer)
    return ''
  },
  endpoint_order: async (layer) => `${await arrange([], findSetting([layer], 'endpoint_order'), {})}`,
  username: async (layer, context) => {
    await new Logins(context).choose([layer], nowhere)
    return ''
  },
  token: ({values}) => {
    expectToken(`${values.token}`)
    return ''
  },
  password_file: async (layer, context) => {
    await new Logins(context).choose([layer], nowhere)
    return ''
  },
  password_command: (layer, context) => checkProgram(layer, context, 'password_command'),
  token_command: (layer, context) => checkProgram(layer, context, 'token_command'),
  via: checkVia,
  cacert: async (layer, context) => {
    await loadTls({cacert: findSetting([layer], 'cacert'), insecure: false}, context)
    return ''
  },
  proxy: (layer) => {
    findProxy(new URL('http://host.invalid'), findSetting([layer], 'proxy'), {})
    return ''
  },
  node: ({values}) => {
    try {
      fullName(`${values.node}`)
    } catch (cause) {
      throw new ToolError(`The node name ${JSON.stringify(values.node)} is invalid.`, 'dataError', {cause})
    }
    return ''
  },
}

/** Warn about values that work but are not safe. */
const doubts: {[K in Key]?: (layer: Layer) => string | undefined} = {
  insecure: ({values}) => (values.insecure ? 'Any server is trusted: cacert is safer.' : undefined),
  url: (layer) => {
    const open = layer.values.url?.map((url) => parseUrl(url, layer).url).find(isUnencrypted)
    return open && `Requests to ${open.origin} are not encrypted: https is safer.`
  },
}

const isUnencrypted = ({protocol, hostname}: URL) => protocol === 'http:' && !isLoopback(hostname)
const nowhere: UrlSource = {address: {url: new URL('http://localhost:15672')}}

async function checkTogether(layer: Layer, context: Context): Promise<string> {
  const [url] = layer.values.url ?? []
  const urlSource = url === undefined ? {...nowhere, layer} : {address: parseUrl(url, layer), layer}
  await new Logins(context).choose([layer], urlSource)
  const {
    cacert,
    cert,
    key,
    key_passphrase: passphrase,
  } = Object.fromEntries(keys.map((each) => [each, findSetting([layer], each)]))
  await loadTls({cacert, cert, key, passphrase, insecure: false} as Parameters<typeof loadTls>[0], context)
  return ''
}

async function checkProgram(layer: Layer, {env}: Context, key: 'password_command' | 'token_command'): Promise<string> {
  const [program = ''] = splitCommand(layer.values[key] ?? [], layer.source(key))
  return expectProgram(env, program, resolveProgram(program, layer.file ?? ''), layer.source(key))
}

async function checkVia(layer: Layer, {env}: Context): Promise<string> {
  const via = findSetting([layer], 'via')
  const [program = ''] = via ? parseTemplate(via) : []
  return expectProgram(env, program, program, layer.source('via'))
}

/** Returns a problem, or an empty text. A name without a slash is looked up in PATH. */
async function expectProgram(env: NodeJS.ProcessEnv, program: string, path: string, source: string): Promise<string> {
  const folders = path.includes('/') ? [''] : (env.PATH ?? '').split(delimiter)
  for (const folder of folders) if (await isExecutable(folder ? join(folder, path) : path)) return ''
  return `${program} of ${source} is not a program that this machine can run.`
}

async function isExecutable(path: string): Promise<boolean> {
  const isFile = await stat(path).then(
    (entry) => entry.isFile(),
    () => false,
  )
  return (
    isFile &&
    access(path, constants.X_OK).then(
      () => true,
      () => false,
    )
  )
}

/** Checks who may read and write a config file. */
export async function checkFile({file, tables}: Pick<Profiles, 'file' | 'tables'>): Promise<Finding[]> {
  const used = [...tables.values()].filter(isTable).flatMap((table) => Object.keys(table))
  const doubt = await doubtOf(file)
  if (doubt) {
    const runs = used.some((key) => programs.has(key))
    const why = `${doubt.why.replace(/^others/, 'Others')}${runs ? ', so its commands are not run' : ''}`
    return [{verdict: runs ? 'failed' : 'warning', message: `${why}: ${doubt.remedy}.`}]
  }
  const {mode} = (process.platform !== 'win32' && (await stat(file).catch(() => undefined))) || {mode: 0}
  if ((mode & 0o044) === 0 || !used.some((key) => secretKeys().includes(key))) return []
  return [{verdict: 'warning', message: `Others may read ${file}, which holds secrets: try chmod 600.`}]
}

/** Returns the message if the work throws a ToolError. */
async function attempt<T>(work: () => T | Promise<T>): Promise<T | string> {
  try {
    return await work()
  } catch (error) {
    if (error instanceof ToolError) return error.message
    throw error
  }
}
