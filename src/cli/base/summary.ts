import type {Command} from '@oclif/core/command'
import {type Row, type Term, Tuple} from '../../lib/erlang/term.js'
import type {FormatterName} from '../../output/formatters/index.js'
import {NodeCommand} from './node.js'

/** A command that prints a short table. For `erlang`, its headings are strings, while those of a list are atoms. */
export abstract class SummaryCommand<T extends typeof Command> extends NodeCommand<T> {
  static override defaultFormatter: FormatterName = 'pretty_table'

  protected override async work(): Promise<void> {
    const rows = await this.rows()
    if (this.formatterName === 'erlang') await this.printValue(rows.map(toPairs))
    else if (this.formatterName === 'string') for (const row of rows) await this.printValue(toPairs(row))
    else await this.printRows(rows)
  }

  protected abstract rows(): Promise<Row[]>
}

const toPairs = (row: Row): Term => row.map((pair) => new Tuple(pair))
