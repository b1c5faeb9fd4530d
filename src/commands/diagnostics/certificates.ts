import {ViaCommand} from '../../cli/base/via.ts'

export default class Certificates extends ViaCommand<typeof Certificates> {
  static override summary = "Show the certificates of the node's TLS listeners"
  static override section = 'Configuration and Environment'
  static override guides = ['configure', 'ssl']
  static override viaReason = 'the management API reports certificate paths, but not their contents'
}
