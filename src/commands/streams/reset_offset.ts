import {runsCodeReason, ViaCommand} from '../../cli/base/via.ts'
import {assertStreamReference, streamReferenceFlags} from '../../cli/flags/node_flags.ts'
import {vhost} from '../../cli/parser/flags.ts'

export default class ResetOffset extends ViaCommand<typeof ResetOffset> {
  static override summary = 'Reset the stored offset of a stream consumer to zero'
  static override usage = 'reset_offset --stream <stream> --reference <reference> [--vhost <vhost>]'
  static override examples = ['<%= config.bin %> <%= command.id %> --stream orders --reference billing']
  static override section = 'Stream plugin'
  static override guides = ['streams']
  static override viaReason = runsCodeReason
  static override flags = {...streamReferenceFlags, ...vhost}

  protected override validate() {
    assertStreamReference(this.flags)
  }
}
