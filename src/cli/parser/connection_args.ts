import {stripUserinfo} from '../../lib/redact.js'
import type {Options} from './tokenize.js'

/** The connection flags, except for passwords, tokens and headers. */
const names = [
  'config',
  'profile',
  'url',
  'kubernetes',
  'kube-context',
  'kube-service',
  'kube-secret',
  'ssh',
  'username',
  'password-file',
  'cacert',
  'cert',
  'key',
  'tls-server-name',
  'insecure',
  'proxy',
] as const

/** The flags with which another command reaches the same broker, such as `--profile prod`. Secrets are omitted. */
export const toConnectionArgs = (options: Options): string[] =>
  names.flatMap((name) => {
    const values = options.get(name) ?? []
    if (typeof values === 'boolean') return [values ? `--${name}` : `--no-${name}`]
    return values.flatMap((value) => [`--${name}`, value.includes('://') ? stripUserinfo(value) : value])
  })
