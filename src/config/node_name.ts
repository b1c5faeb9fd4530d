import {hostname} from 'node:os'

import {ToolError} from '../lib/errors.js'

const hint = 'If using FQDN node names, use the -l / --longnames argument'
const problems = {
  head: `node name head (the part before the @) is invalid. Only alphanumerics, _ and - characters are allowed.\n${hint}`,
  host: `hostname is invalid (possibly contains unsupported characters).\n${hint}.`,
}

/**
 * Completes the name of a node: `foo` becomes `foo@` with the short name of this host, and `@foo` becomes `rabbit@foo`.
 * @throws ToolError (65) for an invalid name
 */
export function fullName(node: string): string {
  const [before = '', ...behind] = node.split('@')
  const head = node.startsWith('@') ? 'rabbit' : before
  const host = behind.join('@') || hostname().split('.')[0] || ''
  if (!/^[\w-]+$/.test(head)) throw unsupportedError('head')
  if (!/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(host)) throw unsupportedError('host')
  return `${head}@${host}`
}

/**
 * Reads a node's name that is given together with a URL. A name without a host means the node at that URL, whatever its name is,
 * so nothing is returned.
 * @throws ToolError (65) for an invalid name
 */
export function nodeNameBesideUrl(node: string): string | undefined {
  const name = fullName(node)
  return /@./.test(node) ? name : undefined
}

const unsupportedError = (part: keyof typeof problems) =>
  new ToolError(`Unsupported node name: ${problems[part]}`, 'dataError', {layout: 'bare'})
