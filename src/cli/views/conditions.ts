import {compileBytePattern} from '../../client/api/byte_pattern.js'
import {isNumber, type Term} from '../../lib/erlang/term.js'
import {ToolError, UsageError} from '../../lib/errors.js'
import {cell} from '../../output/cell.js'
import {type Columns, chosenColumns} from '../../output/columns.js'
import {bytesIn} from './units.js'

/** What somebody expects of a column, such as `messages<=1000`. */
export interface Condition {
  column: string
  /** Whether it compares with a number, which the broker may report late. */
  isAboutNumber: boolean
  /** Finds out why a value does not meet it, as the end of a sentence. Returns nothing if it does. */
  findFault(value: Term): string | undefined
}

/** The whole text: a column, an operator and a value, with spaces on both sides of the operator or on none. */
const form = /^([\w.-]+)(\s*)(!=|<=|>=|=|<|>|~)(\s*)(.*)$/s

/** The pattern that finds empty values. */
const empty = '^$'

/** Reads a condition on a table with these columns. @throws UsageError */
export function readCondition(text: string, columns: Columns<never>): Condition {
  const [, column = '', before = '', operator = '', after = '', wanted = ''] = form.exec(text) ?? []
  if (column === '')
    throw new UsageError(
      `'${text}' is no condition: write it as column=value, such as messages=0, or in quotes such as 'messages<10'`,
    )
  chosenColumns(columns, [column])
  const {nearest} = columns[column] ?? {}
  if (nearest) throw new UsageError(`the management API has no ${column}`)
  // A variable of a shell may be empty by mistake.
  if (wanted === '') throw new UsageError(`'${text}' has no value: to find empty ones, write '${column}~${empty}'`)
  if (operator === '~') return matching(column, before === '' ? after + wanted : wanted)
  if (wanted.startsWith('=')) throw new UsageError(`'${text}' has an equals sign too many: remove it`)
  if ((before === '') !== (after === '') || /\s$/.test(wanted))
    throw new UsageError(`'${text}' has a space too many: remove it`)
  const number = numberIn(wanted)
  if (/[<>]/.test(operator) && number === undefined)
    throw new UsageError(`${text}: '${wanted}' is no number, no size and no date`)
  const findFault = operator === '=' || operator === '!=' ? findDifference : findExcess
  return {
    column,
    isAboutNumber: number !== undefined,
    findFault(value) {
      if (value === null) return unknown(column)
      return findFault({column, operator, wanted, number, value, text: cell(value)})
    },
  }
}

/** No condition is met by what the broker does not know, not even `consumers!=0`. */
const unknown = (column: string) => `${column} is empty, or not known yet`

function matching(column: string, pattern: string): Condition {
  const matches = compile(pattern)
  return {
    column,
    isAboutNumber: false,
    findFault(value) {
      if (value === null) return pattern === empty ? undefined : unknown(column)
      const text = cell(value)
      return matches(text) ? undefined : `${column} is ${text}, which does not match ${pattern}`
    },
  }
}

function compile(pattern: string): (text: string) => boolean {
  try {
    return compileBytePattern(pattern)
  } catch (error) {
    throw error instanceof ToolError ? new UsageError(error.message.replace(/\.$/, '')) : error
  }
}

interface Comparison {
  column: string
  operator: string
  wanted: string
  /** The number that `wanted` stands for, if it does. */
  number: number | undefined
  value: Term
  text: string
}

function findDifference({column, operator, wanted, number, value, text}: Comparison): string | undefined {
  const isAmong = Array.isArray(value) && value.some((each) => cell(each) === wanted)
  const isSame = text === wanted || isAmong || (isNumber(value) && Number(text) === number)
  if (operator === '=') return isSame ? undefined : `${column} is ${text}, not ${wanted}`
  if (isSame) return `${column} is ${text}`
  // A misspelt value would make everything match.
  const isMisspelt = isNumber(value)
    ? number === undefined
    : typeof value === 'boolean' && !/^(true|false)$/.test(wanted)
  return isMisspelt ? `${column} is ${text}, which cannot be compared with ${wanted}` : undefined
}

function findExcess({column, operator, wanted, number = 0, value, text}: Comparison): string | undefined {
  const found = isNumber(value) ? Number(text) : timeIn(text)
  if (found === undefined) return `${column} is ${text}, which is no number`
  const isLess = found < number
  const isMore = found > number
  const faults: Record<string, string | false> = {
    '<': !isLess && `not less than ${wanted}`,
    '<=': isMore && `more than ${wanted}`,
    '>': !isMore && `not more than ${wanted}`,
    '>=': isLess && `less than ${wanted}`,
  }
  const fault = faults[operator]
  return fault ? `${column} is ${text}, ${fault}` : undefined
}

/** Reads `12`, `0.5`, `100MB` or a date. */
function numberIn(text: string): number | undefined {
  const [, number, unit = ''] = /^(-?\d+(?:\.\d+)?) ?([a-z]+)?$/i.exec(text) ?? []
  if (number === undefined) return timeIn(text)
  const bytes = unit === '' ? 1 : bytesIn(unit)
  return bytes === undefined ? undefined : Number(number) * bytes
}

/** Reads a date, with or without a time, where the user is. In milliseconds since 1970. */
function timeIn(text: string): number | undefined {
  if (!/^\d{4}-\d\d-\d\d/.test(text)) return undefined
  const time = Date.parse(text.length === 10 ? `${text} 00:00` : text)
  return Number.isNaN(time) ? undefined : time
}

/** Whether a condition is met by 0 and by no other count. */
export const wantsNone = ({findFault}: Condition): boolean => findFault(0) === undefined && findFault(1) !== undefined

/** What --match and --where select from a table. */
export class Selection {
  /** @param columns those of the table */
  constructor(
    readonly conditions: readonly Condition[],
    private readonly columns: Columns<never>,
  ) {}

  /** The members of the API's answer that the conditions read. */
  get needs(): string[] {
    return this.conditions.flatMap(({column}) => this.columns[column]?.needs ?? [])
  }

  /** Says which conditions an item does not meet, and why. */
  faultsOf(item: unknown): string[] {
    return this.conditions.flatMap(
      ({column, findFault}) => findFault(this.columns[column]?.read(item as never) ?? null) ?? [],
    )
  }

  includes(item: unknown): boolean {
    return this.faultsOf(item).length === 0
  }
}

/**
 * Reads the options --match and --where.
 *
 * @param nameColumn the column that --match is about
 * @throws UsageError
 */
export function readSelection(
  {match, where = []}: {match?: string | undefined; where?: string[] | undefined},
  columns: Columns<never>,
  nameColumn: string,
): Selection {
  const named = match === undefined ? [] : [readName(match, columns, nameColumn)]
  return new Selection([...named, ...where.map((text) => readCondition(text, columns))], columns)
}

/**
 * Reads the value of --match, for every command that has the option. Without it, all names match.
 * @throws UsageError for a broken pattern, and for one that matches every name by mistake
 */
export function readMatch(pattern = '.*'): (name: string) => boolean {
  const isMatch = compile(pattern)
  // Such as "^$PREFIX" or "a|$B" in a script where the variable is not set.
  if (pattern !== '.*' && isMatch(''))
    throw new UsageError(`--match '${pattern}' matches every name: if you mean all, write --match '.*'`)
  return isMatch
}

function readName(pattern: string, columns: Columns<never>, column: string): Condition {
  if (columns[column]) {
    readMatch(pattern)
    return matching(column, pattern)
  }
  const [first = ''] = Object.keys(columns)
  throw new UsageError(`--match needs a list with names: use --where, such as --where '${first}~${pattern}'`)
}
