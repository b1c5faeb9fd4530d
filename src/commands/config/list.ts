import {ConfigCommand} from '../../cli/base/config.ts'
import {readProfiles} from '../../config/profiles.ts'
import {isTable} from '../../config/toml.ts'
import {compareBytes} from '../../lib/byte_order.ts'
import {redactSecrets, stripUserinfo} from '../../lib/redact.ts'

export default class List extends ConfigCommand<typeof List> {
  static override summary = 'List the profiles'
  static override description = 'List the profiles with their URLs and users, and mark the current one'
  static override examples = ['<%= config.bin %> <%= command.id %> --json']
  static override effect = 'read' as const

  protected override banner() {
    return 'Listing profiles ...'
  }

  protected override emptyText() {
    return 'No profiles.'
  }

  protected override async work() {
    const profiles = await readProfiles(this.flags, this.context)
    const {file, tables} = profiles
    const current = this.flags.profile?.at(-1) ?? profiles.defaultProfile?.value
    const rows = [...tables].map(([profile, table]) => {
      const {url = [], username = '', kubernetes, ssh} = isTable(table) ? table : {}
      return {
        profile,
        current: profile === current,
        url: [
          [url].flat().map(formatSetting).join(', '),
          kubernetes && `kubernetes ${kubernetes}`,
          ssh && `ssh ${redactSecrets(`${ssh}`, 'ssh')}`,
        ]
          .filter(Boolean)
          .join(' through '),
        username: formatSetting(username),
        file,
      }
    })
    if (rows.length === 0)
      this.io.warn('There are no profiles yet. To add one, run: rmqctl config add prod url=https://mq.example:15671')
    await this.printTable(rows.sort((a, b) => compareBytes(a.profile, b.profile)))
  }
}

const formatSetting = (value: unknown) => (typeof value === 'string' ? stripUserinfo(value) : '')
