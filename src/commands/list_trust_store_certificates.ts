import {runtimeStateReason, ViaCommand} from '../cli/base/via.ts'

export default class ListTrustStoreCertificates extends ViaCommand<typeof ListTrustStoreCertificates> {
  static override summary = 'List the certificates in the trust store'
  static override aliases = ['diagnostics:list_trust_store_certificates']
  static override section = 'Trust Store plugin'
  static override guides = ['ssl']
  static override viaReason = runtimeStateReason
  static override strict = false
}
