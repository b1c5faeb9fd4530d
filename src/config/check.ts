import {stat} from 'node:fs/promises'
import {validateToken} from '../client/http/auth.ts'
import {isLoopback} from '../client/http/options.ts'
import {type Explanation, formatExplanation, ToolError} from '../lib/errors.ts'
import {findOwnershipProblem} from '../lib/file_owners.ts'
import {shellJoin} from '../lib/shell_quote.ts'
import {capitalize, endSentence} from '../lib/text.ts'
import type {Context} from '../output/context.ts'
import {assertConsistentProfile} from './contradictions.ts'
import {CredentialResolver} from './credentials.ts'
import {orderEndpoints} from './endpoint_order.ts'
import {checkExecutable} from './executables.ts'
import {parseHeaders} from './headers.ts'
import {
  commandKeys,
  createProfileLayer,
  findSetting,
  type SettingKey,
  type SettingsLayer,
  type SourcedValue,
  secretKeys,
} from './layers.ts'
import {localVia} from './local_via.ts'
import {qualifyNodeName} from './node_name.ts'
import {findOAuthSettings, parseIssuer} from './oauth/settings.ts'
import {currentProfileKey, type Profiles} from './profiles.ts'
import {findProxy} from './proxies.ts'
import {resolveProgram, type SecretCommandKey, splitCommand} from './secret_commands.ts'
import {findTlsFiles} from './sources.ts'
import {findKubernetesTarget, findUrls, hasAddress, restrictToTarget, type UrlSource} from './target.ts'
import {loadTls} from './tls.ts'
import {isTable, type TomlTable} from './toml.ts'
import {parseDestination} from './tunnels/ssh.ts'
import {extractUserinfo, parseUrl} from './urls.ts'
import {parseTemplate} from './via_template.ts'

/** The result of validating one setting, one profile or, if `profile` is absent, the config file as a whole. */
export interface ConfigFinding {
  profile?: string
  setting?: string
  status: 'ok' | 'warning' | 'failed'
  /** A sentence that describes the problem, or '' if `status` is `ok`. */
  message: string
  /** Whether the value is invalid on every machine, as one of the wrong type is and a missing file is not. */
  isMalformed?: boolean
  /** Whether settings exclude each other, such as `password` and `token`. The message names their keys. */
  isContradiction?: boolean
}

/** Validates a config file without contacting a broker or running the commands that it configures. */
export async function checkProfiles(context: Context, profiles: Profiles): Promise<ConfigFinding[]> {
  const {file, tables} = profiles
  const fileProblems = await checkFilePermissions(profiles)
  const findings: ConfigFinding[] = fileProblems.map((each) => ({
    status: each.status,
    message: formatExplanation(each),
  }))
  for (const [name, table] of tables) {
    if (isTable(table)) findings.push(...(await checkProfile(context, table, name, file)))
    else
      findings.push({
        profile: name,
        status: 'failed',
        message: `${file} must contain only tables, one for each profile.`,
      })
  }
  return [...findings, ...checkCurrentProfile(profiles)]
}

function checkCurrentProfile({current: profile, tables}: Profiles): ConfigFinding[] {
  if (profile === undefined || tables.has(profile)) return []
  const message = 'There is no such profile: choose one with config use.'
  return [{profile, setting: currentProfileKey, status: 'failed', message}]
}

/** Returns a finding for each setting, and at most one more for the profile as a whole. */
export async function checkProfile(
  context: Context,
  table: TomlTable,
  profile: string,
  file: string,
): Promise<ConfigFinding[]> {
  const findings: ConfigFinding[] = []
  for (const [key, value] of Object.entries(table))
    findings.push(await checkSetting(context, {profile, setting: key, file}, value))
  const wellFormed = Object.entries(table).filter(
    ([key]) => !findings.some(({setting, isMalformed}) => isMalformed && setting === key),
  )
  const contradiction = await findProblem(() => assertConsistentProfile(Object.fromEntries(wellFormed), profile, file))
  if (contradiction !== '') findings.push({profile, status: 'failed', message: contradiction, isContradiction: true})
  if (findings.some(({status}) => status === 'failed')) return findings
  const layer = createProfileLayer(table, profile, file)
  const combinationProblem = await findProblem(() => checkCombination(layer, context))
  if (combinationProblem !== '') return [...findings, {profile, status: 'failed', message: combinationProblem}]
  const warning = findImplicitTargetWarning(layer, profile)
  return warning ? [...findings, {profile, status: 'warning', message: warning}] : findings
}

async function checkSetting(
  context: Context,
  {profile, setting, file}: {profile: string; setting: string; file: string},
  value: unknown,
): Promise<ConfigFinding> {
  const createLayer = () => createProfileLayer({[setting]: value}, profile, file)
  const typeProblem = await findProblem(createLayer)
  if (typeProblem !== '') return {profile, setting, status: 'failed', message: typeProblem, isMalformed: true}
  const layer = createLayer()
  const problem = await findProblem(() => errorChecks[setting as SettingKey]?.(layer, context))
  if (problem !== '')
    return {profile, setting, status: 'failed', message: problem, isMalformed: machineIndependentKeys.has(setting)}
  const warning = warningChecks[setting as SettingKey]?.(layer)
  return {profile, setting, status: warning ? 'warning' : 'ok', message: warning ?? ''}
}

function findImplicitTargetWarning(layer: SettingsLayer, profile: string): string | undefined {
  const {values} = layer
  if (!hasAddress(layer) && credentialKeys.some((key) => values[key] !== undefined))
    return 'Without a url, the credentials of the profile are only for http://localhost:15672.'
  if (values.kubernetes === undefined) return undefined
  if (values.kube_context === undefined) return "Without a kube_context, the profile follows kubectl's current context."
  if (values.kube_cluster !== undefined) return undefined
  const command = shellJoin(['rmqctl', 'config', 'edit', profile, `kube_context=${values.kube_context}`])
  return `Without a kube_cluster, the profile follows KUBECONFIG. To pin its cluster where kubectl has that context, run: ${command}`
}

const credentialKeys: readonly SettingKey[] = [
  'password',
  'password_file',
  'password_command',
  'token',
  'token_command',
  'oauth_issuer',
  'http_header',
  'cert',
]
/** The keys of `errorChecks` whose check does not depend on the files and programs of this machine. */
const machineIndependentKeys: ReadonlySet<string> = new Set<SettingKey>([
  'url',
  'kubernetes',
  'ssh',
  'http_header',
  'tls_server_name',
  'oauth_issuer',
  'endpoint_order',
  'username',
  'token',
  'proxy',
  'node',
])

type SettingCheck = (layer: SettingsLayer, context: Context) => unknown

const checkCredentials: SettingCheck = (layer, context) =>
  new CredentialResolver(context).select([layer], defaultUrlSource)

/** The checks for invalid values. Each throws a ToolError that describes the problem. */
const errorChecks: {[K in SettingKey]?: SettingCheck} = {
  url: (layer) => layer.values.url?.map((url) => parseUrl(url, layer)),
  kubernetes: (layer) => findKubernetesTarget([layer]),
  ssh: (layer) => parseDestination(findSetting([layer], 'ssh') as SourcedValue<string>),
  http_header: (layer) => parseHeaders(findSetting([layer], 'http_header') as SourcedValue<string[]>),
  tls_server_name: (layer, context) => loadTls(findTlsFiles([layer]), context),
  oauth_issuer: (layer) => parseIssuer(findSetting([layer], 'oauth_issuer') as SourcedValue<string>),
  endpoint_order: (layer) => orderEndpoints([], findSetting([layer], 'endpoint_order'), {}),
  username: checkCredentials,
  token: ({values, source}) => validateToken(`${values.token}`, source('token')),
  password_file: checkCredentials,
  password_command: (layer, context) => checkSecretCommand(layer, context, 'password_command'),
  token_command: (layer, context) => checkSecretCommand(layer, context, 'token_command'),
  via: checkVia,
  cacert: (layer, context) => loadTls({cacert: findSetting([layer], 'cacert'), insecure: false}, context),
  proxy: (layer) => findProxy(new URL('http://host.invalid'), findSetting([layer], 'proxy'), {}),
  node: ({values}) => {
    try {
      qualifyNodeName(`${values.node}`)
    } catch (cause) {
      throw new ToolError(`The node name ${JSON.stringify(values.node)} is invalid.`, 'dataError', {cause})
    }
  },
}

const warningChecks: {[K in SettingKey]?: (layer: SettingsLayer) => string | undefined} = {
  insecure: ({values}) => (values.insecure ? 'Certificate verification is disabled: use cacert instead.' : undefined),
  url: (layer) => {
    const unencryptedUrl = layer.values.url?.map((url) => parseUrl(url, layer).url).find(isUnencrypted)
    return unencryptedUrl && `Requests to ${unencryptedUrl.origin} are not encrypted: use https.`
  },
}

const isUnencrypted = ({protocol, hostname}: URL) => protocol === 'http:' && !isLoopback(hostname)
const defaultUrlSource: UrlSource = {address: {url: new URL('http://localhost:15672')}}

async function checkCombination(layer: SettingsLayer, context: Context): Promise<void> {
  const layers = restrictToTarget([layer])
  const [urlSource = defaultUrlSource] = findUrls(layers)
  await new CredentialResolver(context).select(layers, urlSource)
  await loadTls(findTlsFiles(layers), context)
  findOAuthSettings(layers)
  if (layer.values.ssh !== undefined) checkExecutable(context.env, 'ssh', 'ssh', layer.source('ssh'))
  if (layer.values.kubernetes !== undefined)
    checkExecutable(context.env, 'kubectl', 'kubectl', layer.source('kubernetes'))
}

async function checkSecretCommand(layer: SettingsLayer, {env}: Context, key: SecretCommandKey): Promise<void> {
  const [program = ''] = splitCommand(layer.values[key] ?? [], layer.source(key))
  checkExecutable(env, program, resolveProgram(program, layer.file ?? ''), layer.source(key))
}

async function checkVia(layer: SettingsLayer, {env}: Context): Promise<void> {
  const via = findSetting([layer], 'via')
  if (via?.value === localVia) return
  const [program = ''] = via ? parseTemplate(via) : []
  checkExecutable(env, program, program, layer.source('via'))
}

type FileProblem = Pick<ConfigFinding, 'status'> & Explanation

/** Checks whether other users can modify a config file or read the secrets in it. */
export async function checkFilePermissions(profiles: Pick<Profiles, 'file' | 'tables'>): Promise<FileProblem[]> {
  const {file, tables} = profiles
  const profileTables = [...tables.values()].filter(isTable)
  const usedKeys = profileTables.flatMap((table) => Object.keys(table))
  const trustProblem = await findOwnershipProblem(file)
  if (trustProblem) {
    const hasCommands = usedKeys.some((key) => commandKeys.has(key))
    const summary = `${capitalize(trustProblem.reason)}${hasCommands ? ', so its commands are not run' : ''}`
    return [{status: hasCommands ? 'failed' : 'warning', summary, detail: endSentence(trustProblem.remedy)}]
  }
  const {mode} = (process.platform !== 'win32' && (await stat(file).catch(() => undefined))) || {mode: 0}
  if ((mode & 0o044) === 0 || !profileTables.some(hasSecret)) return []
  return [
    {status: 'warning', summary: `Other users can read ${file}, which contains secrets`, detail: 'run chmod 600.'},
  ]
}

function hasSecret(profile: TomlTable): boolean {
  const urls = [profile.url, profile.proxy].flat().filter((url) => typeof url === 'string')
  return secretKeys.some((key) => key in profile) || urls.some((url) => extractUserinfo(url).password !== '')
}

async function findProblem(check: () => unknown): Promise<string> {
  try {
    await check()
    return ''
  } catch (error) {
    if (error instanceof ToolError) return error.message
    throw error
  }
}
