import {nodeFilesReason, ViaCommand} from '../cli/base/via.ts'

export default class RotateLogs extends ViaCommand<typeof RotateLogs> {
  static override summary = "Rotate the node's logs; fails from 3.10 on, where rotation is automatic"
  static override section = 'Nodes'
  static override guides = ['logging']
  static override viaReason = nodeFilesReason
}
