import {basename} from 'node:path'
import {ConfigError} from '../lib/errors.js'
import {shellJoin} from '../lib/shell_quote.js'
import {shellSplit} from '../lib/shell_split.js'
import type {SourcedValue} from './layers.js'

/** The tokens of --via, which may contain the placeholders {node}, {host} and {command}. */
export type ViaTemplate = readonly string[]

/** The values of {node} and {host}. */
export interface NodePlaceholders {
  node: string
  host: string
}

const placeholderPattern = /\{(\w+)\}/g
const isKnownPlaceholder = (name: string) => name === 'node' || name === 'host' || name === 'command'
const findPlaceholders = (template: ViaTemplate) =>
  template.flatMap((token) => [...token.matchAll(placeholderPattern)].map(([, name = '']) => name))

/** Programs that join the arguments after the host with spaces and pass the result to a shell. */
const remoteShells = new Set(['ssh', 'autossh', 'slogin', 'rsh'])

/**
 * @throws UsageError (64) or ConfigError (78) if the template uses shell syntax or an unknown placeholder, or runs ssh
 *   without {command}
 */
export function parseTemplate({value, source, layer}: SourcedValue<string>): ViaTemplate {
  const tokens = shellSplit(value)
  if (!tokens) throw layer.createError(`${source} is run without a shell: put special characters in quotes.`)
  const [program = ''] = tokens
  if (program === '' || findPlaceholders([program]).length > 0)
    throw layer.createError(`${source} must begin with a program.`)
  const unknownPlaceholder = findPlaceholders(tokens).find((name) => !isKnownPlaceholder(name))
  if (unknownPlaceholder !== undefined)
    throw layer.createError(
      `${source} has the unknown placeholder {${unknownPlaceholder}}: use {node}, {host} or {command}.`,
    )
  const remoteShell = tokens.find((token) => remoteShells.has(basename(token, '.exe')))
  if (remoteShell !== undefined && !findPlaceholders(tokens).includes('command'))
    throw new ConfigError(
      `${source} runs ${basename(remoteShell)}, which passes the command to a shell: add {command}, which quotes it, for example 'ssh {host} {command}'.`,
    )
  return tokens
}

/** Whether the template contains {node} or {host}. */
export const hasNodePlaceholder = (template: ViaTemplate): boolean =>
  findPlaceholders(template).some((name) => name === 'node' || name === 'host')

/**
 * Substitutes the placeholders. {command} becomes a shell-quoted command line. Without it, the command's arguments are
 * appended.
 */
export function fillTemplate(template: ViaTemplate, placeholders: NodePlaceholders, argv: readonly string[]): string[] {
  const values = new Map(Object.entries({...placeholders, command: shellJoin(argv)}))
  const tokens = template.map((token) =>
    token.replace(placeholderPattern, (text, name: string) => values.get(name) ?? text),
  )
  return findPlaceholders(template).includes('command') ? tokens : [...tokens, ...argv]
}
