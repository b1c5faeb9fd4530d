import {existsSync} from 'node:fs'
import * as Args from '@oclif/core/args'
import {ConfigCommand} from '../../cli/base/config.ts'
import {ifExistsFlag} from '../../cli/parser/flags.ts'
import {omitClusterVariables} from '../../config/clusters.ts'
import {removeProfile} from '../../config/file/edits.ts'
import {TokenFile} from '../../config/oauth/token_file.ts'
import type {Profiles} from '../../config/profiles.ts'
import {readLayers} from '../../config/sources.ts'
import {ignoreError, NoProfile, ToolError} from '../../lib/errors.ts'

export default class Remove extends ConfigCommand<typeof Remove> {
  static override summary = 'Remove a profile from the configuration file'
  static override description = 'Remove a profile from the configuration file, and its stored login'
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

  protected override async work() {
    const {profile} = this.args
    const tokenFile = new TokenFile(this.context, [this.file, profile])
    const signOn = existsSync(tokenFile.path)
      ? await this.#resolveSignOn(profile).catch(ignoreError(ToolError))
      : undefined
    await this.saveEdit(profile, (text, location) => removeProfile(text, profile, location))
    await (signOn ? signOn.logOut() : tokenFile.remove())
  }

  /** Throws if the profile's settings are invalid. The caller must then still remove the profile. */
  async #resolveSignOn(profile: string) {
    const {SingleSignOn} = await import('../../config/oauth/single_sign_on.ts')
    const context = omitClusterVariables(this.context)
    return SingleSignOn.resolve(context, await readLayers({config: this.file, profile: [profile]}, context))
  }
}
