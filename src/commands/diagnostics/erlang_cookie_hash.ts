import {ViaCommand} from '../../cli/base/via.ts'
import {timeout} from '../../cli/parser/flags.ts'

export default class ErlangCookieHash extends ViaCommand<typeof ErlangCookieHash> {
  static override summary = "Print the MD5 hash of the node's Erlang cookie"
  static override section = 'Configuration and Environment'
  static override guides = ['clustering', 'cli']
  static override viaReason = 'the management API does not reveal the Erlang cookie'
  static override flags = timeout
}
