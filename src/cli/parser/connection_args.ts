import {stripUserinfo} from '../../lib/redact.js'
import type {Options} from './tokenize.js'

/** The connection flags, except for passwords and tokens. */
const names = [
  'config',
  'profile',
  'url',
  'username',
  'password-file',
  'cacert',
  'cert',
  'key',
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
