import {basename} from 'node:path'
import {ConfigError} from '../lib/errors.ts'
import {toProgramName} from '../lib/redact.ts'
import {posixJoin} from '../lib/shell_quote.ts'
import {shellSplit} from '../lib/shell_split.ts'
import type {SourcedValue} from './layers.ts'

/** The tokens of --via, which may contain the placeholders {node}, {host}, {short_host} and {command}. */
export type ViaTemplate = readonly string[]

export interface NodePlaceholders {
  node: string
  host: string
  /** The first label of the host. In Kubernetes, it is the name of the pod. */
  short_host: string
}

export const nodePlaceholderNames: readonly string[] = ['node', 'host', 'short_host'] satisfies Array<
  keyof NodePlaceholders
>

const placeholderPattern = /\{(\w+)\}/g
const findPlaceholders = (template: ViaTemplate) =>
  template.flatMap((token) => [...token.matchAll(placeholderPattern)].map(([, name = '']) => name))

/** Programs that join the arguments after the host with spaces and pass the result to a shell. */
const remoteShells = new Set(['ssh', 'autossh', 'slogin', 'rsh'])

export const findRemoteShell = (template: ViaTemplate): string | undefined =>
  template.find((token) => remoteShells.has(toProgramName(token)))

/**
 * Parses the `via` setting, a command line such as `ssh {host} {command}`.
 *
 * @throws UsageError (64) or ConfigError (78) if the template uses shell syntax or an unknown placeholder, ends in
 *   `rabbitmqctl` (which rmqctl appends itself), or runs ssh without {command}
 */
export function parseTemplate({value, source, layer}: SourcedValue<string>): ViaTemplate {
  const tokens = splitTemplate(value, [...nodePlaceholderNames, 'command'], (problem) =>
    layer.createError(`${source} ${problem}`),
  )
  if (tokens.at(-1) === 'rabbitmqctl')
    throw layer.createError(`${source} must not end in rabbitmqctl: rmqctl appends the name of the tool itself.`)
  const remoteShell = findRemoteShell(tokens)
  if (remoteShell !== undefined && !findPlaceholders(tokens).includes('command'))
    throw new ConfigError(
      `${source} runs ${basename(remoteShell)}, which passes the command to a shell: add {command}, which quotes it, for example 'ssh {host} {command}'.`,
    )
  return tokens
}

/**
 * Splits a command line into arguments.
 *
 * @param placeholders the names of the placeholders that the text may contain
 * @param createError builds the error for shell syntax, a missing program or an unknown placeholder. Its argument is worded
 *   to follow the name of the setting, such as `must begin with a program.`
 */
export function splitTemplate(
  text: string,
  placeholders: readonly string[],
  createError: (problem: string) => Error,
): ViaTemplate {
  const tokens = shellSplit(text)
  if (!tokens) throw createError('is run without a shell: put special characters in quotes.')
  const [program = ''] = tokens
  if (program === '' || findPlaceholders([program]).length > 0) throw createError('must begin with a program.')
  const unknown = findPlaceholders(tokens).find((name) => !placeholders.includes(name))
  if (unknown === undefined) return tokens
  const known = placeholders.map((name) => `{${name}}`)
  throw createError(
    `has the unknown placeholder {${unknown}}: use ${known.slice(0, -1).join(', ')} or ${known.at(-1)}.`,
  )
}

/**
 * Returns the placeholders for a full node name. Their characters are restricted, so that the template's program cannot
 * interpret them as a flag or as several arguments.
 */
export function toPlaceholders(node: string, createError: (part: 'host' | 'name') => Error): NodePlaceholders {
  const [name = '', host = ''] = node.split(/@(.*)/s)
  if (!/^[A-Za-z0-9][A-Za-z0-9.-]*$/.test(host)) throw createError('host')
  if (!/^[A-Za-z0-9][\w.-]*$/.test(name)) throw createError('name')
  return {node, host, short_host: host.replace(/\..*/, '')}
}

export const hasNodePlaceholder = (template: ViaTemplate): boolean =>
  findPlaceholders(template).some((name) => nodePlaceholderNames.includes(name))

/** Substitutes the placeholders. {command} becomes `argv` as one quoted string. Without it, `argv` is appended. */
export function fillTemplate(
  template: ViaTemplate,
  placeholders: Partial<NodePlaceholders>,
  argv: readonly string[],
): string[] {
  const values = new Map(Object.entries({...placeholders, command: posixJoin(argv)}))
  const tokens = template.map((token) =>
    token.replace(placeholderPattern, (text, name: string) => values.get(name) ?? text),
  )
  return findPlaceholders(template).includes('command') ? tokens : [...tokens, ...argv]
}
