import type {Row, Term} from '../../lib/erlang/term.js'
import type {Columns} from '../columns.js'

export interface FormatOptions {
  /** Print the column names. Only `table` can leave them out. */
  headers: boolean
  /** Pad each cell to the length of its column name. Only for `table`. */
  padToHeader: boolean
  /** Whether to print for a terminal: escape control characters and align columns. */
  terminal: boolean
  color: boolean
  /** Only for `aligned`. */
  list?: ListOptions | undefined
}

/** What a list on a terminal depends on. */
export interface ListOptions {
  /** The width of the terminal, if it knows it. */
  width: number | undefined
  /** Whether the terminal shows only ASCII. */
  isAscii: boolean
  /** How to show the columns. Others are printed as they are. */
  columns: Columns<never>
  /** What the columns need that name a row, so that they are shortened last. */
  key: readonly string[]
  /** Whether the user has named the columns. Then none is left out. */
  isChosen: boolean
  /** A sentence for an empty list that says where to look. */
  hint?: string | undefined
  /** Says what is listed, such as `Listing queues ...`. Missing if the user wants to read no more than rows. */
  banner: string | undefined
}

/** Both functions return all of the text for stdout, including line feeds. */
export interface Formatter {
  /** Formats one result, such as a sentence, a term, or an empty list if the original fetches all rows in one call. */
  value(term: Term, options: FormatOptions): string
  /**
   * Formats rows that the original streams, even if there are none. The rows may be generated one by one to save
   * memory.
   */
  rows(rows: Iterable<Row>, options: FormatOptions): string
}
