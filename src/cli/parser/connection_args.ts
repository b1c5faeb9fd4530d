import {stripUserinfo} from '../../lib/redact.js'
import type {Options} from './tokenize.js'

/** The options that say where to connect and as whom, except for passwords and tokens. */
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

/** The options with which another command reaches the same broker, such as `--profile prod`. Secrets are left out. */
export const connectionWords = (options: Options): string[] =>
  names.flatMap((name) => {
    const given = options.get(name) ?? []
    if (typeof given === 'boolean') return [given ? `--${name}` : `--no-${name}`]
    return given.flatMap((value) => [`--${name}`, value.includes('://') ? stripUserinfo(value) : value])
  })
