import {formatList} from '../lib/text.ts'
import {loginKeys, tokenKeys} from './credentials.ts'
import {createProfileLayer, type SettingKey} from './layers.ts'
import {findUrls, hasAddress, restrictToTarget} from './target.ts'
import type {TomlTable} from './toml.ts'

/**
 * Checks that the settings of a profile do not contradict each other, as `password` and `token` do. It reads no file, so the
 * result is the same on every machine. An incomplete profile passes, because options and environment variables can add the
 * rest.
 *
 * @param table the profile's TOML table, whose values the caller has already validated one by one
 * @throws ConfigError (78) that names the settings
 */
export function assertConsistentProfile(table: TomlTable, profile: string, file: string): void {
  const layer = {...createProfileLayer(table, profile, file), source: (key: SettingKey) => key}
  const logins = loginKeys.filter((key) => layer.values[key] !== undefined)
  if (logins.length > 1) throw layer.createError(`Only one of ${formatList(logins)} can be given.`)
  if (!hasAddress(layer)) return

  const addresses = findUrls(restrictToTarget([layer])).map(({address}) => address)
  const [login] = logins
  const overridingPart = login && tokenKeys.includes(login) ? 'username' : 'password'
  if (login && addresses.every((address) => address[overridingPart] !== undefined))
    throw layer.createError(`The url contains credentials, so ${login} would be ignored.`)
  const {username} = layer.values
  if (username !== undefined && addresses.every((address) => (address.username ?? username) !== username))
    throw layer.createError('The url contains another user name, so username would be ignored.')
  if (layer.values.tls_server_name !== undefined && addresses.every(({url}) => url.protocol === 'http:'))
    throw layer.createError('tls_server_name requires an https:// URL.')
}
