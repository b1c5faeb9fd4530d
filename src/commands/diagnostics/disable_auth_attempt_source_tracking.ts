import {nodeSettingReason, ViaCommand} from '../../cli/base/via.ts'

export default class DisableAuthAttemptSourceTracking extends ViaCommand<typeof DisableAuthAttemptSourceTracking> {
  static override summary = 'Stop counting login attempts by client address'
  static override section = 'Configuration and Environment'
  static override guides = ['monitoring']
  static override viaReason = nodeSettingReason
}
