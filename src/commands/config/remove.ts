import * as Args from '@oclif/core/args'
import {ConfigCommand} from '../../cli/base/config.js'
import {ifExistsFlag} from '../../cli/parser/flags.js'
import {removeProfile} from '../../config/file/edits.js'
import type {Profiles} from '../../config/profiles.js'
import {NoProfile, ToolError} from '../../lib/errors.js'

export default class Remove extends ConfigCommand<typeof Remove> {
  static override summary = 'Remove a profile from the configuration file'
  static override examples = ['<%= config.bin %> <%= command.id %> lab']
  static override args = {profile: Args.string({required: true, description: 'Name of the profile'})}
  static override effect = 'write' as const
  static override flags = ifExistsFlag

  override async run() {
    await super.run().catch((error) => {
      if (!(error instanceof NoProfile && this.flags['if-exists'])) throw error
      return this.printer.printSkipped(`there is no profile ${JSON.stringify(this.args.profile)}`)
    })
  }

  protected override async prepare() {
    await this.prepareEdit((profiles) => this.#assertRemovable(profiles))
  }

  protected override banner() {
    return `Removing profile ${JSON.stringify(this.args.profile)} from ${this.file} ...`
  }

  #assertRemovable({file, tables, current}: Profiles) {
    const {profile} = this.args
    if (!tables.has(profile)) throw new NoProfile(profile, file)
    if (profile === current)
      throw new ToolError(
        `Profile ${JSON.stringify(profile)} is the current profile: select another one with config use first.`,
        'dataError',
      )
  }

  protected override work() {
    const {profile} = this.args
    return this.saveEdit(profile, (text, location) => removeProfile(text, profile, location))
  }
}
