import {BadOption} from './failures.js'

interface Option {
  short?: string
  long: string
  /** What help calls its value. A switch has none. */
  value?: string
  /** What a switch sets. */
  sets?: 'True' | 'False'
  summary: string
}

/** The options of rabbitmqadmin, by their keys in its configuration file. */
export const options = {
  config: {short: '-c', long: '--config', value: 'CONFIG', summary: 'configuration file (~/.rabbitmqadmin.conf)'},
  node: {short: '-N', long: '--node', value: 'NODE', summary: 'section of the configuration file (default)'},
  hostname: {short: '-H', long: '--host', value: 'HOST', summary: 'host of the management API (localhost)'},
  port: {short: '-P', long: '--port', value: 'PORT', summary: 'port of the management API (15672)'},
  path_prefix: {long: '--path-prefix', value: 'PATH', summary: 'path in front of /api'},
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
  verbose: {short: '-q', long: '--quiet', sets: 'False', summary: 'print results only'},
  ssl: {short: '-s', long: '--ssl', sets: 'True', summary: 'use TLS'},
  ssl_key_file: {long: '--ssl-key-file', value: 'FILE', summary: 'key of the client certificate, in PEM'},
  ssl_cert_file: {long: '--ssl-cert-file', value: 'FILE', summary: 'client certificate, in PEM'},
  ssl_ca_cert_file: {long: '--ssl-ca-cert-file', value: 'FILE', summary: 'CA certificates to trust, in PEM'},
  ssl_disable_hostname_verification: {
    long: '--ssl-disable-hostname-verification',
    sets: 'True',
    summary: 'accept a trusted certificate that is for another host',
  },
  ssl_insecure: {short: '-k', long: '--ssl-insecure', sets: 'True', summary: 'accept any certificate'},
  request_timeout: {
    short: '-t',
    long: '--request-timeout',
    value: 'SECONDS',
    summary: 'how long to wait for an answer (120)',
  },
  format: {
    short: '-f',
    long: '--format',
    value: 'FORMAT',
    summary: 'raw_json, pretty_json, tsv, long, table, kvp or bash (table)',
  },
  sort: {short: '-S', long: '--sort', value: 'COLUMN', summary: 'column to sort a list by'},
  sort_reverse: {short: '-R', long: '--sort-reverse', sets: 'True', summary: 'sort in descending order'},
  depth: {short: '-d', long: '--depth', value: 'DEPTH', summary: 'how many levels of nested values become columns (1)'},
  bash_completion: {long: '--bash-completion', sets: 'True', summary: 'print a completion script for bash'},
  version: {long: '--version', sets: 'True', summary: 'print the version'},
  help: {short: '-h', long: '--help', sets: 'True', summary: 'print this help'},
} as const satisfies Record<string, Option>

export type Key = keyof typeof options

/** Values as the configuration file has them: a switch is `True` or `False`. */
export type Values = Partial<Record<Key | 'declare_vhost', string>>

export interface CommandLine {
  values: Values
  words: string[]
}

const all: ReadonlyArray<readonly [Key, Option]> = Object.entries(options) as [Key, Option][]

/**
 * Reads a command line as Python's optparse does. Options may stand anywhere before `--`. A long option may be shortened if
 * no other one begins like it. The last one of a kind wins.
 *
 * @throws BadOption
 */
export function parseCommandLine(argv: readonly string[]): CommandLine {
  const values: Values = {}
  const words: string[] = []
  const left = [...argv]
  /** @param attached the value, if it is in the same word */
  const set = ([key, {value, sets}]: readonly [Key, Option], name: string, attached?: string) => {
    const text = value === undefined ? sets : (attached ?? left.shift())
    if (text === undefined) throw new BadOption(`${name} option requires 1 argument`)
    if (key === 'request_timeout' && !/^\s*[+-]?\d+\s*$/.test(text))
      throw new BadOption(`option ${name}: invalid integer value: '${text}'`)
    values[key] = text
  }
  while (left.length > 0 && values.help === undefined) {
    const word = left.shift() as string
    if (word === '--') return {values, words: [...words, ...left]}
    if (word.startsWith('--')) {
      const [, typed = '', attached] = /^([^=]*)(?:=(.*))?$/s.exec(word) ?? []
      const option = findLong(typed)
      const {long, value} = option[1]
      if (value === undefined && attached !== undefined) throw new BadOption(`${long} option does not take a value`)
      set(option, long, attached)
    } else if (word.startsWith('-') && word !== '-') {
      setShort(word, set)
    } else words.push(word)
  }
  return {values, words}
}

function findLong(typed: string): readonly [Key, Option] {
  const near = all.filter(([, {long}]) => long.startsWith(typed))
  const [first] = near
  const exact = near.find(([, {long}]) => long === typed)
  if (exact) return exact
  if (!first) throw new BadOption(`no such option: ${typed}`)
  if (near.length === 1) return first
  const names = near.map(([, {long}]) => long).sort()
  throw new BadOption(`ambiguous option: ${typed} (${names.join(', ')}?)`)
}

/** Reads a word such as `-qf` or `-Hmq1`: switches, and an option whose value follows. */
function setShort(word: string, set: (option: readonly [Key, Option], name: string, attached?: string) => void): void {
  const letters = [...word.slice(1)]
  while (letters.length > 0) {
    const name = `-${letters.shift()}`
    const option = all.find(([, {short}]) => short === name)
    if (!option) throw new BadOption(`no such option: ${name}`)
    const attached = option[1].value === undefined ? undefined : letters.splice(0).join('')
    set(option, name, attached || undefined)
  }
}
