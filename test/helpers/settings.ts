import {Login} from '../../src/client/http/login.ts'
import type {Target} from '../../src/client/http/options.ts'
import type {Settings} from '../../src/config/resolve.ts'

export type SettingsOverrides = Partial<Settings> & {
  username?: string
  password?: string
  getCredentials?: Login['getCredentials']
} & Partial<Omit<Target, 'url' | 'login'>>

/** Creates settings with a password that must not appear in any output. */
export function createSettings(urls: string | readonly string[], overrides: SettingsOverrides = {}): Settings {
  const {
    username = 'guest',
    password = 's3cret',
    tls = {rejectUnauthorized: true},
    getCredentials = async () => ({username, password}),
    proxy,
    ...otherSettings
  } = overrides
  const login = new Login(getCredentials)
  const targets = [urls].flat().map((url) => ({url: new URL(url), login, tls, ...(proxy && {proxy})}))
  return {targets, hasUrl: true, retries: 0, vhost: '/', traceHttp: false, ...otherSettings}
}
