import {AdminFlagError} from './errors.ts'

interface FlagDefinition {
  short?: string
  long: string
  /** The name of the value in the help. A boolean flag has none. */
  value?: string
  /** The value that a boolean flag sets. */
  constValue?: 'True' | 'False'
  summary: string
}

/** The flags of rabbitmqadmin, by their keys in its configuration file. */
export const adminFlags = {
  config: {short: '-c', long: '--config', value: 'CONFIG', summary: 'configuration file (~/.rabbitmqadmin.conf)'},
  node: {short: '-N', long: '--node', value: 'NODE', summary: 'section of the configuration file (default)'},
  hostname: {short: '-H', long: '--host', value: 'HOST', summary: 'host of the management API (localhost)'},
  port: {short: '-P', long: '--port', value: 'PORT', summary: 'port of the management API (15672)'},
  path_prefix: {long: '--path-prefix', value: 'PATH', summary: 'path prefix before /api'},
  vhost: {
    short: '-V',
    long: '--vhost',
    value: 'VHOST',
    summary: 'virtual host (all of them for list, / for everything else)',
  },
  username: {short: '-u', long: '--username', value: 'USERNAME', summary: 'user (guest)'},
  password: {short: '-p', long: '--password', value: 'PASSWORD', summary: 'password of the user (guest)'},
  base_uri: {
    short: '-U',
    long: '--base-uri',
    value: 'URI',
    summary: 'host, port, user and password in one URI, such as http://guest:guest@localhost:15672',
  },
  verbose: {short: '-q', long: '--quiet', constValue: 'False', summary: 'print results only'},
  ssl: {short: '-s', long: '--ssl', constValue: 'True', summary: 'use TLS'},
  ssl_key_file: {long: '--ssl-key-file', value: 'FILE', summary: 'key of the client certificate, in PEM'},
  ssl_cert_file: {long: '--ssl-cert-file', value: 'FILE', summary: 'client certificate, in PEM'},
  ssl_ca_cert_file: {long: '--ssl-ca-cert-file', value: 'FILE', summary: 'CA certificates to trust, in PEM'},
  ssl_disable_hostname_verification: {
    long: '--ssl-disable-hostname-verification',
    constValue: 'True',
    summary: 'accept a trusted certificate that is for another host',
  },
  ssl_insecure: {short: '-k', long: '--ssl-insecure', constValue: 'True', summary: 'accept any certificate'},
  request_timeout: {
    short: '-t',
    long: '--request-timeout',
    value: 'SECONDS',
    summary: 'response timeout in seconds (120)',
  },
  format: {
    short: '-f',
    long: '--format',
    value: 'FORMAT',
    summary: 'raw_json, pretty_json, tsv, long, table, kvp or bash (table)',
  },
  sort: {short: '-S', long: '--sort', value: 'COLUMN', summary: 'column to sort a list by'},
  sort_reverse: {short: '-R', long: '--sort-reverse', constValue: 'True', summary: 'sort in descending order'},
  depth: {short: '-d', long: '--depth', value: 'DEPTH', summary: 'how many levels of nested values become columns (1)'},
  bash_completion: {long: '--bash-completion', constValue: 'True', summary: 'print a completion script for bash'},
  version: {long: '--version', constValue: 'True', summary: 'print the version'},
  help: {short: '-h', long: '--help', constValue: 'True', summary: 'print this help'},
} as const satisfies Record<string, FlagDefinition>

export type AdminSettingKey = keyof typeof adminFlags

/** rabbitmqadmin's settings by key, as text in the notation of its configuration file: a boolean is `True` or `False`. */
export type AdminSettingValues = Partial<Record<AdminSettingKey | 'declare_vhost', string>>

export interface AdminCommandLine {
  values: AdminSettingValues
  args: string[]
}

type FlagEntry = readonly [AdminSettingKey, FlagDefinition]

const flagEntries = Object.entries(adminFlags) as [AdminSettingKey, FlagDefinition][]

/**
 * Parses a command line as Python's optparse does. Flags may appear anywhere before `--`, a long flag may be
 * abbreviated to a unique prefix, and the last occurrence of a flag wins.
 *
 * @throws AdminFlagError
 */
export function parseAdminCommandLine(argv: readonly string[]): AdminCommandLine {
  const values: AdminSettingValues = {}
  const args: string[] = []
  const remaining = [...argv]
  const setFlag = ([key, {value, constValue}]: FlagEntry, name: string, inlineValue?: string) => {
    const text = value === undefined ? constValue : (inlineValue ?? remaining.shift())
    if (text === undefined) throw new AdminFlagError(`${name} option requires 1 argument`)
    if (key === 'request_timeout' && !/^\s*[+-]?\d+\s*$/.test(text))
      throw new AdminFlagError(`option ${name}: invalid integer value: '${text}'`)
    values[key] = text
  }
  while (remaining.length > 0 && values.help === undefined) {
    const token = remaining.shift() as string
    if (token === '--') return {values, args: [...args, ...remaining]}
    if (token.startsWith('--')) {
      const [, prefix = '', inlineValue] = /^([^=]*)(?:=(.*))?$/s.exec(token) ?? []
      const flag = findLongFlag(prefix)
      const {long, value} = flag[1]
      if (value === undefined && inlineValue !== undefined)
        throw new AdminFlagError(`${long} option does not take a value`)
      setFlag(flag, long, inlineValue)
    } else if (token.startsWith('-') && token !== '-') {
      parseShortFlags(token, setFlag)
    } else args.push(token)
  }
  return {values, args}
}

function findLongFlag(prefix: string): FlagEntry {
  const matches = flagEntries.filter(([, {long}]) => long.startsWith(prefix))
  if (matches.length === 0) throw new AdminFlagError(`no such option: ${prefix}`)
  const match = matches.length === 1 ? matches[0] : matches.find(([, {long}]) => long === prefix)
  if (match) return match
  const names = matches.map(([, {long}]) => long).sort()
  throw new AdminFlagError(`ambiguous option: ${prefix} (${names.join(', ')}?)`)
}

/** Parses a token such as `-qf` or `-Hmq1`: boolean flags, optionally followed by one flag that takes a value. */
function parseShortFlags(token: string, setFlag: (flag: FlagEntry, name: string, inlineValue?: string) => void): void {
  const letters = [...token.slice(1)]
  while (letters.length > 0) {
    const name = `-${letters.shift()}`
    const flag = flagEntries.find(([, {short}]) => short === name)
    if (!flag) throw new AdminFlagError(`no such option: ${name}`)
    const inlineValue = flag[1].value === undefined ? undefined : letters.splice(0).join('')
    setFlag(flag, name, inlineValue || undefined)
  }
}
