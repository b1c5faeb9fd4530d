import {listenersReason, ViaCommand} from '../cli/base/via.ts'

export default class SuspendListeners extends ViaCommand<typeof SuspendListeners> {
  static override summary = 'Stop accepting client connections'
  static override section = 'Operations'
  static override guides = ['networking']
  static override viaReason = listenersReason
}
