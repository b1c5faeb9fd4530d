import {hostname} from 'node:os'

import {ToolError} from '../lib/errors.ts'

const hint = 'If using FQDN node names, use the -l / --longnames argument'
const errorMessages = {
  head: `node name head (the part before the @) is invalid. Only alphanumerics, _ and - characters are allowed.\n${hint}`,
  host: `hostname is invalid (possibly contains unsupported characters).\n${hint}.`,
}

/**
 * Completes a node name: `foo` gets the short hostname of this machine, and `@foo` becomes `rabbit@foo`.
 *
 * @throws ToolError (65) if the name is invalid
 */
export function qualifyNodeName(node: string): string {
  const [prefix = '', ...hostParts] = node.split('@')
  const head = node.startsWith('@') ? 'rabbit' : prefix
  const host = hostParts.join('@') || hostname().split('.')[0] || ''
  if (!/^[\w-]+$/.test(head)) throw invalidNodeNameError('head')
  if (!/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(host)) throw invalidNodeNameError('host')
  return `${head}@${host}`
}

/**
 * Resolves a node name that is specified together with a URL, and so must not be completed with this machine's hostname.
 *
 * @returns the name, with a host only if it had one, or `undefined` for `rabbit`. Ansible passes that name by default, so it
 *   is taken to mean whichever node responds at the URL.
 * @throws ToolError (65) if the name is invalid
 */
export function resolveNodeNameWithUrl(node: string): string | undefined {
  const name = qualifyNodeName(node)
  if (/@./.test(node)) return name
  const [prefix] = name.split('@')
  return prefix === 'rabbit' ? undefined : prefix
}

const invalidNodeNameError = (part: keyof typeof errorMessages) =>
  ToolError.bare(`Unsupported node name: ${errorMessages[part]}`, 'dataError')
