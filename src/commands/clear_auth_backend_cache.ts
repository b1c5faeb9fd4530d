import {runsCodeReason, ViaCommand} from '../cli/base/via.ts'

export default class ClearAuthBackendCache extends ViaCommand<typeof ClearAuthBackendCache> {
  static override summary = 'Clear the cache of authentication results'
  static override section = 'Auth Backend Cache plugin'
  static override guides = ['auth-cache-backend']
  static override viaReason = runsCodeReason
  static override strict = false
}
