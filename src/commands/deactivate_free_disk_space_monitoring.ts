import {nodeSettingReason, ViaCommand} from '../cli/base/via.ts'
import {unitFlag} from '../cli/flags/node_flags.ts'
import {timeout} from '../cli/parser/flags.ts'

export default class DeactivateFreeDiskSpaceMonitoring extends ViaCommand<typeof DeactivateFreeDiskSpaceMonitoring> {
  static override summary = 'Stop monitoring the free disk space of the node'
  static override aliases = ['diagnostics:deactivate_free_disk_space_monitoring']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['disk-alarms']
  static override viaReason = nodeSettingReason
  static override flags = {...unitFlag, ...timeout}
}
