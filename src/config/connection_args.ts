import {stripUserinfo} from '../lib/redact.ts'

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

/** The URL of --url or --proxy may lack a scheme. Other values, such as a username, may contain an `@`. */
function omitSecrets(name: string, value: string): string {
  if (name === 'ssh') return value.replace(/:.*@/s, '@')
  return name === 'url' || name === 'proxy' || value.includes('://') ? stripUserinfo(value) : value
}
