import {runtimeStateReason, ViaCommand} from '../../cli/base/via.ts'

export default class MetadataStoreStatus extends ViaCommand<typeof MetadataStoreStatus> {
  static override summary = 'Show the Raft state of the metadata store'
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['metadata-store']
  static override viaReason = runtimeStateReason
}
