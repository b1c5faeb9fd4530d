import {LocalCommand} from '../base_commands/local.js'
import {vhost} from '../command_line/flags.js'
import {remark} from '../output/streams.js'
import {counted} from '../output/words.js'
import {notesOnMissing} from '../provisioning/needs.js'
import {files, overrideFlag} from '../provisioning/options.js'
import {readWanted} from '../provisioning/reader.js'

export default class Validate extends LocalCommand<typeof Validate> {
  static override isOwn = true
  static override summary = 'Check definitions files without a broker'
  static override description =
    'Check definitions files without a broker and without their secrets. References to missing objects are listed, but are not an error'
  static override usage = 'validate <file> [<file> ...] [--override <file>]'
  static override examples = ['<%= config.bin %> <%= command.id %> orders.yaml']
  static override givesVerdict = true
  static override section = 'Definitions'
  static override args = files
  static override flags = {...vhost, ...overrideFlag}

  protected override async work() {
    const wanted = await readWanted(this.args.file as unknown as string[], {
      vhost: this.flags.vhost,
      defaultVhost: '/',
      overrides: this.flags.override,
      isCheck: true,
    })
    const {listed, absent, notes} = wanted
    for (const each of [...notes, ...(await notesOnMissing(wanted))]) remark(`Note: ${each}.`)
    await this.printValue(`The files are valid: ${counted(listed.size + absent.size, 'object')}.`)
  }
}
