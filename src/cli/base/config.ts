import type {Command} from '@oclif/core/command'
import {assertRewritable, rewriteFile} from '../../config/file/writing.ts'
import {Profiles, readProfiles} from '../../config/profiles.ts'
import {parseToml} from '../../config/toml.ts'
import {termMap} from '../../lib/erlang/term.ts'
import {UsageError} from '../../lib/errors.ts'
import type {FormatterName} from '../../output/formatters/index.ts'
import {BaseCommand} from './base.ts'

type ProfileCheck = (profiles: Profiles) => void

/** A command that reads or edits the configuration file of rmqctl. */
export abstract class ConfigCommand<T extends typeof Command> extends BaseCommand<T> {
  static override isExtension = true
  static override access = 'no broker'
  static override section = 'Configuration and Environment'
  static override defaultFormatter: FormatterName = 'table'

  /** The configuration file. Set by `prepareEdit`. */
  protected file = ''
  #assertEditable: ProfileCheck = () => {}

  /** An edit inherits only --config from a `batch`, because it would save flags such as --url in the profile. */
  protected override get inheritedFlags() {
    const flags = super.inheritedFlags
    if (this.statics.effect === 'read') return flags
    return flags.config === undefined ? {} : {config: flags.config}
  }

  protected override validate(): void {
    if (this.statics.effect === 'write' && this.flags.profile !== undefined)
      throw new UsageError('--profile is not supported here: pass the profile name as an argument')
  }

  /** @throws ConfigError */
  protected profiles({mayBeMissing = false} = {}): Promise<Profiles> {
    return readProfiles(this.flags, this.context, mayBeMissing)
  }

  protected async printTable<R extends object>(rows: readonly R[]): Promise<void> {
    if (rows.length > 0) await this.printer.printRows(rows.map((row) => Object.entries(row)))
    else if (this.printer.formatterName !== 'table' && this.printer.formatterName !== 'aligned')
      await this.printer.printValue([])
  }

  /**
   * Reads the profiles, and checks that the file can be rewritten. Call it before `saveEdit`.
   *
   * @param assertEditable throws if the profiles rule out the edit; called now, and again while the file is locked
   */
  protected async prepareEdit(assertEditable: ProfileCheck): Promise<Profiles> {
    const profiles = await this.profiles({mayBeMissing: true})
    this.file = profiles.file
    this.#assertEditable = assertEditable
    assertEditable(profiles)
    await assertRewritable(profiles.file)
    return profiles
  }

  /** Changes one profile under a lock. `location` is `The profile "NAME" in FILE`, for error messages. */
  protected async saveEdit(profile: string, edit: (text: string, location: string) => string): Promise<void> {
    const {context, file} = this
    await rewriteFile(context.shutdown, file, async (text) => {
      this.#assertEditable(new Profiles(file, await parseToml(text, file), context))
      return edit(text, `The profile ${JSON.stringify(profile)} in ${file}`)
    })
    if (this.printer.isObjectFormat) await this.printer.printValue(termMap({result: 'ok', profile, file}))
  }
}
