import {runsCodeReason, ViaCommand} from '../cli/base/via.ts'

export default class RefreshTrustStore extends ViaCommand<typeof RefreshTrustStore> {
  static override summary = 'Reload the certificates of the trust store'
  static override section = 'Trust Store plugin'
  static override guides = ['ssl']
  static override viaReason = runsCodeReason
  static override strict = false
}
