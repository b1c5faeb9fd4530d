import type {Row, Term} from '../../lib/erlang/term.ts'
import type {Columns} from '../columns.ts'

/** The position of a batch of rows in a list that is printed in several parts. */
export interface ListPart {
  /** Whether earlier rows of the same list have already been printed. */
  isContinued?: boolean
  /** Whether more rows follow. */
  isUnfinished?: boolean
}

export interface FormatOptions extends ListPart {
  /** Whether to print the column names. Only `table` and `aligned` can omit them. */
  headers: boolean
  /** Whether to pad each cell to the length of its column name. Only for `table`. */
  padToHeader: boolean
  /** Whether to escape control characters, as is needed on a terminal and for untrusted input. */
  terminal: boolean
  color: boolean
  /** Whether JSON and YAML print a missing value as `null`, instead of rabbitmqctl's `""`. */
  isPlain?: boolean
  /** Whether CSV leaves text that a spreadsheet would run as a formula unchanged, as rabbitmqctl does. */
  keepsFormulas?: boolean
  list?: AlignedListOptions | undefined
}

/** Options for a list on a terminal. */
export interface AlignedListOptions {
  /** The width of the terminal, if it reports one. */
  width: number | undefined
  isAscii: boolean
  /** The column definitions, for their display formats. A column without a definition is printed unchanged. */
  columns: Columns<never>
  /** The API fields that identify a row, such as `name`. Their columns are truncated last. */
  keyFields: readonly string[]
  /** Whether the user selected the columns, in which case none is omitted. */
  hasExplicitColumns: boolean
  /** A sentence that follows `emptyText` and suggests where else to look. */
  hint?: string | undefined
  /** The sentence for an empty list, such as `No queues.` It is `undefined` if the user wants only rows. */
  emptyText: string | undefined
}

/** An output format of --formatter. Both functions return the complete text for stdout, including newlines. */
export interface Formatter {
  /** Formats a single value, or an empty list that rabbitmqctl would return as one value instead of streaming it. */
  formatValue(term: Term, options: FormatOptions): string
  /** Formats rows as rabbitmqctl formats a streamed result. There may be none, and they may be generated lazily. */
  formatRows(rows: Iterable<Row>, options: FormatOptions): string
}
