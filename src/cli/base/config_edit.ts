import type {Command} from '@oclif/core/command'
import type {InferredArgs} from '@oclif/core/interfaces'
import {rewrite} from '../../config/file/writing.js'
import {Profiles} from '../../config/profiles.js'
import {parseToml} from '../../config/toml.js'
import {termMap} from '../../lib/erlang/term.js'
import {UsageError} from '../../lib/errors.js'
import {ConfigCommand} from './config.js'

/** A command that changes one profile in the config file. */
export abstract class ConfigEdit<T extends typeof Command> extends ConfigCommand<T> {
  // Without a static of its own, oclif would not see the inherited ones.
  static override access = 'no broker'

  declare protected args: InferredArgs<T['args']> & {profile: string}
  /** The config file. */
  protected file = ''

  /** Such as `The profile "prod" in /home/alice/.config/rmqctl/config.toml`. */
  protected get place(): string {
    return `The profile ${JSON.stringify(this.args.profile)} in ${this.file}`
  }

  protected override validate(): void {
    if (this.flags.profile !== undefined)
      throw new UsageError('--profile has no meaning here: the name of the profile is an argument')
  }

  protected override async prepare(): Promise<void> {
    const profiles = await this.profiles({mayBeMissing: true})
    this.file = profiles.file
    await this.expect(profiles)
  }

  protected override async work(): Promise<void> {
    await rewrite(this.context.shutdown, this.file, async (text) => {
      await this.expect(new Profiles(this.file, await parseToml(text, this.file), this.context))
      return this.edit(text)
    })
    if (this.isObjectFormat) await this.printValue(termMap({result: 'ok', profile: this.args.profile, file: this.file}))
  }

  /** Checks whether the change is possible: before the banner, and again while the file is locked. */
  protected abstract expect(profiles: Profiles): Promise<void> | void

  /** Returns the new text of the file. */
  protected abstract edit(text: string): string
}
