import type {Command} from '@oclif/core/command'
import {type Profiles, readProfiles} from '../../config/profiles.js'
import {findGivenConfig} from '../../config/sources.js'
import {byBytes} from '../../lib/byte_order.js'
import type {FormatterName} from '../../output/formatters/index.js'
import {BaseCommand} from './base.js'

/** A command about the settings of rmqctl, which prints a table. */
export abstract class ConfigCommand<T extends typeof Command> extends BaseCommand<T> {
  static override isExtension = true
  static override access = 'no broker'
  static override section = 'Configuration and Environment'
  static override defaultFormatter: FormatterName = 'table'

  /** Reads the config file. @throws ConfigError */
  protected profiles({mayBeMissing = false} = {}): Promise<Profiles> {
    return readProfiles(findGivenConfig(this.flags, this.context.env), this.context, mayBeMissing)
  }

  /** Without rows, it prints an empty list for programs and nothing for people. */
  protected async printTable<R extends object>(rows: readonly R[]): Promise<void> {
    if (rows.length > 0) await this.printRows(rows.map((row) => Object.entries(row)))
    else if (this.formatterName !== 'table' && this.formatterName !== 'aligned') await this.printValue([])
  }
}

export const sortByProfile = <R extends {profile: string}>(rows: readonly R[]): R[] =>
  rows.toSorted((a, b) => byBytes(a.profile, b.profile))
