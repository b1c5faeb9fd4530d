import {runsCodeReason, ViaCommand} from '../cli/base/via.ts'
import {assertStreamReference, streamReferenceFlags} from '../cli/flags/node_flags.ts'
import {vhost} from '../cli/parser/flags.ts'

export default class ActivateStreamConsumer extends ViaCommand<typeof ActivateStreamConsumer> {
  static override summary = 'Elect a new active consumer for a stream consumer group'
  static override usage = 'activate_stream_consumer --stream <stream> --reference <reference> [--vhost <vhost>]'
  static override aliases = ['streams:activate_stream_consumer']
  static override examples = ['<%= config.bin %> <%= command.id %> --stream orders --reference billing']
  static override section = 'Stream plugin'
  static override guides = ['streams']
  static override viaReason = runsCodeReason
  static override strict = false
  static override flags = {...streamReferenceFlags, ...vhost}

  protected override validate() {
    assertStreamReference(this.flags)
  }
}
