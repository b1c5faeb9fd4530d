import {stripUserinfo} from '../lib/redact.js'

/**
 * The connection flags that rmqctl repeats in the commands it suggests. Those for passwords, tokens and headers are left
 * out.
 */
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

/** Returns the flags with which another command reaches the same broker, such as `--profile prod`. Secrets are omitted. */
export const toConnectionArgs = (options: ReadonlyMap<string, unknown>): string[] =>
  names.flatMap((name) => {
    const values = options.get(name) ?? []
    if (typeof values === 'boolean') return [values ? `--${name}` : `--no-${name}`]
    return [values].flat().flatMap((value) => [`--${name}`, omitSecrets(name, String(value))])
  })

/**
 * Removes the credentials from the value of a connection flag: the userinfo of a URL (for --url and --proxy, even without a
 * scheme), and a password in --ssh. Other values with an `@`, such as `--username me@example.com`, are unchanged.
 */
function omitSecrets(name: string, value: string): string {
  if (name === 'ssh') return value.replace(/:.*@/s, '@')
  return name === 'url' || name === 'proxy' || value.includes('://') ? stripUserinfo(value) : value
}
