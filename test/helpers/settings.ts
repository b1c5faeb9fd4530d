import type {Target} from '../../src/client/http/options.js'
import type {Settings} from '../../src/config/resolve.js'

export type More = Partial<Settings> & {
  username?: string
  password?: string
  getCredentials?: Target['getCredentials']
} & Partial<Omit<Target, 'url' | 'getCredentials'>>

/** Makes settings with a password that must not appear in any output. */
export function settings(urls: string | readonly string[], more: More = {}): Settings {
  const {
    username = 'guest',
    password = 's3cret',
    tls = {rejectUnauthorized: true},
    getCredentials = async () => ({username, password}),
    proxy,
    ...rest
  } = more
  const targets = [urls].flat().map((url) => ({url: new URL(url), getCredentials, tls, ...(proxy && {proxy})}))
  return {targets, hasUrl: true, retries: 0, vhost: '/', traceHttp: false, ...rest}
}
