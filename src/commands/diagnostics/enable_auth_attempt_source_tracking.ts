import {nodeSettingReason, ViaCommand} from '../../cli/base/via.ts'

export default class EnableAuthAttemptSourceTracking extends ViaCommand<typeof EnableAuthAttemptSourceTracking> {
  static override summary = 'Count login attempts by client address'
  static override section = 'Configuration and Environment'
  static override guides = ['monitoring']
  static override viaReason = nodeSettingReason
}
