import type {FlagInput, InferredFlags} from '@oclif/core/interfaces'
import {compareBytes, selectByteComparator} from '../../lib/byte_order.ts'
import {isNumber, type Term} from '../../lib/erlang/term.ts'
import {UsageError} from '../../lib/errors.ts'
import {formatCell} from '../../output/cell.ts'
import {
  type Column,
  type Columns,
  column,
  explainUnknown,
  findColumn,
  getNestedField,
  listTestedFields,
  parseColumnNames,
  readCell,
  readKnownCell,
  vhostColumn,
} from '../../output/columns.ts'
import type {listFlags} from '../parser/flags.ts'
import {parseSelection, type Selection} from '../views/conditions.ts'
import type {UnknownRow} from './unknown_rows.ts'

/** The static members of a `ListCommand` that define its columns and its order. */
interface ListDefinition {
  flags?: FlagInput
  columns: Columns<never>
  key: string | string[]
  toSortKey: (text: string) => string
  nameColumn: string
}

export type ListFlags = InferredFlags<typeof listFlags>

/** Which rows and columns of a list the command line asks for, and in which order. */
export class ListQuery {
  readonly columns: Columns<never>
  /** Whether --all-vhosts applies, which extends a list of one virtual host to all. */
  readonly isAllVhosts: boolean
  /** For a cluster-wide list, such as `list_connections`: the value of --vhost, by which rmqctl filters the rows. */
  readonly vhostFilter: string | undefined
  /** The conditions of --match and --where. */
  readonly selection: Selection | undefined
  /** The columns on the command line, if any. Set by `parseColumns`. */
  requestedColumns: string[] | undefined
  readonly #sortColumn: Column<never> | undefined
  readonly #definition: ListDefinition
  readonly #flags: ListFlags

  /**
   * @param spansProfiles whether to add a `profile` column, to merge the rows of several profiles
   * @throws UsageError for an invalid --match or --where
   */
  constructor(definition: ListDefinition, flags: ListFlags & {vhost?: string}, spansProfiles: boolean) {
    const {match, where, vhost} = flags
    const isPerVhost = definition.flags?.vhost !== undefined
    this.#definition = definition
    this.#flags = flags
    this.isAllVhosts = flags['all-vhosts'] && isPerVhost
    this.vhostFilter = !isPerVhost && definition.columns.vhost ? vhost : undefined
    this.columns = {
      ...(spansProfiles && {profile: column([], ({profile}: {profile: string}) => profile)}),
      ...(this.isAllVhosts && {vhost: vhostColumn}),
      ...definition.columns,
    }
    this.#sortColumn = findColumn(this.columns, flags.sort ?? '')
    if (match !== undefined || where !== undefined)
      this.selection = parseSelection({match, where}, this.columns, definition.nameColumn)
  }

  /** Parses the column arguments and --sort. @throws UsageError */
  parseColumns(args: readonly string[] = []): void {
    const {sort} = this.#flags
    this.requestedColumns = args.length > 0 ? parseColumnNames(this.columns, args) : undefined
    if (sort !== undefined && parseColumnNames(this.columns, [sort]).length !== 1)
      throw new UsageError('--sort accepts one column')
  }

  /** Returns the API fields that are needed to print the columns `names`, and to filter and sort the list. */
  getRequiredFields(names: readonly string[]): string[] {
    const {columns, selection} = this
    const filterColumn = this.vhostFilter === undefined ? undefined : columns.vhost
    const read = [filterColumn, selection, ...names.map((name) => findColumn(columns, name))]
    const fields = read.flatMap((each) => each?.requiredFields ?? [])
    return [...new Set([this.#definition.key, fields, listTestedFields(this.#sortColumn)].flat())]
  }

  /** The columns that are tested or sorted by. */
  get testedColumns(): string[] {
    return [...(this.selection?.conditions.map(({column}) => column) ?? []), this.#flags.sort ?? []].flat()
  }

  /** Whether an unknown value can keep a row from being selected or ranked. */
  get dependsOnUnknown(): boolean {
    return this.testedColumns.some((name) => findColumn(this.columns, name)?.unknown)
  }

  /** Names the columns that the API lacks, if any, in a phrase that completes "the management API …". */
  describeUnavailable(names: readonly string[]): string | undefined {
    const {columns} = this
    const empty = names
      .filter((name) => columns[name]?.nearest)
      .map((name) => `${name} (nearest: ${columns[name]?.nearest})`)
    return empty.length > 0 ? `has no ${empty.join(', ')}` : undefined
  }

  /**
   * Returns the reason to hand the list to the CLI tool, in a phrase that completes "the management API …"; `undefined`
   * if the API lacks nothing, or if a column is an extension.
   */
  findLimitation(names: readonly string[]): string | undefined {
    if (names.some((name) => findColumn(this.columns, name)?.isExtension)) return undefined
    const hasPids = names.some((name) => this.columns[name]?.isPidSubstitute)
    return this.describeUnavailable(names) ?? (hasPids ? 'has no process IDs' : undefined)
  }

  filter<R>(items: R[]): R[] {
    const {selection} = this
    const inVhost = this.#filterByVhost(items)
    return selection ? inVhost.filter((item) => selection.includes(item)) : inVhost
  }

  #filterByVhost<R>(items: R[]): R[] {
    const {columns, vhostFilter: vhost} = this
    return vhost === undefined ? items : items.filter((item) => readCell(columns.vhost, item) === vhost)
  }

  /** Lists the items that `filter` drops only because a value is unknown. */
  listUndecided(items: unknown[]): UnknownRow[] {
    const undecided = this.#filterByVhost(items).filter((item) => this.selection?.findUnknown(item))
    return this.sortByKey(undecided).flatMap((item) => this.#toUnknownRow(item, this.selection?.findUnknown(item)))
  }

  /** Lists the items whose value for --sort is unknown. */
  listUnranked(items: readonly unknown[]): UnknownRow[] {
    const {sort: column = ''} = this.#flags
    return items.flatMap((item) => {
      const reason = explainUnknown(this.#sortColumn, item)
      return reason === undefined ? [] : this.#toUnknownRow(item, {column, reason})
    })
  }

  #toUnknownRow(item: unknown, unknown: Pick<UnknownRow, 'column' | 'reason'> | undefined): UnknownRow[] {
    const read = (name: string) => formatCell(readCell(this.columns[name], item))
    const vhost = this.isAllVhosts ? read('vhost') : undefined
    return unknown ? [{...unknown, name: read(this.#definition.nameColumn), vhost}] : []
  }

  /** Sorts items in the list's default order: by its `key` fields and, with --all-vhosts, first by virtual host. */
  sortByKey<R>(items: readonly R[]): R[] {
    const {key, toSortKey} = this.#definition
    // Joined keys would take half as much memory again as the items.
    const toComparator = (path: string, convert = toSortKey) => {
      const keys = items.map((item) => convert(String(getNestedField(path, item) ?? '')))
      const compareKeys = selectByteComparator(keys)
      return (one: number, other: number) => compareKeys(keys[one] as string, keys[other] as string)
    }
    const comparators = [key].flat().map((path) => toComparator(path))
    if (this.isAllVhosts) comparators.unshift(toComparator('vhost', String))
    const order = items.map((_, index) => index)
    order.sort((one, other) => comparators.reduce((result, compare) => result || compare(one, other), 0))
    return order.map((index) => items[index] as R)
  }

  get isNaturalOrder(): boolean {
    const {sort, reverse, limit} = this.#flags
    return sort === undefined && !reverse && limit === undefined
  }

  /** Applies --sort, --reverse and --limit. @param items in their natural order, which breaks ties */
  sortAndLimit<R>(items: readonly R[]): R[] {
    const {reverse, limit} = this.#flags
    const sortColumn = this.#sortColumn
    if (!sortColumn) return (reverse ? items.toReversed() : items).slice(0, limit)
    const entries = items.map((item) => ({item, value: readKnownCell(sortColumn, item)}))
    entries.sort((one, other) => compare(one.value, other.value, reverse ? -1 : 1))
    return entries.slice(0, limit).map(({item}) => item)
  }
}

/** Compares two cells for --sort. `null` comes last in both directions. A key may have numbers and text, and numbers are less. */
function compare(one: Term, other: Term, direction: 1 | -1): number {
  if (one === null || other === null) return Number(one === null) - Number(other === null)
  if (isNumber(one) && isNumber(other)) return direction * (one < other ? -1 : Number(one > other))
  return (
    direction * (Number(isNumber(other)) - Number(isNumber(one)) || compareBytes(formatCell(one), formatCell(other)))
  )
}
