import * as Flags from '@oclif/core/flags'
import {runtimeStateReason, ViaCommand} from '../../cli/base/via.ts'
import {timeout} from '../../cli/parser/flags.ts'
import {UsageError} from '../../lib/errors.ts'

export default class CipherSuites extends ViaCommand<typeof CipherSuites> {
  static override summary = 'List the TLS cipher suites that the node supports'
  static override usage = 'cipher_suites [--format <openssl | erlang | map>] [--all]'
  static override examples = ['<%= config.bin %> <%= command.id %> --format openssl']
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['ssl']
  static override viaReason = runtimeStateReason
  static override flags = {
    format: Flags.string({helpValue: '<name>', summary: 'Format of the suites: openssl, erlang or map'}),
    all: Flags.boolean({summary: 'Include suites that are disabled by default'}),
    ...timeout,
  }

  protected override validate() {
    const {format = 'openssl'} = this.flags
    if (!['openssl', 'erlang', 'map'].includes(format))
      throw UsageError.badArgument('Format should be either openssl, erlang or map')
  }
}
