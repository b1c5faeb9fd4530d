import {listenersReason, ViaCommand} from '../cli/base/via.ts'

export default class ResumeListeners extends ViaCommand<typeof ResumeListeners> {
  static override summary = 'Accept client connections again'
  static override section = 'Operations'
  static override guides = ['networking']
  static override viaReason = listenersReason
}
